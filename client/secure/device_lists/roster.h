/*
 * A user's roster: which devices are the user's, as these say themselves.
 *
 * It is a chain of acts that only grows:
 *
 *   u8 act, u64 when (Unix time, ms), 32 a device's public key, its name (varint length, bytes)
 *   of BEGIN   a voucher (varint length, bytes); of ADD, REMOVE   32 the key of who does it
 *   64 signature by that device, of BEGIN by the device itself
 *
 *   BEGIN   the first device; or one that starts anew because all others are lost, which are out
 *   ADD     a device lets another one in; where there is one of that name it is replaced
 *   REMOVE  a device puts another one out, or itself: one that is in, by its name and key
 *
 * Keys and signatures are Ed25519: those by which devices sign in groups (MLS). What is signed is
 * ROSTER_CONTEXT, a hash of the user's name and of all acts before, and this act.
 *
 * A voucher is what the holder of a certificate signs: credentials as trust/certificate.h has them,
 * and XEDDSA_BYTES by their key over ROSTER_VOUCHER_CONTEXT, the same hash, and the act before it.
 * It is empty where the cluster has no keys.
 *
 * A vouched beginning counts whatever others were shown before it: a roster that begins later takes
 * the place of one that is known, also where it does not go on from that. So nothing that a stolen
 * device writes outlives the user's next beginning. Which one is later its certificate says, and
 * where these are equally old its time: whoever has the user's newest identity has the last word.
 *
 * A *renewal* replaces the voucher after the cluster's key has changed. It is a BEGIN by a listed
 * device, and an ADD of each listed device, in their order and with their times. It changes no
 * device, and vouches for the acts since the beginning before. Libraries before 0.7 take it for a
 * reset and links, which give the same list.
 *
 * The nodes keep rosters and can make nothing of one: they have neither a device's key nor a user's
 * certificate. They can show one that ends earlier; whoever has seen more knows.
 */
#ifndef COLUMBA_CLIENT_SECURE_ROSTER_H
#define COLUMBA_CLIENT_SECURE_ROSTER_H

#include "base/limits.h"
#include "base/slice.h"
#include "trust/identity.h"
#include "trust/xeddsa.h"

#define ROSTER_CONTEXT "columba roster 1"
#define ROSTER_VOUCHER_CONTEXT "columba roster voucher 1"
#define ROSTER_KEY_BYTES 32u
#define ROSTER_HASH_BYTES 32u
/* At a time: each is a member of every group that the user is in. */
#define ROSTER_DEVICES_MAX 32u
#define ROSTER_ACT_MAX_BYTES                                                                       \
    (1u + 8u + ROSTER_KEY_BYTES + 2u + NAME_MAX_BYTES + 2u + CREDENTIALS_MAX_BYTES +               \
     XEDDSA_BYTES + 64u)
/* One value of compare-and-set: several hundred acts. */
#define ROSTER_MAX_BYTES 65536u

enum roster_act_kind { ROSTER_BEGIN = 1, ROSTER_ADD = 2, ROSTER_REMOVE = 3 };

struct roster_act {
    enum roster_act_kind kind;
    uint64_t at_ms;
    struct slice key; /* of the device that it is about */
    struct slice name;
    struct slice by; /* the key of the device that does it */
    struct slice voucher;
};

/* Of two beginnings the later one counts. */
struct roster_beginning {
    uint64_t issued_ms; /* the user's certificate; 0: somebody else's, or none */
    uint64_t at_ms;
};

/* Its slices view the bytes that it was read from. */
struct roster {
    struct slice bytes;
    struct roster_act devices[ROSTER_DEVICES_MAX]; /* that are in, by the acts that let them in */
    size_t device_count;
    uint8_t hash[ROSTER_HASH_BYTES]; /* of all of it */
    struct roster_beginning begun;   /* the latest one that the judge believes */
};

struct roster_judge {
    const struct authority *cluster; /* from which vouchers follow; NULL: there are none */
    /* OPERATOR, SERVICE: takes these as vouching for every user. */
    enum certificate_kind takes;
    bool is_confirmed;  /* people have compared it, and no voucher is needed */
    size_t known_bytes; /* at its beginning, that were found good before */
    uint64_t scope;     /* a certificate that is limited to another keyspace is invalid; 0: any */
};

/* NULL, or what is wrong. No bytes are a good roster without devices. */
const char *roster_read(struct slice user, struct slice bytes, const struct roster_judge *judge,
                        struct roster *out);
/* NULL where what is shown may take the place of what is known: it goes on from there, or the user
 * has begun anew since. */
const char *roster_follow(struct slice user, struct slice known, struct slice shown,
                          const struct roster_judge *judge);
bool roster_goes_on(struct slice known, struct slice shown);
/* Steps over the acts: `rest` is all of them at first. False: no more. */
bool roster_next_act(struct slice *rest, struct roster_act *out);
/* The device of that name that is in; NULL: none. */
const struct roster_act *roster_find(const struct roster *roster, struct slice name);
const struct roster_act *roster_find_key(const struct roster *roster, struct slice key);
/* Whether the key is, or was, one of the user's devices' in a good roster. What stands before its
 * last beginning counts where the judge believes how that began: anybody may have written it. */
bool roster_had(struct slice user, const struct roster *roster, const struct roster_judge *judge,
                struct slice key);

#define ROSTER_STILL_LISTED UINT64_MAX
/* The time of the act that removed such a key; 0: it was never listed. */
uint64_t roster_listed_until(struct slice user, const struct roster *roster,
                             const struct roster_judge *judge, struct slice key);

/* `passed` has the devices from before the acts in `rest`. */
struct roster_walk {
    struct roster passed;
    struct slice rest;
};

/* As roster_next_act, but it skips renewals. */
bool roster_next_change(struct roster_walk *walk, struct roster_act *out);

/* Of the last beginning: whether it has a user's certificate, and under the key that signs now. */
enum roster_voucher : uint8_t {
    ROSTER_VOUCHER_NONE,
    ROSTER_VOUCHER_OUTDATED,
    ROSTER_VOUCHER_CURRENT
};
enum roster_voucher roster_voucher_of(struct slice bytes, const struct authority *cluster);

struct roster_step {
    enum roster_act_kind kind;
    uint64_t at_ms;
    struct slice key;
    struct slice name;
    struct slice seed;               /* of the key of the device that does it */
    const struct identity *identity; /* that vouches for a BEGIN; NULL, or without a key: none */
};
/* Writes the roster with one more act, ROSTER_ACT_MAX_BYTES longer at most; returns its size. A
 * beginning gets a later time than the last one has, whatever the clock says. */
size_t roster_grow(const struct roster *roster, const struct roster_step *step, uint8_t *out);

/* The same with a renewal, which has one act more than the roster has devices. */
size_t roster_renew(const struct roster *roster, const struct roster_step *beginning, uint8_t *out);

/* ---- numbers that people compare ---- */

/* Thirty digits in groups of five, and a NUL. */
#define ROSTER_DIGITS_BYTES 36u
/* Of a hash of ROSTER_HASH_BYTES. */
void roster_digits_make(const uint8_t *hash, char *out);
/* What a device that wants to be let in shows, and the one that lets it in is given. */
void roster_device_digits(struct slice user, struct slice name, struct slice key, char *out);
/* Of two users, whoever of them asks: sixty digits, those of both rosters. */
#define ROSTER_NUMBER_BYTES (2u * ROSTER_DIGITS_BYTES)
void roster_number(const struct roster *one, const struct roster *other, char *out);
/* The same digits, whatever stands between them. */
bool roster_digits_equal(const char *one, const char *other);

#endif
