#include "tests/sim/club.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/store/schema.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/content.h"
#include "tests/sim/actor.h"
#include "tests/sim/caller.h"
#include "tests/sim/listener.h"
#include "tests/sim/replicas.h"
#include "tests/sim/retention.h"

#define GUESTS 4u
#define OWNER GUESTS /* the last of the people */
#define PEOPLE (GUESTS + 1u)
#define MESSAGES_MAX 2000u
#define PAUSE_MEAN_US 250000u
#define CHANGE_PERMILLE 120u
#define READ_PERMILLE 300u
#define INBOX_PERMILLE 200u
#define RETENTION_PERMILLE 30u
#define REVISION_PERMILLE 300u
#define DELETION_PERMILLE 300u
#define REVISIONS_MAX 1000u
#define REVISED_AMONG 30u /* the newest messages */
/* Around a change nobody can tell by a message's stamp what came first: twice what a clock may be
 * off before its node stands aside. */
#define CLOCKS_US (2u * (uint64_t)CLOCK_WRONG_MS * 1000u)
/* What the owner sets; 0: for ever. */
static const uint32_t retentions_s[] = {0, 5, 15};

struct span {
    struct span *before;
    uint64_t from_us;
    uint64_t until_us; /* NEVER: it lasts */
    bool is_in;
};

struct person {
    char name[16];
    struct id id;
    struct span *span; /* the newest; of the past ones the rest */
    bool is_changing;
};

struct club_message {
    struct id id;
    uint64_t asked_at_us;
    uint64_t known_at_us; /* NEVER: not acknowledged */
    uint64_t ended_at_us; /* its only attempt; NEVER: under way */
    bool is_refused;
    /* A replica had missed the newest retention when it was sent, and may have taken it by an older
     * one before it was judged anew. The shortest that it met stays (docs/decisions/expiry.md). */
    bool may_meet_older;
    bool was_over_by_older; /* what says so on the replicas is collected one day */
    uint32_t sender;
    uint32_t edits; /* that were tried */
    bool may_be_deleted;
    uint64_t deleted_at_us; /* acknowledged; NEVER: not */
};

/* An edit, whose text is its place in the list, or a deletion. It has one attempt. */
struct revision {
    struct id id;
    uint32_t message;
    bool is_deletion;
    uint64_t asked_at_us;
    uint64_t ended_at_us; /* NEVER: under way */
    enum model_outcome outcome;
};

struct errand {
    struct club *club;
    struct caller caller;
    bool is_busy;
    uint32_t person;
    bool adds;
    uint32_t retention_s;
    uint32_t message;
    uint32_t revision;
    uint64_t start_us;
};

struct club {
    struct world *world;
    struct random random;
    struct id conversation;
    bool is_made;
    bool is_auditing;
    struct person people[PEOPLE];
    struct retention retention;
    struct club_message messages[MESSAGES_MAX];
    uint32_t message_count;
    struct revision revisions[REVISIONS_MAX];
    uint32_t revision_count;
    struct errand errands[CLUB_CALLERS];
};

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
                (uint16_t)random_below(&club->random, club->world->plan.node_count), request,
                CALL_TIMEOUT_US, done, errand);
}

/* ---- spans ---- */

static void span_begin(struct person *person, uint64_t now_us, bool is_in)
{
    struct span *span = malloc(sizeof *span);
    COLUMBA_ASSERT(span != NULL);
    *span =
        (struct span){.before = person->span, .from_us = now_us, .until_us = NEVER, .is_in = is_in};
    person->span = span;
}

/* The span that holds all of this time; NULL: none does. */
static const struct span *span_of(const struct person *person, uint64_t from_us, uint64_t until_us)
{
    for (const struct span *span = person->span; span != NULL; span = span->before) {
        if (span->from_us <= from_us && until_us <= span->until_us) {
            return span;
        }
    }
    return NULL;
}

static bool is_out(const struct person *person, uint64_t from_us, uint64_t until_us)
{
    const struct span *span = span_of(person, from_us, until_us);
    return span != NULL && !span->is_in;
}

/* Of many stays the oldest are not known any more (coordinator/reading.h). One that begins just now
 * counts, too. */
static bool is_remembered(const struct person *person, const struct span *span)
{
    uint32_t later = person->is_changing ? 1 : 0;
    for (const struct span *other = person->span; other != span; other = other->before) {
        later += other->is_in ? 1 : 0;
    }
    return later < READING_WINDOWS_MAX;
}

/* ---- coming and going ---- */

static void change_again(void *context, uint64_t argument);

static void change_done(void *context, const struct message *answer)
{
    struct errand *errand = context;
    struct club *club = errand->club;
    struct person *person = &club->people[errand->person];
    if (answer != NULL && answer->type == MESSAGE_STATUS &&
        slice_equal(answer->status.text,
                    slice_of_text("no version is left for the conversation's members"))) {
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
        retentions_s[random_below(&club->random, sizeof(retentions_s) / sizeof(retentions_s[0]))];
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
    if (outcome == OUTCOME_DONE && is_out(sender, message->asked_at_us, now_us)) {
        findings_add(&club->world->findings,
                     "%s sent to the club at %.6f s, and had been removed at %.6f s", sender->name,
                     (double)message->asked_at_us / 1e6,
                     (double)span_of(sender, message->asked_at_us, now_us)->from_us / 1e6);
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
        .id = message_id_make(unix_ms, random_u64(&club->random), &sender->id),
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
    if (is_done && !revision->is_deletion && is_out(sender, revision->asked_at_us, now_us)) {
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
    uint32_t index = club->message_count - 1 - (uint32_t)random_below(&club->random, among);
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
        (struct revision){.id = message_id_make(unix_ms, random_u64(&club->random), &sender->id),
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

static const struct message_history_row *row_among(const struct message_history *page,
                                                   const struct id *id)
{
    for (uint32_t i = 0; i < page->row_count; i++) {
        if (id_equal(&page->rows[i].message, id)) {
            return &page->rows[i];
        }
    }
    return NULL;
}

/* Whatever the clocks made of it. What was acknowledged lies below every later act. */
static bool was_out_around(const struct person *person, uint64_t asked_us, uint64_t ended_us,
                           bool is_known)
{
    uint64_t until_us = is_known || ended_us == NEVER ? ended_us : ended_us + CLOCKS_US + 1;
    return is_out(person, asked_us > CLOCKS_US ? asked_us - CLOCKS_US : 0, until_us);
}

/* NULL: nobody made it. */
static const struct revision *edit_of(const struct club *club,
                                      const struct message_history_row *row)
{
    struct content content;
    if (content_decode(row->edited, &content) != COLUMBA_OK || content.body.size != 4) {
        return NULL;
    }
    uint32_t index = bytes_get_u32_be(content.body.data);
    return index < club->revision_count ? &club->revisions[index] : NULL;
}

/* What is wrong with the changes that a row shows to who asked at this time; NULL: nothing. */
static const char *changes_problem(const struct club *club, const struct person *reader,
                                   const struct club_message *message,
                                   const struct message_history_row *row, uint64_t asked_us)
{
    if (row->is_deleted) {
        return message->may_be_deleted ? NULL : "as deleted, which nobody did";
    }
    if (message->deleted_at_us < asked_us) {
        return "which was deleted";
    }
    if (row->edited.size == 0) {
        return NULL;
    }
    const struct revision *edit = edit_of(club, row);
    if (edit == NULL || edit->outcome == OUTCOME_REFUSED ||
        &club->messages[edit->message] != message) {
        return "with an edit that was not made";
    }
    return was_out_around(reader, edit->asked_at_us, edit->ended_at_us,
                          edit->outcome == OUTCOME_DONE)
               ? "with an edit made while it was out"
               : NULL;
}

enum over { OVER_NOT, OVER_PERHAPS, OVER_FOR_SURE };

/* Is it over by an older retention that it met, and not just gone? */
static bool is_over_by_older(const struct club *club, const struct club_message *message,
                             uint64_t at_ms)
{
    uint64_t latest_ms = club->world->has_wild_clocks ? UINT64_MAX : at_ms + CLOCKS_US / 1000;
    return message->was_over_by_older ||
           (message->may_meet_older &&
            replicas_have_it_over(club->world, &club->conversation, &message->id, latest_ms));
}

/* Is the message over by the retention at this time? What was never acknowledged may be there by a
 * replica that had missed the newest setting. */
static enum over message_over(const struct club *club, const struct club_message *message,
                              uint64_t at_us)
{
    uint32_t retention_s;
    uint64_t ended_us = message->ended_at_us;
    if (!retention_of(&club->retention, message->asked_at_us, ended_us, &retention_s)) {
        return OVER_PERHAPS;
    }
    uint64_t over_ms = message_id_unix_ms(&message->id) + retention_s * UINT64_C(1000);
    uint64_t at_ms = UNIX_EPOCH_MS + at_us / 1000;
    if (retention_s > 0 && (club->world->has_wild_clocks || over_ms <= at_ms + CLOCKS_US / 1000)) {
        bool is_sure = !club->world->has_wild_clocks && message->known_at_us != NEVER &&
                       over_ms + CLOCKS_US / 1000 < at_ms;
        return is_sure ? OVER_FOR_SURE : OVER_PERHAPS;
    }
    return is_over_by_older(club, message, at_ms) ? OVER_PERHAPS : OVER_NOT;
}

static void message_check(struct errand *errand, const struct club_message *message,
                          const struct message_history *page)
{
    struct club *club = errand->club;
    const struct person *reader = &club->people[errand->person];
    const struct message_history_row *row = row_among(page, &message->id);
    /* The place of a deleted one is told by its id alone; of several edits only the newest is kept
     * (coordinator/reader.h). */
    bool is_read = row != NULL && !row->is_deleted;
    bool may_lack = message->may_be_deleted || message->edits > 1;
    uint64_t from_us = message->asked_at_us > CLOCKS_US ? message->asked_at_us - CLOCKS_US : 0;
    uint64_t ended_us = message->ended_at_us == NEVER ? NEVER - 1 : message->ended_at_us;
    const struct span *span = span_of(reader, from_us, ended_us);
    uint64_t now_us = world_now_us(club->world);
    const char *problem =
        row == NULL ? NULL : changes_problem(club, reader, message, row, errand->start_us);
    if (is_read && message->is_refused) {
        problem = "which was refused";
    } else if (is_read && span != NULL && !span->is_in &&
               (ended_us >= NEVER - 1 || ended_us + CLOCKS_US < span->until_us)) {
        problem = "sent while it was out";
    } else if (is_read && message_over(club, message, errand->start_us) == OVER_FOR_SURE) {
        problem = "which is over by the retention";
    } else if (!is_read && !may_lack && !page->more &&
               message_over(club, message, now_us) == OVER_NOT && span != NULL && span->is_in &&
               is_remembered(reader, span) && message->known_at_us < errand->start_us &&
               message->ended_at_us + CLOCKS_US < span->until_us) {
        problem = "which it has to be shown";
    }
    if (problem != NULL) {
        findings_add(&club->world->findings,
                     "%s %s a message of the club of %.6f s, %s: a span since %.6f s", reader->name,
                     row != NULL ? "read" : "did not read", (double)message->asked_at_us / 1e6,
                     problem, span == NULL ? 0.0 : (double)span->from_us / 1e6);
    }
}

static void read_done(void *context, const struct message *answer)
{
    struct errand *errand = context;
    struct club *club = errand->club;
    uint64_t now_ms = UNIX_EPOCH_MS + world_now_us(club->world) / 1000;
    if (answer != NULL && answer->type == MESSAGE_HISTORY) {
        for (uint32_t i = 0; i < club->message_count; i++) {
            struct club_message *message = &club->messages[i];
            message->was_over_by_older = is_over_by_older(club, message, now_ms);
            message_check(errand, message, &answer->history);
        }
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

static const struct club_message *message_of(const struct club *club, const struct id *id)
{
    for (uint32_t i = 0; i < club->message_count; i++) {
        if (id_equal(&club->messages[i].id, id)) {
            return &club->messages[i];
        }
    }
    return NULL;
}

/* A message's stamp tells on which side of an act it was sent. One that is over or deleted has none
 * any more; then its id is all there is, and says it only as well as clocks agreed. */
static bool may_seem_otherwise(const struct club *club, const struct club_message *message,
                               uint64_t act_us)
{
    uint64_t sent_us = message->asked_at_us;
    uint64_t apart_us = sent_us > act_us ? sent_us - act_us : act_us - sent_us;
    return (message->may_be_deleted ||
            message_over(club, message, world_now_us(club->world)) != OVER_NOT) &&
           (club->world->has_wild_clocks || apart_us <= CLOCKS_US);
}

/* The newest that was acknowledged since the guest is in. */
static struct id newest_expected(const struct club *club, const struct person *person)
{
    struct id newest = {{0}};
    for (uint32_t i = 0; i < club->message_count; i++) {
        const struct club_message *message = &club->messages[i];
        if (message->known_at_us != NEVER && person->span->is_in &&
            message->asked_at_us >= person->span->from_us &&
            !may_seem_otherwise(club, message, person->span->from_us) &&
            id_compare(&message->id, &newest) > 0) {
            newest = message->id;
        }
    }
    return newest;
}

static void inbox_check(struct errand *errand, const struct message_inbox_row *row)
{
    struct club *club = errand->club;
    const struct person *person = &club->people[errand->person];
    const struct club_message *last = message_of(club, &row->last);
    uint64_t now_us = world_now_us(club->world);
    if (last != NULL && is_out(person, last->asked_at_us, now_us) &&
        !may_seem_otherwise(club, last, person->span->from_us)) {
        findings_add(&club->world->findings,
                     "%s has a message of %.6f s in the inbox, and had been removed at %.6f s",
                     person->name, (double)last->asked_at_us / 1e6,
                     (double)person->span->from_us / 1e6);
    }
    struct id expected = newest_expected(club, person);
    /* Where so few make a channel, messages bring no event. */
    if (club->is_auditing && row->has_unread && id_compare(&row->last, &expected) < 0) {
        findings_add(&club->world->findings,
                     "%s, in the club since %.6f s, lacks its newest message", person->name,
                     (double)person->span->from_us / 1e6);
    }
    if (club->is_auditing && row->has_left == person->span->is_in) {
        findings_add(&club->world->findings, "%s is %s the club, and the inbox says otherwise",
                     person->name, person->span->is_in ? "in" : "out of");
    }
}

static void inbox_done(void *context, const struct message *answer)
{
    struct errand *errand = context;
    if (answer != NULL && answer->type == MESSAGE_INBOX && answer->inbox.row_count > 0) {
        inbox_check(errand, &answer->inbox.rows[0]);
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

/* ---- devices ---- */

const struct id *club_guest(const struct club *club, uint32_t guest)
{
    COLUMBA_ASSERT(guest < GUESTS);
    return &club->people[guest].id;
}

void club_told(struct club *club, const struct listener *device,
               const struct message_sync_event *event, const struct message_history_row *row)
{
    const struct person *guest = &club->people[device->user];
    if (row == NULL) {
        return;
    }
    const struct club_message *message = message_of(club, &row->message);
    if (message == NULL || message->is_refused) {
        findings_add(&club->world->findings,
                     "a device of %s was told of a message that nobody sent", guest->name);
        return;
    }
    const char *problem = changes_problem(club, guest, message, row, device->asked_us);
    if (!row->is_deleted && was_out_around(guest, message->asked_at_us, message->ended_at_us,
                                           message->known_at_us != NEVER)) {
        problem = "sent while it was out";
    } else if (!row->is_deleted && message_over(club, message, device->asked_us) == OVER_FOR_SURE) {
        problem = "which is over by the retention";
    }
    if (problem != NULL) {
        findings_add(&club->world->findings,
                     "a device of %s was shown a message of the club of %.6f s, %s, with an event "
                     "of kind %u",
                     guest->name, (double)message->asked_at_us / 1e6, problem, event->kind);
    }
}

/* Who is removed before a fan-out was done is not told any more; so only the last stay counts. */
static bool must_be_told(const struct club *club, const struct listener *device,
                         const struct club_message *message)
{
    const struct span *stay = club->people[device->user].span;
    return stay->is_in && message->known_at_us != NEVER && message->asked_at_us > stay->from_us &&
           message->asked_at_us > device->known_since_us &&
           !may_seem_otherwise(club, message, stay->from_us);
}

static void told_check(struct club *club, const struct listener *device, uint32_t kind,
                       const struct id *id, uint64_t asked_us)
{
    const struct person *guest = &club->people[device->user];
    if (!listener_was_told(device, kind, &club->conversation, id)) {
        findings_add(&club->world->findings,
                     "a device of %s, in the club since %.6f s, is complete and lacks an event of "
                     "kind %u of %.6f s",
                     guest->name, (double)guest->span->from_us / 1e6, kind, (double)asked_us / 1e6);
    }
}

void club_told_all(struct club *club, const struct listener *device)
{
    for (uint32_t i = 0; i < club->message_count; i++) {
        const struct club_message *message = &club->messages[i];
        if (must_be_told(club, device, message)) {
            told_check(club, device, HAPPENED_MESSAGE, &message->id, message->asked_at_us);
        }
    }
    for (uint32_t i = 0; i < club->revision_count; i++) {
        const struct revision *revision = &club->revisions[i];
        const struct club_message *message = &club->messages[revision->message];
        /* To delete what is over is answered, and nothing is done. */
        if (revision->outcome == OUTCOME_DONE && must_be_told(club, device, message) &&
            message_over(club, message, revision->ended_at_us) == OVER_NOT) {
            told_check(club, device, revision->is_deletion ? HAPPENED_DELETION : HAPPENED_CHANGE,
                       revision->is_deletion ? &message->id : &revision->id, revision->asked_at_us);
        }
    }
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
    uint32_t guest = (uint32_t)random_below(&club->random, GUESTS);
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
    random_init(&club->random, world->options.seed, STREAM_CLUB);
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
