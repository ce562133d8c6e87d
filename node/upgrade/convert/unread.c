/*
 * Unread counts come about in the new cluster by fan-out, which ends after a send is acknowledged.
 * So they are read back until they match: the conversion is complete only then.
 */
#include <inttypes.h>
#include <time.h>

#include "node/upgrade/convert/convert.h"

/* Several times takeover_delay, after which a replica finishes a fan-out that was cut short. */
#define PATIENCE_MS 60000
#define PAUSE_MS 100

static int64_t unread_now(struct columba_client *client, const char *user, const char *conversation)
{
    const struct columba_inbox_read read = {.user = user, .conversation = conversation};
    struct columba_future *future = call_wait(columba_inbox(client, &read, NULL), conversation);
    const struct columba_inbox_page *page = columba_future_inbox(future);
    int64_t unread = page->count > 0 ? page->entries[0].unread : 0;
    columba_future_destroy(future);
    return unread;
}

void unread_check(struct convert *convert)
{
    struct columba_client *client = convert->writers[0].client;
    int64_t patience_ms = PATIENCE_MS;
    uint64_t differing = 0;
    convert_say("checking unread counts");
    sqlite3_stmt *rows = scratch_query(
        convert->scratch,
        "SELECT u.new, c.new, (SELECT min(count(*), ?) FROM unread"
        "  WHERE conversation = member.conversation AND user = member.user) FROM member"
        " JOIN name AS u ON u.kind = 1 AND u.id = user"
        " JOIN name AS c ON c.kind = 2 AND c.id = conversation"
        " WHERE conversation IN (SELECT conversation FROM resent)",
        "i", (int)UNREAD_IDS_MAX);
    while (scratch_next(rows)) {
        const char *user = scratch_text(rows, 0);
        const char *conversation = scratch_text(rows, 1);
        int64_t expected = sqlite3_column_int64(rows, 2);
        int64_t found;
        while ((found = unread_now(client, user, conversation)) < expected && patience_ms > 0) {
            nanosleep(&(struct timespec){.tv_nsec = PAUSE_MS * 1000000L}, NULL);
            patience_ms -= PAUSE_MS;
        }
        if (found != expected) {
            convert_say("%s has %" PRId64 " unread messages in %s; the old cluster had %" PRId64,
                        user, found, conversation, expected);
            differing++;
        }
    }
    if (differing > 0) {
        convert_say("warning: %" PRIu64 " unread counts differ; each is right again once its user "
                    "marks the conversation as read",
                    differing);
    }
}
