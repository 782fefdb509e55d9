"""Runs clang-tidy on batches of files, because most of its time goes into the headers that they share."""

import hashlib
import json
import os
import re
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

# Older versions also match the declarations of system headers, which takes twice as long.
PROGRAM, PREPROCESSOR = "clang-tidy-22", "clang++-22"
CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "cafmq/clang-tidy"
FLAGS = ["-std=c++23", "-I.", "-Itest", "-DCAF_ENABLE_TYPE_ID_CHECKS", '-DCAFMQ_SOURCE_DIR="."']
WARNINGS = ["-Wall", "-Wextra", "-Wpedantic", "-Wnon-virtual-dtor",
            "-Wno-#warnings", "-Wno-c2y-extensions",  # doctest uses <ciso646> and __COUNTER__
            # Like -Wshadow, these are wrong in a batch, whose files see each other's names and macros. GCC checks them.
            "-Wno-macro-redefined", "-Wno-unused-function"]
BATCH_FILES_MAX = 130
NOT_CODE = re.compile(r'//[^\n]*|"(?:[^"\\\n]|\\.)*"')  # comments and strings
NAME_COLLISION = re.compile(r"(redefinition|redeclar|ambiguous|overloaded \[|conflicts).*clang-diagnostic-error")


def run(*command: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace", check=False)


def fingerprint(unit: str, files: list[str], flags: list[str]) -> str:
    """Covers everything that the result depends on, including all headers with their comments."""
    source = run(PREPROCESSOR, *flags, "-E", "-frewrite-includes", unit).stdout.replace(unit, "")
    settings = [run(PROGRAM, "--version").stdout, Path(".clang-tidy").read_text(), Path(__file__).read_text()]
    return hashlib.sha256(json.dumps([source, settings, files, flags]).encode()).hexdigest()


def findings(files: list[str], flags: list[str]) -> str:
    """The diagnostics for these files only; empty if they are clean."""
    with tempfile.NamedTemporaryFile("w", suffix=".cpp") as batch:
        batch.writelines(f"#include <{path}> // NOLINT\n" for path in files)
        batch.flush()
        unit = files[0] if len(files) == 1 and files[0].endswith(".cpp") else batch.name
        clean_marker = CACHE / fingerprint(unit, files, flags)
        if clean_marker.exists():
            return ""
        names = "|".join(map(re.escape, files))
        done = run(PROGRAM, "--quiet", "--config-file=.clang-tidy", f"--header-filter=(^|/)({names})$", unit, "--", *flags)
    if done.returncode == 0:
        clean_marker.touch()
        return ""
    if NAME_COLLISION.search(done.stdout) and len(files) > 1:  # file-local names may collide in a batch
        middle = len(files) // 2
        return findings(files[:middle], flags) + findings(files[middle:], flags)
    return done.stdout or f"clang-tidy exited with {done.returncode}\n"


def needs_own_unit(path: str) -> bool:
    """A program has its own main(). misc-unused-using-decls only examines the main file, so it gets those that may have one."""
    if not path.endswith(".cpp"):
        return False
    code = NOT_CODE.sub("", Path(path).read_text())
    declared = re.findall(r"^using [\w:]*::(\w+);", code, re.M)
    may_be_unused = any(not re.search(rf"(?<![\w.])(?<!::)(?<!->){name}\b", code) for name in declared)
    return may_be_unused or bool(re.search(r"^int main\(|LLVMFuzzerTestOneInput", code, re.M))


def batches(files: list[str]) -> list[list[str]]:
    groups: dict[str, list[str]] = {}
    for path in files:
        groups.setdefault(path if needs_own_unit(path) else Path(path).parts[0], []).append(path)
    cut = [group[at:at + BATCH_FILES_MAX] for group in groups.values() for at in range(0, len(group), BATCH_FILES_MAX)]
    return sorted(cut, key=len, reverse=True)  # so that no long one runs alone at the end


def check(files: list[str]) -> bool:
    CACHE.mkdir(parents=True, exist_ok=True)
    # CMake generates the public headers and those of the gRPC schema.
    subprocess.run(["cmake", "-S.", "-Bbuild/lint", "-GNinja", "-DCAFMQ_TESTS=OFF"], stdout=subprocess.DEVNULL, check=True)
    flags = [*FLAGS, *WARNINGS, "-isystem", "build/lint/include", "-isystem", "build/lint/generated"]
    with ThreadPoolExecutor(min(len(os.sched_getaffinity(0)), 4)) as pool:
        report = "".join(pool.map(lambda batch: findings(batch, flags), batches(files)))
    print(report, end="")
    return not report
