"""search_index.py FILE keeps a full-text index of all messages. With a QUERY, it searches it."""
import sqlite3
import sys
import time
from collections.abc import Iterable

import columba

db = sqlite3.connect(sys.argv[1], timeout=60)
SCHEMA = """
    PRAGMA journal_mode = WAL;
    CREATE TABLE IF NOT EXISTS progress (id INTEGER PRIMARY KEY, position);
    CREATE TABLE IF NOT EXISTS keys (id INTEGER PRIMARY KEY, key UNIQUE);
    CREATE VIRTUAL TABLE IF NOT EXISTS texts USING fts5(text, room UNINDEXED, expires UNINDEXED);
"""


def apply(records: Iterable[columba.Record], position: str) -> None:
    with db:  # one transaction: after a crash, the index and its position still agree
        for record in records:
            key, message = record.owner.bytes + record.key, record.message
            db.execute("INSERT OR IGNORE INTO keys (key) VALUES (?)", [key])
            (row,) = db.execute("SELECT id FROM keys WHERE key = ?", [key]).fetchone()
            db.execute("DELETE FROM texts WHERE rowid = ?", [row])
            if message and message.text:  # not if it is deleted, erased, expired or encrypted
                expires = message.expires_at.timestamp() if message.expires_at else float("inf")
                db.execute("INSERT INTO texts (rowid, text, room, expires) VALUES (?, ?, ?, ?)",
                           [row, message.text, message.conversation, expires])
        db.execute("REPLACE INTO progress VALUES (1, ?)", [position])


def follow(client: columba.Client) -> None:
    if not db.execute("SELECT 1 FROM progress").fetchone():
        start = client.change_position()  # before the scan, so that nothing falls in between
        db.execute("DELETE FROM texts")
        apply(client.scan_records(["message"]), start)
    (position,) = db.execute("SELECT position FROM progress").fetchone()
    for page in client.changes(position, ["message"], follow=True):
        apply(page.records, page.position)


if len(sys.argv) > 2:  # expiry is not a change, so the query checks it
    query = "SELECT room, text FROM texts(?) WHERE expires > ? ORDER BY rank"
    for room, text in db.execute(query, [sys.argv[2], time.time()]):
        print(f"{room}: {text}")
    sys.exit()
db.executescript(SCHEMA)
with columba.Client() as client:
    while True:
        try:
            follow(client)
        except columba.Error as error:
            if error.code != "POSITION_EXPIRED":
                raise
            db.execute("DELETE FROM progress")
