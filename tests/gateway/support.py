"""Gateways and users for the tests. Tokens come from PyJWT, so no signer of ours is involved."""

import http.client
import itertools
import json
import os
import random
import subprocess
import time
import unittest
import uuid
from pathlib import Path
from urllib.parse import urlsplit

import jwt

ROOT = Path(__file__).resolve().parents[2]
CLUSTER = Path(os.environ["COLUMBA_CLUSTER_DIR"])
SECRET = Path(os.environ["COLUMBA_JWT_KEY"]).read_text().strip()
URL = os.environ["COLUMBA_GATEWAY"]
SERVICE = "/columba.v1.ChatService/"
BACKEND = "/columba.v1.BackendService/"
PATIENCE_S = 90
ERASURE_STEPS_MAX = 30  # three nodes need three each
NUMBERS = itertools.count()
RANDOM = random.Random(1)


def unique(name):
    return f"{name}-{next(NUMBERS)}"


def uuid7(offset_s=0):
    time.sleep(0.001)  # keys of different milliseconds have a defined order
    milliseconds = int((time.time() + offset_s) * 1000)
    return str(uuid.UUID(int=milliseconds << 80 | 7 << 76 | 2 << 62 | RANDOM.getrandbits(62)))


def token(key=SECRET, algorithm="HS256", headers=None, **claims):
    claims = {"sub": "ann", "did": "phone", "aud": "columba", "exp": time.time() + 3600} | claims
    return jwt.encode({k: v for k, v in claims.items() if v is not None}, key, algorithm, headers)


def certificate_files():
    certificate, key = CLUSTER.parent / unique("tls.crt"), CLUSTER.parent / unique("tls.key")
    command = ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=test"]
    command += ["-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate]
    subprocess.run(command, check=True, capture_output=True)
    return certificate, key


def eventually(condition):
    deadline = time.monotonic() + PATIENCE_S
    while not (result := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.05)
    return result


def fetch(path, body=None, headers=None, url=URL, method=None, tls=None):
    host = urlsplit(url).netloc
    connection = (
        http.client.HTTPSConnection(host, timeout=PATIENCE_S, context=tls)
        if tls
        else http.client.HTTPConnection(host, timeout=PATIENCE_S)
    )
    try:
        connection.request(method or ("GET" if body is None else "POST"), path, body, headers or {})
        response = connection.getresponse()
        response.body = response.read()
        return response
    finally:
        connection.close()


def post(method, body="{}", bearer=None, headers=None, service=SERVICE, **options):
    usual = {"Content-Type": "application/json", "Authorization": f"Bearer {bearer or token()}"}
    return fetch(service + method, body, usual | (headers or {}), **options)


def metric(name, url):
    lines = fetch("/metrics", url=url).body.decode().splitlines()
    return float(dict(line.rsplit(" ", 1) for line in lines)["columba_gateway_" + name])


class User:
    def __init__(self, name, service=SERVICE, **claims):
        self.service = service
        self.name = name
        self.token = token(sub=name, **claims)
        self.cursor = ""

    def attempt(self, method, url=URL, **fields):
        return post(method, json.dumps(fields), self.token, service=self.service, url=url)

    def ask(self, method, **fields):
        """Retries as the API tells clients to."""
        if method in ("Send", "Edit"):
            fields.setdefault("idempotencyKey", uuid7())

        def final_response():
            response = self.attempt(method, **fields)
            return response.status not in (503, 504) and response

        return eventually(final_response)

    def call(self, method, **fields):
        response = self.ask(method, **fields)
        assert response.status == 200, (method, response.body)
        return json.loads(response.body)

    def erase(self, url, cursor="", **order):
        """Returns the last cursor. Each step has its own deadline, because the nodes sweep one
        after the other, and slow down on a busy machine."""
        def next_step():
            response = self.call("Erase", url=url, cursor=cursor, **order)
            return (response.get("done") or response["cursor"] != cursor) and response

        for _ in range(ERASURE_STEPS_MAX):
            response = eventually(next_step)
            cursor = response["cursor"]
            if response.get("done"):
                return cursor
        raise AssertionError("the erasure does not end")

    def sync(self, url=URL):
        page = self.call("Sync", url=url, cursor=self.cursor)
        self.cursor = page["cursor"]
        return page

    def link(self, url=URL):
        eventually(lambda: self.sync(url).get("caughtUp"))

    def event(self, kind, url=URL):
        return eventually(
            lambda: [
                event
                for event in self.sync(url).get("events", [])
                if event["type"] == "EVENT_TYPE_" + kind
            ]
        )[0]


class Case(unittest.TestCase):
    def gateway(self, *options, stderr=None):
        identity, issuer = CLUSTER / "gateway.identity", str(CLUSTER / "gateway.issuer")
        if "--keyspace" in options:  # the cluster's own gateway has only the default one
            identity, wide = CLUSTER / "keys/wide.service", CLUSTER / "keys/wide.issuer"
            options = [wide if str(option) == issuer else option for option in options]
        process = subprocess.Popen(
            ["columba-gateway", "serve", "--listen", "127.0.0.1:0", *options],
            text=True,
            env=os.environ | {"COLUMBA_IDENTITY": str(identity)},
            stdout=subprocess.PIPE,
            stderr=stderr,
        )
        self.addCleanup(self.stop, process)
        with process.stdout:
            process.url = process.stdout.readline().split()[-1]
        return process

    def stop(self, process):
        if process.returncode is None:
            process.terminate()
            self.assertEqual(process.wait(PATIENCE_S), 0)

    def group(self):
        ann, ben, room = User(unique("ann")), User(unique("bén")), unique("room")
        ann.call(
            "CreateConversation",
            conversation=room,
            members=[ben.name],
            kind="CONVERSATION_KIND_GROUP",
        )
        return ann, ben, room

    def assert_error(self, response, status, code, words=""):
        error = json.loads(response.body)
        self.assertEqual((response.status, error.get("code")), (status, code), error)
        self.assertIn(words, error["message"])

    def assert_has(self, actual, **expected):
        self.assertEqual({key: actual.get(key) for key in expected}, expected)
