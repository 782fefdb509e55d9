"""Apache's and CafMQ's servers on loopback, from files in Apache's format, for the migration tests."""

import base64
import hashlib
import hmac
import json
import os
import pathlib
import re
import socket
import struct
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
PROGRAM = os.environ.get("CAFMQ") or str(HERE.parent.parent / "build/cafmq")
CACHE = pathlib.Path(os.environ.get("CACHE", pathlib.Path.home() / ".cache/cafmq-clients"))
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx700m", "--add-opens=java.base/java.nio=ALL-UNNAMED",
        "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED", "--add-opens=java.base/jdk.internal.ref=ALL-UNNAMED"]
ADMIN = ("admin", "admin-secret")


def jars(name, pom):
    folder = CACHE / name / "lib"
    if not folder.is_dir():
        subprocess.run(["mvn", "-q", "-B", "-f", pom, "dependency:copy-dependencies", f"-DoutputDirectory={folder}"], check=True)
    return folder


def apache_jars():
    return os.environ.get("ROCKETMQ_LIB") or jars("apache-5.5.1", HERE.parent / "clients/java/broker.xml")


def check(condition, problem):
    if not condition:
        sys.exit(f"FAILED: {problem}")


def wait_for(what, condition, seconds=180):
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        check(time.monotonic() < deadline, f"timed out waiting for {what}")
        time.sleep(0.2)
    return result


def ask(port, code, body=b"", user=None, **fields):
    """One request of the remoting protocol; returns the header and the body of its response."""
    fields = {key: str(value) for key, value in fields.items()}
    body = body if isinstance(body, bytes) else json.dumps(body).encode()
    if user:
        fields["AccessKey"] = user[0]
        signed = "".join(fields[key] for key in sorted(fields)).encode() + body
        fields["Signature"] = base64.b64encode(hmac.digest(user[1].encode(), signed, hashlib.sha1)).decode()
    head = json.dumps({"code": code, "flag": 0, "opaque": 1, "language": "JAVA", "version": 479, "extFields": fields}).encode()
    with socket.create_connection(("127.0.0.1", port), 60) as line:
        line.sendall(struct.pack(">II", 4 + len(head) + len(body), len(head)) + head + body)
        reader = line.makefile("rb")
        whole, size = struct.unpack(">II", reader.read(8))
        return json.loads(reader.read(size)), reader.read(whole - 4 - size)


def must(port, code, body=b"", user=None, **fields):
    head, found = ask(port, code, body, user, **fields)
    check(head["code"] == 0, f"request {code} at port {port}: {head}")
    return found


def create_topic(port, name, queues, user=None):
    must(port, 17, user=user, topic=name, defaultTopic="TBW102", readQueueNums=queues, writeQueueNums=queues, perm=6,
         topicFilterType="SINGLE_TAG", topicSysFlag=0, order="false")


def registered(port):
    """The ports of the brokers that a name server lists."""
    return {int(one) for one in re.findall(rb"127\.0\.0\.1:(\d+)", must(port, 106))}


class Servers:
    """Starts processes in one directory, and stops them at the end of a `with` block."""

    def __init__(self, work):
        self.work = work
        self.children = {}
        self.env = dict(os.environ, HOME=str(work), ROCKETMQ_HOME=str(work))

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        if failure:
            for name in self.children:
                print(f"-- {name}\n{self.log(name)[-2500:]}", file=sys.stderr)
        self.stop(*reversed(self.children))

    def log(self, name):
        return (self.work / f"{name}.log").read_text(errors="replace")

    def spawn(self, name, command, ready, **options):
        with open(self.work / f"{name}.log", "w") as log:
            child = subprocess.Popen(command, stdout=log, stderr=subprocess.STDOUT, cwd=self.work, env=self.env, **options)
        self.children[name] = child
        wait_for(name, lambda: child.poll() is not None or re.search(ready, self.log(name)), 300)
        check(child.poll() is None, f"{name} has exited")
        return child

    def write(self, name, **keys):
        if not name.startswith("namesrv"):
            keys = {"brokerClusterName": "shop", "brokerIP1": "127.0.0.1", "brokerIP2": "127.0.0.1",
                    "storePathRootDir": self.work / name, "mappedFileSizeCommitLog": 16 << 20, "maxHashSlotNum": 10000,
                    "maxIndexNum": 40000, **keys}
        (self.work / f"{name}.conf").write_text("".join(f"{k}={v}\n" for k, v in {"bindAddress": "127.0.0.1", **keys}.items()))

    def apache(self, name):
        main = "namesrv.NamesrvStartup" if name.startswith("namesrv") else "broker.BrokerStartup"
        self.spawn(name, [*JAVA, f"-Duser.home={self.work}", "-cp", f"{apache_jars()}/*", f"org.apache.rocketmq.{main}",
                          "-c", f"{name}.conf"], "boot success")

    def cafmq(self, name):
        self.spawn(name, [PROGRAM, "node", "--rocketmq-conf", f"{name}.conf"], r" ready:")

    def stop(self, *names):
        for name in names:
            child = self.children.pop(name)
            child.terminate()
            try:
                child.wait(90)
            except subprocess.TimeoutExpired:
                child.kill()
