//! A delayed copy of a request does not change the catalog.

use futures::future::join_all;
use trivet_wire::admin::NewTable;

use super::House;
use crate::turns::{InTurn, InTurnAsk};

#[test]
fn a_delayed_copy_of_a_drop_spares_the_next_table_of_that_name() {
    let mut house = House::founded();
    house.create(1, "again", 1);
    let send = |house: &House, question: &InTurnAsk| {
        let node = house.node(3);
        house.ask(3, async |_| node.member().ask_system_leader(question).await).expect("the leader answers")
    };
    let body = r#"{"name":"again","dry_run":false}"#.to_owned();
    let mut delayed = InTurnAsk { turn: None, kind: "drop_table".to_owned(), body };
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
