"""The tables of queue.sqlite. A new file goes through all formats, like an old one."""

FORMAT = 2

FORMAT_1 = """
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
PRAGMA user_version = 1;
COMMIT;
"""

# In format 1 a recipient is one registration of a token, and in format 2 it is the token. So the
# transaction stays open, and Queue.migrate stores each notification again.
FORMAT_2 = """
BEGIN;
ALTER TABLE notifications ADD COLUMN received REAL;
CREATE TABLE owners (
    recipient BLOB PRIMARY KEY, owner TEXT NOT NULL, registered_ms INTEGER NOT NULL,
    badge INTEGER NOT NULL, badge_ms INTEGER NOT NULL, expires REAL NOT NULL
) WITHOUT ROWID;
CREATE INDEX owners_by_expiry ON owners (expires);
CREATE TABLE options (digest BLOB NOT NULL);
PRAGMA user_version = 2;
"""
