"""etcd-backup finds credentials, regions and endpoints as botocore does, and retries what Amazon's SDKs retry. All of it in a network of its own."""

import collections
import json
import os
import socket
import ssl
import subprocess
import unittest.mock
import urllib.parse

import botocore.config
import botocore.loaders
import botocore.session
import pytest

from etcdtest import paths
from etcdtest.certificates import Authority
from etcdtest.s3mock import Answer, Mock, Request, error, own_network, secret
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE

# Reading the descriptions of the services takes most of botocore's time.
LOADER = botocore.loaders.create_loader()
ROLE = "arn:aws:iam::123456789012:role"


def keys(key: str, mark=" = ") -> str:
    return f"aws_access_key_id{mark}{key}\naws_secret_access_key{mark}{secret(key)}\n"


def key_variables(key: str) -> dict[str, str]:
    return {"AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": secret(key)}


def printed(key: str, **more) -> str:
    """What a credential_process prints."""
    return json.dumps({"Version": 1, "AccessKeyId": key, "SecretAccessKey": secret(key)} | more)


@pytest.fixture(scope="module", autouse=True)
def _network():
    with own_network():
        yield


@pytest.fixture
def mock():
    with Mock() as made:
        yield made


class User:
    """A home directory and an environment. In files and variables, <url>, <port> and <home> are replaced."""

    def __init__(self, home, mock: Mock):
        self.home, self.mock = home, mock
        self.variables = {"HOME": str(home), "PATH": os.environ["PATH"], "AWS_ENDPOINT_URL": mock.url, "AWS_EC2_METADATA_DISABLED": "true"}
        (home / ".aws").mkdir()
        (home / "hosts").write_text("127.0.0.1 s3.test backups.s3.test\n")

    def has(self, things: dict) -> "User":
        """Names in capitals are variables, the others files."""
        for name, text in things.items():
            if isinstance(text, str):
                text = text.replace("<url>", self.mock.url).replace("<port>", str(self.mock.server_port)).replace("<home>", str(self.home))
            if name.isupper():
                self.variables[name] = text
            else:
                path = self.home / (f".aws/{name}" if name in ("credentials", "config") else name)
                path.write_bytes(text.encode() if isinstance(text, str) else text)
        self.variables = {name: value for name, value in self.variables.items() if value is not None}
        return self

    def run(self, *arguments, code=0, to="s3://backups"):
        hosts = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', self.home / "hosts"]
        words = [*hosts, paths.BACKUP, *arguments, "--to", to, "--work-dir", self.home]
        done = subprocess.run(list(map(str, words)), capture_output=True, text=True, timeout=PATIENCE, env=self.variables, check=False)
        assert done.returncode == code, done
        assert "s3cr3t" not in done.stdout + done.stderr
        return done

    def run_botocore(self) -> None:
        lookup = socket.getaddrinfo
        with (unittest.mock.patch.dict(os.environ, self.variables, clear=True),
              unittest.mock.patch("socket.getaddrinfo", lambda host, *rest: lookup("127.0.0.1" if host.endswith("s3.test") else host, *rest))):
            session = botocore.session.Session()
            session.register_component("data_loader", LOADER)
            session.create_client("s3").list_objects_v2(Bucket="backups")

    def seen(self) -> list[tuple]:
        """What the requests since the last call say about identity and address."""
        requests, self.mock.requests = self.mock.requests, []
        return [
            (r.operation, r.host, r.path.rstrip("/"), r.key, r.region, r.headers.get("x-amz-security-token"),
             [r.parameters.get(name) for name in ("RoleArn", "ExternalId", "DurationSeconds")], r.parameters.get("RoleSessionName") == "named")
            for r in requests]


@pytest.fixture
def user(tmp_path, mock):
    return User(tmp_path, mock)


A = {"credentials": "[default]\n" + keys("A")}
OWN_ENDPOINT = A | {"AWS_ENDPOINT_URL": None}
WEB = {"AWS_WEB_IDENTITY_TOKEN_FILE": "<home>/token", "AWS_ROLE_ARN": f"{ROLE}/web", "token": "jwt1", "AWS_DEFAULT_REGION": "eu-west-1"}
AGENT = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": "<url>/v1/credentials?agent=1"}
SERVICES = "[default]\nservices = own\nendpoint_url = <url>/profile\n[services own]\ns3 =\n  endpoint_url = <url>/service\n"
SETUPS = {
    "colons": {"credentials": "[default]\n" + keys("A", ": ")},
    "capitals and tabs": {"credentials": f"[default]\nAWS_ACCESS_KEY_ID\t=\tA\t\nAws_Secret_Access_Key={secret('A')}"},
    "comments": {"credentials": f"; one\n[default] # two\n# aws_access_key_id = B\n{keys('A')}  ; three\n"},
    "CRLF": {"credentials": A["credentials"].replace("\n", "\r\n")},
    "CR": {"credentials": A["credentials"].replace("\n", "\r")},
    "indented": {"credentials": "  " + A["credentials"].replace("\n", "\n  ")},
    "continued": {"credentials": f"[default]\n{keys('A')}note = one\n\n  region = eu-west-3\n"},
    "DEFAULT": {"credentials": f"[default]\nregion = eu-west-1\n[DEFAULT]\n{keys('A')}region = eu-west-2\n"},
    "session token": {"credentials": A["credentials"] + "aws_session_token = t==\n"},
    "security token": key_variables("E") | {"AWS_SECURITY_TOKEN": "old", "AWS_SESSION_TOKEN": "new"},
    "keys in the config file": {"config": "[profile default]\n" + keys("C")},
    "quoted profile": {"config": f"[profile  'my ci']\n{keys('C')}region=eu-west-1\n[my ci]\nregion=eu-west-2", "AWS_PROFILE": "my ci"},
    "both profile variables": {"credentials": f"[a]\n{keys('A')}[b]\n{keys('B')}", "AWS_PROFILE": "a", "AWS_DEFAULT_PROFILE": "b"},
    "no inheritance from default": {"credentials": f"[a]\n{keys('A')}", "config": "[default]\nregion=eu-west-1", "AWS_PROFILE": "a"},
    "named files": {"c": "[default]\n" + keys("A"), "d": "[default]\nregion=eu-west-1", "AWS_SHARED_CREDENTIALS_FILE": "~/c",
                    "AWS_CONFIG_FILE": "${HOME}/d"},
    "variables before files": A | key_variables("E") | {"config": "[default]\nregion=eu-west-1", "AWS_DEFAULT_REGION": "eu-west-2"},
    "credentials file before config file": {
        "credentials": A["credentials"] + "region=eu-west-1", "config": f"[default]\n{keys('C')}aws_session_token=c\nregion=eu-west-2"},
    "boto 2": {".boto": "[Credentials]\n" + keys("B")},
    "EC2 tools": {"old": f"AWSAccessKeyId=O\nAWSSecretKey={secret('O')}\n", "AWS_CREDENTIAL_FILE": "~/old"},
    "endpoint of the service's variable": A | {"AWS_ENDPOINT_URL_S3": "<url>/s3/"},
    "endpoint of the profile": OWN_ENDPOINT | {"config": "[default]\nendpoint_url = <url>/profile"},
    "endpoint of the services section": OWN_ENDPOINT | {"config": SERVICES},
    "endpoint variable before the files": A | {"config": SERVICES},
    "path style by default": A | {"AWS_ENDPOINT_URL": "http://s3.test:<port>"},
    "virtual host": A | {"AWS_ENDPOINT_URL": "http://s3.test:<port>", "config": "[default]\ns3 =\n\taddressing_style = virtual\nregion=auto"},
    "no virtual host of an address": A | {"config": "[default]\ns3 =\n  addressing_style = virtual"},
    "web identity": A | WEB | {"AWS_ROLE_SESSION_NAME": "named", "AWS_ENDPOINT_URL_STS": "<url>/sts"},
    "web identity of a profile": {
        "token": "jwt1", "config": f"[default]\nregion=eu-west-1\nrole_arn={ROLE}/web\nweb_identity_token_file=<home>/token"},
    "roles in a chain": {
        "credentials": "[base]\n" + keys("A"),
        "config": f"[default]\nregion=eu-west-1\nrole_arn={ROLE}/second\nsource_profile=first\nexternal_id=x:1\nduration_seconds=1800\n"
                  f"role_session_name=named\n[profile first]\nrole_arn={ROLE}/first\nsource_profile=base"},
    "its own source": A | {"config": f"[default]\nregion=eu-west-1\nrole_arn={ROLE}/r\nsource_profile=default"},
    "role of a container": AGENT | {"config": f"[default]\nregion=eu-west-1\nrole_arn={ROLE}/r\ncredential_source=EcsContainer"},
    "process": {"my keys": printed("P", SessionToken="t", Expiration="2200-01-01T00:00:00+00:00", Other=[1]),
                "config": f"[default]\ncredential_process = cat\n  \"<home>/my keys\"\n{keys('C')}"},
    "container": AGENT | {"AWS_CONTAINER_AUTHORIZATION_TOKEN": "t1"},
    "container with a token file": AGENT | {"t": "t2", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": "<home>/t"},
}


@pytest.mark.parametrize("name", SETUPS)
def test_identity_and_address_are_those_of_botocore(user, name):
    user.has(SETUPS[name]).run_botocore()
    expected = user.seen()
    user.run("list")
    assert user.seen() == expected and expected[-1][0] == "ListObjects"


@pytest.mark.parametrize("things", [
    {"credentials": A["credentials"].encode("utf-8-sig")}, {"credentials": A["credentials"].encode("utf-16")},
    {"credentials": "[default]\naws_access_key_id = B\n" + A["credentials"]},
    {"credentials": "[default]\n" + keys("A").replace("\n", "\n   ", 1)}, key_variables("A") | {"AWS_PROFILE": "none"},
    {name: value + "\n" for name, value in key_variables("A").items()},
    {"credentials": A["credentials"].replace("= A", '= "A" ; new'), "config": "[default]\nregion = 'us-east-1' # Virginia"},
], ids=["BOM", "UTF-16", "repeated", "uneven", "needless profile", "line breaks", "quotes and comments"])
def test_forms_with_one_meaning_are_read_although_botocore_refuses_them(user, things):
    user.has(things).run("list")
    assert [(request.key, request.region) for request in user.mock.requests] == [("A", "us-east-1")]


def test_flags_come_before_variables_and_files(user):
    user.has(A | {"AWS_REGION": "eu-west-1", "AWS_DEFAULT_REGION": "eu-west-2"}).run("list")
    host = f"s3.test:{user.mock.server_port}"
    user.run("list", "--s3-region", "eu-west-3", "--s3-endpoint", f"http://{host}", "--s3-addressing-style", "virtual")
    first, second = user.mock.requests
    assert (first.region, second.region, second.host, second.path) == ("eu-west-1", "eu-west-3", f"backups.{host}", "/")


def profile(text: str) -> dict[str, str]:
    return {"config": f"[default]\n{text}"}


@pytest.mark.parametrize("things, words", [
    ({}, "instance metadata service is not supported"),
    ({"credentials": keys("A")}, "line 1: a setting is outside any section"),
    ({"credentials": f"[default]\n\n{secret('A')[:-1]}"}, "line 3: expected [section]"),
    ({"credentials": "[profile a]\n" + keys("A"), "AWS_PROFILE": "a"}, "write [a] in the credentials file"),
    ({"credentials": "[default]\n" + keys("A")[:-1] + " # new"}, "a line of its own"),
    ({"credentials": "[default]\naws_secret_access_key = s3cr3t"}, "line 2) has no access key id"),
    ({"credentials": f'[default]\naws_access_key_id=A\naws_secret_access_key="{secret("A")}"'}, "the quotes count"),
    ({"AWS_ACCESS_KEY_ID": "A"}, "lack the secret access key"),
    (A | profile("region = EU (Ireland)"), "line 2) is \"EU (Ireland)\""),
    (A | profile("s3 =\n  addressing_style = dns"), "must be one of auto, virtual, path"),
    (OWN_ENDPOINT | profile("services = none"), "has no [services none]"),
    (A | {"AWS_MAX_ATTEMPTS": "many"}, 'AWS_MAX_ATTEMPTS is "many"'),
    (A | {"AWS_CA_BUNDLE": "/none"}, 'AWS_CA_BUNDLE is "/none"'),
    (profile("sso_session = work"), "SSO (IAM Identity Center)"),
    (profile(f"role_arn = {ROLE}/r"), "a role needs source_profile"),
    (profile(f"role_arn = {ROLE}/r\nsource_profile = default"), "form a loop"),
    (profile(f"role_arn = {ROLE}/r\nsource_profile = default\nmfa_serial = 1"), "MFA"),
    (profile(f"role_arn = {ROLE}/r\ncredential_source = Ec2InstanceMetadata"), "instance metadata service is not supported"),
    (profile("credential_process = sh -c 'echo s3cr3t; echo locked >&2; exit 3'"), "exit status 3: locked"),
    (profile("credential_process = echo s3cr3t"), "gave no JSON object"),
    (profile("credential_process = yes"), "wrote more than"),
    (profile("credential_process = none"), "not found"),
    (WEB | {"AWS_ROLE_ARN": None}, "needs a role"),
    (WEB | {"AWS_WEB_IDENTITY_TOKEN_FILE": "/none"}, 'AWS_WEB_IDENTITY_TOKEN_FILE is "/none"'),
    (AGENT | {"AWS_CONTAINER_CREDENTIALS_FULL_URI": "http://s3.test:<port>/?agent"}, "must be a loopback address"),
], ids=lambda value: value if isinstance(value, str) else "")
def test_a_mistake_is_named_with_its_cure(user, things, words):
    assert words in user.has(things).run("list", code=1).stderr


@pytest.mark.parametrize("setting", [{"AWS_CA_BUNDLE": "<home>/authority.pem"}, profile("ca_bundle = <home>/authority.pem")], ids=str)
def test_the_ca_bundle_counts_for_s3_and_sts(tmp_path, setting):
    identity = Authority(tmp_path).issue("storage")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(identity.certificate, identity.key)
    with Mock(tls) as mock:
        user = User(tmp_path, mock).has(WEB | {"AWS_MAX_ATTEMPTS": "1"})
        assert "certificate" in user.run("list", code=1).stderr and not mock.requests
        user.has(setting).run("list")
        assert [request.operation for request in mock.requests] == ["AssumeRoleWithWebIdentity", "ListObjects"]


def test_s3_and_sts_go_through_the_proxy(user):
    # Only the proxy, which the stand-in plays too, knows this name.
    user.has(WEB | {"AWS_ENDPOINT_URL": "http://far.test", "HTTP_PROXY": "<url>"}).run("list")
    assert [(r.operation, r.host) for r in user.mock.requests] == [("AssumeRoleWithWebIdentity", "far.test"), ("ListObjects", "far.test")]


def fail_first(mock: Mock, answers: dict[str, Answer]) -> None:
    """The first request of each of these operations gets that answer."""
    left = dict(answers)
    mock.script = lambda request: left.pop(request.operation, None)


FAULTS = {
    "RequestTimeout": error(400, "RequestTimeout"), "Throttling": error(400, "Throttling"), "BadDigest": error(400, "BadDigest"),
    "429": Answer(429), "502": Answer(502, b"<html>"), "SlowDown": error(503, "SlowDown"), "error in 200": error(200, "InternalError"),
    "document cut off": Answer(200, b"<ListBucketResult><Contents>"), "no answer": Answer(cut=-1), "body cut off": Answer(200, b"<a></a>", cut=3),
    "OperationAborted": error(409, "OperationAborted"), "KMS": error(400, "KMS.ThrottlingException"),
}


@pytest.mark.parametrize("name", FAULTS)
def test_a_transient_error_is_retried(user, name):
    fail_first(user.mock, {"ListObjects": FAULTS[name]})
    user.has(A).run("list")
    assert len(user.mock.requests) == 2


@pytest.mark.parametrize("things, answer, attempts", [
    ({"AWS_MAX_ATTEMPTS": "1"}, error(503, "SlowDown"), 1), (profile("max_attempts = 2"), error(503, "SlowDown"), 2),
    (profile("retry_mode = standard"), error(500, "InternalError"), 3), ({}, error(403, "AccessDenied"), 1), ({}, error(400, "ExpiredToken"), 1),
])
def test_attempts_are_limited(user, things, answer, attempts):
    user.mock.script = lambda request: answer
    assert "scripted" in user.has(A | things).run("list", code=1).stderr
    assert len(user.mock.requests) == attempts


@pytest.mark.parametrize("answer", [
    error(301, "PermanentRedirect", x_amz_bucket_region="eu-west-1"), error(400, "AuthorizationHeaderMalformed", "<Region>eu-west-1</Region>"),
    error(307, "TemporaryRedirect"), error(400, "IllegalLocationConstraintException"),
], ids=lambda answer: str(answer.status))
def test_a_bucket_is_followed_to_its_region_as_by_botocore(user, answer):
    def script(request):
        if request.operation == "HeadObject":
            return Answer(headers={"x-amz-bucket-region": "eu-west-1"})
        return None if request.region == "eu-west-1" else answer
    user.mock.script = script
    user.has(A).run_botocore()
    expected = user.seen()
    user.run("list")
    assert user.seen() == expected


def page(*numbers: int, more: str = "") -> Answer:
    rows = "".join(
        f"<Contents><Key>etcd-2026-01-0{n}T00-00-00Z-cluster-cdf818194e3a8c32-revision-{n}.db</Key><Size>9</Size></Contents>" for n in numbers)
    return Answer(body=f"<ListBucketResult>{more}{rows}</ListBucketResult>".encode())


def following(token: str, is_truncated: str = "true") -> str:
    return f"<IsTruncated>{is_truncated}</IsTruncated><NextContinuationToken>{token}</NextContinuationToken>"


def test_a_listing_has_all_of_its_pages(user):
    pages = {None: page(1, 2, more=following("a")), "a": page(more=following("b")), "b": page(3, more=following("", "false"))}
    user.mock.script = lambda request: pages[request.parameters.get("continuation-token")]
    assert [row["revision"] for row in json.loads(user.has(A).run("list", "-w", "json").stdout)] == [1, 2, 3]


@pytest.mark.parametrize(("answer", "words"), [
    (page(1, more="<IsTruncated>true</IsTruncated>"), "cut short"), (page(1, more=following("")), "cut short"),
    (page(1, more="<KeyCount>2</KeyCount>"), "1 of its 2 objects"), (page(more=following("a")), "loop"), (page(1, 1), "loop"),
    (page(more="<Contents><Key>k</Key></Contents>"), "without a name or a size"), (Answer(body=b"<html>Sign in</html>"), "no list of objects")])
def test_a_listing_that_may_lack_objects_is_an_error(user, answer, words):
    user.mock.script = lambda request: answer
    assert words in user.has(A).run("list", code=1).stderr


def test_redirects_without_an_end_are_an_error(user):
    user.mock.script = lambda request: error(301, "PermanentRedirect", x_amz_bucket_region=f"eu-west-{len(user.mock.requests)}")
    assert "--s3-region" in user.has(A).run("list", code=1).stderr
    assert len(user.mock.requests) == 2


@pytest.mark.parametrize("seconds", [-7200, 7200])
def test_requests_are_signed_with_the_time_of_a_server_whose_clock_differs(user, seconds):
    user.mock.clock_ahead_seconds = seconds
    user.has(A).run("list")
    assert len(user.mock.requests) == 2


@pytest.mark.parametrize("lifetime, refusal", [(0, error(503, "SlowDown")), (3600, error(400, "ExpiredToken"))], ids=["in time", "when refused"])
def test_temporary_credentials_are_renewed_with_the_new_token(user, lifetime, refusal):
    def script(request):
        if request.key == "jwt1.web":
            user.has({"token": "jwt2\n"})
            return refusal
    user.mock.script, user.mock.lifetime_seconds = script, lifetime
    user.has(WEB).run("list")
    assert [request.key for request in user.mock.requests if request.key] == ["jwt1.web", "jwt2.web"]


def test_a_refused_web_identity_token_is_not_shown(user):
    user.mock.script = lambda request: Answer(400, b"<Error><Code>InvalidIdentityToken</Code><Message>bad: s3cr3t</Message></Error>")
    assert "InvalidIdentityToken" in user.has(WEB | {"token": "s3cr3t"}).run("list", code=1).stderr


def fill_beyond_one_part(member: Server) -> None:
    for number in range(6):
        put = [paths.ETCDCTL, "--endpoints", member.address, "--command-timeout", "60s", "put", str(number)]
        subprocess.run(put, input=b"x" * (1 << 20), check=True, capture_output=True, timeout=PATIENCE)


def test_every_operation_of_a_backup_is_retried(user):
    mock = user.has(WEB).mock
    with Server(paths.OURS, label="ours", security=False) as member:
        member.start()
        once = ("--once", "--endpoints", member.address, "--s3-part-mib", 5, "--keep-hourly", 1, "--keep-daily", 0, "--keep-weekly", 0)
        fail_first(mock, {"AssumeRoleWithWebIdentity": error(400, "IDPCommunicationError"), "PutObject": FAULTS["RequestTimeout"]})
        user.run(*once)
        [small] = mock.objects
        fill_beyond_one_part(member)
        left = {"CreateUpload": FAULTS["429"], "UploadPart": FAULTS["no answer"], "DeleteObject": FAULTS["SlowDown"]}

        def script(request):
            if request.operation == "CompleteUpload" and mock.parts:
                # The upload is complete, and the answer is lost.
                mock.answer(request)
                return Answer(200, b"  ")
            return left.pop(request.operation, None)
        mock.script = script
        user.run(*once)
    [(name, data)] = mock.objects.items()
    assert name != small and not left
    fail_first(mock, {"GetObject": Answer(200, data, cut=len(data) // 2)})
    user.run("fetch", user.home / "copy.db")
    assert (user.home / "copy.db").read_bytes() == data
    counts = collections.Counter(request.operation for request in mock.requests)
    assert [counts[name] for name in ("PutObject", "CreateUpload", "CompleteUpload", "DeleteObject")] == [2] * 4
    # The second backup has read the first one, to compare the two.
    assert counts["GetObject"] == 3


def repeat_with_botocore(client, request: Request) -> None:
    """Asks botocore for the same operation with the same arguments."""
    given = request.parameters
    bucket = {"Bucket": "backups"}
    target = bucket | {"Key": urllib.parse.unquote(request.path.removeprefix("/backups/"))}
    body = {"Body": request.body, "ContentMD5": request.headers.get("content-md5")}
    upload = target | {"UploadId": given.get("uploadId")}
    calls = {
        "ListObjects": lambda: client.list_objects_v2(**bucket, Prefix=given["prefix"]),
        "ListUploads": lambda: client.list_multipart_uploads(**bucket, Prefix=given["prefix"]),
        "PutObject": lambda: client.put_object(**target, **body),
        "GetObject": lambda: client.get_object(**target),
        "DeleteObject": lambda: client.delete_object(**target),
        "CreateUpload": lambda: client.create_multipart_upload(**target),
        "UploadPart": lambda: client.upload_part(**upload, **body, PartNumber=int(given["partNumber"])),
        "CompleteUpload": lambda: client.complete_multipart_upload(**upload),
        "AbortUpload": lambda: client.abort_multipart_upload(**upload),
    }
    calls[request.operation]()


def signed_form(request: Request) -> tuple:
    """The stand-in has already checked the signature itself. botocore also asks for encoded keys in a listing."""
    parameters = {name: value for name, value in request.parameters.items() if name != "encoding-type"}
    signed = request.headers["authorization"].partition("SignedHeaders=")[2].partition(",")[0]
    return request.operation, request.path, parameters, signed


def test_every_operation_is_encoded_and_signed_as_by_botocore(user):
    mock = user.has(A | {"AWS_SESSION_TOKEN": "token"}).mock
    place = "s3://backups/a b+c&d=e~*'(\u00e4)%20"
    with Server(paths.OURS, label="ours", security=False) as member:
        member.start()
        once = ("--once", "--endpoints", member.address, "--s3-part-mib", 5, "--keep-hourly", 1, "--keep-daily", 0, "--keep-weekly", 0)
        user.run(*once, to=place)
        fill_beyond_one_part(member)
        fail_first(mock, {"UploadPart": error(403, "AccessDenied")})
        user.run(*once, to=place, code=1)
        user.run(*once, to=place)
    ours = {request.operation: request for request in mock.requests}
    assert len(ours) == 9
    mock.script = lambda request: Answer(body=b"<Result/>")
    settings = botocore.config.Config(request_checksum_calculation="when_required", response_checksum_validation="when_required")
    with unittest.mock.patch.dict(os.environ, user.variables, clear=True):
        client = botocore.session.Session().create_client("s3", config=settings)
    for request in ours.values():
        repeat_with_botocore(client, request)
        assert signed_form(request) == signed_form(mock.requests[-1])


def test_an_archived_backup_is_left_unchecked_and_the_others_are_verified(user):
    mock = user.has(A).mock
    with Server(paths.OURS, label="ours", security=False) as member:
        member.start()
        user.run("--once", "--endpoints", member.address)
    [name] = mock.objects
    archived = "etcd-2026-01-01T00-00-00Z" + name[name.index("-cluster-"):]
    mock.objects[archived] = mock.objects[name]
    mock.script = lambda request: error(403, "InvalidObjectState") if request.path.endswith(archived) else None
    done = user.run("list", "--verify", "-w", "json")
    assert [row["state"] for row in json.loads(done.stdout)] == ["unchecked", "whole"]
    assert "1 archived objects were not checked" in done.stderr
    assert "restore-object" in user.run("fetch", "--at", "2026-01-02Z", user.home / "copy.db", code=1).stderr
