/*
 * What a response of send_check_url means.
 *
 * An outage may let a message through, and the sender chooses the text that a backend quotes. So
 * anything that can be recognised as a rejection is one, while a permission must be well-formed.
 */
#ifndef COLUMBA_NODE_SHELL_CHECK_RESPONSE_H
#define COLUMBA_NODE_SHELL_CHECK_RESPONSE_H

#include "base/limits.h"
#include "outbound/poster.h"

/* Twice the largest request, which a backend may quote whole. */
#define CHECK_RESPONSE_MAX_BYTES (1U * MIB)
/* A sentence, which fits every client's error text. */
#define CHECK_REASON_MAX_BYTES 256U

enum check_decision { CHECK_OUTAGE, CHECK_ALLOWED, CHECK_REJECTED };

struct check_response {
    enum check_decision decision;
    size_t reason_bytes;
    char reason[CHECK_REASON_MAX_BYTES]; /* of a rejection; UTF-8 */
};

struct check_response check_response_decode(const struct poster_outcome *outcome,
                                            struct slice body);

#endif
