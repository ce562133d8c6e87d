#include "client/store/queue/waiting.h"

#include <stdlib.h>

#include "base/assert.h"

/* The head of a conversation's queue. If the user cancels it, the rest has not been tried. */
struct waiting {
    struct waiting *next;
    struct id conversation;
    uint64_t message; /* 0: it is a change */
    uint64_t change;
};

void waiting_note(const struct sender *sender, enum columba_error_code code)
{
    struct columba_store *store = sender->store;
    struct waiting **link = &store->waiting;
    while (*link != NULL && !id_equal(&(*link)->conversation, &sender->conversation)) {
        link = &(*link)->next;
    }
    struct waiting *known = *link;
    if (known != NULL) {
        *link = known->next;
        free(known);
    }
    /* A device that is still catching up gets the same error, and waits for nobody else. */
    if (code != COLUMBA_ERROR_STALE_MEMBERS || !store->follower.is_complete) {
        return;
    }
    struct waiting *waiting = malloc(sizeof(*waiting));
    if (waiting != NULL) { /* else the next attempt notes it */
        *waiting = (struct waiting){.next = store->waiting,
                                    .conversation = sender->conversation,
                                    .message = sender->change.number == 0 ? sender->number : 0,
                                    .change = sender->change.number};
        COLUMBA_ASSERT(waiting->message != 0 || waiting->change != 0);
        store->waiting = waiting;
    }
}

uint32_t waiting_count(struct columba_store *store)
{
    uint64_t count = 0;
    for (const struct waiting *each = store->waiting; each != NULL; each = each->next) {
        sqlite3_stmt *row = database_ask(
            &store->database,
            "SELECT (SELECT count(*) FROM message WHERE conversation = ?1 AND state IN (1, 2))"
            " + (SELECT count(*) FROM change WHERE conversation = ?1 AND state IN (1, 2))"
            " WHERE EXISTS (SELECT 1 FROM message WHERE number = ?2 AND state = 2)"
            " OR EXISTS (SELECT 1 FROM change WHERE number = ?3 AND state = 2)",
            VALUES(of_id(&each->conversation), of_number(each->message), of_number(each->change)));
        count += database_row(&store->database, row) ? column_number(row, 0) : 0;
        database_enough(row);
    }
    return (uint32_t)count;
}

void waiting_clear(struct columba_store *store)
{
    while (store->waiting != NULL) {
        struct waiting *first = store->waiting;
        store->waiting = first->next;
        free(first);
    }
}
