-- Describes the tables $1, a JSON list of schemas with names, and the publication $2. catalog.rs explains the fields.
--
-- A `version` has the xmin of rows of the catalog, so it also reveals a change that a later statement has undone.
-- to_jsonb reads the columns that older servers lack.
SELECT json_build_array(
    quote_ident(current_user),
    (SELECT json_build_object(
        'has_all_operations', pubinsert AND pubupdate AND pubdelete AND pubtruncate, 'via_root', pubviaroot)
    FROM pg_publication WHERE pubname = $2),
    ARRAY(SELECT (
        SELECT json_build_object(
            'name', format('%I.%I', n.nspname, c.relname),
            'denied_schema', CASE WHEN NOT has_schema_privilege(n.oid, 'USAGE') THEN quote_ident(n.nspname) END,
            'kind', c.relkind,
            'hides_rows', row_security_active(c.oid),
            'is_deferrable', k.condeferrable IS TRUE,
            'version', concat_ws(' ', n.xmin, k.oid, p.oid, p.xmin),
            'primary', ARRAY(
                SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attnum = ANY(k.conkey)
                ORDER BY array_position(k.conkey, attnum)),
            'operator_schemas', array_to_string('pg_catalog'::text || ARRAY(
                SELECT opcnamespace::regnamespace::text FROM pg_index, pg_opclass o
                WHERE indexrelid = k.conindid AND o.oid = ANY(indclass)), ','),
            'columns', ARRAY(
                SELECT json_build_object(
                    'name', attname, 'type_oid', atttypid::int8, 'version', a.xmin, 'is_stored', attgenerated = 's',
                    'is_logged', attgenerated = '' OR (attgenerated::text = to_jsonb(p) ->> 'pubgencols') IS TRUE,
                    'is_readable', has_column_privilege(c.oid, attnum, 'SELECT') IS NOT FALSE)
                FROM pg_attribute a WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped ORDER BY attnum),
            'parts', ARRAY(
                WITH RECURSIVE tree(oid, attached) AS (
                    SELECT c.oid, ''
                    UNION ALL SELECT inhrelid, i.xmin::text FROM tree JOIN pg_inherits i ON inhparent = tree.oid)
                SELECT (
                    SELECT json_build_object(
                        'oid', d.oid::int8, 'name', format('%s.%I', d.relnamespace::regnamespace, d.relname),
                        'logs_old_rows', d.relreplident = 'f', 'is_logged', d.relpersistence = 'p',
                        'version', concat_ws(' ', d.oid, d.xmin, attached))
                    FROM pg_class d WHERE d.oid = tree.oid)
                FROM tree ORDER BY tree.oid),
            'entries', ARRAY(
                SELECT json_build_object(
                    'ancestor', nullif(u.oid, c.oid)::regclass::text, 'version', concat_ws(' ', u.oid, r.oid, s.oid),
                    'is_filtered', coalesce(to_jsonb(r) ->> 'prqual', to_jsonb(r) ->> 'prattrs') IS NOT NULL)
                FROM pg_class u
                LEFT JOIN pg_publication_rel r ON prpubid = p.oid AND prrelid = u.oid
                LEFT JOIN published_schemas s ON s.publication = p.oid AND s.schema = u.relnamespace
                WHERE u.oid = ANY(c.oid || ARRAY(SELECT pg_partition_ancestors(c.oid)::oid))
                    AND (p.puballtables OR r.oid IS NOT NULL OR s.oid IS NOT NULL)
                ORDER BY u.oid))
        FROM pg_class c
        JOIN pg_namespace n ON n.oid = c.relnamespace
        LEFT JOIN pg_constraint k ON conrelid = c.oid AND contype = 'p'
        LEFT JOIN pg_publication p ON pubname = $2
        WHERE n.nspname = wanted.name ->> 0 AND c.relname = wanted.name ->> 1)
    FROM json_array_elements($1) WITH ORDINALITY wanted(name, place) ORDER BY place))
