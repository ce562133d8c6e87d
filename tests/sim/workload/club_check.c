#include "base/assert.h"
#include "base/bytes.h"
#include "node/store/row/schema.h"
#include "proto/change.h"
#include "tests/sim/workload/club_parts.h"
#include "tests/sim/workload/listener.h"
#include "tests/sim/replicas.h"

/* ---- spans ---- */

const struct span *club_span_of(const struct person *person, uint64_t from_us, uint64_t until_us)
{
    for (const struct span *span = person->span; span != NULL; span = span->before) {
        if (span->from_us <= from_us && until_us <= span->until_us) {
            return span;
        }
    }
    return NULL;
}

bool club_is_out(const struct person *person, uint64_t from_us, uint64_t until_us)
{
    const struct span *span = club_span_of(person, from_us, until_us);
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

/* ---- pages ---- */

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
    return club_is_out(person, asked_us > CLOCKS_US ? asked_us - CLOCKS_US : 0, until_us);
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

/* A node whose clock is far ahead stands aside, unless a majority has confirmed that clock. What it
 * takes then counts as sent at its time (docs/internals/design/clocks.md). */
static bool is_stamped_after(const struct club *club, const struct club_message *message,
                             const struct span *span)
{
    return club->world->has_wild_clocks && span->until_us != NEVER &&
           replicas_stamp_ms(club->world, &club->conversation, &message->id) + CLOCKS_US / 1000 >=
               UNIX_EPOCH_MS + span->until_us / 1000;
}

/* The same of one far behind, by which somebody came for the first time. */
static bool has_come_by_slow_clock(const struct club *club, const struct person *reader,
                                   const struct span *span)
{
    return club->world->has_wild_clocks && span->before == NULL && span->until_us != NEVER &&
           replicas_reading_ms(club->world, &club->conversation, &reader->id) + CLOCKS_US / 1000 <
               UNIX_EPOCH_MS + span->until_us / 1000;
}

/* Then its id is held against versions that may be minutes ahead (docs/internals/design/clocks.md).
 */
static bool has_lost_its_stamp(const struct club *club, const struct club_message *message)
{
    return club->world->has_wild_clocks &&
           replicas_have_it_settled(club->world, &club->conversation, &message->id);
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
    const struct span *span = club_span_of(reader, from_us, ended_us);
    uint64_t now_us = world_now_us(club->world);
    const char *problem =
        row == NULL ? NULL : changes_problem(club, reader, message, row, errand->start_us);
    if (is_read && message->is_refused) {
        problem = "which was refused";
    } else if (is_read && span != NULL && !span->is_in &&
               (ended_us >= NEVER - 1 || ended_us + CLOCKS_US < span->until_us) &&
               !has_lost_its_stamp(club, message) && !is_stamped_after(club, message, span) &&
               !has_come_by_slow_clock(club, reader, span)) {
        problem = "sent while it was out";
    } else if (is_read && message_over(club, message, errand->start_us) == OVER_FOR_SURE) {
        problem = "which is over by the retention";
    } else if (!is_read && !may_lack && !page->more &&
               message_over(club, message, now_us) == OVER_NOT && span != NULL && span->is_in &&
               is_remembered(reader, span) && message->known_at_us < errand->start_us &&
               message->ended_at_us + CLOCKS_US < span->until_us &&
               !is_stamped_after(club, message, span)) {
        problem = "which it has to be shown";
    }
    if (problem != NULL) {
        findings_add(&club->world->findings,
                     "%s %s a message of the club of %.6f s, %s: a span since %.6f s", reader->name,
                     row != NULL ? "read" : "did not read", (double)message->asked_at_us / 1e6,
                     problem, span == NULL ? 0.0 : (double)span->from_us / 1e6);
    }
}

void club_page_check(struct errand *errand, const struct message_history *page)
{
    struct club *club = errand->club;
    uint64_t now_ms = UNIX_EPOCH_MS + world_now_us(club->world) / 1000;
    for (uint32_t i = 0; i < club->message_count; i++) {
        struct club_message *message = &club->messages[i];
        message->was_over_by_older = is_over_by_older(club, message, now_ms);
        message_check(errand, message, page);
    }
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

void club_inbox_check(struct errand *errand, const struct message_inbox_row *row)
{
    struct club *club = errand->club;
    const struct person *person = &club->people[errand->person];
    const struct club_message *last = message_of(club, &row->last);
    uint64_t now_us = world_now_us(club->world);
    if (last != NULL && club_is_out(person, last->asked_at_us, now_us) &&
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

/* A deletion also reaches whoever has left since. */
static bool could_read(const struct club *club, const struct listener *device,
                       const struct club_message *message)
{
    if (message->known_at_us == NEVER || message->asked_at_us < CLOCKS_US ||
        message->asked_at_us <= device->known_since_us || club->world->has_wild_clocks) {
        return false;
    }
    const struct person *guest = &club->people[device->user];
    const struct span *stay =
        club_span_of(guest, message->asked_at_us - CLOCKS_US, message->known_at_us + CLOCKS_US);
    return stay != NULL && stay->is_in && is_remembered(guest, stay);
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
        const bool is_due = must_be_told(club, device, message) ||
                            (revision->is_deletion && could_read(club, device, message));
        if (revision->outcome == OUTCOME_DONE && is_due &&
            message_over(club, message, revision->ended_at_us) == OVER_NOT) {
            told_check(club, device, revision->is_deletion ? HAPPENED_DELETION : HAPPENED_CHANGE,
                       revision->is_deletion ? &message->id : &revision->id, revision->asked_at_us);
        }
    }
}
