#include "tests/sim/workload/club.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/store/row/schema.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/content.h"
#include "tests/sim/workload/club_parts.h"
#include "tests/sim/replicas.h"

#define PAUSE_MEAN_US 250000u
#define CHANGE_PERMILLE 120u
#define READ_PERMILLE 300u
#define INBOX_PERMILLE 200u
#define RETENTION_PERMILLE 30u
#define REVISION_PERMILLE 300u
#define DELETION_PERMILLE 300u
#define REVISED_AMONG 30u /* the newest messages */
/* What the owner sets; 0: for ever. */
static const uint32_t retentions_s[] = {0, 5, 15};

static const struct slice club_name = {(const uint8_t *)"club", 4};

static void step(void *context, uint64_t argument);

static void step_later(struct errand *errand)
{
    errand->is_busy = false;
    schedule_after(&errand->club->world->schedule,
                   1 + random_exponential(&errand->club->random, PAUSE_MEAN_US), step, errand, 0);
}

static void ask(struct errand *errand, const struct message *request, caller_done done)
{
    struct club *club = errand->club;
    errand->start_us = world_now_us(club->world);
    caller_call(&errand->caller,
                (uint16_t)random_under(&club->random, club->world->plan.node_count), request,
                CALL_TIMEOUT_US, done, errand);
}

/* ---- coming and going ---- */

static void span_begin(struct person *person, uint64_t now_us, bool is_in)
{
    struct span *span = malloc(sizeof *span);
    COLUMBA_ASSERT(span != NULL);
    *span =
        (struct span){.before = person->span, .from_us = now_us, .until_us = NEVER, .is_in = is_in};
    person->span = span;
}

static void change_again(void *context, uint64_t argument);

static void change_done(void *context, const struct message *answer)
{
    struct errand *errand = context;
    struct club *club = errand->club;
    struct person *person = &club->people[errand->person];
    if (answer != NULL && answer->type == MESSAGE_STATUS &&
        slice_equal(answer->status.text,
                    slice_of_text("the conversation has run out of membership versions"))) {
        findings_add(&club->world->findings, "nobody can come to the club any more, nor leave it");
    }
    if (actor_outcome(answer) == OUTCOME_DONE) {
        span_begin(person, world_now_us(club->world), errand->adds);
        person->is_changing = false;
        step_later(errand);
    } else if (club->world->is_over) {
        errand->is_busy = false;
    } else {
        schedule_after(&club->world->schedule, 1 + random_exponential(&club->random, PAUSE_MEAN_US),
                       change_again, errand, 0);
    }
}

static void change_ask(struct errand *errand)
{
    struct club *club = errand->club;
    const struct message_member member = {slice_of_text(club->people[errand->person].name)};
    struct message request = {.type = MESSAGE_MEMBERS_CHANGE};
    request.members_change =
        (struct message_members_change){.conversation = club->conversation,
                                        .by = slice_of_text(club->people[OWNER].name),
                                        .kind = errand->adds ? ACT_ADD : ACT_REMOVE,
                                        .members = &member,
                                        .member_count = 1,
                                        .consistency = CONSISTENCY_QUORUM};
    ask(errand, &request, change_done);
}

static void change_again(void *context, uint64_t argument)
{
    (void)argument;
    change_ask(context);
}

static void change_begin(struct errand *errand, uint32_t guest)
{
    struct person *person = &errand->club->people[guest];
    COLUMBA_ASSERT(!person->is_changing);
    errand->person = guest;
    errand->adds = !person->span->is_in;
    person->span->until_us = world_now_us(errand->club->world);
    person->is_changing = true;
    change_ask(errand);
}

/* ---- how long messages are kept ---- */

static void retention_again(void *context, uint64_t argument);

static void retention_done(void *context, const struct message *answer)
{
    struct errand *errand = context;
    struct club *club = errand->club;
    if (actor_outcome(answer) == OUTCOME_DONE) {
        retention_known(&club->retention, errand->retention_s, world_now_us(club->world));
        step_later(errand);
    } else if (club->world->is_over) {
        errand->is_busy = false;
    } else {
        schedule_after(&club->world->schedule, 1 + random_exponential(&club->random, PAUSE_MEAN_US),
                       retention_again, errand, 0);
    }
}

static void retention_ask(struct errand *errand)
{
    struct club *club = errand->club;
    struct message request = {.type = MESSAGE_CONVERSATION_SET};
    request.conversation_set = (struct message_conversation_set){
        .conversation = club->conversation,
        .by = slice_of_text(club->people[OWNER].name),
        .retention_s = errand->retention_s == 0 ? RETENTION_FOREVER : errand->retention_s,
        .consistency = CONSISTENCY_QUORUM};
    ask(errand, &request, retention_done);
}

static void retention_again(void *context, uint64_t argument)
{
    (void)argument;
    retention_ask(context);
}

static void retention_begin(struct errand *errand)
{
    struct club *club = errand->club;
    errand->retention_s =
        retentions_s[random_under(&club->random, sizeof(retentions_s) / sizeof(retentions_s[0]))];
    retention_asked(&club->retention, world_now_us(club->world));
    retention_ask(errand);
}

/* ---- sending ---- */

static void send_done(void *context, const struct message *answer)
{
    struct errand *errand = context;
    struct club *club = errand->club;
    struct club_message *message = &club->messages[errand->message];
    const struct person *sender = &club->people[errand->person];
    enum model_outcome outcome = actor_outcome(answer);
    uint64_t now_us = world_now_us(club->world);
    message->ended_at_us = now_us;
    message->is_refused = outcome == OUTCOME_REFUSED;
    message->known_at_us = outcome == OUTCOME_DONE ? now_us : NEVER;
    if (outcome == OUTCOME_DONE && club_is_out(sender, message->asked_at_us, now_us)) {
        findings_add(&club->world->findings,
                     "%s sent to the club at %.6f s, and had been removed at %.6f s", sender->name,
                     (double)message->asked_at_us / 1e6,
                     (double)club_span_of(sender, message->asked_at_us, now_us)->from_us / 1e6);
    }
    step_later(errand);
}

/* Is there a replica that does not know the newest retention? */
static bool is_retention_missed(const struct club *club)
{
    uint64_t now_us = world_now_us(club->world);
    uint32_t retention_s;
    return !retention_of(&club->retention, now_us, now_us, &retention_s) ||
           !replicas_agree_on_retention(club->world, &club->conversation);
}

static void send_begin(struct errand *errand, uint32_t person)
{
    struct club *club = errand->club;
    const struct person *sender = &club->people[person];
    if (club->message_count == MESSAGES_MAX) {
        step_later(errand);
        return;
    }
    uint64_t unix_ms = caller_unix_ms(&errand->caller);
    struct content content = {.type = CONTENT_TYPE_TEXT,
                              .created_at_ms = unix_ms,
                              .sender = slice_of_text(sender->name),
                              .body = slice_of_text("to the club")};
    uint8_t bytes[ACTOR_CONTENT_MAX_BYTES];
    content_encode(&content, bytes);
    errand->person = person;
    errand->message = club->message_count++;
    struct club_message *message = &club->messages[errand->message];
    *message = (struct club_message){
        .id = message_id_make(unix_ms, random_next(&club->random), &sender->id),
        .asked_at_us = world_now_us(club->world),
        .known_at_us = NEVER,
        .ended_at_us = NEVER,
        .may_meet_older = is_retention_missed(club),
        .sender = person,
        .deleted_at_us = NEVER};
    struct message request = {.type = MESSAGE_SEND};
    request.send = (struct message_send){.conversation = club->conversation,
                                         .message = message->id,
                                         .content = slice_of(bytes, content_size(&content)),
                                         .consistency = CONSISTENCY_QUORUM};
    ask(errand, &request, send_done);
}

/* ---- editing and deleting ---- */

static void revision_done(void *context, const struct message *answer)
{
    struct errand *errand = context;
    struct club *club = errand->club;
    struct revision *revision = &club->revisions[errand->revision];
    struct club_message *message = &club->messages[revision->message];
    const struct person *sender = &club->people[message->sender];
    uint64_t now_us = world_now_us(club->world);
    revision->ended_at_us = now_us;
    revision->outcome = actor_outcome(answer);
    bool is_done = revision->outcome == OUTCOME_DONE;
    if (is_done && revision->is_deletion && message->deleted_at_us == NEVER) {
        message->deleted_at_us = now_us;
    }
    if (is_done && !revision->is_deletion && club_is_out(sender, revision->asked_at_us, now_us)) {
        findings_add(&club->world->findings,
                     "%s edited a message of the club, and had been removed", sender->name);
    }
    step_later(errand);
}

/* By its sender, whether that is in or out now. */
static void revision_begin(struct errand *errand)
{
    struct club *club = errand->club;
    uint32_t among = club->message_count < REVISED_AMONG ? club->message_count : REVISED_AMONG;
    uint32_t index = club->message_count - 1 - (uint32_t)random_under(&club->random, among);
    struct club_message *message = &club->messages[index];
    const struct person *sender = &club->people[message->sender];
    if (message->known_at_us == NEVER || club->revision_count == REVISIONS_MAX) {
        step_later(errand);
        return;
    }
    uint64_t unix_ms = caller_unix_ms(&errand->caller);
    errand->revision = club->revision_count++;
    struct revision *revision = &club->revisions[errand->revision];
    *revision =
        (struct revision){.id = message_id_make(unix_ms, random_next(&club->random), &sender->id),
                          .message = index,
                          .asked_at_us = world_now_us(club->world),
                          .ended_at_us = NEVER,
                          .outcome = OUTCOME_UNKNOWN};
    revision->is_deletion = random_chance(&club->random, DELETION_PERMILLE);
    message->may_be_deleted = message->may_be_deleted || revision->is_deletion;
    message->edits += revision->is_deletion ? 0 : 1;
    uint8_t number[4];
    uint8_t bytes[ACTOR_CONTENT_MAX_BYTES];
    bytes_put_u32_be(number, errand->revision);
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = unix_ms,
                                    .sender = slice_of_text(sender->name),
                                    .body = slice_of(number, sizeof number)};
    content_encode(&content, bytes);
    struct message request = {.type = MESSAGE_CHANGE};
    request.change = (struct message_change){
        .conversation = club->conversation,
        .message = message->id,
        .change = revision->id,
        .kind = revision->is_deletion ? CHANGE_DELETION : CHANGE_EDIT,
        .actor = content.sender,
        .content = slice_of(bytes, revision->is_deletion ? 0 : content_size(&content)),
        .consistency = CONSISTENCY_QUORUM};
    ask(errand, &request, revision_done);
}

/* ---- reading ---- */

static void read_done(void *context, const struct message *answer)
{
    struct errand *errand = context;
    if (answer != NULL && answer->type == MESSAGE_HISTORY) {
        club_page_check(errand, &answer->history);
    }
    step_later(errand);
}

static void read_begin(struct errand *errand, uint32_t person)
{
    struct message request = {.type = MESSAGE_HISTORY_READ};
    errand->person = person;
    request.history_read = (struct message_history_read){.conversation = errand->club->conversation,
                                                         .limit = PAGE_MAX_ROWS,
                                                         .consistency = CONSISTENCY_QUORUM,
                                                         .reader = errand->club->people[person].id};
    ask(errand, &request, read_done);
}

/* ---- inboxes ---- */

#define AUDIT_REFUSALS_MAX 10u

static void inbox_again(void *context, uint64_t argument);

static void inbox_done(void *context, const struct message *answer)
{
    struct errand *errand = context;
    /* All audits come at once, also to a node with room for few. */
    if (errand->club->is_auditing && answer != NULL && answer->type == MESSAGE_STATUS &&
        answer->status.error == ERR_OVERLOADED && errand->refusals++ < AUDIT_REFUSALS_MAX) {
        schedule_after(&errand->club->world->schedule, 100 * MICROSECONDS_PER_MS, inbox_again,
                       errand, 0);
        return;
    }
    if (answer != NULL && answer->type == MESSAGE_INBOX && answer->inbox.row_count > 0) {
        club_inbox_check(errand, &answer->inbox.rows[0]);
    } else if (errand->club->is_auditing && (answer == NULL || answer->type != MESSAGE_INBOX)) {
        findings_add(&errand->club->world->findings, "the inbox of a guest cannot be read");
    }
    step_later(errand);
}

static void inbox_begin(struct errand *errand, uint32_t person)
{
    struct message request = {.type = MESSAGE_INBOX_READ};
    errand->person = person;
    request.inbox_read = (struct message_inbox_read){.user = errand->club->people[person].id,
                                                     .consistency = CONSISTENCY_QUORUM};
    ask(errand, &request, inbox_done);
}

static void inbox_again(void *context, uint64_t argument)
{
    struct errand *errand = context;
    (void)argument;
    inbox_begin(errand, errand->person);
}

/* ---- the beginning ---- */

static void setting_done(void *context, const struct message *answer)
{
    struct errand *errand = context;
    errand->club->is_made = actor_outcome(answer) == OUTCOME_DONE;
    step_later(errand);
}

static void made(void *context, const struct message *answer)
{
    struct errand *errand = context;
    struct club *club = errand->club;
    if (actor_outcome(answer) != OUTCOME_DONE) {
        step_later(errand);
        return;
    }
    struct message request = {.type = MESSAGE_CONVERSATION_SET};
    request.conversation_set =
        (struct message_conversation_set){.conversation = club->conversation,
                                          .by = slice_of_text(club->people[OWNER].name),
                                          .history = HISTORY_FROM_JOINING,
                                          .consistency = CONSISTENCY_QUORUM};
    ask(errand, &request, setting_done);
}

static void make(struct errand *errand)
{
    struct message request = {.type = MESSAGE_CONVERSATION_CREATE};
    request.conversation_create =
        (struct message_conversation_create){.name = club_name,
                                             .kind = 2,
                                             .by = slice_of_text(errand->club->people[OWNER].name),
                                             .consistency = CONSISTENCY_QUORUM};
    ask(errand, &request, made);
}

/* A guest with a device stays, and stays away, for longer than clocks differ. */
static uint32_t change_permille(const struct club *club, uint32_t guest)
{
    return guest < club->world->plan.guest_listeners ? CHANGE_PERMILLE / 6 : CHANGE_PERMILLE;
}

static void step(void *context, uint64_t argument)
{
    (void)argument;
    struct errand *errand = context;
    struct club *club = errand->club;
    if (club->world->is_calm || club->world->is_over) {
        return;
    }
    uint32_t guest = (uint32_t)random_under(&club->random, GUESTS);
    errand->is_busy = club->is_made || errand == &club->errands[0];
    if (!club->is_made) {
        if (errand->is_busy) {
            make(errand);
        } else {
            step_later(errand);
        }
    } else if (!club->people[guest].is_changing &&
               random_chance(&club->random, change_permille(club, guest))) {
        change_begin(errand, guest);
    } else if (!club->retention.is_changing && random_chance(&club->random, RETENTION_PERMILLE)) {
        retention_begin(errand);
    } else if (club->world->plan.changes > 0 && club->message_count > 0 &&
               random_chance(&club->random, REVISION_PERMILLE)) {
        revision_begin(errand);
    } else if (random_chance(&club->random, READ_PERMILLE)) {
        read_begin(errand, guest);
    } else if (random_chance(&club->random, INBOX_PERMILLE)) {
        inbox_begin(errand, guest);
    } else {
        send_begin(errand, random_chance(&club->random, 500) ? OWNER : guest);
    }
}

struct club *club_create(struct world *world, uint32_t endpoint)
{
    struct club *club = calloc(1, sizeof *club);
    COLUMBA_ASSERT(club != NULL);
    club->world = world;
    club->conversation = id_of_name(ID_CONVERSATION, club_name);
    random_stream(&club->random, world->options.seed, STREAM_CLUB);
    retention_init(&club->retention);
    for (uint32_t i = 0; i < PEOPLE; i++) {
        struct person *person = &club->people[i];
        snprintf(person->name, sizeof person->name, i == OWNER ? "owner" : "guest-%u", i);
        person->id = id_of_name(ID_USER, slice_of_text(person->name));
        span_begin(person, 0, i == OWNER);
    }
    for (uint32_t i = 0; i < CLUB_CALLERS; i++) {
        club->errands[i].club = club;
        caller_init(&club->errands[i].caller, world, endpoint + i, 0);
    }
    return club;
}

void club_destroy(struct club *club)
{
    if (club == NULL) {
        return;
    }
    for (uint32_t i = 0; i < CLUB_CALLERS; i++) {
        caller_clear(&club->errands[i].caller);
    }
    retention_clear(&club->retention);
    for (uint32_t i = 0; i < PEOPLE; i++) {
        for (struct span *span = club->people[i].span; span != NULL;) {
            struct span *before = span->before;
            free(span);
            span = before;
        }
    }
    free(club);
}

void club_start(struct club *club)
{
    for (uint32_t i = 0; club != NULL && i < CLUB_CALLERS; i++) {
        step_later(&club->errands[i]);
    }
}

bool club_is_quiet(const struct club *club)
{
    for (uint32_t i = 0; club != NULL && i < CLUB_CALLERS; i++) {
        if (club->errands[i].is_busy) {
            return false;
        }
    }
    return true;
}

void club_audit(struct club *club)
{
    if (club == NULL || !club->is_made) {
        return;
    }
    club->is_auditing = true;
    for (uint32_t i = 0; i < GUESTS && i < CLUB_CALLERS; i++) {
        club->errands[i].is_busy = true;
        inbox_begin(&club->errands[i], i);
    }
}

bool club_owns(const struct id *conversation)
{
    const struct id own = id_of_name(ID_CONVERSATION, club_name);
    return id_equal(conversation, &own);
}
