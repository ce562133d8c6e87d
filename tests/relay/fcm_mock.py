"""FCM's HTTP v1 API, and the OAuth 2.0 server that gives its access tokens (RFC 7523)."""

import json
import re
import secrets
import urllib.parse

import jwt
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from mock_service import Handler, Mock, require

KEY = rsa.generate_private_key(65537, 2048)
EMAIL = "relay@chat.example.com"
STATUSES = {400: "INVALID_ARGUMENT", 401: "UNAUTHENTICATED", 403: "PERMISSION_DENIED",
            404: "NOT_FOUND", 429: "RESOURCE_EXHAUSTED", 500: "INTERNAL", 503: "UNAVAILABLE"}


def error_of(status, code=None, field=None):
    details = []
    if code:
        details.append({"@type": "type.googleapis.com/google.firebase.fcm.v1.FcmError",
                        "errorCode": code})
    if field:
        details.append({"@type": "type.googleapis.com/google.rpc.BadRequest",
                        "fieldViolations": [{"field": field}]})
    return {"error": {"code": status, "status": STATUSES[status], "details": details}}


class FcmMock(Mock):
    """`failure` is a status, headers and a body."""

    def __init__(self):
        super().__init__()
        self.access_tokens = []
        self.serve(FcmHandler)

    def account(self):
        pem = KEY.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8,
                                serialization.NoEncryption())
        return {"type": "service_account", "project_id": "chat", "private_key": pem.decode(),
                "client_email": EMAIL, "token_uri": f"{self.url}/token"}


class FcmHandler(Handler):
    def do_POST(self):
        try:
            return self.login() if self.path == "/token" else self.send()
        except (ValueError, LookupError, jwt.PyJWTError) as error:
            self.server.mock.violations.append(repr(error))
            return self.respond(400, {}, error_of(400, field="message"))

    def login(self):
        form = dict(urllib.parse.parse_qsl(self.body().decode()))
        require(form["grant_type"] == "urn:ietf:params:oauth:grant-type:jwt-bearer", "grant_type")
        claims = jwt.decode(form["assertion"], KEY.public_key(), ["RS256"], issuer=EMAIL,
                            audience="https://oauth2.googleapis.com/token")
        require(claims["scope"] == "https://www.googleapis.com/auth/firebase.messaging", "scope")
        token = secrets.token_hex(16)
        self.server.mock.access_tokens.append(f"Bearer {token}")
        self.respond(200, {}, {"access_token": token, "expires_in": 3599, "token_type": "Bearer"})

    def send(self):
        mock, message = self.server.mock, json.loads(self.body())["message"]
        require(self.path == "/v1/projects/chat/messages:send", "the path")
        if self.headers["Authorization"] not in mock.access_tokens:
            return self.respond(401, {}, error_of(401))
        (target,) = set(message) - {"data", "notification", "android", "apns"}
        require(target in ("token", "fid"), "one target")
        for key, value in message["data"].items():
            require(isinstance(value, str), "the values of data are strings")
            require(not re.match(r"from$|message_type$|google|gcm", key), "a reserved key")
        require(len(json.dumps(message["data"])) <= 4096, "the size of data")
        require(message["android"]["priority"] in ("NORMAL", "HIGH"), "priority")
        ttl = re.fullmatch(r"(\d+)s", message["android"]["ttl"])
        require(ttl and int(ttl[1]) <= 28 * 24 * 3600, "ttl")
        require(all(isinstance(v, str) for v in message["apns"]["headers"].values()), "headers")
        token = message[target]
        mock.attempt(token)
        if mock.failure:
            return self.respond(*mock.failure)
        if token in mock.dead:
            return self.respond(404, {}, error_of(404, "UNREGISTERED"))
        mock.delivered[token].append(message)
        return self.respond(200, {}, {"name": "projects/chat/messages/1"})
