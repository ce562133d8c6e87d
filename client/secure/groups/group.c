#include <inttypes.h>
#include <stdio.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "client/mls/group/support.h"
#include "client/secure/device.h"
#include "client/secure/file.h"
#include "client/secure/refusal.h"
#include "client/secure/groups/trail.h"
#include "client/secure/groups/unvouched.h"

/* Welcomes to one conversation that are looked through at once: of commits that lost their epoch
 * there may be some. */
#define PLACES_MAX 64u

const char *group_register(struct device *device, uint64_t epoch)
{
    size_t size = sizeof("mls epoch ") + ID_TEXT_BYTES + 24;
    char *name = task_allocate(device, size);
    char id[ID_TEXT_BYTES];
    if (name != NULL) {
        id_to_text(&device->conversation, id);
        snprintf(name, size, "mls epoch %s %" PRIu64, id, epoch);
    }
    return name;
}

/* ---- welcomes ---- */

static void place_next(struct device *device);

static void place_skip(struct device *device)
{
    device->place++;
    place_next(device);
}

/* One for a package that we do not have is no lie: we have used it, or another device had our name.
 */
static bool welcome_is_rubbish(struct slice welcome)
{
    struct slice reference;
    size_t index = 0;
    return welcome.size > 0 && !mls_peek_welcome(welcome, &index, &reference);
}

/* False: it is none for us, or not to this conversation; or the task is over. Group and package are
 * one transaction: with a welcome that can be taken twice the nodes could have us use keys again.
 */
static bool welcome_take(struct device *device, struct slice welcome)
{
    struct mls_key_package *package = file_package(device, welcome);
    struct mls_group *joined = NULL;
    bool is_taken = false;
    bool is_bad = package == NULL && !device->is_over && welcome_is_rubbish(welcome);
    device->lacks_package |= package == NULL && welcome.size > 0 && !is_bad;
    if (package != NULL) {
        enum mls_error error =
            mls_group_join(device->identity, &package, 1, welcome, NULL, &joined);
        is_bad = error == MLS_OK ? !group_is_of(joined, &device->conversation)
                                 : error != MLS_ERR_NO_MEMORY;
        if (error == MLS_ERR_NO_MEMORY) {
            task_is_well(device, error, "processing a welcome");
        }
    }
    if (is_bad) {
        refusal_count_welcome(device, welcome);
    } else if (joined != NULL) {
        device->joined_by = mls_key_package_reference(package);
        device->step.commit = slice_of(NULL, 0);
        memcpy(device->step.key, device->places[device->place].data, CHANGE_KEY_BYTES);
        is_taken = trail_is_new(device, joined) && unvouched_mark_all(device, joined, true) &&
                   file_group_adopt(device, &joined);
        device->joined_by = slice_of(NULL, 0);
    }
    mls_group_destroy(joined);
    mls_key_package_destroy(package);
    return is_taken;
}

static void welcome_read(struct device *device, struct slice welcome)
{
    if (device->welcomed(device, welcome)) {
        device->found(device);
    } else if (!device->is_over) {
        place_skip(device);
    }
}

static void change_told(struct device *device, const struct answer *answer)
{
    parts_read(device, PARTS_WELCOME, change_epoch(device->places[device->place]),
               column_of(first_row(answer), "welcome"), welcome_read);
}

void change_read(struct device *device, struct slice key, answer_step told)
{
    device_ask(device,
               &(struct ask){.type = ASK_GET,
                             .of.read = {.table = "mls changes",
                                         .partition = device->conversation.bytes,
                                         .partition_bytes = ID_BYTES,
                                         .row = key.data,
                                         .row_bytes = key.size}},
               told);
}

static void place_told(struct device *device, const struct answer *answer)
{
    struct slice place = device->places[device->place];
    if (!change_is(place, answer->value)) {
        place_skip(device);
        return;
    }
    change_read(device, place, change_told);
}

static void welcomes_scan(struct device *device);

static void place_next(struct device *device)
{
    if (device->place < device->place_count) {
        const char *name = group_register(device, change_epoch(device->places[device->place]));
        if (name != NULL) {
            device_ask(device, &(struct ask){.type = ASK_REGISTER, .of.name = name}, place_told);
        }
    } else if (device->cursor.size > 0) {
        welcomes_scan(device);
    } else {
        device->found(device);
    }
}

bool places_take(struct device *device, const struct columba_row_page *page, size_t before_bytes)
{
    device->places = task_allocate(device, (page->row_count + 1) * sizeof(device->places[0]));
    device->place_count = 0;
    device->place = 0;
    for (size_t i = 0; i < page->row_count && !device->is_over; i++) {
        const struct columba_row *row = &page->rows[i];
        if (row->row_bytes == before_bytes + CHANGE_KEY_BYTES) {
            device->places[device->place_count++] = task_copy(
                device, slice_of((const uint8_t *)row->row + before_bytes, CHANGE_KEY_BYTES));
        }
    }
    device->cursor = slice_of(NULL, 0);
    if (page->next != NULL && !device->is_over) {
        device->cursor = task_copy(device, slice_of(page->next, page->next_bytes));
    }
    return !device->is_over;
}

static void welcomes_told(struct device *device, const struct answer *answer)
{
    if (places_take(device, answer->rows, ID_BYTES)) {
        place_next(device);
    }
}

static void welcomes_scan(struct device *device)
{
    bool is_first = device->cursor.size == 0;
    device_ask(device,
               &(struct ask){.type = ASK_SCAN,
                             .of.range = {.table = "mls welcomes",
                                          .partition = device->invitee.data,
                                          .partition_bytes = device->invitee.size,
                                          .from = device->from,
                                          .from_bytes = sizeof(device->from),
                                          .to = device->to,
                                          .to_bytes = sizeof(device->to),
                                          .cursor = is_first ? NULL : device->cursor.data,
                                          .cursor_bytes = device->cursor.size,
                                          .limit = PLACES_MAX}},
               welcomes_told);
}

void welcomes_find(struct device *device, struct slice credential, uint64_t from, welcome_step take)
{
    device->invitee = credential;
    device->welcomed = take;
    memcpy(device->from, device->conversation.bytes, ID_BYTES);
    memcpy(device->to, device->conversation.bytes, ID_BYTES);
    bytes_put_u64_be(device->from + ID_BYTES, from);
    bytes_put_u64_be(device->to + ID_BYTES, UINT64_MAX);
    device->cursor = slice_of(NULL, 0);
    welcomes_scan(device);
}

/* The oldest one that can be taken: whoever was let in, removed and let in again reads all that was
 * sent while it was in. Of a group that has removed us only what came later invites us anew. */
static void welcomes_look(struct device *device)
{
    uint64_t from = device->group == NULL ? 0 : mls_group_epoch(device->group->mls);
    welcomes_find(device, slice_of(device->credential, device->credential_size), from,
                  welcome_take);
}

/* Of a group that has removed us only what came before it is readable, and a new one takes its
 * place: not before that was read. */
static void invitation_look(struct device *device)
{
    uint64_t read;
    bool has_read = device->is_for_reading || device->group == NULL ||
                    (file_read_epoch(device, &read) && read == mls_group_epoch(device->group->mls));
    if (has_read) {
        welcomes_look(device);
    } else if (!device->is_over) {
        task_fail(device, ERR_STALE_MEMBERS, READ_FIRST_TEXT);
    }
}

void group_find(struct device *device, task_step found)
{
    device->found = found;
    if (!file_group(device)) {
        return;
    }
    if (group_is_ours(device)) {
        found(device);
    } else {
        invitation_look(device);
    }
}

/* ---- following ---- */

static void follow_next(struct device *device);

/* Whoever was removed may have been added again. */
static void found_again(struct device *device)
{
    if (group_is_ours(device)) {
        follow_next(device);
    } else {
        device->followed(device);
    }
}

/* What is wrong for all members none takes, and it is replaced. What may be wrong for us alone the
 * others may have taken, and we have to come back.
 *
 * All who get as far as the confirmation have the same secrets. But one who comes from outside may
 * have been misled by a group info, and is in its epoch already: the others follow it there. */
static bool is_lost(enum mls_error error, struct slice commit)
{
    struct mls_message_view view;
    switch (error) {
    case MLS_ERR_OWN_COMMIT:
    case MLS_ERR_PATH_CIPHERTEXTS:
    case MLS_ERR_PATH_SECRET:
    case MLS_ERR_PATH_KEY_MISMATCH:
    case MLS_ERR_NO_PATH_KEY:
        return true;
    case MLS_ERR_BAD_CONFIRMATION_TAG:
        return mls_peek(commit, &view) == MLS_OK && view.sender == MLS_FROM_NEW_MEMBER;
    default:
        return false;
    }
}

/* No commit that counts ends this epoch yet. One of our own that is staged was offered by a program
 * that ended before it knew what came of it. */
static void head_reached(struct device *device)
{
    struct mls_group *group = device->group->mls;
    if (mls_group_has_staged(group, MLS_STAGED_OWN) &&
        !task_is_well(device, mls_group_discard(group, MLS_STAGED_OWN), "discarding a commit")) {
        return;
    }
    device->followed(device);
}

/* What the epoch's register has, unless that is nothing or an announcement. */
static void commit_count_refused(struct device *device)
{
    if (device->is_offered) {
        refusal_count(device, REFUSED_COMMIT, slice_of(device->conversation.bytes, ID_BYTES),
                      slice_of(device->step.key, CHANGE_KEY_BYTES));
    }
}

/* A conversation gets no second group, no extensions, which would outlast their maker, and no key
 * that only some have. All members must judge a commit alike, so whoever comes from outside is
 * accepted here, and compared with the members and their devices before the next text. */
static void rules_set(struct mls_group *group)
{
    mls_group_keep_plain(group);
    mls_group_allow_joins(group, group_supports(group, JOINS_EXTENSION));
}

static void commit_read(struct device *device, struct slice commit)
{
    struct mls_group *group = device->group->mls;
    struct mls_event event;
    if (!sealed_is(commit, MLS_IS_COMMIT)) {
        commit_count_refused(device);
        head_reached(device);
        return;
    }
    device->step.commit = commit;
    rules_set(group);
    device->can_wait = true; /* it is only staged: the disk has it with the merge */
    enum mls_error error = mls_group_process(group, commit, &event);
    device->can_wait = false;
    enum mls_event_type type = event.type;
    mls_event_clear(&event);
    if (error == MLS_ERR_NO_MEMORY || error == MLS_ERR_STORAGE) {
        task_is_well(device, error, "processing a commit");
    } else if (is_lost(error, commit)) {
        if (error != MLS_ERR_OWN_COMMIT) { /* that is how an old copy of our file sees it */
            commit_count_refused(device);
        }
        device->is_lost = true;
        device->followed(device);
    } else if (error == MLS_OK && type == MLS_EVENT_OWN_COMMIT) {
        if (trail_merge(device, MLS_STAGED_OWN)) {
            follow_next(device);
        }
    } else if (error == MLS_OK && type == MLS_EVENT_COMMIT) {
        if (trail_merge(device, MLS_STAGED_RECEIVED)) {
            follow_next(device);
        }
    } else {
        commit_count_refused(device);
        if (mls_group_has_staged(group, MLS_STAGED_RECEIVED) &&
            !task_is_well(device, mls_group_discard(group, MLS_STAGED_RECEIVED),
                          "rejecting a commit")) {
            return;
        }
        head_reached(device);
    }
}

static bool is_among(struct slice ids, struct slice user)
{
    const struct id id = id_of_name(ID_USER, user);
    for (size_t at = 0; at < ids.size; at += ID_BYTES) {
        if (memcmp(ids.data + at, id.bytes, ID_BYTES) == 0) {
            return true;
        }
    }
    return false;
}

/* However fresh their rosters seem. The group is then compared with the members, not with those
 * who are in it: a commit for another purpose may leave none of such a user's devices. */
static void alert_heed(struct device *device, struct slice ids)
{
    const struct mls_group *group = device->group->mls;
    struct mls_credential_view member;
    struct names users;
    if (!trail_outdate(device) || !names_begin(device, mls_group_member_count(group), &users)) {
        return;
    }
    for (uint32_t leaf = 0; !device->is_over && mls_group_next_member(group, &leaf, &member);
         leaf++) {
        struct slice user = credential_user(member.identity);
        if (user.size > 0 && is_among(ids, user)) {
            names_add(device, &users, user);
        }
    }
    if (!device->is_over) {
        people_look(device, users.names, users.count, head_reached);
    }
}

static struct slice value_of(const struct answer *answer)
{
    return slice_of(answer->value->value,
                    answer->value->value == NULL ? 0 : answer->value->value_bytes);
}

static void commit_told(struct device *device, const struct answer *answer)
{
    struct slice value = value_of(answer);
    device->revision = answer->value->revision;
    device->is_announced = slice_equal(value, slice_of_text(ANNOUNCEMENT));
    device->is_alerted = alert_users(answer->value).size > 0;
    device->is_offered = value.size > 0 && !device->is_announced && !device->is_alerted;
    if (device->is_alerted) {
        alert_heed(device, alert_users(answer->value));
        return;
    }
    change_key(mls_group_epoch(device->group->mls), value, device->step.key);
    parts_read(device, PARTS_COMMIT, mls_group_epoch(device->group->mls), value, commit_read);
}

static void follow_next(struct device *device)
{
    const struct mls_group *group = device->group->mls;
    if (!mls_group_is_active(group)) {
        device->found = found_again;
        invitation_look(device);
        return;
    }
    if (mls_group_epoch(group) >= device->until) {
        device->followed(device);
        return;
    }
    const char *name = group_register(device, mls_group_epoch(group));
    if (name != NULL) {
        device_ask(device, &(struct ask){.type = ASK_REGISTER, .of.name = name}, commit_told);
    }
}

void group_follow(struct device *device, uint64_t until, task_step followed)
{
    device->until = until;
    device->followed = followed;
    follow_next(device);
}

void group_catch_up(struct device *device, task_step followed)
{
    uint64_t read;
    if (file_read_epoch(device, &read)) {
        group_follow(device, read + MLS_PAST_EPOCHS_MAX, followed);
    }
}

/* ---- following on trial: a copy goes ahead, as the draft ---- */

static void trial_next(struct device *device);

static void trial_end(struct device *device, enum mls_error error)
{
    draft_drop(device);
    if (error == MLS_OK) {
        follow_next(device);
    } else if (error == MLS_ERR_NO_MEMORY) {
        task_is_well(device, error, "reading a message");
    } else {
        device->followed(device);
    }
}

enum mls_error group_copy_advance(struct mls_group *copy, struct slice commit)
{
    struct mls_event event;
    if (!sealed_is(commit, MLS_IS_COMMIT)) {
        return MLS_ERR_FUTURE_EPOCH;
    }
    rules_set(copy);
    enum mls_error error = mls_group_process(copy, commit, &event);
    const bool is_own = event.type == MLS_EVENT_OWN_COMMIT;
    mls_event_clear(&event);
    if (error == MLS_OK) {
        error = mls_group_merge(copy, is_own ? MLS_STAGED_OWN : MLS_STAGED_RECEIVED);
    }
    return error;
}

/* Of what lies behind a commit that shuts us out the copy can tell nothing. */
static void trial_read(struct device *device, struct slice commit)
{
    struct mls_group *copy = device->draft->mls;
    const enum mls_error error = group_copy_advance(copy, commit);
    if (error == MLS_OK && mls_group_is_active(copy)) {
        trial_next(device);
    } else {
        trial_end(device, is_lost(error, commit) ? MLS_OK : error);
    }
}

static void trial_told(struct device *device, const struct answer *answer)
{
    parts_read(device, PARTS_COMMIT, mls_group_epoch(device->draft->mls), value_of(answer),
               trial_read);
}

static void trial_next(struct device *device)
{
    struct mls_group *copy = device->draft->mls;
    if (mls_group_epoch(copy) == device->until) {
        struct mls_event event;
        const enum mls_error error = mls_group_process(copy, device_task(device)->body, &event);
        mls_event_clear(&event);
        trial_end(device, error);
        return;
    }
    const char *name = group_register(device, mls_group_epoch(copy));
    if (name != NULL) {
        device_ask(device, &(struct ask){.type = ASK_REGISTER, .of.name = name}, trial_told);
    }
}

void group_follow_warily(struct device *device, uint64_t until, task_step followed)
{
    struct mls_buffer blob;
    device->until = until;
    device->followed = followed;
    device->draft = member_group_new(device, 0);
    if (device->draft == NULL) {
        return;
    }
    enum mls_error error = mls_group_save(device->group->mls, &blob);
    if (error == MLS_OK) {
        error = mls_group_load(device->identity, mls_buffer_done(&blob), NULL, &device->draft->mls);
    }
    mls_buffer_clear(&blob);
    if (task_is_well(device, error, "reading a message")) {
        trial_next(device);
    }
}

/* ---- comparing ---- */

static void head_found(struct device *device)
{
    if (!group_is_ours(device)) {
        task_fail(device, ERR_NOT_ALLOWED, NOT_IN_TEXT);
    } else if (mls_group_epoch(device->group->mls) >= device->until) {
        task_fail(device, ERR_STALE_MEMBERS, READ_FIRST_TEXT);
    } else {
        task_finish(device);
    }
}

static void found_to_compare(struct device *device)
{
    if (group_is_ours(device)) {
        group_catch_up(device, head_found);
    } else {
        head_found(device);
    }
}

void group_look(struct device *device)
{
    group_find(device, found_to_compare);
}

void group_digits(const struct device *device, char out_digits[ROSTER_DIGITS_BYTES])
{
    const struct slice authenticator = mls_group_authenticator(device->group->mls);
    COLUMBA_ASSERT(authenticator.size >= ROSTER_HASH_BYTES);
    roster_digits_make(authenticator.data, out_digits);
}
