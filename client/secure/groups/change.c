#include <sodium.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/name.h"
#include "client/mls/group/support.h"
#include "client/runtime/library.h"
#include "client/secure/device.h"
#include "client/secure/messages/wrap.h"
#include "proto/content.h"

void change_key(uint64_t epoch, struct slice commit, uint8_t *out)
{
    bytes_put_u64_be(out, epoch);
    crypto_generichash(out + 8, CHANGE_KEY_BYTES - 8, commit.data, commit.size, NULL, 0);
}

uint64_t change_epoch(struct slice key)
{
    return bytes_get_u64_be(key.data);
}

bool change_is(struct slice key, const struct columba_cas_value *value)
{
    uint8_t own[CHANGE_KEY_BYTES];
    if (value->value == NULL) {
        return false;
    }
    change_key(change_epoch(key), slice_of(value->value, value->value_bytes), own);
    return slice_equal(key, slice_of(own, sizeof(own)));
}

struct slice alert_users(const struct columba_cas_value *value)
{
    size_t head = strlen(ALERT), size = value->value == NULL ? 0 : value->value_bytes;
    bool is_alert = size > head && size <= ALERT_MAX_BYTES && (size - head) % ID_BYTES == 0 &&
                    memcmp(value->value, ALERT, head) == 0;
    return is_alert ? slice_of((const uint8_t *)value->value + head, size - head)
                    : slice_of(NULL, 0);
}

size_t alert_make(const struct columba_cas_value *before, const struct id *user, uint8_t *out)
{
    const struct slice others = alert_users(before);
    size_t size = sizeof(ALERT) - 1;
    memcpy(out, ALERT, size);
    memcpy(out + size, user->bytes, ID_BYTES);
    size += ID_BYTES;
    for (size_t at = 0; at < others.size && size < ALERT_MAX_BYTES; at += ID_BYTES) {
        if (memcmp(others.data + at, user->bytes, ID_BYTES) != 0) {
            memcpy(out + size, others.data + at, ID_BYTES);
            size += ID_BYTES;
        }
    }
    return size;
}

bool change_is_vacant(const struct columba_cas_value *value)
{
    return value->value == NULL || alert_users(value).size > 0 ||
           slice_equal(slice_of(value->value, value->value_bytes), slice_of_text(ANNOUNCEMENT));
}

struct slice column_of(const struct columba_row *row, const char *name)
{
    for (size_t i = 0; row != NULL && i < row->column_count; i++) {
        if (strcmp(row->columns[i].name, name) == 0) {
            return slice_of(row->columns[i].value, row->columns[i].value_bytes);
        }
    }
    return slice_of(NULL, 0);
}

size_t owned_make(struct slice user, struct slice what, uint8_t *out)
{
    memcpy(out, user.data, user.size);
    out[user.size] = 0;
    memcpy(out + user.size + 1, what.data, what.size);
    return user.size + 1 + what.size;
}

size_t credential_make(struct slice user, struct slice name, uint8_t *out)
{
    COLUMBA_ASSERT(user.size <= NAME_MAX_BYTES && name.size <= NAME_MAX_BYTES);
    return owned_make(user, name, out);
}

/* Members write what they like into credentials of devices that they add. False: it names nobody.
 */
static bool credential_read(struct slice credential, struct slice *out_user, struct slice *out_name)
{
    const uint8_t *end = credential.size == 0 ? NULL : memchr(credential.data, 0, credential.size);
    if (end == NULL) {
        return false;
    }
    size_t user = (size_t)(end - credential.data);
    *out_user = slice_of(credential.data, user);
    *out_name = slice_of(end + 1, credential.size - user - 1);
    return name_problem(*out_user) == NULL && name_problem(*out_name) == NULL;
}

struct slice credential_user(struct slice credential)
{
    struct slice user, name;
    return credential_read(credential, &user, &name) ? user : slice_of(NULL, 0);
}

struct slice credential_name(struct slice credential)
{
    struct slice user, name;
    return credential_read(credential, &user, &name) ? name : slice_of(NULL, 0);
}

bool sealed_is(struct slice sealed, enum mls_content content)
{
    struct mls_message_view view;
    return mls_peek(sealed, &view) == MLS_OK && view.content == content;
}

bool group_is_of(const struct mls_group *group, const struct id *conversation)
{
    struct slice id = mls_group_id(group);
    /* Every stored message has the id in its proof, so a founder must not inflate it. */
    return id.size > ID_BYTES && id.size <= 4 * ID_BYTES &&
           memcmp(id.data, conversation->bytes, ID_BYTES) == 0 &&
           mls_group_extensions(group).size == 0;
}

bool group_has(const struct mls_group *group, struct slice credential, struct slice key)
{
    struct mls_credential_view member;
    for (uint32_t leaf = 0; mls_group_next_member(group, &leaf, &member); leaf++) {
        if (slice_equal(member.identity, credential) && slice_equal(member.signature_key, key)) {
            return true;
        }
    }
    return false;
}

bool group_leaf_holds(const struct mls_group *group, uint32_t leaf,
                      const struct mls_credential_view *member)
{
    struct mls_credential_view present;
    uint32_t found = leaf;
    return mls_group_next_member(group, &found, &present) && found == leaf &&
           slice_equal(present.signature_key, member->signature_key) &&
           slice_equal(present.identity, member->identity);
}

bool group_has_user(const struct mls_group *group, struct slice user)
{
    struct mls_credential_view member;
    for (uint32_t leaf = 0; mls_group_next_member(group, &leaf, &member); leaf++) {
        if (slice_equal(credential_user(member.identity), user)) {
            return true;
        }
    }
    return false;
}

bool group_supports(const struct mls_group *group, uint16_t extension)
{
    struct mls_credential_view member;
    for (uint32_t leaf = 0; mls_group_next_member(group, &leaf, &member); leaf++) {
        if (!mls_group_member_supports(group, leaf, extension)) {
            return false;
        }
    }
    return true;
}

size_t label_write(const struct label *label, uint8_t *out)
{
    memcpy(out, label->message.bytes, ID_BYTES);
    bytes_put_u32_be(out + ID_BYTES, label->retention_s);
    memcpy(out + LABEL_MAX_BYTES / 2, label->previous.bytes, ID_BYTES);
    bytes_put_u32_be(out + LABEL_MAX_BYTES / 2 + ID_BYTES, label->previous_retention_s);
    if (!id_is_zero(&label->previous)) {
        return LABEL_MAX_BYTES;
    }
    return label->retention_s > 0 ? LABEL_MAX_BYTES / 2 : ID_BYTES;
}

bool label_read(struct slice bytes, struct label *out)
{
    uint8_t whole[LABEL_MAX_BYTES] = {0};
    if (bytes.size != ID_BYTES && bytes.size != LABEL_MAX_BYTES / 2 &&
        bytes.size != LABEL_MAX_BYTES) {
        return false;
    }
    memcpy(whole, bytes.data, bytes.size);
    memcpy(out->message.bytes, whole, ID_BYTES);
    out->retention_s = bytes_get_u32_be(whole + ID_BYTES);
    memcpy(out->previous.bytes, whole + LABEL_MAX_BYTES / 2, ID_BYTES);
    out->previous_retention_s = bytes_get_u32_be(whole + LABEL_MAX_BYTES / 2 + ID_BYTES);
    return true;
}

/* Its content says who wrote it, and so does its id. wrap_open checks a wrapped content. */
static bool content_is_of(const struct task *task, struct slice bytes, struct slice user)
{
    struct id message = id_in(&task->message), sender = id_of_name(ID_USER, user);
    struct content content;
    if (wrap_is(task->kind, bytes)) {
        return message_id_is_of_sender(&message, &sender);
    }
    return content_decode(bytes, &content) == COLUMBA_OK && slice_equal(content.sender, user) &&
           message_id_is_of_sender(&message, &sender);
}

bool message_fits(const struct task *task, const struct mls_event *event)
{
    struct slice user = credential_user(event->credential.identity), data = event->data;
    struct label label;
    bool is_of_message =
        event->type == MLS_EVENT_APPLICATION && label_read(event->authenticated_data, &label) &&
        memcmp(label.message.bytes, task->message.bytes, ID_BYTES) == 0 &&
        slice_equal(user, slice_of_text(task->from)) && data.size >= TEXT_HEAD_BYTES &&
        data.data[0] == TEXT_FORM && data.data[1] == task->kind;
    return is_of_message &&
           (task->kind == TEXT_REACTION ||
            content_is_of(task, slice_of(data.data + TEXT_HEAD_BYTES, data.size - TEXT_HEAD_BYTES),
                          user));
}
