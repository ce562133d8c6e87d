/*
 * DEVICES_READ: the devices that are linked to a user, and then those that have only a push token.
 * PRESENCE_READ: is one of them there?
 *
 * A user is online who was heard within DEVICE_AWAY_MS and has not said goodbye since. The devices'
 * rows tell that, or their sessions if the rows are old (coordinator/sync/presence.h).
 */
#include "base/assert.h"
#include "node/core/coordinator/members/contact.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/sync/presence.h"
#include "node/core/coordinator/read/read_page.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/suspension.h"
#include "node/core/request/begin.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "proto/device_keys.h"

/* Unlinked devices keep their rows, so the linked ones may be on any page. */
struct listing {
    struct presence presence; /* first, for presence_refresh */
    struct id user;
    enum table table;  /* that is being read */
    bool is_continued; /* behind `after` */
    struct id after;
    struct id caller;
    struct id watcher; /* the user who asks for another's presence; zero: none */
    bool caller_is_unlinked;
    bool user_is_erased;
    uint64_t unlinked_ms; /* the latest */
    enum message_type answer;
    uint32_t capacity;
    bool more; /* than an answer takes */
};

/* Who has gone without a word is there until too much time has passed. False: no memory. */
static bool device_take(const struct core *core, struct op *op, const struct packed_row *packed)
{
    struct listing *listing = op->request;
    struct device_row row;
    id_from_slice(packed->clustering, &listing->after);
    if (!device_row_show(packed, &row)) {
        return true;
    }
    listing->user_is_erased |= row_marks_erased_user(row.device.bytes, packed->row);
    if (row.unlinked_ms > listing->unlinked_ms) {
        listing->unlinked_ms = row.unlinked_ms;
    }
    if (!device_is_linked(&row)) {
        listing->caller_is_unlinked |= row.unlinked_ms != 0 && !id_is_zero(&listing->caller) &&
                                       id_equal(&row.device, &listing->caller);
        return true;
    }
    if (listing->presence.count == PAGE_MAX_ROWS) {
        listing->more = true;
        return true;
    }
    struct message_device *device = presence_add(core, &listing->presence, &row);
    return op_keep(op, row.name, &device->name);
}

/* False: no memory. */
static bool token_take(struct op *op, const struct packed_row *packed)
{
    struct listing *listing = op->request;
    struct device_token token;
    id_from_slice(packed->clustering, &listing->after);
    if (!device_token_find(packed->row, &token)) {
        return true;
    }
    for (uint32_t i = 0; i < listing->presence.count; i++) {
        if (id_equal(&listing->presence.devices[i].device, &listing->after)) {
            return true;
        }
    }
    if (listing->presence.count == PAGE_MAX_ROWS) {
        listing->more = true;
        return true;
    }
    COLUMBA_ASSERT(listing->presence.count < listing->capacity);
    struct message_device *device = &listing->presence.devices[listing->presence.count++];
    *device = (struct message_device){.device = listing->after};
    return op_keep(op, token.device, &device->name);
}

/* For the page that was read. False: no memory. */
static bool devices_reserve(struct op *op)
{
    struct listing *listing = op->request;
    const uint32_t wanted = listing->presence.count + op->read->row_count;
    const uint32_t most = op->read->more || wanted > PAGE_MAX_ROWS ? PAGE_MAX_ROWS : wanted;
    if (listing->presence.devices != NULL && most <= listing->capacity) {
        return true;
    }
    struct message_device *devices = op_allocate(op, most * sizeof(*devices));
    if (devices == NULL) {
        return false;
    }
    if (listing->presence.devices != NULL) {
        memcpy(devices, listing->presence.devices, listing->presence.count * sizeof(*devices));
    }
    listing->presence.devices = devices;
    listing->capacity = most;
    return true;
}

/* False: no memory. */
static bool page_take(const struct core *core, struct op *op)
{
    struct packed_reader reader;
    struct packed_row row;
    bool is_taken = devices_reserve(op);
    packed_reader_init(&reader, op->read->packed);
    while (is_taken && packed_reader_next(&reader, &row)) {
        is_taken = row.table == TABLE_DEVICE ? token_take(op, &row) : device_take(core, op, &row);
    }
    return is_taken;
}

static struct message_presence presence_of(const struct listing *listing)
{
    struct message_presence presence = {.seen_ms = 0};
    for (uint32_t i = 0; i < listing->presence.count; i++) {
        const struct message_device *device = &listing->presence.devices[i];
        presence.is_online = presence.is_online || device->is_online;
        presence.seen_ms = device->seen_ms > presence.seen_ms ? device->seen_ms : presence.seen_ms;
    }
    return presence;
}

static void listing_reply(struct core *core, struct op *op)
{
    const struct listing *listing = op->request;
    struct message *message = effects_message(&core->effects, listing->answer);
    if (message == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    if (listing->answer == MESSAGE_PRESENCE) {
        message->presence = presence_of(listing);
    } else {
        message->devices = (struct message_devices){.rows = listing->presence.devices,
                                                    .row_count = listing->presence.count,
                                                    .more = listing->more,
                                                    .unlinked_ms = listing->unlinked_ms};
    }
    op_reply(core, op, message);
    op_end(core, op);
}

/* Presence needs no tokens, and neither does the check of a caller. */
static bool lacks_tokens(const struct listing *listing)
{
    return listing->table == TABLE_POSITION && listing->answer == MESSAGE_DEVICES &&
           id_is_zero(&listing->caller) && !listing->more;
}

static void page_ask(struct core *core, struct op *op);

static void page_read(struct core *core, struct op *op)
{
    struct listing *listing = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (!page_take(core, op)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    } else if (listing->caller_is_unlinked) {
        op_refuse(core, op, ERR_UNLINKED, NULL);
    } else if (!id_is_zero(&listing->caller) && listing->user_is_erased) {
        op_refuse(core, op, ERR_NOT_ALLOWED, USER_ERASED_TEXT);
    } else if (!id_is_zero(&listing->caller) && suspension_is_set(read_first_row(op))) {
        op_refuse(core, op, ERR_SUSPENDED, NULL);
    } else if (op->read->more &&
               (!listing->more || id_compare(&listing->after, &listing->caller) < 0)) {
        listing->is_continued = true;
        page_ask(core, op);
    } else if (lacks_tokens(listing)) {
        listing->table = TABLE_DEVICE;
        listing->is_continued = false;
        page_ask(core, op);
    } else if (id_is_zero(&listing->caller)) {
        presence_refresh(core, op, &listing->user, listing_reply);
    } else {
        listing_reply(core, op);
    }
}

static void page_ask(struct core *core, struct op *op)
{
    const struct listing *listing = op->request;
    uint8_t begin[ID_BYTES + 1] = {0}; /* with the zero: the first key behind an id */
    struct message_read query = {
        .table = listing->table, .limit_rows = PAGE_MAX_ROWS, .limit_bytes = PAGE_MAX_BYTES};
    if (listing->is_continued) {
        memcpy(begin, listing->after.bytes, ID_BYTES);
        query.begin = slice_of(begin, sizeof(begin));
    }
    struct partition partition = partition_user(&core->cluster, &listing->user);
    read_page_start(core, op, &partition, &query,
                    cluster_device_level(&core->cluster, &listing->user), page_read);
}

static void profile_known(struct core *core, struct op *op)
{
    struct cell hides;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    const bool is_hidden = row_find(read_first_row(op), COLUMN_USER_HIDES_PRESENCE, &hides) &&
                           hides.value.data[0] != 0;
    (is_hidden ? listing_reply : page_ask)(core, op);
}

/* To a blocked user the other looks like somebody who was never seen. */
static void contact_known(struct core *core, struct op *op)
{
    const struct listing *listing = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (contact_found_block(op, &listing->watcher)) {
        listing_reply(core, op);
    } else {
        read_user_row(core, op, &listing->user, TABLE_USER, NULL,
                      cluster_device_level(&core->cluster, &listing->user), profile_known);
    }
}

static void listing_begin(struct core *core, const struct event *event, struct listing listing)
{
    struct op *op = request_begin(core, event, 0, sizeof(struct listing));
    if (op == NULL) {
        return;
    }
    listing.table = TABLE_POSITION;
    *(struct listing *)op->request = listing;
    if (id_is_zero(&listing.watcher) || id_equal(&listing.watcher, &listing.user)) {
        page_ask(core, op);
    } else {
        contact_read(core, op, &listing.user, &listing.watcher,
                     cluster_device_level(&core->cluster, &listing.user), contact_known);
    }
}

void request_devices_read(struct core *core, const struct event *event)
{
    const struct message_devices_read *read = &event->request.message->devices_read;
    listing_begin(
        core, event,
        (struct listing){.user = read->user, .caller = read->caller, .answer = MESSAGE_DEVICES});
}

void request_presence_read(struct core *core, const struct event *event)
{
    listing_begin(core, event,
                  (struct listing){.user = event->request.message->presence_read.user,
                                   .watcher = event->request.user,
                                   .answer = MESSAGE_PRESENCE});
}
