//! Databases whose encodings have characters that Unicode lacks.

use super::{Fixture, definition};

/// An encoding, a text with codes of each length, and a code that Unicode lacks.
const CASES: [(&str, &str, &str); 4] = [
    ("win1252", "é€", r"\x81"),
    ("euc_jp", "ｱ漢é", r"\xf5\xa1"),
    ("euc_jis_2004", "かか\u{309a}", r"\x8f\xa2\xa1"),
    ("euc_tw", "漢乂", r"\x8e\xa7\xfe\xfe"),
];

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_character_that_unicode_lacks_costs_only_itself() {
        let links = CASES.map(|(name, ..)| name);
        let Some(it) = Fixture::on(None, &links).await else { return };
        let connections = links.map(|name| it.server.connection(name, &links).replace("/shop'", &format!("/{name}'")));
        it.site.write("connections.toml", &connections.concat());
        it.site.offers("first", "\"win1252\":").await;

        for (name, text, strange) in CASES {
            it.server.sql(&format!("CREATE DATABASE {name} ENCODING {name} LOCALE 'C' TEMPLATE template0")).await;
            let mut session = it.server.admin().session_in(name).await.expect("a session");
            let insert = |id: &str| format!("INSERT INTO shop.{text} VALUES (E'{text}{id}', E'{strange}{text}')");
            let setup = format!(
                "CREATE SCHEMA shop; CREATE TABLE shop.{text} (id text PRIMARY KEY, {text} text);
                CREATE PUBLICATION trivet FOR ALL TABLES; GRANT pg_read_all_data TO trivet"
            );
            session.sql(&format!("{setup}; {}", insert("copied"))).await;
            it.site.create(&definition(name, text).replace("'db'", &format!("'{name}'"))).ok();
            it.site.wait(name).ok();

            session.sql(&insert("logged")).await;
            it.site.run(&format!("link verify {name}")).ok();
            // This is NEC's code of a character that JIS has too.
            if name == "euc_jp" {
                session.sql(&insert(r"\xad\xf0")).await;
                assert_eq!(it.site.wait(name).code, 6, "a sweep could not find this row");
            }
            session.sql(&insert(strange)).await;
            assert_eq!(it.site.wait(name).code, 6, "a strange key is a dead letter");

            let value = format!("\u{fffd}{text}");
            let document = |id| format!(r#"{{"id":"{text}{id}","{text}":"{value}","_from":"{name}/shop.{text}"}}"#);
            assert_eq!(Vec::from_iter(it.documents(name).await.into_values()), ["copied", "logged"].map(document));
        }
    }
}
