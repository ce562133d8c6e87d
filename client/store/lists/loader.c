#include "client/store/internal.h"

#define PAGE_ROWS 50u
/* Of a list that lacks many: each page is one transaction, during which nothing else happens. */
#define PAGE_ROWS_MAX 300u

static uint32_t page_rows(const struct want *want)
{
    uint32_t rows = want->rows > PAGE_ROWS ? want->rows : PAGE_ROWS;
    return rows < PAGE_ROWS_MAX ? rows : PAGE_ROWS_MAX;
}

/* The page reaches from where it was asked for to where the next one begins, or to that end of the
 * conversation. What comes later comes as news. */
static void span_of_page(struct loader *loader, const struct message_history *page)
{
    struct id low = loader->want.from, high = loader->want.before;
    if (page->more && id_is_zero(&low)) {
        low = page->next;
    } else if (page->more) {
        high = page->next;
    }
    if (id_is_zero(&high)) {
        high = span_end;
    }
    span_add(&loader->retry.store->database, &loader->want.conversation, &low, &high);
}

/* Its pages leave messages out, so they close no hole. */
static bool is_filtered(const struct want *want)
{
    return want->only_pinned || !id_is_zero(&want->thread);
}

static void pins_keep(struct loader *loader, const struct message_history *page)
{
    if (id_is_zero(&loader->want.before)) {
        loader->pin_count = 0;
    }
    for (uint32_t i = 0; i < page->row_count && loader->pin_count < COLUMBA_PINS_MAX; i++) {
        const struct id *id = &page->rows[i].message;
        const struct id *last = loader->pin_count > 0 ? &loader->pins[loader->pin_count - 1] : NULL;
        /* Whatever a node answers, a list shows a message once. */
        if (!post_is_waiting(id) && (last == NULL || id_compare(id, last) < 0)) {
            loader->pins[loader->pin_count++] = *id;
        }
    }
}

/* Reactions, columns and pins have no version. Where an event has brought them since the page was
 * requested, the file's stay. */
static struct message_history_row row_update(struct loader *loader,
                                             const struct message_history_row *row,
                                             struct arena *arena)
{
    struct columba_store *store = loader->retry.store;
    const struct race_change change = {
        .kind = RACE_HISTORY, .conversation = loader->want.conversation, .message = row->message};
    struct message_history_row updated = *row, stored;
    struct post post;
    if (row->is_deleted || !race_has(&loader->race, &change, &row->message)) {
        return updated;
    }
    if (!post_find(store, &change.conversation, &row->message, &post)) {
        return updated;
    }
    if (post_row(store, &post, arena, &stored)) {
        updated.marks = stored.marks;
        updated.totals = stored.totals;
        updated.pinned_by = stored.pinned_by;
    }
    return updated;
}

/* What this device sent before its first session comes with no page of one. */
static void row_keep(struct loader *loader, const struct message_history_row *row,
                     struct arena *arena)
{
    struct columba_store *store = loader->retry.store;
    const struct id *conversation = &loader->want.conversation;
    struct message_history_row own;
    post_put(store, conversation, row, ROW_OF_NODES);
    if (store->secure != NULL && secure_own_row(store->secure, conversation, row, arena, &own)) {
        post_put(store, conversation, &own, ROW_OPENED);
    }
}

/* The conversation's row keeps whether it is encrypted, also for a later run that leaves plain ones
 * so. The inbox may not have told of it yet. */
static bool needs_conversation(const struct columba_store *store,
                               const struct message_history *page)
{
    for (uint32_t i = 0; i < page->row_count; i++) {
        if (store->leaves_plain || secrecy_of(&page->rows[i], false) == SECRECY_ENCRYPTED) {
            return true;
        }
    }
    return false;
}

static enum columba_error page_keep(struct loader *loader, const struct message_history *page,
                                    struct arena *arena)
{
    struct columba_store *store = loader->retry.store;
    struct database *database = &store->database;
    database_begin(database, DATABASE_WRITE);
    if (loader->want.name != NULL && needs_conversation(store, page)) {
        conversation_know(database, &loader->want.conversation, loader->want.name);
    }
    for (uint32_t i = 0; i < page->row_count && database->error == COLUMBA_OK; i++) {
        const struct message_history_row row = row_update(loader, &page->rows[i], arena);
        row_keep(loader, &row, arena);
    }
    if (!is_filtered(&loader->want)) {
        span_of_page(loader, page);
    }
    conversation_touch(database, &loader->want.conversation);
    return database_end(database);
}

/* Inside the answer: its rows go when this returns. */
static void page_read(struct part *part, const struct message *answer)
{
    struct loader *loader = part->future->state;
    if (!call_part_ok(part)) {
        return;
    }
    if (loader->race.is_lost) { /* the list still lacks it, and asks again */
        future_done(part->future);
        return;
    }
    struct columba_store *store = loader->retry.store;
    if (page_keep(loader, &answer->history, &part->future->arena) != COLUMBA_OK) {
        future_refuse(part->future, store->database.error, "%s", store->database.text);
        return;
    }
    if (loader->want.only_pinned) {
        pins_keep(loader, &answer->history);
    }
    if (is_filtered(&loader->want)) {
        loader->fetched_from = answer->history.more ? answer->history.next : (struct id){{0}};
    }
    future_done(part->future);
}

static void page_over(struct columba_future *future, void *user)
{
    struct loader *loader = user;
    struct columba_store *store = loader->retry.store;
    const struct columba_error_info error = future->error;
    bool is_gone = future->client == NULL;
    loader->reading = NULL;
    columba_future_destroy(future);
    if (is_gone) {
        return;
    }
    const bool is_over = loader->finished != NULL && loader->finished(loader, &error);
    if (error.code != COLUMBA_ERROR_OK && !is_over) {
        retry_later(&loader->retry);
        store_changed(store); /* the list is not loading any more */
        return;
    }
    loader->retry.failures = 0;
    store_changed(store);
}

static void loader_go(struct loader *loader)
{
    if (follower_defers(&loader->retry)) {
        return;
    }
    struct columba_store *store = loader->retry.store;
    struct columba_future *future = call_begin(store->client, NULL, page_read);
    if (future == NULL) {
        retry_later(&loader->retry);
        return;
    }
    struct part *part = &future->first;
    const bool is_upward = !id_is_zero(&loader->want.from);
    const struct id after = is_upward ? call_id_beside(loader->want.from, -1) : (struct id){{0}};
    future->state = loader;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message =
        (struct message){.type = MESSAGE_HISTORY_READ,
                         .history_read = {.conversation = loader->want.conversation,
                                          .before = loader->want.before,
                                          .after = after,
                                          .oldest_first = is_upward,
                                          .only_pinned = loader->want.only_pinned,
                                          .replies_to = loader->want.thread,
                                          .limit = page_rows(&loader->want),
                                          .reader = store->user_id,
                                          .consistency = COLUMBA_CONSISTENCY_QUORUM}};
    race_begin(&loader->race, &store->races, &loader->want.conversation);
    call_route(part, PARTITION_CONVERSATION, &loader->want.conversation);
    call_submit(future, part);
    loader->reading = call_end(future);
    columba_future_set_callback(future, page_over, loader);
}

static void loader_again(struct retry *retry)
{
    loader_go(container_of(retry, struct loader, retry));
}

void loader_init(struct loader *loader, struct columba_store *store)
{
    *loader = (struct loader){.fetched_from = span_end};
    retry_init(&loader->retry, store, loader_again);
}

/* Another hole than the one that waits for its next try takes its place: somebody scrolls. */
void loader_wants(struct loader *loader, const struct want *want)
{
    const struct columba_store *store = loader->retry.store;
    bool is_same = id_equal(&loader->want.before, &want->before) &&
                   id_equal(&loader->want.from, &want->from) &&
                   id_equal(&loader->want.conversation, &want->conversation);
    bool is_waiting = !list_is_empty(&loader->retry.alarm.link) && is_same;
    /* What comes while the page is read has to come as news. */
    if (store->is_read_only || store->follower.cursor_bytes == 0 || loader->reading != NULL ||
        is_waiting) {
        return;
    }
    alarm_clear(&loader->retry.alarm);
    loader->want = *want;
    loader_go(loader);
}

void loader_restart(struct loader *loader)
{
    loader->fetched_from = span_end;
    if (is_filtered(&loader->want)) {
        columba_future_destroy(loader->reading);
        loader->reading = NULL;
        alarm_clear(&loader->retry.alarm);
    }
}

void loader_end(struct loader *loader)
{
    columba_future_destroy(loader->reading);
    alarm_clear(&loader->retry.alarm);
    list_remove(&loader->retry.link);
    race_end(&loader->race);
}
