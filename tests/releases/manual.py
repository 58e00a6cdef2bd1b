"""Finds the example programs of the checkout, and runs those of the baseline."""

import json
import os
import re
import subprocess
import textwrap
from collections.abc import Iterator
from pathlib import Path
from urllib.request import Request

from changelog import Difference
from home import ROOT, Home, until
from interface import http_json

CRATES = {"leasehold", "actix_web", "serde_json", "tempfile", "tokio", "tokio_util"}

Result = subprocess.CompletedProcess[str]


def examples() -> dict[str, str]:
    """The programs in examples/, and the Rust and Python blocks of the manual, by a file name."""
    found = {file.name: file.read_text() for file in ROOT.glob("examples/*.rs")}
    for page in [ROOT / "README.md", *ROOT.glob("docs/**/*.md")]:
        blocks = re.finditer(r"(?ms)^```(rust|python)\S*\n(.*?)^```\n", page.read_text())
        for number, block in enumerate(blocks, 1):
            suffix, text = ("md", block[0]) if block[1] == "rust" else ("py", block[2])
            found[f"{page.stem}_{number}.{suffix}"] = text
    return found


def compiler_flags() -> list[str]:
    """Links against the build of the tests. A package of its own would compile the library again."""
    flags = ["--edition", "2024"]
    for message in map(json.loads, Path(os.environ["ARTIFACTS"]).read_text().splitlines()):
        flags += [f"-L{path}" for path in message.get("linked_paths", [])]
        for file in message.get("filenames", []):
            if file.endswith((".rlib", ".so")):
                flags.append(f"-Ldependency={Path(file).parent}")
            if file.endswith((".rlib", ".rmeta")) and message["target"]["name"] in CRATES:
                flags.append(f"--extern={message['target']['name']}={file}")
    return flags


def compile_with(tool: str, home: Home, *arguments: str | Path) -> Result:
    command = [tool, *compiler_flags(), *arguments]
    return subprocess.run(command, cwd=home.path, capture_output=True, text=True, check=False)


def run_rust_program(file: Path, home: Home) -> Result:
    program = home.path / "example"
    built = compile_with("rustc", home, file, "-o", program)
    if built.returncode:
        return built
    if file.stem != "http_server":
        return home.execute(program)
    url = home.spawn(program, "0", home.store, "true").stdout.readline().split()[-1]
    body = b'{"action_kind": "command", "args": {"action_command": "true"}}'
    task = http_json(Request(f"{url}/tasks", body, {"Content-Type": "application/json"}))
    until(lambda: http_json(f"{url}/tasks/{task['id']}")["ended_at"])
    return home.execute("leasehold", "wait", task["id"])


def run_rust_block(file: Path, home: Home) -> Result:
    done = compile_with("rustdoc", home, "--test", file)
    assert done.returncode or "1 passed" in done.stdout, done
    return done


def run_python(file: Path, home: Home) -> Result:
    # Outside its environment, where the module would find the program of an installed wheel.
    [packages] = Path(os.environ["LEASEHOLD_LIONAGI_VENV"]).glob("lib/*/site-packages")
    home.env["PYTHONPATH"] = f"{ROOT}/python:{packages}"
    home.callback(home.execute, "leasehold", "stop", "--now")
    code = file.read_text()
    if "import " not in code:
        # A block that continues its page, where a queue is open.
        (home.path / "bin/python").symlink_to("/bin/true")
        opening = 'import leasehold\nwith leasehold.worker("--allow-command=python") as queue:\n'
        code = opening + textwrap.indent(code, "    ")
    return home.execute(Path(os.environ["LEASEHOLD_LIONAGI_PYTHON"]).resolve(), "-Bc", code)


def failures(program: str, file: Path) -> Iterator[Difference]:
    """Runs an example. An error is named by what its message quotes, or by the file if it quotes nothing."""
    run = {".rs": run_rust_program, ".md": run_rust_block, ".py": run_python}[file.suffix]
    with Home(program) as home:
        done = run(file, home)
    output = done.stdout + done.stderr
    # An example prints the statuses of its tasks, and a batch its counts.
    if done.returncode == 0 and not re.search("(?<!0 )failed(?!': 0)", done.stdout):
        return
    for error in re.findall(r"(?m)^(?:error\[E\d+\]|\w+Error): .*", output) or [output]:
        names = [name for name in re.findall(r"(\w+)[`']", error) if name != "leasehold"]
        yield Difference(names or [file.name], f"the example {file.name} fails: {error[-2000:]}")
