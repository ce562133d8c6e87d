/*
 * What this device knows of users: their rosters as far as it has seen them, whether their numbers
 * were compared, and what of all that the application has still to be told.
 */
#include <stdio.h>
#include <stdlib.h>

#include "client/secure/device.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/groups/unvouched.h"
#include "client/secure/resend/readers.h"

/* An act just before a removal has its time from another clock. The nodes accept stamps that are
 * this far ahead. */
#define REMOVAL_GRACE_MS ((uint64_t)10'000)

/* The row is open until known_close. */
static bool known_open(struct device *device, struct slice user, struct known *out,
                       sqlite3_stmt **out_statement)
{
    const struct roster_judge judge = {.known_bytes = SIZE_MAX};
    struct slice bytes = slice_of(NULL, 0);
    *out = (struct known){.looked_s = 0};
    *out_statement = database_ask(&device->database,
                                  "SELECT roster, looked_s, is_verified FROM users WHERE name = ?1",
                                  VALUES(of_bytes(user)));
    bool is_there = database_row(&device->database, *out_statement);
    if (is_there) {
        bytes = column_bytes(*out_statement, 0);
        out->looked_s = column_number(*out_statement, 1);
        out->is_verified = column_number(*out_statement, 2) != 0;
    }
    if (roster_read(user, bytes, &judge, &out->roster) != NULL) {
        database_fail(&device->database, ERR_CORRUPT, "a user's devices cannot be read");
    }
    return is_there;
}

static void known_close(sqlite3_stmt *statement, bool is_there)
{
    if (is_there) {
        database_enough(statement);
    }
}

bool known_read(struct device *device, struct slice user, struct known *out)
{
    const struct roster_judge judge = {.known_bytes = SIZE_MAX};
    struct slice bytes = slice_of(NULL, 0);
    sqlite3_stmt *statement;
    database_begin(&device->database, DATABASE_READ);
    bool is_there = known_open(device, user, out, &statement);
    if (arena_copy(&device->arena, out->roster.bytes, &bytes) != 0) {
        database_fail(&device->database, ERR_NO_MEMORY, "out of memory for a user's devices");
    }
    known_close(statement, is_there);
    if (!task_file_end(device)) {
        return false;
    }
    return roster_read(user, bytes, &judge, &out->roster) == NULL;
}

/* See unvouched.h. */
static bool is_unchecked(struct device *device, const struct known *known, struct slice key)
{
    return known->looked_s == 0 && unvouched_has(device, key);
}

static bool is_listed(struct device *device, const struct mls_credential_view *member)
{
    struct known known;
    sqlite3_stmt *statement;
    bool is_there = known_open(device, credential_user(member->identity), &known, &statement);
    const struct roster_act *listed = roster_find(&known.roster, credential_name(member->identity));
    bool has = listed != NULL && slice_equal(listed->key, member->signature_key) &&
               !is_unchecked(device, &known, member->signature_key);
    known_close(statement, is_there);
    return has;
}

bool known_has(struct device *device, const struct mls_credential_view *member)
{
    database_begin(&device->database, DATABASE_READ);
    bool has = is_listed(device, member);
    return task_file_end(device) && has;
}

/* A thief who removes itself chooses the time, so one in the future counts as none. */
static uint64_t listed_until(struct device *device, struct slice user, const struct roster *roster,
                             struct slice key)
{
    const uint64_t removed_ms = roster_listed_until(user, roster, &device->judge, key);
    if (removed_ms == 0 || removed_ms == ROSTER_STILL_LISTED) {
        return removed_ms;
    }
    const uint64_t latest_ms = (device->environment.now_s(NULL) * 1000) + KNOWN_CLOCK_ERROR_MS;
    return removed_ms <= latest_ms ? removed_ms + REMOVAL_GRACE_MS : 1;
}

uint64_t known_listed_until(struct device *device, struct slice user, struct slice key)
{
    struct known known;
    return known_read(device, user, &known) ? listed_until(device, user, &known.roster, key) : 0;
}

bool known_had(struct device *device, struct slice user, struct slice key)
{
    struct known known;
    sqlite3_stmt *statement;
    database_begin(&device->database, DATABASE_READ);
    bool is_there = known_open(device, user, &known, &statement);
    const uint64_t until_ms = listed_until(device, user, &known.roster, key);
    bool had = until_ms > 0 && !is_unchecked(device, &known, key);
    if (had && until_ms != ROSTER_STILL_LISTED && unvouched_has(device, key)) {
        had = unvouched_wrote_before(device, key, until_ms);
    }
    known_close(statement, is_there);
    return task_file_end(device) && had;
}

enum columba_error known_list_with(struct device *device, struct slice user, struct slice key,
                                   struct arena *arena, struct slice *out_list)
{
    struct database *database = &device->database;
    const struct roster_judge accepted = {.known_bytes = SIZE_MAX};
    struct roster roster;
    bool is_found = false;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *lists = database_ask(database,
                                       "SELECT roster FROM users WHERE name = ?1"
                                       " UNION ALL SELECT roster FROM replaced WHERE name = ?1",
                                       VALUES(of_bytes(user)));
    while (!is_found && database_row(database, lists)) {
        if (roster_read(user, column_bytes(lists, 0), &accepted, &roster) == NULL) {
            is_found = roster_had(user, &roster, &device->judge, key);
        }
    }
    if (is_found && arena_copy(arena, roster.bytes, out_list) != 0) {
        database_fail(database, ERR_NO_MEMORY, "out of memory for a user's devices");
    }
    database_enough(lists);
    return database_end(database);
}

bool known_lists_us(struct device *device)
{
    struct known known;
    sqlite3_stmt *statement;
    database_begin(&device->database, DATABASE_READ);
    const bool is_there = known_open(device, slice_of_text(device->user), &known, &statement);
    const bool lists = people_include_us(device, &known.roster);
    known_close(statement, is_there);
    return database_end(&device->database) == COLUMBA_OK && lists;
}

bool known_is_fresh(struct device *device, struct slice user)
{
    struct known known;
    sqlite3_stmt *statement;
    uint64_t now_s = device->environment.now_s(NULL);
    database_begin(&device->database, DATABASE_READ);
    bool is_there = known_open(device, user, &known, &statement);
    known_close(statement, is_there);
    database_end(&device->database);
    return is_there && known.looked_s <= now_s && now_s - known.looked_s < KNOWN_FRESH_S;
}

/* ---- a whole group, in one transaction ---- */

/* False: the task has failed. */
static bool reading_end(struct device *device)
{
    return task_file_end(device) && !device->is_over;
}

bool known_doubtful(struct device *device, struct names *out)
{
    const struct mls_group *group = device->group->mls;
    struct slice *users = task_allocate(device, mls_group_member_count(group) * sizeof(users[0]));
    struct mls_credential_view member;
    size_t count = 0;
    if (users == NULL) {
        return false;
    }
    database_begin(&device->database, DATABASE_READ);
    for (uint32_t leaf = 0; mls_group_next_member(group, &leaf, &member); leaf++) {
        if (!is_listed(device, &member) && credential_user(member.identity).size > 0) {
            users[count++] = credential_user(member.identity);
        }
    }
    if (reading_end(device) && names_begin(device, count, out)) {
        for (size_t i = 0; i < count && !device->is_over; i++) {
            names_add(device, out, users[i]);
        }
    }
    return !device->is_over;
}

static int member_compare(const void *a, const void *b)
{
    const struct mls_credential_view *one = a, *other = b;
    int order = slice_compare(one->signature_key, other->signature_key);
    return order != 0 ? order : slice_compare(one->identity, other->identity);
}

static bool is_lacking(struct device *device, const struct mls_credential_view *sorted,
                       size_t count, struct slice user)
{
    uint8_t credential[CREDENTIAL_MAX_BYTES];
    struct known known;
    sqlite3_stmt *statement;
    bool is_there = known_open(device, user, &known, &statement);
    bool lacks = known.roster.device_count == 0;
    for (size_t i = 0; i < known.roster.device_count; i++) {
        const struct roster_act *listed = &known.roster.devices[i];
        const struct mls_credential_view wanted = {
            .identity = slice_of(credential, credential_make(user, listed->name, credential)),
            .signature_key = listed->key};
        lacks = lacks || bsearch(&wanted, sorted, count, sizeof(wanted), member_compare) == NULL;
    }
    known_close(statement, is_there);
    return lacks;
}

bool known_lacking(struct device *device, const struct names *users, struct names *out)
{
    const struct mls_group *group = device->group->mls;
    size_t count = 0;
    struct mls_credential_view *sorted =
        task_allocate(device, (mls_group_member_count(group) + 1) * sizeof(sorted[0]));
    if (sorted == NULL || !names_begin(device, users->count, out)) {
        return false;
    }
    for (uint32_t leaf = 0; mls_group_next_member(group, &leaf, &sorted[count]); leaf++) {
        count++;
    }
    qsort(sorted, count, sizeof(sorted[0]), member_compare);
    database_begin(&device->database, DATABASE_READ);
    for (size_t i = 0; i < users->count; i++) {
        if (is_lacking(device, sorted, count, slice_of_text(users->names[i]))) {
            out->names[out->count++] = users->names[i];
        }
    }
    return reading_end(device);
}

/* ---- writing ---- */

/* A problem that is still to be told is not told twice. */
void known_notice_add(struct device *device, struct slice user, const char *text, bool is_problem)
{
    database_do(
        &device->database,
        "INSERT INTO notices (user, text, is_problem) SELECT ?1, ?2, ?3 WHERE NOT (?3 AND EXISTS"
        " (SELECT 1 FROM notices WHERE user = ?1 AND text = ?2 AND number > ?4))",
        VALUES(of_bytes(user), of_text(text), of_number(is_problem), of_number(device->noticed)));
}

/* What a roster has more than before, or since the user has begun anew. */
static struct roster_walk changes_since(const struct roster *before, struct slice roster)
{
    const size_t size = before->bytes.size;
    struct slice since = roster, rest = roster;
    struct roster_act act;
    if (roster_goes_on(before->bytes, roster)) {
        return (struct roster_walk){.passed = *before,
                                    .rest = slice_of(roster.data + size, roster.size - size)};
    }
    for (struct slice at = rest; roster_next_act(&rest, &act); at = rest) {
        since = act.kind == ROSTER_BEGIN ? at : since;
    }
    return (struct roster_walk){.rest = since};
}

static bool has_change(struct roster_walk changes)
{
    struct roster_act act;
    return roster_next_change(&changes, &act);
}

/* Of a user who is known. */
static void acts_tell(struct device *device, struct slice user, struct roster_walk changes,
                      bool was_verified)
{
    static const char *const texts[] = {
        [ROSTER_BEGIN] = "has reset their devices to one, %.*s: all others are removed",
        [ROSTER_ADD] = "has a new device: %.*s",
        [ROSTER_REMOVE] = "has removed a device: %.*s",
    };
    char text[NAME_MAX_BYTES + 160];
    struct roster_act act;
    while (roster_next_change(&changes, &act)) {
        int size = snprintf(text, sizeof(text), texts[act.kind], (int)act.name.size,
                            (const char *)act.name.data);
        snprintf(text + size, sizeof(text) - (size_t)size, "%s",
                 was_verified && !has_change(changes)
                     ? "; the earlier verification by digits is no longer valid"
                     : "");
        known_notice_add(device, user, text, false);
    }
}

/* The next message to any group finds out whether it has the devices that are known now. */
static void groups_outdate(struct device *device)
{
    list_for_each(link, &device->groups)
    {
        container_of(link, struct member_group, link)->looked_s = 0;
    }
}

enum columba_error known_grow(struct device *device, struct slice user, const struct known *before,
                              struct slice roster, bool is_own_act)
{
    struct database *database = &device->database;
    struct slice known = before->roster.bytes;
    bool has_changed = !slice_equal(roster, known);
    /* Whom we see for the first time reaches the disk with the commit or the text that needed it.
     */
    bool is_urgent = has_changed && (known.size > 0 || is_own_act);
    database_begin(database, is_urgent ? DATABASE_MAKE_SURE : DATABASE_WRITE);
    if (known.size > 0 && has_changed) {
        groups_outdate(device);
        readers_note_former_keys(device, user, &before->roster);
    }
    if (known.size > 0 && has_changed && !is_own_act) {
        acts_tell(device, user, changes_since(&before->roster, roster), before->is_verified);
    }
    if (!roster_goes_on(known, roster)) { /* or a reset would disown the messages before it */
        database_do(database, "INSERT INTO replaced (name, roster) VALUES (?1, ?2)",
                    VALUES(of_bytes(user), of_bytes(known)));
    }
    if (!roster_goes_on(known, roster) && slice_equal(user, slice_of_text(device->user))) {
        database_do(database, "UPDATE groups SET roster_bytes = 0", NO_VALUES);
    }
    database_do(
        database,
        "INSERT INTO users (name, roster, looked_s) VALUES (?1, ?2, ?3)"
        " ON CONFLICT DO UPDATE SET roster = excluded.roster, looked_s = excluded.looked_s,"
        " problem = NULL, is_verified = is_verified AND NOT ?4",
        VALUES(of_bytes(user), of_bytes(roster), of_number(device->environment.now_s(NULL)),
               of_number(has_changed && has_change(changes_since(&before->roster, roster)))));
    return database_end(database);
}

enum columba_error known_doubt(struct device *device, struct slice user, const char *problem)
{
    struct database *database = &device->database;
    char text[300];
    snprintf(
        text, sizeof(text),
        "this user's device list from the nodes was rejected: %s. The previous list stays in use",
        problem);
    database_begin(database, DATABASE_WRITE);
    database_do(database,
                "INSERT INTO users (name, roster, looked_s) VALUES (?1, x'', 0)"
                " ON CONFLICT DO NOTHING",
                VALUES(of_bytes(user)));
    if (database_do(database, "UPDATE users SET problem = ?2 WHERE name = ?1 AND problem IS NOT ?2",
                    VALUES(of_bytes(user), of_text(problem))) > 0) {
        known_notice_add(device, user, text, true);
    }
    database_do(database, "UPDATE users SET looked_s = ?2 WHERE name = ?1",
                VALUES(of_bytes(user), of_number(device->environment.now_s(NULL))));
    return database_end(database);
}

enum columba_error known_verify(struct device *device, struct slice user, bool is_verified)
{
    database_begin(&device->database, DATABASE_MAKE_SURE);
    database_do(&device->database, "UPDATE users SET is_verified = ?2 WHERE name = ?1",
                VALUES(of_bytes(user), of_number(is_verified)));
    return database_end(&device->database);
}

enum columba_error known_notices(struct device *device, notice_told told, void *context)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *statement = database_ask(
        database, "SELECT user, text, is_problem, number FROM notices ORDER BY number LIMIT ?1",
        VALUES(of_number(NOTICES_AT_ONCE_MAX)));
    while (database->error == COLUMBA_OK && database_row(database, statement)) {
        if (!told(context, column_bytes(statement, 0), column_bytes(statement, 1),
                  column_number(statement, 2) != 0)) {
            database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        }
        device->noticed = column_number(statement, 3);
    }
    return database_end(database);
}

enum columba_error known_notice(struct device *device, notice_told told, void *context)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *statement = database_ask(
        database, "SELECT user, text, is_problem, number FROM notices ORDER BY number LIMIT 1",
        NO_VALUES);
    if (database_row(database, statement)) {
        told(context, column_bytes(statement, 0), column_bytes(statement, 1),
             column_number(statement, 2) != 0);
        device->noticed = column_number(statement, 3);
        database_enough(statement);
    }
    return database_end(database);
}

void known_notices_taken(struct device *device)
{
    if (device->noticed > 0) {
        database_begin(&device->database, DATABASE_WRITE);
        database_do(&device->database, "DELETE FROM notices WHERE number <= ?1",
                    VALUES(of_number(device->noticed)));
        device->noticed = database_end(&device->database) == COLUMBA_OK ? 0 : device->noticed;
    }
}
