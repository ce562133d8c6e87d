#include <sodium.h>

#include "base/assert.h"
#include "client/secure/device.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/file.h"
#include "client/secure/groups/unvouched.h"
#include "client/secure/refusal.h"
#include "proto/pair.h"

/* Changes are looked at, newest first, to find the one that counts: of those that lost their epoch
 * there may be any number. Pages that never end are ended by the task's memory, or its time. */
#define CHANGE_PAGE_ROWS 64u
/* More than the members of a full group fill, with the longest names. */
#define MEMBER_PAGES_MAX 32u
/* Behind the conversation's id, so that no two groups have one. */
#define GROUP_RANDOM_BYTES 16u

/* ---- the conversation's members ---- */

static void members_ask(struct device *device, const struct columba_id *after);

static void page_told(struct device *device, const struct answer *answer)
{
    const struct columba_member_page *page = answer->members;
    device->has_too_many =
        page->count > device->members_left ||
        (page->more && (page->count == 0 || ++device->member_pages == MEMBER_PAGES_MAX));
    if (device->has_too_many) {
        device->listed(device);
        return;
    }
    device->members_left -= page->count;
    for (size_t i = 0; i < page->count; i++) {
        if (page->members[i].joined_at_ms <= device->members_until_ms) {
            names_add(device, &device->members, slice_of_text(page->members[i].name));
        }
        if (device->is_over) {
            return;
        }
        device->last_member = page->members[i].user;
    }
    if (page->more) {
        members_ask(device, &device->last_member);
    } else {
        device->listed(device);
    }
}

static void members_ask(struct device *device, const struct columba_id *after)
{
    device_ask(device,
               &(struct ask){.type = ASK_MEMBERS,
                             .of.members = {.conversation = device_task(device)->conversation,
                                            .after = after,
                                            .reader = device->user}},
               page_told);
}

void members_list(struct device *device, task_step listed)
{
    members_list_until(device, UINT64_MAX, listed);
}

void members_list_until(struct device *device, uint64_t unix_ms, task_step listed)
{
    device->members_until_ms = unix_ms;
    device->listed = listed;
    device->member_pages = 0;
    device->members_left = GROUP_DEVICES_MAX;
    if (names_begin(device, GROUP_DEVICES_MAX, &device->members)) {
        members_ask(device, NULL);
    }
}

/* ---- making one ---- */

static void devices_claimed(struct device *device)
{
    uint8_t id[ID_BYTES + GROUP_RANDOM_BYTES];
    memcpy(id, device->conversation.bytes, ID_BYTES);
    randombytes_buf(id + ID_BYTES, GROUP_RANDOM_BYTES);
    device->draft = member_group_new(device, 0);
    if (device->draft == NULL) {
        return;
    }
    device->group = device->draft;
    const struct mls_group_options options = {.group_id = slice_of(id, sizeof(id))};
    if (task_is_well(device, mls_group_create(device->identity, &options, &device->draft->mls),
                     "creating the group")) {
        commit_make(device, device->entered);
    }
}

static void founders_listed(struct device *device)
{
    if (device->has_too_many) {
        task_fail(device, ERR_TOO_LARGE, TOO_MANY_FORMAT, GROUP_DEVICES_MAX);
    } else {
        packages_claim(device, device->members.names, device->members.count, devices_claimed);
    }
}

static void group_make(struct device *device)
{
    if (device_task(device)->conversation == NULL) {
        device->entered(device); /* members are listed by its name: whoever sends has that */
    } else {
        members_list(device, founders_listed);
    }
}

/* ---- coming back ---- */

static void changes_look(struct device *device);

static void return_told(struct device *device, const struct answer *answer)
{
    if (answer->value->was_changed) {
        if (unvouched_mark_all(device, device->draft->mls, false) &&
            file_group_adopt(device, &device->draft->mls)) {
            draft_drop(device);
            device->returned(device);
        }
        return;
    }
    draft_drop(device);
    if (++device->races > RACES_MAX) {
        task_fail(device, ERR_OVERLOADED,
                  "too many concurrent changes to the conversation's members: try again");
        return;
    }
    changes_look(device);
}

static void invited_or_not(struct device *device)
{
    if (group_is_ours(device)) {
        device->returned(device);
    } else {
        changes_look(device);
    }
}

static void info_told(struct device *device, const struct answer *answer);
static void alert_carry(struct device *device, const struct columba_cas_value *before);

/* A commit there means that our epoch has ended too, which our own offer finds out. */
static void carry_told(struct device *device, const struct answer *answer)
{
    if (answer->value->was_changed || !change_is_vacant(answer->value)) {
        device->alert.displaced = slice_of(NULL, 0);
        change_read(device, device->places[device->place], info_told);
    } else if (++device->races > RACES_MAX) {
        task_fail(device, ERR_OVERLOADED,
                  "too many concurrent changes to the conversation's members: try again");
    } else {
        alert_carry(device, answer->value);
    }
}

/* An external commit cannot remove the device that an alert is about. So the alert is copied to the
 * epoch that the commit begins, and beforehand, as this device may stop at any time.
 * `before`: what that epoch's register has, as far as we know. */
static void alert_carry(struct device *device, const struct columba_cas_value *before)
{
    const struct slice ids = device->alert.displaced;
    COLUMBA_ASSERT(ids.size > 0 && ids.size % ID_BYTES == 0);
    const char *name = group_register(device, change_epoch(device->places[device->place]) + 2);
    uint8_t *alert = name == NULL ? NULL : task_allocate(device, ALERT_MAX_BYTES);
    if (alert == NULL) {
        return;
    }
    struct columba_cas_value merged = *before;
    for (size_t end = ids.size; end > 0; end -= ID_BYTES) {
        uint8_t longer[ALERT_MAX_BYTES];
        struct id user;
        memcpy(user.bytes, ids.data + end - ID_BYTES, ID_BYTES);
        merged.value_bytes = alert_make(&merged, &user, longer);
        merged.value = memcpy(alert, longer, merged.value_bytes);
    }
    device_ask(device,
               &(struct ask){.type = ASK_REGISTER_CHANGE,
                             .of.cas = {.name = name,
                                        .revision = before->revision,
                                        .value = alert,
                                        .value_bytes = merged.value_bytes}},
               carry_told);
}

/* As a new member. MLS_ERR_NOT_A_MEMBER: the group would not accept that. */
static enum mls_error draft_join(struct device *device, struct slice info,
                                 struct mls_buffer *out_commit)
{
    const enum mls_error error =
        mls_group_join_external(device->identity, info, NULL, &device->draft->mls, out_commit);
    if (error != MLS_OK) {
        return error;
    }
    const struct mls_group *group = device->draft->mls;
    const bool is_welcome = group_supports(group, JOINS_EXTENSION) &&
                            mls_group_member_count(group) <= GROUP_DEVICES_MAX;
    return is_welcome ? MLS_OK : MLS_ERR_NOT_A_MEMBER;
}

/* Nobody can be removed from a direct conversation, so only a device that the newcomer would have
 * to add for the other user is in doubt. */
static bool pair_is_whole(struct device *device)
{
    struct names users, lacking;
    device->group = device->draft;
    const bool is_whole =
        pair_is_named(slice_of_text(device_task(device)->conversation)) &&
        group_users(device, &users) && users.count == 2 &&
        known_lacking(device, &users, &lacking) &&
        lacking.count == (names_have(&lacking, slice_of_text(device->user)) ? 1 : 0);
    device->group = NULL;
    return is_whole;
}

/* After a restore the nodes may list a member who was removed. Only the group's devices know, so a
 * newcomer waits for them, unless their users have removed them all. */
static void insiders_looked(struct device *device)
{
    struct mls_credential_view member;
    bool has_insider = false;
    const struct mls_group *group = device->draft->mls;
    for (uint32_t leaf = 0; !has_insider && mls_group_next_member(group, &leaf, &member); leaf++) {
        has_insider = leaf != mls_group_own_leaf(group) && known_has(device, &member);
        if (device->is_over) {
            return;
        }
    }
    const bool must_wait = has_insider && !pair_is_whole(device);
    if (device->is_over) {
        return;
    }
    draft_drop(device);
    if (must_wait) {
        device->returned(device);
    } else {
        device->setback.is_open = true;
        change_read(device, device->places[device->place], info_told);
    }
}

static void insiders_look(struct device *device)
{
    struct names users;
    device->group = device->draft;
    const bool is_listed = group_users(device, &users);
    device->group = NULL;
    if (is_listed) {
        people_look(device, users.names, users.count, insiders_looked);
    }
}

/* Into the place that our key has in the group; where it has none, only if the task joins. */
static void info_read(struct device *device, struct slice info)
{
    const struct mls_join_options options = {.resync = true};
    struct mls_commit_bundle bundle = {.commit = mls_buffer_of(NULL)};
    device->draft = member_group_new(device, 0);
    if (device->draft == NULL) {
        return;
    }
    enum mls_error error = mls_group_join_external(device->identity, info, &options,
                                                   &device->draft->mls, &bundle.commit);
    const bool is_new =
        error == MLS_ERR_NOT_A_MEMBER && device_task(device)->join == JOIN_IN_PROGRESS;
    if (is_new) {
        error = draft_join(device, info, &bundle.commit);
    }
    if (error == MLS_ERR_NO_MEMORY) {
        task_is_well(device, error, "rejoining the group");
        return;
    }
    if (error != MLS_OK || !group_is_of(device->draft->mls, &device->conversation)) {
        if (info.size > 0 && error != MLS_ERR_NOT_A_MEMBER) {
            refusal_count_welcome(device, info);
        }
        mls_commit_bundle_clear(&bundle);
        draft_drop(device);
        device->group = NULL;
        device->returned(device);
        return;
    }
    if (is_new && device->setback.was_seen && !device->setback.is_open) {
        mls_commit_bundle_clear(&bundle);
        insiders_look(device);
        return;
    }
    if (device->may_be_invited && !is_new) {
        device->may_be_invited = false;
        mls_commit_bundle_clear(&bundle);
        draft_drop(device);
        group_find(device, invited_or_not);
        return;
    }
    if (device->alert.displaced.size > 0) {
        mls_commit_bundle_clear(&bundle);
        draft_drop(device);
        alert_carry(device, &(struct columba_cas_value){.revision = 0});
        return;
    }
    if (task_is_well(device, mls_group_info(device->draft->mls, true, &bundle.group_info),
                     "rejoining the group")) {
        device->newcomer_count = 0;
        commit_offer(device, change_epoch(device->places[device->place]) + 1, &bundle, return_told);
    }
    mls_commit_bundle_clear(&bundle);
}

static void info_told(struct device *device, const struct answer *answer)
{
    parts_read(device, PARTS_INFO, change_epoch(device->places[device->place]),
               column_of(first_row(answer), "info"), info_read);
}

/* Whether the epoch after that change has not ended. What stands there may be no commit at all:
 * then no change has its hash, as a commit's row is there before it. One that came since is found
 * by looking again. */
static void successor_told(struct device *device, const struct answer *answer)
{
    if (answer->value->value != NULL && device->doubted != answer->value->revision) {
        device->doubted = answer->value->revision;
        changes_look(device);
        return;
    }
    const struct slice ids = alert_users(answer->value);
    device->alert.displaced = slice_of(NULL, 0);
    if (ids.size > 0) {
        uint8_t *copy = task_allocate(device, ids.size);
        if (copy == NULL) {
            return;
        }
        device->alert.displaced = slice_of(memcpy(copy, ids.data, ids.size), ids.size);
    }
    device->revision = answer->value->revision;
    change_read(device, device->places[device->place], info_told);
}

static void register_ask(struct device *device, uint64_t epoch, answer_step told)
{
    const char *name = group_register(device, epoch);
    if (name != NULL) {
        device_ask(device, &(struct ask){.type = ASK_REGISTER, .of.name = name}, told);
    }
}

static void change_next(struct device *device);
static void changes_scan(struct device *device);

/* One answer judges all changes of its epoch. */
static void change_told(struct device *device, const struct answer *answer)
{
    const uint64_t epoch = change_epoch(device->places[device->place]);
    do {
        if (change_is(device->places[device->place], answer->value)) {
            register_ask(device, epoch + 1, successor_told);
            return;
        }
    } while (++device->place < device->place_count &&
             change_epoch(device->places[device->place]) == epoch);
    change_next(device);
}

/* Without any that counts nobody has made a group: what stands in its first register is none. */
static void change_next(struct device *device)
{
    if (device->place < device->place_count) {
        register_ask(device, change_epoch(device->places[device->place]), change_told);
    } else if (device->cursor.size > 0) {
        changes_scan(device);
    } else {
        device->group = NULL;
        device->returned(device);
    }
}

static void changes_told(struct device *device, const struct answer *answer)
{
    if (places_take(device, answer->rows, 0)) {
        change_next(device);
    }
}

static void changes_scan(struct device *device)
{
    static const char *const columns[] = {"by"};
    device_ask(device,
               &(struct ask){.type = ASK_SCAN,
                             .of.range = {.table = "mls changes",
                                          .partition = device->conversation.bytes,
                                          .partition_bytes = ID_BYTES,
                                          .cursor = device->cursor.data,
                                          .cursor_bytes = device->cursor.size,
                                          .backwards = true,
                                          .limit = CHANGE_PAGE_ROWS,
                                          .columns = columns,
                                          .column_count = 1}},
               changes_told);
}

static void changes_look(struct device *device)
{
    device->cursor = slice_of(NULL, 0);
    changes_scan(device);
}

void group_return(struct device *device, task_step returned)
{
    device->is_lost = false;
    device->returned = returned;
    device->doubted = 0;
    changes_look(device);
}

/* ---- either ---- */

static void group_go_on(struct device *device);

static void first_told(struct device *device, const struct answer *answer);

static void joined_or_not(struct device *device)
{
    device_task(device)->join = JOIN_FORBIDDEN;
    group_go_on(device);
}

/* A device that was unlinked stays out. */
static void joiner_listed(struct device *device)
{
    if (!device->is_listed) {
        device->entered(device);
        return;
    }
    device_task(device)->join = JOIN_IN_PROGRESS;
    device->may_be_invited = true;
    group_return(device, joined_or_not);
}

static bool may_join(struct device *device)
{
    return device_task(device)->join == JOIN_ALLOWED && !group_is_ours(device);
}

static void checked_or_astray(struct device *device)
{
    if (device->setback.is_astray) {
        device->group = NULL;
        device->is_lost = false;
        device->may_be_invited = false;
        register_ask(device, 0, first_told);
    } else if (device->setback.is_marked && group_is_ours(device)) {
        group_go_on(device);
    } else if (device->is_lost) {
        group_return(device, group_go_on);
    } else if (group_is_ours(device) && mls_group_epoch(device->group->mls) >= device->until) {
        task_fail(device, ERR_STALE_MEMBERS, READ_FIRST_TEXT);
    } else if (may_join(device)) {
        people_enter(device, joiner_listed);
    } else {
        device->entered(device);
    }
}

static void followed_or_lost(struct device *device)
{
    setback_check(device, checked_or_astray);
}

static void group_go_on(struct device *device)
{
    if (group_is_ours(device)) {
        group_catch_up(device, followed_or_lost);
    } else {
        followed_or_lost(device);
    }
}

/* A commit's row is there before the commit: where there is none, it is no commit. */
static void first_row_told(struct device *device, const struct answer *answer)
{
    if (answer->rows->row_count == 0) {
        group_make(device);
    } else {
        group_return(device, group_go_on);
    }
}

static void first_told(struct device *device, const struct answer *answer)
{
    device->revision = answer->value->revision;
    if (answer->value->value == NULL) {
        group_make(device);
        return;
    }
    uint8_t *key = task_allocate(device, CHANGE_KEY_BYTES);
    if (key == NULL) {
        return;
    }
    change_key(0, slice_of(answer->value->value, answer->value->value_bytes), key);
    change_read(device, slice_of(key, CHANGE_KEY_BYTES), first_row_told);
}

/* Whoever is let in just now has a place in the group after all, and a welcome, which also opens
 * what was sent since: it is looked for again before the place is taken without one. */
static void found_or_not(struct device *device)
{
    if (device->group == NULL) {
        device->may_be_invited = true;
        register_ask(device, 0, first_told);
    } else {
        group_go_on(device); /* one that has removed us is entered again only by joining */
    }
}

void group_enter(struct device *device, task_step entered)
{
    device->entered = entered;
    group_find(device, found_or_not);
}

/* ---- with new keys: rollback.c ---- */

static void keys_renewed(struct device *device)
{
    device_task(device)->must_commit = false;
    if (rollback_renewed(device)) {
        group_enter(device, device->renewed);
    }
}

static void stale_returned(struct device *device)
{
    if (group_is_ours(device)) {
        keys_renewed(device);
    } else {
        task_fail(device, ERR_NOT_ALLOWED, NOT_IN_TEXT);
    }
}

/* A restored copy can mistake the device's own rejoin for its removal. */
static void stale_entered(struct device *device)
{
    if (group_is_ours(device)) {
        device_task(device)->must_commit = true;
        commit_make(device, keys_renewed);
    } else {
        group_return(device, stale_returned);
    }
}

/* It may have been founded just now, which says nothing of the register of the next commit. */
static void stale_found(struct device *device)
{
    group_enter(device, stale_entered);
}

void group_enter_renewed(struct device *device, task_step entered)
{
    device->renewed = entered;
    group_enter(device, stale_found);
}
