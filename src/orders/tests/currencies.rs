//! The balance that pays the debit of an order with a currency.

use super::*;

/// A checkout that debits 12.50.
fn cart(key: &str, currency: &str) -> Checkout {
    Checkout { fields: OwnFields::default().with_currency(currency), ..checkout(key, key, &[("a", 1)]) }
}

#[tokio::test(start_paused = true)]
async fn no_balance_pays_in_two_currencies_and_each_debit_returns_to_its_balance() {
    let store = Store::shop([9, 0, 5_000]).await;
    let balances = || ["42", "{42}/EUR", "{42}/USD"].map(|key| store.text(USER_BALANCES, key));
    for key in ["first", "second"] {
        ordered(store.checkout(&cart(key, "EUR")).await);
    }
    assert_eq!(store.checkout(&cart("dollars", "USD")).await, Ok(CheckedOut::BalanceTooLow { available: 0 }));
    assert_eq!(balances(), ["2500", "", ""]);

    store.direct(|tables| ["{42}/EUR", "{42}/USD"].map(|key| tables.put(USER_BALANCES, key, "2000")));
    ordered(store.checkout(&cart("dollars", "USD")).await);
    ordered(store.checkout(&cart("third", "EUR")).await);
    assert_eq!(balances(), ["2500", "750", "750"]);

    ordered(store.checkout(&cart("fourth", "EUR")).await);
    assert_eq!(store.checkout(&cart("more dollars", "USD")).await, Ok(CheckedOut::BalanceTooLow { available: 750 }));
    assert_eq!(balances(), ["1250", "750", "750"]);

    store.time_out().await;
    assert_eq!(balances(), ["5000", "2000", "2000"]);
}

#[tokio::test(start_paused = true)]
async fn of_two_concurrent_first_debits_only_one_gives_the_plain_balance_its_currency() {
    for is_claimed in [false, true] {
        let store = Store::shop([9, 0, 5_000]).await;
        let euros = cart("cart", "EUR");
        if is_claimed {
            store.reserve_without_order(&euros.order, "interrupted");
            store.direct(|tables| tables.delete(ORDER_KEYS, &keys::reservation("cart")));
        }

        store.before_write(usize::from(is_claimed), |tables| {
            tables.put(ORDER_KEYS, keys::balance_currency("42"), "USD")
        });
        assert_eq!(store.checkout(&euros).await, Ok(CheckedOut::BalanceTooLow { available: 0 }));
        assert_eq!(store.counts(), [9, 0, 5_000]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_debit_from_before_the_upgrade_returns_to_the_plain_balance() {
    let store = Store::shop_at(Level::PREVIOUS, [9, 0, 5_000]).await;
    store.direct(|tables| tables.put(USER_BALANCES, "{42}/EUR", "2000"));
    let id = ordered(store.checkout(&cart("cart", "EUR")).await).found.order.order_id;
    assert_eq!(store.counts(), [8, 0, 3_750]);

    store.upgrade().await;
    store.lead(&id, &["cancelled"]).await;
    assert_eq!((store.counts(), store.text(USER_BALANCES, "{42}/EUR").as_str()), ([9, 0, 5_000], "2000"));
}

#[tokio::test(start_paused = true)]
async fn no_user_id_can_name_the_balance_of_another_user() {
    let store = Store::shop([9, 0, 0]).await;
    store.direct(|tables| tables.put(USER_BALANCES, "{42}/EUR", "2000"));
    let mut other = checkout("r", "cart", &[("a", 1)]);
    other.order.submission.user_id = "{42}/EUR".to_owned();
    refused(store.checkout(&other).await, Reason::InvalidRequest);
}

#[tokio::test(start_paused = true)]
async fn the_balance_of_a_giver_keeps_its_currency_when_the_receiver_is_erased() {
    let store = Store::shop([9, 0, 5_000]).await;
    let id = ordered(store.checkout(&cart("gift", "EUR")).await).found.order.order_id;
    store.update(&Update::new(&id, "give", "shop").for_user("receiver")).await.expect("moved");
    store.lead(&id, &["paid", "shipped", "completed"]).await;
    let backup = store.backup();

    store.erase(EraseParams::of("receiver")).await.expect("erased");
    assert_eq!(store.checkout(&cart("dollars", "USD")).await, Ok(CheckedOut::BalanceTooLow { available: 0 }));

    store.restore(&backup);
    assert_eq!(store.erase(EraseParams::again()).await.expect("repeated").order_ids, [id]);
    assert_eq!(store.checkout(&cart("dollars", "USD")).await, Ok(CheckedOut::BalanceTooLow { available: 0 }));
}
