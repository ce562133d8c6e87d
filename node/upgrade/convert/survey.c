/*
 * Everything that can be decided from the old data alone, before the first write.
 *
 * The import calls cannot set unread counts, so messages that somebody has not read are sent again
 * under their ids (`resent`), and the new cluster counts them. A member who joined after such a
 * message must not count it, and is added only after it was sent (`member.joins_after`).
 */
#include <inttypes.h>

#include "node/upgrade/convert/convert.h"

static void conversations_and_members_name(struct convert *convert)
{
    /* NAME is column 2 of a conversation and column 1 of a member. */
    sqlite3_stmt *names = scratch_query(convert->scratch,
                                        "SELECT kind = 1, cell(row, iif(kind = 1, 2, 1)) AS name"
                                        " FROM stored WHERE kind < 3 AND name IS NOT NULL",
                                        "");
    while (scratch_next(names)) {
        name_add(convert, sqlite3_column_int(names, 0) != 0 ? NAME_CONVERSATION : NAME_USER,
                 scratch_bytes(names, 1));
    }
}

static void messages_try(struct convert *convert)
{
    struct old_message message;
    char first[512] = "";
    uint64_t unreadable = 0;
    uint64_t too_late = 0;
    sqlite3_stmt *rows = scratch_query(
        convert->scratch, "SELECT conversation, id, cell(row, 1) FROM stored WHERE kind = 3", "");
    while (scratch_next(rows)) {
        struct id conversation = scratch_id(rows, 0);
        struct id id = scratch_id(rows, 1);
        const char *problem =
            message_open(convert, &conversation, &id, scratch_bytes(rows, 2), &message);
        if (problem == NULL) {
            struct id sender = name_add(convert, NAME_USER, message.content.sender);
            scratch_next(scratch_query(convert->scratch, "INSERT INTO message VALUES(?, ?, ?)",
                                       "ddd", &conversation, &id, &sender));
            too_late += message.content.created_at_ms > (uint64_t)COLUMBA_TIME_MAX_MS;
        } else if (unreadable++ == 0) {
            char text[COLUMBA_ID_TEXT_BYTES];
            id_to_text(&id, text);
            snprintf(first, sizeof(first), "%s: %s", text, problem);
        }
    }
    if (unreadable > 0) {
        convert_loss(convert, "%" PRIu64 " messages cannot be read; the first is %s", unreadable,
                     first);
    }
    if (too_late > 0) {
        convert_say("%" PRIu64 " messages have a created_at after the year 9999; they get the time "
                    "of their id instead",
                    too_late);
    }
}

static void nameless_drop(struct convert *convert, const char *what, const char *sql)
{
    scratch_run(convert->scratch, sql);
    int64_t count = sqlite3_changes64(convert->scratch);
    if (count > 0) {
        convert_loss(convert,
                     "%" PRId64 " %s belong to a conversation or user whose name no node has",
                     count, what);
    }
}

#define NO_CONVERSATION "conversation NOT IN (SELECT id FROM name WHERE kind = 2)"
#define NO_USER(column) column " NOT IN (SELECT id FROM name WHERE kind = 1)"

static const char plan[] =
    /* The old cluster would have finished these fan-outs after its next start. */
    "CREATE VIEW undelivered AS SELECT conversation, stored.id AS user, message, sender"
    "  FROM outbox CROSS JOIN stored USING(conversation) WHERE kind = 2 AND EXISTS"
    "  (SELECT 1 FROM message AS m WHERE m.conversation = outbox.conversation"
    "   AND m.id = outbox.message);"
    "INSERT INTO inbox SELECT conversation, user, message, x'' FROM undelivered WHERE true"
    "  ON CONFLICT DO UPDATE SET last = max(last, excluded.last);"
    "INSERT OR IGNORE INTO unread SELECT conversation, user, message FROM undelivered"
    "  WHERE user <> sender;"

    "DELETE FROM unread WHERE NOT EXISTS (SELECT 1 FROM inbox JOIN message USING(conversation)"
    "  WHERE conversation = unread.conversation AND user = unread.user AND id = unread.message"
    "  AND id > marker);"
    "CREATE TABLE resent(conversation, id, sender, PRIMARY KEY(conversation, id)) WITHOUT ROWID;"
    "INSERT OR IGNORE INTO resent SELECT conversation, id, sender"
    "  FROM unread JOIN message USING(conversation) WHERE id = unread.message;"
    "CREATE INDEX resent_by_sender ON resent(conversation, sender, id);"

    /* After the newest resent message that the member has neither read nor received nor sent. */
    "CREATE TABLE member(conversation, joins_after, user,"
    "  PRIMARY KEY(conversation, joins_after, user)) WITHOUT ROWID;"
    "INSERT INTO member SELECT s.conversation, ifnull(("
    "  SELECT max(id) FROM resent WHERE conversation = s.conversation"
    "    AND id > ifnull((SELECT marker FROM inbox"
    "                     WHERE conversation = s.conversation AND user = s.id), x'')"
    "    AND id < min(ifnull((SELECT min(message) FROM unread"
    "                         WHERE conversation = s.conversation AND user = s.id), x'ff'),"
    "                 ifnull((SELECT min(id) FROM resent"
    "                         WHERE conversation = s.conversation AND sender = s.id), x'ff'))"
    "  ), x''), s.id FROM stored AS s WHERE kind = 2;";

void survey(struct convert *convert)
{
    conversations_and_members_name(convert);
    messages_try(convert);
    nameless_drop(convert, "messages", "DELETE FROM message WHERE " NO_CONVERSATION);
    nameless_drop(convert, "members",
                  "DELETE FROM stored WHERE kind = 2 AND (" NO_CONVERSATION
                  " OR " NO_USER("id") ")");
    nameless_drop(convert, "inbox entries",
                  "DELETE FROM inbox WHERE " NO_CONVERSATION " OR " NO_USER("user"));
    names_choose(convert);
    scratch_run(convert->scratch, plan);
}

static void id_line_write(FILE *out, const char *kind, const struct id *old,
                          const struct columba_id *new, const char *name)
{
    char old_text[COLUMBA_ID_TEXT_BYTES];
    char new_text[COLUMBA_ID_TEXT_BYTES];
    id_to_text(old, old_text);
    columba_id_to_text(new, new_text);
    fprintf(out, "%s\t%s\t%s\t%s\n", kind, old_text, new_text, name);
}

void id_map_write(struct convert *convert, FILE *out)
{
    sqlite3_stmt *names = scratch_query(convert->scratch, "SELECT kind, id, new FROM name", "");
    while (scratch_next(names)) {
        bool is_user = sqlite3_column_int(names, 0) == NAME_USER;
        const char *name = scratch_text(names, 2);
        struct id old = scratch_id(names, 1);
        struct columba_id new = is_user ? columba_user_id(name) : columba_conversation_id(name);
        id_line_write(out, is_user ? "user" : "conversation", &old, &new, name);
    }
    sqlite3_stmt *messages = scratch_query(convert->scratch,
                                           "SELECT message.id, u.new, c.new FROM message"
                                           " JOIN name AS u ON u.kind = 1 AND u.id = sender"
                                           " JOIN name AS c ON c.kind = 2 AND c.id = conversation",
                                           "");
    while (scratch_next(messages)) {
        struct id old = scratch_id(messages, 0);
        struct columba_id new = message_id_new(&old, scratch_text(messages, 1));
        id_line_write(out, "message", &old, &new, scratch_text(messages, 2));
    }
}
