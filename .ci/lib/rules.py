"""Rules of this project that no compiler checks. test_rules.py breaks each of them."""

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from imports import cycles

Files = dict[str, str]
SHARED = r"(schedule_runs|dispatch_outbox)"
FORMATS = "docs/reference/compatibility.md"
# The table of store formats used to be in the upgrade guide, whose history has its earlier rows.
FORMAT_PAGES = [FORMATS, "docs/guides/upgrading.md"]
STATUS_RULE = "Only change.rs writes a status"
SYSTEM_RULE = "Only src/process/os names /proc, uses the C library, or depends on the system"
SYSTEM_CODE = r'"/(proc|sys)["/]|\blibc::|\bos::linux\b|\btarget_os\b|\bclient_only\b'
# Besides stored_text.rs, these read the messages of agents, git, databases, the system and serde.
MESSAGE_READERS = "|".join(
    [
        *("domain/tasks/stored_text", "agents/", "worktree/(origin|space)", "domain/text/cause"),
        *("store/error", "store/connection/postgres", "cli/commands/submit/records"),
    ]
)
MATCHED_MESSAGE = (
    r"(?m)^(?!.*assert).*(summary|detail|what|why|reason|problem|note|message|warning|to_string)\b[^;{\n]{0,40}"
    r'\.(starts_with|ends_with|contains|strip_(pre|suf)fix|r?split_once)\(&?(format!\()?"[^"]*\w \w'
)

# The rule, the files that it covers, and the forbidden pattern.
PATTERNS = [
    ("Only src/store uses Diesel", r"src/(?!store/).*\.rs", r"\bdiesel(_migrations)?::"),
    ("The store uses its own prelude", r"src/store/(?!prelude\.rs).*\.rs", r"\bdiesel::prelude\b"),
    (
        "Only src/actors, src/runtime and src/server use actix",
        r"src/(?!(actors|runtime|server)/).*\.rs",
        r"\bactix(_rt|_web)?::",
    ),
    (
        "Only src/notify uses HTTP and TLS",
        r"src/(?!notify/|server/mcp\.rs).*\.rs",
        r"\b(ureq|http_body_util|rustls)::",
    ),
    (
        "Only src/process, main.rs and two files of the store have unsafe code",
        r"src/(?!process/|main\.rs|store/(process|watch/postgres)\.rs).*\.rs",
        r"\bunsafe(\s*\{|\s+(fn|impl|extern|trait))|\bunsafe_code",
    ),
    (
        STATUS_RULE,
        r"src/(?!store/ops/change[./]|.*/tests/).*\.rs",
        rf"(?is)\bUPDATE\s+{SHARED}\b((?!\bWHERE\b)[^;])*\bstatus\s*=|AsChangeset[^{{]*table_name = {SHARED}",
    ),
    (
        "Front ends call Queue instead of store::ops",
        r"src/(cli|server|view)/.*\.rs",
        r"\bstore::(ops\b|\{[^;]*\bops\b)|\bqueue\s*\.read\(",
    ),
    (
        "In src/cli, only commands/ and mod.rs import commands",
        r"src/cli/(?!commands/|mod\.rs).*\.rs",
        r"\bcommands::",
    ),
    ("Expect a lint with a reason instead of allowing it", r"src/.*\.rs", r"#!?\[(cfg_attr\([^]]*)?allow\("),
    (
        "A panic costs an actor",
        r"src/(?!actors/supervisor/crash\.rs).*\.rs",
        r"clippy::(unwrap_used|expect_used|panic)\b",
    ),
    ("Use rustix's fsync, since main.rs replaces that of libc", r"src/.*\.rs", r"\bsync_all\b"),
    ("Use `assert!`, since no build has debug assertions", r"src/.*\.rs", r"\bdebug_assert(_eq|_ne)?!"),
    (
        "Decide from typed data: only stored_text.rs reads our own messages",
        rf"src/(?!{MESSAGE_READERS}|.*\btests[./]).*\.rs",
        MATCHED_MESSAGE,
    ),
    ("Only `internal` is hidden: export the item there", r"src/.*\.rs", r"doc\(hidden\)\](?!\npub mod internal;)"),
    ("Delete an old name, and give its upgrade step in CHANGELOG.md", r"src/.*\.rs", r"#\[deprecated|\bmod compat\b"),
    ("Nothing is left to be done", r"src/.*\.rs", r"\b(todo|unimplemented|dbg)!"),
    (
        "A page shows text, never HTML from users",
        r"src/(?!server/pages/markdown\.rs).*\.(rs|js)",
        r"already_escaped|innerHTML",
    ),
    ("Tests report a skip through skips.rs", r"(src|tests)/(?!support/src/skips\.rs).*\.rs", r'"SKIPPED'),
]


def without_filters(code: str) -> str:
    """Removes the calls of `filter` with their arguments, where `status.eq` is a comparison."""
    while found := re.search(r"\.(or_)?filter\(", code):
        end, depth = found.end(), 1
        while depth and end < len(code):
            depth += {"(": 1, ")": -1}.get(code[end], 0)
            end += 1
        code = code[: found.start()] + code[end:]
    return code


def assigns_status(code: str) -> bool:
    """Whether a function both updates rows and assigns a status, however it names the table."""
    return any(
        re.search(r"\b(do_)?update\(", function)
        and re.search(r"(?<!invocations::)\bstatus\s*\.eq\(", without_filters(function))
        for function in re.split(r"\bfn ", code)
    )


def is_format_versioned(files: Files, history: str) -> bool:
    """Whether the table of formats lists the newest migration, under a version that no other format ever had."""
    rows = re.findall(r"\| \d+ \| ([\d.]+) \| `(\w+)` \|", history + files[FORMATS])
    newest = max(re.findall(r"(?m)^migrations/sqlite/[\d-]*-(\w+)/", "\n".join(files)))
    [current] = re.findall(r'(?m)^version = "([\d.]+)', files["Cargo.toml"])
    earlier = max((numbers(version) for version, migration in rows if migration != newest), default=[])
    return any(earlier < numbers(version) <= numbers(current) for version, _ in rows)


def numbers(version: str) -> list[int]:
    return [int(part) for part in version.split(".")]


def broken_fences(page: str) -> Iterator[tuple[int, str]]:
    """Yields the lines where a code block has been wrapped like prose, or has lost a fence."""
    opened = None
    for number, line in enumerate(map(str.strip, page.splitlines()), start=1):
        if "```" not in line:
            continue
        if line == "```":
            # Every block names its language, so a bare fence can only close one.
            if not opened:
                yield number, "This fence closes no code block: restore the opening one, or name a language"
            opened = None
        elif re.fullmatch(r"```[\w,+-]+", line):
            if opened:
                yield opened, "This code block is not closed"
            opened = number
        else:
            yield number, "A code fence stands on its own line"
    if opened:
        yield opened, "This code block is not closed"


def violations(files: Files, history: str = "") -> Iterator[tuple[str, str]]:
    """Yields each broken rule with its place. `history` has the committed changes of FORMAT_PAGES."""
    for name, text in files.items():
        code = re.sub(r"(?m)^ *//.*", "", text)
        for rule, covered, pattern in PATTERNS:
            if re.fullmatch(covered, name):
                for found in re.finditer(pattern, code):
                    yield rule, f"{name}:{len(code[: found.start() + 1].splitlines())}"
        if re.fullmatch(r"src/(?!store/ops/change[./]).*\.rs", name) and assigns_status(code):
            yield STATUS_RULE, name
        if re.fullmatch(r"src/(?!process/os/|main\.rs|.*\btests[./]).*\.rs", name):
            before_tests = re.split(r"#\[cfg\(test\)\]\nmod \w+ \{", code)[0]
            yield from ((SYSTEM_RULE, f"{name}: {it[0]}") for it in re.finditer(SYSTEM_CODE, before_tests))
        if not name.startswith("tests/") and re.search(r"/(root|home|Users|work|mnt)/[\w.-]", text):
            yield "No path of a particular machine", name
        if name.endswith(".md"):
            yield from ((rule, f"{name}:{number}") for number, rule in broken_fences(text))
    sqlite, postgres = (
        {name.split("/", 2)[2] for name in files if name.startswith(f"migrations/{engine}/")}
        for engine in ("sqlite", "postgres")
    )
    for name in sqlite ^ postgres:
        yield "Both engines have the same migrations", name
    if FORMATS in files and not is_format_versioned(files, history):
        yield (
            "A new migration needs a new version in Cargo.toml, and a new row under Store formats",
            FORMATS,
        )
    for cycle in cycles(files):
        yield "No import cycle: move what these modules share below them", cycle
    for named in re.findall(r"`([a-z_0-9/]+\.rs)`", files.get("ARCHITECTURE.md", "")):
        if not any(name.startswith("src/") and name.endswith(f"/{named}") for name in files):
            yield "ARCHITECTURE.md names only files that exist", named


def main() -> None:
    listed = subprocess.check_output(["git", "ls-files", "-zco", "--exclude-standard"], text=True)
    paths = filter(Path.is_file, map(Path, listed.split("\0")))
    files = {str(path): path.read_text(errors="replace") for path in paths}
    history = subprocess.check_output(["git", "log", "--patch", "--", *FORMAT_PAGES], text=True)
    sys.exit("\n".join(f"{place}: {rule}" for rule, place in violations(files, history)) or None)


if __name__ == "__main__":
    main()
