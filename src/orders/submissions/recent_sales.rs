//! Finds the product of a checkout that other checkouts most probably want at the same time.

use std::collections::VecDeque;

use parking_lot::Mutex;

/// Number of products that are remembered, with repeats.
const REMEMBERED_MAX: usize = 1_024;

/// The products of the latest checkouts, as hashes. A collision can only cost speed.
#[derive(Default)]
pub(crate) struct RecentSales(Mutex<VecDeque<u32>>);

impl RecentSales {
    /// Records the products of a checkout. Returns the index of the one with the most recent sales; the first on a tie.
    pub(crate) fn add<'a>(&self, products: impl Iterator<Item = &'a str>) -> usize {
        let mut recent = self.0.lock();
        let mut best_index = 0;
        let mut best_count = 0;

        for (index, product) in products.enumerate() {
            let hash = crc32fast::hash(product.as_bytes());
            let count = recent.iter().filter(|&&sold| sold == hash).count();
            if count > best_count {
                best_index = index;
                best_count = count;
            }
            recent.push_front(hash);
        }

        recent.truncate(REMEMBERED_MAX);
        best_index
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_best_seller_is_chosen_until_it_is_forgotten() {
        let sales = RecentSales::default();
        assert_eq!(sales.add(["cup", "tea"].into_iter()), 0);
        assert_eq!(sales.add(["lid", "tea"].into_iter()), 1);
        assert_eq!(sales.add(["cup", "lid", "tea"].into_iter()), 2);

        for _ in 0..REMEMBERED_MAX {
            sales.add(["pot"].into_iter());
        }
        assert_eq!(sales.add(["cup", "tea"].into_iter()), 0);
    }
}
