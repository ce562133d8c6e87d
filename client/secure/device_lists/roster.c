#include "client/secure/device_lists/roster.h"

#include <sodium.h>
#include <stdio.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "base/name.h"

#define SIGNATURE_BYTES crypto_sign_BYTES
#define SIGNED_MAX_BYTES (sizeof ROSTER_VOUCHER_CONTEXT + ROSTER_HASH_BYTES + ROSTER_ACT_MAX_BYTES)
#define VOUCHER_MAX_BYTES (CREDENTIALS_MAX_BYTES + XEDDSA_BYTES)
#define DEVICE_CONTEXT "columba device 1"
#define DIGITS_GROUPS 6u

_Static_assert(ROSTER_HASH_BYTES >= 5 * DIGITS_GROUPS, "five bytes for each group of digits");
_Static_assert(ROSTER_KEY_BYTES == crypto_sign_PUBLICKEYBYTES, "the keys of MLS suite 3");

/* ---- acts ---- */

static bool act_is_whole(const struct roster_act *act)
{
    return act->kind >= ROSTER_BEGIN && act->kind <= ROSTER_REMOVE &&
           name_problem(act->name) == NULL && act->voucher.size <= VOUCHER_MAX_BYTES;
}

bool roster_next_act(struct slice *rest, struct roster_act *out)
{
    struct reader reader = reader_of(*rest);
    *out = (struct roster_act){.kind = (enum roster_act_kind)reader_u8(&reader)};
    out->at_ms = reader_u64(&reader);
    out->key = reader_bytes(&reader, ROSTER_KEY_BYTES);
    out->name = reader_sized(&reader);
    out->by = out->key;
    if (out->kind == ROSTER_BEGIN) {
        out->voucher = reader_sized(&reader);
    } else {
        out->by = reader_bytes(&reader, ROSTER_KEY_BYTES);
    }
    reader_bytes(&reader, SIGNATURE_BYTES);
    if (reader.failed || !act_is_whole(out)) {
        return false;
    }
    *rest = slice_of(reader.at, reader_left(&reader));
    return true;
}

const struct roster_act *roster_find_key(const struct roster *roster, struct slice key)
{
    for (size_t i = 0; i < roster->device_count; i++) {
        if (slice_equal(roster->devices[i].key, key)) {
            return &roster->devices[i];
        }
    }
    return NULL;
}

const struct roster_act *roster_find(const struct roster *roster, struct slice name)
{
    for (size_t i = 0; i < roster->device_count; i++) {
        if (slice_equal(roster->devices[i].name, name)) {
            return &roster->devices[i];
        }
    }
    return NULL;
}

/* ---- what is signed ---- */

static struct slice signed_make(const char *context, const uint8_t *hash, struct slice act,
                                uint8_t *out)
{
    struct writer writer = writer_of(out, SIGNED_MAX_BYTES);
    writer_bytes(&writer, slice_of_text(context));
    writer_bytes(&writer, slice_of(hash, ROSTER_HASH_BYTES));
    writer_bytes(&writer, act);
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

static void hash_of(struct slice one, struct slice other, uint8_t *out)
{
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, ROSTER_HASH_BYTES);
    crypto_generichash_update(&state, one.data, one.size);
    crypto_generichash_update(&state, other.data, other.size);
    crypto_generichash_final(&state, out, ROSTER_HASH_BYTES);
}

static bool speaks_for(const struct certificate *certificate, struct slice user,
                       const struct roster_judge *judge)
{
    struct id subject = certificate_subject(CERTIFICATE_USER, user);
    if (judge->scope != 0 && certificate->scope != 0 &&
        certificate->scope != CERTIFICATE_SCOPE_ALL && certificate->scope != judge->scope) {
        return false;
    }
    return (certificate->kind == CERTIFICATE_USER && id_equal(&certificate->subject, &subject)) ||
           (certificate->kind == judge->takes && judge->takes != CERTIFICATE_NONE);
}

/* Where all is well `out_issued_ms` is that of roster_beginning. */
static const char *voucher_check(struct slice user, const struct roster *roster,
                                 const struct roster_act *act, struct slice act_bytes,
                                 const struct roster_judge *judge, uint64_t *out_issued_ms)
{
    uint8_t room[SIGNED_MAX_BYTES];
    struct certificate certificate;
    const struct credentials_judge credentials_judge = {.cluster = judge->cluster};
    size_t name_end = (size_t)(act->name.data + act->name.size - act_bytes.data);
    *out_issued_ms = 0;
    if (judge->cluster == NULL) {
        return judge->known_bytes == 0 || roster->bytes.size < judge->known_bytes
                   ? NULL
                   : "a device reset the list, and this cluster does not certify devices";
    }
    if (act->voucher.size < XEDDSA_BYTES) {
        return "its first device has no certificate for the user";
    }
    size_t size = act->voucher.size - XEDDSA_BYTES;
    if (credentials_check(slice_of(act->voucher.data, size), &credentials_judge, &certificate) !=
            CERTIFICATE_FLAWLESS ||
        !speaks_for(&certificate, user, judge) ||
        !xeddsa_check(certificate.key,
                      signed_make(ROSTER_VOUCHER_CONTEXT, roster->hash,
                                  slice_of(act_bytes.data, name_end), room),
                      act->voucher.data + size)) {
        return "its first device has a certificate that is not valid for the user";
    }
    *out_issued_ms = certificate.kind == CERTIFICATE_USER ? certificate.issued_ms : 0;
    return NULL;
}

static bool is_later(const struct roster_beginning *one, const struct roster_beginning *other)
{
    return one->issued_ms != other->issued_ms ? one->issued_ms > other->issued_ms
                                              : one->at_ms > other->at_ms;
}

/* NULL: it is believed, and `roster` has begun with it. */
static const char *beginning_check(struct slice user, struct roster *roster,
                                   const struct roster_act *act, struct slice act_bytes,
                                   const struct roster_judge *judge)
{
    struct roster_beginning begun = {.at_ms = act->at_ms};
    const char *problem = voucher_check(user, roster, act, act_bytes, judge, &begun.issued_ms);
    if (problem == NULL && judge->cluster != NULL && roster->bytes.size > 0 &&
        !is_later(&begun, &roster->begun)) {
        problem = "a device reset the list with an older identity than the previous one";
    }
    if (problem == NULL) {
        roster->begun = begun;
    }
    return problem;
}

static bool signature_is_right(const struct roster *roster, const struct roster_act *act,
                               struct slice bytes)
{
    uint8_t room[SIGNED_MAX_BYTES];
    size_t size = bytes.size - SIGNATURE_BYTES;
    struct slice text = signed_make(ROSTER_CONTEXT, roster->hash, slice_of(bytes.data, size), room);
    return crypto_sign_verify_detached(bytes.data + size, text.data, text.size, act->by.data) == 0;
}

/* ---- reading ---- */

static const struct roster_act *device_with(const struct roster *roster, struct slice key)
{
    for (size_t i = 0; i < roster->device_count; i++) {
        if (slice_equal(roster->devices[i].key, key)) {
            return &roster->devices[i];
        }
    }
    return NULL;
}

static void device_drop(struct roster *roster, const struct roster_act *device)
{
    if (device != NULL) {
        size_t at = (size_t)(device - roster->devices);
        roster->device_count--;
        memmove(&roster->devices[at], &roster->devices[at + 1],
                (roster->device_count - at) * sizeof(roster->devices[0]));
    }
}

/* False: more devices than a user can have. */
static bool act_apply(struct roster *roster, const struct roster_act *act)
{
    if (act->kind == ROSTER_BEGIN) {
        roster->device_count = 0;
    }
    device_drop(roster, device_with(roster, act->key));
    if (act->kind == ROSTER_REMOVE) {
        return true;
    }
    device_drop(roster, roster_find(roster, act->name));
    if (roster->device_count == ROSTER_DEVICES_MAX) {
        return false;
    }
    roster->devices[roster->device_count++] = *act;
    return true;
}

static const char *act_check(const struct roster *roster, const struct roster_act *act,
                             struct slice bytes, const struct roster_judge *judge)
{
    if (act->kind != ROSTER_BEGIN && device_with(roster, act->by) == NULL) {
        return "it was changed by a device that is not the user's";
    }
    if (roster->bytes.size < judge->known_bytes) {
        return NULL;
    }
    /* People are told the name, and the key is what counts. */
    const struct roster_act *named = roster_find(roster, act->name);
    if (act->kind == ROSTER_REMOVE && (named == NULL || !slice_equal(named->key, act->key))) {
        return "a device was removed under the name of another one";
    }
    return signature_is_right(roster, act, bytes) ? NULL : "it was altered";
}

static void roster_start(struct slice user, struct slice bytes, struct roster *out)
{
    *out = (struct roster){.bytes = slice_of(bytes.data, 0)};
    hash_of(slice_of_text(ROSTER_CONTEXT), user, out->hash);
}

static void act_pass(struct roster *roster, struct slice act)
{
    hash_of(slice_of(roster->hash, ROSTER_HASH_BYTES), act, roster->hash);
    roster->bytes.size += act.size;
}

/* Of the renewal that `acts` begin with, after `roster`; 0: they begin with none. */
static size_t renewal_bytes(const struct roster *roster, struct slice acts)
{
    struct slice rest = acts;
    struct roster_act act;
    if (!roster_next_act(&rest, &act) || act.kind != ROSTER_BEGIN ||
        device_with(roster, act.key) == NULL ||
        device_with(roster, act.key) != roster_find(roster, act.name)) {
        return 0;
    }
    for (size_t i = 0; i < roster->device_count; i++) {
        const struct roster_act *listed = &roster->devices[i];
        if (!roster_next_act(&rest, &act) || act.kind != ROSTER_ADD || act.at_ms != listed->at_ms ||
            !slice_equal(act.key, listed->key) || !slice_equal(act.name, listed->name)) {
            return 0;
        }
    }
    return acts.size - rest.size;
}

const char *roster_read(struct slice user, struct slice bytes, const struct roster_judge *judge,
                        struct roster *out)
{
    struct slice rest = bytes;
    struct roster_act act;
    const char *unvouched = NULL; /* of the last beginning: it has put out all before */
    size_t renewal_left = 0;
    roster_start(user, bytes, out);
    while (rest.size > 0) {
        const uint8_t *begin = rest.data;
        if (!roster_next_act(&rest, &act)) {
            return "it is truncated, or from a newer version";
        }
        struct slice one = slice_of(begin, (size_t)(rest.data - begin));
        const char *problem = act_check(out, &act, one, judge);
        if (problem != NULL) {
            return problem;
        }
        if (act.kind == ROSTER_BEGIN) {
            bool is_taken = judge->is_confirmed || out->bytes.size < judge->known_bytes;
            const char *flaw = beginning_check(user, out, &act, one, judge);
            unvouched = is_taken ? NULL : flaw;
            renewal_left = renewal_bytes(out, slice_of(begin, one.size + rest.size));
        }
        if (renewal_left > 0) {
            renewal_left -= one.size; /* each device keeps the act that says who linked it */
        } else if (!act_apply(out, &act)) {
            return "it has more devices than a user can have";
        }
        act_pass(out, one);
    }
    return unvouched;
}

bool roster_goes_on(struct slice known, struct slice shown)
{
    return known.size == 0 ||
           (shown.size >= known.size && memcmp(shown.data, known.data, known.size) == 0);
}

const char *roster_follow(struct slice user, struct slice known, struct slice shown,
                          const struct roster_judge *judge)
{
    struct roster_judge of_known = *judge, of_shown = *judge;
    struct roster before, now;
    bool goes_on = roster_goes_on(known, shown);
    of_known.known_bytes = known.size;
    of_shown.known_bytes = goes_on ? known.size : 0;
    const char *problem = roster_read(user, shown, &of_shown, &now);
    if (goes_on) {
        return problem;
    }
    if (problem == NULL && judge->cluster != NULL &&
        roster_read(user, known, &of_known, &before) == NULL &&
        is_later(&now.begun, &before.begun)) {
        return NULL;
    }
    return shown.size < known.size ? "it is older than a list seen before"
                                   : "it conflicts with a list seen before";
}

bool roster_next_change(struct roster_walk *walk, struct roster_act *out)
{
    for (size_t size; (size = renewal_bytes(&walk->passed, walk->rest)) > 0;) {
        walk->rest = slice_of(walk->rest.data + size, walk->rest.size - size);
    }
    return roster_next_act(&walk->rest, out) && act_apply(&walk->passed, out);
}

/* When a key left the list; 0: it has not. Anybody may have written what precedes a beginning, so
 * `pending_ms` counts only if its part of the chain is vouched for. */
struct tenure {
    uint64_t ended_ms;
    uint64_t pending_ms;
    bool is_vouched;
};

static uint64_t time_of(const struct roster_act *act)
{
    return act->at_ms == 0 ? 1 : act->at_ms == ROSTER_STILL_LISTED ? act->at_ms - 1 : act->at_ms;
}

/* A thief chooses the times of its own acts, but not that of the user's reset. */
static void tenure_reset(struct tenure *tenure, const struct roster_act *act, bool is_vouched)
{
    if (tenure->is_vouched && tenure->pending_ms > 0) {
        tenure->ended_ms = tenure->pending_ms;
    }
    if (is_vouched && tenure->ended_ms > time_of(act)) {
        tenure->ended_ms = time_of(act);
    }
    tenure->pending_ms = 0;
    tenure->is_vouched = is_vouched;
}

uint64_t roster_listed_until(struct slice user, const struct roster *roster,
                             const struct roster_judge *judge, struct slice key)
{
    const struct roster_judge at_first_sight = {
        .cluster = judge->cluster, .takes = judge->takes, .scope = judge->scope};
    struct slice rest = roster->bytes;
    struct roster passed;
    struct roster_act act;
    struct tenure tenure = {.is_vouched = false};
    size_t renewal_left = 0;
    if (device_with(roster, key) != NULL) {
        return ROSTER_STILL_LISTED;
    }
    roster_start(user, rest, &passed);
    for (struct slice at = rest; roster_next_act(&rest, &act); at = rest) {
        const struct slice one = slice_of(at.data, at.size - rest.size);
        const bool begins = act.kind == ROSTER_BEGIN;
        const bool is_vouched =
            begins && beginning_check(user, &passed, &act, one, &at_first_sight) == NULL;
        const bool was_listed = device_with(&passed, key) != NULL;
        renewal_left = begins ? renewal_bytes(&passed, at) : renewal_left;
        act_pass(&passed, one);
        if (renewal_left > 0) {
            renewal_left -= one.size;
            tenure.is_vouched |= is_vouched;
            continue;
        }
        act_apply(&passed, &act);
        if (was_listed && (begins || device_with(&passed, key) == NULL)) {
            tenure.pending_ms = time_of(&act);
        }
        if (begins) {
            tenure_reset(&tenure, &act, is_vouched);
        }
    }
    return tenure.pending_ms > 0 ? tenure.pending_ms : tenure.ended_ms;
}

bool roster_had(struct slice user, const struct roster *roster, const struct roster_judge *judge,
                struct slice key)
{
    return roster_listed_until(user, roster, judge, key) > 0;
}

enum roster_voucher roster_voucher_of(struct slice bytes, const struct authority *cluster)
{
    const struct credentials_judge judge = {.cluster = cluster};
    struct slice voucher = slice_of(NULL, 0);
    struct roster_act act;
    struct certificate certificate;
    while (roster_next_act(&bytes, &act)) {
        voucher = act.kind == ROSTER_BEGIN ? act.voucher : voucher;
    }
    if (cluster == NULL || voucher.size < CERTIFICATE_BYTES + XEDDSA_BYTES ||
        !certificate_view(voucher.data, &certificate) || certificate.kind != CERTIFICATE_USER) {
        return ROSTER_VOUCHER_NONE;
    }
    voucher.size -= XEDDSA_BYTES;
    return credentials_check(voucher, &judge, &certificate) == CERTIFICATE_FLAWLESS &&
                   memcmp(certificate.authority, cluster->key, sizeof(cluster->key)) == 0
               ? ROSTER_VOUCHER_CURRENT
               : ROSTER_VOUCHER_OUTDATED;
}

/* ---- writing ---- */

static void voucher_write(struct writer *writer, const struct roster *roster,
                          const struct identity *identity)
{
    uint8_t room[SIGNED_MAX_BYTES], random[XEDDSA_RANDOM_BYTES], signature[XEDDSA_BYTES];
    if (identity == NULL || !identity->has_key) {
        writer_sized(writer, slice_of(NULL, 0));
        return;
    }
    struct slice text =
        signed_make(ROSTER_VOUCHER_CONTEXT, roster->hash, writer_done(writer), room);
    randombytes_buf(random, sizeof random);
    xeddsa_sign(identity->pair.secret, text, random, signature);
    writer_varint(writer, identity->credentials_bytes + XEDDSA_BYTES);
    writer_bytes(writer, identity_credentials(identity));
    writer_bytes(writer, slice_of(signature, sizeof signature));
}

size_t roster_grow(const struct roster *roster, const struct roster_step *step, uint8_t *out)
{
    uint8_t room[SIGNED_MAX_BYTES], public[ROSTER_KEY_BYTES], secret[crypto_sign_SECRETKEYBYTES];
    size_t before = roster->bytes.size;
    /* 0 behind the end of time: then a newer identity is needed. */
    uint64_t later_ms = step->kind == ROSTER_BEGIN ? roster->begun.at_ms + 1 : 0;
    COLUMBA_ASSERT(step->seed.size == crypto_sign_SEEDBYTES && step->key.size == ROSTER_KEY_BYTES);
    if (before > 0) {
        memcpy(out, roster->bytes.data, before);
    }
    struct writer writer = writer_of(out + before, ROSTER_ACT_MAX_BYTES);
    crypto_sign_seed_keypair(public, secret, step->seed.data);
    writer_u8(&writer, (uint8_t)step->kind);
    writer_u64(&writer, step->at_ms > later_ms ? step->at_ms : later_ms);
    writer_bytes(&writer, step->key);
    writer_sized(&writer, step->name);
    if (step->kind == ROSTER_BEGIN) {
        voucher_write(&writer, roster, step->identity);
    } else {
        writer_bytes(&writer, slice_of(public, sizeof public));
    }
    struct slice text = signed_make(ROSTER_CONTEXT, roster->hash, writer_done(&writer), room);
    uint8_t signature[SIGNATURE_BYTES];
    crypto_sign_detached(signature, NULL, text.data, text.size, secret);
    sodium_memzero(secret, sizeof secret);
    writer_bytes(&writer, slice_of(signature, sizeof signature));
    COLUMBA_ASSERT(!writer.failed);
    return before + writer_done(&writer).size;
}

size_t roster_renew(const struct roster *roster, const struct roster_step *beginning, uint8_t *out)
{
    COLUMBA_ASSERT(beginning->kind == ROSTER_BEGIN && device_with(roster, beginning->key) != NULL);
    struct roster tip = *roster; /* only for its hash */
    size_t at = roster->bytes.size;
    size_t size = roster_grow(roster, beginning, out);
    for (size_t i = 0; i < roster->device_count; i++) {
        const struct roster_step step = {.kind = ROSTER_ADD,
                                         .at_ms = roster->devices[i].at_ms,
                                         .key = roster->devices[i].key,
                                         .name = roster->devices[i].name,
                                         .seed = beginning->seed};
        act_pass(&tip, slice_of(out + at, size - at));
        tip.bytes.size = 0;
        at = size;
        size += roster_grow(&tip, &step, out + at);
    }
    return size;
}

/* ---- numbers ---- */

/* Each group of the remainder of five bytes: as good as even. */
void roster_digits_make(const uint8_t *hash, char *out)
{
    for (unsigned i = 0; i < DIGITS_GROUPS; i++) {
        uint64_t number = 0;
        for (unsigned j = 0; j < 5; j++) {
            number = number << 8 | hash[5 * i + j];
        }
        snprintf(out + 6 * i, 7, "%05u%s", (unsigned)(number % 100000),
                 i + 1 < DIGITS_GROUPS ? " " : "");
    }
}

void roster_device_digits(struct slice user, struct slice name, struct slice key, char *out)
{
    uint8_t hash[ROSTER_HASH_BYTES];
    hash_of(slice_of_text(DEVICE_CONTEXT), user, hash);
    hash_of(slice_of(hash, sizeof hash), name, hash);
    hash_of(slice_of(hash, sizeof hash), key, hash);
    roster_digits_make(hash, out);
}

void roster_number(const struct roster *one, const struct roster *other, char *out)
{
    char digits[2][ROSTER_DIGITS_BYTES];
    roster_digits_make(one->hash, digits[0]);
    roster_digits_make(other->hash, digits[1]);
    bool is_turned = strcmp(digits[0], digits[1]) > 0;
    snprintf(out, ROSTER_NUMBER_BYTES, "%s %s", digits[is_turned], digits[!is_turned]);
}

static char digit_next(const char **text)
{
    while (**text != '\0' && (**text < '0' || **text > '9')) {
        (*text)++;
    }
    return **text == '\0' ? '\0' : *(*text)++;
}

bool roster_digits_equal(const char *one, const char *other)
{
    char digit;
    do {
        digit = digit_next(&one);
        if (digit != digit_next(&other)) {
            return false;
        }
    } while (digit != '\0');
    return true;
}
