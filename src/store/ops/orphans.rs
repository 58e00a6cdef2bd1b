//! Removes the rows whose tasks lionagi's Studio has deleted. Foreign keys take most of them along, but not these.

use diesel::connection::SimpleConnection;

use super::{Operation, batches};
use crate::store::engine::{AnyConn, on};
use crate::store::prelude::*;

const ORPHANS: &str = "
DELETE FROM leasehold_conversations
WHERE NOT EXISTS (SELECT 1 FROM schedule_runs WHERE id = leasehold_conversations.id)
  AND NOT EXISTS (SELECT 1 FROM leasehold_replies WHERE conversation = leasehold_conversations.id);
DELETE FROM leasehold_output_chunks WHERE NOT EXISTS (SELECT 1 FROM schedule_runs WHERE id = task_id);
DELETE FROM leasehold_submitters WHERE NOT EXISTS (SELECT 1 FROM schedule_runs WHERE created_at = submitted_at)";

#[derive(Debug, Clone)]
pub(crate) struct ForgetOrphans;

impl Operation for ForgetOrphans {
    const NAME: &'static str = "forget the rows of deleted tasks";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        on!(&mut *conn, c => c.batch_execute(ORPHANS))?;
        batches::forget_all_emptied(conn)
    }
}
