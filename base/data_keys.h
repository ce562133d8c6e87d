/*
 * The keys of a node's files (docs/internals/design/node-security.md), as a file or a command gives
 * them:
 *
 *   # a comment
 *   64 hexadecimal digits         one key a line
 *
 * New files are written under the last one; those before it only read. A key is known by an id
 * that follows from it and tells nothing of it.
 */
#ifndef COLUMBA_BASE_DATA_KEYS_H
#define COLUMBA_BASE_DATA_KEYS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

#define DATA_KEY_BYTES 32u
#define DATA_KEY_ID_BYTES 8u
#define DATA_KEY_ID_TEXT_BYTES (2u * DATA_KEY_ID_BYTES + 1u)
/* A restore needs those of all nodes, which may each have their own. */
#define DATA_KEYS_MAX 256u
/* So many keys, each with a line of comment. */
#define DATA_KEYS_TEXT_MAX_BYTES (DATA_KEYS_MAX * 256u)
#define DATA_KEYS_PROBLEM_BYTES 128u

struct data_key {
    uint8_t id[DATA_KEY_ID_BYTES];
    uint8_t secret[DATA_KEY_BYTES]; /* what encrypts; derived, as the id is */
};

struct data_keys {
    uint32_t count;
    struct data_key of[DATA_KEYS_MAX];
};

void data_key_derive(const uint8_t given[DATA_KEY_BYTES], struct data_key *out_key);
void data_key_id_text(const uint8_t id[DATA_KEY_ID_BYTES], char out_text[DATA_KEY_ID_TEXT_BYTES]);

/* False: out_problem (DATA_KEYS_PROBLEM_BYTES) says why, and quotes nothing of the text. The caller
 * wipes `keys` either way. */
bool data_keys_parse(struct data_keys *keys, struct slice text, char *out_problem);
/* NULL: it is not among them, or `keys` is NULL. */
const struct data_key *data_keys_find(const struct data_keys *keys,
                                      const uint8_t id[DATA_KEY_ID_BYTES]);
const struct data_key *data_keys_newest(const struct data_keys *keys);

#endif
