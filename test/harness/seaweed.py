"""An S3 server on loopback for tests and benchmarks, and a relay that delays, counts and refuses its requests."""

import contextlib
import fcntl
import json
import os
import shutil
import socket
import subprocess
import threading
import time
from pathlib import Path

from harness.commands import bare_environment
from harness.ports import LOOPBACK, free_port
from harness.waiting import wait_for

ACCESS_KEY, SECRET_KEY = "test-access-key", "test/secret+key"
BUCKET = "cafmq"
PIPE_BYTES = 1 << 20


def find_weed() -> str:
    """The program that WEED names, or else conda-forge's, which is installed into the cache folder."""
    if "WEED" in os.environ:
        return os.environ["WEED"]
    folder = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "cafmq/seaweedfs"
    if not (folder / "bin/weed").exists():
        if not shutil.which("micromamba"):
            raise AssertionError("micromamba is missing, which installs SeaweedFS; or name the program weed in WEED")
        subprocess.run(["micromamba", "create", "-y", "-q", "-p", folder, "-c", "conda-forge", "seaweedfs"], check=True)
    return str(folder / "bin/weed")


class Bucket:
    """A SeaweedFS that checks signatures."""

    def __init__(self, stack: contextlib.ExitStack, folder: Path) -> None:
        (folder / "weed").mkdir()
        users = folder / "weed.json"
        users.write_text(json.dumps({"identities": [{"name": "test", "actions": ["Admin", "Read", "Write", "List"],
                                                     "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}]}]}))
        names = [f"{part}.port{kind}" for part in ("master", "volume", "filer", "s3") for kind in ("", ".grpc")]
        ports = {name: free_port() for name in names}
        self.port: int = ports["s3.port"]
        log = stack.enter_context((folder / "weed.log").open("w"))
        self.process = stack.enter_context(subprocess.Popen(
            [find_weed(), "server", "-s3", f"-ip={LOOPBACK}", f"-ip.bind={LOOPBACK}", f"-dir={folder / 'weed'}", f"-s3.config={users}",
             "-master.volumeSizeLimitMB=1024", "-volume.max=64", "-master.telemetry=false", "-s3.port.iceberg=0",
             f"-filer.localSocket={folder / 'filer.sock'}", f"-s3.localSocket={folder / 's3.sock'}",
             *(f"-{name}={port}" for name, port in ports.items())], stdout=log, stderr=log, cwd=folder, env=bare_environment()))
        stack.callback(self.process.kill)
        wait_for(lambda: self.request("PUT", "") in (200, 409) and self.request("PUT", "/ready", "x") == 200, "SeaweedFS", 120, 0.2)

    def request(self, method: str, path: str, body: str = "") -> int:
        return self.exchange(method, path, body)[0]

    def exchange(self, method: str, path: str, body: str = "") -> tuple[int, bytes]:
        done = subprocess.run(["curl", "-s", "-w", "%{http_code}", "-m", "30", "--aws-sigv4", "aws:amz:us-east-1:s3",
                               "-u", f"{ACCESS_KEY}:{SECRET_KEY}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-X", method,
                               *(["-H", "content-type: text/plain", "--data-binary", body] if body else []),
                               f"http://{LOOPBACK}:{self.port}/{BUCKET}{path}"], capture_output=True, check=False, env=bare_environment())
        return int(done.stdout[-3:]), done.stdout[:-3]


class TierRelay:
    """Passes connections to a bucket. The bytes stay in the kernel, so it takes little processor time."""

    def __init__(self, stack: contextlib.ExitStack, bucket: Bucket, folder: Path) -> None:
        self.delay_seconds = 0.0
        self.is_down = False
        self.writes = self.response_bytes = 0
        self._lock = threading.Lock()
        self._port = bucket.port
        self._listener = stack.enter_context(socket.create_server((LOOPBACK, 0)))
        keys = folder / "credentials"
        keys.write_text(f"[{os.environ.get('AWS_PROFILE', 'default')}]\n"
                        f"aws_access_key_id={ACCESS_KEY}\naws_secret_access_key={SECRET_KEY}\n")
        os.environ["no_proxy"] = ",".join(filter(None, [os.environ.get("no_proxy"), LOOPBACK]))
        self._options = f"endpoint=http://{LOOPBACK}:{self._listener.getsockname()[1]}&region=us-east-1&credentials={keys}"
        threading.Thread(target=self._accept, daemon=True).start()

    def location(self, prefix: str) -> str:
        """For tieredStoreFilePath. It names endpoint and credentials, so nothing can go to AWS."""
        return f"s3://{BUCKET}/{prefix}?{self._options}"

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=[self._listener.accept()[0]], daemon=True).start()

    def _serve(self, client: socket.socket) -> None:
        with client, contextlib.suppress(OSError), socket.create_connection((LOOPBACK, self._port)) as server:
            responses = threading.Thread(target=self._copy, args=[server, client, False], daemon=True)
            responses.start()
            self._copy(client, server, True)
            responses.join()

    def _copy(self, source: socket.socket, target: socket.socket, has_requests: bool) -> None:
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        out, into = os.pipe()
        with contextlib.suppress(OSError):
            fcntl.fcntl(into, fcntl.F_SETPIPE_SZ, PIPE_BYTES)
        with contextlib.suppress(OSError):
            while (start := source.recv(5, socket.MSG_PEEK)) and not self.is_down:
                if has_requests and start in (b"GET /", b"PUT /", b"DELET"):
                    time.sleep(self.delay_seconds)
                left = os.splice(source.fileno(), into, PIPE_BYTES)
                with self._lock:
                    self.writes += has_requests and start == b"PUT /"
                    self.response_bytes += 0 if has_requests else left
                while left:
                    left -= os.splice(out, target.fileno(), left)
        for end in (source, target):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
        os.close(out)
        os.close(into)
