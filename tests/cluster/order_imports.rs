//! Imports the files of shops as orders, with the command line. Unit tests cover the conversion of single values.

use crate::harness::Cluster;

const SALES: &str = "\
Invoice,Customer,Date,product_id,quantity,price,name
1,17850.0,2010-12-01 08:26:00,tea,2,2.55,Tea
2,,2010-12-01 09:00:00,tea,1,2.55,Tea
C3,17850.0,2010-12-02 10:00:00,tea,-1,2.55,Tea
1,17850.0,2010-12-01 08:26:00,cup,1,14.0000,Cup
2,,2010-12-01 09:00:00,cup,two,14,Cup
";
const OPTIONS: &str = "--map order_id=Invoice,user_id=Customer,created_ms=Date --default status=paid,user_id=guest \
                       --time-zone UTC";
const SHOPIFY: &str = "\
Name,Email,Financial Status,Fulfillment Status,Currency,Total,Created at,Lineitem quantity,Lineitem name,Refunded Amount
#1,ana@example.org,partially_refunded,fulfilled,EUR,20.00,2024-05-01 10:00:00 -0700,2,Tea,5.00
#1,ana@example.org,,,,,2024-05-01 10:00:00 -0700,0,Cup,
#2,ana@example.org,pending,unfulfilled,JPY,1500,2024-05-02 10:00:00 -0700,1,Pot,0
";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn an_order_import_stores_whole_orders_once_and_reports_other_content() {
    let cluster = Cluster::of(1).await;
    let run = |line: &str| cluster.trivet(&line.split_whitespace().collect::<Vec<_>>());
    let import = |text: &str, options: &str| {
        let path = cluster.root().join("sales");
        std::fs::write(&path, text).expect("written");
        run(&format!("order import {} {options}", path.display()))
    };
    let stored = || ["orders", "order_keys --prefix key/"].map(|rows| run(&format!("scan {rows} -o jsonl")).ok());
    let counts = || stored().map(|rows| rows.lines().count());
    run("order setup --shards 1").ok();

    let dry = import(SALES, &format!("{OPTIONS} --dry-run"));
    assert!(dry.code == 1 && dry.out.contains("2 valid orders with 3 items"), "{dry:?}");
    let cut_off = import(&format!("{SALES}1,178"), OPTIONS);
    assert!(cut_off.code == 1 && cut_off.err.contains("line 7"), "{cut_off:?}");
    assert_eq!(counts(), [0, 0]);

    let first = import(SALES, OPTIONS);
    assert!(first.code == 1 && first.err.contains("line 6: quantity: 'two'"), "{first:?}");
    assert_eq!(first.err, dry.err);
    let large = import(&SALES.replace("two,14,Cup", &format!("2,14,{}", "x".repeat(1 << 20))), OPTIONS);
    assert!(large.code == 1 && large.err.contains("--omit"), "{large:?}");
    assert_eq!(counts(), [2, 2]);

    let corrected = SALES.replace("two", "2");
    assert!(import(&corrected, OPTIONS).ok().starts_with("imported 1 order"));
    run("order transition 1 shipped").ok();
    run("order update 2 --refund 1.50").ok();
    let before = stored();
    assert_eq!(import(&corrected, &format!("{OPTIONS} -o json")).json()["different"], 0);
    for (old, new, fields) in [("14.0000", "15", "amount, items"), ("Cup", "Mug", "items"), ("17850", "7", "user_id")] {
        let changed = import(&corrected.replace(old, new), OPTIONS);
        let expected = format!("line 2: order 1 exists, and differs in {fields}\n");
        assert!(changed.code == 1 && changed.err.contains(&expected), "{changed:?}");
    }
    assert_eq!(stored(), before);

    // A later step explains only a status that the order has had.
    let with_status = |status: &str| {
        let rest = r#""user_id":"bo","amount":3,"items":[],"created_ms":1700000000"#;
        import(&format!(r#"{{"order_id":"s","status":"{status}",{rest}}}"#), "")
    };
    with_status("paid").ok();
    run("order transition s shipped").ok();
    with_status("paid").ok();
    let skipped = with_status("refunded");
    assert!(skipped.code == 1 && skipped.err.contains("order s exists, and differs in status"), "{skipped:?}");

    let refunded = r#"{"order_id":"r","user_id":"bo","status":"paid","amount":3,"items":[],"created_ms":1700000000,
        "trivet_refunded":2,"tracking":"A"}"#;
    import(refunded, "").ok();
    assert!(run("order create --user bo --key r --amount 5").ok().starts_with("submitted before"));
    run("order update r --field tracking=B").ok();
    assert_eq!(import(refunded, "-o json").json()["different"], 0);

    let dated = r#"{"order_id":"a","user_id":42,"status":"paid","amount":"9.90","items":[],"created_ms":1}"#;
    let before = stored();
    let twice = import(&format!("{dated}\n{}", dated.replace("paid", "refunded")), "");
    assert!(twice.code == 1 && twice.err.contains("different orders have one order_id"), "{twice:?}");
    assert_eq!(stored(), before);
    let as_day = import(&dated.replace(":1}", ":20231114}"), "");
    assert!(as_day.code == 1 && as_day.err.contains("is before 1980"), "{as_day:?}");
    assert_eq!(stored(), before);
    import(dated, "").ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn an_order_export_is_imported_again_unchanged() {
    let source = Cluster::of(1).await;
    let target = Cluster::of(1).await;
    let run = |cluster: &Cluster, line: &str| cluster.trivet(&line.split_whitespace().collect::<Vec<_>>()).ok();
    let import = |cluster: &Cluster, text: &str| {
        let path = cluster.root().join("orders");
        std::fs::write(&path, text).expect("written");
        run(cluster, &format!("order import {}", path.display()))
    };
    let export = |cluster: &Cluster| {
        let mut lines: Vec<String> = run(cluster, "order export").lines().map(str::to_owned).collect();
        lines.sort();
        lines
    };
    for cluster in [&source, &target] {
        run(cluster, "order setup --shards 1");
    }

    import(&source, SHOPIFY);
    run(&source, "order update #1 --refund 1 --field tracking=A");
    run(&source, "order transition #1 completed");
    run(&source, "order create --user bo --key sale --amount 8");
    run(&source, "order create --user bo --key return --amount 3 --credit-note");
    let exported = export(&source);
    assert!(
        exported[0].contains(r#""amount":14.00"#) && exported[0].contains(r#""trivet_refunded":6.00"#),
        "{exported:?}"
    );

    assert!(import(&target, &exported.join("\n")).starts_with("imported 4 orders"));
    assert_eq!(export(&target), exported);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn an_order_import_skips_the_fees_of_a_report_and_keeps_its_currencies() {
    const REPORT: &str = "\
Type,order_id,user_id,status,created_ms,product_id,quantity,price,Currency
Order,1,ana,paid,1700000000,tea,1,10.00,EUR
Fee,1,--,--,1700000000,--,--,-0.35,USD
Order,2,ana,paid,1700000000,pot,1,1500,JPY
";
    let cluster = Cluster::of(1).await;
    let run = |line: &str| cluster.trivet(&line.split_whitespace().collect::<Vec<_>>());
    let path = cluster.root().join("report.csv");
    std::fs::write(&path, REPORT).expect("written");
    let import = |options: &str| run(&format!("order import {} --null=-- {options}", path.display()));
    run("order setup --shards 1").ok();

    let misspelled = import("--where doc.Type=='order'");
    assert!(misspelled.code == 1 && misspelled.err.contains("--where keeps nothing"), "{misspelled:?}");

    let first = import("--where doc.Type=='Order'").ok();
    assert!(first.starts_with("imported 2 orders") && first.contains("; skipped 1 line"), "{first}");
    let again = import("--where doc.Type=='Order' -o json").json();
    assert_eq!([&again["present"], &again["different"], &again["skipped"]], [2, 0, 1]);
    for (id, currency) in [("1", "EUR"), ("2", "JPY")] {
        let stored = run(&format!("get orders {id}")).ok();
        assert!(stored.contains(&format!(r#""trivet_currency":"{currency}""#)), "{stored}");
    }
}
