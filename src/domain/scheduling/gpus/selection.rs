//! The GPUs that a worker is given, and the devices that their names stand for.

use std::str::FromStr;

use super::MAX_GPUS;
use crate::domain::erased::Sort;
use crate::domain::text::notation::excerpt;

/// The GPUs that a worker assigns to tasks.
///
/// ```
/// use leasehold::types::Gpus;
/// assert_eq!("0,2-3".parse(), Ok(Gpus::Only(vec!["0".into(), "2".into(), "3".into()])));
/// assert_eq!("none".parse(), Ok(Gpus::None));
/// assert!("0,0".parse::<Gpus>().is_err());
/// assert_eq!(Gpus::visible("1,-1,2"), Gpus::Only(vec!["1".into()]));
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Gpus {
    /// No GPUs. The worker never runs `nvidia-smi`.
    #[default]
    None,
    /// All that `nvidia-smi` lists. None if it is not in `PATH`.
    All,
    /// These devices: indexes of `nvidia-smi`, UUIDs or their prefixes, or ids of MIG instances.
    Only(Vec<String>),
}

/// A GPU that `nvidia-smi` lists.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Listed {
    pub index: u32,
    pub uuid: Option<String>,
    /// Its PCI bus id, without the domain.
    pub bus: Option<String>,
    /// What `nvidia-smi` has reported, if the GPU is lost.
    pub loss: Option<String>,
}

/// A device that tasks can have.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Device {
    /// Its name in `CUDA_VISIBLE_DEVICES`.
    pub id: String,
    pub uuid: Option<String>,
}

impl From<&Listed> for Device {
    fn from(gpu: &Listed) -> Device {
        Device { id: gpu.index.to_string(), uuid: gpu.uuid.clone() }
    }
}

/// The usual spelling of a device's name, if it is one.
fn device_name(word: &str) -> Option<String> {
    if let Ok(index) = word.parse::<u32>() {
        return Some(index.to_string());
    }
    let (kind, rest) = word.split_once('-')?;
    let kind = kind.to_ascii_uppercase();
    let is_id = rest.chars().all(|c| c.is_ascii_alphanumeric() || "-/".contains(c));
    (["GPU", "MIG"].contains(&kind.as_str()) && is_id && (1..100).contains(&rest.len()))
        .then(|| format!("{kind}-{rest}"))
}

/// The indexes of a range such as `0-3`.
fn range(word: &str) -> Option<Vec<String>> {
    let (first, last) = word.split_once('-')?;
    let (first, last) = (first.parse::<u32>().ok()?, last.parse::<u32>().ok()?);
    (last.checked_sub(first)? < MAX_GPUS).then(|| (first..=last).map(|i| i.to_string()).collect())
}

impl FromStr for Gpus {
    type Err = String;

    fn from_str(text: &str) -> Result<Gpus, String> {
        match text.trim().to_ascii_lowercase().as_str() {
            "" | "none" | "-1" => return Ok(Gpus::None),
            "all" => return Ok(Gpus::All),
            _ => {}
        }
        let mut names = Vec::new();
        for word in text.split([',', ' ']).map(str::trim).filter(|word| !word.is_empty()) {
            let found = device_name(word).map(|name| vec![name]).or_else(|| range(word));
            for name in found.ok_or_else(|| {
                let word = excerpt(word);
                format!("{word:?} is not a GPU: give indexes such as 0,1, UUIDs, all or none")
            })? {
                if names.contains(&name) {
                    return Err(format!("GPU {name} is listed twice: give each device once"));
                }
                names.push(name);
            }
            if names.len() > MAX_GPUS as usize {
                return Err(format!("too many GPUs: give at most {MAX_GPUS}"));
            }
        }
        Ok(if names.is_empty() { Gpus::None } else { Gpus::Only(names) })
    }
}

impl Gpus {
    /// The devices in a value of `CUDA_VISIBLE_DEVICES`. As in CUDA, the list ends at its first invalid entry.
    pub fn visible(value: &str) -> Gpus {
        let names = value.split(',').map_while(|word| device_name(word.trim()));
        let names: Vec<String> = names.collect();
        if names.is_empty() { Gpus::None } else { Gpus::Only(names) }
    }

    /// The first name that cannot stand for a device.
    pub(crate) fn invalid_name(&self) -> Option<&String> {
        let Gpus::Only(names) = self else { return None };
        names.iter().find(|name| device_name(name).is_none())
    }

    /// The devices in ascending order, and why others were left out. `listed` is absent without an answer of `nvidia-smi`.
    pub(crate) fn resolve(&self, listed: Option<&[Listed]>) -> (Vec<Device>, Vec<String>) {
        let (mut devices, mut problems) = (Vec::new(), Vec::new());
        match self {
            Gpus::None => {}
            Gpus::All => devices.extend(listed.into_iter().flatten().map(Device::from)),
            Gpus::Only(names) => {
                for name in names.iter().filter_map(|name| device_name(name)) {
                    match find(name, listed) {
                        Ok(device) => devices.push(device),
                        Err(problem) => problems.push(problem),
                    }
                }
            }
        }
        devices.sort_on(|it| (it.id.parse::<u32>().unwrap_or(u32::MAX), it.id.clone()));
        devices.dedup();
        devices.truncate(MAX_GPUS as usize);
        (devices, problems)
    }
}

fn find(name: String, listed: Option<&[Listed]>) -> Result<Device, String> {
    let index = name.parse::<u32>().ok();
    let listed = match listed {
        // The list has only whole GPUs.
        Some(listed) if !name.starts_with("MIG-") => listed,
        // Another worker may know the same device by its index, and would not be excluded.
        _ if name.starts_with("GPU-") => {
            return Err(format!(
                "{name} cannot be identified without nvidia-smi, so give its index"
            ));
        }
        _ => return Ok(Device { id: name, uuid: None }),
    };
    let prefix = name.to_ascii_lowercase();
    let has_prefix = |uuid: &String| uuid.to_ascii_lowercase().starts_with(&prefix);
    let is_meant = |gpu: &&Listed| Some(gpu.index) == index || gpu.uuid.iter().any(has_prefix);
    let is_exact = |gpu: &&Listed| gpu.uuid.iter().any(|uuid| uuid.eq_ignore_ascii_case(&name));
    let mut found = listed.iter().filter(is_meant);
    match (listed.iter().find(is_exact), found.next(), found.next()) {
        (Some(gpu), ..) | (None, Some(gpu), None) => Ok(gpu.into()),
        (None, Some(_), Some(_)) => Err(format!("{name} matches several GPUs")),
        (None, None, _) => Err(format!("nvidia-smi does not list GPU {name}")),
    }
}
