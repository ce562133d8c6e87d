"""Tunnels on the wire, with frames and signatures that no code of ours has made."""

import hashlib
import os
import socket
import struct
import subprocess
import time
from urllib.parse import urlsplit

from cryptography.hazmat.primitives.asymmetric import ed25519, x25519
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from support import (
    CLUSTER,
    PATIENCE_S,
    RANDOM,
    URL,
    Case,
    User,
    certificate_files,
    eventually,
    fetch,
    metric,
    token,
    unique,
)

CONTINUATION, TEXT, BINARY, CLOSE, PING, PONG, FINAL = 0, 1, 2, 8, 9, 10, 0x80
OK, UNAVAILABLE, OVERLOADED, INVALID, UNLINKED, VERSION, UNTRUSTED = 0, 1, 3, 20, 36, 41, 45
ISSUER = str(CLUSTER / "gateway.issuer")


def record(jwt, request="", *device):
    body = ("\1" + "".join(f"{text}\0" for text in (jwt, request, *device))).encode()
    return struct.pack(">H", len(body)) + body


def key_request(jwt):
    """An Ed25519 key's scalar is also an X25519 key. Returns that key and its request."""
    seed = RANDOM.randbytes(32)
    secret = hashlib.sha512(seed).digest()[:32]
    signer = ed25519.Ed25519PrivateKey.from_private_bytes(seed)
    keys = [x25519.X25519PrivateKey.from_private_bytes(secret), signer]
    public = b"".join(key.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw) for key in keys)
    if public[-1] & 0x80:  # XEdDSA has only keys with a sign bit of zero
        return key_request(jwt)
    digest = hashlib.blake2b(jwt.encode(), digest_size=32, key=b"columba key request 1").digest()
    return secret.hex(), (public + signer.sign(digest)).hex()


def run(*command, **environment):
    return subprocess.run(command, env=os.environ | environment, text=True, check=False,
                          timeout=PATIENCE_S, capture_output=True)


class Tunnel:
    def __init__(self, case, url=URL):
        address = urlsplit(url)
        self.socket = case.enterContext(
            socket.create_connection((address.hostname, address.port), PATIENCE_S))
        self.file = case.enterContext(self.socket.makefile("rb"))
        # The example of RFC 6455, section 1.3, with Firefox's Connection header.
        self.socket.sendall(
            b"GET /tunnel HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\n"
            b"Connection: keep-alive, Upgrade\r\nSec-WebSocket-Version: 13\r\n"
            b"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n")
        head = b""
        while line := self.file.readline().strip():
            head += line
        case.assertIn(b"Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=", head)

    def send(self, payload, first=FINAL | BINARY):
        size, mask = len(payload), RANDOM.randbytes(4)
        head = bytes([first, 0x80 | size]) if size < 126 else struct.pack(">BBH", first, 254, size)
        self.socket.sendall(head + mask + bytes(b ^ mask[i % 4] for i, b in enumerate(payload)))

    def receive(self):
        first, size = self.file.read(2)
        size = int.from_bytes(self.file.read(2)) if size == 126 else size
        return first & ~FINAL, self.file.read(size)

    def reply(self):
        while (frame := self.receive())[0] == PING:
            self.send(frame[1], FINAL | PONG)
        _, _, error, self.lifetime_ms, self.ends_with_jwt = struct.unpack_from(">HBBIB", frame[1])
        self.keyspace, self.text, _ = frame[1][9:].decode().split("\0")
        return error

    def login(self, jwt, request="", *device):
        self.send(record(jwt, request, *device))
        return self.reply()

    def close_code(self):
        while (frame := self.receive())[0] != CLOSE:
            pass
        return int.from_bytes(frame[1])

    def is_open(self):
        self.send(b"there?", FINAL | PING)
        return self.receive() == (PONG, b"there?")


class TunnelTest(Case):
    def opened(self, jwt, url=URL, request=""):
        def attempt():
            tunnel = Tunnel(self, url)
            error = tunnel.login(jwt, request)
            self.assertIn(error, (OK, UNAVAILABLE), tunnel.text)
            return error == OK and tunnel

        return eventually(attempt)

    def identity(self, jwt, url=URL):
        secret, request = key_request(jwt)
        path = CLUSTER.parent / unique("identity")
        path.write_text(f"{self.opened(jwt, url, request).text}key {secret}\n")
        return path

    def test_bad_logins_get_a_reason(self):
        for payload, error, words in [
            (record(token(exp=1)), UNTRUSTED, "expired"),
            (record(token(key="x" * 40)), UNTRUSTED, "signature"),
            (record(""), UNTRUSTED, "no JWT"),
            (record(token(), key_request("another JWT")[1]), INVALID, "not signed"),
            (record(token(), "", "phone"), VERSION, "not a login"),
            (record(token()) + b"\x80", VERSION, "not a login"),
            (b"\xff\xff", VERSION, "not a login"),
            (b"\0\3\2\0\0", VERSION, "not a login"),
        ]:
            tunnel = Tunnel(self)
            tunnel.send(payload)
            self.assertEqual(tunnel.reply(), error, words)
            self.assertIn(words, tunnel.text)
            self.assertEqual(tunnel.close_code(), 1008)

    def test_frames_follow_the_standard(self):
        tunnel, login = Tunnel(self), record(token(exp=1))
        tunnel.send(login[:1], BINARY)
        self.assertTrue(tunnel.is_open())
        tunnel.send(login[1:9], FINAL | CONTINUATION)
        tunnel.send(login[9:])
        self.assertEqual(tunnel.reply(), UNTRUSTED)
        for first, code in (TEXT, 1002), (CONTINUATION, 1002), (0x40 | BINARY, 1002), (CLOSE, 1000):
            tunnel = Tunnel(self)
            tunnel.send(b"", FINAL | first)
            self.assertEqual(tunnel.close_code(), code)
        self.assert_error(fetch("/tunnel"), 400, "invalid_argument", "Upgrade")

    def test_tunnels_are_limited_and_end_with_the_gateway(self):
        gateway = self.gateway("--tunnel", "--max-tunnels", "3", "--max-user-tunnels", "2")
        oldest, *others = [self.opened(token(), gateway.url) for _ in range(3)]
        self.assertEqual(oldest.close_code(), 1008)
        others.append(self.opened(token(sub="ben"), gateway.url))
        self.assertEqual(Tunnel(self, gateway.url).login(token(sub="cat")), OVERLOADED)
        self.assertEqual(metric("tunnels", gateway.url), 3)
        self.assertTrue(all(tunnel.is_open() for tunnel in others))
        self.stop(gateway)
        self.assertEqual([tunnel.close_code() for tunnel in others], [1001] * 3)

    def test_silence_and_expiry_end_a_tunnel(self):
        url = self.gateway("--tunnel", "--tunnel-ping", "1").url
        expiring = self.opened(token(exp=time.time() + 4))
        silent, anonymous = self.opened(token(exp=time.time() + 9000), url), Tunnel(self, url)
        self.assertEqual((expiring.ends_with_jwt, silent.ends_with_jwt), (1, 0))
        self.assertEqual(silent.receive(), (PING, b""))
        self.assertEqual([each.close_code() for each in (silent, anonymous, expiring)],
                         [1008, 1008, 1001])
        eventually(lambda: metric("connections", url) == 1)
        self.assertEqual((metric("tunnels", url), metric("tunnel_timeouts_total", url)), (0, 2))

    def test_a_certificate_is_for_one_device_and_keyspace_even_without_the_gateway(self):
        keyspace = "tunnelled"
        created = run("columbactl", "keyspace", "create", keyspace)
        self.assertEqual(created.returncode, 0, created.stderr)
        url = self.gateway("--issuer", ISSUER, "--keyspace", keyspace).url
        name = unique("dora")
        phone, laptop = User(name, did="phone"), User(name, did="laptop")
        direct = ["columba", "--identity", self.identity(phone.token, url)]
        self.assertIn("another keyspace", run(*direct, "inbox", name).stderr)
        direct += ["--keyspace", keyspace]
        eventually(lambda: run(*direct, "inbox", name).returncode == 0)
        self.assertIn("another device", run(*direct, "listen", name, "--device", "new").stderr)
        push = [*direct, "push-token", name]
        self.assertIn("FORBIDDEN", run(*push, "laptop", "a token").stderr)
        self.assertEqual(run(*push, "phone", "a token").returncode, 0)

        phone.link(url)
        laptop.call("UnlinkDevice", url=url, device="phone")
        self.assertIn("was unlinked", run(*direct, "inbox", name).stderr)
        _, new_key = key_request(phone.token)
        self.assertEqual(Tunnel(self, url).login(phone.token, new_key), UNLINKED)
        inbox = ["columba", "--gateway", url, "inbox", name]
        self.assertIn("UNLINKED", run(*inbox, COLUMBA_JWT=phone.token).stderr)
        self.assertEqual(run(*inbox, COLUMBA_JWT=laptop.token).returncode, 0)

    def test_tunnels_and_certificates_are_optional(self):
        inbox, jwt = ["columba", "inbox", "ann", "--gateway"], token()
        self.assertIn("HTTP 404", run(*inbox, self.gateway().url, COLUMBA_JWT=jwt).stderr)
        url = self.gateway("--tunnel").url
        self.assertIn("certifies no keys", run(*inbox, url, COLUMBA_JWT=jwt).stderr)
        own = run(*inbox, url, "--identity", self.identity(jwt), COLUMBA_JWT=jwt)
        self.assertEqual(own.returncode, 0, own.stderr)

    def test_a_login_has_only_its_users_permissions(self):
        done = run("columba", "inbox", "ben", COLUMBA_JWT=token(scope="columba:admin"))
        self.assertIn("FORBIDDEN", done.stderr)

    def test_wrong_options_are_explained(self):
        certificate, key = certificate_files()
        serve = ["columba-gateway", "serve", "--listen", "127.0.0.1:0"]
        inbox = ["columba", "inbox", "ann"]
        for command, words in [
            ([*serve, "--issuer", CLUSTER / "gateway.identity"], "not an issuer"),
            ([*serve, "--tunnel", "--tls-cert", certificate, "--tls-key", key], "proxy"),
            ([*serve, "--max-tunnels", "5"], "need --issuer or --tunnel"),
            ([*inbox, "--gateway", URL], "needs a JWT"),
            ([*inbox, "--jwt-file", key], "not a JWT"),
            ([*inbox, "--jwt-file", key, "--gateway", "http://"], "expected a URL"),
        ]:
            done = run(*command)
            self.assertEqual(done.returncode, 1, done.stderr)
            self.assertIn(words, done.stderr)
