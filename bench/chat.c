#include "bench/chat.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/random.h"
#include "bench/ledger.h"
#include "bench/population.h"
#include "bench/push.h"
#include "bench/report.h"
#include "cli/progress.h"
#include "tools/common/flight.h"

#define NAME_BYTES 128
#define HISTORY_BEGIN_MS UINT64_C(1700000000000)
#define INBOX_ROWS 20u
/* Conversations that are prepared at once: enough to fill the nodes' commit batches. */
#define LANES 256u
/* Keeps all lanes together within the nodes' memory for requests. */
#define IMPORT_BYTES 16384u

static const struct {
    const char *name;
    uint32_t percent;
} kinds[CHAT_MIX] = {
    [CHAT_SEND] = {"send", 40},   [CHAT_NEWEST] = {"newest", 20}, [CHAT_OLDER] = {"older", 5},
    [CHAT_INBOX] = {"inbox", 15}, [CHAT_MARK] = {"mark", 20},
};

bool chat_kind_parse(const char *name, enum chat_kind *out_kind)
{
    for (enum chat_kind kind = CHAT_SEND; kind < CHAT_MIX; kind++) {
        if (strcmp(name, kinds[kind].name) == 0) {
            *out_kind = kind;
            return true;
        }
    }
    return false;
}

static enum chat_kind kind_draw(struct workload *workload)
{
    uint32_t choice = workload_below(workload, 100);
    enum chat_kind kind = CHAT_SEND;
    while (choice >= kinds[kind].percent) {
        choice -= kinds[kind].percent;
        kind++;
        COLUMBA_ASSERT(kind < CHAT_MIX);
    }
    return kind;
}

struct name {
    char text[NAME_BYTES];
};

static struct name conversation_name(const struct workload *workload, uint32_t conversation)
{
    COLUMBA_ASSERT(conversation < workload->conversations);
    struct name name;
    snprintf(name.text, sizeof(name.text), "%s-%u", workload->prefix, conversation);
    return name;
}

static struct name member_name(const struct workload *workload, uint32_t conversation,
                               uint32_t member)
{
    COLUMBA_ASSERT(member < population_members(conversation));
    const uint32_t user = population_user(workload->conversations, conversation, member);
    struct name name;
    snprintf(name.text, sizeof(name.text), "%s-%u-%u", workload->prefix, user / 2, user % 2);
    return name;
}

static uint64_t history_ms(uint32_t index)
{
    return HISTORY_BEGIN_MS + UINT64_C(1000) * (index + 1);
}

/* `out_entry` may be NULL. */
static struct columba_future *send_as(struct workload *workload, uint32_t conversation,
                                      uint32_t member, struct ledger_entry *out_entry)
{
    static uint8_t body[COLUMBA_BODY_MAX_BYTES];
    const struct name name = conversation_name(workload, conversation);
    const struct name sender = member_name(workload, conversation, member);
    const uint64_t sent_us = load_now_us();
    memcpy(body, workload_body(workload), workload->body_bytes);
    memcpy(body, &sent_us, sizeof(sent_us)); /* push.c times the delivery from it */
    const struct columba_message_send send = {
        .from = sender.text, .to = name.text, .body = body, .body_bytes = workload->body_bytes};
    if (out_entry != NULL) {
        *out_entry = ledger_entry_of(&send);
    }
    return columba_send(workload->client, &send, NULL);
}

/* ---- preparing ---- */

struct preparation {
    struct flight flight;
    struct workload *workload;
    uint32_t begun;
    bool has_failed;
};

/* Creates a conversation, imports its history and sends the message that fills its members'
 * inboxes, all while the nodes still have it cached. Then it takes the next conversation. */
struct lane {
    struct preparation *preparation;
    uint32_t conversation;
    uint32_t imported;
    bool has_conversation;
};

static struct columba_future *create(const struct workload *workload, uint32_t conversation)
{
    struct name names[POPULATION_MEMBERS_MAX];
    const char *members[POPULATION_MEMBERS_MAX];
    const struct name name = conversation_name(workload, conversation);
    const uint32_t count = population_members(conversation);
    COLUMBA_ASSERT(count <= POPULATION_MEMBERS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        names[i] = member_name(workload, conversation, i);
        members[i] = names[i].text;
    }
    const struct columba_conversation_new wanted = {.name = name.text,
                                                    .members = members,
                                                    .member_count = count,
                                                    .created_at_ms = HISTORY_BEGIN_MS,
                                                    .may_join = true};
    return columba_conversation_create(workload->client, &wanted, NULL);
}

static struct columba_future *import_next(struct lane *lane, uint32_t history)
{
    COLUMBA_ASSERT(history <= POPULATION_HISTORY_MAX);
    struct workload *workload = lane->preparation->workload;
    struct columba_import_message rows[POPULATION_HISTORY_MAX];
    const struct name name = conversation_name(workload, lane->conversation);
    const struct name sender = member_name(workload, lane->conversation, 0);
    size_t count = 0;
    while (lane->imported < history && count * workload->body_bytes < IMPORT_BYTES) {
        const uint64_t at_ms = history_ms(lane->imported);
        rows[count] =
            (struct columba_import_message){.id = columba_message_id_make(at_ms, 1, sender.text),
                                            .from = sender.text,
                                            .body = workload_body(workload),
                                            .body_bytes = workload->body_bytes,
                                            .created_at_ms = at_ms};
        count++;
        lane->imported++;
    }
    return columba_history_import(workload->client, name.text, rows, count, NULL);
}

static struct columba_future *lane_call(struct lane *lane)
{
    struct preparation *preparation = lane->preparation;
    struct workload *workload = preparation->workload;
    if (!lane->has_conversation) {
        lane->conversation = preparation->begun;
        lane->imported = 0;
        lane->has_conversation = true;
        preparation->begun++;
        progress_set(preparation->begun);
        return create(workload, lane->conversation);
    }
    const uint32_t history = population_history(workload->conversations, lane->conversation);
    if (lane->imported < history) {
        return import_next(lane, history);
    }
    lane->has_conversation = false;
    return send_as(workload, lane->conversation, 0, NULL);
}

/* `finished` is NULL before the lane's first call. */
static void lane_advance(struct flight *flight, struct columba_future *finished, void *job)
{
    struct lane *lane = job;
    struct preparation *preparation = lane->preparation;
    const struct workload *workload = preparation->workload;
    if (preparation->has_failed) {
        return;
    }
    if (finished && columba_future_code(finished) != COLUMBA_ERROR_OK) {
        tool_say_error(workload->tool, "preparing", columba_future_error(finished));
        preparation->has_failed = true;
        return;
    }
    if (!lane->has_conversation && preparation->begun == workload->conversations) {
        return;
    }
    if (!flight_submit(flight, lane_call(lane), 0, lane_advance, lane)) {
        tool_say(workload->tool, "out of memory");
        preparation->has_failed = true;
    }
}

bool chat_prepare(struct workload *workload)
{
    struct preparation preparation = {.flight = {.client = workload->client}, .workload = workload};
    struct lane lanes[LANES];
    progress_begin("conversations", workload->conversations);
    for (uint32_t i = 0; i < LANES; i++) {
        lanes[i] = (struct lane){.preparation = &preparation};
        lane_advance(&preparation.flight, NULL, &lanes[i]);
    }
    flight_wait_for_all(&preparation.flight);
    progress_end();
    return !preparation.has_failed;
}

/* ---- the load ---- */

struct chat {
    struct load load;
    struct push push;
    enum chat_kind kind;
    uint64_t deliveries_due;
    FILE *ledger;                /* NULL: none is kept */
    struct ledger_entry sends[]; /* in flight, by slot */
};

static uint32_t listeners_in(const struct push *push, uint32_t conversation)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < population_members(conversation); i++) {
        const uint32_t user = population_user(push->workload->conversations, conversation, i);
        count += user % 2 == 1 && user / 2 < push->device_count;
    }
    return count;
}

static struct columba_future *read_page(const struct workload *workload, uint32_t conversation,
                                        uint32_t member, const struct columba_id *before)
{
    const struct name name = conversation_name(workload, conversation);
    const struct name reader = member_name(workload, conversation, member);
    const struct columba_history_read read = {.conversation = name.text,
                                              .reader = reader.text,
                                              .before = before,
                                              .limit = workload->page_rows};
    return columba_history(workload->client, &read, NULL);
}

static struct columba_future *read_older_page(struct workload *workload)
{
    const uint32_t conversation =
        workload_below(workload, workload->conversations / POPULATION_LONG_ONE_IN);
    const uint32_t history = population_history(workload->conversations, conversation);
    COLUMBA_ASSERT(history >= POPULATION_LONG_MESSAGES);
    const uint32_t end = history - workload_below(workload, history - POPULATION_LONG_MESSAGES + 1);
    const struct name sender = member_name(workload, conversation, 0);
    const struct columba_id before = columba_message_id_make(history_ms(end), 1, sender.text);
    return read_page(workload, conversation, 0, &before);
}

static struct columba_future *issue(struct load *load, void *context, uint64_t number,
                                    uint32_t *out_kind)
{
    (void)number;
    struct chat *chat = context;
    struct workload *workload = chat->push.workload;
    const double uniform = (double)(random_split(&workload->random) >> 32) / 0x1p32;
    const uint32_t conversation = population_active(workload->conversations, uniform);
    const uint32_t member = workload_below(workload, population_members(conversation));
    const enum chat_kind kind = chat->kind == CHAT_MIX ? kind_draw(workload) : chat->kind;
    *out_kind = kind == CHAT_SEND ? WORKLOAD_SEND : WORKLOAD_READ;
    if (kind == CHAT_SEND) {
        chat->deliveries_due += listeners_in(&chat->push, conversation);
        return send_as(workload, conversation, member,
                       chat->ledger ? &chat->sends[load_slot(load)] : NULL);
    }
    if (kind == CHAT_NEWEST) {
        return read_page(workload, conversation, member, NULL);
    }
    if (kind == CHAT_OLDER) {
        return read_older_page(workload);
    }
    const struct name user = member_name(workload, conversation, member);
    if (kind == CHAT_INBOX) {
        const struct columba_inbox_read read = {
            .user = user.text, .limit = INBOX_ROWS, .with_previews = true};
        return columba_inbox(load->client, &read, NULL);
    }
    const struct name name = conversation_name(workload, conversation);
    return columba_mark_read(load->client, user.text, name.text, NULL, NULL);
}

static bool is_empty(const struct columba_future *future)
{
    const struct columba_history_page *page = columba_future_history(future);
    const struct columba_inbox_page *inbox = columba_future_inbox(future);
    return (page && page->count == 0) || (inbox && inbox->count == 0);
}

static bool run(struct chat *chat, struct tool *tool)
{
    if (!push_begin(&chat->push)) {
        return false;
    }
    chat->deliveries_due = chat->push.came;
    if (!load_run(&chat->load)) {
        return false;
    }
    /* A send that failed may never be delivered, so the count holds only without failures. */
    const bool is_count_known = chat->load.total == chat->load.issued;
    const uint64_t missing = is_count_known ? push_await(&chat->push, chat->deliveries_due) : 0;
    if (missing > 0) {
        tool_say(tool, "%" PRIu64 " acknowledged messages were never delivered", missing);
    }
    struct report report = report_of_load(tool->command, &chat->load);
    report.errors += missing;
    report.delivered_p99_us = (double)histogram_quantile(&chat->push.latencies, 0.99);
    report_print(&report, &chat->load, tool->is_json);
    tool->has_printed = true;
    return report.errors == 0;
}

static void send_record(void *context, uint32_t slot, const struct columba_future *future)
{
    struct chat *chat = context;
    COLUMBA_ASSERT(slot < chat->load.options.in_flight_max);
    if (chat->load.ops[slot].kind == WORKLOAD_SEND) {
        chat->sends[slot].message = columba_future_message(future);
        ledger_append(chat->ledger, &chat->sends[slot]);
    }
}

static bool run_with_ledger(struct chat *chat, struct tool *tool, const char *path)
{
    chat->ledger = fopen(path, "ae");
    if (chat->ledger == NULL) {
        tool_say(tool, "cannot write %s: %s", path, strerror(errno));
        return false;
    }
    chat->load.succeeded = send_record;
    const bool is_good = run(chat, tool);
    chat->load.succeeded = NULL;
    const bool has_failed = ferror(chat->ledger) != 0;
    if (fclose(chat->ledger) != 0 || has_failed) {
        tool_say(tool, "%s is incomplete: check the space on its disk", path);
        return false;
    }
    return is_good;
}

bool chat_measure(struct workload *workload, const struct load_options *options, uint32_t devices,
                  enum chat_kind kind, const char *ledger)
{
    COLUMBA_ASSERT(workload->conversations >= POPULATION_LONG_ONE_IN);
    COLUMBA_ASSERT(devices <= workload->conversations);
    struct chat *chat = calloc(1, sizeof(*chat) + options->in_flight_max * sizeof(*chat->sends));
    if (!chat) {
        tool_say(workload->tool, "out of memory");
        return false;
    }
    chat->kind = kind;
    chat->push = (struct push){.workload = workload, .load = &chat->load, .device_count = devices};
    chat->load = (struct load){.client = workload->client,
                               .others = &chat->push.clients,
                               .options = *options,
                               .issue = issue,
                               .is_empty = is_empty,
                               .context = chat,
                               .program = workload->tool->program,
                               .label = workload->tool->command};
    const bool is_good =
        ledger ? run_with_ledger(chat, workload->tool, ledger) : run(chat, workload->tool);
    push_clear(&chat->push);
    load_clear(&chat->load);
    free(chat);
    return is_good;
}
