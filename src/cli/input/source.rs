//! What an argument of `--each` names, and which format that has.

use std::path::Path;

use leasehold::internal::domain::batch::{parse_values, values_warning};
use leasehold::internal::domain::decode;
use leasehold::internal::domain::notation::excerpt;
use leasehold::internal::os::STDIN_PATHS;
use leasehold::types::Parameters;

use super::rows::{self, LINE};
use super::{MAX_BYTES, expand_home, markdown, read_bytes, table};
use crate::cli::output::failure::{self, Failure};
use crate::cli::user::user;

#[derive(Debug, Clone, Copy)]
pub(crate) enum Format {
    /// With the separator that wins if several fit.
    Table(u8),
    Json,
    Lines,
}

impl Format {
    fn named(name: &str) -> Option<Format> {
        Some(match name.to_ascii_lowercase().as_str() {
            "csv" => Format::Table(b','),
            "tsv" => Format::Table(b'\t'),
            "jsonl" | "ndjson" | "json" => Format::Json,
            "lines" => Format::Lines,
            _ => return None,
        })
    }

    pub(crate) fn of_file(file: &str) -> Option<Format> {
        Format::named(Path::new(file).extension()?.to_str()?)
    }

    /// Only the template tells a list of sentences with commas from a CSV file.
    fn detect(text: &str, wanted: &[String], braced: &[String]) -> Result<Format, String> {
        let mut columns = wanted.to_vec();
        columns.retain(|name| name != LINE && name != "index");
        let wants_lines = wanted.iter().any(|name| name == LINE);
        // `{a.b}` may belong to another program, but `{a}` needs a column.
        let is_name = |name: &String| {
            braced.contains(name) && name.chars().all(|c| c.is_alphanumeric() || "_-".contains(c))
        };
        let needs_columns = !wants_lines && columns.iter().any(is_name);
        if rows::is_json(unfenced(text)) {
            let has_key = columns.iter().any(|name| text.contains(&format!("\"{name}\"")));
            return Ok(if needs_columns || has_key { Format::Json } else { Format::Lines });
        }
        if needs_columns || !columns.is_empty() && table::has_column(text, &columns) {
            return Ok(Format::Table(b','));
        }
        match wants_lines && text.lines().next() == Some(LINE) {
            true => {
                Err("line 1 may be a header or a value: write csv: or lines: before the file"
                    .into())
            }
            false => Ok(Format::Lines),
        }
    }
}

#[derive(Debug)]
pub(crate) enum Source<'a> {
    Values { name: &'a str, text: &'a str },
    File { file: &'a str, format: Option<Format> },
}

/// Whether a file name stands for standard input.
pub(crate) fn is_stdin(file: &str) -> bool {
    file == "-" || STDIN_PATHS.contains(&file)
}

/// How messages name a file.
pub(crate) fn shown(file: &str) -> String {
    if is_stdin(file) { "standard input".into() } else { excerpt(file) }
}

impl<'a> Source<'a> {
    pub(crate) fn parse(word: &'a str) -> Result<Source<'a>, Failure> {
        let (path, found) = (expand_home(word)?, user().find(word)?);
        // Sweeps often leave directories with names such as lr=0.1.
        let is_file = found == Some(false);
        let format = Format::of_file(word);
        let explicit =
            word.split_once(':').and_then(|(name, file)| Some((Format::named(name)?, file)));
        if let Some((format, file)) = explicit.filter(|_| !is_file) {
            return Ok(Source::File { file, format: Some(format) });
        }
        let is_name = |name: &str| {
            name.starts_with(|c: char| c.is_alphanumeric() || c == '_')
                && name.chars().all(|c| c.is_alphanumeric() || "_-.".contains(c))
        };
        let shown = excerpt(word);
        match word.split_once('=').filter(|(name, _)| is_name(name.trim())) {
            Some((name, text)) if !is_file => Ok(Source::Values { name: name.trim(), text }),
            Some(_) if format.is_none() && !word.ends_with(".txt") => {
                Err(Failure::Refused(format!(
                    "--each {shown} is both a list of values and a file: write ./{shown} for the file, or a space after = for the values"
                )))
            }
            None if word.contains('*') && found.is_none() => Err(Failure::Refused(format!(
                "--each {shown:?}: there is no such file; for one task per matching file, write --each <(ls -d {shown}) and {{line}}"
            ))),
            None if word != "-" && found.is_none() && path.try_exists().is_ok() => {
                Err(Failure::Refused(format!(
                    "--each {shown:?}: there is no such file; give a file, - for standard input, NAME=a,b,c or NAME=1..60"
                )))
            }
            _ => Ok(Source::File { file: word, format }),
        }
    }

    pub(crate) fn is_stdin(&self) -> bool {
        matches!(self, Source::File { file, .. } if is_stdin(file))
    }

    /// Whether its format depends on the placeholders that the other sources leave open.
    pub(crate) fn is_detected(&self) -> bool {
        matches!(self, Source::File { format: None, .. })
    }

    /// Reads the parameters. `wanted` returns the columns that the template can still use, and `braced` are its texts in
    /// braces that have none yet. `bytes` adds up the sizes of the files.
    pub(crate) fn read(
        &self,
        wanted: impl FnOnce() -> Vec<String>,
        braced: &[String],
        bytes: &mut u64,
        appends: bool,
    ) -> Result<Parameters, Failure> {
        let (file, format) = match *self {
            Source::File { file, format } => (file, format),
            Source::Values { name, text } => {
                let shown = excerpt(name);
                if let Some(warning) = values_warning(name, text) {
                    failure::warn(&format!("--each {shown}: {warning}"));
                }
                return parse_values(name, text)
                    .map_err(|why| Failure::Refused(format!("--each {shown}: {why}")));
            }
        };
        let (text, shown) = (read_file(file)?, shown(file));
        let refused = |why: String| Failure::Refused(format!("{shown}: {why}"));
        *bytes += text.len() as u64;
        if *bytes > MAX_BYTES {
            return Err(refused(format!(
                "the files of a batch may have at most {} MiB in total: split it into several",
                MAX_BYTES >> 20
            )));
        }
        let wanted = &wanted();
        let detected = || Format::detect(&text, wanted, braced);
        let mut is_list = false;
        let rows = match format.map_or_else(detected, Ok).map_err(refused)? {
            Format::Lines if format.is_some() => rows::of_lines(&text),
            Format::Lines if let Some(list) = markdown::of_list(unfenced(&text), file) => {
                is_list = true;
                list
            }
            _ if unfenced(&text) != text => {
                Err("line 1 is a Markdown code fence: remove it and the closing one".into())
            }
            Format::Table(separator) => table::read(&text, separator, wanted),
            Format::Json => rows::of_json(&text, wanted),
            Format::Lines => rows::of_typed_lines(&text),
        };
        let mut rows = rows.map_err(refused)?;
        if rows.values.is_empty() && appends {
            return Err(Failure::NothingToDo(match text.trim().is_empty() && is_stdin(file) {
                true => format!(
                    "{shown} is empty, so nothing was added; check whether the command before the pipe has failed"
                ),
                false => format!("{shown} has no open rows, so nothing was added"),
            }));
        }
        if rows.values.is_empty() {
            return Err(refused(match text.trim().is_empty() || rows.columns.is_empty() {
                true => "it is empty, so the batch would have no tasks".into(),
                false if is_list => {
                    "all of its items are ticked, so the batch would have no tasks".into()
                }
                false => format!(
                    "it has a header ({}) but no rows: add rows, or use {{line}} for whole lines",
                    excerpt(&rows.columns.join(", "))
                ),
            }));
        }
        drop(text);
        let notes = std::mem::take(&mut rows.notes);
        let parameters = rows.into_parameters().map_err(|why| refused(why.to_string()))?;
        for note in notes {
            failure::say(&format!("{shown}: {note}"));
        }
        Ok(parameters)
    }
}

/// The text without a Markdown code fence around all of it. The lines keep their numbers.
pub(super) fn unfenced(text: &str) -> &str {
    let between = |fence: &str| text.strip_prefix(fence)?.trim_end().strip_suffix(fence);
    // With further tildes, the text begins and ends with different blocks.
    let tildes = between("~~~").map(|it| it.trim_end_matches('~'));
    let inside = between("```").or(tildes.filter(|it| !it.contains("\n~~~")));
    inside.and_then(|inside| inside.get(inside.find('\n')?..)).unwrap_or(text)
}

/// Reads a text file, or standard input for `-`.
pub(crate) fn read_file(file: &str) -> Result<String, Failure> {
    let shown = shown(file);
    let bytes = read_bytes(&shown, (!is_stdin(file)).then(|| Path::new(file)))?;
    let refused = |why: &str| Failure::Refused(format!("cannot read {shown}: {why}"));
    if bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"\xd0\xcf\x11\xe0") {
        return Err(refused(
            "it is a workbook (.xlsx, .xls or .ods) or a ZIP archive; save the sheet as \"CSV UTF-8\"",
        ));
    }
    let text = decode::text(&bytes).map_err(|error| match bytes.contains(&0) {
        true => refused(&error.to_string()),
        false => refused(&format!(
            "{error} (it may be Windows-1252; in a spreadsheet, choose \"CSV UTF-8\")"
        )),
    })?;
    drop(bytes);
    // Files that were joined keep their byte order marks, and DOS programs end a file with Ctrl-Z.
    Ok(text.trim_start_matches('\u{feff}').trim_end_matches('\u{1a}').replace("\n\u{feff}", "\n"))
}
