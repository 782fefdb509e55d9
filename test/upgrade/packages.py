"""Debian packages of a program, with the real service and maintainer scripts of its release, and nothing else."""

import re
from pathlib import Path

from harness.commands import ROOT, call

RELEASE_1_4 = "ad4575afa4b498169f3fb84c4442a07714b9208c"
SCRIPTS = ("preinst", "postinst", "prerm", "postrm")


def packaging_file(name: str, commit: str | None) -> str:
    path = f"cmake/package/debian/{name}"
    return call("git", "show", f"{commit}:{path}", cwd=ROOT) if commit else (ROOT / path).read_text()


def library_packages(program: Path | str) -> list[str]:
    needed = re.findall(r"NEEDED +(\S+)", call("objdump", "-p", program))
    return sorted({line.split(":")[0] for line in call("dpkg-query", "--search", *(f"*-gnu/{one}" for one in needed)).splitlines()})


def make_package(tree: Path, program: Path | str, commit: str | None = None) -> Path:
    """Without `commit`, it has the files of the working tree. It leaves its files in `tree`."""
    for folder in ("DEBIAN", "usr/bin", "lib/systemd/system", "etc/cafmq", "var/lib/cafmq"):
        (tree / folder).mkdir(parents=True)
    call("strip", "-o", tree / "usr/bin/cafmq", program)
    (tree / "lib/systemd/system/cafmq@.service").write_text(packaging_file("cafmq@.service", commit))
    for name in SCRIPTS:
        (tree / "DEBIAN" / name).write_text(packaging_file(f"cafmq.{name}", commit))
        (tree / "DEBIAN" / name).chmod(0o755)
    (tree / "DEBIAN/control").write_text(
        f"Package: cafmq\nVersion: {call(program, '--version').strip()}{'~' if commit else ''}\n"
        f"Architecture: {call('dpkg', '--print-architecture')}Depends: {', '.join(['adduser', *library_packages(program)])}\n"
        "Maintainer: tests <tests@cafmq.example>\nDescription: for tests\n")
    call("dpkg-deb", "-Znone", "--root-owner-group", "--build", tree, tree.with_suffix(".deb"))
    return tree.with_suffix(".deb")
