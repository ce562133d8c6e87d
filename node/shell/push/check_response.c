#include "node/shell/push/check_response.h"

#include <jansson.h>
#include <string.h>

#include "base/assert.h"

static struct check_response rejection_of(struct slice reason)
{
    struct check_response response = {.decision = CHECK_REJECTED, .reason_bytes = reason.size};
    if (reason.size > CHECK_REASON_MAX_BYTES) {
        response.reason_bytes = CHECK_REASON_MAX_BYTES;
        while ((reason.data[response.reason_bytes] & 0xc0U) == 0x80U) { /* inside a character */
            COLUMBA_ASSERT(response.reason_bytes > 0);
            response.reason_bytes--;
        }
    }
    if (response.reason_bytes > 0) {
        memcpy(response.reason, reason.data, response.reason_bytes);
    }
    return response;
}

/* Moves past white space and `token`. False: something else follows. */
static bool token_take(struct slice *rest, const char *token)
{
    while (rest->size > 0 && strchr(" \t\r\n", rest->data[0]) != NULL) {
        *rest = slice_of(rest->data + 1, rest->size - 1);
    }
    const size_t size = strlen(token);
    if (rest->size < size || memcmp(rest->data, token, size) != 0) {
        return false;
    }
    *rest = slice_of(rest->data + size, rest->size - size);
    return true;
}

/* For a body that the parser refuses, for example because its reason ends in half an emoji. */
static bool has_rejection(struct slice rest)
{
    static const char key[] = "\"allow\"";
    while (rest.size > 0) {
        const uint8_t *found = memmem(rest.data, rest.size, key, strlen(key));
        if (found == NULL) {
            return false;
        }
        const size_t passed = (size_t)(found - rest.data) + strlen(key);
        rest = slice_of(rest.data + passed, rest.size - passed);
        if (!token_take(&rest, ":")) {
            continue;
        }
        if (token_take(&rest, "false")) {
            return true;
        }
    }
    return false;
}

/* The others are about the signature or the backend's state, and a retry may succeed. */
static bool status_may_reject(long status)
{
    return status / 100 == 2 ||
           (status / 100 == 4 && status != 401 && status != 408 && status != 429);
}

static struct check_response unparsed_decode(const struct poster_outcome *outcome,
                                             struct slice body)
{
    if (has_rejection(body)) {
        return rejection_of(slice_of_text(""));
    }
    /* The verdict may be in the part that was discarded. */
    if (outcome->is_truncated && token_take(&body, "{")) {
        return rejection_of(slice_of_text("the backend's response is larger than 1 MiB"));
    }
    return (struct check_response){.decision = CHECK_OUTAGE};
}

struct check_response check_response_decode(const struct poster_outcome *outcome, struct slice body)
{
    struct check_response response = {.decision = CHECK_OUTAGE};
    if (!status_may_reject(outcome->status)) {
        return response;
    }
    json_t *json = json_loadb((const char *)body.data, body.size, JSON_ALLOW_NUL, NULL);
    const json_t *allow = json_object_get(json, "allow");
    const json_t *reason = json_object_get(json, "reason");
    if (json_is_false(allow)) {
        response = rejection_of(slice_of(json_string_value(reason), json_string_length(reason)));
    } else if (outcome->status == 413) {
        response = rejection_of(slice_of_text("the text is too long for the backend's check"));
    } else if (json == NULL) {
        response = unparsed_decode(outcome, body);
    } else if (json_is_true(allow) && outcome->is_complete && outcome->status / 100 == 2) {
        response.decision = CHECK_ALLOWED;
    }
    json_decref(json);
    return response;
}
