#include "tests/sim/workload/listener.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "tests/sim/workload/club.h"
#include "tests/sim/workload/pushes.h"

#define ASK_TIMEOUT_US (18u * MICROSECONDS_PER_SECOND)
#define LONG_ASK_TIMEOUT_US (63u * MICROSECONDS_PER_SECOND)
#define AGAIN_US (200u * (uint64_t)MICROSECONDS_PER_MS)
#define SLOW_US (3u * (uint64_t)MICROSECONDS_PER_SECOND)
#define DRAWN_US (20u * (uint64_t)MICROSECONDS_PER_MS)
#define AWAY_US (12u * (uint64_t)MICROSECONDS_PER_SECOND)
#define UNLINK_US (10u * (uint64_t)MICROSECONDS_PER_SECOND)
/* By so much the nodes' times may be off, and a message's arrival be behind its sending. */
#define CLOCKS_US (2u * (uint64_t)CLOCK_WRONG_MS * MICROSECONDS_PER_MS)

static void listener_ask(struct listener *listener);

static const struct id *user_id(const struct listener *listener)
{
    return listener->is_guest ? club_guest(listener->world->club, listener->user)
                              : &listener->world->model->users[listener->user].id;
}

/* ---- what it was told ---- */

/* By the random part of a message's id. */
static uint32_t bucket_of(const struct id *message)
{
    return bytes_get_u32_be(message->bytes + ID_BYTES - 4) % LISTENER_BUCKETS;
}

bool listener_was_told(const struct listener *listener, uint32_t kind,
                       const struct id *conversation, const struct id *message)
{
    for (uint32_t i = listener->buckets[bucket_of(message)]; i > 0;
         i = listener->seen[i - 1].before) {
        if (listener->seen[i - 1].kind == kind &&
            id_equal(&listener->seen[i - 1].message, message) &&
            id_equal(&listener->seen[i - 1].conversation, conversation)) {
            return true;
        }
    }
    return false;
}

static void seen_add(struct listener *listener, const struct message_sync_event *event)
{
    if (listener_was_told(listener, event->kind, &event->conversation, &event->message)) {
        return;
    }
    if (listener->seen_count == listener->seen_capacity) {
        listener->seen_capacity = 2 * listener->seen_capacity + 64;
        listener->seen =
            realloc(listener->seen, listener->seen_capacity * sizeof listener->seen[0]);
        COLUMBA_ASSERT(listener->seen != NULL);
    }
    uint32_t *newest = &listener->buckets[bucket_of(&event->message)];
    listener->seen[listener->seen_count++] =
        (struct listener_seen){.conversation = event->conversation,
                               .message = event->message,
                               .kind = event->kind,
                               .before = *newest};
    *newest = listener->seen_count;
}

/* Held against the model like a page of one message. */
static void row_check(const struct listener *listener, const struct id *conversation,
                      const struct message_history_row *row)
{
    char who[40];
    snprintf(who, sizeof who, "a device of user %u", listener->user);
    const struct model_read read = {.start_us = listener->asked_us, .is_quorum = false, .who = who};
    const struct message_history_read asked = {.conversation = *conversation};
    const struct message_history page = {.rows = row, .row_count = 1, .more = true};
    model_history_seen(listener->world->model, &read, &asked, &page, world_now_us(listener->world));
}

/* A signal: who says so stands in its record. */
static void receipt_take(struct listener *listener, const struct message_sync_event *event)
{
    struct model *model = listener->world->model;
    const struct listener_receipt receipt = {.kind = event->kind,
                                             .conversation = event->conversation,
                                             .message = event->message,
                                             .user = id_of_name(ID_USER, event->record)};
    uint32_t index = model_conversation_by_id(model, &event->conversation);
    uint32_t user = model_user_by_id(model, &receipt.user);
    const struct model_member *member =
        index == UINT32_MAX || user == UINT32_MAX ? NULL : model_member(model, index, user);
    const struct model_mark *mark = member == NULL                 ? NULL
                                    : event->kind == HAPPENED_READ ? &member->marker
                                                                   : &member->delivered;
    if (mark == NULL || !model_mark_was_asked(mark, &event->message)) {
        findings_add(
            &listener->world->findings,
            "a device of user %u was told that somebody has got a message, which is not so",
            listener->user);
    }
    listener->receipts[listener->receipt_count++ % LISTENER_RECEIPTS] = receipt;
}

/* It comes with its message as that is now. */
static void change_take(struct listener *listener, const struct message_sync_events *answer,
                        const struct message_sync_event *event)
{
    struct model *model = listener->world->model;
    uint32_t index = model_conversation_by_id(model, &event->conversation);
    bool is_wrong = index == UINT32_MAX || model_member(model, index, listener->user) == NULL;
    if (!is_wrong && event->kind == HAPPENED_DELETION) {
        const struct model_message *message =
            model_message(&model->conversations[index], &event->message);
        is_wrong = message == NULL || model_change_is_refused(&message->deletion);
    }
    if (is_wrong) {
        findings_add(&listener->world->findings,
                     "a device of user %u was told of a change that nobody made for them",
                     listener->user);
        return;
    }
    if (event->row > 0) {
        row_check(listener, &event->conversation, &answer->rows[event->row - 1]);
    }
    seen_add(listener, event);
}

static void event_take(struct listener *listener, const struct message_sync_events *answer,
                       const struct message_sync_event *event)
{
    struct model *model = listener->world->model;
    if (listener->is_guest) {
        club_told(listener->world->club, listener, event,
                  event->row > 0 ? &answer->rows[event->row - 1] : NULL);
        seen_add(listener, event);
        return;
    }
    if (event->kind == HAPPENED_CHANGE || event->kind == HAPPENED_DELETION) {
        change_take(listener, answer, event);
    }
    if (event->kind == HAPPENED_DELIVERED || event->kind == HAPPENED_READ) {
        receipt_take(listener, event);
    }
    if (event->kind == HAPPENED_CHOICE) {
        seen_add(listener, event);
    }
    if (event->kind != HAPPENED_MESSAGE) {
        return;
    }
    uint32_t index = model_conversation_by_id(model, &event->conversation);
    if (index == UINT32_MAX || model_member(model, index, listener->user) == NULL ||
        model_message(&model->conversations[index], &event->message) == NULL) {
        findings_add(&listener->world->findings,
                     "a device of user %u was told of a message that nobody sent to them",
                     listener->user);
        return;
    }
    if (event->row > 0) {
        row_check(listener, &event->conversation, &answer->rows[event->row - 1]);
    }
    seen_add(listener, event);
}

static uint64_t kept_us(const struct listener *listener)
{
    return listener->world->plan.core.log_retention_ms * MICROSECONDS_PER_MS;
}

static uint64_t world_time_us(uint64_t unix_ms)
{
    return unix_ms > UNIX_EPOCH_MS ? (unix_ms - UNIX_EPOCH_MS) * MICROSECONDS_PER_MS : 0;
}

static void gap_take(struct listener *listener, uint64_t since_ms)
{
    struct world *world = listener->world;
    uint64_t now_us = world_now_us(world);
    const uint64_t since_us = world_time_us(since_ms);
    const uint64_t complete_us = world_time_us(since_ms + SYNC_GAP_MARGIN_MS);
    bool is_early = !world->has_wild_clocks && complete_us + kept_us(listener) > now_us + CLOCKS_US;
    if (since_ms == 0 ? listener->was_placed : is_early) {
        findings_add(&world->findings, "a device of user %u was told of a gap where there is none",
                     listener->user);
    }
    uint64_t from_us = world->has_wild_clocks || since_us < CLOCKS_US ? 0 : since_us - CLOCKS_US;
    if (listener->gap_until_us == 0 || from_us < listener->gap_from_us) {
        listener->gap_from_us = from_us;
    }
    listener->gap_until_us = now_us;
}

static void completeness_take(struct listener *listener)
{
    struct world *world = listener->world;
    if (listener->known_since_us == NEVER) {
        listener->known_since_us = world_now_us(world);
    } else if (listener->gap_until_us < listener->complete_us && !world->has_wild_clocks &&
               listener->away_us > kept_us(listener) + CLOCKS_US) {
        findings_add(&world->findings,
                     "a device of user %u was away for %.0f s, and is told of no gap",
                     listener->user, (double)listener->away_us / 1e6);
    }
    listener->complete_us = world_now_us(world);
    listener->away_us = 0;
}

static void answer_store(struct listener *listener, const struct message_sync_events *answer)
{
    if (answer->has_gap) {
        gap_take(listener, answer->gap_since_ms);
    }
    for (uint32_t i = 0; i < answer->event_count; i++) {
        event_take(listener, answer, &answer->events[i]);
    }
    COLUMBA_ASSERT(answer->position_count <= POSITIONS_MAX);
    memcpy(listener->positions, answer->positions,
           answer->position_count * sizeof listener->positions[0]);
    listener->position_count = answer->position_count;
    listener->has_cursor = true;
    listener->is_complete = answer->is_complete;
    listener->is_filled = answer->event_count == listener->limit;
    if (answer->is_complete) {
        completeness_take(listener);
    }
}

/* ---- its life ---- */

static void session_open(struct listener *listener)
{
    /* Sessions of one device are told apart by when they were opened. */
    listener->session = caller_unix_ms(&listener->caller) << 16 | (listener->session + 1) % 65536;
    listener->host = (uint16_t)random_under(&listener->random, listener->world->plan.node_count);
    listener->is_complete = false;
    listener->was_placed = !listener->has_cursor;
    listener->is_shut_out = listener->link == LISTENER_UNLINKED;
}

static void wake(void *context, uint64_t session)
{
    struct listener *listener = context;
    if (session == listener->session && !listener->is_asking && !listener->world->is_over) {
        listener->is_away = false;
        listener_ask(listener);
    }
}

static void rest(struct listener *listener, uint64_t mean_us)
{
    schedule_after(&listener->world->schedule, 1 + random_exponential(&listener->random, mean_us),
                   wake, listener, listener->session);
}

static void inbox_shown(void *context, const struct message *answer)
{
    (void)context; /* actors hold inboxes against the model */
    (void)answer;
}

/* An application that draws its list anew all the time makes the node fold what is still on its way
 * to the disk, and to the device. */
static void inbox_show(void *context, uint64_t argument)
{
    struct listener *listener = context;
    (void)argument;
    if (listener->world->is_calm) {
        return;
    }
    const struct message request = {
        .type = MESSAGE_INBOX_READ,
        .inbox_read = {.user = *user_id(listener), .limit = 5, .consistency = CONSISTENCY_ONE}};
    caller_call(&listener->caller, listener->host, &request, ASK_TIMEOUT_US, inbox_shown, listener);
    schedule_after(&listener->world->schedule, 1 + random_exponential(&listener->redraws, DRAWN_US),
                   inbox_show, listener, 0);
}

static void unlink_ask(void *context, uint64_t argument);

static void unlink_after(struct listener *listener, uint64_t mean_us)
{
    schedule_after(&listener->world->schedule, 1 + random_exponential(&listener->random, mean_us),
                   unlink_ask, listener, 0);
}

/* The device was known: if it is not found, an earlier attempt has come through. */
static void unlink_answered(void *context, const struct message *answer)
{
    struct listener *listener = context;
    bool is_done = answer != NULL && answer->type == MESSAGE_STATUS &&
                   (answer->status.error == COLUMBA_OK || answer->status.error == ERR_NOT_FOUND);
    listener->link = is_done ? LISTENER_UNLINKED : LISTENER_UNLINKING;
    unlink_after(listener, is_done ? UNLINK_US : AGAIN_US);
}

/* What its user has begun is seen through, also when all is calm. */
static void unlink_ask(void *context, uint64_t argument)
{
    struct listener *listener = context;
    struct world *world = listener->world;
    (void)argument;
    if (world->is_over || (world->is_calm && listener->link != LISTENER_UNLINKING)) {
        listener->has_unlinker = false;
        return;
    }
    if (listener->link == LISTENER_UNLINKED || listener->known_since_us == NEVER) {
        unlink_after(listener, UNLINK_US);
        return;
    }
    const struct message request = {
        .type = MESSAGE_DEVICE_UNLINK,
        .device_unlink = {.user = *user_id(listener), .device = listener->device}};
    listener->link = LISTENER_UNLINKING;
    caller_call(&listener->caller,
                (uint16_t)random_under(&listener->random, world->plan.node_count), &request,
                ASK_TIMEOUT_US, unlink_answered, listener);
}

static void name_change(struct listener *listener)
{
    random_bytes(&listener->random, listener->device.bytes + 8, 8);
    listener->link = LISTENER_LINKED;
    listener->has_cursor = false;
    listener->position_count = 0;
    listener->known_since_us = NEVER;
    listener->gap_until_us = 0;
    listener->seen_count = 0;
    listener->confirmed_count = 0;
    memset(listener->buckets, 0, sizeof listener->buckets);
}

/* Its application starts anew: as it was, without its data, or under another name. */
static void unlinked_take(struct listener *listener)
{
    if (listener->link == LISTENER_LINKED) {
        findings_add(&listener->world->findings, "a device of user %u is unlinked by nobody",
                     listener->user);
    }
    if (listener->link != LISTENER_UNLINKING && random_chance(&listener->random, 500)) {
        name_change(listener);
    } else if (random_chance(&listener->random, 300)) {
        listener->has_cursor = false;
        listener->position_count = 0;
    }
    session_open(listener);
    rest(listener, AGAIN_US);
}

/* In bad weather: what it does with an answer, and then. */
static void live(struct listener *listener, const struct message_sync_events *answer)
{
    struct random *random = &listener->random;
    bool stops = random_chance(random, 60);
    if (!stops) {
        answer_store(listener, answer);
    }
    if (stops && random_chance(random, 500)) {
        rest(listener, AGAIN_US); /* it could not store it, and asks again */
        return;
    }
    if (stops || random_chance(random, 40)) {
        if (random_chance(random, 300) && listener->known_since_us != NEVER) {
            listener->has_cursor = false; /* the nodes know where it is */
            listener->position_count = 0;
        }
        session_open(listener);
        listener->is_away = true;
        rest(listener, listener->world->plan.has_lone_logs ? AWAY_US / 20 : AWAY_US);
        return;
    }
    bool may_move = listener->is_complete || listener->world->plan.has_lone_logs;
    if (may_move && random_chance(random, 200)) {
        session_open(listener); /* another network, another connection */
    }
    rest(listener, random_chance(random, 100) ? SLOW_US : AGAIN_US / 8);
}

/* Where it is in the same log. NULL: it has no place there. */
static const struct message_position *place_in(const struct listener *listener,
                                               const struct message_position *log)
{
    for (uint32_t i = 0; i < listener->position_count; i++) {
        const struct message_position *its = &listener->positions[i];
        if (id_equal(&its->host, &log->host) && id_equal(&its->channel, &log->channel)) {
            return its->incarnation == log->incarnation ? its : NULL;
        }
    }
    return NULL;
}

static bool is_at(const struct listener *listener, const struct message_position *place)
{
    const struct message_position *its = place_in(listener, place);
    return its != NULL && its->sequence == place->sequence && its->skip == place->skip;
}

/* It would be told again what it has said that it has. */
static bool sets_back(const struct listener *listener, const struct message_sync_events *answer)
{
    for (uint32_t i = 0; i < answer->position_count; i++) {
        const struct message_position *place = &answer->positions[i];
        const struct message_position *its = place_in(listener, place);
        if (its != NULL && its->incarnation != 0 &&
            (its->sequence == place->sequence ? its->skip > place->skip
                                              : its->sequence > place->sequence)) {
            return true;
        }
    }
    return false;
}

/* If such an answer were lost, the next question would pass for its confirmation. */
static bool tells_without_moving(const struct listener *listener,
                                 const struct message_sync_events *answer)
{
    bool does = answer->event_count > 0 && happening_about(answer->events[0].kind) != ABOUT_SIGNAL;
    for (uint32_t i = 0; does && i < answer->position_count; i++) {
        does = is_at(listener, &answer->positions[i]);
    }
    return does;
}

static bool ends_live_session(const struct listener *listener, const struct message *answer)
{
    if (answer == NULL || answer->type != MESSAGE_STATUS) {
        return false;
    }
    return answer->status.error == ERR_CANCELLED ||
           (answer->status.error == ERR_DISPLACED &&
            listener->asked_session == listener->newest_session);
}

static void answered(void *context, const struct message *answer)
{
    struct listener *listener = context;
    listener->is_asking = false;
    if (listener->world->is_over) {
        return;
    }
    if (ends_live_session(listener, answer)) {
        findings_add(&listener->world->findings,
                     "the newest session of a device of user %u is ended with %s", listener->user,
                     error_name(answer->status.error));
    }
    if (answer != NULL && answer->type == MESSAGE_STATUS && answer->status.error == ERR_UNLINKED) {
        unlinked_take(listener);
        return;
    }
    if (answer != NULL && answer->type == MESSAGE_SYNC_EVENTS) {
        if (listener->must_be_refused) {
            findings_add(&listener->world->findings,
                         "a device of user %u was unlinked, and is answered in a later session",
                         listener->user);
        }
        if (tells_without_moving(listener, &answer->sync_events)) {
            findings_add(&listener->world->findings,
                         "a device of user %u is told of events and stays where it was",
                         listener->user);
        }
        if (sets_back(listener, &answer->sync_events)) {
            findings_add(&listener->world->findings, "a device of user %u is set back in a log",
                         listener->user);
        }
        if (!listener->world->is_calm) {
            live(listener, &answer->sync_events);
            return;
        }
        if (answer->sync_events.has_gap && random_chance(&listener->random, 500)) {
            listener_ask(listener); /* as if the answer was lost */
            return;
        }
        answer_store(listener, &answer->sync_events);
        if (!listener->is_complete || listener->stays) {
            listener_ask(listener);
        }
        return;
    }
    /* Not a replica of its user, or gone: the next one. */
    listener->host = (uint16_t)((listener->host + 1u) % listener->world->plan.node_count);
    if (answer != NULL && answer->status.error == ERR_NOT_A_REPLICA) {
        listener_ask(listener);
        return;
    }
    rest(listener, AGAIN_US);
}

/* Asking with a cursor confirms what was stored. */
static void confirmations_note(struct listener *listener)
{
    for (; listener->has_cursor && listener->confirmed_count < listener->seen_count;
         listener->confirmed_count++) {
        const struct listener_seen *seen = &listener->seen[listener->confirmed_count];
        if (seen->kind == HAPPENED_MESSAGE && !listener->is_guest) {
            pushes_confirm(listener->world->pushes, listener->user, &seen->conversation,
                           &seen->message);
        }
    }
}

static void listener_ask(struct listener *listener)
{
    struct message request = {.type = MESSAGE_SYNC};
    request.sync = (struct message_sync){.user = *user_id(listener),
                                         .device = listener->device,
                                         .session = listener->session,
                                         .has_cursor = listener->has_cursor,
                                         .positions = listener->positions,
                                         .position_count = listener->position_count,
                                         .limit = 1 + (uint32_t)random_under(&listener->random, 40),
                                         .was_placed = listener->was_placed};
    request.sync.waits_long = listener->waits_long;
    listener->limit = request.sync.limit;
    listener->asked_session = listener->session;
    if (listener->session > listener->newest_session) {
        listener->newest_session = listener->session;
    }
    confirmations_note(listener);
    uint64_t silent_us = world_now_us(listener->world) - listener->asked_us;
    silent_us = silent_us > ASK_TIMEOUT_US ? silent_us - ASK_TIMEOUT_US : 0;
    listener->away_us = silent_us > listener->away_us ? silent_us : listener->away_us;
    listener->is_asking = true;
    listener->must_be_refused = listener->is_shut_out;
    listener->asked_us = world_now_us(listener->world);
    const uint64_t timeout_us = listener->waits_long ? LONG_ASK_TIMEOUT_US : ASK_TIMEOUT_US;
    caller_call(&listener->caller, listener->host, &request, timeout_us, answered, listener);
}

struct listener *listener_create(struct world *world, uint32_t endpoint, uint32_t index,
                                 uint32_t user)
{
    struct listener *listener = calloc(1, sizeof *listener);
    COLUMBA_ASSERT(listener != NULL);
    listener->world = world;
    listener->user = user;
    listener->known_since_us = NEVER;
    listener->device.bytes[0] = (uint8_t)(index + 1);
    random_stream(&listener->random, world->options.seed, STREAM_LISTENER + index);
    random_stream(&listener->redraws, world->options.seed, STREAM_REDRAWS + index);
    caller_init(&listener->caller, world, endpoint, 0);
    session_open(listener);
    return listener;
}

void listener_destroy(struct listener *listener)
{
    if (listener != NULL) {
        caller_clear(&listener->caller);
        free(listener->seen);
        free(listener);
    }
}

void listener_start(struct listener *listener)
{
    if (!listener->is_asking) {
        rest(listener, AGAIN_US);
    }
    if (world_has(listener->world, EXTRA_UNLINKING) && !listener->is_guest &&
        !listener->has_unlinker) {
        listener->has_unlinker = true;
        unlink_after(listener, UNLINK_US);
    }
    if (listener->world->plan.has_lone_logs) {
        inbox_show(listener, 0);
    }
}

void listener_catch_up(struct listener *listener)
{
    session_open(listener);
    if (!listener->is_asking) {
        listener_ask(listener);
    }
}

bool listener_is_done(const struct listener *listener)
{
    return listener->is_complete && !listener->is_asking;
}

void listener_stay(struct listener *listener, bool stays)
{
    listener->stays = stays;
    if (stays && !listener->is_asking) {
        listener_ask(listener);
    }
}

bool listener_heard(const struct listener *listener, const struct listener_receipt *receipt)
{
    for (uint32_t i = 0; i < LISTENER_RECEIPTS && i < listener->receipt_count; i++) {
        const struct listener_receipt *told = &listener->receipts[i];
        if (told->kind == receipt->kind && id_equal(&told->conversation, &receipt->conversation) &&
            id_equal(&told->message, &receipt->message) && id_equal(&told->user, &receipt->user)) {
            return true;
        }
    }
    return false;
}

/* ---- the end ---- */

static bool is_in_gap(const struct listener *listener, uint64_t asked_at_us, uint64_t known_at_us)
{
    return known_at_us >= listener->gap_from_us && asked_at_us < listener->gap_until_us;
}

static bool must_know(const struct listener *listener, uint32_t index,
                      const struct model_member *member, const struct model_message *message)
{
    const struct model_conversation *conversation = &listener->world->model->conversations[index];
    uint64_t since_us = listener->known_since_us;
    bool is_first = member < conversation->members + conversation->first_count;
    if (!is_first && member->known_at_us > since_us) {
        since_us = member->known_at_us;
    }
    return message->known_at_us != NEVER && message->asked_at_us > since_us &&
           !message->is_imported && !message->may_be_lost &&
           !is_in_gap(listener, message->asked_at_us, message->known_at_us);
}

static bool must_know_change(const struct listener *listener, const struct model_message *message,
                             const struct model_change *change)
{
    const struct world *world = listener->world;
    return change->is_asked && change->known_at_us != NEVER &&
           !is_in_gap(listener, 0, change->known_at_us) &&
           !model_may_be_over(world->model, message, world_now_us(world));
}

/* Of a message that it has to know. An edit may have been overtaken by the deletion. */
static uint32_t changes_missing(const struct listener *listener, const struct id *conversation,
                                const struct model_message *message)
{
    if (message->deletion.is_asked) {
        return must_know_change(listener, message, &message->deletion) &&
               !listener_was_told(listener, HAPPENED_DELETION, conversation, &message->id);
    }
    uint32_t missing = 0;
    for (const struct model_edit *edit = message->edits; edit != NULL; edit = edit->next) {
        missing += must_know_change(listener, message, &edit->change) &&
                   !listener_was_told(listener, HAPPENED_CHANGE, conversation, &edit->change.id);
    }
    return missing;
}

/* Choices have no ids that the user knows: of a conversation's, at least as many were told as were
 * acknowledged. */
static uint32_t choices_missing(const struct listener *listener,
                                const struct model_conversation *conversation,
                                const struct model_member *member)
{
    uint32_t made = 0;
    uint32_t told = 0;
    for (uint32_t i = 0; i < member->choice_count; i++) {
        const struct model_choice *choice = &member->choices[i];
        made += choice->known_at_us != NEVER && choice->asked_at_us > listener->known_since_us &&
                !is_in_gap(listener, choice->asked_at_us, choice->known_at_us);
    }
    for (uint32_t i = 0; i < listener->seen_count; i++) {
        told += listener->seen[i].kind == HAPPENED_CHOICE &&
                id_equal(&listener->seen[i].conversation, &conversation->id);
    }
    return made > told ? made - told : 0;
}

void listener_check(struct listener *listener)
{
    struct model *model = listener->world->model;
    if (listener->stays ? !listener->is_complete : !listener_is_done(listener)) {
        findings_add(&listener->world->findings, "a device of user %u does not become complete",
                     listener->user);
        return;
    }
    if (listener->is_guest) {
        if (listener->gap_until_us == 0) {
            club_told_all(listener->world->club, listener);
        }
        return;
    }
    uint32_t missing = 0;
    uint32_t changes = 0;
    uint32_t choices = 0;
    for (uint32_t i = 0; i < model->conversation_count; i++) {
        const struct model_conversation *conversation = &model->conversations[i];
        const struct model_member *member = model_member(model, i, listener->user);
        choices += member != NULL ? choices_missing(listener, conversation, member) : 0;
        for (uint32_t k = 0;
             member != NULL && member->known_at_us != NEVER && k < conversation->message_count;
             k++) {
            const struct model_message *message = conversation->messages[k];
            if (!must_know(listener, i, member, message)) {
                continue;
            }
            changes += changes_missing(listener, &conversation->id, message);
            if (!listener_was_told(listener, HAPPENED_MESSAGE, &conversation->id, &message->id)) {
                char text[ID_TEXT_BYTES];
                id_to_text(&message->id, text);
                trace_note(
                    &listener->world->trace,
                    "not told of %s in %s, sent at %llu us; the device is known since %llu us",
                    text, conversation->name, (unsigned long long)message->asked_at_us,
                    (unsigned long long)listener->known_since_us);
                missing++;
            }
        }
    }
    if (missing > 0) {
        findings_add(&listener->world->findings,
                     "a device of user %u is complete and was not told of %u messages",
                     listener->user, missing);
    }
    if (changes > 0) {
        findings_add(&listener->world->findings,
                     "a device of user %u is complete and was not told of %u edits and deletions",
                     listener->user, changes);
    }
    if (choices > 0) {
        findings_add(&listener->world->findings,
                     "a device of user %u is complete and was not told of %u choices",
                     listener->user, choices);
    }
}
