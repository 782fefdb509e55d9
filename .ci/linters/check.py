"""Checks the format of all C++ files, and lints new files."""

import argparse
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

import clang_tidy
import sources

Linter = Callable[[list[str]], bool]


def command(*words: str) -> Linter:
    return lambda files: subprocess.run([*words, *files], check=False).returncode == 0


def mypy(files: list[str]) -> bool:
    """One file at a time, because scripts in different folders may have the same module name."""
    check = command("env", "MYPYPATH=test", "mypy", "--strict", "--follow-imports=silent", "--no-error-summary", "--cache-dir=.cache/mypy")
    return all([check([path]) for path in files])


def gofmt(files: list[str]) -> bool:
    """Its exit code does not say whether a file differs."""
    done = subprocess.run(["gofmt", "-d", *files], stdout=subprocess.PIPE, text=True, check=False)
    print(done.stdout, end="")
    return done.returncode == 0 and not done.stdout


def go_vet(files: list[str]) -> bool:
    """Needs the types of all imports, so it checks the modules of these files."""
    folders = sorted({Path(path).parent for path in files})
    return all([subprocess.run(["go", "vet", "."], cwd=folder, check=False).returncode == 0 for folder in folders])


def actionlint(files: list[str]) -> bool:
    if not shutil.which("actionlint"):
        print("skipped: actionlint, because neither it nor micromamba is installed")
        return True
    return command("actionlint")(files)


def linters() -> dict[str, tuple[Linter, list[str]]]:
    languages = {path: sources.language(path) for path in sources.all_files()}
    exempt = sources.exempt_files()

    def new(language: str) -> list[str]:
        return [path for path in languages if languages[path] == language and path not in exempt]

    return {
        "clang-format": (command("clang-format", "--dry-run", "--Werror"), [path for path in languages if languages[path] == "c++"]),
        "ruff": (command("ruff", "check", "--quiet", "--no-cache", "--config=.ci/linters/ruff.toml"), new("python")),
        "mypy": (mypy, [path for path in new("python") if not path.startswith("test/")]),
        "shellcheck": (command("shellcheck", "--external-sources"), new("shell")),
        "actionlint": (actionlint, [path for path in languages if path.startswith(".github/workflows/")]),
        "eslint": (command("eslint", "--max-warnings=0", "--config=.ci/linters/eslint.config.cjs"), new("javascript")),
        "checkstyle": (command("checkstyle", "-c", ".ci/linters/checkstyle.xml"), new("java")),
        "gofmt": (gofmt, new("go")),
        "go-vet": (go_vet, [path for path in new("go") if Path(path).with_name("go.mod").exists()]),
        "clang-tidy": (clang_tidy.check, new("c++")),
    }


def main() -> int:
    known = linters()
    parser = argparse.ArgumentParser(prog=".ci/lint", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="LINTER", help=f"some of: {', '.join(known)}")
    parser.add_argument("--list", action="store_true", help="only list the files of each linter")
    parser.add_argument("--except", dest="omitted", choices=list(known), metavar="LINTER", help="all but this one")
    options = parser.parse_args()
    if unknown := set(options.names) - set(known):
        parser.error(f"unknown linter: {', '.join(sorted(unknown))}")
    failed = False
    for name in options.names or [one for one in known if one != options.omitted]:
        linter, files = known[name]
        if options.list or not files:
            print(f"{name}:", *(files or ["no files to check"]), sep="\n  ", flush=True)
            continue
        start = time.monotonic()
        passed = linter(files)
        print(f"{'PASS' if passed else 'FAIL'} {name}: {len(files)} files, {time.monotonic() - start:.0f} s", flush=True)
        failed |= not passed
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
