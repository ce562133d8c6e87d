"""APNs: HTTP/2 over TLS under Apple's host names, which loopback_relay.py resolves to this mock."""

import datetime
import json
import re
import select
import ssl
import time
import uuid

import h2.config
import h2.connection
import h2.errors
import h2.events
import h2.exceptions
import h2.settings
import jwt
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from mock_service import LATENCY_S, Handler, Mock, require

PRODUCTION = ["api.push.apple.com"]
SANDBOX = ["api.sandbox.push.apple.com", "api.development.push.apple.com"]
KEY_ID, TEAM, TOPIC = "ABC123DEFG", "DEF123GHIJ", "com.example.chat"
STREAMS = h2.settings.SettingCodes.MAX_CONCURRENT_STREAMS


def pem_of(key):
    return key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8,
                             serialization.NoEncryption())


def certificate_of(key):
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "mock")])
    now, day = datetime.datetime.now(datetime.UTC), datetime.timedelta(days=1)
    hosts = x509.SubjectAlternativeName([x509.DNSName(host) for host in PRODUCTION + SANDBOX])
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now - day, now + day)
    certificate = builder.add_extension(hosts, False).sign(key, hashes.SHA256())
    return certificate.public_bytes(serialization.Encoding.PEM)


class ApnsMock(Mock):
    """`failure` is a status and a body. A token that starts with 5a belongs to the sandbox."""

    def __init__(self, folder):
        super().__init__()
        self.key = ec.generate_private_key(ec.SECP256R1())
        self.key_file, self.certificate_file = folder / "AuthKey.p8", folder / "apns.pem"
        self.key_file.write_bytes(pem_of(self.key))
        self.keys = dict.fromkeys(PRODUCTION + SANDBOX, (KEY_ID, self.key))  # by host
        self.connections = 0
        self.resets = 0  # so many of the next requests have their streams reset
        self.shutdowns = 0  # so many of the next requests are accepted, but get only GOAWAY
        self.collapse_ids = []  # of the accepted requests
        server_key = ec.generate_private_key(ec.SECP256R1())
        self.certificate_file.write_bytes(certificate_of(server_key) + pem_of(server_key))
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(self.certificate_file)
        self.tls.set_alpn_protocols(["h2"])
        self.serve(ApnsHandler)

    def options(self, topic=TOPIC):
        return ["--apns-key", self.key_file, "--apns-key-id", KEY_ID, "--apns-team", TEAM,
                "--apns-topic", topic]

    def answer(self, headers, body):
        self.seen += repr(headers).encode() + body
        headers["host"] = headers.get(":authority", headers.get("host")).partition(":")[0]
        try:
            token, payload = self.check(headers, body)
        except (ValueError, LookupError, jwt.PyJWTError) as error:
            self.violations.append(repr(error))
            return 400, {"reason": "BadPayload"}
        self.attempt(token)
        if self.failure:
            return self.failure
        if headers["apns-topic"] != TOPIC:
            return 400, {"reason": "DeviceTokenNotForTopic"}
        if headers["host"] not in (SANDBOX if token.startswith("5a") else PRODUCTION):
            return 400, {"reason": "BadDeviceToken"}
        if token in self.dead:
            return 410, {"reason": "Unregistered", "timestamp": int(time.time() * 1000)}
        self.delivered[token].append(payload)
        self.collapse_ids.append(headers.get("apns-collapse-id"))
        return 200, None

    def check(self, headers, body):
        path = re.fullmatch(r"/3/device/([0-9a-f]+)", headers[":path"])
        require(headers[":method"] == "POST" and path, "the method and the path")
        bearer = headers["authorization"].removeprefix("bearer ")
        key_id, key = self.keys[headers["host"]]
        claims = jwt.decode(bearer, key.public_key(), ["ES256"], issuer=TEAM)
        require(jwt.get_unverified_header(bearer)["kid"] == key_id, "kid")
        require(claims["iat"] > time.time() - 3600, "iat")
        require(headers["apns-push-type"] == "alert", "apns-push-type")
        require(headers["apns-priority"] in ("1", "5", "10"), "apns-priority")
        require(headers["apns-expiration"].isdecimal(), "apns-expiration")
        require(len(headers.get("apns-collapse-id", "").encode()) <= 64, "apns-collapse-id")
        payload = json.loads(body)
        require(len(body) <= 4096 and payload["aps"]["alert"], "an alert of at most 4 KiB")
        require(isinstance(payload["aps"]["badge"], int), "badge")
        return path[1], payload


class ApnsHandler(Handler):
    def handle(self):
        with self.server.mock.tls.wrap_socket(self.connection, server_side=True) as tls:
            self.http2 = h2.connection.H2Connection(h2.config.H2Configuration(False, "utf-8"))
            # One stream, until a request has shown a valid key.
            self.http2.local_settings = h2.settings.Settings(False, {STREAMS: 1})
            self.http2.initiate_connection()
            self.requests, self.bearer, self.unsent = {}, None, []
            self.streams_max = 1
            self.server.mock.connections += 1
            while data := tls.recv(65536):
                time.sleep(LATENCY_S)
                while select.select([tls], [], [], 0)[0] and (more := tls.recv(65536)):
                    data += more
                for event in self.events_of(data):
                    self.take(event)
                while self.unsent and self.http2.outbound_flow_control_window > 100:
                    self.http2.send_data(*self.unsent.pop(0), end_stream=True)
                tls.sendall(self.http2.data_to_send())

    def events_of(self, data):
        try:
            return self.http2.receive_data(data)
        except h2.exceptions.TooManyStreamsError:
            self.server.mock.violations.append("more streams than the connection allows")
            raise

    def take(self, event):
        if isinstance(event, h2.events.RequestReceived):
            self.requests[event.stream_id] = [dict(event.headers), b""]
        elif isinstance(event, h2.events.DataReceived):
            self.requests[event.stream_id][1] += event.data
            self.http2.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
        elif isinstance(event, h2.events.StreamEnded):
            self.finish_stream(event.stream_id, *self.requests.pop(event.stream_id))

    def finish_stream(self, stream, headers, body):
        mock = self.server.mock
        if self.bearer is None:
            self.bearer = headers["authorization"]
        elif self.bearer != headers["authorization"]:
            mock.violations.append("TooManyProviderTokenUpdates")
        if mock.resets > 0:
            mock.resets -= 1
            self.http2.reset_stream(stream, h2.errors.ErrorCodes.REFUSED_STREAM)
            return
        status, error = mock.answer(headers, body)
        if mock.shutdowns > 0:
            mock.shutdowns -= 1
            self.http2.close_connection(additional_data=b'{"reason":"Shutdown"}')
            return
        # After a rejection, APNs allows one stream until it has accepted another request.
        streams_max = 1 if error else 1000
        if streams_max != self.streams_max:
            self.streams_max = streams_max
            self.http2.update_settings({STREAMS: streams_max})
        apns_id = headers.get("apns-id", str(uuid.uuid4()))
        self.http2.send_headers(stream, [(":status", str(status)), ("apns-id", apns_id)], not error)
        if error:
            self.unsent.append((stream, json.dumps(error, separators=(",", ":")).encode()))
