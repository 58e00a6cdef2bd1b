use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use super::*;

struct Tree(tempfile::TempDir);

impl Tree {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn file(&self, name: &str, text: &str, mode: u32) -> PathBuf {
        let path = self.path(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, text).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
        path
    }

    fn program(&self, name: &str) -> PathBuf {
        self.file(name, "", 0o755)
    }
}

fn search(path: &[&Path], interpreter: Option<PathBuf>) -> LiSearch {
    LiSearch { path: Some(std::env::join_paths(path).unwrap()), interpreter }
}

fn text(path: &Path) -> String {
    path.to_str().unwrap().to_owned()
}

const ENTRY_POINTS: &str = "[console_scripts]\nli = lionagi.cli.main:main\n";

#[test]
fn li_on_the_path_is_preferred() {
    let tree = Tree::new();
    tree.file("plain/li", "", 0o644);
    fs::create_dir_all(tree.path("dir/li")).unwrap();
    let li = tree.program("b/li");
    tree.program("c/li");
    let python = tree.program("venv/bin/python");
    tree.program("venv/bin/li");
    let dirs = ["none", "plain", "dir", "b", "c"].map(|name| tree.path(name));
    let dirs: Vec<_> = dirs.iter().map(PathBuf::as_path).collect();
    assert_eq!(find_li(&search(&dirs, Some(python))), Ok(vec![text(&li)]));
}

#[test]
fn a_relative_li_is_refused_and_ends_the_search_of_the_path() {
    let here = std::env::current_dir().unwrap();
    let tree = Tree::new();
    tree.program("bin/li");
    let absolute = tree.path("bin");
    let to_root: PathBuf = here.iter().skip(1).map(|_| "..").collect();
    let relative = &to_root.join(absolute.strip_prefix("/").unwrap());
    let error = find_li(&search(&[relative, &absolute], None)).unwrap_err();
    let hit = relative.join("li");
    assert!(error.attempts[0].contains(hit.to_str().unwrap()), "{error}");
    assert!(error.attempts[0].contains("not absolute"), "{error}");
}

#[test]
fn li_is_found_beside_the_interpreter() {
    let tree = Tree::new();
    let python = tree.program("venv/bin/python");
    let li = tree.program("venv/bin/li");
    assert_eq!(find_li(&search(&[], Some(python))), Ok(vec![text(&li)]));
}

#[test]
fn li_is_found_as_a_module_of_the_interpreter() {
    let tree = Tree::new();
    let python = tree.program("venv/bin/python");
    let packages = "venv/lib/python3.11/site-packages";
    tree.file(&format!("{packages}/aaa-1.dist-info/METADATA"), "", 0o644);
    tree.file(
        &format!("{packages}/lionagi-0.36.0.dist-info/entry_points.txt"),
        ENTRY_POINTS,
        0o644,
    );
    let expected = vec![text(&python), "-m".to_owned(), "lionagi.cli.main".to_owned()];
    assert_eq!(find_li(&search(&[], Some(python))), Ok(expected));
}

#[test]
fn packages_of_another_python_version_are_ignored() {
    let tree = Tree::new();
    let real = tree.program("usr/bin/python3.12");
    fs::create_dir_all(tree.path("venv/bin")).unwrap();
    let python = tree.path("venv/bin/python");
    symlink(real, &python).unwrap();
    let metadata = "site-packages/lionagi-1.dist-info/entry_points.txt";
    tree.file(&format!("venv/lib/python3.11/{metadata}"), ENTRY_POINTS, 0o644);
    assert!(find_li(&search(&[], Some(python.clone()))).is_err());
    tree.file(&format!("venv/lib/python3.12/{metadata}"), ENTRY_POINTS, 0o644);
    assert!(find_li(&search(&[], Some(python))).is_ok());
}

#[test]
fn a_relative_interpreter_is_refused() {
    let error = find_li(&search(&[], Some(PathBuf::from("venv/bin/python")))).unwrap_err();
    assert!(error.attempts[1].contains("not an absolute path: venv/bin/python"), "{error}");
    assert!(error.attempts[2].contains("not an absolute path"), "{error}");
}

#[test]
fn the_message_says_why_each_search_failed() {
    let tree = Tree::new();
    let python = tree.program("venv/bin/python");
    let message = find_li(&search(&[], Some(python))).unwrap_err().to_string();
    for word in ["cannot resolve li executable", "PATH", "sys.executable", "console_scripts", "; "]
    {
        assert!(message.contains(word), "{word}: {message}");
    }
    assert_eq!(message.lines().count(), 1);
}
