/* The device that cannot decrypt a message: its request, and its check of the answer. */
#include <stdio.h>

#include "base/assert.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/messages/withheld.h"
#include "client/secure/reports/proof.h"
#include "client/secure/resend/errand.h"
#include "proto/content.h"
#include "proto/pair.h"

/* ---- asking ---- */

static struct ask request_ask(struct device *device, size_t index)
{
    const struct resend_want *want = &errand_of(device)->wants[index];
    const char *sender = device_task(device)->from;
    struct resend_request request = {
        .place = {.kind = MAIL_REQUEST,
                  .conversation = device->conversation,
                  .message = want->message},
        .has_text = want->has_text,
        .edit_number = want->edit_number,
    };
    memcpy(request.place.asker, mls_identity_signature_key(device->identity).data,
           ROSTER_KEY_BYTES);
    memcpy(request.fresh_key, want->fresh_key, sizeof(request.fresh_key));
    (void)snprintf(request.user, sizeof(request.user), "%s", device->user);
    const struct slice value = resend_request_write(device, sender, &request, &device->arena);
    if (value.size == 0) {
        task_fail(device, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return (struct ask){.type = ASK_NOTHING};
    }
    return errand_mail(device, sender, &request.place, value, RESEND_REQUEST_LIFETIME_S);
}

/* A linked device gets its user's earlier messages from the archive. A direct conversation's first
 * message is older than its members. */
static void joining_told(struct device *device, const struct answer *answer)
{
    struct errand *errand = errand_of(device);
    const struct columba_member *member = errand_member(answer, device->user);
    struct known own;
    if (!known_read(device, slice_of_text(device->user), &own)) {
        return;
    }
    const struct roster_act *listed = roster_find(&own.roster, slice_of_text(device->name));
    const uint64_t linked_ms = listed != nullptr && listed->kind == ROSTER_ADD ? listed->at_ms : 0;
    const bool is_pair = pair_is_named(slice_of_text(device_task(device)->conversation));
    const uint64_t joined_ms = member == nullptr || is_pair ? 0 : member->joined_at_ms;
    size_t count = 0;
    for (size_t i = 0; i < errand->want_count; i++) {
        const struct resend_want want = errand->wants[i];
        const uint64_t sent_ms = message_id_unix_ms(&want.message);
        if (want.has_text ||
            (sent_ms >= linked_ms && (want.was_delivered || sent_ms >= joined_ms))) {
            errand->wants[count++] = want;
        } else {
            errand->result |= UINT64_C(1) << i;
        }
    }
    device_ask_each(device, count, request_ask, nullptr, count > 0 ? errand_signal : task_finish);
}

static void asker_admitted(struct device *device)
{
    errand_member_ask(device, device->user, joining_told);
}

static void ask_begin(struct device *device)
{
    people_admit(device, asker_admitted);
}

struct columba_future *resend_ask(struct columba_secure *secure, const char *conversation,
                                  const char *sender, const struct resend_want *wants, size_t count)
{
    COLUMBA_ASSERT(count > 0 && count <= RESEND_BATCH_MAX);
    struct errand errand = {.want_count = count};
    errand.request.place.conversation = id_of_name(ID_CONVERSATION, slice_of_text(conversation));
    memcpy(errand.wants, wants, count * sizeof(wants[0]));
    return errand_call(secure, ask_begin, &errand, conversation, sender);
}

/* ---- checking the answer ---- */

/* Without a proof, a sender could show a text that cannot be reported. False too where the task has
 * failed. */
static bool text_is_proven(struct device *device, uint8_t kind, struct slice text,
                           struct slice proof)
{
    const struct task *task = device_task(device);
    const struct proof_claim claim = {.conversation = device->conversation,
                                      .message = id_in(&task->message),
                                      .kind = kind,
                                      .content = text};
    struct content content;
    if (content_decode(text, &content) != COLUMBA_OK || content.type == COLUMBA_TYPE_SECURE ||
        !slice_equal(content.sender, slice_of_text(task->from))) {
        return false;
    }
    const enum columba_error error = proof_verify(proof, &claim, &device->arena);
    if (error == ERR_NO_MEMORY) {
        task_fail(device, error, "%s", error_text(error));
    }
    return error == COLUMBA_OK && known_had(device, content.sender, proof_key(proof));
}

/* False too where the task has failed. */
static bool message_is_accepted(struct device *device, const struct message_history_row *row)
{
    struct task *task = device_task(device);
    const struct id message = id_in(&task->message);
    const struct id sender = id_of_name(ID_USER, slice_of_text(task->from));
    if (!message_id_is_of_sender(&message, &sender) ||
        !text_is_proven(device, TEXT_MESSAGE, row->content, row->proof)) {
        return false;
    }
    task->body = row->content;
    device->sender = proof_key(row->proof);
    database_begin(&device->database, DATABASE_WRITE);
    const bool is_first_copy = moves_accept(device, task);
    withheld_note_given(device, &device->conversation, &message);
    return task_file_end(device) && is_first_copy;
}

bool errand_copy_is_proven(struct device *device, const struct message_history_row *copy)
{
    return (copy->edited.size == 0 ||
            text_is_proven(device, TEXT_EDIT, copy->edited, copy->edit_proof)) &&
           (copy->content.size == 0 || message_is_accepted(device, copy));
}

/* A removed key could otherwise write under the id of a message that this device lacks. */
static void sender_looked(struct device *device)
{
    struct errand *errand = errand_of(device);
    struct known known;
    if (!known_read(device, slice_of_text(device_task(device)->from), &known)) {
        return;
    }
    const bool is_good = roster_find_key(&known.roster, slice_of(errand->answer.sender_key,
                                                                 ROSTER_KEY_BYTES)) != nullptr &&
                         errand_copy_is_proven(device, &errand->answer.row);
    if (!device->is_over) {
        errand->result = is_good;
        task_finish(device);
    }
}

static void verify_begin(struct device *device)
{
    people_look(device, &device_task(device)->from, 1, sender_looked);
}

struct columba_future *resend_verify(struct columba_secure *secure, const struct mail_place *place,
                                     const char *sender, const struct resend_answer *answer)
{
    return errand_call(secure, verify_begin,
                       &(struct errand){.request.place = *place, .answer = *answer}, "", sender);
}
