/*
 * The sender's device judges a request:
 *
 *   is it ours to answer? -> the asker's device list -> its member row -> answer -> remove, signal
 *
 * Only the device that encrypted a message knows whom it was for. Its user's other devices stay
 * silent, unless that device is gone.
 */
#include "base/assert.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/file.h"
#include "client/secure/reports/proof.h"
#include "client/secure/resend/errand.h"
#include "client/secure/resend/readers.h"
#include "proto/content.h"

static void verdict_finish(struct device *device, enum resend_verdict verdict)
{
    errand_of(device)->result = verdict;
    task_finish(device);
}

static void request_removed(struct device *device, const struct answer *answer)
{
    (void)answer;
    (errand_of(device)->result == RESEND_UNANSWERED ? task_finish : errand_signal)(device);
}

static void request_remove(struct device *device)
{
    const struct ask ask = errand_mail(device, device->user, &errand_of(device)->request.place,
                                       slice_of(nullptr, 0), 0);
    if (!device->is_over) {
        device_ask(device, &ask, request_removed);
    }
}

static void answer_written(struct device *device, const struct answer *answer)
{
    (void)answer;
    request_remove(device);
}

/* A copy must not outlive its message on the nodes. */
static uint32_t answer_lifetime_s(const struct device *device, uint64_t expiry_ms)
{
    if (expiry_ms == 0 || expiry_ms > device->unix_ms + (RESEND_REQUEST_LIFETIME_S * 1000ULL)) {
        return RESEND_REQUEST_LIFETIME_S;
    }
    return expiry_ms > device->unix_ms + 1000 ? (uint32_t)((expiry_ms - device->unix_ms) / 1000)
                                              : 1;
}

/* An edit that does not fit beside its message is asked for afterwards. False: nothing fits, or the
 * text would stay without its edit. */
static bool copy_trim(const struct resend_request *request, struct resend_answer *answer)
{
    struct message_history_row *row = &answer->row;
    if (row->edited.size > 0 && row->edit_proof.size == 0) {
        return false;
    }
    if (request->has_text) {
        row->content.size = row->proof.size = 0;
    }
    if (!resend_answer_fits(answer)) {
        row->edited.size = row->edit_proof.size = 0;
        row->edit_number = 0;
    }
    return row->content.size + row->edited.size > 0 && resend_answer_fits(answer);
}

static void answer_write(struct device *device, enum resend_verdict verdict)
{
    struct errand *errand = errand_of(device);
    struct resend_answer answer = {.verdict = verdict, .row = errand->answer.row};
    const uint32_t lifetime_s = answer_lifetime_s(device, call_expiry(&answer.row));
    if (verdict != RESEND_COPY || !copy_trim(&errand->request, &answer)) {
        answer = (struct resend_answer){.verdict = verdict == RESEND_COPY ? RESEND_GONE : verdict};
    }
    const struct slice value =
        resend_answer_write(device, &errand->request, &answer, &device->arena);
    if (value.size == 0) {
        request_remove(device); /* an honest device asks again */
        return;
    }
    struct mail_place place = errand->request.place;
    place.kind = MAIL_ANSWER;
    const struct ask ask = errand_mail(device, errand->request.user, &place, value, lifetime_s);
    if (!device->is_over) {
        errand->result = answer.verdict;
        device_ask(device, &ask, answer_written);
    }
}

/* Of the message, or of the edit if the asker lacks only that. */
static uint64_t sent_ms_of(const struct errand *errand)
{
    struct content edit;
    return errand->request.has_text &&
                   content_decode(errand->answer.row.edited, &edit) == COLUMBA_OK
               ? edit.created_at_ms
               : message_id_unix_ms(&errand->request.place.message);
}

/* The task may have failed. */
static enum resend_verdict verdict_find(struct device *device, const struct roster *roster,
                                        const struct roster_act *asker)
{
    const struct errand *errand = errand_of(device);
    const struct slice user = slice_of_text(errand->request.user);
    struct sent_text sent;
    if (!readers_sent_text(device, &sent) || sent.number == 0) {
        return RESEND_GONE;
    }
    if (!readers_have_user(device, user, sent.number)) {
        return RESEND_NOT_OWED;
    }
    if (!errand->is_stored) {
        return RESEND_GONE;
    }
    const uint64_t sent_ms = sent_ms_of(errand);
    if (sent_ms + RESEND_WINDOW_MS < device->unix_ms) {
        return RESEND_TOO_OLD;
    }
    /* Nobody reads of whom the other members' devices cannot know. */
    if (!file_group(device) || device->group == nullptr ||
        !group_has_user(device->group->mls, user) || readers_have_lost(device, asker->key) ||
        device->is_over) {
        return RESEND_NEEDS_ADMISSION;
    }
    return errand->is_approved ||
                   readers_have_device(device, user, roster, asker, sent.number, sent_ms)
               ? RESEND_COPY
               : RESEND_NEEDS_APPROVAL;
}

static void member_told(struct device *device, const struct answer *answer)
{
    const struct resend_request *request = &errand_of(device)->request;
    struct known known;
    if (!known_read(device, slice_of_text(request->user), &known)) {
        return;
    }
    const struct roster_act *asker =
        roster_find_key(&known.roster, slice_of(request->place.asker, ROSTER_KEY_BYTES));
    if (asker == nullptr || errand_member(answer, request->user) == nullptr) {
        request_remove(device);
        return;
    }
    const enum resend_verdict verdict = verdict_find(device, &known.roster, asker);
    if (!device->is_over) {
        (verdict > RESEND_TOO_OLD ? verdict_finish : answer_write)(device, verdict);
    }
}

static void asker_looked(struct device *device)
{
    errand_member_ask(device, device_task(device)->from, member_told);
}

/* False too where the task has failed. */
static bool is_ours_to_answer(struct device *device)
{
    const struct errand *errand = errand_of(device);
    const struct message_history_row *row = &errand->answer.row;
    struct sent_text sent;
    struct known own;
    if (!readers_sent_text(device, &sent)) {
        return false;
    }
    if (sent.number != 0) { /* the store gets a text's proof with its echo */
        return errand->is_stored
                   ? !errand->request.has_text || row->edit_number >= errand->request.edit_number
                   : sent.is_echoed;
    }
    const struct slice author = proof_key(row->proof);
    return errand->is_stored && known_read(device, slice_of_text(device->user), &own) &&
           (slice_equal(author, mls_identity_signature_key(device->identity)) ||
            roster_find_key(&own.roster, author) == nullptr);
}

static void answerer_admitted(struct device *device)
{
    if (is_ours_to_answer(device)) {
        people_look(device, &device_task(device)->from, 1, asker_looked);
    } else if (!device->is_over) {
        task_finish(device);
    }
}

static void answer_begin(struct device *device)
{
    people_admit(device, answerer_admitted);
}

struct columba_future *resend_answer(struct columba_secure *secure, const char *conversation,
                                     const struct resend_request *request,
                                     const struct message_history_row *stored, bool is_approved)
{
    COLUMBA_ASSERT(request->place.kind == MAIL_REQUEST);
    struct errand errand = {
        .request = *request, .is_approved = is_approved, .result = RESEND_UNANSWERED};
    if (stored != nullptr && stored->proof.size > 0) {
        COLUMBA_ASSERT(!stored->is_deleted);
        errand.is_stored = true;
        errand.answer.row = (struct message_history_row){.message = stored->message,
                                                         .content = stored->content,
                                                         .proof = stored->proof,
                                                         .edited = stored->edited,
                                                         .edit_proof = stored->edit_proof,
                                                         .edit_number = stored->edit_number,
                                                         .lifetime_s = stored->lifetime_s};
    }
    return errand_call(secure, answer_begin, &errand, conversation, request->user);
}
