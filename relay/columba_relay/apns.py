"""The Apple Push Notification service, with a signing key (.p8)."""

import asyncio
import json
import re
import socket
import ssl
import time
from dataclasses import dataclass
from typing import Any

import httpcore
import jwt
from cryptography.hazmat.primitives.asymmetric import ec

from .service import Notification, Outcome, Result, apple_alert, public_fields

HOSTS = {"apns": "api.push.apple.com", "apns-sandbox": "api.sandbox.push.apple.com"}
PORT = 443
# Apple rejects a token that is older than an hour, or renewed within 20 minutes.
TOKEN_RENEW_S = 40 * 60
# Probes keep an idle connection open through NAT gateways, which forget it after a few minutes.
KEEPALIVE_IDLE_S = 60


@dataclass(frozen=True)
class SigningKey:
    key: ec.EllipticCurvePrivateKey
    key_id: str
    team: str


def pool_open(tls: ssl.SSLContext) -> httpcore.AsyncConnectionPool:
    """One connection that stays open, as Apple asks.

    httpcore uses one stream until the server's settings allow more. APNs allows more only after it
    has accepted a request.
    """
    options = [(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)]
    if hasattr(socket, "TCP_KEEPIDLE"):
        options.append((socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, KEEPALIVE_IDLE_S))
    return httpcore.AsyncConnectionPool(
        ssl_context=tls, http1=False, http2=True, socket_options=options
    )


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
        self.pool = pool_open(self.tls)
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
            self.token = jwt.encode(claims, self.key.key, "ES256", {"kid": self.key.key_id})
            self.signed_at = now
        return self.token

    async def send(self, notification: Notification, ttl_s: int) -> Result:
        headers: Any = {
            "authorization": f"bearer {self.provider_token()}",
            "apns-topic": self.topic,
            "apns-push-type": "alert",
            "apns-priority": "10",
            "apns-expiration": str(int(time.time()) + ttl_s),
        }
        payload: dict[str, Any] = {"aps": apple_alert(notification), **public_fields(notification)}
        url = f"https://{self.host}:{PORT}/3/device/{notification.address}"
        pool = self.pool
        try:
            response = await pool.request(
                "POST", url, headers=headers, content=json.dumps(payload).encode()
            )
        except asyncio.CancelledError:
            # A timeout. The connection may be dead, and the abandoned stream would count for ever.
            if pool is self.pool:
                self.pool = pool_open(self.tls)
                await pool.aclose()
            raise
        except httpcore.ConnectError as error:
            return Result(Outcome.UNAVAILABLE, f"cannot connect to {self.host}: {error}")
        return result_of(response.status, response.content, notification.registered_ms)

    async def close(self) -> None:
        await self.pool.aclose()
