-- Describes the tables $1, a JSON list of schemas with names, and the publication $2. catalog.rs explains the fields.
--
-- A `version` has the xmin of rows of the catalog, so it also reveals a change that a later statement has undone.
-- to_jsonb reads the columns that older servers lack.
--
-- PARTITION OF writes the columns of a new table before its row of pg_inherits, in one transaction. ATTACH PARTITION
-- writes all columns again, with the same command as that row. TRUNCATE gives the table another file.
SELECT json_build_array(
    quote_ident(current_user),
    (SELECT json_build_object(
        'has_all_operations', pubinsert AND pubupdate AND pubdelete AND pubtruncate, 'via_root', pubviaroot,
        'listed_tables', CASE WHEN NOT puballtables AND p.oid NOT IN (SELECT publication FROM published_schemas)
            THEN (SELECT count(*) FROM pg_publication_rel WHERE prpubid = p.oid) END)
    FROM pg_publication p WHERE pubname = $2),
    ARRAY(SELECT (
        SELECT json_build_object(
            'oid', c.oid::int8,
            'name', format('%I.%I', n.nspname, c.relname),
            'denied_schema', CASE WHEN NOT has_schema_privilege(n.oid, 'USAGE') THEN quote_ident(n.nspname) END,
            'kind', c.relkind,
            'oldest_running', txid_snapshot_xmin(txid_current_snapshot()),
            'hides_rows', row_security_active(c.oid),
            'is_deferrable', k.condeferrable IS TRUE,
            'version', concat_ws(' ', c.oid, k.oid, p.oid, p.xmin),
            'released_version', concat_ws(' ', n.xmin, k.oid, p.oid, p.xmin),
            'primary', ARRAY(
                SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attnum = ANY(k.conkey)
                ORDER BY array_position(k.conkey, attnum)),
            'operator_schemas', array_to_string('pg_catalog'::text || ARRAY(
                SELECT opcnamespace::regnamespace::text FROM pg_index, pg_opclass o
                WHERE indexrelid = k.conindid AND o.oid = ANY(indclass)), ','),
            'columns', ARRAY(
                SELECT json_build_object(
                    'name', attname, 'number', attnum, 'type_oid', atttypid::int8, 'released_version', a.xmin,
                    'is_stored', attgenerated = 's',
                    'is_referring', EXISTS(
                        SELECT FROM pg_constraint f WHERE f.conrelid = c.oid AND f.contype = 'f' AND attnum = ANY(f.conkey)),
                    'has_loose_collation', EXISTS(
                        SELECT FROM pg_collation l WHERE l.oid = attcollation AND NOT l.collisdeterministic),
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
                        'has_rows', d.relkind <> 'p', 'rows_estimate', greatest(d.reltuples, 0)::int8,
                        'is_logged', d.relpersistence = 'p',
                        'identity', d.relreplident,
                        'identity_columns', CASE WHEN d.relreplident = 'i' THEN ARRAY(
                            SELECT attname FROM pg_index JOIN pg_attribute ON attrelid = indrelid
                            WHERE indrelid = d.oid AND indisreplident AND indisvalid
                                AND attnum = ANY(indkey[0:indnkeyatts - 1])) ELSE '{}' END,
                        'has_column_list', EXISTS(
                            SELECT FROM pg_publication_rel r
                            WHERE prrelid = ANY(d.oid || ARRAY(SELECT pg_partition_ancestors(d.oid)::oid))
                                AND (prpubid, prrelid) IS DISTINCT FROM (p.oid, c.oid)
                                AND to_jsonb(r) ->> 'prattrs' IS NOT NULL),
                        'began_empty', d.oid <> c.oid AND d.relfilenode IN (0, d.oid) AND EXISTS(
                            SELECT FROM pg_inherits i, pg_attribute system, pg_attribute own
                            WHERE i.inhrelid = d.oid
                                AND system.attrelid = d.oid AND system.attnum = -1 AND system.xmin = i.xmin
                                AND own.attrelid = d.oid AND own.attnum > 0 AND NOT own.attisdropped
                                AND own.xmin = i.xmin AND own.cmin::text::int8 < i.cmin::text::int8),
                        'version', concat_ws(' ', d.oid, d.relfilenode, attached),
                        'released_version', concat_ws(' ', d.oid, d.xmin, attached))
                    FROM pg_class d WHERE d.oid = tree.oid)
                FROM tree ORDER BY tree.oid),
            'entries', ARRAY(
                SELECT json_build_object(
                    'ancestor', nullif(u.oid, c.oid)::regclass::text, 'is_listed', r.oid IS NOT NULL,
                    'is_filtered', coalesce(to_jsonb(r) ->> 'prqual', to_jsonb(r) ->> 'prattrs') IS NOT NULL,
                    'version', concat_ws(' ', u.oid, r.oid, s.oid, (
                        SELECT min(m.xmin::text) FROM pg_depend m
                        WHERE s.oid IS NOT NULL AND classid = 'pg_class'::regclass AND objid = u.oid
                            AND refclassid = 'pg_namespace'::regclass)),
                    'released_version', concat_ws(' ', u.oid, r.oid, s.oid))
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
