//! Chooses the files in which `init` plants a fault, and restores them.

use std::fs::{self, File};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use crate::worktree::Result;
use crate::worktree::git::fields;
use crate::worktree::project::Proposal;
use crate::worktree::proof::faults::{Fault, Part};
use crate::worktree::tree::Tree;

#[rustfmt::skip]
const SOURCES: &[&str] = &[
    "py", "js", "mjs", "cjs", "jsx", "ts", "tsx", "rs", "go", "c", "cc", "cpp", "h", "hpp", "java", "kt", "cs", "rb", "php", "swift", "ex",
    "zig", "sh",
];
/// These files get no fault: a check that notices one there may still run none of the project's code.
const OF_TOOLS: [&str; 6] =
    ["setup.py", "manage.py", "noxfile.py", "build.rs", "gulpfile.js", "Gruntfile.js"];
/// The same for the files in these directories, unless the project has no others.
const BESIDE_CODE: [&str; 6] = ["scripts", "tools", "example", "examples", "bench", "benchmarks"];

/// The files that have a fault, each with its own contents.
#[derive(Default)]
pub(super) struct Broken(Vec<(PathBuf, Vec<u8>)>);

impl Broken {
    /// Returns the first file that has got the fault. All of them do, since a single one may have no test.
    pub fn plant(
        &mut self,
        tree: &Tree,
        directory: &Path,
        of: &Proposal,
        fault: Fault,
    ) -> Result<Option<PathBuf>> {
        self.0.drain(..).try_for_each(|(path, code)| fs::write(path, code))?;
        let listed = tree.git()?.run(["ls-files", "-z"])?;
        let extensions = if of.sources.is_empty() { SOURCES } else { of.sources };
        let mut sources = Vec::from_iter(fields(&listed).map(Path::new));
        sources.retain(|file| {
            let path = tree.path.join(file);
            file.extension().is_some_and(|end| extensions.iter().any(|known| end == *known))
                && path.starts_with(directory)
                && path.is_file()
                && !path.is_symlink()
        });
        // A makefile may not know which headers a test includes.
        #[expect(clippy::disallowed_methods, reason = "make compares it with the times of files")]
        let now = SystemTime::now();
        for file in &sources {
            File::open(tree.path.join(file))?.set_modified(now)?;
        }

        let files = code_among(sources, tree, of)?;
        // A check may rightly ignore a few scripts beside code in another language.
        let possible = files.iter().filter(|file| fault.fits(&file.to_string_lossy())).count();
        if 2 * possible < files.len() {
            return Ok(None);
        }
        let mut first = None;
        for file in files {
            let path = tree.path.join(file);
            let code = fs::read(&path)?;
            if let Some(broken) =
                fault.plant(&file.to_string_lossy(), &String::from_utf8_lossy(&code))
            {
                fs::write(&path, broken)?;
                self.0.push((path, code));
                first.get_or_insert(file.to_owned());
            }
        }
        Ok(first)
    }
}

/// Leaves out the tests and the tools.
fn code_among<'a>(sources: Vec<&'a Path>, tree: &Tree, of: &Proposal) -> Result<Vec<&'a Path>> {
    let mut code = Vec::new();
    for file in sources {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        let is_tool = name.starts_with('.')
            || name.contains(".config.")
            || OF_TOOLS.contains(&&*name)
            || of.check.split([' ', '/', ';', '\'', '"']).any(|word| word == name)
            || name.ends_with(".sh") && tree.path.join(file).metadata()?.mode() & 0o100 != 0;
        if !is_tool && Part::of(&file.to_string_lossy()) == Part::Code {
            code.push(file);
        }
    }
    let is_beside = |file: &&Path| file.iter().any(|name| BESIDE_CODE.iter().any(|it| name == *it));
    let (beside, main): (Vec<_>, Vec<_>) = code.into_iter().partition(is_beside);
    Ok(if main.is_empty() { beside } else { main })
}
