#include "client/secure/messages/moderators.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/name.h"
#include "client/runtime/library.h"
#include "client/secure/file.h"
#include "client/secure/messages/wrap.h"
#include "proto/pair.h"

/* Twice what the largest group needs: the nodes could name members for ever. */
#define PAGES_MAX (2u * GROUP_DEVICES_MAX / COLUMBA_PAGE_MAX_ROWS)

#define TABLE "mls moderators"
#define COLUMN "by"
/* Of one message. More than one only if several deleted it at once. */
#define SIGNERS_MAX ((uint32_t)8)

struct signer_row {
    struct id message;
    struct id user;
};

/* ---- tags ---- */

bool moderator_tag_make(struct device *device, struct slice key, uint8_t *out_tag)
{
    static const char context[] = "columba deletion tag";
    const struct id message = id_in(&device_task(device)->message);
    uint8_t secret[WRAP_KEY_BYTES];
    crypto_generichash_state state;
    if (!wrap_secret_find(device, &message, secret)) {
        return false;
    }
    crypto_generichash_init(&state, secret, sizeof(secret), MODERATOR_TAG_BYTES);
    crypto_generichash_update(&state, (const uint8_t *)context, sizeof(context));
    crypto_generichash_update(&state, key.data, key.size);
    crypto_generichash_final(&state, out_tag, MODERATOR_TAG_BYTES);
    sodium_memzero(secret, sizeof(secret));
    sodium_memzero(&state, sizeof(state));
    return true;
}

bool moderator_is_insider(struct device *device, const char *user, struct slice key,
                          struct slice tag)
{
    uint8_t expected[MODERATOR_TAG_BYTES];
    if (device->group != nullptr && group_has_user(device->group->mls, slice_of_text(user))) {
        return true;
    }
    return tag.size == sizeof(expected) && moderator_tag_make(device, key, expected) &&
           sodium_memcmp(tag.data, expected, sizeof(expected)) == 0;
}

/* ---- those who have signed ---- */

void moderator_announce(struct device *device, answer_step announced)
{
    struct signer_row *row = task_allocate(device, sizeof(*row));
    struct columba_row_column *column = task_allocate(device, sizeof(*column));
    if (row == nullptr || column == nullptr) {
        return;
    }
    *row = (struct signer_row){.message = id_in(&device_task(device)->message),
                               .user = id_of_name(ID_USER, slice_of_text(device->user))};
    *column = (struct columba_row_column){
        .name = COLUMN, .value = device->user, .value_bytes = strlen(device->user)};
    device_ask(device,
               &(struct ask){.type = ASK_PUT,
                             .of.write = {.table = TABLE,
                                          .partition = device->conversation.bytes,
                                          .partition_bytes = ID_BYTES,
                                          .row = row,
                                          .row_bytes = sizeof(*row),
                                          .columns = column,
                                          .column_count = 1}},
               announced);
}

/* A direct conversation has no admins. */
static bool has_admins(struct device *device)
{
    const char *name = device_task(device)->told_name;
    return name != nullptr && name[0] != '\0' && !pair_is_named(slice_of_text(name));
}

/* False: the task has failed. A user who may no longer read finds nobody. */
static bool answer_is_final(struct device *device, const struct answer *answer)
{
    const enum columba_error_code code = answer->error->code;
    if (code != COLUMBA_ERROR_OK && code != COLUMBA_ERROR_NOT_A_MEMBER &&
        code != COLUMBA_ERROR_UNKNOWN_CONVERSATION) {
        task_over(device, answer->error);
    }
    return !device->is_over;
}

static void signers_received(struct device *device, const struct answer *answer)
{
    if (!answer_is_final(device, answer)) {
        return;
    }
    const size_t count = answer->error->code == COLUMBA_ERROR_OK ? answer->rows->row_count : 0;
    for (size_t i = 0; i < count && i < SIGNERS_MAX && !device->is_over; i++) {
        const struct slice user = column_of(&answer->rows->rows[i], COLUMN);
        if (name_problem(user) == nullptr) {
            names_add(device, &device->moderators, user);
        }
    }
    if (!device->is_over) {
        device->listed(device);
    }
}

void moderators_find(struct device *device, task_step listed)
{
    device->listed = listed;
    device->moderators.count = 0;
    if (!has_admins(device)) {
        listed(device);
        return;
    }
    struct signer_row *last = task_allocate(device, sizeof(*last));
    if (last == nullptr || !file_group(device) ||
        !names_begin(device, SIGNERS_MAX, &device->moderators)) {
        return;
    }
    last->message = id_in(&device_task(device)->message);
    memset(&last->user, UINT8_MAX, sizeof(last->user));
    device_ask(device,
               &(struct ask){.type = ASK_SCAN,
                             .may_fail = true,
                             .of.range = {.table = TABLE,
                                          .partition = device->conversation.bytes,
                                          .partition_bytes = ID_BYTES,
                                          .from = &last->message,
                                          .from_bytes = sizeof(last->message),
                                          .to = last,
                                          .to_bytes = sizeof(*last),
                                          .limit = SIGNERS_MAX}},
               signers_received);
}

/* ---- today's admins ---- */

static void outsiders_drop(struct device *device)
{
    struct names *moderators = &device->moderators;
    struct names users = {.count = 0};
    if (device->group != NULL && !group_users(device, &users)) {
        return;
    }
    size_t count = 0;
    for (size_t i = 0; i < moderators->count; i++) {
        if (names_have(&users, slice_of_text(moderators->names[i]))) {
            moderators->names[count] = moderators->names[i];
            count++;
        }
    }
    moderators->count = count;
    device->listed(device);
}

static void page_ask(struct device *device);

static void page_take(struct device *device, const struct columba_member_page *page)
{
    for (size_t i = 0; i < page->count && !device->is_over; i++) {
        const struct columba_member *member = &page->members[i];
        if (member->role >= COLUMBA_ROLE_ADMIN && device->moderators.count < GROUP_DEVICES_MAX) {
            names_add(device, &device->moderators, slice_of_text(member->name));
        }
        device->last_member = member->user;
    }
}

static void page_received(struct device *device, const struct answer *answer)
{
    const enum columba_error_code code = answer->error->code;
    if (code == COLUMBA_ERROR_OK) {
        page_take(device, answer->members);
    }
    if (!answer_is_final(device, answer)) {
        return;
    }
    if (code == COLUMBA_ERROR_OK && answer->members->more && device->member_pages < PAGES_MAX) {
        page_ask(device);
    } else if (device->moderators.count > 0 && group_is_ours(device)) {
        group_catch_up(device,
                       outsiders_drop); /* an admin may have joined since the last message */
    } else {
        outsiders_drop(device);
    }
}

static void page_ask(struct device *device)
{
    COLUMBA_ASSERT(device->member_pages < PAGES_MAX);
    const struct columba_members_read read = {
        .conversation = device_task(device)->told_name,
        .after = device->member_pages > 0 ? &device->last_member : NULL,
        .reader = device->user};
    device->member_pages++;
    device_ask(device, &(struct ask){.type = ASK_MEMBERS, .may_fail = true, .of.members = read},
               page_received);
}

void moderators_list(struct device *device, task_step listed)
{
    device->listed = listed;
    device->member_pages = 0;
    device->moderators.count = 0;
    if (!file_group(device)) {
        return;
    }
    if (device->group == NULL || !has_admins(device)) {
        listed(device);
    } else if (names_begin(device, GROUP_DEVICES_MAX, &device->moderators)) {
        page_ask(device);
    }
}
