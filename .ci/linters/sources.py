"""The files of the working tree, their languages, and which of them are exempt from linting."""

import re
import subprocess
import sys
from pathlib import Path

# Files that existed at this commit are exempt. It does not advance with later releases.
BASELINE = "b6b35a37f26f2d5080178fda66b6e253aee4b6b5"
SUFFIXES = {".cpp": "c++", ".hpp": "c++", ".py": "python", ".sh": "shell", ".bash": "shell",
            ".js": "javascript", ".mjs": "javascript", ".cjs": "javascript", ".java": "java", ".go": "go"}
INTERPRETERS = {rb"python[\d.]*": "python", rb"(ba|da)?sh": "shell", rb"node(js)?": "javascript"}


def git(*arguments: str) -> str:
    return subprocess.run(["git", "-c", "core.quotePath=false", *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout


def all_files() -> list[str]:
    listed = git("ls-files", "--cached", "--others", "--exclude-standard").splitlines()
    return sorted({path for path in listed if Path(path).is_file()})


def language(path: str) -> str | None:
    if Path(path).suffix in SUFFIXES:
        return SUFFIXES[Path(path).suffix]
    with open(path, "rb") as file:
        first_line = file.readline(200)
    return next((name for pattern, name in INTERPRETERS.items() if re.match(rb"#!.*\b" + pattern + rb"\b", first_line)), None)


def follow_moves(exempt: set[str], name_status: str) -> set[str]:
    """The exempt paths after one commit. A file that keeps its name has moved, however much the same commit edited it."""
    changes = [line.split("\t") for line in name_status.splitlines() if line]
    moved = {paths[0]: paths[1] for status, *paths in changes if status.startswith("R")}
    deleted = {paths[0] for status, *paths in changes if status == "D"}
    for old in deleted:
        namesakes = [paths[0] for status, *paths in changes if status == "A" and Path(paths[0]).name == Path(old).name]
        if len(namesakes) == 1:
            moved[old] = namesakes[0]
    return {moved.get(path, path) for path in exempt if path in moved or path not in deleted}


def exempt_files() -> set[str]:
    """Moves are followed commit by commit, so later edits cannot hide one."""
    try:
        exempt = set(git("ls-tree", "-r", "--name-only", BASELINE).splitlines())
    except subprocess.CalledProcessError:
        sys.exit(f"this clone lacks commit {BASELINE}: git fetch --unshallow")
    options = ["--name-status", "--find-renames", "-l0", "--diff-filter=ADR"]
    commits = git("log", "--reverse", "--topo-order", "--format=%x00", *options, f"{BASELINE}..HEAD").split("\0")
    for changes in [*commits, git("diff", "--cached", *options)]:
        exempt = follow_moves(exempt, changes)
    return exempt
