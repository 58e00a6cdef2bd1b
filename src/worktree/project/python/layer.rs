//! Creates a virtual environment that has the user's packages on its path, and redirected copies of what names the checkout.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;

use super::{CONFIG, Environment, installs, literal};
use crate::domain::describe::quoted;
use crate::domain::paths::normalized;
use crate::worktree::project::{Project, files};

/// Sorts before the other `.pth` files, which import from the user's packages.
const BASE: &str = "00-leasehold-2.pth";
/// How the `.pth` file of a namespace package finds its own directory.
const SITE_OF_PTH: &str = "sys._getframe(1).f_locals['sitedir']";
/// Kernels before 5.1 cut the first line of a script here.
const MAX_SHEBANG: usize = 127;

pub(super) fn create(project: &Project, env: &Environment) -> io::Result<()> {
    let (bin, own) = (env.layer.join("bin"), env.own_site());
    files::write(&env.layer.join(".gitignore"), "*\n", 0o644)?;
    files::write(&env.layer.join(CONFIG), &env.config, 0o644)?;
    let sites: String = env.sites.iter().map(|site| format!("{}\n", site.display())).collect();
    files::write(&own.join(BASE), sites, 0o644)?;
    files::link("lib".as_ref(), &env.layer.join("lib64"))?;
    fs::create_dir(&bin)?;
    for name in ["python", "python3", &env.name] {
        files::link(&env.interpreter, &bin.join(name))?;
    }
    for script in env.scripts.iter().flat_map(|directory| files::children(directory)) {
        copy_program(project, env, &script, &bin)?;
    }
    for site in env.sites.iter().rev() {
        installs::copy_editables(project, site, &own)?;
        for entry in fs::read_dir(site)? {
            let entry = entry?;
            let (path, copy) = (entry.path(), own.join(entry.file_name()));
            if files::has_extension(&path, &["pth", "egg-link"]) {
                copy_paths(project, site, &path, &copy)?;
            } else if entry.file_type()?.is_symlink()
                && let Some(target) =
                    path.canonicalize().ok().and_then(|real| project.redirected(&real))
            {
                files::link(&target, &copy)?;
            }
        }
    }
    Ok(())
}

/// Copies a `.pth` file, with the finders that it imports.
fn copy_paths(project: &Project, site: &Path, from: &Path, to: &Path) -> io::Result<()> {
    let mut lines = String::new();
    for line in files::text(from).lines() {
        if let Some(rest) = line.strip_prefix("import ") {
            let module = format!("{}.py", rest.split([';', ',', ' ']).next().unwrap_or_default());
            let old = files::text(&site.join(&module));
            let new = project.rewritten(&old);
            if new != old {
                files::write(&to.with_file_name(module), new, 0o644)?;
            }
            lines += &project.rewritten(line).replace(SITE_OF_PTH, &literal(site));
        } else if ["", "."].contains(&line) || line.starts_with('#') {
            lines += line;
        } else {
            let path = normalized(&site.join(line.trim_end()));
            let new = project.redirected(&path).filter(|_| !path.starts_with(site));
            lines += &new.unwrap_or(path).to_string_lossy();
        }
        lines.push('\n');
    }
    // The user's environment may be the layer of another tree.
    let to = if to.ends_with(BASE) { to.with_extension("q.pth") } else { to.into() };
    files::write(&to, lines, 0o644)
}

/// A script gets the layer's interpreter. Other programs of a virtual environment are linked.
fn copy_program(project: &Project, env: &Environment, from: &Path, bin: &Path) -> io::Result<()> {
    let to = bin.join(from.file_name().unwrap_or_default());
    if to.symlink_metadata().is_ok() || !from.is_file() {
        return Ok(());
    }
    let mut start = [0; 2];
    let is_script = File::open(from).and_then(|mut file| file.read_exact(&mut start)).is_ok()
        && &start == b"#!";
    if env.is_venv && files::name(from).to_lowercase().starts_with("activate") {
        return files::write(&to, project.rewritten(&files::text(from)), 0o644);
    }
    let text = if is_script { files::text(from) } else { String::new() };
    let is_own = |header: &str| {
        env.is_venv || header.contains(&*env.prefix.join("bin/python").to_string_lossy())
    };
    match python_script(&text).filter(|(header, _)| is_own(header)) {
        Some((_, body)) => {
            // `setup.py develop` writes scripts that run a file of the checkout.
            let body = if body.contains("-DEV-SCRIPT") { &project.rewritten(body) } else { body };
            files::write(&to, shebang(&bin.join("python")) + body, 0o755)
        }
        None if env.is_venv => files::link(from, &to),
        None => Ok(()),
    }
}

/// Splits a script after the lines that start its interpreter. Installers use `sh` for a path that is long or has spaces.
fn python_script(text: &str) -> Option<(&str, &str)> {
    let end = if text.starts_with("#!/bin/sh\n'''exec'") { "'''\n" } else { "\n" };
    text.split_once(end).filter(|(header, _)| header.contains("python") || header.contains("pypy"))
}

/// A Python script with the interpreter that is beside it, in a form that suits that path.
pub(in crate::worktree) fn with_own_python(script: &Path, text: &str) -> Option<String> {
    let python = Some(script.with_file_name("python"))
        .filter(|python| python.is_symlink() && text.starts_with("#!"))?;
    let (_, body) =
        python_script(text).filter(|(header, _)| header.contains(&*python.to_string_lossy()))?;
    Some(shebang(&python) + body)
}

fn shebang(python: &Path) -> String {
    let python = python.to_string_lossy();
    match python.len() + "#!".len() < MAX_SHEBANG && !python.contains(char::is_whitespace) {
        true => format!("#!{python}\n"),
        false => format!("#!/bin/sh\n'''exec' {} \"$0\" \"$@\"\n' '''\n", quoted(&python)),
    }
}
