#include "tests/sim/faults/late.h"

#include <stdlib.h>

#include "base/assert.h"
#include "proto/content.h"
#include "tests/sim/workload/actor.h"
#include "tests/sim/workload/caller.h"

#define NAME "latecomer"
#define MESSAGES_MAX 100u
#define ATTEMPTS 3u
#define AGE_MS 20000u
#define PAUSE_MEAN_US 20000u
#define IN_FLIGHT_PERMILLE 200u

struct attempt {
    struct late_sender *sender;
    struct id id;
    uint32_t move_after_ms;
};

struct late_sender {
    struct world *world;
    struct caller caller;
    struct random random;
    struct id user;
    struct id room;
    uint8_t count; /* of finished messages; also the body of the next one */
    struct id stored[MESSAGES_MAX];
    struct id forbidden; /* the id that the next one must not keep; zero: none */
    struct attempt attempts[ATTEMPTS];
    unsigned running;
};

static void later(struct late_sender *sender, void (*step)(void *, uint64_t), void *context)
{
    if (!sender->world->is_over) {
        schedule_after(&sender->world->schedule,
                       1 + random_exponential(&sender->random, PAUSE_MEAN_US), step, context, 0);
    }
}

static void ask(struct late_sender *sender, const struct message *request,
                void (*done)(void *, const struct message *), void *context)
{
    const uint16_t host = (uint16_t)random_under(&sender->random, sender->world->plan.node_count);
    caller_call(&sender->caller, host, request, CALL_TIMEOUT_US, done, context);
}

static void history_check(const struct late_sender *sender, const struct message_history *page)
{
    struct world *world = sender->world;
    unsigned found = 0;
    for (uint32_t i = 0; i < page->row_count; i++) {
        const struct message_history_row *row = &page->rows[i];
        struct content content;
        if (row->is_undecided) {
            return;
        }
        const bool is_text = content_decode(row->content, &content) == COLUMBA_OK &&
                             content.body.size == 1 && content.body.data[0] < sender->count;
        if (is_text && id_equal(&row->message, &sender->stored[content.body.data[0]])) {
            found++;
        } else if (is_text || !world->has_wild_clocks) {
            findings_add(&world->findings, "a late message shows under a second id");
        }
    }
    if (!page->more && found != sender->count) {
        findings_add(&world->findings, "%u of %u late messages are stored", found, sender->count);
    }
}

static void message_begin(void *context, uint64_t argument);

static void history_answered(void *context, const struct message *answer)
{
    if (answer != NULL && answer->type == MESSAGE_HISTORY) {
        history_check(context, &answer->history);
    }
    later(context, message_begin, context);
}

static void attempt_acknowledged(const struct attempt *attempt)
{
    struct late_sender *sender = attempt->sender;
    struct id *stored = &sender->stored[sender->count];
    if (!id_is_zero(stored) && !id_equal(stored, &attempt->id)) {
        findings_add(&sender->world->findings, "a late message is acknowledged with two ids");
    }
    if (id_equal(&attempt->id, &sender->forbidden) && !sender->world->has_wild_clocks) {
        findings_add(&sender->world->findings, "a late message is stored behind a newer one");
    }
    *stored = attempt->id;
    sender->running--;
    if (sender->running == 0) {
        const struct message request = {.type = MESSAGE_HISTORY_READ,
                                        .history_read = {.conversation = sender->room,
                                                         .limit = PAGE_MAX_ROWS,
                                                         .consistency = CONSISTENCY_QUORUM}};
        sender->count++;
        ask(sender, &request, history_answered, sender);
    }
}

static void attempt_send(void *context, uint64_t argument);

static void attempt_answered(void *context, const struct message *answer)
{
    struct attempt *attempt = context;
    struct late_sender *sender = attempt->sender;
    const enum columba_error error =
        answer != NULL && answer->type == MESSAGE_STATUS ? answer->status.error : ERR_TIMEOUT;
    if (error == COLUMBA_OK) {
        attempt_acknowledged(attempt);
    } else if (error == ERR_ID_CONFLICT) {
        findings_add(&sender->world->findings, "a late message conflicts with its own fence");
    } else if (error == ERR_TOO_LATE) {
        attempt->id = message_id_at(&attempt->id, answer->status.moved_to_ms, &sender->user);
        later(sender, attempt_send, attempt);
    } else if (error != ERR_CLOCK_AHEAD && error != ERR_MESSAGE_EXPIRED) {
        later(sender, attempt_send, attempt);
    }
}

static void attempt_send(void *context, uint64_t argument)
{
    (void)argument;
    struct attempt *attempt = context;
    struct late_sender *sender = attempt->sender;
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .sender = slice_of_text(NAME),
                                    .body = slice_of(&sender->count, 1)};
    uint8_t bytes[ACTOR_CONTENT_MAX_BYTES];
    content_encode(&content, bytes);
    const struct message request = {.type = MESSAGE_SEND,
                                    .send = {.conversation = sender->room,
                                             .message = attempt->id,
                                             .content = slice_of(bytes, content_size(&content)),
                                             .consistency = CONSISTENCY_QUORUM,
                                             .move_after_ms = attempt->move_after_ms}};
    ask(sender, &request, attempt_answered, attempt);
}

static void message_begin(void *context, uint64_t argument)
{
    (void)argument;
    struct late_sender *sender = context;
    if (sender->count == MESSAGES_MAX || sender->world->is_calm) {
        return;
    }
    /* Each is older than the first one. */
    const struct id id = message_id_make(UNIX_EPOCH_MS - AGE_MS - sender->count,
                                         random_next(&sender->random), &sender->user);
    bool must_move = sender->count > 0;
    sender->running = ATTEMPTS;
    for (unsigned i = 0; i < ATTEMPTS; i++) {
        const bool is_in_flight = random_chance(&sender->random, IN_FLIGHT_PERMILLE);
        must_move = must_move && !is_in_flight;
        sender->attempts[i] = (struct attempt){sender, id, is_in_flight ? SEND_FOLLOWS_MOVES : 1};
        later(sender, attempt_send, &sender->attempts[i]);
    }
    sender->forbidden = must_move ? id : (struct id){{0}};
}

static void room_create(void *context, uint64_t argument);

static void room_created(void *context, const struct message *answer)
{
    later(context, actor_outcome(answer) == OUTCOME_DONE ? message_begin : room_create, context);
}

static void room_create(void *context, uint64_t argument)
{
    (void)argument;
    const struct message_member member = {slice_of_text(NAME)};
    const struct message request = {.type = MESSAGE_CONVERSATION_CREATE,
                                    .conversation_create = {.name = member.name,
                                                            .members = &member,
                                                            .member_count = 1,
                                                            .consistency = CONSISTENCY_QUORUM}};
    ask(context, &request, room_created, context);
}

struct late_sender *late_sender_create(struct world *world, uint32_t endpoint)
{
    if (!world_has(world, EXTRA_LATE)) {
        return NULL;
    }
    struct late_sender *sender = malloc(sizeof(*sender));
    COLUMBA_ASSERT(sender != NULL);
    *sender = (struct late_sender){.world = world,
                                   .user = id_of_name(ID_USER, slice_of_text(NAME)),
                                   .room = id_of_name(ID_CONVERSATION, slice_of_text(NAME))};
    random_stream(&sender->random, world->options.seed, STREAM_LATE);
    caller_init(&sender->caller, world, endpoint, 0);
    later(sender, room_create, sender);
    return sender;
}

void late_sender_destroy(struct late_sender *sender)
{
    if (sender != NULL) {
        caller_clear(&sender->caller);
        free(sender);
    }
}
