#include <sodium.h>
#include <stdio.h>

#include "base/assert.h"
#include "client/secure/device.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/recovery/escrow.h"
#include "client/secure/refusal.h"

/* A register of the user's own: proto/sharing.h. Its name has the user's id, as names of users may
 * be as long as those of registers. */
static const char *roster_register(struct device *device, const char *user)
{
    struct id id = id_of_name(ID_USER, slice_of_text(user));
    char *name = task_allocate(device, sizeof("mls roster ") + ID_TEXT_BYTES);
    if (name != NULL) {
        memcpy(name, "mls roster ", sizeof("mls roster "));
        id_to_text(&id, name + strlen(name));
    }
    return name;
}

static struct slice own_key(const struct device *device)
{
    return mls_identity_signature_key(device->identity);
}

bool people_include_us(const struct device *device, const struct roster *roster)
{
    const struct roster_act *listed = roster_find(roster, slice_of_text(device->name));
    return listed != NULL && slice_equal(listed->key, own_key(device));
}

static enum standing standing_in(const struct device *device, const struct roster *own)
{
    if (own->bytes.size == 0) {
        return STANDING_FIRST;
    }
    if (roster_find(own, slice_of_text(device->name)) == NULL) {
        return STANDING_UNLINKED;
    }
    return people_include_us(device, own) ? STANDING_LINKED : STANDING_NAME_TAKEN;
}

/* `own`: our user's roster, which has been accepted. */
static void standing_note(struct device *device, struct slice own)
{
    const struct roster_judge accepted = {.known_bytes = SIZE_MAX};
    struct roster roster;
    const char *problem = roster_read(slice_of_text(device->user), own, &accepted, &roster);
    COLUMBA_ASSERT(problem == NULL);
    device->standing = standing_in(device, &roster);
}

/* ---- what the nodes show ---- */

/* False: the task has failed. */
static bool shown_take(struct device *device, const char *user, const struct answer *answer)
{
    struct known known;
    device->shown = task_copy(device, slice_of(answer->value->value, answer->value->value_bytes));
    if (device->is_over || !known_read(device, slice_of_text(user), &known)) {
        return false;
    }
    device->problem =
        roster_follow(slice_of_text(user), known.roster.bytes, device->shown, &device->judge);
    if (device->problem != NULL) {
        refusal_count(device, REFUSED_ROSTER, slice_of_text(user), device->shown);
    }
    enum columba_error error =
        device->problem == NULL
            ? known_grow(device, slice_of_text(user), &known, device->shown, false)
            : known_doubt(device, slice_of_text(user), device->problem);
    if (error != COLUMBA_OK) {
        task_fail(device, error, "%s", device->database.text);
    } else if (strcmp(user, device->user) == 0) {
        standing_note(device, device->problem == NULL ? device->shown : known.roster.bytes);
    }
    return error == COLUMBA_OK;
}

static void look_told(struct device *device, size_t index, const struct answer *answer)
{
    if (answer->error->code == COLUMBA_ERROR_OK) {
        shown_take(device, device->people[index], answer);
    }
}

static struct ask look_ask(struct device *device, size_t index)
{
    return (struct ask){.type = ASK_REGISTER,
                        .may_fail = device->is_refresh,
                        .of.name = roster_register(device, device->people[index])};
}

static void look_begin(struct device *device, const char *const *users, size_t count,
                       task_step looked)
{
    device->people = users;
    device_ask_each(device, count, look_ask, look_told, looked);
}

void people_look(struct device *device, const char *const *users, size_t count, task_step looked)
{
    device->is_refresh = false;
    look_begin(device, users, count, looked);
}

void people_refresh(struct device *device, const char *const *users, size_t count, task_step looked)
{
    device->is_refresh = true;
    look_begin(device, users, count, looked);
}

/* ---- our own ---- */

static void offer_told(struct device *device, const struct answer *answer)
{
    if (!answer->value->was_changed) {
        if (device->races++ < RACES_MAX) {
            device_task(device)->begin(device);
        } else {
            task_fail(device, ERR_OVERLOADED,
                      "too many concurrent changes to this user's devices: try again");
        }
        return;
    }
    struct known before;
    if (!known_read(device, slice_of_text(device->user), &before)) {
        return;
    }
    enum columba_error error =
        known_grow(device, slice_of_text(device->user), &before, device->shown, true);
    if (error != COLUMBA_OK) {
        task_fail(device, error, "%s", device->database.text);
        return;
    }
    standing_note(device, device->shown);
    device->own_offered(device);
}

/* Where another device was quicker the task begins anew, with what that has made. */
static void offer(struct device *device, struct slice roster, task_step done)
{
    const char *name = roster_register(device, device->user);
    device->shown = roster;
    device->own_offered = done;
    if (name != NULL) {
        device_ask(device,
                   &(struct ask){.type = ASK_REGISTER_CHANGE,
                                 .of.cas = {.name = name,
                                            .revision = device->revision,
                                            .value = roster.data,
                                            .value_bytes = roster.size}},
                   offer_told);
    }
}

/* Why others, who know what we do, would refuse it. Where nobody certifies devices people compare
 * digits. */
static const char *beginning_flaw(struct device *device, struct slice begun)
{
    struct known known;
    return device->judge.cluster == NULL || !known_read(device, slice_of_text(device->user), &known)
               ? NULL
               : roster_follow(slice_of_text(device->user), known.roster.bytes, begun,
                               &device->judge);
}

/* A removal's time decides which of the device's acts hold, so a slow clock must not date it back.
 * Nor may the nodes date it far ahead. */
static uint64_t act_time_ms(struct device *device)
{
    const uint64_t own_ms = device->environment.now_s(NULL) * 1000;
    const uint64_t latest_ms = own_ms + KNOWN_CLOCK_ERROR_MS;
    const uint64_t nodes_ms = device->unix_ms < latest_ms ? device->unix_ms : latest_ms;
    return nodes_ms > own_ms ? nodes_ms : own_ms;
}

static struct roster_step step_of(struct device *device, enum roster_act_kind kind,
                                  struct slice name, struct slice key)
{
    return (struct roster_step){.kind = kind,
                                .at_ms = act_time_ms(device),
                                .key = key,
                                .name = name,
                                .seed = mls_identity_seed(device->identity),
                                .identity = device->speaks_as};
}

/* The roster with one more act. Empty: the task has failed. */
static struct slice act_append(struct device *device, const struct roster *roster,
                               enum roster_act_kind kind, struct slice name, struct slice key)
{
    uint8_t *grown = task_allocate(device, roster->bytes.size + ROSTER_ACT_MAX_BYTES);
    const struct roster_step step = step_of(device, kind, name, key);
    if (grown == NULL) {
        return slice_of(NULL, 0);
    }
    size_t size = roster_grow(roster, &step, grown);
    const char *problem =
        kind == ROSTER_BEGIN ? beginning_flaw(device, slice_of(grown, size)) : NULL;
    if (size > ROSTER_MAX_BYTES) {
        task_fail(device, ERR_TOO_LARGE,
                  "this user's devices have changed too often: reset the device list");
    } else if (problem != NULL) {
        task_fail(device, ERR_NOT_ALLOWED,
                  "other users would not trust this device as the user's first: %s. Have a new "
                  "identity issued for it, and try again",
                  problem);
    }
    return slice_of(grown, device->is_over ? 0 : size);
}

static void act_offer(struct device *device, const struct roster *roster, enum roster_act_kind kind,
                      struct slice name, struct slice key, task_step done)
{
    const struct slice grown = act_append(device, roster, kind, name, key);
    if (grown.size > 0) {
        offer(device, grown, done);
    }
}

/* Why others refuse our own roster, who see it for the first time: it was begun with another
 * identity than we have now, or with none. NULL: they do not. */
static const char *own_flaw(const struct device *device, const struct roster *own)
{
    struct roster seen;
    return own->bytes.size == 0
               ? NULL
               : roster_read(slice_of_text(device->user), own->bytes, &device->judge, &seen);
}

/* A roster, whoever has begun it, and none of a newer version. */
static bool shown_is_readable(const struct device *device, struct roster *out)
{
    const struct roster_judge judge = {.is_confirmed = true};
    return roster_read(slice_of_text(device->user), device->shown, &judge, out) == NULL;
}

/* What a new beginning stands behind: what we know, so that what those devices wrote is read. Where
 * that leaves little room it is given up. */
static void ground_clear(struct device *device, struct roster *ground)
{
    const struct roster_beginning begun = ground->begun;
    if (ground->bytes.size > ROSTER_MAX_BYTES / 2) {
        roster_read(slice_of_text(device->user), slice_of(NULL, 0), &device->judge, ground);
        ground->begun = begun;
    }
}

static void own_begin(struct device *device, task_step begun)
{
    struct known known;
    if (known_read(device, slice_of_text(device->user), &known)) {
        ground_clear(device, &known.roster);
        device->is_listed = true;
        act_offer(device, &known.roster, ROSTER_BEGIN, slice_of_text(device->name), own_key(device),
                  begun);
    }
}

/* At the first rotation of the cluster's key, because new contacts reject the voucher after the
 * second. False: none is due, or this device's identity cannot give a better one. */
static bool renewal_offer(struct device *device, const struct roster *own)
{
    const struct authority *cluster = device->judge.cluster;
    if (!device->is_listed || roster_voucher_of(own->bytes, cluster) != ROSTER_VOUCHER_OUTDATED) {
        return false;
    }
    uint8_t *bytes =
        task_allocate(device, own->bytes.size + ((own->device_count + 1) * ROSTER_ACT_MAX_BYTES));
    if (bytes == NULL) {
        return true;
    }
    const struct roster_step step =
        step_of(device, ROSTER_BEGIN, slice_of_text(device->name), own_key(device));
    const struct slice renewed = slice_of(bytes, roster_renew(own, &step, bytes));
    if (renewed.size > ROSTER_MAX_BYTES ||
        roster_voucher_of(renewed, cluster) != ROSTER_VOUCHER_CURRENT ||
        roster_follow(slice_of_text(device->user), own->bytes, renewed, &device->judge) != NULL) {
        return false;
    }
    offer(device, renewed, device->own_looked);
    return true;
}

/* The first device begins the roster, also where there is one that nobody believes. What the nodes
 * have lost, or hold back, they are given again. Any other device waits until one that is in lets
 * it in. */
static void own_told(struct device *device, const struct answer *answer)
{
    struct known known;
    struct roster shown;
    device->revision = answer->value->revision;
    if (!shown_take(device, device->user, answer) ||
        !known_read(device, slice_of_text(device->user), &known)) {
        return;
    }
    device->is_listed = people_include_us(device, &known.roster);
    if (device->is_listed && device->problem != NULL) {
        offer(device, known.roster.bytes, device->own_looked);
    } else if (renewal_offer(device, &known.roster)) {
        return;
    } else if ((known.roster.bytes.size == 0 && shown_is_readable(device, &shown)) ||
               (device->is_listed && known.roster.device_count == 1 &&
                own_flaw(device, &known.roster) != NULL)) {
        own_begin(device, device->own_looked);
    } else {
        device->own_looked(device);
    }
}

static void own_ask(struct device *device, answer_step told)
{
    const char *name = roster_register(device, device->user);
    if (name != NULL) {
        device_ask(device, &(struct ask){.type = ASK_REGISTER, .of.name = name}, told);
    }
}

void people_enter(struct device *device, task_step entered)
{
    device->own_looked = entered;
    own_ask(device, own_told);
}

/* ---- letting in, putting out ---- */

/* False: the task has failed. */
static bool own_roster(struct device *device, struct known *out)
{
    if (!known_read(device, slice_of_text(device->user), out)) {
        return false;
    }
    if (!device->is_listed) {
        task_fail(device, ERR_NOT_ALLOWED, NOT_LISTED_TEXT);
    }
    return device->is_listed;
}

/* The key is in a last-resort package, which the nodes may have swapped: so the digits choose it.
 * Empty: the task has failed. */
static struct slice candidate_find(struct device *device, const struct columba_row_page *page)
{
    const struct task *task = device_task(device);
    const struct slice name = slice_of_text(task->members[0]);
    bool is_waiting = false;
    for (size_t i = 0; i < page->row_count; i++) {
        struct mls_key_package_details details;
        char digits[ROSTER_DIGITS_BYTES];
        if (mls_peek_key_package(column_of(&page->rows[i], "package"), &details) != MLS_OK) {
            continue;
        }
        const struct slice key = details.credential.signature_key;
        roster_device_digits(slice_of_text(device->user), name, key, digits);
        if (roster_digits_equal(digits, task->digits)) {
            return task_copy(device, key);
        }
        is_waiting = is_waiting || slice_equal(column_of(&page->rows[i], "device"), name);
    }
    if (is_waiting) {
        task_fail(device, ERR_WRONG_KEY,
                  "device %s has different digits on the nodes: if you entered the digits that it "
                  "displays, someone is intercepting the link",
                  task->members[0]);
    } else {
        task_fail(device, ERR_NOT_FOUND,
                  "%s has no device %s waiting to be linked: open that device first", device->user,
                  task->members[0]);
    }
    return slice_of(NULL, 0);
}

static void candidates_told(struct device *device, const struct answer *answer)
{
    const struct slice name = slice_of_text(device_task(device)->members[0]);
    struct known known;
    if (!own_roster(device, &known)) {
        return;
    }
    const struct slice key = candidate_find(device, answer->rows);
    if (key.size == 0) {
        return;
    }
    const struct roster_act *listed = roster_find(&known.roster, name);
    if (listed != NULL && slice_equal(listed->key, key)) {
        task_finish(device);
    } else if (listed == NULL && known.roster.device_count == ROSTER_DEVICES_MAX) {
        task_fail(device, ERR_TOO_LARGE, "a user can have at most %u devices: unlink one first",
                  ROSTER_DEVICES_MAX);
    } else {
        act_offer(device, &known.roster, ROSTER_ADD, name, key, task_finish);
    }
}

static void link_entered(struct device *device)
{
    device_ask(device,
               &(struct ask){.type = ASK_SCAN,
                             .of.range = {.table = "mls devices",
                                          .partition = device->user,
                                          .partition_bytes = strlen(device->user)}},
               candidates_told);
}

void people_link(struct device *device)
{
    people_enter(device, link_entered);
}

static bool was_ever_in(const struct roster *roster, struct slice name)
{
    struct roster_act act;
    for (struct slice rest = roster->bytes; roster_next_act(&rest, &act);) {
        if (slice_equal(act.name, name)) {
            return true;
        }
    }
    return false;
}

/* It may be repeated: what follows it may have failed. */
static void unlink_entered(struct device *device)
{
    struct known known;
    if (!own_roster(device, &known)) {
        return;
    }
    struct slice name = slice_of_text(device_task(device)->members[0]);
    const struct roster_act *listed = roster_find(&known.roster, name);
    /* Nobody encrypts for a user without devices. So the last one stays, for its snapshots. */
    const bool stays = known.roster.device_count == 1 && escrow_is_complete(device);
    if (device->database.error != COLUMBA_OK) {
        task_fail(device, device->database.error, "%s", device->database.text);
    } else if (listed != NULL && !stays) {
        act_offer(device, &known.roster, ROSTER_REMOVE, name, listed->key, task_finish);
    } else if (was_ever_in(&known.roster, name)) {
        task_finish(device);
    } else {
        task_fail(device, ERR_NOT_FOUND, "%s has no device %s", device->user,
                  device_task(device)->members[0]);
    }
}

void people_unlink(struct device *device)
{
    people_enter(device, unlink_entered);
}

/* Also where this device is the only one that we know of: others may have been shown more. */
static void reset_told(struct device *device, const struct answer *answer)
{
    device->revision = answer->value->revision;
    if (shown_take(device, device->user, answer)) {
        own_begin(device, task_finish);
    }
}

void people_reset(struct device *device)
{
    own_ask(device, reset_told);
}

static void reset_check_told(struct device *device, const struct answer *answer)
{
    struct known known;
    if (!shown_take(device, device->user, answer) ||
        !known_read(device, slice_of_text(device->user), &known)) {
        return;
    }
    ground_clear(device, &known.roster);
    const struct slice name = slice_of_text(device->name);
    if (act_append(device, &known.roster, ROSTER_BEGIN, name, own_key(device)).size > 0) {
        task_finish(device);
    }
}

void people_reset_check(struct device *device)
{
    own_ask(device, reset_check_told);
}

/* A beginning needs no linked device, only the user's identity. This device makes one and removes
 * itself in the same change, so no sender ever sees it listed. */
static void emptying_told(struct device *device, const struct answer *answer)
{
    const struct roster_judge accepted = {.known_bytes = SIZE_MAX};
    const struct slice name = slice_of_text(device->name);
    struct known known;
    struct roster begun;
    device->revision = answer->value->revision;
    if (!shown_take(device, device->user, answer) ||
        !known_read(device, slice_of_text(device->user), &known)) {
        return;
    }
    ground_clear(device, &known.roster);
    const struct slice grown =
        act_append(device, &known.roster, ROSTER_BEGIN, name, own_key(device));
    if (grown.size == 0) {
        return;
    }
    const char *problem = roster_read(slice_of_text(device->user), grown, &accepted, &begun);
    COLUMBA_ASSERT(problem == NULL && begun.device_count == 1);
    device->is_listed = false;
    act_offer(device, &begun, ROSTER_REMOVE, name, own_key(device), task_finish);
}

void people_unlink_all(struct device *device)
{
    own_ask(device, emptying_told);
}

/* ---- who may take part ---- */

static void admission_told(struct device *device)
{
    if (device->is_listed) {
        device->admitted(device);
    } else {
        task_fail(device, ERR_NOT_ALLOWED, NOT_LISTED_TEXT);
    }
}

void people_admit(struct device *device, task_step admitted)
{
    struct mls_credential_view own = {.identity =
                                          slice_of(device->credential, device->credential_size),
                                      .signature_key = own_key(device)};
    device->admitted = admitted;
    if (known_has(device, &own)) {
        admitted(device);
    } else if (!device->is_over) {
        people_enter(device, admission_told);
    }
}

/* ---- comparing ---- */

static bool is_own(const struct device *device, const char *user)
{
    return strcmp(user, device->user) == 0;
}

static void number_make(struct device *device, const struct roster *own, const struct roster *other,
                        char *out)
{
    if (is_own(device, device_task(device)->members[0])) {
        roster_device_digits(slice_of_text(device->user), slice_of_text(device->name),
                             own_key(device), out);
    } else if (own->device_count > 0 && other->device_count > 0) {
        roster_number(own, other, out);
    }
}

/* Where what the nodes show is refused, it may be true all the same: of a user whom nobody
 * certifies, and who has lost all devices. Then the digits are those of what is shown. */
static bool shown_confirm(struct device *device, const char *user, const struct known *before,
                          const struct roster *own)
{
    const struct roster_judge judge = {.is_confirmed = true};
    struct roster shown;
    char number[ROSTER_NUMBER_BYTES] = "";
    if (device->problem == NULL ||
        roster_read(slice_of_text(user), device->shown, &judge, &shown) != NULL) {
        return false;
    }
    number_make(device, own, &shown, number);
    return number[0] != '\0' && roster_digits_equal(number, device_task(device)->digits) &&
           known_grow(device, slice_of_text(user), before, device->shown, true) == COLUMBA_OK;
}

static void person_verify(struct device *device, const struct person *person,
                          const struct roster *own)
{
    const struct task *task = device_task(device);
    const char *user = task->members[0];
    /* Of our own user the digits are this device's, and say nothing of what the nodes show. */
    bool is_right =
        !is_own(device, user) &&
        (task->digits == NULL || shown_confirm(device, user, &person->known, own) ||
         (person->number[0] != '\0' && roster_digits_equal(person->number, task->digits)));
    if (!is_right) {
        task_fail(device, ERR_WRONG_KEY,
                  "the digits do not match those of %s and %s here: the two of you see different "
                  "device lists",
                  device->user, user);
    } else if (known_verify(device, slice_of_text(user), task->digits != NULL) != COLUMBA_OK) {
        task_fail(device, device->database.error, "%s", device->database.text);
    } else {
        task_finish(device);
    }
}

static void person_looked(struct device *device)
{
    struct task *task = device_task(device);
    struct person *person = task_allocate(device, sizeof(*person));
    struct known own;
    if (person == NULL || !known_read(device, slice_of_text(device->user), &own) ||
        !known_read(device, slice_of_text(task->members[0]), &person->known)) {
        return;
    }
    person->problem = device->problem != NULL || !is_own(device, task->members[0])
                          ? device->problem
                          : own_flaw(device, &own.roster);
    person->includes_us = people_include_us(device, &own.roster);
    number_make(device, &own.roster, &person->known.roster, person->number);
    task->person = person;
    if (task->begin == people_verify) {
        person_verify(device, person, &own.roster);
    } else {
        task_finish(device);
    }
}

static void person_look(struct device *device)
{
    const char **users = task_allocate(device, 2 * sizeof(users[0]));
    if (users != NULL) {
        users[0] = device->user;
        users[1] = device_task(device)->members[0];
        people_look(device, users, 2, person_looked);
    }
}

void people_tell(struct device *device)
{
    person_look(device);
}

void people_verify(struct device *device)
{
    person_look(device);
}
