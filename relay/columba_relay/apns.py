"""The Apple Push Notification service, with a signing key (.p8)."""

import json
import re
import ssl
import time
from dataclasses import dataclass
from typing import Any

import jwt
from cryptography.hazmat.primitives.asymmetric import ec

from .http2 import Connection, RequestError
from .service import Notification, Outcome, Result, apple_alert, apple_headers, public_fields

HOSTS = {"apns": "api.push.apple.com", "apns-sandbox": "api.sandbox.push.apple.com"}
PORT = 443
# Apple rejects a token that is older than an hour, or renewed within 20 minutes.
TOKEN_RENEW_S = 40 * 60


@dataclass(frozen=True)
class SigningKey:
    key: ec.EllipticCurvePrivateKey
    key_id: str
    team: str


def result_of(status: int, body: bytes, registered_ms: int) -> Result:
    if status == 200:
        return Result(Outcome.SENT)
    try:
        error = json.loads(body)
        cause, died_ms = str(error["reason"]), int(error.get("timestamp", 0))
    except (ValueError, LookupError, TypeError):
        cause, died_ms = "", 0
    reason = f"HTTP {status} {cause}".rstrip()
    # A 410 says when the token died. A later registration may have revived it.
    if (status == 410 and 0 < died_ms < registered_ms) or cause == "PayloadTooLarge":
        return Result(Outcome.DROPPED, reason)
    if status == 410 or cause == "BadDeviceToken":
        return Result(Outcome.UNREGISTERED, reason)
    if cause in ("DeviceTokenNotForTopic", "Forbidden"):
        return Result(Outcome.REFUSED, reason, is_final=True)
    return Result(Outcome.REFUSED if cause == "TooManyRequests" else Outcome.UNAVAILABLE, reason)


class Apns:
    def __init__(self, host: str, key: SigningKey, topic: str) -> None:
        self.host = host
        self.key = key
        self.topic = topic
        self.tls = ssl.create_default_context()
        self.tls.set_alpn_protocols(["h2"])
        self.connection: Connection | None = None  # one that stays open, as Apple asks
        self.token = ""
        self.signed_at = 0

    def lane(self, address: str) -> str:
        # It becomes a part of the request's path.
        if not re.fullmatch(r"([0-9a-fA-F]{2})+", address):
            raise ValueError("expected a device token in hexadecimal")
        return ""

    def provider_token(self) -> str:
        now = int(time.time())
        if abs(now - self.signed_at) >= TOKEN_RENEW_S:
            claims = {"iss": self.key.team, "iat": now}
            signer = jwt.Key.load(self.key.key, "ES256")
            self.token = jwt.encode(claims, signer, "ES256", {"kid": self.key.key_id})
            self.signed_at = now
        return self.token

    async def send(self, notification: Notification, ttl_s: int) -> Result:
        headers = {
            "authorization": f"bearer {self.provider_token()}",
            "apns-topic": self.topic,
            "apns-push-type": "alert",
            **apple_headers(notification, ttl_s),
        }
        payload: dict[str, Any] = {"aps": apple_alert(notification), **public_fields(notification)}
        if self.connection is None or self.connection.failure:
            self.connection = Connection(self.host, PORT, self.tls)
        try:
            response = await self.connection.post(
                f"/3/device/{notification.address}", headers, json.dumps(payload).encode()
            )
        except RequestError as error:
            return Result(Outcome.UNAVAILABLE, str(error))
        return result_of(response.status, response.body, notification.registered_ms)

    async def close(self) -> None:
        if self.connection is not None:
            self.connection.close("the relay is stopping")
