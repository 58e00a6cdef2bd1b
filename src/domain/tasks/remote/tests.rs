use super::*;

#[test]
fn a_recorded_url_has_no_credentials() {
    for (given, recorded) in [
        ("https://ada:secret@git.example/a.git", Some("https://git.example/a.git")),
        ("https://secret@git.example:8443/a", Some("https://git.example:8443/a")),
        ("https://ada:se@cret@git.example/a", Some("https://git.example/a")),
        ("https://git.example/a.git?token=secret", Some("https://git.example/a.git")),
        ("ssh://git:secret@[::1]:22/a", Some("ssh://git@[::1]:22/a")),
        ("git@git.example:team/a.git", Some("git@git.example:team/a.git")),
        ("/srv/git/a.git", Some("/srv/git/a.git")),
        ("file:///srv/git/a.git", Some("file:///srv/git/a.git")),
        ("https://ada:se/cret@git.example/a", None),
        ("https://ada:12/cret@git.example/a", None),
        ("https://ada:se#cret@git.example/a", None),
        ("ada:secret@git.example:a", None),
        ("ext::sh -c true", None),
        ("-oProxyCommand=x:a", None),
        ("../a.git", None),
    ] {
        assert_eq!(without_credentials(given).as_deref(), recorded, "{given}");
    }
}

#[test]
fn a_worker_fetches_from_its_own_entry() {
    let entries = ["https://bot:key@git.example/team/", "git@other.example:solo.git", "/srv/git/"];
    let allowed = Repositories::parse(entries).unwrap();
    for (recorded, fetched) in [
        ("git@GIT.example:team/a.git", Some("https://bot:key@git.example/team/a.git")),
        ("ssh://ada@git.example:2222/team/sub/a", Some("https://bot:key@git.example/team/sub/a")),
        ("https://other.example/solo/", Some("git@other.example:solo.git")),
        ("file:///srv/git/a.git", Some("/srv/git/a.git")),
        ("https://git.example/team-b/a", None),
        ("https://git.example/team/../secret", None),
        ("https://git.example/team/%2e%2e/secret", None),
        ("https://git.example.org/team/a", None),
        ("https://other.example/solo/a", None),
        ("/srv/git/../../etc", None),
    ] {
        assert_eq!(allowed.fetch_url(recorded).as_deref(), fetched, "{recorded}");
    }
    assert!(!format!("{allowed:?}").contains("key"));
}

#[test]
fn an_entry_that_would_match_nothing_is_refused() {
    for (entry, advice) in [
        ("git.example/team/", "give one such as"),
        ("https://git.example/team/*", "end it with /"),
        ("https://git.example", "all repositories of the host"),
        ("https://git.example/a https://git.example/b", "commas"),
    ] {
        assert!(Repositories::parse([entry]).unwrap_err().contains(advice), "{entry}");
    }
}

#[test]
fn only_the_host_of_an_ssh_url_can_be_an_alias() {
    for (url, destination, real) in [
        ("git@job:team/app.git", "git@job", "git@git.example:team/app.git"),
        ("job:app", "job", "git.example:app"),
        ("ssh://git@job:2222/app", "git@job", "ssh://git@git.example:2222/app"),
    ] {
        assert_eq!(ssh_destination(url).as_deref(), Some(destination));
        assert_eq!(with_host(url, "git.example").as_deref(), Some(real));
    }
    for url in ["https://job/app", "/srv/app", "file:///srv/app", "ssh://-oA=b@job/app"] {
        assert_eq!(ssh_destination(url), None);
    }
}
