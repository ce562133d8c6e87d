#include <sodium.h>
#include <stdio.h>

#include "client/secure/device.h"
#include "client/secure/file.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/groups/title.h"
#include "client/secure/groups/trail.h"
#include "client/secure/groups/unvouched.h"
#include "client/secure/resend/readers.h"

/* The nodes take one change of members at a time, and send away what has waited or lost too often.
 * That comes again at a random moment within a time that fifty changes fit into. */
#define AGAIN_WITHIN_MS 500u
/* A commit for many waits until the members have not changed for so long, but not for as long as
 * the others wait for it. */
#define QUIET_MS 100u
#define QUIET_LOOKS_MAX 12u

static void change_widen(struct device *device);

/* Membership comes first: the nodes judge whether it is allowed. Where the rest fails the next who
 * sends does what is left. */
static void newcomers_claimed(struct device *device)
{
    if (device->absent != NULL && file_members_version_set(device, MEMBERS_AWAITED) != COLUMBA_OK) {
        task_fail(device, device->database.error, "%s", device->database.text);
        return;
    }
    commit_make(device, task_finish);
}

/* Adds whom the task names. False: the task has failed. */
static bool named_add(struct device *device, struct names *names)
{
    const struct task *task = device_task(device);
    for (size_t i = 0; !device->is_over && i < task->member_count; i++) {
        names_add(device, names, slice_of_text(task->members[i]));
    }
    return !device->is_over;
}

static void group_ready(struct device *device)
{
    const struct task *task = device_task(device);
    device->widen = change_widen;
    if (!group_is_ours(device) && task->begin == members_add) {
        task_finish(device); /* they are members, so whoever sends next adds their devices */
    } else if (!group_is_ours(device)) {
        task_fail(device, ERR_NOT_ALLOWED, NOT_IN_TEXT);
    } else if (task->begin == members_add) {
        packages_claim(device, task->members, task->member_count, newcomers_claimed);
    } else if (names_begin(device, task->member_count, &device->leavers) &&
               named_add(device, &device->leavers)) {
        device->absent = NULL;
        commit_make(device, task_finish);
    }
}

static void members_admitted(struct device *device);

static void members_told(struct device *device, const struct answer *answer)
{
    if (answer->error->code == COLUMBA_ERROR_OK && device_task(device)->needs_no_group) {
        task_finish(device);
    } else if (answer->error->code == COLUMBA_ERROR_OK) {
        device_task(device)->shut_out = task_finish; /* who has left changes the group no more */
        group_enter(device, group_ready);
    } else if (answer->error->code == COLUMBA_ERROR_STALE_MEMBERS && device->races++ < RACES_MAX) {
        members_admitted(device);
    } else {
        task_over(device, answer->error);
    }
}

static void members_admitted(struct device *device)
{
    const struct task *task = device_task(device);
    const enum ask_type removal = task->begin == members_ban ? ASK_BAN : ASK_REMOVE;
    device_ask(
        device,
        &(struct ask){.type = task->begin == members_add ? ASK_ADD : removal,
                      .may_fail = true,
                      .after_ms = device->races > 0 ? randombytes_uniform(AGAIN_WITHIN_MS) : 0,
                      .of.change = {.by = device->user,
                                    .conversation = task->conversation,
                                    .members = task->members,
                                    .member_count = task->member_count,
                                    .role = task->role}},
        members_told);
}

/* Also a member whom the nodes let add nobody can say so whom it writes to. */
void members_add(struct device *device)
{
    const struct task *task = device_task(device);
    for (size_t i = 0; i < task->member_count; i++) {
        if (!trail_forgive(device, task->members[i])) {
            return;
        }
    }
    people_admit(device, members_admitted);
}

void members_remove(struct device *device)
{
    people_admit(device, members_admitted);
}

void members_ban(struct device *device)
{
    members_remove(device);
}

/* ---- the group follows the conversation's members, and these their devices ---- */

/* Rosters that one look at a group asks for, and devices that it goes through for them. */
#define LOOKS_MAX 16u
#define LOOKED_LEAVES_MAX 128u

/* Once for each version of the members, and after each start. False: the task has failed. */
static bool absent_report(struct device *device)
{
    const struct task *task = device_task(device);
    struct member_group *group = device->group;
    char text[COLUMBA_NAME_MAX_BYTES + 128];
    const bool has_readers = mls_group_member_count(group->mls) > 1; /* else nothing is sent */
    if (task->begin != message_send || device->absent == NULL || !has_readers ||
        group->reported_version == device->members_version) {
        return true;
    }
    group->reported_version = device->members_version;
    snprintf(
        text, sizeof(text),
        "has no encrypting device yet, and will not be able to read what you send in %s until then",
        task->conversation);
    database_begin(&device->database, DATABASE_WRITE);
    known_notice_add(device, slice_of_text(device->absent), text, false);
    return task_file_end(device);
}

/* A member without a device is looked for again by the next who sends, each second at most; one
 * whose device cannot be added more seldom, as each time uses a package up. */
static void members_settled(struct device *device)
{
    enum columba_error error = COLUMBA_OK;
    struct member_group *group = device->group;
    bool has_left_out = device->has_bad_packages || device->has_barred;
    if (group->has_grown) {
        members_settle(device, device->settled); /* after a race that was lost: those are counted */
        return;
    }
    if (!trail_guard(device) || (device->is_members_due && !has_left_out && !trail_unbar(device))) {
        return;
    }
    if (!unvouched_clear(device) || !absent_report(device) ||
        (device->is_members_due && !readers_note_members(device, &device->members))) {
        return;
    }
    if (device->absent == NULL && !has_left_out && device->is_members_due) {
        error = file_members_version_set(device, device->members_version);
    } else if (device->absent != NULL && device->is_members_due) {
        error = file_members_version_set(device, MEMBERS_AWAITED);
    }
    if (error != COLUMBA_OK) {
        task_fail(device, error, "%s", device->database.text);
        return;
    }
    group->looked_s = device->environment.now_s(NULL);
    group->compare_again_s = group->looked_s + (has_left_out ? KNOWN_FRESH_S : 1);
    group->compared_version = device->members_version;
    group->looked_epoch = mls_group_epoch(group->mls);
    device->settled(device);
}

static void members_claimed(struct device *device)
{
    commit_make(device, members_settled);
}

/* Users in the group who are no members. False: the task has failed. */
static bool leavers_find(struct device *device, const struct names *members)
{
    const struct mls_group *group = device->group->mls;
    struct mls_credential_view member;
    struct names leavers;
    if (!names_begin(device, mls_group_member_count(group), &leavers)) {
        return false;
    }
    for (uint32_t leaf = 0; !device->is_over && mls_group_next_member(group, &leaf, &member);
         leaf++) {
        struct slice user = credential_user(member.identity);
        if (!names_have(members, user)) {
            names_add(device, &leavers, user);
        }
    }
    device->leavers = leavers;
    return !device->is_over;
}

bool group_users(struct device *device, struct names *out_users)
{
    const struct mls_group *group = device->group->mls;
    struct mls_credential_view member;
    struct names users;
    if (!names_begin(device, mls_group_member_count(group), &users)) {
        return false;
    }
    for (uint32_t leaf = 0; !device->is_over && mls_group_next_member(group, &leaf, &member);
         leaf++) {
        struct slice user = credential_user(member.identity);
        if (user.size > 0) {
            names_add(device, &users, user);
        }
    }
    *out_users = users;
    return !device->is_over;
}

/* Users who are in the group, but not with all their devices. */
static void lacking_claim(struct device *device)
{
    struct names users, lacking;
    if (group_users(device, &users) && known_lacking(device, &users, &lacking)) {
        packages_claim(device, lacking.names, lacking.count, members_claimed);
    }
}

static void members_compare(struct device *device, const struct names *members, task_step claimed)
{
    struct names newcomers;
    if (leavers_find(device, members) && known_lacking(device, members, &newcomers)) {
        packages_claim(device, newcomers.names, newcomers.count, claimed);
    }
}

/* Of so many it cannot be known who has left, and nothing is sealed for those. */
static void members_listed(struct device *device)
{
    if (device->has_too_many) {
        task_fail(device, ERR_TOO_LARGE, TOO_MANY_FORMAT, GROUP_DEVICES_MAX);
    } else {
        members_compare(device, &device->members, members_claimed);
    }
}

static void rosters_looked(struct device *device)
{
    if (device->is_members_due) {
        members_list(device, members_listed);
    } else {
        lacking_claim(device);
    }
}

/* Whom the task names comes or goes, whatever the nodes say of them. */
static void wider_listed(struct device *device)
{
    const struct task *task = device_task(device);
    struct names named, members;
    if (device->has_too_many) {
        newcomers_claimed(device);
        return;
    }
    if (!names_begin(device, task->member_count, &named) || !named_add(device, &named) ||
        !names_begin(device, device->members.count + named.count, &members)) {
        return;
    }
    for (size_t i = 0; i < device->members.count; i++) {
        if (!names_have(&named, slice_of_text(device->members.names[i]))) {
            members.names[members.count++] = device->members.names[i];
        }
    }
    if (task->begin != members_add || named_add(device, &members)) {
        members_compare(device, &members, newcomers_claimed);
    }
}

static void quiet_ask(struct device *device);

static void quiet_told(struct device *device, const struct answer *answer)
{
    uint64_t version = answer->conversation->membership_version;
    if (version == device->members_version || ++device->quiet_looks == QUIET_LOOKS_MAX) {
        members_list(device, wider_listed);
    } else {
        device->members_version = version;
        quiet_ask(device);
    }
}

static void quiet_ask(struct device *device)
{
    device_ask(device,
               &(struct ask){.type = ASK_CONVERSATION,
                             .after_ms = device->quiet_looks > 0 ? QUIET_MS : 0,
                             .of.name = device_task(device)->conversation},
               quiet_told);
}

/* Those who wait for their turn have changed the conversation's members already: one commit that
 * follows these does the work of all. */
static void change_widen(struct device *device)
{
    device->members_version = 0;
    device->quiet_looks = 0;
    quiet_ask(device);
}

/* Of those that were not looked at for a while, each time some that come next. */
static void rosters_look(struct device *device)
{
    struct member_group *group = device->group;
    uint32_t members = mls_group_member_count(group->mls);
    struct mls_credential_view member;
    struct names users;
    if (!names_begin(device, members, &users)) {
        return;
    }
    for (uint32_t i = 0;
         !device->is_over && i < members && i < LOOKED_LEAVES_MAX && users.count < LOOKS_MAX; i++) {
        group->looked_leaf++;
        if (!mls_group_next_member(group->mls, &group->looked_leaf, &member)) {
            group->looked_leaf = 0;
            mls_group_next_member(group->mls, &group->looked_leaf, &member);
        }
        struct slice user = credential_user(member.identity);
        if (user.size > 0 && !known_is_fresh(device, user)) {
            names_add(device, &users, user);
        }
    }
    if (!device->is_over) {
        people_refresh(device, users.names, users.count, rosters_looked);
    }
}

static bool members_are_due(struct device *device, uint64_t version)
{
    const struct member_group *group = device->group;
    return file_members_version(device) != version &&
           (group->compared_version != version ||
            device->environment.now_s(NULL) >= group->compare_again_s);
}

static bool rosters_are_fresh(const struct device *device)
{
    const struct member_group *group = device->group;
    return group->looked_epoch == mls_group_epoch(group->mls) &&
           device->environment.now_s(NULL) - group->looked_s < KNOWN_FRESH_S;
}

bool members_are_settled(struct device *device, uint64_t version)
{
    return rosters_are_fresh(device) && !members_are_due(device, version);
}

static void version_told(struct device *device, const struct answer *answer)
{
    device->group->has_grown = false;
    device->members_version = answer->conversation->membership_version;
    device->retention_s = answer->conversation->retention_s;
    device->unset_version = answer->lacks_setting ? device->members_version : 0;
    device->is_members_due = members_are_due(device, device->members_version);
    if (device->is_members_due || !rosters_are_fresh(device)) {
        rosters_look(device);
    } else {
        device->settled(device);
    }
}

/* Whoever sends is the one who needs it. Those who have left can read nothing from then on, with
 * the nodes' help neither; those who came by a program that knows nothing of keys, or had no device
 * yet, read from then on. What no user has for a device is put out, whoever let it in. */
void members_settle(struct device *device, task_step settled)
{
    device->settled = settled;
    if (group_is_ours(device)) {
        device_ask(
            device,
            &(struct ask){.type = ASK_CONVERSATION, .of.name = device_task(device)->conversation},
            version_told);
    } else {
        settled(device);
    }
}

/* ---- between messages: admission.c ---- */

/* Several typing events, so that the reads cost less than the events do. */
#define TYPIST_FRESH_S 10U

/* False too where the task has failed. */
static bool typist_is_lacking(struct device *device)
{
    const struct names typist = {.names = &device_task(device)->from, .count = 1};
    struct names lacking;
    return known_lacking(device, &typist, &lacking) && lacking.count > 0;
}

/* A restore may have lost the commit that added the typist, who then waits for it to be given back.
 */
static bool may_lack_commits(const struct device *device)
{
    return group_is_ours(device) && device->group->checked_connections != device->connections;
}

static void typist_looked(struct device *device)
{
    struct task *task = device_task(device);
    struct known known;
    if (!known_read(device, slice_of_text(task->from), &known)) {
        return;
    }
    const bool is_lacking = known.roster.device_count > 0 && typist_is_lacking(device);
    if (!device->is_over) {
        task->has_more = is_lacking || may_lack_commits(device);
        task_finish(device);
    }
}

/* Typing is also how a new device asks for the title, which should not take a minute. */
static bool typist_is_fresh(struct device *device)
{
    const struct slice typist = slice_of_text(device_task(device)->from);
    struct known known;
    return known_is_fresh(device, typist) &&
           (!titles_exist(device, &device->conversation) || !known_read(device, typist, &known) ||
            device->environment.now_s(NULL) - known.looked_s < TYPIST_FRESH_S);
}

static void noticer_found(struct device *device)
{
    struct task *task = device_task(device);
    if (group_is_ours(device) &&
        (!typist_is_fresh(device) || (!device->is_over && typist_is_lacking(device)))) {
        people_look(device, &task->from, 1, typist_looked);
    } else if (!device->is_over) {
        task->has_more = may_lack_commits(device);
        task_finish(device);
    }
}

/* A restore may have lost the welcome, and left this device's place in the group. */
static void welcome_looked(struct device *device)
{
    if (device->group == NULL) {
        device->may_be_invited = true;
        group_return(device, noticer_found);
    } else {
        noticer_found(device);
    }
}

/* A welcome is otherwise taken only with a message, and the typist may be unable to send one. */
void members_notice(struct device *device)
{
    if (!file_group(device)) {
        return;
    }
    if (device->group == NULL) {
        group_find(device, welcome_looked);
    } else {
        noticer_found(device);
    }
}

static void admitter_entered(struct device *device)
{
    if (group_is_ours(device) &&
        (device_task(device)->from[0] == '\0' || typist_is_lacking(device))) {
        device->group->looked_s = device->group->compare_again_s = 0;
        members_settle(device, task_finish);
    } else if (!device->is_over) {
        task_finish(device);
    }
}

static void admitter_listed(struct device *device)
{
    const bool is_stale = rollback_is_stale(device);
    if (!device->is_over) {
        (is_stale ? group_enter_renewed : group_enter)(device, admitter_entered);
    }
}

/* A file that may be an old copy commits nothing until that is known. */
void members_admit(struct device *device)
{
    if (!file_group(device)) {
        return;
    }
    if (device->rollback.is_checked && group_is_ours(device)) {
        people_admit(device, admitter_listed);
    } else {
        task_finish(device);
    }
}

static void waiting_listed(struct device *device)
{
    struct names *members = &device->members, readers;
    size_t count = 0;
    if (!group_users(device, &readers)) {
        return;
    }
    for (size_t i = 0; i < members->count; i++) {
        if (!names_have(&readers, slice_of_text(members->names[i]))) {
            members->names[count++] = members->names[i];
        }
    }
    members->count = count;
    task_finish(device);
}

void members_waiting(struct device *device)
{
    if (!file_group(device)) {
        return;
    }
    if (group_is_ours(device)) {
        members_list(device, waiting_listed);
    } else {
        task_fail(device, ERR_NOT_ALLOWED, NOT_IN_TEXT);
    }
}

/* ---- our own devices, in all groups ---- */

static void group_updated(struct device *device)
{
    struct known own;
    if (!known_read(device, slice_of_text(device->user), &own)) {
        return;
    }
    if (file_group_updated(device, own.roster.bytes.size) != COLUMBA_OK) {
        task_fail(device, device->database.error, "%s", device->database.text);
    } else {
        task_finish(device);
    }
}

static void own_claimed(struct device *device)
{
    commit_make(device, group_updated);
}

/* The commit also removes other users' unlisted devices. It must add their new ones with it,
 * because senders look for missing devices only among the users who still have one in the group. */
static void update_entered(struct device *device)
{
    struct names doubtful, users, lacking;
    if (!group_is_ours(device)) {
        group_updated(device);
        return;
    }
    if (!known_doubtful(device, &doubtful) || !names_begin(device, doubtful.count + 1, &users)) {
        return;
    }
    memcpy(users.names, doubtful.names, doubtful.count * sizeof(users.names[0]));
    users.count = doubtful.count;
    names_add(device, &users, slice_of_text(device->user));
    if (!device->is_over && known_lacking(device, &users, &lacking)) {
        packages_claim(device, lacking.names, lacking.count, own_claimed);
    }
}

void members_update(struct device *device)
{
    struct known own;
    struct task *task = device_task(device);
    if (!known_read(device, slice_of_text(device->user), &own)) {
        return;
    }
    task->has_more =
        people_include_us(device, &own.roster) && file_group_behind(device, own.roster.bytes.size);
    if (task->has_more) {
        task->shut_out = group_updated;
        group_enter(device, update_entered);
    } else {
        task_finish(device);
    }
}
