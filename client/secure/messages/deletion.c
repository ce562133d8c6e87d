/*
 * Deletions of messages, for everyone or for one user (hidings). The nodes keep nothing of what was
 * deleted, so they would have the last word on what devices forget: therefore the device that
 * deletes signs it, in a row beside the conversation, and the others look there: first for the
 * sender's signature, then for a moderator's.
 *
 * A device's signature outlasts its removal, if the message and the signature are from before that.
 * The message's time is signed. The signature's is the nodes' word, so a thief with their help can
 * still delete what the device could have deleted while it was linked, and nothing later.
 */
#include <sodium.h>

#include "base/hlc.h"
#include "client/runtime/library.h"
#include "client/secure/device.h"
#include "client/secure/messages/envelope.h"
#include "client/secure/file.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/messages/moderators.h"
#include "client/secure/refusal.h"
#include "client/secure/messages/withheld.h"

/* It sorts after "key", by which the nodes know a public row: proto/sharing.h. */
#define TAG_COLUMN "tag"
#define CONTEXT_BYTES 18u
#define SIGNED_BYTES (CONTEXT_BYTES + 2u * ID_BYTES)

/* A clearing hides all messages up to one. */
static bool is_clearing(struct device *device)
{
    const task_step step = device_task(device)->begin;
    return step == chat_clear || step == clearing_read;
}

static bool is_hiding(struct device *device)
{
    const task_step step = device_task(device)->begin;
    return step == message_hide || step == hiding_read || is_clearing(device);
}

/* A hiding and a clearing of the same message share its row. */
static const char *key_column(struct device *device)
{
    return is_clearing(device) ? "clearing key" : "key";
}

static const char *signature_column(struct device *device)
{
    return is_clearing(device) ? "clearing signature" : "signature";
}

/* All users read the one table, and nobody else's partition of the other: proto/sharing.h. */
static const char *table_of(struct device *device)
{
    return is_hiding(device) ? "mls hidings" : "mls deletions";
}

/* What is signed: this message of this conversation. */
static void signed_make(struct device *device, uint8_t *out)
{
    static const char contexts[2][CONTEXT_BYTES + 1] = {"columba deletion 1", "columba hiding 1"};
    memcpy(out, is_clearing(device) ? "columba clearing 1" : contexts[is_hiding(device)],
           CONTEXT_BYTES);
    memcpy(out + CONTEXT_BYTES, device->conversation.bytes, ID_BYTES);
    memcpy(out + CONTEXT_BYTES + ID_BYTES, device_task(device)->message.bytes, ID_BYTES);
}

/* The row is its user's alone to write: proto/sharing.h. */
static struct slice partition_make(struct device *device, const char *sender)
{
    uint8_t *partition = task_allocate(device, strlen(sender) + 1 + ID_BYTES);
    struct slice conversation = slice_of(device->conversation.bytes, ID_BYTES);
    return partition == NULL
               ? slice_of(NULL, 0)
               : slice_of(partition, owned_make(slice_of_text(sender), conversation, partition));
}

static bool is_sender(struct device *device, const char *user)
{
    const struct id message = id_in(&device_task(device)->message);
    const struct id sender = id_of_name(ID_USER, slice_of_text(user));
    return message_id_is_of_sender(&message, &sender);
}

/* ---- deleting ---- */

/* Own texts and attachments' keys, but for those of the session's current page. After a failure
 * they go with their age. */
static void cleared_forget(struct device *device)
{
    const struct id up_to = id_in(&device_task(device)->message);
    database_begin(&device->database, DATABASE_WRITE);
    database_do(&device->database,
                "UPDATE texts SET state = 2, body = x'', proof = NULL, secret = NULL"
                " WHERE conversation = ?1 AND message <= ?2"
                " AND state != 1 AND (body != x'' OR length(secret) > 0)",
                VALUES(of_id(&device->conversation), of_id(&up_to)));
    (void)database_end(&device->database);
}

static void deletion_done(struct device *device, const struct answer *answer)
{
    (void)answer;
    (void)file_texts_forget(device, device_task(device)); /* else they go with their age */
    if (is_clearing(device)) {
        cleared_forget(device);
    }
    task_finish(device);
}

static bool is_moderating(struct device *device)
{
    return !is_hiding(device) && !is_sender(device, device->user);
}

/* Only now: the signature of a member whom the nodes have rejected must not count. */
static void deletion_accepted(struct device *device, const struct answer *answer)
{
    if (is_moderating(device)) {
        moderator_announce(device, deletion_done);
    } else {
        deletion_done(device, answer);
    }
}

static void deletion_ask(struct device *device, const struct answer *answer)
{
    const struct task *task = device_task(device);
    (void)answer;
    device_ask(device,
               &(struct ask){.type = is_clearing(device) ? ASK_CLEAR_CHAT : ASK_DELETE,
                             .of.deletion = {.flags = COLUMBA_DELETE_UNSIGNED, /* signed above */
                                             .from = device->user,
                                             .conversation = task->conversation,
                                             .message = task->message,
                                             .change = &task->change,
                                             .only_for_me = is_hiding(device)}},
               deletion_accepted);
}

static void deletion_sign(struct device *device)
{
    uint8_t text[SIGNED_BYTES], public[crypto_sign_PUBLICKEYBYTES];
    uint8_t secret[crypto_sign_SECRETKEYBYTES];
    struct slice key = mls_identity_signature_key(device->identity);
    uint8_t *signature = task_allocate(device, crypto_sign_BYTES + MODERATOR_TAG_BYTES);
    struct columba_row_column *columns = task_allocate(device, 3 * sizeof(columns[0]));
    struct slice partition = partition_make(device, device->user);
    if (signature == NULL || columns == NULL || partition.data == NULL) {
        return;
    }
    uint8_t *tag = signature + crypto_sign_BYTES;
    const bool has_tag = is_moderating(device) && moderator_tag_make(device, key, tag);
    if (device->is_over) {
        return;
    }
    signed_make(device, text);
    crypto_sign_seed_keypair(public, secret, mls_identity_seed(device->identity).data);
    crypto_sign_detached(signature, NULL, text, sizeof(text), secret);
    sodium_memzero(secret, sizeof(secret));
    columns[0] = (struct columba_row_column){
        .name = key_column(device), .value = key.data, .value_bytes = key.size};
    columns[1] = (struct columba_row_column){
        .name = signature_column(device), .value = signature, .value_bytes = crypto_sign_BYTES};
    columns[2] = (struct columba_row_column){
        .name = TAG_COLUMN, .value = tag, .value_bytes = MODERATOR_TAG_BYTES};
    device_ask(device,
               &(struct ask){.type = ASK_PUT,
                             .of.write = {.table = table_of(device),
                                          .partition = partition.data,
                                          .partition_bytes = partition.size,
                                          .row = device_task(device)->message.bytes,
                                          .row_bytes = ID_BYTES,
                                          .columns = columns,
                                          .column_count = has_tag ? 3 : 2}},
               deletion_ask);
}

/* Outside the group, the tag proves that the device could read the message. */
static void moderator_located(struct device *device)
{
    uint8_t tag[MODERATOR_TAG_BYTES];
    if (group_is_ours(device) ||
        moderator_tag_make(device, mls_identity_signature_key(device->identity), tag)) {
        deletion_sign(device);
    } else if (!device->is_over) {
        task_fail(device, ERR_NOT_ALLOWED, NOT_IN_TEXT); /* no device would accept its signature */
    }
}

static void moderator_admitted(struct device *device)
{
    group_find(device, moderator_located);
}

void message_delete(struct device *device)
{
    people_admit(device, is_sender(device, device->user) ? deletion_sign : moderator_admitted);
}

void message_hide(struct device *device)
{
    people_admit(device, deletion_sign);
}

void chat_clear(struct device *device)
{
    message_hide(device);
}

/* ---- what the nodes say was deleted ---- */

/* Whoever the nodes name: a sender who deleted without a signature would otherwise leave a text on
 * the devices that no moderator can delete again. */
static void removal_accept(struct device *device)
{
    const struct id message = id_in(&device_task(device)->message);
    (void)withheld_settle(device, &device->conversation, &message); /* else it is missed */
    if (envelope_forget(device)) {
        task_finish(device);
    }
}

/* What this device never had it can be told to forget. */
static void deletion_unproven(struct device *device)
{
    struct task *task = device_task(device);
    if (device->allows_moderation && !is_hiding(device)) {
        removal_accept(device);
        return;
    }
    /* An application without keys clears without a signature, which is no forgery. */
    if (!is_clearing(device) && !task->is_probe && file_has_read(device, task)) {
        refusal_count_message(device, REFUSED_FORGERY);
        task->problem = ERR_WRONG_KEY;
        task->problem_text = is_hiding(device)
                                 ? "the nodes report that this user deleted it, but none of the "
                                   "user's devices signed the deletion"
                                 : "the nodes report that it was deleted, but none of the sender's "
                                   "linked devices signed the deletion";
    }
    if (!device->is_over) {
        task_finish(device);
    }
}

static void signature_ask(struct device *device);

static void moderator_next(struct device *device)
{
    if (device->moderators.count == 0 && device->tries_admins) {
        deletion_unproven(device);
        return;
    }
    if (device->moderators.count == 0) {
        device->tries_admins = true;
        moderators_list(device, moderator_next);
        return;
    }
    device->moderators.count--;
    device_task(device)->from = device->moderators.names[device->moderators.count];
    signature_ask(device);
}

static void signature_lacks(struct device *device)
{
    if (device->tries_moderators) {
        moderator_next(device);
    } else if (is_hiding(device) || !is_sender(device, device_task(device)->from)) {
        deletion_unproven(device);
    } else {
        device->tries_moderators = true;
        device->tries_admins = false;
        moderators_find(device, moderator_next);
    }
}

/* A device may have signed before it had heard of its removal: that is no reason for an alarm. */
static void deletion_looked(struct device *device)
{
    const struct task *task = device_task(device);
    const uint64_t until_ms = known_listed_until(device, slice_of_text(task->from), device->sender);
    const bool is_excused = until_ms > 0 && (is_hiding(device) || device->tries_moderators ||
                                             is_sender(device, task->from));
    const bool is_proven = is_excused && device->signed_ms < until_ms &&
                           columba_message_id_unix_ms(&task->message) < until_ms;
    if (device->is_over) {
        return;
    }
    if (is_excused) {
        const struct id message = id_in(&device_task(device)->message);
        (void)withheld_settle(device, &device->conversation, &message); /* else it is missed */
    }
    if (is_proven) {
        device_task(device)->is_proven = true;
        if (is_clearing(device)) {
            cleared_forget(device);
        }
        if (envelope_forget(device)) {
            task_finish(device);
        }
    } else {
        signature_lacks(device);
    }
}

static uint64_t written_ms(const struct columba_row *row, const char *column)
{
    for (size_t i = 0; i < row->column_count; i++) {
        if (strcmp(row->columns[i].name, column) == 0) {
            return hlc_unix_ms(row->columns[i].stamp);
        }
    }
    return UINT64_MAX;
}

static void deletion_told(struct device *device, const struct answer *answer)
{
    uint8_t text[SIGNED_BYTES];
    struct slice key = column_of(first_row(answer), key_column(device));
    struct slice signature = column_of(first_row(answer), signature_column(device));
    signed_make(device, text);
    if (key.size != crypto_sign_PUBLICKEYBYTES || signature.size != crypto_sign_BYTES ||
        crypto_sign_verify_detached(signature.data, text, sizeof(text), key.data) != 0) {
        signature_lacks(device);
        return;
    }
    if (device->tries_moderators &&
        !moderator_is_insider(device, device_task(device)->from, key,
                              column_of(first_row(answer), TAG_COLUMN))) {
        if (!device->is_over) {
            signature_lacks(device);
        }
        return;
    }
    device->signed_ms = written_ms(first_row(answer), signature_column(device));
    device->sender = task_copy(device, key);
    if (!device->is_over) {
        people_look(device, &device_task(device)->from, 1, deletion_looked);
    }
}

static void signature_ask(struct device *device)
{
    struct slice partition = partition_make(device, device_task(device)->from);
    if (partition.data != NULL) {
        device_ask(device,
                   &(struct ask){.type = ASK_GET,
                                 .of.read = {.table = table_of(device),
                                             .partition = partition.data,
                                             .partition_bytes = partition.size,
                                             .row = device_task(device)->message.bytes,
                                             .row_bytes = ID_BYTES}},
                   deletion_told);
    }
}

/* Also without a group, like a hiding: the message may have come from an archive. */
void deletion_read(struct device *device)
{
    signature_ask(device);
}

void hiding_read(struct device *device)
{
    device_task(device)->from = device->user;
    signature_ask(device);
}

void clearing_read(struct device *device)
{
    hiding_read(device);
}
