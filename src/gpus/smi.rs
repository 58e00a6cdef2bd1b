//! The two queries of `nvidia-smi`. Its error messages are mixed with its rows, and with one broken GPU it lists the others
//! and fails, or lists none.

use std::io::ErrorKind;
use std::path::Path;
use std::process::ExitStatus;
use std::time::Duration;

use crate::domain::gpus::{GpuProcess, Listed};
use crate::domain::harmless::cut;
use crate::domain::notation::excerpt;
use crate::process::bounded::Bounded;

pub(super) const PROGRAM: &str = "nvidia-smi";
/// Without persistence mode, the driver can take many seconds to load.
const TIMEOUT: Duration = Duration::from_secs(30);
/// In the line that replaces the row of a lost GPU. Its index, its bus id or both follow.
const NO_HANDLE: &str = "the device handle for GPU";
/// In place of the values of a broken GPU. `[Unknown Error]` and `ERR!` also stand for a sensor of one that works.
const FAULTS: [&str; 2] = ["[GPU is lost]", "[GPU requires reset]"];
const MAX_NAME: usize = 40;
const MAX_MESSAGE: usize = 200;

/// Lists the GPUs of this machine, including lost ones. `known` is the last list. This blocks.
pub(super) fn list_gpus(
    runner: &Bounded,
    program: &Path,
    known: &[Listed],
) -> Result<Vec<Listed>, String> {
    // A GPU that needs a reset still has its ids, but no performance state.
    let (status, text) = run(runner, program, "--query-gpu=index,uuid,pci.bus_id,pstate")?;
    gpus_in(&text, known).ok_or_else(|| match status.success() {
        true => format!("{PROGRAM} lists no GPUs"),
        false => failure(status, &text),
    })
}

fn gpu_in(line: &str) -> Option<Listed> {
    let mut fields = line.split(',').map(str::trim);
    let (index, uuid, bus) = (fields.next()?.parse().ok()?, fields.next()?, fields.next());
    let fault = FAULTS.iter().find(|fault| line.contains(*fault));
    Some(Listed {
        index,
        uuid: is_uuid(uuid).then(|| uuid.to_owned()),
        // Messages have fewer digits in the domain.
        bus: bus.and_then(|bus| Some(bus.split_once(':')?.1.to_ascii_uppercase())),
        loss: fault.map(|fault| fault.trim_matches(['[', ']']).to_owned()),
    })
}

/// Updates the `known` GPUs from an answer. They keep their indexes, which tasks and locks use. Nothing if it names no GPU.
fn gpus_in(text: &str, known: &[Listed]) -> Option<Vec<Listed>> {
    let rows: Vec<Listed> = text.lines().filter_map(gpu_in).collect();
    let mut gpus = known.to_vec();
    if !rows.is_empty() {
        for gpu in &mut gpus {
            gpu.loss = Some("the GPU is no longer listed".into());
        }
    }
    for row in &rows {
        let by_uuid = gpus.iter().position(|gpu| gpu.uuid.is_some() && gpu.uuid == row.uuid);
        match by_uuid.or_else(|| gpus.iter().position(|gpu| gpu.index == row.index)) {
            Some(at) => {
                let Listed { index, uuid, .. } = gpus[at].clone();
                gpus[at] = Listed { index, uuid: row.uuid.clone().or(uuid), ..row.clone() };
            }
            None => gpus.push(row.clone()),
        }
    }
    let mut named: Vec<u32> = rows.iter().map(|row| row.index).collect();
    for line in text.lines() {
        let Some((_, place)) = line.split_once(NO_HANDLE) else { continue };
        let place = place.trim().to_ascii_uppercase();
        let is_on_bus = |gpu: &&Listed| gpu.bus.as_ref().is_some_and(|bus| place.contains(bus));
        // Older drivers give only the bus id. If that was never listed, the GPU is the first without a row.
        let is_unlisted = |index: &u32| !named.contains(index);
        let index = (gpus.iter().find(is_on_bus).map(|gpu| gpu.index))
            .or_else(|| place.split_once(": ")?.0.parse().ok())
            .or_else(|| (0..u32::MAX).find(is_unlisted).filter(|_| !rows.is_empty()));
        // Without any row, the GPUs that work are unknown.
        let Some(index) = index.filter(|_| !gpus.is_empty()) else { continue };
        let loss = Some(cut(line.trim(), MAX_MESSAGE));
        match gpus.iter_mut().find(|gpu| gpu.index == index) {
            Some(gpu) => gpu.loss = loss,
            None => gpus.push(Listed { index, uuid: None, bus: None, loss }),
        }
        named.push(index);
    }
    (!named.is_empty()).then_some(gpus)
}

/// Lists the computing processes, each with the UUID of its GPU. This blocks.
pub(super) fn list_processes(
    runner: &Bounded,
    program: &Path,
) -> Result<Vec<(String, GpuProcess)>, String> {
    let query = "--query-compute-apps=gpu_uuid,pid,used_memory,process_name";
    let (status, text) = run(runner, program, query)?;
    let rows: Vec<_> = text.lines().filter_map(process_in).collect();
    // A lost GPU is reported apart, and the others may well have no process.
    if status.success() || !rows.is_empty() || text.contains(NO_HANDLE) {
        return Ok(rows);
    }
    Err(failure(status, &text))
}

fn process_in(line: &str) -> Option<(String, GpuProcess)> {
    let mut fields = line.splitn(4, ',').map(str::trim);
    let (uuid, pid) = (fields.next().filter(|uuid| is_uuid(uuid))?, fields.next()?.parse().ok());
    let memory_mib = fields.next().and_then(|it| it.trim_end_matches(" MiB").parse().ok());
    // Some programs put their arguments into their name, and those may be secret.
    let program =
        fields.next().filter(|it| !it.starts_with('[')).and_then(|it| it.split(" -").next());
    let name = program.and_then(|path| path.rsplit('/').next()).filter(|name| !name.is_empty());
    Some((uuid.to_owned(), GpuProcess { pid, name: name.map(|it| cut(it, MAX_NAME)), memory_mib }))
}

fn is_uuid(text: &str) -> bool {
    (text.starts_with("GPU-") || text.starts_with("MIG-")) && !text.contains(' ')
}

fn run(runner: &Bounded, program: &Path, query: &str) -> Result<(ExitStatus, String), String> {
    let answer = runner.run(program, &[query, "--format=csv,noheader"], TIMEOUT);
    answer.map_err(|error| match error.kind() {
        ErrorKind::TimedOut => not_responding(),
        _ => format!("cannot run {PROGRAM}: {error}"),
    })
}

fn failure(status: ExitStatus, text: &str) -> String {
    let why = text.lines().map(str::trim).find(|line| !line.is_empty());
    format!("{PROGRAM} failed: {}", why.map_or_else(|| status.to_string(), excerpt))
}

pub(super) fn not_responding() -> String {
    format!("{PROGRAM} is not responding")
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD_ERROR: &str = "Unable to determine the device handle for GPU 0000:0B:00.0: GPU is lost.  Reboot the system to recover this GPU\n";
    const NEW_ERROR: &str =
        "Unable to determine the device handle for GPU1: 0000:0B:00.0: Unknown Error\n";
    const ROWS: [&str; 3] = [
        "0, GPU-a, 00000000:0A:00.0, P8\n",
        "1, GPU-b, 00000000:0B:00.0, P0\n",
        "2, GPU-c, 00000000:0C:00.0, [Unknown Error]\n",
    ];

    fn lost(gpus: &[Listed]) -> Vec<u32> {
        gpus.iter().filter(|gpu| gpu.loss.is_some()).map(|gpu| gpu.index).collect()
    }

    #[test]
    fn a_lost_gpu_is_recognized_in_each_form_until_it_is_back() {
        let [a, _, c] = ROWS;
        let known = gpus_in(&ROWS.concat(), &[]).unwrap();
        assert_eq!((known.len(), lost(&known)), (3, vec![]));
        let at_any_time = [
            [a, OLD_ERROR, c].concat(),
            [NEW_ERROR, a, c].concat(),
            [a, "1, GPU-b, 00000000:0B:00.0, [GPU requires reset]\n", c].concat(),
            [a, "1, [GPU is lost], [GPU is lost], [GPU is lost]\n", c].concat(),
        ];
        let renumbered = [a, "1, GPU-c, 00000000:0C:00.0, P0"].concat();
        let only_later = [OLD_ERROR.into(), NEW_ERROR.into(), [a, c].concat(), renumbered];
        let at_start = at_any_time.iter().map(|text| (text, &[][..]));
        let later = at_any_time.iter().chain(&only_later).map(|text| (text, &known[..]));
        for (text, before) in at_start.chain(later) {
            let gpus = gpus_in(text, before).unwrap();
            assert_eq!((gpus.len(), lost(&gpus)), (3, vec![1]), "{text}");
            assert_eq!(gpus_in(text, &gpus).as_ref(), Some(&gpus), "{text}");
            let mut repaired = gpus_in(&ROWS.concat(), &gpus).unwrap();
            repaired.sort_by_key(|gpu| gpu.index);
            assert_eq!(repaired, known, "{text}");
        }
        assert_eq!(gpus_in(NEW_ERROR, &[]), None);
        assert_eq!(gpus_in("Failed to initialize NVML: Unknown Error", &known), None);
    }

    #[test]
    fn a_process_is_named_without_its_path_and_arguments() {
        let described = |line| process_in(line).map(|(_, process)| process.to_string());
        let chrome = "GPU-a, 7, 160 MiB, /opt/google/chrome --type=gpu --features=a,b --dir=/x/y";
        assert_eq!(described(chrome).unwrap(), "7 (chrome, 160 MiB)");
        assert_eq!(described("GPU-a, 7, [N/A], [Not Found]").unwrap(), "7 (memory unknown)");
        assert_eq!(described("No running processes found"), None);
    }
}
