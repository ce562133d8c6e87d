#include "bench/workload.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/random.h"
#include "cli/printable.h"
#include "cli/progress.h"
#include "tools/common/flight.h"

#define POOL_BYTES (1u << 20)
#define NAME_BYTES 128
#define MEMBERS_MAX 1000u
#define PREPARE_CALLS_MAX 256u
#define PREPARE_BYTES_MAX (8u << 20)
/* An import call takes this many bodies of any size. */
#define IMPORT_ROWS_MAX 10u
/* The messages to be read were written from this moment on, a second apart. */
#define HISTORY_BEGIN_MS UINT64_C(1700000000000)

uint32_t workload_below(struct workload *workload, uint32_t bound)
{
    return (uint32_t)((random_split(&workload->random) >> 32) * bound >> 32);
}

const uint8_t *workload_body(struct workload *workload)
{
    return workload->pool + workload_below(workload, POOL_BYTES - workload->body_bytes);
}

static void conversation_name(const struct workload *workload, uint32_t number, char *out_name)
{
    snprintf(out_name, NAME_BYTES, "%s-%u", workload->prefix, number);
}

static void member_name(const struct workload *workload, uint32_t conversation, uint32_t member,
                        char *out_name)
{
    snprintf(out_name, NAME_BYTES, "%s-%u-%u", workload->prefix, conversation, member);
}

static void reader_name(const struct workload *workload, char *out_name)
{
    snprintf(out_name, NAME_BYTES, "%s-reader", workload->prefix);
}

static struct columba_future *send_in(struct workload *workload, uint32_t conversation,
                                      uint32_t member)
{
    char name[NAME_BYTES];
    char sender[NAME_BYTES];
    conversation_name(workload, conversation, name);
    member_name(workload, conversation, member, sender);
    return columba_send(workload->client,
                        &(struct columba_message_send){.from = sender,
                                                       .to = name,
                                                       .body = workload_body(workload),
                                                       .body_bytes = workload->body_bytes},
                        NULL);
}

bool workload_init(struct workload *workload)
{
    workload->pool = malloc(POOL_BYTES);
    if (!workload->pool) {
        tool_say(workload->tool, "out of memory");
        return false;
    }
    for (size_t i = 0; i < POOL_BYTES; i += sizeof(uint64_t)) {
        uint64_t random = random_split(&workload->random);
        memcpy(workload->pool + i, &random, sizeof(random));
    }
    return true;
}

void workload_clear(struct workload *workload)
{
    free(workload->pool);
}

/* --- preparing ---------------------------------------------------------------------------------
 */

struct preparation {
    struct flight flight;
    const struct workload *workload;
    uint64_t done;
    uint64_t failed;
};

static void prepared(struct flight *flight, struct columba_future *future, void *user)
{
    struct preparation *preparation = user;
    (void)flight;
    if (columba_future_code(future) != COLUMBA_ERROR_OK && preparation->failed++ == 0) {
        tool_say_error(preparation->workload->tool, "preparing", columba_future_error(future));
    }
    progress_set(++preparation->done);
}

static bool prepare_step(struct preparation *preparation, struct columba_future *future,
                         size_t bytes)
{
    if (!flight_submit(&preparation->flight, future, bytes, prepared, preparation)) {
        tool_say(preparation->workload->tool, "out of memory");
        return false;
    }
    flight_wait_for_room(&preparation->flight);
    return preparation->failed == 0;
}

static struct columba_future *create(const struct workload *workload, uint32_t number)
{
    static char names[MEMBERS_MAX + 1][NAME_BYTES];
    static const char *members[MEMBERS_MAX + 1];
    char name[NAME_BYTES];
    conversation_name(workload, number, name);
    for (uint32_t i = 0; i < workload->members; i++) {
        member_name(workload, number, i, names[i]);
        members[i] = names[i];
    }
    reader_name(workload, names[workload->members]);
    members[workload->members] = names[workload->members];
    return columba_conversation_create(
        workload->client,
        &(struct columba_conversation_new){.name = name,
                                           .may_join = true,
                                           .members = members,
                                           .member_count =
                                               workload->members + (workload->has_reader ? 1 : 0)},
        NULL);
}

/* Messages `first` … of one conversation, the same ones each time. */
static struct columba_future *import_rows(struct workload *workload, uint32_t number,
                                          uint32_t first, uint32_t count)
{
    struct columba_import_message rows[IMPORT_ROWS_MAX];
    char name[NAME_BYTES];
    char sender[NAME_BYTES];
    conversation_name(workload, number, name);
    member_name(workload, number, 0, sender);
    for (uint32_t i = 0; i < count; i++) {
        uint64_t at_ms = HISTORY_BEGIN_MS + (uint64_t)(first + i) * 1000u;
        /* Bodies that overlap would compress. */
        size_t cut = ((size_t)number * 977u + first + i) * (workload->body_bytes + 1u);
        rows[i] = (struct columba_import_message){.id = columba_message_id_make(at_ms, 1, sender),
                                                  .from = sender,
                                                  .body = workload->pool +
                                                          cut % (POOL_BYTES - workload->body_bytes),
                                                  .body_bytes = workload->body_bytes,
                                                  .created_at_ms = at_ms};
    }
    return columba_history_import(workload->client, name, rows, count, NULL);
}

static bool prepare_messages(struct workload *workload, struct preparation *preparation)
{
    uint32_t calls = (workload->messages + IMPORT_ROWS_MAX - 1) / IMPORT_ROWS_MAX;
    bool is_good = true;
    preparation->done = 0;
    progress_begin("messages", (uint64_t)calls * workload->conversations);
    for (uint32_t i = 0; i < workload->conversations && is_good; i++) {
        for (uint32_t first = 0; first < workload->messages && is_good; first += IMPORT_ROWS_MAX) {
            uint32_t left = workload->messages - first;
            uint32_t count = left < IMPORT_ROWS_MAX ? left : IMPORT_ROWS_MAX;
            is_good = prepare_step(preparation, import_rows(workload, i, first, count),
                                   (size_t)count * workload->body_bytes);
        }
    }
    flight_wait_for_all(&preparation->flight);
    progress_end();
    return is_good && preparation->failed == 0;
}

static bool prepare_inbox(struct workload *workload, struct preparation *preparation)
{
    bool is_good = true;
    preparation->done = 0;
    progress_begin("messages", workload->conversations);
    for (uint32_t i = 0; i < workload->conversations && is_good; i++) {
        is_good = prepare_step(preparation, send_in(workload, i, 0), workload->body_bytes);
    }
    flight_wait_for_all(&preparation->flight);
    progress_end();
    return is_good && preparation->failed == 0;
}

bool workload_prepare(struct workload *workload, bool with_messages)
{
    struct preparation preparation = {.flight = {.client = workload->client,
                                                 .calls_max = PREPARE_CALLS_MAX,
                                                 .bytes_max = PREPARE_BYTES_MAX},
                                      .workload = workload};
    bool is_good = true;
    progress_begin("conversations", workload->conversations);
    for (uint32_t i = 0; i < workload->conversations && is_good; i++) {
        is_good = prepare_step(&preparation, create(workload, i), 0);
    }
    flight_wait_for_all(&preparation.flight);
    progress_end();
    is_good = is_good && preparation.failed == 0;
    if (!is_good || !with_messages) {
        return is_good;
    }
    return (workload->has_reader ? prepare_inbox : prepare_messages)(workload, &preparation);
}

/* --- load --------------------------------------------------------------------------------------
 */

struct columba_future *workload_send(struct load *load, void *context, uint64_t number,
                                     uint32_t *out_kind)
{
    struct workload *workload = context;
    (void)load;
    *out_kind = WORKLOAD_SEND;
    return send_in(workload, workload_below(workload, workload->conversations),
                   (uint32_t)(number % workload->members));
}

struct columba_future *workload_read(struct load *load, void *context, uint64_t number,
                                     uint32_t *out_kind)
{
    struct workload *workload = context;
    char name[NAME_BYTES];
    (void)load;
    (void)number;
    conversation_name(workload, workload_below(workload, workload->conversations), name);
    *out_kind = WORKLOAD_READ;
    return columba_history(
        workload->client,
        &(struct columba_history_read){.conversation = name, .limit = workload->page_rows}, NULL);
}

struct columba_future *workload_around(struct load *load, void *context, uint64_t number,
                                       uint32_t *out_kind)
{
    struct workload *workload = context;
    char name[NAME_BYTES];
    (void)load;
    (void)number;
    conversation_name(workload, workload_below(workload, workload->conversations), name);
    *out_kind = WORKLOAD_READ;
    uint64_t at_ms =
        HISTORY_BEGIN_MS + 1000u * (uint64_t)workload_below(workload, workload->messages);
    return columba_history(workload->client,
                           &(struct columba_history_read){
                               .conversation = name, .limit = workload->page_rows, .at_ms = at_ms},
                           NULL);
}

struct columba_future *workload_inbox(struct load *load, void *context, uint64_t number,
                                      uint32_t *out_kind)
{
    struct workload *workload = context;
    char reader[NAME_BYTES];
    (void)load;
    (void)number;
    reader_name(workload, reader);
    *out_kind = WORKLOAD_READ;
    return columba_inbox(workload->client,
                         &(struct columba_inbox_read){
                             .user = reader, .limit = workload->page_rows, .with_previews = true},
                         NULL);
}

struct columba_future *workload_mixed(struct load *load, void *context, uint64_t number,
                                      uint32_t *out_kind)
{
    struct workload *workload = context;
    bool is_read = workload_below(workload, 100) < workload->read_percent;
    return (is_read ? workload_read : workload_send)(load, context, number, out_kind);
}
