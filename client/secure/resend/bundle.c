#include "client/secure/resend/bundle.h"

#include <sodium.h>

#include "base/assert.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/file.h"
#include "client/secure/reports/proof.h"
#include "client/secure/resend/errand.h"
#include "proto/content.h"

/* No verdict has this value, so an answer cannot pass for a part. */
#define FORMAT ((uint8_t)128)

void bundle_key_write(const struct bundle_place *place, uint8_t out_key[BUNDLE_KEY_BYTES])
{
    struct writer key = writer_of(out_key, BUNDLE_KEY_BYTES);
    writer_id(&key, &place->conversation);
    writer_id(&key, &place->announcement);
    writer_u32(&key, place->index);
    COLUMBA_ASSERT(writer_done(&key).size == BUNDLE_KEY_BYTES);
}

void bundle_head_write(const struct bundle_place *place, bool is_last,
                       uint8_t out_head[BUNDLE_HEAD_BYTES])
{
    out_head[0] = FORMAT;
    bundle_key_write(place, out_head + 1);
    out_head[BUNDLE_HEAD_BYTES - 1] = is_last;
}

bool bundle_copy_append(struct writer *part, const struct message_history_row *copy)
{
    struct writer longer = *part;
    writer_id(&longer, &copy->message);
    mail_copy_write(&longer, copy);
    if (!longer.failed) {
        *part = longer;
    }
    return !longer.failed;
}

bool bundle_part_read(struct slice bytes, const struct bundle_place *place,
                      struct bundle_part *out_part)
{
    uint8_t head[BUNDLE_HEAD_BYTES];
    struct reader reader = reader_of(bytes);
    bundle_head_write(place, false, head);
    const bool is_in_place =
        slice_equal(reader_bytes(&reader, sizeof(head) - 1), slice_of(head, sizeof(head) - 1));
    out_part->is_last = reader_u8(&reader) != 0;
    out_part->count = 0;
    while (!reader.failed && reader_left(&reader) > 0 && out_part->count < BUNDLE_COPIES_MAX) {
        const struct id message = reader_id(&reader);
        out_part->copies[out_part->count] = mail_copy_read(&reader);
        out_part->copies[out_part->count++].message = message;
    }
    return is_in_place && reader_is_done(&reader);
}

static struct columba_future *bundle_call(struct columba_secure *secure, task_step step,
                                          const struct bundle_place *place, struct slice part,
                                          const char *name, const char *user)
{
    const struct errand errand = {
        .request.place.conversation = place->conversation, .bundle = *place, .part = part};
    return errand_call(secure, step, &errand, name, user);
}

/* ---- the member who shares ---- */

static void recipient_told(struct device *device, const struct answer *answer)
{
    const char *user = device_task(device)->from;
    struct known known;
    if (!known_read(device, slice_of_text(user), &known)) {
        return;
    }
    if (errand_member(answer, user) == nullptr) {
        task_fail(device, ERR_NOT_A_MEMBER, "%.128s is no member: add the user first", user);
    } else if (answer->lacks_history) {
        task_fail(device, ERR_NOT_ALLOWED,
                  "%.128s was added while the history was hidden from new members: change the "
                  "setting `history`, and then remove the user and add them again",
                  user);
    } else if (known.roster.device_count == 0) {
        task_fail(device, ERR_STALE_MEMBERS,
                  "%.128s has no encrypting device yet: share when the user has opened one", user);
    } else {
        task_finish(device);
    }
}

static void recipient_looked(struct device *device)
{
    errand_member_ask(device, device_task(device)->from, recipient_told);
}

static void sharer_admitted(struct device *device)
{
    people_look(device, &device_task(device)->from, 1, recipient_looked);
}

static void check_begin(struct device *device)
{
    people_admit(device, sharer_admitted);
}

struct columba_future *bundle_check(struct columba_secure *secure, const char *conversation,
                                    const char *user)
{
    const struct bundle_place place = {
        .conversation = id_of_name(ID_CONVERSATION, slice_of_text(conversation))};
    return bundle_call(secure, check_begin, &place, slice_of(nullptr, 0), conversation, user);
}

/* One device's row, in the task's memory. */
struct parcel {
    uint8_t credential[CREDENTIAL_MAX_BYTES];
    size_t credential_bytes;
    uint8_t key[BUNDLE_KEY_BYTES];
    struct columba_row_column column;
};

static struct ask parcel_ask(struct device *device, size_t index)
{
    const struct parcel *parcel = &errand_of(device)->parcels[index];
    return (struct ask){.type = ASK_PUT,
                        .of.write = {.table = SHARING_RESENDS,
                                     .partition = parcel->credential,
                                     .partition_bytes = parcel->credential_bytes,
                                     .row = parcel->key,
                                     .row_bytes = sizeof(parcel->key),
                                     .columns = &parcel->column,
                                     .column_count = 1}};
}

/* False: the device is not in the group, where the other members would see it. Or the task has
 * failed. */
static bool parcel_fill(struct device *device, const struct roster_act *listed,
                        struct parcel *out_parcel)
{
    const struct errand *errand = errand_of(device);
    uint8_t recipient[crypto_box_PUBLICKEYBYTES];
    out_parcel->credential_bytes = credential_make(slice_of_text(device_task(device)->from),
                                                   listed->name, out_parcel->credential);
    if (!group_is_ours(device) ||
        !group_has(device->group->mls,
                   slice_of(out_parcel->credential, out_parcel->credential_bytes), listed->key) ||
        crypto_sign_ed25519_pk_to_curve25519(recipient, listed->key.data) != 0) {
        return false;
    }
    const struct slice box = mail_box_seal(device, recipient, errand->part, &device->arena);
    if (box.size == 0) {
        task_fail(device, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return false;
    }
    bundle_key_write(&errand->bundle, out_parcel->key);
    out_parcel->column = (struct columba_row_column){.name = MAILBOX_COLUMN,
                                                     .value = box.data,
                                                     .value_bytes = box.size,
                                                     .lifetime_s = RESEND_REQUEST_LIFETIME_S};
    return true;
}

static void write_begin(struct device *device)
{
    struct errand *errand = errand_of(device);
    const char *user = device_task(device)->from;
    struct known known;
    size_t count = 0;
    if (!file_group(device) || !known_read(device, slice_of_text(user), &known)) {
        return;
    }
    errand->parcels = task_allocate(device, ROSTER_DEVICES_MAX * sizeof(errand->parcels[0]));
    for (size_t i = 0; i < known.roster.device_count && !device->is_over; i++) {
        count += parcel_fill(device, &known.roster.devices[i], &errand->parcels[count]);
    }
    if (device->is_over) {
        return;
    }
    if (count == 0) {
        task_fail(device, ERR_STALE_MEMBERS,
                  "no device of %.128s is in the encrypted conversation: share again later", user);
        return;
    }
    device_ask_each(device, count, parcel_ask, nullptr, task_finish);
}

struct columba_future *bundle_write(struct columba_secure *secure, const char *user,
                                    const struct bundle_place *place, struct slice part)
{
    COLUMBA_ASSERT(part.size >= BUNDLE_HEAD_BYTES && part.size <= BUNDLE_PART_MAX_BYTES);
    return bundle_call(secure, write_begin, place, part, "", user);
}

/* ---- the recipient ---- */

/* Whoever stole a key that was removed since could otherwise write under a later message's id.
 * False too where the task has failed. */
static bool copy_is_shareable(struct device *device, const struct message_history_row *copy)
{
    struct task *task = device_task(device);
    struct content content;
    if (content_decode(copy->content, &content) != COLUMBA_OK ||
        (content.epoch & MARK_SHAREABLE) == 0) {
        return false;
    }
    char *author = task_allocate(device, content.sender.size + 1);
    if (author == nullptr) {
        return false;
    }
    memcpy(author, content.sender.data, content.sender.size);
    author[content.sender.size] = '\0';
    task->from = author;
    task->message = id_out(&copy->message);
    return known_listed_until(device, content.sender, proof_key(copy->proof)) >
               message_id_unix_ms(&copy->message) &&
           errand_copy_is_proven(device, copy);
}

static void authors_looked(struct device *device)
{
    struct errand *errand = errand_of(device);
    for (size_t i = 0; i < errand->opened->count && !device->is_over; i++) {
        errand->result |= (uint64_t)copy_is_shareable(device, &errand->opened->copies[i]) << i;
    }
    if (!device->is_over) {
        task_finish(device);
    }
}

static void verify_begin(struct device *device)
{
    struct errand *errand = errand_of(device);
    struct names authors;
    errand->opened = task_allocate(device, sizeof(*errand->opened));
    if (errand->opened == nullptr || !names_begin(device, BUNDLE_COPIES_MAX, &authors)) {
        return;
    }
    const bool is_read = bundle_part_read(errand->part, &errand->bundle, errand->opened);
    COLUMBA_ASSERT(is_read);
    for (size_t i = 0; i < errand->opened->count && !device->is_over; i++) {
        struct content content;
        if (content_decode(errand->opened->copies[i].content, &content) == COLUMBA_OK) {
            names_add(device, &authors, content.sender);
        }
    }
    if (!device->is_over) {
        people_look(device, authors.names, authors.count, authors_looked);
    }
}

struct columba_future *bundle_verify(struct columba_secure *secure,
                                     const struct bundle_place *place, struct slice part)
{
    return bundle_call(secure, verify_begin, place, part, "", "");
}
