//! A delayed or repeated copy of a request does not change the catalog.

use futures::future::join_all;
use trivet_base::types::Reason;
use trivet_wire::admin::NewTable;

use super::House;
use crate::catalog_writes::turns::{InTurn, InTurnAsk};
use crate::issued_at;

#[test]
fn a_delayed_copy_of_a_drop_spares_the_next_table_of_that_name() {
    let mut house = House::founded();
    house.create(1, "again", 1);
    let send = |house: &House, question: &InTurnAsk| {
        let node = house.node(3);
        house.ask(3, async |_| node.member().ask_system_leader(question).await).expect("the leader answers")
    };
    let body = r#"{"name":"again","dry_run":false}"#.to_owned();
    let mut delayed = InTurnAsk { turn: None, kind: "drop_table".to_owned(), body, step: None };
    let InTurn::Again(turn) = send(&house, &delayed) else { panic!("a request without a turn was carried out") };
    delayed.turn = Some(turn);

    house.drop_table("again");
    house.create(1, "again", 1);
    assert!(matches!(send(&house, &delayed), InTurn::Again(_)));
    house.ask(3, async |control| control.describe_table("again").await).expect("the new table stays");

    // Requests that end each other's turns are all carried out.
    let created = house.ask(3, async |control| {
        join_all((0..8).map(|number| control.create_table(NewTable::hash(format!("t{number}"), 1)))).await
    });
    assert!(created.iter().all(Result::is_ok), "{created:?}");
}

#[test]
fn a_request_spares_a_table_that_got_its_name_after_the_request_was_issued() {
    let mut house = House::founded();
    house.create(1, "t", 1);
    let issued = Some(house.node(3).directory().revision());
    let truncate = || house.ask(3, async |control| issued_at(issued, control.truncate_table("t", false)).await);
    let emptied = truncate().expect("the first copy");

    assert_eq!(truncate().expect_err("a second copy").reason, Reason::Conflict);
    let dropped = house.ask(3, async |control| issued_at(issued, control.drop_table("t", false)).await);
    assert_eq!(dropped.expect_err("a delayed drop").reason, Reason::Conflict);

    let table = house.ask(3, async |control| control.describe_table("t").await).expect("it stays");
    assert_eq!(table.table.id, emptied.table.id);
}
