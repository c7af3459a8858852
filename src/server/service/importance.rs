//! What the gRPC metadata of a unary call or a stream says: how important the call is, and what its caller has seen.

use tonic::metadata::MetadataMap;
use trivet_base::types::{Class, Error, Limits, Rank, Result, Timestamp, percent_decoded};
use trivet_wire::{CLASS_HEADER, USER_HEADER};

use super::edge::Edge;

/// The class and the end user from the metadata.
pub struct Importance {
    /// The class, if the caller names one.
    pub class: Option<Class>,
    /// The end user, if the caller names one.
    pub user: Option<String>,
    /// The newest version that the caller has seen; zero if it names none.
    seen: Timestamp,
}

impl Importance {
    /// Reads the metadata of a call.
    ///
    /// Errors: `INVALID_REQUEST` for an unknown class, a user that is too long, or if a value is not ASCII text.
    pub fn from_metadata(metadata: &MetadataMap) -> Result<Importance> {
        let class = text(metadata, CLASS_HEADER)?.map(str::parse).transpose()?;

        let decoded = |user: &str| percent_decoded(user.as_bytes()).and_then(|bytes| String::from_utf8(bytes).ok());
        let invalid = || Error::invalid(format!("the metadata `{USER_HEADER}` is not percent-encoded text"));
        let user = text(metadata, USER_HEADER)?.map(|user| decoded(user).ok_or_else(invalid)).transpose()?;
        user.as_deref().map_or(Ok(()), Limits::check_user)?;

        let name = Timestamp::SEEN_HEADER;
        let no_version = |_| Error::invalid(format!("the metadata `{name}` must be a version, in decimal digits"));
        let seen = text(metadata, name)?.map(str::parse).transpose().map_err(no_version)?;

        Ok(Importance { class, user, seen: Timestamp(seen.unwrap_or_default()) })
    }

    /// Takes the class and the user from a call on the pipelined stream, which notes the seen versions itself.
    pub fn of_pipelined(rank: u32, user: String) -> Result<Importance> {
        Limits::check_user(&user)?;
        let class = Rank::from_number(rank).map(Rank::class);
        Ok(Importance { class, user: Some(user).filter(|user| !user.is_empty()), seen: Timestamp::ZERO })
    }

    /// The rank of the call. `default` is its class if the caller names none. The node also notes what the caller
    /// has seen, before the call runs.
    pub fn rank(&self, edge: &Edge, default: Class) -> Rank {
        edge.clock().observe(self.seen);
        edge.rank_of(self.class.unwrap_or(default), self.user.as_deref())
    }
}

fn text<'a>(metadata: &'a MetadataMap, name: &str) -> Result<Option<&'a str>> {
    let invalid =
        |_| Error::invalid(format!("the metadata `{name}` must be ASCII text; percent-encode other characters"));
    metadata.get(name).map(|value| value.to_str().map_err(invalid)).transpose()
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;
    use trivet_base::types::Reason;

    use super::*;
    use crate::service::testing;

    #[tokio::test(start_paused = true)]
    async fn the_class_and_the_user_of_a_unary_call_determine_its_rank() {
        let edge = Edge::new(testing::echo_node(), Limits::default(), Clock::system());
        let of = |headers: &[(&'static str, &'static str)]| {
            let mut metadata = MetadataMap::new();
            for (name, value) in headers {
                metadata.insert(*name, value.parse().expect("ASCII"));
            }
            Importance::from_metadata(&metadata).map(|importance| importance.rank(&edge, Class::Normal))
        };
        assert_eq!(of(&[]).expect("valid").class(), Class::Normal);
        assert_ne!(of(&[]), of(&[]), "calls without a user get different ranks");
        assert_eq!(of(&[(CLASS_HEADER, "critical")]).expect("valid").class(), Class::Critical);
        let user = [(CLASS_HEADER, "bulk"), (USER_HEADER, "user-42")];
        assert_eq!(of(&user), of(&user));
        assert_eq!(of(&user).expect("valid").class(), Class::Bulk);
        assert_eq!(
            of(&[(USER_HEADER, "m%C3%BCller")]),
            Ok(Rank::of_user(Class::Normal, "müller", edge.clock().wall_ms()))
        );
        let unknown = of(&[(CLASS_HEADER, "vip")]).expect_err("no such class");
        assert_eq!(unknown.reason, Reason::InvalidRequest);
    }
}
