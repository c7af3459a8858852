//! Applies committed log entries, in the same way on every replica.
//!
//! `machine` turns entries into one storage batch. It passes each entry to the `ledger` of its shard, which admits the
//! commands and stores their effects. `evaluate` computes these effects, and reads the keys through `scratch`.
//! `work_limits` bounds the stored values that a command, an entry and a batch work on. `read_plan` lists the keys that
//! storage fetches in parallel when a batch meets a cold one. `new_keys` spares followers the lookups of absent keys.
//!
//! The other files decide whether a request may take effect:
//! - `outcomes` finds the first outcome of a repeated request. `carrying_clients` spares it most searches of versions.
//! - `fence` stops the requests of nodes that have missed a change of the table's name.
//! - `redating` keeps a shard writable after a wrong clock has left timestamps from the future in it.
//! - `clients_ahead` remembers the clients whose clocks are ahead, for a cluster that takes over.

pub mod carrying_clients;
pub mod clients_ahead;
pub mod evaluate;
pub mod fence;
pub mod ledger;
pub mod machine;
pub mod new_keys;
pub mod outcomes;
pub mod read_plan;
pub mod redating;
pub mod scratch;
pub mod work_limits;
