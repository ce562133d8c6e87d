"""What the relay needs from a push service, and what the three services have in common."""

import email.utils
import enum
import hashlib
import time
from dataclasses import dataclass
from typing import Any, Protocol


@dataclass(frozen=True)
class Notification:
    """One line of a node's batch."""

    keyspace: str
    user: str
    device: str
    token: str
    conversation: str
    conversation_name: str
    message: str
    sender: str
    badge: int
    registered_ms: int = 0  # 0 in an entry that was queued without it
    badge_ms: int = 0  # when the badge was counted; the queue of 0.4.0 lacks it
    recheck: bool = False  # the nodes have push_recheck_url, so it may wait for their polls
    cluster: str = ""  # only nodes that poll with the same value can recheck it

    @property
    def service(self) -> str:
        return self.token.partition(":")[0]

    @property
    def address(self) -> str:
        """The token without the service's name."""
        return self.token.partition(":")[2]


class Outcome(enum.Enum):
    SENT = enum.auto()
    DROPPED = enum.auto()  # the service forbids a retry, but the token may work again
    UNREGISTERED = enum.auto()  # the token is dead
    # This token only, and perhaps because of the relay's settings, so the token is kept.
    REFUSED = enum.auto()
    # An outage or throttling. It may affect other tokens too.
    UNAVAILABLE = enum.auto()


@dataclass(frozen=True)
class Result:
    outcome: Outcome
    reason: str = ""
    retry_after_s: float = 0
    is_final: bool = False  # REFUSED: the service forbids a retry with the same options


class Service(Protocol):
    def lane(self, address: str) -> str:
        """Names the server that takes this address. Raises ValueError for a malformed one."""

    async def send(self, notification: Notification, ttl_s: int) -> Result:
        """An exception counts as UNAVAILABLE."""

    async def close(self) -> None: ...


def retry_after_s(header: str | None) -> float:
    """Retry-After holds seconds or a date (RFC 9110, 10.2.3). 0: it is missing or malformed."""
    if header is None:
        return 0
    try:
        if header.isdecimal():
            return float(header)
        return max(0.0, email.utils.parsedate_to_datetime(header).timestamp() - time.time())
    except (ValueError, OverflowError):
        return 0


def public_fields(notification: Notification) -> dict[str, str]:
    """Google and Apple can read the payloads of FCM and APNs, so these hold no names."""
    fields = {
        "conversation": notification.conversation,
        "message": notification.message,
        "badge": str(notification.badge),
    }
    if notification.badge_ms:
        fields["badge_ms"] = str(notification.badge_ms)
    return fields


def apple_headers(notification: Notification, ttl_s: int) -> dict[str, str]:
    """A request whose response is lost is sent again. iOS merges alerts with one collapse id."""
    message = f"{notification.conversation} {notification.message}"
    return {
        "apns-priority": "10",
        "apns-expiration": str(int(time.time()) + ttl_s),
        "apns-collapse-id": hashlib.sha256(message.encode()).hexdigest(),  # at most 64 bytes
    }


def apple_alert(notification: Notification) -> dict[str, Any]:
    """iOS shows the key itself if the application has no translation of it."""
    return {
        "alert": {"loc-key": "New message"},
        "badge": notification.badge,
        "sound": "default",
        "thread-id": notification.conversation,
        "mutable-content": 1,
    }
