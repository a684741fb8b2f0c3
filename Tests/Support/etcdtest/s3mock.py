"""A scripted stand-in for S3, STS and a container's credentials agent. It records each request, and checks signatures with botocore's signer."""

import contextlib
import ctypes
import dataclasses
import datetime
import email.utils
import html
import http.server
import json
import os
import re
import ssl
import subprocess
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

CLONE_NEWNET = 0x40000000


@contextlib.contextmanager
def own_network() -> Iterator[None]:
    """This thread, and the threads and programs that it starts, have only a loopback interface: a wrong default cannot reach Amazon."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net") as before:
        assert libc.unshare(CLONE_NEWNET) == 0, f"a network namespace needs root: {os.strerror(ctypes.get_errno())}"
        try:
            subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
            yield
        finally:
            assert libc.setns(before.fileno(), CLONE_NEWNET) == 0


def secret(key: str) -> str:
    """The secret that the stand-in expects with an access key id."""
    return f"s3cr3t/{key}+="


@dataclasses.dataclass
class Answer:
    status: int = 200
    body: bytes = b""
    headers: dict[str, str] = dataclasses.field(default_factory=dict)
    # The connection is closed after so many bytes of the body; before the head if it is negative.
    cut: int | None = None


def error(status: int, code: str, more: str = "", **headers: str) -> Answer:
    body = f'<?xml version="1.0"?>\n<Error><Code>{code}</Code><Message>scripted</Message>{more}</Error>'
    return Answer(status, body.encode(), {name.replace("_", "-"): value for name, value in headers.items()})


@dataclasses.dataclass
class Request:
    operation: str
    host: str
    path: str
    # The query, or the form of a request to STS.
    parameters: dict[str, str]
    headers: dict[str, str]
    body: bytes
    key: str | None = None
    region: str | None = None


class Mock(http.server.ThreadingHTTPServer):
    """`script` sees each request with a valid signature, and may return the answer to it."""

    def __init__(self, tls: ssl.SSLContext | None = None):
        super().__init__(("127.0.0.1", 0), _Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        self.requests: list[Request] = []
        self.script: Callable[[Request], Answer | None] = lambda request: None
        self.objects: dict[str, bytes] = {}
        self.parts: dict[int, bytes] | None = None
        self.clock_ahead_seconds = 0
        self.lifetime_seconds = 3600
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def answer(self, request: Request) -> Answer:
        """As a storage without faults, with one prefix."""
        name = request.path.rsplit("/", 1)[-1]
        match request.operation:
            case "ListObjects":
                prefix = html.escape(request.parameters.get("prefix", ""))
                rows = "".join(f"<Contents><Key>{prefix}{key}</Key><Size>{len(data)}</Size></Contents>" for key, data in self.objects.items())
                return Answer(body=f"<ListBucketResult>{rows}</ListBucketResult>".encode())
            case "GetObject":
                return Answer(body=self.objects[name])
            case "PutObject":
                self.objects[name] = request.body
            case "DeleteObject":
                self.objects.pop(name, None)
            case "CreateUpload":
                self.parts = {}
                return Answer(body=b"<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
            case "UploadPart":
                self.parts[int(request.parameters["partNumber"])] = request.body
            case "CompleteUpload":
                if self.parts is None:
                    return error(404, "NoSuchUpload")
                self.objects[name], self.parts = b"".join(part for _, part in sorted(self.parts.items())), None
                return Answer(body=b"<CompleteMultipartUploadResult/>")
            case "AssumeRole" | "AssumeRoleWithWebIdentity" | "Agent":
                return self._credentials(request)
        return Answer(headers={"ETag": '"1"'})

    def _credentials(self, request: Request) -> Answer:
        """The key says who has asked for which role."""
        action, form = request.operation, request.parameters
        asker = request.key or form.get("WebIdentityToken") or request.headers.get("authorization", "nobody")
        key = f"{asker.strip()}.{form.get('RoleArn', 'agent').rsplit('/', 1)[-1]}"
        expiration = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + self.lifetime_seconds))
        fields = {"AccessKeyId": key, "SecretAccessKey": secret(key), "SessionToken": f"token-of-{key}", "Expiration": expiration}
        if action == "Agent":
            return Answer(body=json.dumps(fields | {"Token": fields["SessionToken"]}).encode())
        inner = "".join(f"<{name}>{value}</{name}>" for name, value in fields.items())
        user = f"<AssumedRoleUser><Arn>{form['RoleArn']}</Arn></AssumedRoleUser>"
        text = f"<{action}Response><{action}Result><Credentials>{inner}</Credentials>{user}</{action}Result></{action}Response>"
        return Answer(body=text.encode())


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Mock

    def log_message(self, *_: object) -> None:
        pass

    def date_time_string(self, timestamp: float | None = None) -> str:
        return email.utils.formatdate(time.time() + self.server.clock_ahead_seconds, usegmt=True)

    def serve(self) -> None:
        request = self.parsed()
        refusal = self.refusal(request)
        self.server.requests.append(request)
        answer = refusal or self.server.script(request) or self.server.answer(request)
        self.close_connection = True
        if answer.cut is not None and answer.cut < 0:
            return
        self.send_response(answer.status)
        for name, value in (answer.headers | {"Content-Length": str(len(answer.body)), "Connection": "close"}).items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(answer.body[:answer.cut])

    do_GET = do_PUT = do_POST = do_DELETE = do_HEAD = serve

    def parsed(self) -> Request:
        url = urllib.parse.urlsplit(self.path)
        headers = {name.lower(): value for name, value in self.headers.items()}
        body = self.rfile.read(int(headers.get("content-length", 0)))
        is_form = "urlencoded" in headers.get("content-type", "")
        parameters = dict(urllib.parse.parse_qsl(body.decode() if is_form else url.query, keep_blank_values=True))
        operations = {
            ("GET", "list-type"): "ListObjects", ("GET", "uploads"): "ListUploads", ("GET", "agent"): "Agent", ("POST", "uploads"): "CreateUpload",
            ("PUT", "uploadId"): "UploadPart", ("POST", "uploadId"): "CompleteUpload", ("DELETE", "uploadId"): "AbortUpload"}
        named = (operations.get((self.command, name)) for name in parameters)
        operation = parameters.get("Action") or next(filter(None, named), self.command.title() + "Object")
        return Request(operation, headers["host"], url.path, parameters, headers, body)

    def refusal(self, request: Request) -> Answer | None:
        if request.operation in ("Agent", "AssumeRoleWithWebIdentity"):
            return None
        pattern = r"Credential=([^/]+)/\d+/([^/]+)/(\w+)/aws4_request, ?SignedHeaders=([^,]+), ?Signature=(\w+)"
        request.key, request.region, service, names, signature = re.search(pattern, request.headers["authorization"]).groups()
        signed = {name: request.headers[name] for name in names.split(";")}
        # Amazon's rule: these headers must be signed if they are sent.
        if any(name not in signed for name in request.headers if name in ("host", "content-md5") or name.startswith("x-amz-")):
            return error(403, "AccessDenied", "<HeadersNotSigned/>")
        copy = AWSRequest(self.command, urllib.parse.urljoin(f"http://{request.host}", self.path), signed, request.body)
        copy.context["timestamp"] = request.headers["x-amz-date"]
        signer = S3SigV4Auth(Credentials(request.key, secret(request.key)), service, request.region)
        is_for_service = service == ("sts" if request.operation == "AssumeRole" else "s3")
        if not is_for_service or signature != signer.signature(signer.string_to_sign(copy, signer.canonical_request(copy)), copy):
            return error(403, "SignatureDoesNotMatch")
        signed_at = datetime.datetime.strptime(request.headers["x-amz-date"], "%Y%m%dT%H%M%S%z").timestamp()
        return error(403, "RequestTimeTooSkewed") if abs(signed_at - time.time() - self.server.clock_ahead_seconds) > 900 else None
