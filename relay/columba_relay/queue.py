"""The notifications that no service has accepted yet, and the tokens that one has rejected.

A recipient is one token, so one phone or browser. Its notifications leave one at a time. Its owner
is the user's device that registered it last, and the queue knows that owner's newest badge. A lane
is one server of one service.
"""

import dataclasses
import hashlib
import json
import sqlite3
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from .schema import FORMAT, FORMAT_1, FORMAT_2
from .service import Notification

# Bounds what a token that never works can store. No phone shows as many.
PER_RECIPIENT_MAX = 1000
# The nodes learn of a dead token at its next notification, which may be long in coming.
UNREGISTERED_KEEP_S = 90 * 24 * 3600
# Of one sweep, so that it does not stall the relay.
EXPIRED_AT_ONCE = 2000
# For how long a notification may leave as it came. Longer than a healthy service keeps it waiting.
FRESH_S = 2
# The due time of a recipient that waits for other options: never, in effect.
HELD = 1e12


@dataclass(frozen=True)
class Entry:
    """The next notification of a recipient."""

    id: int
    recipient: bytes
    failures: int
    expires: float
    notification: Notification
    is_stale: bool
    is_foreign: bool  # the token has another owner by now
    covers: list[int]  # the ids of older ones, for which it stands


def digest(*values: object) -> bytes:
    return hashlib.sha256(json.dumps(values).encode()).digest()[:16]


def registration_of(notification: Notification) -> bytes:
    return digest(notification.keyspace, notification.user, notification.device,
                  notification.token, notification.registered_ms)


def recipient_of(notification: Notification) -> bytes:
    # Without the time of registration, nothing tells which of two users has the token now.
    if notification.registered_ms == 0:
        return registration_of(notification)
    return digest(notification.keyspace, notification.token)


def owner_of(notification: Notification) -> str:
    return digest(notification.user, notification.device).hex()


def thread_of(notification: Notification) -> str:
    """With this the column `message` begins. The message's id follows, so it sorts by age."""
    return digest(notification.user, notification.device, notification.conversation).hex()


class Queue:
    def __init__(self, path: Path) -> None:
        self.db = sqlite3.connect(path, timeout=0)
        # The lock keeps a second relay from sending the same notifications.
        self.db.execute("PRAGMA locking_mode = EXCLUSIVE")
        self.db.execute("PRAGMA journal_mode = WAL")
        self.db.execute("PRAGMA secure_delete = ON")
        (version,) = self.db.execute("PRAGMA user_version").fetchone()
        if version > FORMAT:
            raise sqlite3.DatabaseError(f"it has format {version}, from a newer relay")
        if version < 1:
            self.db.executescript(FORMAT_1)
        if version < 2:
            self.migrate()
        # A lost result only repeats a notification, so only `add` waits for the disk.
        self.db.execute("PRAGMA synchronous = NORMAL")

    def migrate(self) -> None:
        """Keeps every notification as it is: one without `received` is never collapsed."""
        with self.db:
            self.db.executescript(FORMAT_2)
            for (number,) in self.db.execute("SELECT id FROM notifications ORDER BY id").fetchall():
                lane, due, expires, line = self.db.execute(
                    """SELECT lane, due, expires, line FROM notifications JOIN recipients
                    USING (recipient) WHERE id = ?""",
                    (number,),
                ).fetchone()
                self.db.execute("DELETE FROM notifications WHERE id = ?", (number,))
                self.insert(lane, Notification(**json.loads(line)), due, expires, None)

    def options_set(self, options: bytes, now: float) -> None:
        """Releases the recipients that were held under other options."""
        if self.db.execute("SELECT digest FROM options").fetchall() == [(options,)]:
            return
        with self.db:
            self.db.execute("UPDATE recipients SET due = ? WHERE due = ?", (now, HELD))
            self.db.execute("DELETE FROM options")
            self.db.execute("INSERT INTO options VALUES (?)", (options,))

    def close(self) -> None:
        self.db.close()

    def add(self, batch: Iterable[tuple[str, Notification]], now: float, expires: float) -> int:
        """Stores pairs of lane and notification durably. Returns how many old ones it dropped."""
        dropped = 0
        self.db.execute("PRAGMA synchronous = FULL")
        try:
            with self.db:
                for lane, notification in batch:
                    self.insert(lane, notification, now, expires, now)
                    dropped += self.trim(recipient_of(notification))
        finally:
            self.db.execute("PRAGMA synchronous = NORMAL")
        return dropped

    def insert(
        self, lane: str, notification: Notification, due: float, expires: float,
        received: float | None,
    ) -> None:
        recipient = recipient_of(notification)
        self.owner_note(notification, expires)
        self.db.execute(
            "INSERT OR IGNORE INTO recipients VALUES (?, ?, ?, 0)", (recipient, lane, due)
        )
        self.db.execute(
            "INSERT OR IGNORE INTO notifications VALUES (NULL, ?, ?, ?, ?, ?)",
            (recipient, f"{thread_of(notification)} {notification.message}", expires,
             json.dumps(dataclasses.asdict(notification)), received),
        )

    def owner_note(self, notification: Notification, expires: float) -> None:
        """Batches of different nodes arrive in any order, so the nodes' times decide."""
        recipient = recipient_of(notification)
        owner, registered_ms = owner_of(notification), notification.registered_ms
        badge, badge_ms = notification.badge, notification.badge_ms
        known = self.db.execute("SELECT * FROM owners WHERE recipient = ?", (recipient,)).fetchone()
        if known is not None:
            _, known_owner, known_registered_ms, known_badge, known_badge_ms, known_expires = known
            is_same = owner == known_owner
            if not is_same and registered_ms < known_registered_ms:
                return
            if is_same and 0 < badge_ms < known_badge_ms:
                badge, badge_ms = known_badge, known_badge_ms
            registered_ms = max(registered_ms, known_registered_ms)
            expires = max(expires, known_expires)
        self.db.execute(
            "REPLACE INTO owners VALUES (?, ?, ?, ?, ?, ?)",
            (recipient, owner, registered_ms, badge, badge_ms, expires),
        )

    def trim(self, recipient: bytes) -> int:
        return self.db.execute(
            """DELETE FROM notifications WHERE id IN (
                SELECT id FROM notifications WHERE recipient = ? ORDER BY id DESC LIMIT -1 OFFSET ?
            )""",
            (recipient, PER_RECIPIENT_MAX),
        ).rowcount

    def lanes(self) -> list[str]:
        return [lane for (lane,) in self.db.execute("SELECT DISTINCT lane FROM recipients")]

    def schedule(self, lane: str, limit: int) -> list[tuple[bytes, float]]:
        """The lane's next recipients, and when each is due."""
        return self.db.execute(
            "SELECT recipient, due FROM recipients WHERE lane = ? ORDER BY due LIMIT ?",
            (lane, limit),
        ).fetchall()

    def next(self, recipient: bytes, now: float) -> Entry:
        """The oldest notification. If that has waited, the newest of its conversation instead."""
        number, failures, received, message = self.db.execute(
            """SELECT id, failures, received, message FROM notifications JOIN recipients
            USING (recipient) WHERE recipient = ? ORDER BY id LIMIT 1""",
            (recipient,),
        ).fetchone()
        is_stale = received is not None and (failures > 0 or abs(now - received) > FRESH_S)
        covers: list[int] = []
        if is_stale:
            thread = message.partition(" ")[0]
            number, *covers = [other for (other,) in self.db.execute(
                """SELECT id FROM notifications WHERE recipient = ? AND message BETWEEN ? AND ?
                ORDER BY message DESC""",
                (recipient, f"{thread} ", f"{thread}!"),
            )]
        expires, line = self.db.execute(
            "SELECT expires, line FROM notifications WHERE id = ?", (number,)
        ).fetchone()
        stored = Notification(**json.loads(line))
        current = self.updated(stored)
        notification = current or stored
        if received is None:
            # From format 1. It keeps its badge, but `unregister` needs the newest registration.
            notification = dataclasses.replace(stored, registered_ms=notification.registered_ms)
        return Entry(
            number, recipient, failures, expires, notification, is_stale, current is None, covers
        )

    def updated(self, notification: Notification) -> Notification | None:
        """With its owner's newest badge and registration. None: the token has another owner."""
        row = self.db.execute(
            "SELECT registered_ms, badge, badge_ms FROM owners WHERE recipient = ? AND owner = ?",
            (recipient_of(notification), owner_of(notification)),
        ).fetchone()
        if row is None:
            return None
        return dataclasses.replace(
            notification, registered_ms=row[0], badge=row[1], badge_ms=row[2]
        )

    def renew(self, entry: Entry, rechecked: Notification) -> Notification | None:
        """Takes the result of a recheck, and returns it as `updated` does."""
        with self.db:
            self.owner_note(rechecked, entry.expires)
        return self.updated(rechecked)

    def move(self, entry: Entry, lane: str, rechecked: Notification, now: float) -> None:
        """To the device's new token, with those that it covers. They stay stale, and collapse."""
        with self.db:
            for number in sorted([entry.id, *entry.covers]):
                query = "SELECT expires, line FROM notifications WHERE id = ?"
                for expires, line in self.db.execute(query, (number,)).fetchall():
                    self.db.execute("DELETE FROM notifications WHERE id = ?", (number,))
                    moved = dataclasses.replace(
                        Notification(**json.loads(line)),
                        token=rechecked.token, registered_ms=rechecked.registered_ms,
                        badge=rechecked.badge, badge_ms=rechecked.badge_ms,
                    )
                    self.insert(lane, moved, now, expires, received=0)
            self.trim(recipient_of(rechecked))

    def remove(self, entry: Entry, now: float) -> None:
        """With those that it covers. The recipient's next one goes behind other recipients'."""
        with self.db:
            self.db.executemany(
                "DELETE FROM notifications WHERE id = ?", [(n,) for n in [entry.id, *entry.covers]]
            )
            self.db.execute(
                "UPDATE recipients SET due = ?, failures = 0 WHERE recipient = ?",
                (now, entry.recipient),
            )

    def discard(self, entry: Entry, now: float) -> None:
        """Removes an obsolete one alone: an older one of its conversation may still be due."""
        with self.db:
            self.db.execute("DELETE FROM notifications WHERE id = ?", (entry.id,))
            self.db.execute(
                "UPDATE recipients SET due = ? WHERE recipient = ?", (now, entry.recipient)
            )

    def postpone(self, entry: Entry, due: float) -> None:
        with self.db:
            self.db.execute(
                "UPDATE recipients SET due = ?, failures = failures + 1 WHERE recipient = ?",
                (due, entry.recipient),
            )

    def unregister(self, entry: Entry, now: float) -> None:
        with self.db:
            # A registration that came during the request may have revived the token.
            self.db.execute(
                """DELETE FROM notifications WHERE recipient = :recipient AND NOT EXISTS (
                    SELECT 1 FROM owners WHERE recipient = :recipient AND registered_ms > :ms
                )""",
                {"recipient": entry.recipient, "ms": entry.notification.registered_ms},
            )
            # Without the time of registration, the record would bar a later registration too.
            if entry.notification.registered_ms != 0:
                self.db.execute(
                    "REPLACE INTO unregistered VALUES (?, ?)",
                    (registration_of(entry.notification), now + UNREGISTERED_KEEP_S),
                )

    def is_unregistered(self, notification: Notification) -> bool:
        query = "SELECT 1 FROM unregistered WHERE recipient = ?"
        return self.db.execute(query, (registration_of(notification),)).fetchone() is not None

    def expire(self, now: float) -> int:
        """Returns how many notifications it dropped."""
        with self.db:
            self.db.execute("DELETE FROM unregistered WHERE expires <= ?", (now,))
            self.db.execute(
                """DELETE FROM owners WHERE recipient IN (
                    SELECT recipient FROM owners WHERE expires <= ? LIMIT ?
                )""",
                (now, EXPIRED_AT_ONCE),
            )
            return self.db.execute(
                """DELETE FROM notifications WHERE id IN (
                    SELECT id FROM notifications WHERE expires <= ? LIMIT ?
                )""",
                (now, EXPIRED_AT_ONCE),
            ).rowcount

    def size(self) -> int:
        return int(self.db.execute("SELECT count(*) FROM notifications").fetchone()[0])
