"""Firebase Cloud Messaging, through its HTTP v1 API."""

import asyncio
import functools
import json
import re
from typing import Any

import aiohttp
from google.auth.transport.requests import Request
from google.oauth2.service_account import Credentials

from .service import (
    Notification,
    Outcome,
    Result,
    apple_alert,
    apple_headers,
    public_fields,
    retry_after_s,
)

URL = "https://fcm.googleapis.com"
SCOPE = "https://www.googleapis.com/auth/firebase.messaging"
LOGIN_TIMEOUT_S = 10
# FCM asks for these waits where a response has no Retry-After.
QUOTA_WAIT_S = 60
OUTAGE_WAIT_S = 10
# A Firebase installation id. Registration tokens are several times as long.
INSTALLATION_ID = re.compile(r"[c-f][A-Za-z0-9_-]{21}")


def error_code(body: bytes) -> str:
    """FCM's own code. A response without one is about the request or the project, not the token."""
    try:
        details = json.loads(body)["error"]["details"]
        fields = {
            violation["field"]
            for detail in details
            for violation in detail.get("fieldViolations", [])
        }
        if fields - {"message.token", "message.fid"}:
            return ""
        return next(
            str(detail["errorCode"]) for detail in details if detail["@type"].endswith(".FcmError")
        )
    except (ValueError, LookupError, TypeError, AttributeError, StopIteration):
        return ""


def message_of(notification: Notification, ttl_s: int) -> dict[str, Any]:
    """A data message, so that an Android application can decrypt the text before it shows it."""
    target = "fid" if INSTALLATION_ID.fullmatch(notification.address) else "token"
    return {
        target: notification.address,
        "data": public_fields(notification),
        "android": {"priority": "HIGH", "ttl": f"{ttl_s}s"},
        "apns": {
            "headers": apple_headers(notification, ttl_s),
            "payload": {"aps": apple_alert(notification)},
        },
    }


class Fcm:
    def __init__(self, account: dict[str, str], url: str) -> None:
        self.url = f"{url}/v1/projects/{account['project_id']}/messages:send"
        load: Any = Credentials.from_service_account_info
        self.credentials = load(account, scopes=[SCOPE])
        self.login = asyncio.Lock()
        self.session = aiohttp.ClientSession()

    def lane(self, address: str) -> str:
        if not address:
            raise ValueError("expected an installation id or a registration token")
        return ""

    async def access_token(self) -> str:
        async with self.login:
            if not self.credentials.valid:
                request = functools.partial(Request(), timeout=LOGIN_TIMEOUT_S)
                await asyncio.to_thread(self.credentials.refresh, request)
            return str(self.credentials.token)

    async def send(self, notification: Notification, ttl_s: int) -> Result:
        token = await self.access_token()
        async with self.session.post(
            self.url,
            json={"message": message_of(notification, ttl_s)},
            headers={"Authorization": f"Bearer {token}"},
            allow_redirects=False,
        ) as response:
            body = await response.read()
        if response.status == 200:
            return Result(Outcome.SENT)
        code = error_code(body)
        reason = f"HTTP {response.status} {code}".rstrip()
        if code in ("UNREGISTERED", "INVALID_ARGUMENT"):
            return Result(Outcome.UNREGISTERED, reason)
        if code == "SENDER_ID_MISMATCH":
            return Result(Outcome.REFUSED, reason, is_final=True)
        # The former is corrected in the Firebase console, not in the relay's options.
        if code == "THIRD_PARTY_AUTH_ERROR" or response.status == 400:
            return Result(Outcome.REFUSED, reason)
        if response.status == 401:
            if self.credentials.token == token:
                self.credentials.token = None
            return Result(Outcome.UNAVAILABLE, reason)
        default_s = QUOTA_WAIT_S if response.status == 429 else OUTAGE_WAIT_S
        wait_s = retry_after_s(response.headers.get("Retry-After")) or default_s
        return Result(Outcome.UNAVAILABLE, reason, wait_s)

    async def close(self) -> None:
        await self.session.close()
