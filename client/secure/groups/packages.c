#include <inttypes.h>
#include <stdio.h>

#include "base/bytes.h"
#include "client/secure/device.h"
#include "client/secure/file.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/recovery/escrow.h"
#include "client/secure/refusal.h"
#include "client/secure/groups/trail.h"
#include "proto/sharing.h"

/* Packages of one row. One takes some 300 bytes. */
#define BATCH 32u
/* New ones are published when so few are left: who is added to more conversations than that in one
 * night is added to the others by the last resort. */
#define LEFT_MIN 16u
#define NAME_BYTES 24u
/* Its leaf stays in every group info and welcome. */
#define PACKAGE_MAX_BYTES (PARTS_MAX_BYTES / GROUP_DEVICES_MAX)

/* "mls claims" and the device, by a hash: names of registers are shorter than two names. */
static const char *claims_register(struct device *device, struct slice credential)
{
    struct id id = id_of_name(ID_DEVICE, credential);
    char *name = task_allocate(device, sizeof("mls claims ") + ID_TEXT_BYTES);
    if (name != NULL) {
        memcpy(name, "mls claims ", sizeof("mls claims "));
        id_to_text(&id, name + strlen(name));
    }
    return name;
}

/* ---- ours ---- */

static void batch_published(struct device *device, const struct answer *answer)
{
    (void)answer;
    enum columba_error error = file_batches_set(device, device->claim + 1);
    if (error != COLUMBA_OK) {
        task_fail(device, error, "%s", device->database.text);
        return;
    }
    task_finish(device);
}

/* Their private keys are in the file before anybody can use one. */
static bool batch_make(struct device *device, struct mls_key_package **packages,
                       struct columba_row_column *columns)
{
    char *names = task_allocate(device, BATCH * NAME_BYTES);
    for (unsigned i = 0; i < BATCH && names != NULL; i++) {
        if (!task_is_well(device, mls_key_package_create(device->identity, NULL, &packages[i]),
                          "creating a key package")) {
            return false;
        }
        struct slice message = mls_key_package_message(packages[i]);
        snprintf(names + i * NAME_BYTES, NAME_BYTES, "%u", i);
        columns[i] = (struct columba_row_column){.name = names + i * NAME_BYTES,
                                                 .value = task_copy(device, message).data,
                                                 .value_bytes = message.size};
        if (columns[i].value == NULL) {
            return false;
        }
    }
    if (names == NULL) {
        return false;
    }
    enum columba_error error = file_packages_keep(device, packages, BATCH);
    if (error != COLUMBA_OK) {
        task_fail(device, error, "%s", device->database.text);
    }
    return error == COLUMBA_OK;
}

static void batch_publish(struct device *device, uint64_t batch)
{
    struct mls_key_package *packages[BATCH] = {NULL};
    struct columba_row_column *columns = task_allocate(device, BATCH * sizeof(columns[0]));
    uint8_t *row = columns == NULL ? NULL : task_allocate(device, 8);
    bool is_made = row != NULL && batch_make(device, packages, columns);
    for (unsigned i = 0; i < BATCH; i++) {
        mls_key_package_destroy(packages[i]);
    }
    if (!is_made) {
        return;
    }
    bytes_put_u64_be(row, batch);
    device->claim = batch;
    escrow_then_ask(device, NULL,
                    &(struct ask){.type = ASK_PUT,
                                  .of.write = {.table = "mls packages",
                                               .partition = device->credential,
                                               .partition_bytes = device->credential_size,
                                               .row = row,
                                               .row_bytes = 8,
                                               .columns = columns,
                                               .column_count = BATCH,
                                               .replaces = true}},
                    batch_published);
}

static void claims_told(struct device *device, const struct answer *answer)
{
    uint64_t claimed = answer->value->revision;
    uint64_t batches = file_batches(device);
    if (batches * BATCH >= claimed + LEFT_MIN) {
        task_finish(device);
        return;
    }
    batch_publish(device, batches > claimed / BATCH ? batches : claimed / BATCH);
}

static void device_published(struct device *device, const struct answer *answer)
{
    (void)answer;
    const char *name =
        claims_register(device, slice_of(device->credential, device->credential_size));
    if (name != NULL) {
        device_ask(device, &(struct ask){.type = ASK_REGISTER, .of.name = name}, claims_told);
    }
}

/* A new one when half of the old one's time is over, which may still be in use. */
static struct mls_key_package *last_resort(struct device *device)
{
    struct mls_key_package *package = file_last_resort(device);
    struct mls_key_package_details details;
    if (package != NULL &&
        mls_peek_key_package(mls_key_package_message(package), &details) == MLS_OK &&
        device->environment.now_s(NULL) < details.not_after_s - MLS_LIFETIME_DEFAULT_S / 2) {
        return package;
    }
    mls_key_package_destroy(package);
    const struct mls_key_package_options options = {.last_resort = true};
    if (!task_is_well(device, mls_key_package_create(device->identity, &options, &package),
                      "creating a key package")) {
        return NULL;
    }
    enum columba_error error = file_packages_keep(device, &package, 1);
    if (error != COLUMBA_OK) {
        mls_key_package_destroy(package);
        task_fail(device, error, "%s", device->database.text);
        return NULL;
    }
    return package;
}

static void key_row_published(struct device *device, const struct answer *answer)
{
    (void)answer;
    task_finish(device);
}

/* The rows of its name are another device's, so it waits to be linked in a row of its key. That
 * row names no device, because a sender adds one device for each name that it reads. */
static void key_row_publish(struct device *device, struct slice package)
{
    const struct slice key = mls_identity_signature_key(device->identity);
    struct columba_row_column *column = task_allocate(device, sizeof(*column));
    if (column == NULL) {
        return;
    }
    *column = (struct columba_row_column){.name = "package",
                                          .value = package.data,
                                          .value_bytes = package.size,
                                          .lifetime_s = WELCOME_LIFETIME_S};
    escrow_then_ask(device, NULL,
                    &(struct ask){.type = ASK_PUT,
                                  .of.write = {.table = "mls devices",
                                               .partition = device->user,
                                               .partition_bytes = strlen(device->user),
                                               .row = key.data,
                                               .row_bytes = key.size,
                                               .columns = column,
                                               .column_count = 1}},
                    key_row_published);
}

static void name_row_publish(struct device *device, struct slice message)
{
    struct id id = id_of_name(ID_DEVICE, slice_of_text(device->name));
    struct slice row = task_copy(device, slice_of(id.bytes, 16));
    struct columba_row_column *columns =
        row.data == NULL ? NULL : task_allocate(device, 2 * sizeof(columns[0]));
    if (columns == NULL) {
        return;
    }
    columns[0] = (struct columba_row_column){
        .name = "device", .value = device->name, .value_bytes = strlen(device->name)};
    columns[1] = (struct columba_row_column){
        .name = "package", .value = message.data, .value_bytes = message.size};
    escrow_then_ask(device, NULL,
                    &(struct ask){.type = ASK_PUT,
                                  .of.write = {.table = "mls devices",
                                               .partition = device->user,
                                               .partition_bytes = strlen(device->user),
                                               .row = row.data,
                                               .row_bytes = row.size,
                                               .columns = columns,
                                               .column_count = 2}},
                    device_published);
}

/* Of a device that is not linked yet too: it is let in by them. */
static void package_publish(struct device *device)
{
    struct mls_key_package *package = last_resort(device);
    if (package == NULL) {
        return;
    }
    const struct slice message = task_copy(device, mls_key_package_message(package));
    mls_key_package_destroy(package);
    if (message.data != NULL) {
        (device->standing == STANDING_NAME_TAKEN ? key_row_publish : name_row_publish)(device,
                                                                                       message);
    }
}

static void file_checked(struct device *device)
{
    people_enter(device, package_publish);
}

void packages_publish(struct device *device)
{
    rollback_check(device, file_checked);
}

/* ---- others' ---- */

/* What the nodes hand out for a device is its own, whole, and valid now. That there is none, or an
 * old one, needs nobody's ill will. */
static bool package_is_good(struct device *device, const struct newcomer *newcomer,
                            struct slice package)
{
    struct mls_key_package_details details;
    uint64_t now_s = device->environment.now_s(NULL);
    if (package.size == 0) {
        return false;
    }
    if (package.size > PACKAGE_MAX_BYTES || mls_peek_key_package(package, &details) != MLS_OK ||
        !slice_equal(details.credential.identity, newcomer->credential) ||
        !slice_equal(details.credential.signature_key, newcomer->key)) {
        refusal_count(device, REFUSED_PACKAGE, newcomer->credential, package);
        return false;
    }
    return now_s >= details.not_before_s && now_s <= details.not_after_s;
}

static void package_told(struct device *device, size_t index, const struct answer *answer)
{
    struct newcomer *newcomer = &device->newcomers[index];
    struct slice package =
        column_of(first_row(answer), device->series.asks[index].of.read.columns[0]);
    if (newcomer->has_claim && package_is_good(device, newcomer, package)) {
        package = task_copy(device, package);
    } else if (package_is_good(device, newcomer, newcomer->last_resort)) {
        package = newcomer->last_resort;
    } else {
        device->has_bad_packages = true;
        return;
    }
    if (!device->is_over) {
        newcomer->package = package;
    }
}

static struct ask package_ask(struct device *device, size_t index)
{
    const struct newcomer *newcomer = &device->newcomers[index];
    struct {
        uint8_t row[8];
        char name[NAME_BYTES];
        const char *column;
    } *place = task_allocate(device, sizeof(*place));
    if (place == NULL) {
        return (struct ask){.type = ASK_NOTHING};
    }
    bytes_put_u64_be(place->row, (newcomer->claims - 1) / BATCH);
    snprintf(place->name, sizeof(place->name), "%" PRIu64, (newcomer->claims - 1) % BATCH);
    place->column = place->name;
    return (struct ask){.type = ASK_GET,
                        .of.read = {.table = "mls packages",
                                    .partition = newcomer->credential.data,
                                    .partition_bytes = newcomer->credential.size,
                                    .row = place->row,
                                    .row_bytes = sizeof(place->row),
                                    .columns = &place->column,
                                    .column_count = 1}};
}

static void claim_told(struct device *device, size_t index, const struct answer *answer)
{
    struct newcomer *newcomer = device->unclaimed[index];
    if (answer->error->code == COLUMBA_ERROR_RATE_LIMITED) {
        /* Others can use our allowance up, by putting us into a large group: last resorts serve. */
        if (strstr(answer->error->text, SHARING_PAIR_LIMIT) == NULL) {
            device->unclaimed_count = 0;
            device_ask_no_more(device);
        }
        return;
    }
    if (answer->error->code != COLUMBA_ERROR_OK) {
        task_over(device, answer->error);
        return;
    }
    newcomer->claims = answer->value->revision;
    newcomer->has_claim = answer->value->was_changed;
    if (!answer->value->was_changed) {
        device->unclaimed[device->unclaimed_count++] = newcomer;
    }
}

static struct ask claim_ask(struct device *device, size_t index)
{
    const struct newcomer *newcomer = device->unclaimed[index];
    struct ask ask = {.type = ASK_REGISTER_CHANGE,
                      .may_fail = true,
                      .of.cas = {.revision = newcomer->claims, .value = ""}};
    ask.of.cas.name = claims_register(device, newcomer->credential);
    return ask;
}

/* A claim that fails tells the revision for the next round. */
static void claim_round(struct device *device)
{
    size_t count = device->unclaimed_count;
    device->unclaimed_count = 0;
    if (count == 0) {
        device_ask_each(device, device->newcomer_count, package_ask, package_told, device->claimed);
    } else if (device->claim_rounds++ <= RACES_MAX) {
        device_ask_each(device, count, claim_ask, claim_told, claim_round);
    } else {
        task_fail(device, ERR_OVERLOADED,
                  "too many concurrent claims on this device's key packages");
    }
}

/* A device that has replaced another one of its name has only the row of its key, until it notices
 * that it is linked. NULL: the row of its name is its own, or it has no other. */
static const struct columba_row *key_row_find(const struct columba_row_page *page,
                                              const struct columba_row *named, struct slice key)
{
    struct mls_key_package_details details;
    for (size_t i = 0; i < page->row_count; i++) {
        const struct columba_row *row = &page->rows[i];
        if (slice_equal(slice_of(row->row, row->row_bytes), key)) {
            const bool has_name =
                mls_peek_key_package(column_of(named, "package"), &details) == MLS_OK &&
                slice_equal(details.credential.signature_key, key);
            return has_name ? NULL : row;
        }
    }
    return NULL;
}

/* Only what the user's roster has: a row by itself is the nodes' word. False: the task has failed.
 */
static bool newcomer_note(struct device *device, const char *owner, const struct roster *roster,
                          const struct columba_row_page *page, const struct columba_row *row)
{
    uint8_t credential[CREDENTIAL_MAX_BYTES];
    const struct roster_act *listed = roster_find(roster, column_of(row, "device"));
    if (listed == NULL) {
        return true;
    }
    size_t size = credential_make(slice_of_text(owner), listed->name, credential);
    struct slice made = slice_of(credential, size);
    if (slice_equal(made, slice_of(device->credential, device->credential_size)) ||
        (device->group != NULL && group_has(device->group->mls, made, listed->key))) {
        return true;
    }
    if (trail_is_barred(device, listed->key) || device->is_over) {
        device->has_barred = true;
        return !device->is_over;
    }
    if (device->newcomer_count == GROUP_DEVICES_MAX) {
        task_fail(device, ERR_TOO_LARGE, TOO_MANY_FORMAT, GROUP_DEVICES_MAX);
        return false;
    }
    struct newcomer noted = {.key = listed->key, .credential = task_copy(device, made)};
    const struct columba_row *key_row = key_row_find(page, row, listed->key);
    if (!device->is_over) {
        noted.last_resort =
            task_copy(device, column_of(key_row != NULL ? key_row : row, "package"));
    }
    if (device->is_over) {
        return false;
    }
    if (key_row == NULL) { /* else the batches are its predecessor's */
        device->unclaimed[device->unclaimed_count++] = &device->newcomers[device->newcomer_count];
    }
    device->newcomers[device->newcomer_count++] = noted;
    return true;
}

static void devices_told(struct device *device, size_t index, const struct answer *answer)
{
    const char *owner = device->owners[index];
    size_t most = device->newcomer_count + ROSTER_DEVICES_MAX; /* nodes may name one twice */
    struct known known;
    if (!known_read(device, slice_of_text(owner), &known)) {
        return;
    }
    if (known.roster.device_count == 0 || answer->rows->row_count == 0) {
        device->absent = owner;
    }
    for (size_t i = 0; i < answer->rows->row_count && device->newcomer_count < most; i++) {
        if (!newcomer_note(device, owner, &known.roster, answer->rows, &answer->rows->rows[i])) {
            return;
        }
    }
}

static struct ask devices_ask(struct device *device, size_t index)
{
    const char *user = device->owners[index];
    return (struct ask){
        .type = ASK_SCAN,
        .of.range = {.table = "mls devices", .partition = user, .partition_bytes = strlen(user)}};
}

static void owners_looked(struct device *device)
{
    device_ask_each(device, device->owner_count, devices_ask, devices_told, claim_round);
}

void packages_claim(struct device *device, const char *const *owners, size_t count,
                    task_step claimed)
{
    size_t room = count < GROUP_DEVICES_MAX / ROSTER_DEVICES_MAX ? count * ROSTER_DEVICES_MAX + 1
                                                                 : GROUP_DEVICES_MAX;
    device->newcomers = task_allocate(device, room * sizeof(device->newcomers[0]));
    device->unclaimed =
        device->is_over ? NULL : task_allocate(device, room * sizeof(struct newcomer *));
    if (device->is_over) {
        return;
    }
    device->newcomer_count = 0;
    device->owners = owners;
    device->owner_count = count;
    device->unclaimed_count = 0;
    device->claim_rounds = 0;
    device->absent = NULL;
    device->has_bad_packages = false;
    device->claimed = claimed;
    people_look(device, owners, count, owners_looked);
}
