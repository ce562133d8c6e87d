/* The input as an Authorization header, which is never accepted, as signed claims, and as a key
 * set. */
#include <stdlib.h>

#include "base/assert.h"
#include "base/name.h"
#include "gateway/login/login.h"
#include "gateway/provider/jwks.h"

#define NOW_MS 1000000u
#define SECRET "a secret of more than thirty-two bytes"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void claims_try(struct login *login, const json_t *payload)
{
    char header[sizeof("Bearer ") + BACKEND_JWT_MAX_BYTES] = "Bearer ";
    struct status status;
    char text[BACKEND_JWT_PAYLOAD_MAX_BYTES];
    const size_t size = payload == NULL ? 0 : json_dumpb(payload, text, sizeof(text), JSON_COMPACT);
    if (size == 0 || size > sizeof(text)) {
        return;
    }
    backend_jwt_sign(slice_of_text(SECRET), slice_of(text, size), header + strlen(header));
    const struct claims *claims = login_check(login, header, NOW_MS, &status);
    if (claims != NULL) {
        COLUMBA_ASSERT(name_problem(slice_of_text(claims->user)) == NULL);
        COLUMBA_ASSERT(strcmp(claims->user, json_string_value(json_object_get(payload, "sub"))) ==
                       0);
        COLUMBA_ASSERT(login_check(login, header, UINT64_MAX, &status) == NULL);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct jws_keys keys;
    static struct login login;
    if (keys.count == 0) {
        COLUMBA_ASSERT(sodium_init() >= 0 && jws_keys_init(&keys, "HS256"));
        COLUMBA_ASSERT(jws_keys_add(&keys, slice_of_text(SECRET)) == NULL);
        COLUMBA_ASSERT(login_init(&login, &keys, (struct login_rules){0}));
    }
    struct status status;
    char *text = strndup((const char *)data, size);
    COLUMBA_ASSERT(login_check(&login, text, NOW_MS, &status) == NULL);
    json_t *payload = json_loads(text, 0, NULL);
    claims_try(&login, payload);
    json_decref(payload);
    free(text);
    struct jws_set set;
    if (jwks_parse(slice_of(data, size), &set) == NULL) {
        jws_set_clear(&set);
    }
    return 0;
}
