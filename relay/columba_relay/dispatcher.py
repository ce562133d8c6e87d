"""Sends what is queued. Each lane has a task of its own, so that none holds up another.

A failure postpones its recipient. When several notifications in a row fail at their first attempt,
the service is taken to be down: the lane pauses, and then probes with one request at a time.

A notification that has waited is rechecked by the nodes before each attempt.
"""

import asyncio
import contextlib
import logging
import math
import random
import sqlite3
import time
from collections import Counter, defaultdict
from dataclasses import dataclass, field, replace

from aiohttp import ClientConnectorError
from google.auth.exceptions import GoogleAuthError

from .queue import HELD, Entry, Queue
from .recheck import RecheckError, Rechecks
from .service import Notification, Outcome, Result, Service

SERVICES = ("webpush", "fcm", "apns", "apns-sandbox")
REQUEST_TIMEOUT_S = 20
# A lane starts with one request in flight and gains one with each response. FCM asks senders to
# ramp up.
WINDOW_MAX = 64
FAILURES_BEFORE_PAUSE = 5
PAUSE_MAX_S = 60
BACKOFF_MAX_S = 900
# A mistaken Retry-After must not stop notifications for days.
RETRY_AFTER_MAX_S = 3600
# After a start, the queue waits for the nodes' polls. They try to connect once a second.
START_PAUSE_S = 2
SWEEP_INTERVAL_S = 1
WARNING_INTERVAL_S = 60

log = logging.getLogger("relay")


def backoff_s(failures: int, retry_after_s: float = 0) -> float:
    """With jitter, so that the retries of an outage do not arrive together."""
    wait_s = min(2.0 ** min(failures, 30), BACKOFF_MAX_S) * random.uniform(0.75, 1)
    return max(wait_s, min(retry_after_s, RETRY_AFTER_MAX_S))


@dataclass
class Lane:
    name: str
    window: int = 1
    sending: set[bytes] = field(default_factory=set)
    failures: int = 0  # of first attempts, in a row
    pauses: int = 0
    paused_until: float = 0
    changed: asyncio.Event = field(default_factory=asyncio.Event)

    def widen(self) -> None:
        self.window = min(self.window + 1, WINDOW_MAX)

    def note(self, entry: Entry, result: Result, now: float) -> None:
        if result.outcome is not Outcome.UNAVAILABLE:
            self.widen()
            self.failures = 0
            self.pauses = 0
            return
        self.window = max(self.window // 2, 1)
        if entry.failures > 0:
            return  # or a few tokens that always fail would keep the lane paused
        self.failures += 1
        if self.failures >= FAILURES_BEFORE_PAUSE and now >= self.paused_until:
            self.paused_until = now + min(backoff_s(self.pauses, result.retry_after_s), PAUSE_MAX_S)
            self.pauses += 1


class Dispatcher:
    def __init__(
        self, queue: Queue, services: dict[str, Service], ttl_s: int, tasks: asyncio.TaskGroup
    ) -> None:
        self.queue = queue
        self.services = services
        self.ttl_s = ttl_s
        self.tasks = tasks
        self.rechecks: defaultdict[str, Rechecks] = defaultdict(Rechecks)  # by cluster
        self.lanes: dict[str, Lane] = {}
        self.counts: Counter[tuple[str, str]] = Counter()  # by service and result
        self.warned: dict[tuple[str, str], float] = {}
        for name in queue.lanes():
            self.wake(name)
            self.lanes[name].paused_until = time.time() + START_PAUSE_S
        tasks.create_task(self.sweep())

    def count(self, service: str, result: str, warning: str = "", amount: int = 1) -> None:
        """Logs each kind of warning once a minute. No warning names a user or a token."""
        self.counts[service, result] += amount
        if warning and time.monotonic() >= self.warned.get((service, result), 0):
            self.warned[service, result] = time.monotonic() + WARNING_INTERVAL_S
            log.warning("%s", warning)

    def lane_of(self, notification: Notification) -> str:
        if notification.service not in SERVICES:
            raise ValueError(f"it must start with one of {', '.join(f'{s}:' for s in SERVICES)}")
        service = self.services.get(notification.service)
        # An operator may have forgotten a service's options, so its notifications wait.
        server = service.lane(notification.address) if service else ""
        return f"{notification.service} {server}".rstrip()

    def accept(self, batch: list[Notification]) -> list[int]:
        """Queues the batch durably, and returns the positions of dead tokens."""
        queued, unregistered = [], []
        for position, notification in enumerate(batch):
            if self.queue.is_unregistered(notification):
                unregistered.append(position)
                continue
            try:
                queued.append((self.lane_of(notification), notification))
            except ValueError as error:
                self.count("", "malformed", f"dropped a notification for a bad token: {error}")
        now = time.time()
        if dropped := self.queue.add(queued, now, now + self.ttl_s):
            self.count("", "overflowed", "dropped the oldest notifications of a device", dropped)
        for name in {name for name, _ in queued}:
            self.wake(name)
        return unregistered

    def wake(self, name: str) -> None:
        if name not in self.lanes:
            self.lanes[name] = Lane(name)
            self.tasks.create_task(self.run(self.lanes[name]))
        self.lanes[name].changed.set()

    async def run(self, lane: Lane) -> None:
        while True:
            lane.changed.clear()
            wait_s = self.start_due(lane)
            if wait_s is None and not lane.sending:
                del self.lanes[lane.name]
                return
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(wait_s):
                    await lane.changed.wait()

    def start_due(self, lane: Lane) -> float | None:
        """Returns when to look again. None: when a request has ended, if any is in flight."""
        now = time.time()
        if now < lane.paused_until:
            return lane.paused_until - now
        for recipient, due in self.queue.schedule(lane.name, len(lane.sending) + lane.window):
            if recipient in lane.sending:
                continue
            if len(lane.sending) >= lane.window:
                break
            if due > now:
                return due - now
            lane.sending.add(recipient)
            self.tasks.create_task(self.deliver(lane, self.queue.next(recipient, now)))
        return None

    async def deliver(self, lane: Lane, entry: Entry) -> None:
        try:
            await self.attempt(lane, entry)
        except sqlite3.OperationalError as error:
            # The entry is still due. Without a wait, the device would get it again and again.
            self.count("", "unrecorded", f"cannot write the queue: {error}")
            await asyncio.sleep(PAUSE_MAX_S)
        lane.sending.remove(entry.recipient)
        lane.changed.set()

    async def attempt(self, lane: Lane, entry: Entry) -> None:
        try:
            notification = await self.recheck(entry)
        except RecheckError as error:
            self.queue.postpone(entry, time.time() + backoff_s(entry.failures))
            self.count("", "unchecked", f"cannot recheck a notification: {error}. Will retry")
            return
        if notification is None:
            self.queue.discard(entry, time.time())
            self.count("", "obsolete")
            lane.widen()  # or a backlog that was read would be rechecked one at a time
        else:
            entry = replace(entry, notification=notification)
            self.record(lane, entry, await self.send(entry))

    async def recheck(self, entry: Entry) -> Notification | None:
        """Returns what is to be sent to this token now."""
        cluster = entry.notification.cluster
        rechecks = self.rechecks[cluster]
        has_nodes = entry.notification.recheck or (cluster != "" and rechecks.is_polled())
        # The nodes know better: a token may have gone back to its former owner.
        if not (has_nodes and (entry.is_stale or entry.is_foreign)):
            return None if entry.is_foreign else entry.notification
        rechecked = await rechecks.ask(entry.notification)
        if rechecked is None:
            return None
        if rechecked.token != entry.notification.token:
            self.move(entry, rechecked)
            return None
        return self.queue.renew(entry, rechecked)

    def move(self, entry: Entry, rechecked: Notification) -> None:
        if self.queue.is_unregistered(rechecked):
            return
        try:
            name = self.lane_of(rechecked)
        except ValueError as error:
            self.count("", "malformed", f"dropped a notification for a bad token: {error}")
            return
        self.queue.move(entry, name, rechecked, time.time())
        self.wake(name)

    async def send(self, entry: Entry) -> Result:
        service = self.services.get(entry.notification.service)
        if service is None:
            return Result(Outcome.UNAVAILABLE, "the relay was started without its options")
        try:
            async with asyncio.timeout(REQUEST_TIMEOUT_S):
                ttl_s = max(math.ceil(entry.expires - time.time()), 0)
                return await service.send(entry.notification, ttl_s)
        except TimeoutError:
            return Result(Outcome.UNAVAILABLE, f"no response within {REQUEST_TIMEOUT_S} s")
        except (ClientConnectorError, GoogleAuthError) as error:
            return Result(Outcome.UNAVAILABLE, " ".join(str(error).split()))
        except Exception as error:  # whatever a user's server provokes must not stop the relay
            # Only the type, because the text may quote a URL that holds the token.
            return Result(Outcome.UNAVAILABLE, type(error).__name__)

    def record(self, lane: Lane, entry: Entry, result: Result) -> None:
        now, warning = time.time(), ""
        lane.note(entry, result, now)
        if result.outcome in (Outcome.SENT, Outcome.DROPPED):
            self.queue.remove(entry, now)
            if entry.covers:
                self.count("", "collapsed", amount=len(entry.covers))
        elif result.outcome is Outcome.UNREGISTERED:
            self.queue.unregister(entry, now)
        elif result.is_final:
            self.queue.postpone(entry, HELD)
            warning = f"{lane.name} refused a token: {result.reason}. Will retry with other options"
        else:
            self.queue.postpone(entry, now + backoff_s(entry.failures, result.retry_after_s))
            warning = f"{lane.name} did not accept a notification: {result.reason}. Will retry"
        self.count(entry.notification.service, result.outcome.name.lower(), warning)

    async def sweep(self) -> None:
        while True:
            try:
                if expired := self.queue.expire(time.time()):
                    self.count("", "expired", "dropped notifications older than --ttl", expired)
            except sqlite3.OperationalError as error:
                self.count("", "unrecorded", f"cannot write the queue: {error}")
            await asyncio.sleep(SWEEP_INTERVAL_S)
