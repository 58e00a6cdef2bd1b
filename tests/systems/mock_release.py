"""Creates a release in the layout of contrib/release, with shell scripts as its programs."""

import hashlib
import io
import tarfile

EXTRAS = ["completions/leasehold.bash", "completions/_leasehold", "completions/leasehold.fish", "man/leasehold.1"]


def create(directory, version, targets, line):
    """Each program runs `line`, and names its target in a comment. An existing release gets more archives."""
    directory.mkdir(exist_ok=True)
    for target in targets:
        name = f"leasehold-{version}-{target}"
        files = {"leasehold": f"#!/bin/sh\n# {target}\n{line}\n", **dict.fromkeys(EXTRAS, "text")}
        with tarfile.open(directory / f"{name}.tar.gz", "w:gz") as archive:
            for path, text in files.items():
                member = tarfile.TarInfo(f"{name}/{path}")
                member.size = len(text)
                archive.addfile(member, io.BytesIO(text.encode()))
    archives = sorted(directory.glob("*.tar.gz"))
    sums = [f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n" for file in archives]
    (directory / "SHA256SUMS").write_text("".join(sums))
