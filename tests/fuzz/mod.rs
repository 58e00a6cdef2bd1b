//! Runs the checks of the fuzz targets on their seeds, so that they keep working although CI does not build `fuzz/`.

#[path = "../../fuzz/src/checks/mod.rs"]
pub(crate) mod checks;

use std::path::Path;

macro_rules! targets {
    ($($target:ident),+) => {$(
        #[test]
        fn $target() -> std::io::Result<()> {
            check_seeds(stringify!($target), checks::$target::check)
        }
    )+};
}

targets!(agents, cron, guardian, json, shell, table, times);

fn check_seeds(target: &str, check: fn(&[u8])) -> std::io::Result<()> {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/seeds").join(target);
    let seeds = directory.read_dir()?.collect::<Result<Vec<_>, _>>()?;
    assert!(!seeds.is_empty(), "{} has no seeds", directory.display());
    for seed in seeds {
        println!("{}", seed.path().display());
        let input = std::fs::read(seed.path())?;
        (0..=input.len()).for_each(|length| check(&input[..length]));
    }
    Ok(())
}
