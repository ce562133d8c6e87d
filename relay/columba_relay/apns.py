"""The Apple Push Notification service, with a signing key (.p8)."""

import asyncio
import re
from typing import Any

from aioapns import PRIORITY_HIGH, APNs, NotificationRequest, PushType
from aioapns.exceptions import MaxAttemptsExceeded

from .service import Notification, Outcome, Result, apple_alert, public_fields

# aioapns keeps a little memory for each request until its connection closes, and never renews the
# connection's receive window, which 1,000 error responses nearly use up.
REQUESTS_PER_CLIENT = 100_000
ERRORS_PER_CLIENT = 500


class Apns:
    def __init__(self, **options: Any) -> None:
        """The options are those of aioapns.APNs."""
        self.options = options
        self.client_replace()

    def client_replace(self) -> None:
        """The former client finishes its requests, and its connections close once they are idle."""
        self.client = APNs(max_connection_attempts=1, **self.options)
        self.requests = 0
        self.errors = 0

    def lane(self, address: str) -> str:
        # It becomes a part of the request's path.
        if not re.fullmatch(r"([0-9a-fA-F]{2})+", address):
            raise ValueError("expected a device token in hexadecimal")
        return ""

    async def send(self, notification: Notification, ttl_s: int) -> Result:
        if self.requests >= REQUESTS_PER_CLIENT or self.errors >= ERRORS_PER_CLIENT:
            self.client_replace()
        self.requests += 1
        request = NotificationRequest(
            device_token=notification.address,
            message={"aps": apple_alert(notification), **public_fields(notification)},
            time_to_live=ttl_s,
            priority=int(PRIORITY_HIGH),
            push_type=PushType.ALERT,
        )
        client = self.client
        try:
            # A cancelled request would break the other requests on its connection.
            response = await asyncio.shield(client.send_notification(request))
        except MaxAttemptsExceeded:
            return Result(Outcome.UNAVAILABLE, "the connection failed")
        except asyncio.CancelledError:
            if client is self.client:
                self.client_replace()
            raise
        if response.is_successful:
            return Result(Outcome.SENT)
        self.errors += 1
        reason = f"HTTP {response.status} {response.description}"
        # A 410 says when the token died. A later registration may have revived it.
        if response.status == "410" and 0 < (response.timestamp or 0) < notification.registered_ms:
            return Result(Outcome.DROPPED, reason)
        if response.status == "410" or response.description == "BadDeviceToken":
            return Result(Outcome.UNREGISTERED, reason)
        if response.description in ("DeviceTokenNotForTopic", "TooManyRequests"):
            return Result(Outcome.REFUSED, reason)
        if response.description == "ExpiredProviderToken" and client is self.client:
            self.client_replace()
        return Result(Outcome.UNAVAILABLE, reason)

    async def close(self) -> None:
        self.client.pool.close()
