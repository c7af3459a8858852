-- Lists the characters beyond ASCII that both the database's encoding and Unicode have. Each has its code in hex, its
-- UTF-8 in hex, and whether the server converts that back to the same code.
--
-- Only a block can catch the errors for the other codes, and keep them out of the server's log.
DO $$
DECLARE
    own name := getdatabaseencoding();
    code bytea;
    utf8 bytea;
    characters json[] := '{}';
BEGIN
    FOR code IN
        WITH high(byte) AS (SELECT to_hex(generate_series(161, 254))),
        prefixes(prefix) AS (
            SELECT '8e'
            UNION ALL SELECT byte FROM high
            UNION ALL SELECT '8f' || byte FROM high WHERE own IN ('EUC_JP', 'EUC_JIS_2004')
            UNION ALL SELECT '8ea' || plane || byte FROM generate_series(1, 7) plane, high WHERE own = 'EUC_TW')
        SELECT decode(prefix || byte, 'hex') FROM prefixes, high WHERE own LIKE 'EUC%'
        UNION ALL SELECT decode(to_hex(generate_series(128, 255)), 'hex') WHERE own NOT LIKE 'EUC%'
    LOOP
        utf8 := NULL;
        BEGIN
            utf8 := convert(code, own, 'UTF8');
            characters[cardinality(characters) + 1] :=
                json_build_array(encode(code, 'hex'), encode(utf8, 'hex'), convert(utf8, 'UTF8', own) = code);
        EXCEPTION WHEN data_exception THEN
            IF utf8 IS NOT NULL THEN
                characters[cardinality(characters) + 1] :=
                    json_build_array(encode(code, 'hex'), encode(utf8, 'hex'), false);
            END IF;
        END;
    END LOOP;
    PERFORM set_config('trivet.characters', to_json(characters)::text, true);
END $$;
SELECT current_setting('trivet.characters')
