/*
 * Nodes that were restored from a backup lack commits that devices have taken. An empty register
 * then looks like the group's head both to those who are ahead and to those who are not.
 *
 * So a device looks for the commit that began its epoch. Where that is missing it walks back along
 * its trail to one that is there, and offers the others again, oldest first. Where another commit
 * has won meanwhile, or the trail is too short, it is astray and has to rejoin (enter.c).
 *
 * Whoever notices leaves a random mark first. By it those who find all commits in place learn that
 * the nodes' lists of members and devices are old ones too.
 */
#include <sodium.h>

#include "client/secure/device.h"
#include "client/secure/groups/trail.h"

#define TABLE "mls setbacks"
#define MARK "mark"

static void commit_look(struct device *device, uint64_t epoch);

static struct slice key_of(const struct device *device)
{
    return slice_of(device->setback.key, CHANGE_KEY_BYTES);
}

/* ---- the end ---- */

static void mark_told(struct device *device, const struct answer *answer)
{
    struct slice mark = column_of(first_row(answer), MARK);
    struct member_group *group = device->group;
    device->setback.was_seen = mark.size > 0;
    if (group != NULL && !trail_bar(device, mark)) {
        return;
    }
    /* One data centre may lack the mark, so the check is repeated until a quorum answers. */
    if (group_is_ours(device) && device->ask.consistency == COLUMBA_CONSISTENCY_QUORUM) {
        group->checked_epoch = mls_group_epoch(group->mls);
        group->checked_connections = device->setback.connections;
    }
    device->setback.checked(device);
}

static void mark_ask(struct device *device)
{
    device_ask(device,
               &(struct ask){.type = ASK_GET,
                             .consistency = COLUMBA_CONSISTENCY_QUORUM,
                             .falls_back = true,
                             .of.read = {.table = TABLE,
                                         .partition = device->conversation.bytes,
                                         .partition_bytes = ID_BYTES,
                                         .row = MARK,
                                         .row_bytes = strlen(MARK)}},
               mark_told);
}

static void all_there(struct device *device)
{
    if (trail_missed_set(device, false)) {
        mark_ask(device);
    }
}

static void astray(struct device *device)
{
    if (!device->is_over) {
        device->setback.is_astray = true;
        device->setback.checked(device);
    }
}

/* ---- forwards ---- */

static void commit_give(struct device *device, uint64_t epoch);

/* Another device may have given it back just before. */
static void given(struct device *device, const struct answer *answer)
{
    if (!answer->value->was_changed && !change_is(device->change, answer->value)) {
        astray(device);
    } else if (device->ending < device->setback.newest) {
        device->revision = 0;
        commit_give(device, device->ending + 1);
    } else {
        all_there(device);
    }
}

/* The last one with a group info, for those who come from outside. A device that was removed cannot
 * make that, and waits for the others. */
static void commit_give(struct device *device, uint64_t epoch)
{
    struct mls_commit_bundle bundle = {.commit = mls_buffer_of(NULL)};
    if (!group_is_ours(device)) {
        mark_ask(device);
    } else if (!trail_commit(device, epoch, &bundle.commit)) {
        astray(device);
    } else if (epoch < device->setback.newest ||
               task_is_well(device, mls_group_info(device->group->mls, true, &bundle.group_info),
                            "resubmitting a commit")) {
        device->newcomer_count = 0;
        commit_offer(device, epoch, &bundle, given);
    }
    mls_commit_bundle_clear(&bundle);
}

/* ---- backwards ---- */

static void marked(struct device *device, const struct answer *answer)
{
    (void)answer;
    if (trail_missed_set(device, true)) {
        commit_look(device, device->setback.newest);
    }
}

static void mark_put(struct device *device)
{
    struct setback *setback = &device->setback;
    setback->is_marked = true;
    randombytes_buf(setback->mark, ID_BYTES);
    setback->column =
        (struct columba_row_column){.name = MARK, .value = setback->mark, .value_bytes = ID_BYTES};
    if (++device->races > RACES_MAX) {
        task_fail(
            device, ERR_OVERLOADED,
            "the nodes keep losing the conversation's changes: contact the cluster's operator");
    } else if (trail_is_missed(device)) {
        commit_look(device, setback->newest); /* who stays astray does not alarm all again */
    } else if (!device->is_over && trail_bar(device, slice_of(setback->mark, ID_BYTES))) {
        device_ask(device,
                   &(struct ask){.type = ASK_PUT,
                                 .consistency = COLUMBA_CONSISTENCY_QUORUM,
                                 .of.write = {.table = TABLE,
                                              .partition = device->conversation.bytes,
                                              .partition_bytes = ID_BYTES,
                                              .row = MARK,
                                              .row_bytes = strlen(MARK),
                                              .columns = &setback->column,
                                              .column_count = 1}},
                   marked);
    }
}

static void commit_told(struct device *device, const struct answer *answer)
{
    uint64_t epoch = change_epoch(key_of(device));
    bool is_there = change_is(key_of(device), answer->value);
    if (is_there && epoch == device->setback.newest) {
        all_there(device);
    } else if (is_there) {
        commit_give(device, epoch + 1);
    } else if (!device->setback.is_marked) {
        mark_put(device);
    } else if (!change_is_vacant(answer->value)) {
        astray(device);
    } else if (epoch == 0) {
        device->revision = answer->value->revision;
        commit_give(device, 0);
    } else {
        device->revision = answer->value->revision;
        commit_look(device, epoch - 1);
    }
}

static void commit_look(struct device *device, uint64_t epoch)
{
    const char *name =
        trail_key(device, epoch, device->setback.key) ? group_register(device, epoch) : NULL;
    if (name == NULL) {
        astray(device);
    } else {
        device_ask(device, &(struct ask){.type = ASK_REGISTER, .of.name = name}, commit_told);
    }
}

bool setback_is_checked(const struct device *device)
{
    const struct member_group *group = device->group;
    return group_is_ours(device) && group->checked_epoch == mls_group_epoch(group->mls) &&
           group->checked_connections == device->connections;
}

void setback_check(struct device *device, task_step checked)
{
    struct setback *setback = &device->setback;
    *setback = (struct setback){.checked = checked, .connections = device->connections};
    if (setback_is_checked(device)) {
        checked(device);
    } else if (device->group != NULL && trail_key(device, INT64_MAX, setback->key)) {
        setback->newest = change_epoch(key_of(device));
        commit_look(device, setback->newest);
    } else if (!device->is_over) {
        mark_ask(device);
    }
}
