//! A piece of work: a task with its attempts, replies, repairs and merges.
//!
//! Each question about it has one pure function, with a table of cases beside it:
//!
//! | question | file |
//! |---|---|
//! | Why does this need me? | [`state`], from the [`facts`] |
//! | What do I type next? | [`advice`] |
//! | What do its tests prove? | [`evidence`] |
//! | Why has it not started? | [`order`] |
//! | Which step is running? | [`phase`] |
//! | Why was it paid again? | [`payment`] |
//! | Why does it count as taken? | [`series`](crate::domain::series) |
//! | What do scripts get? | [`released`] |

pub(crate) mod advice;
pub(crate) mod checked;
pub(crate) mod evidence;
pub(crate) mod facts;
pub(crate) mod ids;
pub(crate) mod order;
pub(crate) mod payment;
pub(crate) mod phase;
pub(crate) mod released;
pub(crate) mod state;
pub(crate) mod tally;
