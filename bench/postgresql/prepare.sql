-- The population of bench/population.h. A member's row is also that member's inbox entry.
BEGIN;
CREATE SEQUENCE message_ids START 1000;
CREATE TABLE messages (conversation bigint, id bigint, sender bigint, body text);
-- Free space in each page lets an update leave the indexes alone.
CREATE TABLE members (conversation bigint, member bigint, newest bigint, marker bigint, unread int)
    WITH (fillfactor = 85);

CREATE TEMPORARY VIEW conversations AS
SELECT c,
       CASE WHEN c % 10 = 9 THEN 300 / (3 + (c / 10 * 37 + 50) % 98) ELSE 2 END AS size,
       300::bigint * :conversations / (1000 * c + :conversations) AS history
FROM generate_series(0::bigint, :conversations - 1) c
-- In a real table, the busy conversations are not neighbours.
ORDER BY hashint8(c);

INSERT INTO messages
SELECT c, generate_series(0, history), 2 * c, :'body' FROM conversations;

INSERT INTO members
SELECT c, (2 * c + m * CASE WHEN m < 2 THEN 1 ELSE 2 * :conversations / 101 END)
              % (2 * :conversations),
       history, 0, least(m, 1)
FROM (SELECT c, history, generate_series(0, size - 1) AS m FROM conversations) memberships;

ALTER TABLE messages ADD PRIMARY KEY (conversation, id);
ALTER TABLE members ADD PRIMARY KEY (conversation, member);
CREATE INDEX ON members (member);
COMMIT;
VACUUM (FREEZE, ANALYZE);
