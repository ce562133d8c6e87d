-- One request of bench/chat.c, for pgbench. \gset fails unless there is exactly one row.
\set c int(:conversations / 1000.0 * (pow(1001, random(0, 999999999) / 1e9) - 1) - 0.499999)
\set m random(1, CASE WHEN :c % 10 = 9 THEN 300 / (3 + (:c / 10 * 37 + 50) % 98) ELSE 2 END) - 1
\set u (2 * :c + :m * CASE WHEN :m < 2 THEN 1 ELSE 2 * :conversations / 101 END) % (2 * :conversations)
\set choice random(0, 99)

\if :choice < 40
    WITH message AS (
        INSERT INTO messages
        SELECT conversation, nextval('message_ids'), member, :body FROM members
        WHERE conversation = :c AND member = :u RETURNING id
    ), inboxes AS (
        UPDATE members SET newest = greatest(newest, id), unread = unread + (member <> :u)::int
        FROM message WHERE conversation = :c
    )
    SELECT id FROM message \gset
\elif :choice < 60
    SELECT id, sender, body FROM messages
    WHERE conversation = :c AND EXISTS (SELECT FROM members WHERE conversation = :c AND member = :u)
    ORDER BY id DESC LIMIT 50;
\elif :choice < 65
    \set c random(0, :conversations / 200 - 1)
    \set u 2 * :c
    \set before random(50, 300 * :conversations / (1000 * :c + :conversations))
    SELECT id, sender, body FROM messages
    WHERE conversation = :c AND id < :before
        AND EXISTS (SELECT FROM members WHERE conversation = :c AND member = :u)
    ORDER BY id DESC LIMIT 50;
\elif :choice < 80
    SELECT inbox.*, sender, body
    FROM (SELECT * FROM members WHERE member = :u ORDER BY newest DESC LIMIT 20) inbox
    JOIN messages ON messages.conversation = inbox.conversation AND id = newest;
\else
    UPDATE members SET marker = newest, unread = 0
    WHERE conversation = :c AND member = :u RETURNING marker \gset
\endif
