/*
 * What an engine could not read: how often it met bytes that fail their check, and what the newest
 * of these times said, with file and range. Many threads note, one looks now and then.
 */
#ifndef COLUMBA_NODE_STORE_DAMAGE_H
#define COLUMBA_NODE_STORE_DAMAGE_H

#include <stdint.h>

#include "base/slice.h"

/* The longest text of damage, with its final NUL. */
#define DAMAGE_TEXT_MAX_BYTES 512u

struct engine_damage {
    uint64_t count;
    char text[DAMAGE_TEXT_MAX_BYTES]; /* of the newest; "" if there was none */
    uint64_t kept_logs_lost; /* removed for rot, which the store did not need (log_kept_s) */
};

/* "`said` (keys 01ab… to 01cd…)". Keys have the ids of users and conversations in them, and the
 * text goes into a plain log: of an encrypted store it is `said` alone. */
void damage_say(const char *said, struct slice begin, struct slice end, bool is_encrypted,
                char out_text[DAMAGE_TEXT_MAX_BYTES]);

#endif
