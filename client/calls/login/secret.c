/* Ties a device's name to the secret that first logged in with it. */
#include <sodium.h>

#include "base/assert.h"
#include "client/calls/login/acceptance.h"
#include "proto/tunnel.h"

static void name_refuse(struct columba_future *future)
{
    future_refuse(future, ERR_UNLINKED,
                  "this device name belongs to another installation, or to files that were lost: "
                  "start again under a new name");
}

/* The hash that a page's row has; empty: none. */
static struct slice secret_stored(const struct message_wide_page *page)
{
    struct reader columns = acceptance_columns(page);
    struct wide_column column;
    return wide_column_next(&columns, &column) ? column.value : slice_of("", 0);
}

static bool secret_matches(const struct acceptance *state, unsigned index, struct slice stored)
{
    return index < state->secret_count && stored.size == SECRET_HASH_BYTES &&
           crypto_verify_32(stored.data, state->secrets[index]) == 0;
}

static struct message secret_write(struct columba_future *future)
{
    const struct acceptance *state = future->state;
    const struct wide_column column = {.kind = WIDE_LAST,
                                       .name = slice_of_text(DEVICE_KEYS_SECRET_COLUMN),
                                       .value = slice_of(state->secrets[0], SECRET_HASH_BYTES)};
    return acceptance_row_write(future, slice_of(state->device.bytes, ID_BYTES), &column);
}

/* The first calls of one device race each other, so losing to the same secret is a success. */
static void name_claimed(struct part *part, const struct message *answer)
{
    if (part->request.error.code == ERR_OUTCOME_UNKNOWN) {
        future_refuse(part->future, ERR_UNAVAILABLE, "cannot register the device yet; try again");
    } else if (!call_part_ok(part)) {
        return;
    } else if (answer->wide_page.was_changed ||
               secret_matches(part->future->state, 0, secret_stored(&answer->wide_page))) {
        acceptance_certify(part, answer);
    } else {
        name_refuse(part->future);
    }
}

/* Conditional, so that two installations cannot both get one name. */
static void name_claim(struct columba_future *future)
{
    const struct message_wide_write write = secret_write(future).wide_write;
    const struct message change = {.type = MESSAGE_WIDE_CHANGE,
                                   .wide_change = {.partition = write.partition,
                                                   .key = write.key,
                                                   .columns = write.columns,
                                                   .presence = WIDE_IS_ABSENT}};
    acceptance_submit(future, change, name_claimed);
}

static void secret_checked(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    const struct acceptance *state = future->state;
    if (!call_part_ok(part)) {
        return;
    }
    const struct slice stored = secret_stored(&answer->wide_page);
    const bool is_current = secret_matches(state, 0, stored);
    if (!is_current &&
        (secret_matches(state, 1, stored) || (!state->is_named_by_client && stored.size == 0))) {
        acceptance_submit(future, secret_write(future), acceptance_certify);
    } else if (is_current || !state->is_named_by_client) {
        /* The token vouches for this login, but must not lock out the name's first installation. */
        acceptance_certify(part, answer);
    } else if (stored.size > 0 || state->is_linked) {
        name_refuse(future);
    } else if (state->has_unlisted) {
        future_refuse(future, ERR_INVALID, "the user has too many devices: unlink some");
    } else {
        acceptance_name_count(future, name_claim);
    }
}

void acceptance_secret_check(struct columba_future *future)
{
    struct acceptance *state = future->state;
    COLUMBA_ASSERT(state->secret_count > 0);
    acceptance_submit(future, acceptance_row_read(future, slice_of(state->device.bytes, ID_BYTES)),
                      secret_checked);
}

/* Keyed by the device, so that the rows do not show which devices share a secret. */
const char *acceptance_secrets_read(struct acceptance *state, const struct columba_login *login)
{
    const char *secrets[] = {login->secret, login->former_secret};
    for (unsigned i = 0; i < 2 && secrets[i] != NULL; i++) {
        if (!tunnel_secret_is_valid(secrets[i])) {
            return "the device's secret " TUNNEL_SECRET_RULE;
        }
        crypto_generichash(state->secrets[i], SECRET_HASH_BYTES, (const uint8_t *)secrets[i],
                           strlen(secrets[i]), state->device.bytes, ID_BYTES);
        state->secret_count++;
    }
    return login->is_named_by_client && state->secret_count == 0
               ? "a device that names itself needs a secret"
               : NULL;
}
