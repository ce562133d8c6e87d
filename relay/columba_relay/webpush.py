"""Web Push (RFC 8030), encrypted for the browser (RFC 8291) and signed with VAPID (RFC 8292)."""

import asyncio
import base64
import contextlib
import functools
import json
import time
from typing import Any

import aiohttp
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from py_vapid import Vapid, VapidException
from pywebpush import WebPusher
from yarl import URL

from .addresses import public_socket
from .service import Notification, Outcome, Result, retry_after_s

PAYLOAD_FIELDS = (
    "keyspace", "user", "device", "conversation", "conversation_name", "message", "sender", "badge"
)
POINT_BYTES = 65
AUTH_BYTES = 16
# Apple asks for at most one new VAPID token an hour, and RFC 8292 allows a lifetime of a day.
VAPID_RENEW_S = 6 * 3600
VAPID_TTL_S = 12 * 3600
VAPID_CACHE_ORIGINS = 1024
# Users can name any number of servers that never respond. Those share a limit, which leaves the
# browsers' own services their connections.
BROWSER_DOMAINS = (
    ".fcm.googleapis.com", ".push.services.mozilla.com", ".push.apple.com", ".notify.windows.com"
)
OTHER_REQUESTS_MAX = 256


def key_decode(text: str) -> bytes:
    return base64.b64decode(text.rstrip("=") + "=" * (-len(text.rstrip("=")) % 4), b"-_", True)


def subscription_parse(address: str) -> tuple[URL, dict[str, Any]]:
    try:
        subscription = json.loads(address)
        keys = subscription["keys"]
        point, auth = key_decode(keys["p256dh"]), key_decode(keys["auth"])
        ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), point)
        # The service issued this URL, so its escapes must stay as they are.
        endpoint = URL(subscription["endpoint"], encoded=True)
        is_plain = all("!" <= character <= "~" for character in subscription["endpoint"])
        is_url = is_plain and bool(endpoint.host and endpoint.port)
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError):
        raise ValueError("expected the JSON of a PushSubscription") from None
    if len(point) != POINT_BYTES or len(auth) != AUTH_BYTES:
        raise ValueError("a key of the subscription has the wrong size")
    if not is_url or "@" in endpoint.raw_authority:
        raise ValueError("the subscription's endpoint is not a plain URL")
    return endpoint, subscription


def origin_of(url: URL) -> str:
    """As RFC 6454 writes it, which is how a service compares the audience of a VAPID token."""
    port = "" if url.is_default_port() else f":{url.port}"
    return f"{url.scheme}://{url.host_subcomponent}{port}".lower()


def session_open(**options: Any) -> aiohttp.ClientSession:
    # The default resolver uses a few threads, which a user's slow name server could occupy.
    connector = aiohttp.TCPConnector(limit=0, resolver=aiohttp.AsyncResolver(), **options)
    return aiohttp.ClientSession(connector=connector, cookie_jar=aiohttp.DummyCookieJar())


class WebPush:
    def __init__(self, key: ec.EllipticCurvePrivateKey, contact: str, allowed: list[str]) -> None:
        self.vapid = Vapid(key)
        self.contact = contact
        self.allowed = allowed
        self.authorization = functools.lru_cache(VAPID_CACHE_ORIGINS)(self.sign)
        try:
            self.sign("https://example.com", 0)
        except VapidException:
            raise ValueError(
                f"--contact {contact}: expected mailto:ops@example.com or https://example.com"
            ) from None
        point = key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
        self.public_key = base64.urlsafe_b64encode(point).rstrip(b"=").decode()
        self.guarded = session_open(socket_factory=public_socket)
        self.unguarded = session_open()
        self.others = asyncio.Semaphore(OTHER_REQUESTS_MAX)

    def sign(self, origin: str, period: int) -> str:
        claims = {"aud": origin, "sub": self.contact, "exp": period * VAPID_RENEW_S + VAPID_TTL_S}
        return str(self.vapid.sign(claims)["Authorization"])

    def lane(self, address: str) -> str:
        endpoint, _ = subscription_parse(address)
        if endpoint.scheme != "https" and origin_of(endpoint) not in self.allowed:
            raise ValueError("the endpoint is not https, and --allow-endpoint does not name it")
        return origin_of(endpoint)

    async def send(self, notification: Notification, ttl_s: int) -> Result:
        origin = self.lane(notification.address)
        endpoint, subscription = subscription_parse(notification.address)
        payload = {field: getattr(notification, field) for field in PAYLOAD_FIELDS}
        if notification.badge_ms:
            payload["badge_ms"] = notification.badge_ms
        encrypted = WebPusher(subscription).encode(json.dumps(payload, ensure_ascii=False).encode())
        headers = {
            "Authorization": self.authorization(origin, int(time.time()) // VAPID_RENEW_S),
            "Content-Encoding": "aes128gcm",
            "TTL": str(ttl_s),
            "Urgency": "high",  # a sleeping phone defers anything less
        }
        is_allowed = origin in self.allowed
        session = self.unguarded if is_allowed else self.guarded
        is_known = is_allowed or f".{origin.removeprefix('https://')}".endswith(BROWSER_DOMAINS)
        async with contextlib.AsyncExitStack() as stack:
            if not is_known:
                await stack.enter_async_context(self.others)
            # pywebpush's own request would follow redirects, and read a response of any size.
            response = await stack.enter_async_context(
                session.post(
                    endpoint, data=encrypted["body"], headers=headers, allow_redirects=False
                )
            )
        status, reason = response.status, f"HTTP {response.status}"
        if 200 <= status < 300:
            return Result(Outcome.SENT)
        if status in (404, 410):
            return Result(Outcome.UNREGISTERED, reason)
        # Microsoft's service throttles with 406.
        is_passing = status in (406, 408, 429) or status >= 500
        outcome = Outcome.UNAVAILABLE if is_passing else Outcome.REFUSED
        return Result(outcome, reason, retry_after_s(response.headers.get("Retry-After")))

    async def close(self) -> None:
        await self.guarded.close()
        await self.unguarded.close()
