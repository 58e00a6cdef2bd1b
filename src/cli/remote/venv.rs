//! Lists the packages of a virtual environment, so that `init --remote` can give a box the same.

use std::fs;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

/// A virtual environment of Python.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Venv {
    pub name: String,
    /// The packages that came from an index, as `NAME==VERSION`.
    pub packages: Vec<String>,
    /// Whether the project in the same directory is installed in it.
    pub has_project: bool,
}

impl Venv {
    pub(crate) fn find(directory: &Path) -> Option<Venv> {
        let is_venv = |name: &&str| directory.join(name).join("pyvenv.cfg").exists();
        let name = [".venv", "venv", "env"].into_iter().find(is_venv)?;
        let children =
            |path: PathBuf| fs::read_dir(path).into_iter().flatten().flatten().map(|it| it.path());
        let mut venv = Venv { name: name.into(), packages: Vec::new(), has_project: false };
        for path in children(directory.join(name).join("lib"))
            .flat_map(|it| children(it.join("site-packages")))
        {
            let stem = path.file_name().and_then(|name| name.to_str()?.strip_suffix(".dist-info"));
            let Some((package, version)) = stem.and_then(|stem| stem.split_once('-')) else {
                continue;
            };
            match fs::read_to_string(path.join("direct_url.json")) {
                Ok(origin) => {
                    venv.has_project |= origin.contains(&format!(
                        "file://{}\"",
                        directory.components().as_path().display()
                    ))
                }
                Err(_) if package == "pip" => {}
                Err(_) => venv.packages.push(format!("{package}=={version}")),
            }
        }
        Some(venv)
    }
}
