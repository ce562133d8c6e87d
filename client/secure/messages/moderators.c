#include "client/secure/messages/moderators.h"

#include "base/assert.h"
#include "client/secure/file.h"
#include "proto/pair.h"

/* Twice what the largest group needs: the nodes could name members for ever. */
#define PAGES_MAX (2u * GROUP_DEVICES_MAX / COLUMBA_PAGE_MAX_ROWS)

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
    } else if (code != COLUMBA_ERROR_NOT_A_MEMBER && code != COLUMBA_ERROR_UNKNOWN_CONVERSATION) {
        task_over(device, answer->error);
    }
    if (device->is_over) {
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
    const char *name = device_task(device)->told_name;
    device->listed = listed;
    device->member_pages = 0;
    device->moderators.count = 0;
    if (!file_group(device)) {
        return;
    }
    if (device->group == NULL || name == NULL || name[0] == '\0' ||
        pair_is_named(slice_of_text(name))) {
        listed(device);
    } else if (names_begin(device, GROUP_DEVICES_MAX, &device->moderators)) {
        page_ask(device);
    }
}
