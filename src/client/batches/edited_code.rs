//! Finds the code that was edited between the earlier rows of a batch and the appended ones, whose results will be compared.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use super::NewBatch;
use crate::client::Queue;
use crate::domain::status::Status;
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::store::Run;
use crate::store::ops::{batch_members, find_task};
use crate::worktree::{belongs_to_tests, project_files};

#[rustfmt::skip]
const SOURCES: &[&str] = &[
    "py", "js", "mjs", "cjs", "jsx", "ts", "tsx", "rs", "go", "c", "cc", "cpp", "java", "kt", "cs", "rb", "php", "swift", "ex", "zig", "sh",
];
/// What experiments are also written in.
const OTHER_SOURCES: &[&str] =
    &["bash", "cu", "f90", "h", "hpp", "jl", "lua", "m", "pl", "pyx", "r"];
/// These count only if the command names them, since a new row often comes with a file of its own.
const CONFIGURATION: &[&str] = &["gin", "toml", "yaml", "yml"];

impl Queue {
    /// The files that have changed since the batch `id` got the last of its `count` rows, and after one of them had completed.
    /// So an edit is named once, and a fix for rows that all failed is not named.
    pub(super) async fn edited_code(
        &self,
        id: &str,
        count: usize,
        new: &NewBatch,
    ) -> Result<Vec<String>, Error> {
        let settings = &new.template.settings;
        let (Some(cwd), None) = (&settings.cwd, &settings.agent) else { return Ok(Vec::new()) };
        let completed = self.first_row(id, vec![Status::Completed], 0).await?;
        let Some(ended_at) = completed.and_then(|it| it.ended_at) else { return Ok(Vec::new()) };
        let last = self.first_row(id, Vec::new(), count.saturating_sub(1)).await?;
        let since = last.map_or(ended_at, |it| it.created_at.max(ended_at));
        let directory = self.directory.as_deref().unwrap_or(Path::new("/")).join(cwd);
        let command = new.description();
        Ok(off_thread(move || edited_since(&directory, &command, since)).await.unwrap_or_default())
    }

    async fn first_row(
        &self,
        id: &str,
        statuses: Vec<Status>,
        after: usize,
    ) -> Result<Option<Run>, Error> {
        let after = i32::try_from(after).unwrap_or(i32::MAX);
        match self.read(batch_members(id.into(), statuses, after, 1)).await?.pop() {
            Some(row) => Ok(self.read(find_task(row.task_id)).await?),
            None => Ok(None),
        }
    }
}

/// A command that runs a script or a module may import any code of the project but its tests.
fn edited_since(directory: &Path, command: &str, since: f64) -> Vec<String> {
    let words = Vec::from_iter(command.split([' ', '\n', '\'', '"', '=', ';']));
    let named = words.iter().map(|word| PathBuf::from(word.trim_start_matches("./")));
    let mut files: BTreeSet<_> =
        named.filter(|path| is_code(path) || is_one_of(CONFIGURATION, path)).collect();
    if words.contains(&"-m") || files.iter().any(|path| is_code(path)) {
        // Without git, or in a directory that it does not know, only the top level counts.
        let top = directory.read_dir().into_iter().flatten().flatten();
        let all = top.map(|entry| entry.file_name().into()).chain(project_files(directory));
        files.extend(
            all.filter(|path: &PathBuf| {
                is_code(path) && !belongs_to_tests(&path.to_string_lossy())
            }),
        );
    }
    let modified_at = |path: &Path| {
        let time = directory.join(path).metadata().ok()?.modified().ok()?;
        Some(time.duration_since(UNIX_EPOCH).ok()?.as_secs_f64())
    };
    files.retain(|path| modified_at(path).is_some_and(|at| at > since));
    files.iter().map(|path| path.display().to_string()).collect()
}

fn is_code(path: &Path) -> bool {
    is_one_of(SOURCES, path) || is_one_of(OTHER_SOURCES, path)
}

fn is_one_of(extensions: &[&str], path: &Path) -> bool {
    path.extension().is_some_and(|own| extensions.iter().any(|it| own.eq_ignore_ascii_case(it)))
}
