//! A view with cuts shows the cut of its mirror, in every role.

use trivet_base::types::{MirrorChange, MirrorCut, MirrorRole, MirrorRow, ReadLevel, ScanBounds};
use trivet_wire::admin::NewView;

use super::by_hand::{ByHand, KEYS, document};
use crate::harness::{Cluster, eventually};

const VIEW: &str = "name = 'v'\nkind = 'rekeyed'\nshards = 1\nwhole_transactions = true\n\
                    [[sources]]\ntable = 't'\npartition_by = 'user'\n";

/// The first answer of the view must have this number in both rows.
async fn assert_shows(site: &ByHand, level: ReadLevel, number: u64) {
    let view = site.client.table("v").at(level);
    let rows = eventually("the view answers", || view.scan(ScanBounds::Tag("ana".into())).collect()).await;
    assert_eq!(Vec::from_iter(rows.into_iter().filter_map(|row| row.value)), [document(number), document(number)]);
}

async fn write(site: &ByHand, number: u64) {
    for key in KEYS {
        site.client.table("t").put(key, document(number)).await.expect("written");
    }
    assert_shows(site, ReadLevel::Linearizable, number).await;
}

async fn present_cut(site: &ByHand) -> MirrorCut {
    let local = site.client.beyond_cut().snapshot(&[]).await.expect("a snapshot");
    MirrorCut { local, source: local, ..site.cut.clone() }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_view_with_cuts_shows_whole_transactions_through_switch_promotion_and_rejoin() {
    let mut site = ByHand::primary(Cluster::of(1).await).await;
    site.client.admin().create_view(NewView::of(VIEW)).await.expect("created");
    write(&site, 1).await;

    site.hand_over().await;
    site.change(MirrorChange::Yield(present_cut(&site).await)).await;
    site.feed("a", 2, None).await;
    assert_shows(&site, ReadLevel::Linearizable, 1).await;
    site.advance(2, 0).await;
    site.feed("a", 3, None).await;
    assert_shows(&site, ReadLevel::Linearizable, 2).await;

    site.change(MirrorChange::Promote).await;
    assert_shows(&site, ReadLevel::Linearizable, 2).await;
    site.feed("a", 2, None).await;
    site.change(MirrorChange::FinishPromotion(site.cut.clone())).await;
    write(&site, 4).await;

    // The peer is promoted without the next writes.
    let cut = Some(present_cut(&site).await);
    write(&site, 5).await;
    let peer = Some(site.client.cluster());
    let promoted = MirrorRow { role: MirrorRole::Primary, term: site.row.term + 1, peer, cut, ..site.row.clone() };
    site.change(MirrorChange::Supersede(Box::new(promoted))).await;
    site.change(MirrorChange::BeginRejoin).await;
    for key in KEYS {
        site.feed(key, 4, None).await;
        for _ in 0..200 {
            assert_shows(&site, ReadLevel::Any, 5).await;
        }
    }

    site.change(MirrorChange::FinishRejoin(Some(present_cut(&site).await))).await;
    site.feed("z", 6, None).await;
    assert_shows(&site, ReadLevel::Linearizable, 4).await;
}
