//! Which shell runs a command line.

use std::collections::{HashMap, HashSet};
use std::path::Path;
use std::process::{Command, Stdio};

use leasehold::internal::domain::bashism;
use leasehold::internal::domain::spec::Words;

use super::store::names_in;
use crate::cli::output::failure::Failure;

#[derive(Debug, Default, clap::Args)]
pub(crate) struct ShellOption {
    /// The shell for a quoted command line, such as bash [default: sh]
    ///
    /// By default, bash syntax that sh would misread is refused. LEASEHOLD_SHELL or `shell` in the configuration file changes
    /// the default.
    #[arg(long, value_name = "PROGRAM", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    shell: Option<String>,
}

impl ShellOption {
    /// A single text that only a shell understands becomes `SHELL -c TEXT`.
    pub(crate) fn command_line(&self, words: &[String]) -> Result<Vec<String>, Failure> {
        match words {
            [line] => self.reader().read(line),
            words => Ok(words.to_vec()),
        }
    }

    pub(crate) fn reader(&self) -> LineReader<'_> {
        LineReader { option: self, accepted: HashSet::new(), probes: HashMap::new() }
    }
}

/// Reads command lines, and asks `sh` only once about each piece of syntax.
pub(crate) struct LineReader<'a> {
    option: &'a ShellOption,
    /// Lines without their numbers. Those of a sweep differ in little else, and the search for bash syntax is slow.
    accepted: HashSet<Vec<u8>>,
    probes: HashMap<String, bool>,
}

impl LineReader<'_> {
    pub(crate) fn read(&mut self, line: &str) -> Result<Vec<String>, Failure> {
        if !Words::needs_shell(line) || Path::new(line).exists() {
            return Ok(vec![line.to_owned()]);
        }
        let shell = self
            .option
            .shell
            .clone()
            .or(names_in("LEASEHOLD_SHELL")?)
            .filter(|shell| !shell.is_empty());
        if shell.is_none() {
            self.refuse_bash_syntax(line)?;
        }
        Ok(vec![shell.unwrap_or_else(|| "sh".into()), "-c".into(), line.to_owned()])
    }

    fn refuse_bash_syntax(&mut self, line: &str) -> Result<(), Failure> {
        let mut shape: Vec<u8> =
            line.bytes().map(|byte| if byte.is_ascii_digit() { b'0' } else { byte }).collect();
        shape.dedup_by(|a, b| (*a, *b) == (b'0', b'0'));
        if self.accepted.contains(&shape) {
            return Ok(());
        }
        for found in bashism::find(line) {
            if *self.probes.entry(found.probe).or_insert_with_key(|probe| sh_fails(probe)) {
                return Err(Failure::Refused(format!(
                    "`{}` is bash syntax, which sh would misread: add --shell bash, or set shell = \"bash\" in the configuration file",
                    found.syntax
                )));
            }
        }
        self.accepted.insert(shape);
        Ok(())
    }
}

/// On some systems `sh` is bash, and others have adopted parts of its syntax.
fn sh_fails(probe: &str) -> bool {
    Command::new("sh")
        .args(["-c", probe])
        .stdin(Stdio::null())
        .output()
        .is_ok_and(|output| !output.status.success())
}
