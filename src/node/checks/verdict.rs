//! Judges the checksums that the replicas of a shard have computed for one piece.

use trivet_base::types::ReplicaId;

#[derive(Clone, Copy, Debug)]
pub(super) struct ReplicaChecksum {
    pub replica: ReplicaId,
    pub is_voter: bool,
    /// The checksum and the number of versions. `None` if the replica is known to be damaged.
    pub sum: Option<(u32, u64)>,
}

/// The result of one comparison. It ignores the checksums of replicas that are known to be damaged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum PieceVerdict {
    /// All voters have answered, all checksums are equal, and they come from a majority.
    Agreed,
    /// All checksums are equal, but some are missing.
    Incomplete,
    /// These replicas differ from a majority.
    Outvoted(Vec<ReplicaId>),
    /// The checksums differ, and no majority agrees.
    Disputed,
}

/// Judges the ballots of a group with this many voters.
pub(super) fn judge(voters: usize, ballots: &[ReplicaChecksum]) -> PieceVerdict {
    let sums = || ballots.iter().filter_map(|ballot| ballot.sum);
    let votes = |sum| ballots.iter().filter(|ballot| ballot.is_voter && ballot.sum == Some(sum)).count();
    let Some(best) = sums().max_by_key(|&sum| votes(sum)) else { return PieceVerdict::Incomplete };

    let others = ballots.iter().filter(|ballot| ballot.sum.is_some_and(|sum| sum != best));
    let others: Vec<ReplicaId> = others.map(|ballot| ballot.replica).collect();
    let has_majority = votes(best) > voters / 2;
    if others.is_empty() {
        let is_complete = ballots.iter().filter(|ballot| ballot.is_voter).count() == voters;
        return if has_majority && is_complete { PieceVerdict::Agreed } else { PieceVerdict::Incomplete };
    }

    // A single voter is no more credible than its read replica.
    if has_majority && voters > 1 { PieceVerdict::Outvoted(others) } else { PieceVerdict::Disputed }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each of the voters and one learner is silent (0), is known to be damaged (1), or has one of three checksums.
    #[test]
    fn a_replica_is_outvoted_exactly_if_a_majority_of_undamaged_voters_has_another_checksum() {
        for voters in 1..=5_usize {
            for case in 0..5_u32.pow(voters as u32 + 1) {
                let states: Vec<u32> = (0..=voters).map(|at| case / 5_u32.pow(at as u32) % 5).collect();
                let ballot = |at: usize| ReplicaChecksum {
                    replica: ReplicaId(at as u64),
                    is_voter: at < voters,
                    sum: (states[at] > 1).then_some((states[at], 0)),
                };
                let ballots: Vec<ReplicaChecksum> = (0..=voters).filter(|&at| states[at] > 0).map(ballot).collect();
                let wins = |sum: &u32| 2 * states[..voters].iter().filter(|state| *state == sum).count() > voters;
                let differ = (2..5).filter(|sum| states.contains(sum)).count() > 1;
                let expected = match (2..5).find(wins) {
                    Some(sum) if differ && voters > 1 => {
                        let wrong = (0..=voters).filter(|&at| states[at] > 1 && states[at] != sum);
                        PieceVerdict::Outvoted(wrong.map(|at| ReplicaId(at as u64)).collect())
                    }
                    _ if differ => PieceVerdict::Disputed,
                    Some(_) if !states[..voters].contains(&0) => PieceVerdict::Agreed,
                    _ => PieceVerdict::Incomplete,
                };
                assert_eq!(judge(voters, &ballots), expected, "{states:?}");
            }
        }
    }
}
