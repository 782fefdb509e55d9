"""The portable archive in --package on glibc 2.28, and the .deb and the .rpm beside it in a fresh Debian without a running systemd."""

import os
import re
import shutil
import ssl
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.commands import ROOT, bare_environment, call, run
from unpacked import consume, send, start_node, unpack, wrapper

pytestmark = [pytest.mark.skipif(os.geteuid() != 0, reason="needs root"), pytest.mark.usefixtures("private_network")]


def entering(root):
    return ["unshare", "--mount-proc", f"--root={root}"]


@pytest.fixture(scope="session")
def old_glibc():
    """The libraries of Enterprise Linux 8, as conda-forge distributes them."""
    folder = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "cafmq/glibc-2.28")
    libraries = folder / "x86_64-conda-linux-gnu/sysroot/lib64"
    if not libraries.exists():
        if not shutil.which("micromamba"):
            pytest.skip("needs micromamba")
        run("micromamba", "create", "-y", "-q", "-p", folder, "-c", "conda-forge", "sysroot_linux-64=2.28", seconds=900)
    return libraries


@pytest.fixture(scope="module")
def old_system(old_glibc, options):
    """Its folder is the root of a system that has only glibc and the archive."""
    with Cluster(environment=bare_environment()) as cluster:
        root = cluster.folder
        for name in ("lib64", "proc", "opt", "etc/pki/tls/certs"):
            (root / name).mkdir(parents=True)
        for library in old_glibc.glob("*.so.*"):
            shutil.copy(library, root / "lib64")
        assert "version 2.28" in call(*entering(root), "/lib64/libc.so.6")
        unpack(options.package, root / "opt")
        cluster.program = wrapper(root / "cafmq", *entering(root), "/opt/bin/cafmq")
        yield cluster


def test_messages_on_old_glibc(old_system):
    node = start_node(old_system, old_system.program)
    bodies = [f"{number:03}" for number in range(100)]
    old_system.run("topic create orders")
    send(old_system, bodies)
    assert sorted(consume(old_system, len(bodies))) == bodies
    node.stop()


class EmptyBucket(BaseHTTPRequestHandler):
    def do_GET(self):
        status, body = (200, b"<ListBucketResult/>") if "?" in self.path else (404, b"<Error><Code>NoSuchKey</Code></Error>")
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def test_s3_on_old_glibc_with_the_authorities_of_rhel(old_system):
    root = old_system.folder
    (root / "etc/hosts").write_text("127.0.0.1 s3.test\n")
    for name in ("server", "other"):
        run(*f"openssl req -x509 -newkey ed25519 -nodes -subj /CN=s3.test -keyout {name}.key -out {name}.pem".split(), cwd=root)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(root / "server.pem", root / "server.key")
    server = old_system.enter_context(HTTPServer(("127.0.0.1", 0), EmptyBucket))
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    old_system.callback(server.shutdown)
    variables = bare_environment(AWS_ENDPOINT_URL_S3=f"https://s3.test:{server.server_port}", AWS_ACCESS_KEY_ID="key",
                                 AWS_SECRET_ACCESS_KEY="secret")

    def list_backups(code, **more):
        return run(old_system.program, "backup", "list", "s3://bucket", env=variables | more, code=code).stderr

    shutil.copy(root / "other.pem", root / "etc/pki/tls/certs/ca-bundle.crt")
    assert "AWS_CA_BUNDLE" in list_backups(1)
    assert "there is no backup" in list_backups(3, AWS_CA_BUNDLE="/server.pem")
    shutil.copy(root / "server.pem", root / "etc/pki/tls/certs/ca-bundle.crt")
    assert "there is no backup" in list_backups(3)


@pytest.fixture(scope="session")
def fresh_debian():
    script = "source .ci/setup; source test/installing/fresh-debian; install mmdebstrap; fresh_debian 12 systemd,dbus"
    return call("bash", "-ec", script, cwd=ROOT, seconds=900).splitlines()[-1]


@pytest.fixture
def debian(fresh_debian, cluster):
    run("tar", "-xpf", fresh_debian, "-C", cluster.folder)
    cluster.folder.chmod(0o755)
    return cluster.folder


def shell(root, script, **options):
    return call(*entering(root), "sh", "-ec", script, env={"PATH": "/usr/sbin:/usr/bin"}, **options).strip()


def test_failed_upgrade_of_the_deb_keeps_the_previous_program(debian, options):
    shutil.copy(options.package.replace(".tar.xz", ".deb"), debian / "cafmq.deb")
    shell(debian, "dpkg -i cafmq.deb")
    files = 'cafmq --version; cd "$(dirname "$(realpath /usr/bin/cafmq)")"; stat -c %i ../libexec/cafmq ../lib/libcurl.so.4'
    before = shell(debian, files)
    shell(debian, "mkdir -p /run/systemd/system; touch /etc/cafmq/cluster-id")  # a rollout fails, since the keys are missing
    for attempt in ("dpkg -i cafmq.deb", "dpkg --configure cafmq", "dpkg -i cafmq.deb"):
        assert "is the previous program again" in shell(debian, f"{attempt} 2>&1", code=1)
        assert shell(debian, files) == before
    shell(debian, "rmdir /run/systemd/system; dpkg --configure cafmq")
    assert shell(debian, files) != before
    assert not (debian / "usr/lib/cafmq-upgrade").exists()


def test_rpm_keeps_settings_and_messages(debian, options):
    package = options.package.replace(".tar.xz", ".rpm")
    rpm = ["rpm", "--root", debian, "--nodeps"]  # its database does not know Debian's packages
    assert ".so" not in call("rpm", "--root", debian, "-qp", "--provides", "--requires", package)
    run(*rpm, "--install", package)
    assert shell(debian, "stat -c '%U %a' /var/lib/cafmq") == "cafmq 750"
    shell(debian, "setpriv --reuid cafmq cafmq config check /etc/cafmq/standalone.json; systemctl --root=/ enable cafmq@standalone")
    shell(debian, "echo edited >/etc/cafmq/standalone.json; touch /var/lib/cafmq/messages")
    assert "systemctl try-restart" in call(*rpm, "--reinstall", package)
    assert shell(debian, "cat /etc/cafmq/standalone.json; systemctl --root=/ is-enabled cafmq@standalone") == "edited\nenabled"
    run(*rpm, "--erase", "cafmq")
    assert shell(debian, "find /etc /usr /var/lib -path '*cafmq*' ! -type d").split() == [
        "/etc/cafmq/standalone.json.rpmsave", "/var/lib/cafmq/messages"]


def test_rpm_keeps_the_program_of_running_1x_nodes(debian, options):
    """Scripts stand for release 1.4, and for a systemd with a running node. test/upgrade has the real ones with the .deb."""
    package = options.package.replace(".tar.xz", ".rpm")
    rpm = ["rpm", "--root", debian, "--nodeps"]
    run(*rpm, "--install", package)
    shell(debian, "mkdir -p /run/systemd/system; rm /usr/lib/cafmq/bin/cafmq")
    scripts = {"usr/lib/cafmq/bin/cafmq": "echo 1.4.0", "usr/bin/systemctl": 'echo "$*" >>/calls; echo cafmq@broker-a.service'}
    for path, script in scripts.items():
        Path(debian, path).write_text(f"#!/bin/sh\n{script}\n")
        Path(debian, path).chmod(0o755)
    assert "docs/upgrading.md, section Upgrade from 1.x" in call(*rpm, "--reinstall", package)
    assert not re.search("stop|start", shell(debian, "cat /calls"))
    start = shell(debian, "sed -n 's/^ExecStart=\\(.\\)/\\1/p' /etc/systemd/system/cafmq@.service.d/cafmq-1.x.conf")
    assert start.endswith(" node --config /etc/cafmq/%i.json")
    version = start.partition(" node ")[0] + " --version"
    assert shell(debian, version) == "1.4.0"
    assert shell(debian, f"rm -r /usr/lib/cafmq-1.x; {version}") == shell(debian, "cafmq --version") != "1.4.0"
    run(*rpm, "--erase", "cafmq")
    assert not shell(debian, "find /etc /usr -name 'cafmq-1.x*'")
