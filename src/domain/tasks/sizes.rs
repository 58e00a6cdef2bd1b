//! The size of a task: its CPUs, its memory and its GPUs. In a batch, each may be a text with placeholders.

use super::options::{SettingsRefusal, TaskOptions};
use crate::domain::scheduling::resources::{Amounts, MAX_AMOUNT, MIB};
use crate::domain::text::notation::{bytes, excerpt};

/// The fields that take placeholders although they are numbers.
pub const SIZE_FIELDS: [&str; 3] = ["cpus", "gpus", "mem"];

const COUNT_RULE: &str = "give a whole number, such as 4";
/// Slurm reads a bare number as megabytes, so a small one is refused instead of being taken for bytes.
const MEMORY_RULE: &str = "give a size with its unit, from 1M to 63T, such as 512M or 16G";

/// Parses a size of memory, in bytes. Zero stands for none.
///
/// # Errors
/// What to give instead.
pub fn parse_memory(text: &str) -> Result<u64, &'static str> {
    bytes(text).ok().filter(|size| *size == 0 || is_memory(*size)).ok_or(MEMORY_RULE)
}

fn is_memory(bytes: u64) -> bool {
    (MIB..=MAX_AMOUNT * MIB).contains(&bytes)
}

/// Spreadsheets and pandas write whole numbers as `4.0` if their column has a gap.
fn parse_count(text: &str) -> Result<u32, &'static str> {
    text.strip_suffix(".0").unwrap_or(text).parse().map_err(|_| COUNT_RULE)
}

impl TaskOptions {
    /// What the task reserves on its machine.
    pub(crate) fn amounts(&self) -> Amounts {
        Amounts { cpus: self.cpus.unwrap_or(0).into(), mib: self.mem.unwrap_or(0).div_ceil(MIB) }
    }

    pub(super) fn check_sizes(&self) -> Result<(), SettingsRefusal> {
        if let Some(count) = self.cpus.filter(|count| u64::from(*count) > MAX_AMOUNT) {
            let (given, rule) = (count.to_string(), "give the number of CPUs, such as 4");
            return Err(SettingsRefusal { setting: "cpus", given, rule });
        }
        match self.mem.filter(|size| !is_memory(*size)) {
            Some(size) => {
                Err(SettingsRefusal { setting: "mem", given: size.to_string(), rule: MEMORY_RULE })
            }
            None => Ok(()),
        }
    }

    /// Turns the filled texts into numbers. An empty text reserves nothing, and an invalid one stays, so that a later call
    /// refuses it too.
    pub(crate) fn resolve_sizes(&mut self, gpus: &mut Option<u32>) -> Result<(), SettingsRefusal> {
        for setting in SIZE_FIELDS {
            let Some(given) = self.size_texts.get(setting).cloned() else { continue };
            let text = Some(given.trim()).filter(|text| !text.is_empty()).unwrap_or("0");
            let count = || parse_count(text).map(|count| (count > 0).then_some(count));
            let resolved = match setting {
                _ if text.contains('{') => Err("placeholders need a batch with such a column"),
                "cpus" => count().map(|count| self.cpus = count),
                "gpus" => count().map(|count| *gpus = count),
                _ => parse_memory(text).map(|size| self.mem = (size > 0).then_some(size)),
            };
            let given = || format!("{:?}", excerpt(&given));
            resolved.map_err(|rule| SettingsRefusal { setting, given: given(), rule })?;
            self.size_texts.remove(setting);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Sizes = (Option<u32>, Option<u32>, Option<u64>);

    fn resolved(texts: [&str; 3]) -> Result<Sizes, &'static str> {
        let size_texts = SIZE_FIELDS.map(String::from).into_iter().zip(texts.map(String::from));
        let mut options = TaskOptions { size_texts: size_texts.collect(), ..Default::default() };
        let mut gpus = Some(9);
        options.resolve_sizes(&mut gpus).map_err(|refusal| refusal.setting)?;
        Ok((options.cpus, gpus, options.mem))
    }

    #[test]
    fn filled_texts_become_numbers() {
        assert_eq!(resolved(["4", "2.0", "1.5G"]), Ok((Some(4), Some(2), Some(3 << 29))));
        assert_eq!(resolved(["", "0", " "]), Ok((None, None, None)));
        assert_eq!(resolved(["0.5", "1", "1G"]), Err("cpus"));
        assert_eq!(resolved(["1", "{n}", "1G"]), Err("gpus"));
        assert_eq!(resolved(["1", "1", "16000"]), Err("mem"), "Slurm would read megabytes");
    }
}
