/*
 * Loads the bundles of the table `bundle`, one part at a time:
 *
 *   read the part -> verify its authors -> load its messages from the nodes -> store -> remove it
 *
 * A copy is stored only beside the nodes' row of its message, and only once the store has caught
 * up. So it obeys every deletion, hiding and expiry, like a text that was decrypted here.
 */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "client/secure/handover.h"
#include "client/secure/job.h"
#include "client/secure/reports/proof.h"
#include "client/secure/resend/bundle.h"
#include "client/store/archive/opened.h"
#include "client/store/resend/resender.h"
#include "client/store/resend/sharing.h"
#include "client/store/resend/wanted.h"
#include "client/store/row.h"
#include "proto/content.h"

#define PAGE_ROWS ((uint32_t)300)

/* The part that is being loaded. */
struct delivery {
    uint64_t number; /* of the announcement */
    struct bundle_place place;
    uint8_t key[BUNDLE_KEY_BYTES];
    uint8_t sharer_key[ROSTER_KEY_BYTES];
    char sharer[COLUMBA_NAME_MAX_BYTES + 1];
    bool has_older;  /* another bundle is open */
    bool is_overdue; /* before it was asked for */
    struct bundle_part part;
    uint64_t pending; /* a bit for each verified copy that is still to be stored */
    struct arena arena;
};

static void delivery_drop(struct recipient *recipient)
{
    columba_future_destroy(recipient->asking);
    recipient->asking = nullptr;
    if (recipient->delivery != nullptr) {
        arena_clear(&recipient->delivery->arena);
        free(recipient->delivery);
        recipient->delivery = nullptr;
    }
}

/* The next bundle has its turn meanwhile. The pause comes when all have had theirs. */
static void delivery_defer(struct recipient *recipient)
{
    const bool is_oldest = recipient->delivery == nullptr || !recipient->delivery->has_older;
    if (recipient->delivery != nullptr) {
        recipient->turn = recipient->delivery->number - 1;
    }
    delivery_drop(recipient);
    if (!is_oldest) {
        alarm_set(recipient->retry.store->client, &recipient->retry.alarm, 0);
        return;
    }
    if (recipient->retry.failures == 0) {
        store_changed(recipient->retry.store); /* recipient_is_busy */
    }
    retry_later(&recipient->retry);
}

static void delivery_ask(struct recipient *recipient, struct columba_future *request,
                         columba_callback answered)
{
    columba_future_destroy(recipient->asking);
    recipient->asking = request;
    if (request == nullptr) {
        delivery_defer(recipient);
    } else {
        columba_future_set_callback(request, answered, recipient);
    }
}

static void delivery_end(struct recipient *recipient)
{
    delivery_drop(recipient);
    recipient->retry.failures = 0;
    recipient_resume(recipient->retry.store);
    store_changed(recipient->retry.store);
}

/* Inside a transaction. */
static void bundle_advance(struct recipient *recipient, bool is_last)
{
    struct columba_store *store = recipient->retry.store;
    const uint64_t until_ms = client_unix_ms(store->client->core) + BUNDLE_PATIENCE_MS;
    database_do(&store->database,
                "UPDATE bundle SET part = part + 1, until_ms = ?2 WHERE number = ?1",
                VALUES(of_number(recipient->delivery->number), of_number(is_last ? 0 : until_ms)));
}

/* A device that was linked after the announcement has no part, and lacks nothing. Nor does one
 * whose sharer has tried again. */
static void bundle_give_up(struct recipient *recipient, bool tells_user)
{
    struct columba_store *store = recipient->retry.store;
    database_begin(&store->database, DATABASE_WRITE);
    bundle_advance(recipient, true);
    sqlite3_stmt *later =
        database_ask(&store->database,
                     "SELECT 1 FROM bundle JOIN message USING (number) WHERE conversation = ?1"
                     " AND id > ?2",
                     VALUES(of_id(&recipient->delivery->place.conversation),
                            of_id(&recipient->delivery->place.announcement)));
    tells_user &= !database_row(&store->database, later);
    database_enough(later);
    if (database_end(&store->database) != COLUMBA_OK) {
        delivery_defer(recipient);
        return;
    }
    if (tells_user) {
        secure_notice_add(store->secure, recipient->delivery->sharer,
                          "has shared earlier messages, but not all of them have arrived: ask for "
                          "them again");
    }
    delivery_end(recipient);
}

/* ---- storing ---- */

static void part_removed(struct columba_future *future, void *user)
{
    if (future->client != nullptr) {
        delivery_end(user); /* a row that stays expires */
    }
}

static void part_remove(struct recipient *recipient)
{
    const struct columba_store *store = recipient->retry.store;
    const struct device *device = store->secure->device;
    const struct columba_row_write write = {.table = SHARING_RESENDS,
                                            .partition = device->credential,
                                            .partition_bytes = device->credential_size,
                                            .row = recipient->delivery->key,
                                            .row_bytes = BUNDLE_KEY_BYTES};
    delivery_ask(recipient, columba_row_delete(store->client, &write, nullptr), part_removed);
}

/* Inside a transaction. The sharer's word cannot lengthen a message's life, nor hide an edit. */
static void copy_store(struct columba_store *store, const struct id *conversation,
                       struct message_history_row copy)
{
    struct message_history_row stored;
    struct post post;
    if (!post_find(store, conversation, &copy.message, &post) ||
        !post_row(store, &post, &store->scratch, &stored) || stored.is_deleted ||
        secrecy_of(&stored, post.is_sealed) != SECRECY_ENCRYPTED) {
        return;
    }
    copy.edit_number = copy.edited.size > 0 ? copy.edit_number : 0;
    if (stored.edit_number > copy.edit_number && !post.is_sealed) {
        wanted_add(store, post.number, stored.edit_number);
    }
    opened_copy_put(store, conversation, &stored, copy, true);
}

/* Stores the copies whose stretch of the history is here, and loads the next stretch. */
static void copies_store(struct recipient *recipient)
{
    struct columba_store *store = recipient->retry.store;
    struct delivery *delivery = recipient->delivery;
    const struct id *conversation = &delivery->place.conversation;
    struct want want = {.conversation = *conversation, .rows = PAGE_ROWS};
    if (!store_is_caught_up(store)) {
        delivery_defer(recipient);
        return;
    }
    /* The part is removed from the nodes next. */
    database_begin(&store->database, DATABASE_MAKE_SURE);
    for (size_t i = 0; i < delivery->part.count && !want.is_there; i++) {
        const struct message_history_row *copy = &delivery->part.copies[i];
        struct id reach;
        if ((delivery->pending >> i & 1) == 0) {
            continue;
        }
        want.is_there = !span_reach(&store->database, conversation, &copy->message, &reach);
        if (want.is_there) {
            want.before = call_id_beside(copy->message, 1);
        } else {
            copy_store(store, conversation, *copy);
            delivery->pending &= ~(UINT64_C(1) << i);
        }
    }
    if (!want.is_there) {
        COLUMBA_ASSERT(delivery->pending == 0);
        bundle_advance(recipient, delivery->part.is_last);
    }
    conversation_touch(&store->database, conversation);
    if (database_end(&store->database) != COLUMBA_OK) {
        store_file_trouble(store);
        delivery_defer(recipient);
    } else if (want.is_there) {
        loader_wants(&recipient->loader, &want);
    } else {
        part_remove(recipient);
    }
}

static bool page_finished(struct loader *loader, const struct columba_error_info *error)
{
    struct recipient *recipient = container_of(loader, struct recipient, loader);
    if (error->code == COLUMBA_ERROR_OK) {
        copies_store(recipient);
    } else if (failure_passes(error)) {
        return false;
    } else {
        bundle_give_up(recipient, error->code != COLUMBA_ERROR_NOT_A_MEMBER);
    }
    return true;
}

static void part_verified(struct columba_future *future, void *user)
{
    struct recipient *recipient = user;
    if (future->client == nullptr) {
        return;
    }
    if (future->error.code == COLUMBA_ERROR_OK) {
        recipient->delivery->pending = future->stamp;
        copies_store(recipient);
    } else {
        delivery_defer(recipient);
    }
}

/* ---- reading ---- */

static void part_open(struct recipient *recipient, struct slice box)
{
    struct columba_secure *secure = recipient->retry.store->secure;
    struct delivery *delivery = recipient->delivery;
    uint8_t secret[RESEND_SECRET_BYTES];
    struct slice bytes;
    handover_secret(secure, secret);
    const enum columba_error error = mail_box_open(box, secret, &delivery->arena, &bytes);
    sodium_memzero(secret, sizeof(secret));
    if (error == ERR_NO_MEMORY) {
        delivery_defer(recipient);
    } else if (error != COLUMBA_OK ||
               memcmp(mail_box_sender(box), delivery->sharer_key, ROSTER_KEY_BYTES) != 0 ||
               !bundle_part_read(bytes, &delivery->place, &delivery->part)) {
        bundle_give_up(recipient, true);
    } else {
        delivery_ask(recipient, bundle_verify(secure, &delivery->place, bytes), part_verified);
    }
}

static void part_came(struct columba_future *future, void *user)
{
    struct recipient *recipient = user;
    if (future->client == nullptr) {
        return;
    }
    const struct columba_row_page *page = columba_future_rows(future);
    if (page != nullptr && page->row_count > 0) {
        part_open(recipient, column_of(&page->rows[0], MAILBOX_COLUMN));
    } else if (recipient->delivery->is_overdue && !failure_passes(&future->error)) {
        bundle_give_up(recipient, recipient->delivery->place.index > 0);
    } else {
        delivery_defer(recipient);
    }
}

/* Inside a transaction. False: no bundle is open. One whose announcement was deleted ends. */
static bool delivery_find(struct recipient *recipient, struct delivery *out)
{
    struct columba_store *store = recipient->retry.store;
    struct database *database = &store->database;
    struct message_history_row row;
    struct content content;
    struct post post;
    for (;;) {
        sqlite3_stmt *next =
            database_ask(database,
                         "SELECT number, part, until_ms, number > (SELECT min(number)"
                         " FROM bundle WHERE until_ms > 0) FROM bundle WHERE"
                         " until_ms > 0 ORDER BY number > ?1, number DESC LIMIT 1",
                         VALUES(of_number(recipient->turn)));
        if (!database_row(database, next)) {
            return false;
        }
        recipient->turn = out->number = column_number(next, 0);
        out->place.index = (uint32_t)column_number(next, 1);
        out->is_overdue = column_number(next, 2) < client_unix_ms(store->client->core);
        out->has_older = column_number(next, 3) != 0;
        database_enough(next);
        if (post_of_number(store, out->number, &post) &&
            post_row(store, &post, &store->scratch, &row) && proof_key(row.proof).size > 0 &&
            content_decode(row.content, &content) == COLUMBA_OK) {
            break;
        }
        bundle_advance(recipient, true);
    }
    out->place.conversation = post.conversation;
    out->place.announcement = post.id;
    bundle_key_write(&out->place, out->key);
    memcpy(out->sharer_key, proof_key(row.proof).data, ROSTER_KEY_BYTES);
    (void)snprintf(out->sharer, sizeof(out->sharer), "%.*s", (int)content.sender.size,
                   (const char *)content.sender.data);
    return true;
}

static void delivery_begin(struct retry *retry)
{
    struct recipient *recipient = container_of(retry, struct recipient, retry);
    struct columba_store *store = retry->store;
    if (recipient->delivery != nullptr || !store_is_caught_up(store)) {
        return;
    }
    struct delivery *delivery = recipient->delivery = calloc(1, sizeof(*delivery));
    if (delivery == nullptr) {
        retry_later(retry);
        return;
    }
    arena_init(&delivery->arena, memory_wiped(), STORE_ARENA_MAX_BYTES);
    database_begin(&store->database, DATABASE_WRITE);
    const bool is_found = delivery_find(recipient, delivery);
    if (database_end(&store->database) != COLUMBA_OK) {
        delivery_drop(recipient);
        retry_later(retry);
        return;
    }
    recipient->is_idle = !is_found;
    if (recipient->is_idle) {
        delivery_drop(recipient);
        return;
    }
    const struct device *device = store->secure->device;
    const struct columba_row_read read = {.table = SHARING_RESENDS,
                                          .partition = device->credential,
                                          .partition_bytes = device->credential_size,
                                          .row = delivery->key,
                                          .row_bytes = BUNDLE_KEY_BYTES};
    delivery_ask(recipient, columba_row_get(store->client, &read, nullptr), part_came);
}

bool recipient_is_busy(const struct columba_store *store)
{
    const struct recipient *recipient = &store->recipient;
    return !recipient->is_idle && recipient->retry.failures + recipient->loader.retry.failures == 0;
}

void recipient_resume(struct columba_store *store)
{
    struct recipient *recipient = &store->recipient;
    const bool backs_off =
        recipient->retry.failures > 0 && !list_is_empty(&recipient->retry.alarm.link);
    if (recipient->is_begun && !recipient->is_idle && recipient->delivery == nullptr &&
        !backs_off) {
        alarm_set(store->client, &recipient->retry.alarm, 0);
    }
}

void recipient_begin(struct columba_store *store)
{
    struct recipient *recipient = &store->recipient;
    *recipient = (struct recipient){.turn = INT64_MAX, .is_begun = store->secure != nullptr};
    retry_init(&recipient->retry, store, delivery_begin);
    loader_init(&recipient->loader, store);
    recipient->loader.finished = page_finished;
}

void recipient_end(struct columba_store *store)
{
    delivery_drop(&store->recipient);
    loader_end(&store->recipient.loader);
    alarm_clear(&store->recipient.retry.alarm);
    store->recipient.is_begun = false;
}
