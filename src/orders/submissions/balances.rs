//! Chooses the balance that pays the debit of a checkout, so that no balance pays in two currencies.
//!
//! An order in euros pays from the row `{USER}/EUR`, if that exists. Otherwise the plain row `USER` pays. Its first debit with
//! a currency is noted, and from then on it pays in no other one. In that currency, it also pays what the other row cannot.

use trivet_base::text;
use trivet_base::types::{Error, Level, Reason, Result, Test, Transaction, Versioned};
use trivet_wire::orders::own_fields::{CURRENCY_FIELD, is_currency};
use trivet_wire::orders::tables::{ORDER_KEYS, USER_BALANCES};
use trivet_wire::orders::{Amount, Checkout, OwnFields};

use crate::Shop;
use crate::rows::{document, keys};

/// The balance that pays a debit.
#[derive(Default)]
pub struct Payer {
    /// `None` for the plain balance.
    pub currency: Option<String>,
    /// The currency that the plain balance gets with this debit.
    first_currency: Option<String>,
}

impl Payer {
    /// Extends the transaction of the checkout by the note on the plain balance, if that is new.
    pub fn noted_in(&self, transaction: Transaction, user_id: &str) -> Transaction {
        let Some(currency) = &self.first_currency else { return transaction };
        let key = keys::balance_currency(user_id);
        transaction.when(ORDER_KEYS, key.clone(), Test::Absent).then(
            ORDER_KEYS,
            key,
            document::put(currency.clone().into()),
        )
    }
}

/// A balance that is no number pays nothing.
fn hundredths_in(balance: &Versioned) -> u64 {
    std::str::from_utf8(&balance.value).ok().and_then(|text| text.parse().ok()).unwrap_or(0)
}

impl Shop {
    /// The payer of a debit that another cluster has taken from the plain balance. Fails if that has another currency here.
    pub(crate) async fn plain_payer(&self, user_id: &str, fields: &OwnFields) -> Result<Payer> {
        let Some(currency) = self.currency_of_debit(fields) else { return Ok(Payer::default()) };
        match self.row(ORDER_KEYS, keys::balance_currency(user_id)).await? {
            None => Ok(Payer { currency: None, first_currency: Some(currency.to_owned()) }),
            Some(noted) if noted.value == currency => Ok(Payer::default()),
            Some(noted) => {
                let text =
                    format!("its debit is in {currency}, but its balance now pays in {}", text::show(&noted.value));
                Err(Error::new(Reason::PreconditionFailed, text))
            }
        }
    }

    /// `None` also while nodes of the previous release serve, because they return each debit to the plain balance.
    fn currency_of_debit<'a>(&self, fields: &'a OwnFields) -> Option<&'a str> {
        let tables = self.tables();
        let has_books = tables.is_marked && tables.directory.level().level >= Level::ORDER_BOOKS;
        Some(fields.get(CURRENCY_FIELD).filter(|_| has_books)?.trim_matches('"'))
    }

    pub(crate) async fn payer_of(&self, checkout: &Checkout) -> Result<Payer> {
        let user_id = &checkout.order.submission.user_id;
        if checkout.debit == Amount::default() {
            return Ok(Payer::default());
        }
        if user_id.starts_with('{')
            && user_id.rsplit_once("}/").is_some_and(|(_, end)| is_currency(&format!("\"{end}\"")))
        {
            return Err(Error::invalid("the user id is the key of another user's balance: use another id"));
        }

        let Some(currency) = self.currency_of_debit(&checkout.fields) else { return Ok(Payer::default()) };
        let own = self.row(USER_BALANCES, keys::balance(user_id, Some(currency)));
        let (own, noted) = futures::try_join!(own, self.row(ORDER_KEYS, keys::balance_currency(user_id)))?;
        let is_covered = own.as_ref().is_some_and(|row| hundredths_in(row) >= checkout.debit.hundredths());
        Ok(match noted {
            None if own.is_none() => Payer { currency: None, first_currency: Some(currency.to_owned()) },
            Some(noted) if !is_covered && noted.value == currency => Payer::default(),
            _ => Payer { currency: Some(currency.to_owned()), first_currency: None },
        })
    }
}
