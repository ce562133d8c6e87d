/*
 * Changing a group: a commit is made, stored, and offered to its epoch's register. Who loses takes
 * the winner's and tries again with what is left to do.
 *
 * By that alone fifty who commit at once would make 1,275 commits. So whoever has lost once, and in
 * a large group everybody, first writes ANNOUNCEMENT into the register, and the others wait. That
 * is advice and no lock: it is no commit, so who has waited long enough replaces it like none.
 */
#include "client/secure/device.h"
#include "client/secure/file.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/recovery/escrow.h"
#include "client/secure/refusal.h"
#include "client/secure/groups/trail.h"

/* From so many devices on a commit that loses has cost more than an announcement does. */
#define LARGE_DEVICES 64u
/* The nth wait takes n steps: three seconds in all. */
#define WAIT_STEP_MS 10u
#define WAITS_MAX 24u

static void committed_told(struct device *device, const struct answer *answer);
static void commit_stage(struct device *device);

/* ---- offering ---- */

static void epoch_claim(struct device *device);

/* A draft's keys are only in memory, and would end with the task. If its commit had won, the device
 * would have to rejoin, and could not read what was sent until then. So an unknown outcome that the
 * library does not retry is settled here: the repeated change wins, or meets the first one. */
static void draft_claim_told(struct device *device, const struct answer *answer)
{
    const struct columba_error_info *error = answer->error;
    if (error->code == COLUMBA_ERROR_OK) {
        struct columba_cas_value value = *answer->value;
        value.was_changed |= slice_equal(slice_of(value.value, value.value_bytes), device->commit);
        device->offered(device, &(struct answer){.error = error, .value = &value});
    } else if (error->outcome_unknown && !error->retryable && device->races < RACES_MAX) {
        device->races++;
        epoch_claim(device);
    } else {
        task_rejected(device, error);
    }
}

static void epoch_claim(struct device *device)
{
    const bool is_draft = device->draft != NULL;
    const char *name = group_register(device, device->ending);
    if (name != NULL) {
        device_ask(device,
                   &(struct ask){.type = ASK_REGISTER_CHANGE,
                                 .may_fail = is_draft,
                                 .of.cas = {.name = name,
                                            .revision = device->revision,
                                            .value = device->commit.data,
                                            .value_bytes = device->commit.size}},
                   is_draft ? draft_claim_told : device->offered);
    }
}

/* Tells each newcomer's device where its welcome will be. */
static struct ask welcome_ask(struct device *device, size_t index)
{
    const struct newcomer *newcomer = &device->newcomers[index];
    uint8_t *row = task_allocate(device, ID_BYTES + CHANGE_KEY_BYTES);
    struct columba_row_column *column =
        row == NULL ? NULL : task_allocate(device, sizeof(column[0]));
    if (column == NULL) {
        return (struct ask){.type = ASK_NOTHING};
    }
    memcpy(row, device->conversation.bytes, ID_BYTES);
    memcpy(row + ID_BYTES, device->change.data, CHANGE_KEY_BYTES);
    *column = (struct columba_row_column){.name = "by",
                                          .value = device->user,
                                          .value_bytes = strlen(device->user),
                                          .lifetime_s = WELCOME_LIFETIME_S};
    return (struct ask){.type = ASK_PUT,
                        .of.write = {.table = "mls welcomes",
                                     .partition = newcomer->credential.data,
                                     .partition_bytes = newcomer->credential.size,
                                     .row = row,
                                     .row_bytes = ID_BYTES + CHANGE_KEY_BYTES,
                                     .columns = column,
                                     .column_count = 1}};
}

static void change_put(struct device *device, const struct answer *answer)
{
    (void)answer;
    device_ask_each(device, device->newcomer_count, welcome_ask, NULL, epoch_claim);
}

static void info_written(struct device *device, struct slice info)
{
    struct slice welcome = device->welcome;
    uint8_t *key = task_allocate(device, CHANGE_KEY_BYTES);
    struct columba_row_column *columns =
        key == NULL ? NULL : task_allocate(device, 3 * sizeof(columns[0]));
    if (columns == NULL) {
        return;
    }
    change_key(device->ending, device->commit, key);
    device->change = slice_of(key, CHANGE_KEY_BYTES);
    memcpy(device->step.key, key, CHANGE_KEY_BYTES);
    device->step.commit = mls_buffer_done(&device->bundle.commit);
    device->info = info;
    columns[0] = (struct columba_row_column){
        .name = "by", .value = device->user, .value_bytes = strlen(device->user)};
    columns[1] = (struct columba_row_column){
        .name = "info", .value = info.size > 0 ? info.data : NULL, .value_bytes = info.size};
    columns[2] = (struct columba_row_column){.name = "welcome",
                                             .value = welcome.data,
                                             .value_bytes = welcome.size,
                                             .lifetime_s = WELCOME_LIFETIME_S};
    escrow_then_ask(device, (device->draft != NULL ? device->draft : device->group)->mls,
                    &(struct ask){.type = ASK_PUT,
                                  .of.write = {.table = "mls changes",
                                               .partition = device->conversation.bytes,
                                               .partition_bytes = ID_BYTES,
                                               .row = key,
                                               .row_bytes = CHANGE_KEY_BYTES,
                                               .columns = columns,
                                               .column_count = welcome.size > 0 ? 3 : 2}},
                    change_put);
}

static void welcome_written(struct device *device, struct slice welcome)
{
    device->welcome = welcome;
    parts_write(device, PARTS_INFO, device->ending, mls_buffer_done(&device->bundle.group_info),
                info_written);
}

static void commit_written(struct device *device, struct slice commit)
{
    device->commit = commit;
    parts_write(device, PARTS_WELCOME, device->ending, mls_buffer_done(&device->bundle.welcome),
                welcome_written);
}

void commit_offer(struct device *device, uint64_t epoch, struct mls_commit_bundle *bundle,
                  answer_step told)
{
    mls_commit_bundle_clear(&device->bundle);
    device->bundle = *bundle;
    *bundle = (struct mls_commit_bundle){.commit = mls_buffer_of(NULL)};
    device->ending = epoch;
    device->offered = told;
    parts_write(device, PARTS_COMMIT, epoch, mls_buffer_done(&device->bundle.commit),
                commit_written);
}

/* ---- taking turns ---- */

static void catch_up(struct device *device)
{
    group_catch_up(device, commit_stage);
}

/* False: it was one too many, and the task has failed. */
static bool race_lost(struct device *device)
{
    if (++device->races > RACES_MAX) {
        task_fail(device, ERR_OVERLOADED,
                  "too many concurrent changes to the conversation's members: try again");
    }
    return !device->is_over;
}

static void turn_wait(struct device *device);

static void waited(struct device *device, const struct answer *answer)
{
    if (answer->value->revision != device->revision) {
        device->waits = 0; /* the next who announces gets as long */
        if (race_lost(device)) {
            catch_up(device);
        }
    } else if (device->waits < WAITS_MAX) {
        turn_wait(device);
    } else {
        catch_up(device);
    }
}

static void turn_wait(struct device *device)
{
    const char *name = group_register(device, mls_group_epoch(device->group->mls));
    device->waits++;
    if (name != NULL) {
        device_ask(device,
                   &(struct ask){.type = ASK_REGISTER,
                                 .after_ms = device->waits * WAIT_STEP_MS,
                                 .of.name = name},
                   waited);
    }
}

static void commit_judged(struct device *device);

static void turn_begin(struct device *device)
{
    device->has_turn = true;
    if (device->widen != NULL && device->races + device->waits > 0) {
        device->widen(device);
    } else {
        commit_judged(device);
    }
}

static void announced(struct device *device, const struct answer *answer)
{
    if (answer->value->was_changed) {
        device->revision = answer->value->revision;
        turn_begin(device);
    } else if (race_lost(device)) {
        catch_up(device);
    }
}

static void turn_announce(struct device *device)
{
    const char *name = group_register(device, mls_group_epoch(device->group->mls));
    if (name != NULL) {
        device_ask(device,
                   &(struct ask){.type = ASK_REGISTER_CHANGE,
                                 .of.cas = {.name = name,
                                            .revision = device->revision,
                                            .value = ANNOUNCEMENT,
                                            .value_bytes = strlen(ANNOUNCEMENT)}},
                   announced);
    }
}

static bool needs_turn(const struct device *device)
{
    return device->draft == NULL && !device->has_turn &&
           (device->is_announced || device->races + device->waits > 0 ||
            mls_group_member_count(device->group->mls) >= LARGE_DEVICES);
}

/* Who has waited long enough announces nothing: that would undo the work of one who is only slow,
 * and slow ones each other's for ever. */
static void turn_take(struct device *device)
{
    if (!device->is_announced) {
        turn_announce(device);
    } else if (device->waits < WAITS_MAX) {
        turn_wait(device);
    } else {
        device->has_turn = true;
        commit_judged(device);
    }
}

/* ---- making ---- */

/* Those stay newcomers who are not in yet: while a commit was lost others may have added them. */
static size_t added(struct device *device, struct slice *out)
{
    size_t count = 0;
    for (size_t i = 0; i < device->newcomer_count; i++) {
        const struct newcomer newcomer = device->newcomers[i];
        if (newcomer.package.size > 0 &&
            !group_has(device->group->mls, newcomer.credential, newcomer.key)) {
            device->newcomers[count] = newcomer;
            out[count++] = newcomer.package;
        }
    }
    device->newcomer_count = count;
    return count;
}

/* Of those who leave, and what no user has for a device. */
static size_t removed(struct device *device, uint32_t *out)
{
    const struct mls_group *group = device->group->mls;
    struct mls_credential_view member;
    size_t count = 0;
    for (uint32_t leaf = 0; !device->is_over && mls_group_next_member(group, &leaf, &member);
         leaf++) {
        struct slice user = credential_user(member.identity);
        if (leaf != mls_group_own_leaf(group) &&
            (names_have(&device->leavers, user) ||
             ((user.size == 0 || names_have(&device->doubtful, user)) &&
              !known_has(device, &member)))) {
            out[count++] = leaf;
        }
    }
    return count;
}

/* Where memory or the file fail no package is to blame. */
static bool is_refusal(enum mls_error error)
{
    return error != MLS_OK && error != MLS_ERR_NO_MEMORY && error != MLS_ERR_STORAGE;
}

static void newcomer_refuse(struct device *device, struct slice *add, size_t at)
{
    const size_t behind = --device->newcomer_count - at;
    refusal_count(device, REFUSED_PACKAGE, device->newcomers[at].credential, add[at]);
    device->has_bad_packages = true;
    memmove(&add[at], &add[at + 1], behind * sizeof(add[0]));
    memmove(&device->newcomers[at], &device->newcomers[at + 1], behind * sizeof(struct newcomer));
}

/* A package may break a rule that only the group can judge, by itself or together with one before
 * it. It is left out, so that one device does not keep the others away; and found by halving, as
 * each trial checks all that are good so far. */
static enum mls_error commit_without_broken(struct device *device,
                                            struct mls_commit_options *options, struct slice *add,
                                            struct mls_commit_bundle *out)
{
    struct mls_group *group = device->group->mls;
    enum mls_error error = mls_group_commit(group, options, out);
    if (!is_refusal(error) || options->add_count == 0) {
        return error;
    }
    for (size_t good = 0, step = options->add_count; good < device->newcomer_count;) {
        const size_t left = device->newcomer_count - good, more = step < left ? step : left;
        const struct mls_commit_options trial = {
            .add = add, .add_count = good + more, .omit_tree = true};
        error = mls_group_commit(group, &trial, out);
        if (is_refusal(error) && more > 1) {
            step = more / 2;
        } else if (is_refusal(error)) {
            newcomer_refuse(device, add, good);
        } else {
            mls_commit_bundle_clear(out);
            error = error == MLS_OK ? mls_group_discard(group, MLS_STAGED_OWN) : error;
            if (error != MLS_OK) {
                return error;
            }
            good += more;
            step = 2 * more;
        }
    }
    options->add_count = device->newcomer_count;
    return mls_group_commit(group, options, out);
}

static void commit_begin(struct device *device, struct mls_commit_options *options,
                         struct slice *add)
{
    struct mls_commit_bundle bundle = {.commit = mls_buffer_of(NULL)};
    if (task_is_well(device, commit_without_broken(device, options, add, &bundle),
                     "changing the group's devices")) {
        commit_offer(device, mls_group_epoch(device->group->mls), &bundle, committed_told);
    }
    mls_commit_bundle_clear(&bundle);
}

static void commit_judged(struct device *device)
{
    struct mls_group *group = device->group->mls;
    struct slice *add = task_allocate(device, (device->newcomer_count + 1) * sizeof(add[0]));
    uint32_t *remove =
        add == NULL ? NULL
                    : task_allocate(device, mls_group_member_count(group) * sizeof(remove[0]));
    if (remove == NULL) {
        return;
    }
    struct mls_commit_options options = {
        .add = add, .add_count = added(device, add), .remove = remove};
    options.remove_count = removed(device, remove);
    if (device->is_over) {
        return;
    }
    size_t devices = mls_group_member_count(group) + options.add_count - options.remove_count;
    if (options.add_count + options.remove_count == 0 && device->draft == NULL &&
        !device_task(device)->must_commit && !device->is_alerted) {
        device->committed(device);
    } else if (options.add_count > 0 && devices > GROUP_DEVICES_MAX) {
        task_fail(device, ERR_TOO_LARGE, TOO_MANY_FORMAT, GROUP_DEVICES_MAX);
    } else if (needs_turn(device)) {
        turn_take(device);
    } else {
        commit_begin(device, &options, add);
    }
}

/* Others have done all that an add or a removal came for. */
static bool is_overtaken(const struct device *device)
{
    const struct mls_group *group = device->group->mls;
    struct mls_credential_view member;
    for (size_t i = 0; i < device->newcomer_count; i++) {
        const struct newcomer *newcomer = &device->newcomers[i];
        if (newcomer->package.size > 0 && !group_has(group, newcomer->credential, newcomer->key)) {
            return false;
        }
    }
    for (uint32_t leaf = 0;
         device->leavers.count > 0 && mls_group_next_member(group, &leaf, &member); leaf++) {
        if (names_have(&device->leavers, credential_user(member.identity))) {
            return false;
        }
    }
    return true;
}

/* A device that its user's roster does not have may be in a newer one. Who only waits, or has
 * nothing left to do, need not know: that is for whoever commits or sends. */
static void commit_stage(struct device *device)
{
    if (device->is_lost || !group_is_ours(device)) {
        task_fail(device, ERR_STALE_MEMBERS,
                  "the conversation's devices were changed concurrently: try again");
        return;
    }
    const struct mls_group *group = device->group->mls;
    if (device->draft == NULL && mls_group_epoch(group) >= device->until) {
        task_fail(device, ERR_STALE_MEMBERS, READ_FIRST_TEXT);
        return;
    }
    bool is_in_crowd =
        device->widen != NULL && !device->has_turn && device->races + device->waits > 0;
    if (is_in_crowd && is_overtaken(device)) {
        device->committed(device);
    } else if (is_in_crowd && device->is_announced && device->waits < WAITS_MAX) {
        turn_wait(device);
    } else if (known_doubtful(device, &device->doubtful)) {
        people_look(device, device->doubtful.names, device->doubtful.count, commit_judged);
    }
}

/* Of a group that we wanted to make, another one has been made. */
static void found_instead(struct device *device)
{
    if (device->setback.is_astray) {
        task_fail(device, ERR_STALE_MEMBERS,
                  "another device has re-created the conversation's group: try again");
    } else if (group_is_ours(device)) {
        catch_up(device);
    } else {
        task_fail(device, ERR_NOT_ALLOWED, NOT_IN_TEXT);
    }
}

static void swept(struct device *device, const struct answer *answer)
{
    (void)answer;
    device->committed(device);
}

/* The task may commit again, into a register that is empty as far as we know. Only the newest group
 * info is of use; the one before it stays for whoever is reading it. */
static void commit_won(struct device *device)
{
    draft_drop(device);
    device->revision = 0;
    device->is_announced = false;
    device->is_alerted = false;
    device->until = UINT64_MAX;
    if (parts_size(device->info) > 0 && device->ending > 1) {
        parts_sweep(device, device->ending - 1, swept);
    } else {
        device->committed(device);
    }
}

static void committed_told(struct device *device, const struct answer *answer)
{
    struct mls_group *group = device->group->mls;
    bool has_won = answer->value->was_changed;
    device->has_turn = false;
    if (has_won) {
        if (trail_merge(device, MLS_STAGED_OWN) &&
            (device->draft == NULL || file_group_adopt(device, &device->draft->mls))) {
            commit_won(device);
        }
        return;
    }
    if (!race_lost(device)) {
        return;
    }
    if (device->draft != NULL) {
        draft_drop(device);
        device->group = NULL;
        group_find(device, found_instead);
    } else if (task_is_well(device, mls_group_discard(group, MLS_STAGED_OWN),
                            "discarding a commit that lost a race")) {
        catch_up(device);
    }
}

void commit_make(struct device *device, task_step committed)
{
    device->committed = committed;
    commit_stage(device);
}
