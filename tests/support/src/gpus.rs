//! Workers on a machine with four GPUs. The stand-in `tests/support/nvidia-smi` lists the files that control it.

use std::fs;
use std::process::Command;

use crate::bench::{Bench, Worker};

const STAND_IN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/nvidia-smi");

/// The UUID of the GPU with this index.
pub fn uuid(index: u32) -> String {
    format!("GPU-{index}a5c3e1f-1111-2222-3333-444455556666")
}

/// Shell code that fails as a program does on a broken GPU, if the task has one for which the file `bad-INDEX` exists.
pub const FAIL_ON_BAD_GPU: &str = r#"for gpu in $(echo $CUDA_VISIBLE_DEVICES | tr , ' '); do
    if [ -e "$HOME/bad-$gpu" ]; then echo "CUDA error: device unavailable" >&2; exit 1; fi
done"#;

/// As [`Bench::program`], with the stand-in in its `PATH`.
pub fn program(bench: &Bench, words: &[&str]) -> Command {
    let bin = bench.file("bin");
    fs::create_dir_all(&bin).unwrap();
    if !bin.join("nvidia-smi").exists() {
        std::os::unix::fs::symlink(STAND_IN, bin.join("nvidia-smi")).unwrap();
    }
    let mut program = bench.program(words);
    program.env("PATH", format!("{}:{}", bin.display(), std::env::var("PATH").unwrap()));
    program
}

/// A worker that finds the stand-in. With so long a tick, only its own checks notice a free device.
pub fn worker(bench: &Bench, words: &[&str]) -> Worker {
    let words = [&["worker", "--tick", "300s"], words].concat();
    Worker::start(program(bench, &words), bench.log_file())
}
