//! A user on a laptop, whom the command reaches through its relay.

use std::ffi::OsString;
use std::fs::{self, DirBuilder, File};
use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::os::fd::OwnedFd;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use futures_util::future::LocalBoxFuture;
use leasehold::internal::Git;
use leasehold::internal::mirror::LAPTOPS_HEAD;
use tempfile::TempPath;

use super::{LeftBehind, Port, ProjectVersion, User, WriteFile};
use crate::cli::link::Talk;
use crate::cli::link::forwarded::{Forwarded, VARIABLE};
use crate::cli::link::messages::{Ask, digest, random_id};
use crate::cli::output::failure::Failure;
use crate::cli::private_file;
use crate::server::Server;

impl User for Forwarded {
    /// The relay ends this process rather than cut the data short.
    fn open(&self, path: Option<&Path>, is_streamed: bool) -> io::Result<File> {
        let path = path.map(|path| path.to_string_lossy().into_owned());
        let mut stream = self.begin(Ask::Read { path, is_streamed })?;
        stream.result().map(|()| OwnedFd::from(stream).into())
    }

    fn find(&self, path: &str) -> Result<Option<bool>, Failure> {
        Ok(self.ask(Ask::Find(path.into()))?)
    }

    fn create(
        &self,
        path: &Path,
        may_replace: bool,
        beside: &Path,
        write: WriteFile<'_>,
    ) -> Result<(), Failure> {
        // Only a name: the backup refuses a file that exists.
        let copy = beside.with_added_extension(format!("{:.8}", random_id()?));
        let copy = TempPath::try_from_path(copy)?;
        write(&copy, false)?;
        let send = || {
            let mut laptop =
                self.begin(Ask::Write { path: path.to_string_lossy().into(), may_replace })?;
            laptop.result::<()>()?;
            laptop.send_file(File::open(&copy))?;
            laptop.result()
        };
        send().map_err(|why| Failure::Refused(format!("cannot write {}: {why}", path.display())))
    }

    fn copy_here(&self, path: &Path, beside: &Path) -> io::Result<Option<TempPath>> {
        DirBuilder::new().recursive(true).mode(0o700).create(beside.with_file_name(""))?;
        let mut copy = private_file::beside(beside)?;
        io::copy(&mut self.open(Some(path), false)?, copy.as_file_mut())?;
        Ok(Some(copy.into_temp_path()))
    }

    fn variable(&self, name: &str) -> io::Result<Option<String>> {
        self.ask(Ask::Variable(name.into()))
    }

    fn has_input(&self) -> bool {
        self.laptop.has_input
    }

    fn confirm(&self, question: &str) -> io::Result<bool> {
        self.ask(Ask::Confirm(question.into()))
    }

    fn edit(&self, path: &Path) -> Result<(), Failure> {
        let edited: String = self.ask(Ask::Edit(fs::read_to_string(path)?))?;
        Ok(fs::write(path, edited)?)
    }

    fn has_pager(&self) -> bool {
        self.laptop.has_pager
    }

    fn page(&self, text: &str) -> Result<bool, Failure> {
        Ok(self.ask(Ask::Page(text.into()))?)
    }

    fn hand_over_keys(&self) {
        // If this request fails, Ctrl-C still works.
        let _ = self.begin(Ask::Keys);
    }

    fn listen(&self, wanted: u16) -> io::Result<Port> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let port = listener.local_addr()?.port();
        let (number, tunnel) = self.ask(Ask::Listen { wanted, port })?;
        Ok(Port { listener, number, tunnel })
    }

    fn browse<'a>(
        &'static self,
        server: &'a Server,
        _root: &'a str,
    ) -> LocalBoxFuture<'a, Result<(), String>> {
        Box::pin(async move {
            let link = server.link().map_err(|error| error.to_string())?;
            let asked = tokio::task::spawn_blocking(move || self.ask(Ask::Browse(link))).await;
            asked.map_err(io::Error::other).flatten().map_err(|error| error.to_string())
        })
    }

    fn box_host(&self) -> Option<&str> {
        Some(&self.laptop.host)
    }

    fn submitter(&self) -> Option<&str> {
        Some(&self.laptop.submitter)
    }

    fn path_here(&self, path: &Path) -> PathBuf {
        let inside = self.root_on_laptop(&self.root).and_then(|root| path.strip_prefix(root).ok());
        inside.map_or(path.into(), |inside| self.root.join(inside).components().collect())
    }

    fn path_for_user(&self, path: &Path) -> PathBuf {
        let moved = |checkout: &Path| {
            let root = Path::new(self.root_on_laptop(checkout)?);
            Some(root.join(path.strip_prefix(checkout).ok()?).components().collect())
        };
        path.ancestors().find_map(moved).unwrap_or_else(|| path.into())
    }

    fn restorations(&self) -> Vec<(OsString, Option<OsString>)> {
        let replaced = self.replaced.iter().map(|(name, old)| (name.as_str(), old.as_ref()));
        let all = replaced.chain([(VARIABLE, None)]);
        all.map(|(name, old)| (name.into(), old.map(Into::into))).collect()
    }

    fn project_file(&self, path: &Path) -> ProjectVersion {
        let inside = path.strip_prefix(&self.root).ok().and_then(Path::to_str);
        match inside.and_then(|inside| self.checkout().project_files.remove(inside)) {
            None => ProjectVersion::OnDisk,
            Some(None) => ProjectVersion::Absent,
            Some(Some(text)) => ProjectVersion::Text(text),
        }
    }

    fn has_approved(&self, text: &str, _record: &Path) -> bool {
        self.checkout().approved.contains(&digest(text))
    }

    fn has_newer_file(&self, path: &Path) -> bool {
        let Ok(path) = std::path::absolute(path) else { return false };
        let Ok(inside) = path.strip_prefix(&self.root) else { return false };
        let object = format!("{LAPTOPS_HEAD}:./{}", inside.display());
        // If git fails, the caller goes by the checkout.
        self.checkout().is_behind && matches!(Git::at(&self.root).resolve(&object), Ok(Some(_)))
    }

    fn left_behind(&self) -> Option<LeftBehind> {
        let checkout = self.checkout();
        Some(LeftBehind {
            host: self.laptop.host.clone(),
            has_uncommitted: checkout.has_uncommitted,
            uncommitted: checkout.uncommitted,
            withheld: checkout.withheld,
            paths: self.laptop.paths.clone(),
            variables: self.laptop.variables.clone(),
        })
    }
}
