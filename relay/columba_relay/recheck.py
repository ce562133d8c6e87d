"""Asks the nodes whether a notification that has waited is still due.

The relay cannot reach the nodes, so they poll it. node/shell/push/relay_link.h has the protocol.
"""

import asyncio
import contextlib
import itertools
import json
import secrets
import time
from typing import Any

from .service import Notification

FIELDS = ("keyspace", "user", "device", "conversation", "message")
# Well below the nodes' timeout of 30 s.
POLL_S = 10
# For a result, and for a node's next poll. A node whose poll has failed is back within a second.
PATIENCE_S = 10
# A node reads 16 KiB of a response.
RESPONSE_MAX_BYTES = 16000


class RecheckError(Exception):
    """No node could tell."""


class Rechecks:
    """Of one cluster. Another cluster would find none of its messages, and call them obsolete."""

    def __init__(self) -> None:
        # A result may be for an earlier run, or for another relay behind the same address.
        self.ids = itertools.count(secrets.randbits(52))
        self.unasked: dict[int, Notification] = {}
        self.results: dict[int, asyncio.Future[Notification | None]] = {}
        self.has_unasked = asyncio.Event()
        self.polled_at = time.monotonic()
        self.was_polled = False

    def is_abandoned(self) -> bool:
        return time.monotonic() > self.polled_at + POLL_S + PATIENCE_S

    def is_polled(self) -> bool:
        return self.was_polled and not self.is_abandoned()

    async def ask(self, notification: Notification) -> Notification | None:
        """Returns it with the current token and badge, or None if it is obsolete."""
        # Waiting in vain would hold up the notifications that need no recheck.
        if self.is_abandoned():
            raise RecheckError("no node polls /recheck. Check the nodes' push_recheck_url")
        number = next(self.ids)
        self.unasked[number] = notification
        self.results[number] = asyncio.get_running_loop().create_future()
        self.has_unasked.set()
        try:
            async with asyncio.timeout(PATIENCE_S):
                return await self.results[number]
        except TimeoutError:
            raise RecheckError(f"no node answered within {PATIENCE_S} s") from None
        finally:
            self.unasked.pop(number, None)
            del self.results[number]

    def answer(self, number: int, result: Notification | RecheckError | None) -> None:
        future = self.results.get(number)
        if future is None or future.done():
            return
        if isinstance(result, RecheckError):
            future.set_exception(result)
        else:
            future.set_result(result)

    async def wait(self) -> None:
        """Until there is something to take, or the poll has lasted long enough."""
        self.polled_at = time.monotonic()
        self.was_polled = True
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(POLL_S):
                while not self.unasked:
                    self.has_unasked.clear()
                    await self.has_unasked.wait()

    def take(self, limit: int) -> list[dict[str, Any]]:
        taken: list[dict[str, Any]] = []
        size = 0
        for number, notification in list(itertools.islice(self.unasked.items(), limit)):
            item = {"id": number} | {field: getattr(notification, field) for field in FIELDS}
            size += len(json.dumps(item)) + len(", ")
            if taken and size > RESPONSE_MAX_BYTES:
                break
            taken.append(item)
            del self.unasked[number]
        return taken
