"""A build knows its commit, and a node reports it. The program must be in its build directory."""

import json
import os
import pty
import re
import shutil
import subprocess
import tempfile
import unittest
import urllib.request
from pathlib import Path

from harness.cluster import Cluster
from harness.commands import PROGRAM, ROOT

SCRIPT = "cmake/write_commit.cmake"
TIMEOUT_SECONDS = 60


def output(*command: str | Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=TIMEOUT_SECONDS).stdout


class CommitOfSources(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="cafmq-version-")))
        self.repository = self.folder / "repository"
        self.generated = self.folder / "commit.cpp"
        self.copy_sources(self.repository)
        self.git("init", "--quiet")
        self.git("add", ".")
        self.git("-c", "user.name=Test", "-c", "user.email=test@example.org", "commit", "--quiet", "--no-gpg-sign", "-m", "test")
        self.head = self.git("rev-parse", "HEAD")[:12]

    def copy_sources(self, to: Path) -> None:
        (to / "cmake").mkdir(parents=True)
        shutil.copy(ROOT / ".gitattributes", to)
        # These sources may themselves come from an archive, in which the placeholder is filled in.
        (to / SCRIPT).write_text(re.sub(r"\b[0-9a-f]{40}\b", "$Format:%H$", (ROOT / SCRIPT).read_text()))

    def git(self, *words: str) -> str:
        return output("git", "-C", self.repository, *words)

    def commit_of(self, source: Path) -> str:
        output("cmake", f"-DSOURCE={source}", f"-DOUTPUT={self.generated}", "-P", source / SCRIPT)
        return str(re.findall(r'return "(.*)"', self.generated.read_text())[0])

    def test_only_tracked_changes_make_a_checkout_dirty(self) -> None:
        (self.repository / "notes").write_text("untracked")
        self.assertEqual(self.commit_of(self.repository), self.head)
        self.git("add", "notes")
        self.assertEqual(self.commit_of(self.repository), f"{self.head}-dirty")

    def test_an_archive_keeps_its_commit(self) -> None:
        self.git("archive", "--prefix=unpacked/", "-o", str(self.folder / "source.tar"), "HEAD")
        output("tar", "-C", self.folder, "-xf", self.folder / "source.tar")
        self.assertEqual(self.commit_of(self.folder / "unpacked"), self.head)

    def test_a_copy_does_not_take_the_commit_of_the_project_around_it(self) -> None:
        self.copy_sources(self.repository / "vendor")
        self.assertEqual(self.commit_of(self.repository / "vendor"), "unknown")

    def test_the_same_commit_recompiles_nothing(self) -> None:
        self.commit_of(self.repository)
        os.utime(self.generated, (1, 1))
        self.commit_of(self.repository)
        self.assertEqual(self.generated.stat().st_mtime, 1)


class Reports(unittest.TestCase):
    def setUp(self) -> None:
        self.program = Path(PROGRAM)
        self.version = re.findall(r"project\(cafmq VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[0]
        self.commit = re.findall(r'return "(.*)"', (self.program.parent / "generated/commit.cpp").read_text())[0]

    def test_scripts_get_the_bare_version(self) -> None:
        self.assertEqual(output(self.program, "--version"), f"{self.version}\n")

    def test_a_terminal_also_shows_the_commit(self) -> None:
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        subprocess.run([self.program, "--version"], stdout=terminal, check=True, timeout=TIMEOUT_SECONDS)
        self.assertEqual(os.read(screen, 100).decode().strip(), f"{self.version} (commit {self.commit})")

    def test_a_node_reports_both(self) -> None:
        ready = self.enterContext(Cluster()).standalone().ready
        self.assertEqual((ready["version"], ready["commit"]), (self.version, self.commit))

        def get(path: str) -> str:
            direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            with direct.open(ready["console"].rstrip("/") + path, timeout=TIMEOUT_SECONDS) as response:
                return str(response.read().decode())

        labels = re.findall(r"^cafmq_build_info\{(.*)\} 1$", get("/metrics"), re.M)[0].split(",")
        self.assertLessEqual({f'version="{self.version}"', f'commit="{self.commit}"'}, set(labels))
        self.assertEqual(json.loads(get("/api/cluster"))["commit"], self.commit)
