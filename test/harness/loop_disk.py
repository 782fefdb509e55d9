"""A file system on a loop device, which can lose its power. It needs root, and a private mount namespace."""

import os
from pathlib import Path

from harness.commands import run
from harness.waiting import wait_for

SIZE = 2 << 30  # the image is sparse
# Without lazy initialization, ext4 does not write in the background.
MKFS = {"ext4": ("mkfs.ext4", "-q", "-O", "has_journal", "-J", "size=16", "-E", "lazy_itable_init=0,lazy_journal_init=0"),
        "xfs": ("mkfs.xfs", "-q")}
WRITES, IN_FLIGHT, DISCARDS = 4, 8, 11  # fields of a block device's `stat`


class LoopDisk:
    """`snapshot` has what the kernel has written to the device, and nothing that is only in the page cache.

    The device has no volatile cache: a completed write is in the snapshot even if no flush has followed it."""

    def __init__(self, folder: Path, kind: str) -> None:
        self.folder, self._kind = folder, kind
        self._image, self.snapshot = Path(f"{folder}.img"), Path(f"{folder}.snapshot")
        folder.mkdir()
        self._image.touch()
        os.truncate(self._image, SIZE)
        run(*MKFS[kind], self._image)

    def mount(self) -> None:
        """The loop device is detached when the mount ends, also with its namespace."""
        run("mount", "-t", self._kind, "-o", "loop", self._image, self.folder)

    def unmount(self) -> None:
        if self.folder.is_mount():
            run("umount", self.folder)

    def take_snapshot(self) -> None:
        """Stop all writers first. A copy during which the kernel wrote shows no single moment, so it is taken again."""
        def copy() -> bool:
            before = self._activity()
            run("cp", "--sparse=always", self._image, self.snapshot)
            return before[-1] == 0 and self._activity() == before
        wait_for(copy, f"a copy of {self._image} without concurrent writes", interval=0)

    def restore_snapshot(self) -> None:
        """The file system recovers as after a power failure. The snapshot stays unchanged."""
        self.unmount()
        self._image.unlink()
        run("cp", "--sparse=always", self.snapshot, self._image)
        self.mount()

    def _activity(self) -> list[int]:
        device = self.folder.stat().st_dev
        fields = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()
        return [int(fields[one]) for one in (WRITES, DISCARDS, IN_FLIGHT)]
