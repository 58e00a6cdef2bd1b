//! Who may do what: tokens, sessions of browsers, and requests that a foreign page has made.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, ErrorKind, Read, Write};
use std::net::IpAddr;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use actix_web::HttpRequest;
use actix_web::http::header;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit, Mac};
use leasehold::clock::{Clock, SystemClock};
use leasehold::domain::decode;
use leasehold::domain::notation::excerpt;
use leasehold::host_name;
use leasehold::process::damage::aside;
use rustix::rand::{GetRandomFlags, getrandom};
use sha2::Sha256;
use subtle::ConstantTimeEq;

use super::problem::Problem;

/// The file with the tokens, in the state directory.
const FILE: &str = "tokens";
const ABOUT: &str = "\
# The tokens of `leasehold serve`. Programs send one as `Authorization: Bearer TOKEN`.
# read sees everything, submit also adds tasks, operate also changes them. Restart the server after a change.
";
/// How long a link to sign in works, and how long a browser stays signed in, in seconds.
const LINK: f64 = 600.0;
const SESSION: f64 = 30.0 * 86400.0;

/// What a token allows. Each scope includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Scope {
    /// See everything.
    Read,
    /// Submit tasks.
    Submit,
    /// Change tasks, limits and schedules.
    Operate,
}

impl Scope {
    const ALL: [Scope; 3] = [Scope::Operate, Scope::Submit, Scope::Read];

    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Scope::Read => "read",
            Scope::Submit => "submit",
            Scope::Operate => "operate",
        }
    }
}

/// The tokens of this server.
#[derive(Debug)]
pub(crate) struct Access {
    tokens: Vec<(Scope, String)>,
    /// The names under which browsers may reach this server, besides those of this machine.
    hosts: Vec<String>,
    /// Links from before the start do not work, since nobody knows whether they were used.
    started_at: f64,
    /// The links that were used, with the times until which they would work.
    used: Mutex<BTreeMap<String, f64>>,
}

impl Access {
    /// Reads the tokens from the state directory, or makes them.
    pub(crate) fn load(state_dir: &Path, hosts: Vec<String>) -> io::Result<Access> {
        DirBuilder::new().recursive(true).mode(0o700).create(state_dir)?;
        let path = state_dir.join(FILE);
        if is_damaged(&path) {
            let aside = aside(&path);
            fs::rename(&path, &aside)?;
            // Logging may not be set up yet.
            let _ = writeln!(
                io::stderr(),
                "leasehold: {} is damaged: moved it to {} and created new tokens; give them to your clients",
                path.display(),
                aside.display()
            );
        }
        if !path.exists() {
            create(&path)?;
        }
        let tokens = read(&path)?;
        let started_at = SystemClock.now();
        Ok(Access { tokens, hosts, started_at, used: Mutex::default() })
    }

    pub(crate) fn file(state_dir: &Path) -> PathBuf {
        state_dir.join(FILE)
    }

    /// Makes the last part of a link that signs a browser in, once.
    pub(crate) fn link(&self) -> io::Result<String> {
        let (scope, token) = self.strongest();
        let words = format!("{}.{:.3}.{}", scope.as_str(), SystemClock.now(), random()?);
        Ok(format!("{words}.{}", sign(token, "link", &words)))
    }

    /// Returns the value of the cookie for a link that was not used yet.
    pub(crate) fn redeem(&self, link: &str) -> Option<String> {
        let (words, signer) = self.verified("link", link)?;
        let made_at: f64 = words.split_once('.')?.1.rsplit_once('.')?.0.parse().ok()?;
        let now = SystemClock.now();
        // The clock of a link has fewer digits than that of the start.
        if made_at < self.started_at - 0.001 || now > made_at + LINK {
            return None;
        }
        let mut used = self.used.lock().unwrap_or_else(PoisonError::into_inner);
        used.retain(|_, until| *until > now);
        used.insert(link.to_owned(), made_at + LINK).is_none().then(|| session(signer))
    }

    /// Returns the value of the cookie for a token.
    pub(crate) fn exchange(&self, token: &str) -> Option<String> {
        self.known(token).map(session)
    }

    /// What the sender of this request may do. Nothing without a valid token or cookie.
    pub(crate) fn scope(&self, request: &HttpRequest) -> Option<Scope> {
        let headers = request.headers();
        if let Some(given) = headers.get(header::AUTHORIZATION) {
            let (scheme, token) = given.to_str().ok()?.split_once(' ')?;
            let known = self.known(token.trim()).filter(|_| scheme.eq_ignore_ascii_case("bearer"));
            return known.map(|(scope, _)| *scope);
        }
        let name = cookie_name(request);
        let cookies = headers.get_all(header::COOKIE).filter_map(|value| value.to_str().ok());
        let mut pairs =
            cookies.flat_map(|value| value.split(';')).filter_map(|p| p.trim().split_once('='));
        let cookie = pairs.find(|(other, _)| *other == name)?.1;
        let (words, (scope, _)) = self.verified("session", cookie)?;
        let until: f64 = words.split_once('.')?.1.parse().ok()?;
        (SystemClock.now() < until).then_some(*scope)
    }

    pub(crate) fn strongest(&self) -> (Scope, &str) {
        let best = self.tokens.iter().max_by_key(|(scope, _)| *scope);
        best.map_or((Scope::Read, ""), |(scope, token)| (*scope, token))
    }

    fn known(&self, token: &str) -> Option<&(Scope, String)> {
        let same =
            |(_, other): &&(Scope, String)| bool::from(other.as_bytes().ct_eq(token.as_bytes()));
        self.tokens.iter().filter(same).max_by_key(|(scope, _)| *scope)
    }

    /// Checks a signature. Returns the signed words and the token that signed them.
    fn verified<'a>(&self, purpose: &str, signed: &'a str) -> Option<(&'a str, &(Scope, String))> {
        let (words, signature) = signed.rsplit_once('.')?;
        let scope = words.split('.').next()?;
        let is_right = |(of, token): &&(Scope, String)| {
            let expected = sign(token, purpose, words);
            of.as_str() == scope && bool::from(expected.as_bytes().ct_eq(signature.as_bytes()))
        };
        self.tokens.iter().find(is_right).map(|signer| (words, signer))
    }

    /// Refuses requests that reach this server under a foreign name, or that a page of another server has made. So no web site
    /// can use the browser of somebody who is signed in here.
    pub(crate) fn check_origin(&self, request: &HttpRequest) -> Result<(), Problem> {
        let text = |name| request.headers().get(name).and_then(|value| value.to_str().ok());
        let host = text(header::HOST).unwrap_or_default();
        if !self.knows(host) {
            let detail = format!(
                "unknown host name {:?}: ask the operator to allow it with --host-name",
                excerpt(host)
            );
            return Err(Problem::new(421, "unknown_host", detail));
        }
        let is_foreign = request.headers().contains_key(header::ORIGIN)
            && text(header::ORIGIN)
                .and_then(|origin| origin.split_once("://"))
                .map(|(_, host)| host)
                != Some(host);
        match is_foreign {
            true => {
                Err(Problem::new(403, "foreign_origin", "cross-origin requests are not allowed"))
            }
            false => Ok(()),
        }
    }

    /// Whether a `Host` can mean this server. A foreign name could be made to lead here by anybody. An address cannot.
    fn knows(&self, host: &str) -> bool {
        let is_port = |port: &str| port.bytes().all(|digit| digit.is_ascii_digit());
        let name = match host.rsplit_once(':') {
            Some((name, port)) if is_port(port) && !name.ends_with(':') => name,
            _ => host,
        };
        let address = name.trim_start_matches('[').trim_end_matches(']');
        address.parse::<IpAddr>().is_ok()
            || name.eq_ignore_ascii_case("localhost")
            || name.eq_ignore_ascii_case(&host_name())
            || self.hosts.iter().any(|known| known.eq_ignore_ascii_case(name))
    }
}

/// The value of a cookie, which is valid as long as its token.
fn session((scope, token): &(Scope, String)) -> String {
    let words = format!("{}.{:.0}", scope.as_str(), SystemClock.now() + SESSION);
    format!("{words}.{}", sign(token, "session", &words))
}

/// Browsers send the cookies of all ports of a machine to each of them.
pub(crate) fn cookie_name(request: &HttpRequest) -> String {
    let port = request.app_config().local_addr().port();
    format!("leasehold-{port}")
}

/// How long browsers keep the cookie, in seconds.
pub(crate) const COOKIE_AGE: i64 = SESSION as i64;

/// Creates the file with new tokens. Other processes never see a part of it.
fn create(path: &Path) -> io::Result<()> {
    let mut text = ABOUT.to_owned();
    for scope in Scope::ALL {
        text += &format!("{} lh_{}\n", scope.as_str(), random()?);
    }
    let draft = path.with_extension(format!("{}.new", random()?));
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&draft)?;
    let written = file.write_all(text.as_bytes()).and_then(|()| file.sync_all());
    let linked = written.and_then(|()| fs::hard_link(&draft, path));
    fs::remove_file(&draft)?;
    // Another server may have been faster.
    linked
        .or_else(|error| if error.kind() == ErrorKind::AlreadyExists { Ok(()) } else { Err(error) })
}

/// Whether the file looks as after a crash. A mistake in an edited file is refused instead, since its tokens are in use.
fn is_damaged(path: &Path) -> bool {
    let bytes = match fs::read(path) {
        Ok(bytes) => decode::utf8(&bytes),
        Err(error) => return error.kind() == ErrorKind::IsADirectory,
    };
    let text = String::from_utf8_lossy(&bytes);
    let is_garbage =
        str::from_utf8(&bytes).is_err() && !text.lines().any(|line| entry(line).is_some());
    let is_cut_off = text.starts_with(ABOUT) && !text.ends_with('\n') && parse(&text).is_err();
    text.contains('\0') || ABOUT.starts_with(&*text) || is_cut_off || is_garbage
}

fn read(path: &Path) -> io::Result<Vec<(Scope, String)>> {
    let mut file = File::open(path)?;
    if file.metadata()?.mode() & 0o077 != 0 {
        let advice = format!("others can read it: chmod 600 {}", path.display());
        return Err(io::Error::new(ErrorKind::PermissionDenied, advice));
    }
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes)?;
    parse(&decode::text(&bytes).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))?)
}

/// Reads `SCOPE TOKEN`, which a comment may follow.
fn entry(line: &str) -> Option<(Scope, String)> {
    let (name, rest) = line.trim().split_once(char::is_whitespace)?;
    let scope = Scope::ALL.into_iter().find(|scope| scope.as_str().eq_ignore_ascii_case(name))?;
    let rest = rest.trim_start();
    let comment = [" #", "\t#"].into_iter().filter_map(|marker| rest.find(marker)).min();
    let token = rest[..comment.unwrap_or(rest.len())].trim_end();
    // A shorter token could be guessed.
    (token.len() >= 20).then(|| (scope, token.to_owned()))
}

fn parse(text: &str) -> io::Result<Vec<(Scope, String)>> {
    let mut tokens = Vec::new();
    for (line, number) in text.lines().map(str::trim).zip(1..) {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        // The line is not quoted, since it holds a secret.
        tokens.push(entry(line).ok_or_else(|| {
            let rule = decode::lookalike(line).unwrap_or(
                "expected a scope (read, submit or operate) and a token of at least 20 characters",
            );
            io::Error::new(ErrorKind::InvalidData, format!("line {number}: {rule}"))
        })?);
    }
    if tokens.is_empty() {
        return Err(io::Error::new(ErrorKind::InvalidData, "it contains no token"));
    }
    Ok(tokens)
}

fn sign(token: &str, purpose: &str, words: &str) -> String {
    let Ok(mut mac) = Hmac::<Sha256>::new_from_slice(token.as_bytes()) else {
        return random().unwrap_or_default();
    };
    mac.update(purpose.as_bytes());
    mac.update(b" ");
    mac.update(words.as_bytes());
    URL_SAFE_NO_PAD.encode(mac.finalize().into_bytes())
}

pub(super) fn random() -> io::Result<String> {
    let mut bytes = [0; 24];
    let mut filled = 0;
    while filled < bytes.len() {
        filled += getrandom(&mut bytes[filled..], GetRandomFlags::empty())?;
    }
    Ok(URL_SAFE_NO_PAD.encode(bytes))
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    use actix_web::test::TestRequest;

    use super::*;

    fn scope(access: &Access, name: header::HeaderName, value: &str) -> Option<Scope> {
        access.scope(&TestRequest::default().insert_header((name, value)).to_http_request())
    }

    #[test]
    fn tokens_links_and_cookies_allow_what_they_say() {
        let dir = tempfile::tempdir().unwrap();
        let access = Access::load(dir.path(), vec![]).unwrap();
        let file = Access::file(dir.path());
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
        let text = fs::read_to_string(&file).unwrap();
        for wanted in Scope::ALL {
            let line = text.lines().find(|line| line.starts_with(wanted.as_str())).unwrap();
            let token = line.split_once(' ').unwrap().1;
            let bearer = format!("Bearer {token}");
            assert_eq!(scope(&access, header::AUTHORIZATION, &bearer), Some(wanted));
            assert_eq!(scope(&access, header::AUTHORIZATION, &bearer[..bearer.len() - 1]), None);
            let cookie = format!("a=b; leasehold-8080={}", access.exchange(token).unwrap());
            assert_eq!(scope(&access, header::COOKIE, &cookie), Some(wanted), "{cookie}");
            let stronger = cookie.replace(wanted.as_str(), "operate");
            assert_eq!(
                scope(&access, header::COOKIE, &stronger).is_some(),
                wanted == Scope::Operate
            );
        }
        // Another process of the same user can make a link, which works once.
        let link = Access::load(dir.path(), vec![]).unwrap().link().unwrap();
        assert!(access.redeem(&link).is_some());
        assert!(access.redeem(&link).is_none());
        let old = access.link().unwrap();
        let later = Access {
            started_at: access.started_at + 60.0,
            ..Access::load(dir.path(), vec![]).unwrap()
        };
        assert!(later.redeem(&old).is_none(), "a restart forgets which links were used");
        let session =
            access.exchange(text.lines().last().unwrap().split_once(' ').unwrap().1).unwrap();
        assert!(access.redeem(&session).is_none());

        fs::set_permissions(&file, fs::Permissions::from_mode(0o644)).unwrap();
        assert!(Access::load(dir.path(), vec![]).unwrap_err().to_string().contains("chmod 600"));
    }

    #[test]
    fn a_file_that_was_edited_on_windows_keeps_its_tokens() {
        let dir = tempfile::tempdir().unwrap();
        Access::load(dir.path(), vec![]).unwrap();
        let (file, token) = (Access::file(dir.path()), "t".repeat(20));
        let text = format!("\u{feff}# café\r\n\r\nRead\t{token}  # laptop\r\n");
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [text.into_bytes(), utf16] {
            fs::write(&file, bytes).unwrap();
            let access = Access::load(dir.path(), vec![]).unwrap();
            assert_eq!(access.tokens, [(Scope::Read, token.clone())]);
        }
        for (line, error) in
            [(&b"# caf\xe9"[..], "UTF-8 at line 2"), (b"write short", "line 2: expected")]
        {
            fs::write(&file, [format!("read {token}\n").as_bytes(), line].concat()).unwrap();
            let said = Access::load(dir.path(), vec![]).unwrap_err().to_string();
            assert!(said.contains(error), "{said}");
        }
    }

    #[test]
    fn only_addresses_and_allowed_names_mean_this_server() {
        let dir = tempfile::tempdir().unwrap();
        let access = Access::load(dir.path(), vec!["queue.example".into()]).unwrap();
        for host in ["127.0.0.1:7420", "localhost:1", "[::1]:7420", "10.0.0.5", "Queue.example:443"]
        {
            assert!(access.knows(host), "{host}");
        }
        for host in
            ["", "evil.example", "localhost.evil.example:7420", "127.0.0.1.evil.example", "a:b"]
        {
            assert!(!access.knows(host), "{host}");
        }
        let from = |origin: &str| {
            let request = TestRequest::default()
                .insert_header((header::HOST, "localhost:7420"))
                .insert_header((header::ORIGIN, origin));
            access.check_origin(&request.to_http_request()).is_ok()
        };
        assert!(from("http://localhost:7420"));
        assert!(!["http://localhost:8000", "https://evil.example", "null"].into_iter().any(from));
    }
}
