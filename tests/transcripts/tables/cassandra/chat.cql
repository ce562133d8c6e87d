-- The data of the exports in this folder. import_state.t has the commands that wrote them.
CREATE KEYSPACE chat WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE chat;

CREATE TABLE messages (conversation_id text, message_id timeuuid, sender_id text, recipient_id text,
    message_type text, content text, media_url text, is_encrypted boolean, status text, created_at timestamp,
    PRIMARY KEY (conversation_id, message_id)) WITH CLUSTERING ORDER BY (message_id DESC);
CREATE TABLE user_inbox (user_id text, last_message_time timestamp, conversation_id text, last_message text, unread_count int,
    PRIMARY KEY (user_id, last_message_time, conversation_id)) WITH CLUSTERING ORDER BY (last_message_time DESC, conversation_id ASC);
CREATE TABLE logins (user_id text, year int, device text, seq int, at timestamp, note text, tags set<text>, secret blob,
    PRIMARY KEY ((user_id, year), device, seq));

INSERT INTO messages (conversation_id, message_id, sender_id, recipient_id, message_type, content, is_encrypted, status, created_at)
    VALUES ('pair', d92bfba0-1ffd-11ef-8000-000000000001, 'ann', 'bob', 'text', 'Hello', false, 'read', '2024-06-01 10:01:00.250+0000');
INSERT INTO messages (conversation_id, message_id, sender_id, recipient_id, message_type, content, is_encrypted, status, created_at)
    VALUES ('pair', fcef41a0-1ffd-11ef-8000-000000000002, 'bob', 'ann', 'text', 'Hi', false, 'read', '2024-06-01 10:02:00.250+0000');
INSERT INTO messages (conversation_id, message_id, sender_id, recipient_id, message_type, content, is_encrypted, status, created_at)
    VALUES ('pair', 20b287a0-1ffe-11ef-8000-000000000003, 'ann', 'bob', 'text', 'Say "when", please', false, 'delivered', '2024-06-01 10:03:00.250+0000');
INSERT INTO messages (conversation_id, message_id, sender_id, recipient_id, message_type, content, is_encrypted, status, created_at)
    VALUES ('pair', 4475cda0-1ffe-11ef-8000-000000000004, 'ann', 'bob', 'text', 'Two
lines', false, 'sent', '2024-06-01 10:04:00.250+0000');
INSERT INTO messages (conversation_id, message_id, sender_id, recipient_id, message_type, content, is_encrypted, status, created_at)
    VALUES ('pair', 683913a0-1ffe-11ef-8000-000000000005, 'ann', 'bob', 'text', 'C:\new', false, 'sent', '2024-06-01 10:05:00.250+0000');
INSERT INTO messages (conversation_id, message_id, sender_id, recipient_id, message_type, content, is_encrypted, status, created_at)
    VALUES ('done', 8bfc59a0-1ffe-11ef-8000-000000000006, 'ann', 'cy', 'text', 'Lunch?', false, 'read', '2024-06-01 10:06:00.250+0000');
INSERT INTO messages (conversation_id, message_id, sender_id, recipient_id, message_type, content, is_encrypted, status, created_at)
    VALUES ('done', afbf9fa0-1ffe-11ef-8000-000000000007, 'cy', 'ann', 'text', 'Grüße', false, 'read', '2024-06-01 10:07:00.250+0000');
INSERT INTO messages (conversation_id, message_id, sender_id, recipient_id, message_type, content, is_encrypted, status, created_at)
    VALUES ('team', d382e5a0-1ffe-11ef-8000-000000000008, 'ann', null, 'text', 'Agenda', false, 'read', '2024-06-01 10:08:00.250+0000');
INSERT INTO messages (conversation_id, message_id, sender_id, recipient_id, message_type, content, is_encrypted, status, created_at)
    VALUES ('team', f7462ba0-1ffe-11ef-8000-000000000009, 'bob', null, 'text', 'Minutes', false, 'read', '2024-06-01 10:09:00.250+0000');
INSERT INTO messages (conversation_id, message_id, sender_id, recipient_id, message_type, content, is_encrypted, status, created_at)
    VALUES ('team', 1b0971a0-1fff-11ef-8000-00000000000a, 'cy', null, 'text', 'Slides', false, 'delivered', '2024-06-01 10:10:00.250+0000');
INSERT INTO messages (conversation_id, message_id, sender_id, recipient_id, message_type, content, is_encrypted, status, created_at)
    VALUES ('team', 3eccb7a0-1fff-11ef-8000-00000000000b, 'ann', null, 'text', 'Thanks', false, 'sent', '2024-06-01 10:11:00.250+0000');

-- The time is in the key, so an application that does not delete the previous row leaves it behind, as Bob's of 10:03.
INSERT INTO user_inbox (user_id, last_message_time, conversation_id, last_message, unread_count) VALUES ('ann', '2024-06-01 10:05:00.250+0000', 'pair', 'C:\new', 0);
INSERT INTO user_inbox (user_id, last_message_time, conversation_id, last_message, unread_count) VALUES ('bob', '2024-06-01 10:05:00.250+0000', 'pair', 'C:\new', 3);
INSERT INTO user_inbox (user_id, last_message_time, conversation_id, last_message, unread_count) VALUES ('bob', '2024-06-01 10:03:00.250+0000', 'pair', 'Say "when", please', 1);
INSERT INTO user_inbox (user_id, last_message_time, conversation_id, last_message, unread_count) VALUES ('ann', '2024-06-01 10:07:00.250+0000', 'done', 'Grüße', 0);
INSERT INTO user_inbox (user_id, last_message_time, conversation_id, last_message, unread_count) VALUES ('cy', '2024-06-01 10:07:00.250+0000', 'done', 'Grüße', 0);
INSERT INTO user_inbox (user_id, last_message_time, conversation_id, last_message, unread_count) VALUES ('ann', '2024-06-01 10:11:00.250+0000', 'team', 'Thanks', 0);
INSERT INTO user_inbox (user_id, last_message_time, conversation_id, last_message, unread_count) VALUES ('bob', '2024-06-01 10:11:00.250+0000', 'team', 'Thanks', 1);
INSERT INTO user_inbox (user_id, last_message_time, conversation_id, last_message, unread_count) VALUES ('cy', '2024-06-01 10:11:00.250+0000', 'team', 'Thanks', 2);
INSERT INTO user_inbox (user_id, last_message_time, conversation_id, last_message, unread_count) VALUES ('dee', '2024-06-01 10:11:00.250+0000', 'team', 'Thanks', 4);

INSERT INTO logins (user_id, year, device, seq, at, note, tags, secret) VALUES ('ann', 2024, 'phone', 1, '2024-06-01 10:01:00.250+0000', 'Say "hi", C:\new', {'home', 'wifi'}, 0xcafe);
INSERT INTO logins (user_id, year, device, seq, at, note) VALUES ('ann', 2024, 'phone', 2, '2024-06-01 10:02:00.250+0000', 'Two
lines');
INSERT INTO logins (user_id, year, device, seq, note) VALUES ('ann', 2024, 'a|b', 1, 'NULL');
INSERT INTO logins (user_id, year, device, seq, note) VALUES ('bob', 2023, 'web', 1, '');
INSERT INTO logins (user_id, year, device, seq) VALUES ('bob', 2024, 'web', 1);
