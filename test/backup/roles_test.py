"""Lists a bucket with the credentials of a role, through libcurl.

One mock on loopback is the bucket, STS and the metadata service. It expires the first credentials, and then redirects."""

import json
import subprocess
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs

from harness.commands import PROGRAM

ROLES = "/latest/meta-data/iam/security-credentials/"
TOKEN = "a+token/="
paths: list[str] = []
issued: list[str] = []


def issue(token_field: str) -> dict[str, str]:
    issued.append(f"key{len(issued)}")
    return {"AccessKeyId": issued[-1], "SecretAccessKey": "hidden", token_field: f"of-{issued[-1]}", "Expiration": "2099-01-01T00:00:00Z"}


class Mock(BaseHTTPRequestHandler):
    def respond(self, status: int, body: str = "", headers: dict[str, str] | None = None) -> None:
        paths.append(self.path)
        self.send_response_only(status)
        for name, value in {"Content-Length": str(len(body)), **(headers or {})}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body.encode())

    def do_PUT(self) -> None:
        self.respond(200 if "X-aws-ec2-metadata-token-ttl-seconds" in self.headers else 400, "session")

    def do_POST(self) -> None:
        form = parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
        is_valid = form["WebIdentityToken"] == [TOKEN] and self.headers["Content-Type"] == "application/x-www-form-urlencoded"
        xml = "".join(f"<{name}>{value}</{name}>" for name, value in issue("SessionToken").items())
        for name in ("Credentials", "AssumeRoleWithWebIdentityResult", "AssumeRoleWithWebIdentityResponse"):
            xml = f"<{name}>{xml}</{name}>"
        self.respond(200 if is_valid else 400, xml)

    def do_GET(self) -> None:
        signature = self.headers.get("Authorization", "")
        if self.path.startswith(ROLES):
            status = 200 if self.headers["X-aws-ec2-metadata-token"] == "session" else 401
            self.respond(status, "role" if self.path == ROLES else json.dumps(issue("Token")))
        elif "Credential=key1/" not in signature or self.headers["X-Amz-Security-Token"] != "of-key1":
            self.respond(400, "<Error><Code>ExpiredToken</Code></Error>")
        elif "/cn-north-1/" not in signature:
            self.respond(301, headers={"X-Amz-Bucket-Region": "cn-north-1"})
        elif not self.path.startswith("/moved"):
            self.respond(307, headers={"Location": "/moved" + self.path})
        elif "?" in self.path:
            self.respond(200, "<ListBucketResult/>")
        else:
            self.respond(404, "<Error><Code>NoSuchKey</Code></Error>")


def test_credentials_of_a_role() -> None:
    with ThreadingHTTPServer(("127.0.0.1", 0), Mock) as server, tempfile.TemporaryDirectory() as home:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        Path(home, "token").write_text(TOKEN + "\n", encoding="utf-8")
        variables = {"HOME": home, "AWS_ROLE_ARN": "role", "AWS_WEB_IDENTITY_TOKEN_FILE": f"{home}/token"}
        for name in ("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL_STS", "AWS_EC2_METADATA_SERVICE_ENDPOINT"):
            variables[name] = f"http://127.0.0.1:{server.server_port}"

        def list_backups(*options: str) -> str:
            issued.clear()
            return subprocess.run([PROGRAM, "backup", "list", "s3://bucket", *options], env=variables, capture_output=True, text=True,
                                  timeout=60, check=False).stderr

        assert "no S3 credentials" in list_backups()
        assert not paths, "a source that was not selected was contacted"
        for source in ("web-identity", "instance-role"):
            said = list_backups("--credentials-from", source)
            assert "there is no backup" in said, said
            assert issued == ["key0", "key1"], issued
            print(f"{source}: ok")
        server.shutdown()
