"""A storage with the protocol of S3 that checks signatures: moto, or the MinIO program that the variable MINIO names."""

import contextlib
import os
import subprocess
import sys
import tempfile

import boto3
from botocore.config import Config

from .server import free_port
from .waiting import until

REGION = "eu-central-1"
EVERYTHING = '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}'


def connect(endpoint: str, service: str, key="nobody", secret="nothing"):
    return boto3.client(
        service, endpoint_url=endpoint, region_name=REGION, aws_access_key_id=key, aws_secret_access_key=secret,
        config=Config(retries={"max_attempts": 0}, proxies={}))


class Storage:
    """One user, whose credentials are `variables`, and the bucket `backups`."""

    def __init__(self, endpoint: str, key: str, secret: str):
        self.endpoint = endpoint
        self.client = connect(endpoint, "s3", key, secret)
        self.client.create_bucket(Bucket="backups", CreateBucketConfiguration={"LocationConstraint": REGION})
        self.variables = {"AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": secret, "AWS_REGION": REGION}

    def names(self) -> list[str]:
        return [found["Key"] for found in self.client.list_objects_v2(Bucket="backups").get("Contents", [])]


@contextlib.contextmanager
def _running(command: list[str], variables: dict[str, str], greeting: str):
    with tempfile.TemporaryFile() as log:
        server = subprocess.Popen(command, stdout=log, stderr=log, env=os.environ | variables)
        try:
            def logged() -> str:
                log.seek(0)
                return log.read().decode()
            until(lambda: greeting in logged(), logged)
            yield
        finally:
            server.kill()
            server.wait()


@contextlib.contextmanager
def _moto(host: str, port: int):
    # The server checks signatures from its fourth request on.
    with _running([sys.executable, "-m", "moto.server", "-H", host, "-p", str(port)], {"INITIAL_NO_AUTH_ACTION_COUNT": "3"}, "Running on"):
        anyone = connect(f"http://{host}:{port}", "iam")
        anyone.create_user(UserName="operator")
        anyone.put_user_policy(UserName="operator", PolicyName="everything", PolicyDocument=EVERYTHING)
        made = anyone.create_access_key(UserName="operator")["AccessKey"]
        yield made["AccessKeyId"], made["SecretAccessKey"]


@contextlib.contextmanager
def _minio(host: str, port: int):
    key, secret = "operator", "s3cr3t/of+minio="
    variables = {"MINIO_ROOT_USER": key, "MINIO_ROOT_PASSWORD": secret, "MINIO_SITE_REGION": REGION, "MINIO_BROWSER": "off", "MINIO_UPDATE": "off"}
    with tempfile.TemporaryDirectory() as folder:
        command = [os.environ["MINIO"], "server", "--address", f"{host}:{port}", "--certs-dir", f"{folder}/certs", f"{folder}/data"]
        with _running(command, variables, "API:"):
            yield key, secret


@contextlib.contextmanager
def storage(host="127.0.0.1"):
    port = free_port()
    server = _minio if "MINIO" in os.environ else _moto
    with server(host, port) as (key, secret):
        yield Storage(f"http://{host}:{port}", key, secret)
