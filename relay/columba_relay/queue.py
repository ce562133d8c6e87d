"""The notifications that no service has accepted yet, and the tokens that one has rejected.

A recipient is one registration of one token. Its notifications leave in order, so that the last
badge is the newest. A lane is one server of one service.
"""

import dataclasses
import hashlib
import json
import sqlite3
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from .service import Notification

FORMAT = 1
SCHEMA = f"""
BEGIN;
CREATE TABLE recipients (
    recipient BLOB PRIMARY KEY, lane TEXT NOT NULL, due REAL NOT NULL, failures INTEGER NOT NULL
) WITHOUT ROWID;
CREATE INDEX recipients_by_due ON recipients (lane, due);
CREATE TABLE notifications (
    id INTEGER PRIMARY KEY AUTOINCREMENT, recipient BLOB NOT NULL, message TEXT NOT NULL,
    expires REAL NOT NULL, line TEXT NOT NULL, UNIQUE (recipient, message)
);
CREATE INDEX notifications_in_order ON notifications (recipient, id);
CREATE INDEX notifications_by_expiry ON notifications (expires);
CREATE TRIGGER last_notification AFTER DELETE ON notifications
WHEN NOT EXISTS (SELECT 1 FROM notifications WHERE recipient = old.recipient)
BEGIN DELETE FROM recipients WHERE recipient = old.recipient; END;
CREATE TABLE unregistered (recipient BLOB PRIMARY KEY, expires REAL NOT NULL) WITHOUT ROWID;
CREATE INDEX unregistered_by_expiry ON unregistered (expires);
PRAGMA user_version = {FORMAT};
COMMIT;
"""
# Bounds what a token that never works can store. No phone shows as many.
PER_RECIPIENT_MAX = 1000
# The nodes learn of a dead token at its next notification, which may be long in coming.
UNREGISTERED_KEEP_S = 90 * 24 * 3600
# Of one sweep, so that it does not stall the relay.
EXPIRED_AT_ONCE = 2000


@dataclass(frozen=True)
class Entry:
    """The oldest notification of a recipient."""

    id: int
    recipient: bytes
    failures: int
    expires: float
    notification: Notification


def recipient_of(notification: Notification) -> bytes:
    name = [notification.keyspace, notification.user, notification.device, notification.token,
            notification.registered_ms]
    return hashlib.sha256(json.dumps(name).encode()).digest()[:16]


class Queue:
    def __init__(self, path: Path) -> None:
        self.db = sqlite3.connect(path, timeout=0)
        # The lock keeps a second relay from sending the same notifications.
        self.db.execute("PRAGMA locking_mode = EXCLUSIVE")
        self.db.execute("PRAGMA journal_mode = WAL")
        self.db.execute("PRAGMA secure_delete = ON")
        (version,) = self.db.execute("PRAGMA user_version").fetchone()
        if version == 0:
            self.db.executescript(SCHEMA)
        elif version != FORMAT:
            raise sqlite3.DatabaseError(f"it has format {version}, from a newer relay")
        # A lost result only repeats a notification, so only `add` waits for the disk.
        self.db.execute("PRAGMA synchronous = NORMAL")

    def close(self) -> None:
        self.db.close()

    def add(self, batch: Iterable[tuple[str, Notification]], now: float, expires: float) -> int:
        """Stores pairs of lane and notification durably. Returns how many old ones it dropped."""
        dropped = 0
        self.db.execute("PRAGMA synchronous = FULL")
        try:
            with self.db:
                for lane, notification in batch:
                    dropped += self.insert(lane, notification, now, expires)
        finally:
            self.db.execute("PRAGMA synchronous = NORMAL")
        return dropped

    def insert(self, lane: str, notification: Notification, now: float, expires: float) -> int:
        recipient = recipient_of(notification)
        self.db.execute(
            "INSERT OR IGNORE INTO recipients VALUES (?, ?, ?, 0)", (recipient, lane, now)
        )
        self.db.execute(
            "INSERT OR IGNORE INTO notifications VALUES (NULL, ?, ?, ?, ?)",
            (recipient, f"{notification.conversation} {notification.message}", expires,
             json.dumps(dataclasses.asdict(notification))),
        )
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

    def oldest(self, recipient: bytes) -> Entry:
        number, failures, expires, line = self.db.execute(
            """SELECT id, failures, expires, line FROM notifications JOIN recipients
            USING (recipient) WHERE recipient = ? ORDER BY id LIMIT 1""",
            (recipient,),
        ).fetchone()
        return Entry(number, recipient, failures, expires, Notification(**json.loads(line)))

    def remove(self, entry: Entry, now: float) -> None:
        """The recipient's next notification goes behind those of other recipients."""
        with self.db:
            self.db.execute("DELETE FROM notifications WHERE id = ?", (entry.id,))
            self.db.execute(
                "UPDATE recipients SET due = ?, failures = 0 WHERE recipient = ?",
                (now, entry.recipient),
            )

    def postpone(self, entry: Entry, due: float) -> None:
        with self.db:
            self.db.execute(
                "UPDATE recipients SET due = ?, failures = failures + 1 WHERE recipient = ?",
                (due, entry.recipient),
            )

    def unregister(self, entry: Entry, now: float) -> None:
        with self.db:
            self.db.execute("DELETE FROM notifications WHERE recipient = ?", (entry.recipient,))
            # Without the time of registration, the record would bar a later registration too.
            if entry.notification.registered_ms != 0:
                self.db.execute(
                    "REPLACE INTO unregistered VALUES (?, ?)",
                    (entry.recipient, now + UNREGISTERED_KEEP_S),
                )

    def is_unregistered(self, notification: Notification) -> bool:
        query = "SELECT 1 FROM unregistered WHERE recipient = ?"
        return self.db.execute(query, (recipient_of(notification),)).fetchone() is not None

    def expire(self, now: float) -> int:
        """Returns how many notifications it dropped."""
        with self.db:
            self.db.execute("DELETE FROM unregistered WHERE expires <= ?", (now,))
            return self.db.execute(
                """DELETE FROM notifications WHERE id IN (
                    SELECT id FROM notifications WHERE expires <= ? LIMIT ?
                )""",
                (now, EXPIRED_AT_ONCE),
            ).rowcount

    def size(self) -> int:
        return int(self.db.execute("SELECT count(*) FROM notifications").fetchone()[0])
