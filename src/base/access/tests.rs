//! Tests of decisions and changes.

use super::change::LOGINS_MAX;
use super::renewal::OLD_SECRETS_MAX;
use super::*;
use crate::types::{Reason, Result};

fn grant(tables: &str, prefix: &str, allow: &[Right]) -> Vec<Grant> {
    vec![Grant { tables: tables.into(), prefix: prefix.into(), allow: allow.iter().copied().collect() }]
}

/// A policy in which ana may read and write the keys `eu/…` of the tables `orders…`.
fn shop() -> Policy {
    let role = PolicyChange::CreateRole("shop".into(), grant("orders*", "eu/", &[Right::Read, Right::Write]));
    let user =
        PolicyChange::CreateUser("ana".into(), User { roles: vec!["shop".into()], password_hash: Some("p".into()) });
    [role, user].into_iter().try_fold(Policy::default(), |policy, change| policy.changed(change, 0)).expect("valid")
}

fn login(policy: &Policy, at_ms: u64, new_password: Option<&str>) -> Result<Policy> {
    let token = Token {
        hash: "h".into(),
        roles: vec![],
        user: Some("ana".into()),
        created_ms: at_ms,
        expires_ms: Some(at_ms + 100),
    };
    let new_password_hash = new_password.map(str::to_owned);
    policy.changed(
        PolicyChange::Login { name: format!("ana~{at_ms}"), token, checked: "p".into(), new_password_hash },
        at_ms,
    )
}

fn is_valid(policy: &Policy, created_ms: u64, now_ms: u64) -> bool {
    policy.identify(&Credential::Token { name: format!("ana~{created_ms}"), hash: "h".into() }, now_ms).is_ok()
}

#[test]
fn a_range_is_within_a_prefix_exactly_if_all_its_keys_are() {
    let words = |length: usize| {
        let longer = |words: &Vec<Vec<u8>>| {
            words.iter().flat_map(|word| (0..4).map(|byte| [&word[..], &[byte]].concat())).collect()
        };
        std::iter::successors(Some(vec![vec![]]), |words| Some(longer(words)))
            .take(length + 1)
            .flatten()
            .collect::<Vec<_>>()
    };
    let bounds = words(3);
    let keys = words(4);
    for prefix in [&[][..], &[1], &[1, 0], &[1, 2]] {
        for (from, to) in
            bounds.iter().flat_map(|from| bounds.iter().map(move |to| (from, to))).filter(|(from, to)| from < to)
        {
            let all = keys.iter().filter(|key| (from..to).contains(key)).all(|key| key.starts_with(prefix));
            assert_eq!(Keys::Between(from, to).begin_with(prefix), all, "{from:?}..{to:?} in {prefix:?}");
        }
    }
}

#[test]
fn a_revoked_right_is_gone_and_the_others_stay() {
    let revoke = |tables| shop().changed(PolicyChange::Revoke("shop".into(), grant(tables, "eu/", &[Right::Write])), 0);
    assert!(revoke("orders").is_err(), "this would have no effect");
    let policy = revoke("orders*").expect("valid");
    let ana = Credential::Certificate("ana".into());
    let ana = policy.identify(&ana, 0).expect("known");
    assert!(ana.meets(Need::Table(Right::Read, "orders_2", Keys::Under(b"eu/1"))));
    assert!(!ana.meets(Need::Table(Right::Write, "orders_2", Keys::Under(b"eu/1"))));
    let refusal = ana.require(Need::Table(Right::Read, "orders", Keys::Under(b"eu"))).expect_err("outside");
    assert_eq!(refusal.message, "ana may read only keys of orders that begin with eu/");
}

#[test]
fn the_patterns_of_an_application_do_not_reach_the_tables_of_the_cluster() {
    use Right::{Backup, Cluster, Monitor, Read, Schema, Write};
    let all = &[Read, Write, Schema][..];
    for (pattern, further, expected) in [
        ("*", None, &[][..]),
        ("t*", Some(Cluster), &[]),
        ("*", Some(Monitor), &[Read]),
        ("*", Some(Cluster), all),
        ("*", Some(Backup), all),
        ("trivet.*", None, all),
    ] {
        let mut policy = shop();
        policy.users.insert("west".into(), User { roles: vec!["mirror".into()], password_hash: None });
        let grants = [grant(pattern, "", all), grant("*", "", further.as_slice())].concat();
        policy.roles.insert("shop".into(), Role { grants });
        let credential = Credential::Certificate("ana".into());
        let ana = policy.identify(&credential, 0).expect("known");
        let rights_on = |table| {
            Vec::from_iter(all.iter().copied().filter(|&right| ana.meets(Need::Table(right, table, Keys::ALL))))
        };

        for table in ["trivet.links", "trivet.quotas", "trivet.idempotency"] {
            assert_eq!(rights_on(table), expected, "{pattern} and {further:?} on {table}");
            assert_eq!(ana.meets(Need::See(table)), !expected.is_empty(), "a backup reads each table that it sees");
        }
        assert_eq!([rights_on("trivet.leases"), rights_on("trivet.carts")], [all, all]);
    }
}

#[test]
fn a_link_runner_may_have_its_rights_by_a_pattern_in_a_cluster_without_a_mirror() {
    let may_write = |rights: &[Right], table| {
        let mut policy = shop();
        policy.roles.insert("shop".into(), Role { grants: grant("*", "", rights) });
        let credential = Credential::Certificate("ana".into());
        policy.identify(&credential, 0).expect("known").meets(Need::Table(Right::Write, table, Keys::ALL))
    };

    let of_runner = [Right::Read, Right::Write, Right::Schema];
    assert!(may_write(&of_runner, "trivet.links"));
    assert!(!may_write(&of_runner, "trivet.idempotency"));
    assert!(!may_write(&[Right::Read, Right::Write], "trivet.links"));
}

#[test]
fn logins_end_with_their_time_their_password_their_user_or_newer_logins() {
    let policy = (0..=LOGINS_MAX as u64).try_fold(shop(), |policy, at| login(&policy, at, None)).expect("valid");
    assert!(!is_valid(&policy, 0, 50) && is_valid(&policy, 1, 100) && !is_valid(&policy, 1, 101));
    assert_eq!(login(&policy, 500, None).expect("valid").tokens.len(), 1);
    assert!(policy.changed(PolicyChange::DropUser("ana".into()), 0).expect("valid").tokens.is_empty());

    let renewed = login(&policy, 50, Some("q")).expect("valid");
    assert!(is_valid(&renewed, 50, 50) && !is_valid(&renewed, 5, 50));
    assert_eq!(login(&renewed, 50, Some("q")).as_ref(), Ok(&renewed), "a repeated request");
    assert_eq!(login(&renewed, 51, None).expect_err("the old password").reason, Reason::PreconditionFailed);
}

#[test]
fn misleading_grants_and_hostile_names_are_refused() {
    let role = |name: &str, grants| PolicyChange::CreateRole(name.into(), grants);
    let names = ["", "<b>", "=1+1", "@x", "-1", "a b", "a\n", "a~1", "node", "admin", &"a".repeat(65)];
    let grants = [
        grant("orders", "", &[Right::Cluster]),
        grant("*", "eu/", &[Right::Schema]),
        grant("*orders", "", &[Right::Read]),
        grant("", "", &[Right::Read]),
        grant("*", "", &[]),
    ];
    let changes = names.map(|name| role(name, vec![])).into_iter().chain(grants.map(|grants| role("r", grants)));
    for change in changes.chain([PolicyChange::DropRole("shop".into())]) {
        assert_eq!(
            shop().changed(change.clone(), 0).map_err(|error| error.reason),
            Err(Reason::InvalidRequest),
            "{change:?}"
        );
    }
}

fn secret(hash: &str, expires_ms: Option<u64>) -> Token {
    Token { hash: hash.into(), roles: vec!["shop".into()], user: None, created_ms: 0, expires_ms }
}

fn renewal(name: &str, hash: &str, overlap_ms: u64) -> Renewal {
    Renewal { name: name.into(), secret: Token { roles: Vec::new(), ..secret(hash, None) }, overlap_ms }
}

#[test]
fn the_secrets_of_renewed_tokens_are_valid_as_in_a_naive_model() {
    for seed in 0..40_u64 {
        let mut state = seed;
        let mut draw = |below: u64| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 33) % below
        };

        let mut policy = shop();
        // Each secret that was ever issued: its token, its hash, and the end of its validity.
        let mut issued: Vec<(&str, String, u64)> = Vec::new();
        for now_ms in 0..60 {
            let name = ["ana", "ana2"][draw(2) as usize];
            let hash = format!("secret {now_ms}");
            let mut end_all = |end_ms: u64| {
                issued.iter_mut().filter(|secret| secret.0 == name).for_each(|secret| secret.2 = secret.2.min(end_ms));
            };

            if !policy.tokens.contains_key(name) {
                let end_ms = now_ms + draw(12);
                let creation = PolicyChange::CreateToken(name.into(), secret(&hash, Some(end_ms)));
                policy = policy.changed(creation, now_ms).expect("created");
                issued.push((name, hash, end_ms));
            } else if draw(6) == 0 {
                policy = policy.changed(PolicyChange::RevokeToken(name.into()), now_ms).expect("revoked");
                end_all(now_ms);
            } else {
                let renewal = renewal(name, &hash, draw(8));
                policy = policy.renewed(&renewal, now_ms).expect("renewed");
                assert_eq!(policy.renewed(&renewal, now_ms + 1).as_ref(), Ok(&policy), "a repeat");
                end_all(now_ms + renewal.overlap_ms);
                issued.push((name, hash, u64::MAX));
            }

            for (name, hash, end_ms) in &issued {
                let credential = Credential::Token { name: (*name).into(), hash: hash.clone() };
                let caller = policy.identify(&credential, now_ms).map(|it| (it.qualified_name(), it.roles.to_vec()));
                let expected = (now_ms < *end_ms).then(|| (format!("token:{name}"), vec!["shop".to_owned()]));
                assert_eq!(caller.ok(), expected, "seed {seed}: {hash} at {now_ms}");
            }
            assert!(policy.program_tokens().all(|(name, _)| check_name(name).is_ok()));
        }
    }
}

#[test]
fn only_tokens_of_programs_are_renewed_and_their_old_secrets_are_bounded() {
    let created = PolicyChange::CreateToken("till".into(), secret("first", None));
    let mut policy = login(&shop(), 7, None).and_then(|policy| policy.changed(created, 0)).expect("valid");
    for number in 0..OLD_SECRETS_MAX {
        policy = policy.renewed(&renewal("till", &number.to_string(), 10), 0).expect("renewed");
    }

    let reason = |name| policy.renewed(&renewal(name, "next", 10), 0).expect_err("refused").reason;
    assert_eq!(["till", "till~old1", "ana~7"].map(reason), [Reason::InvalidRequest; 3]);
    assert_eq!(reason("ana"), Reason::UnknownDocument);

    let without_overlap = policy.renewed(&renewal("till", "next", 0), 0).expect("a leak can always be ended");
    assert_eq!(Vec::from_iter(without_overlap.tokens.keys()), ["ana~7", "till"]);
}
