/* A backend signs a JWT. tests/gateway/test_issued.py gives such tokens to a gateway. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "columba_gateway.h"

#define SECRET "a secret of just thirty-two byte"
#define NOW_MS UINT64_C(1800000000999)
#define CLAIMS(...) (&(struct columba_jwt_claims){__VA_ARGS__})

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */
uint64_t __wrap_library_wall_ms(void);
uint64_t __wrap_library_wall_ms(void)
{
    return NOW_MS;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */

/* The expected tokens are PyJWT's: jwt.api_jws.encode(payload, SECRET, "HS256"). */
static void assert_issued(const char *secret, const struct columba_jwt_claims *claims,
                          const char *expected)
{
    char jwt[COLUMBA_JWT_TEXT_BYTES];
    struct columba_error_info error = {.text = "stale"};
    assert_int_equal(columba_jwt_issue(secret, claims, jwt, &error), COLUMBA_ERROR_OK);
    assert_string_equal(error.text, "");
    assert_string_equal(jwt, expected);
}

static void assert_rejected(const char *secret, const struct columba_jwt_claims *claims,
                            const char *words)
{
    char jwt[COLUMBA_JWT_TEXT_BYTES] = "untouched";
    struct columba_error_info error;
    assert_int_equal(columba_jwt_issue(secret, claims, jwt, NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_jwt_issue(secret, claims, jwt, &error), COLUMBA_ERROR_INVALID);
    assert_string_equal(jwt, "untouched");
    if (strstr(error.text, words) == NULL) {
        fail_msg("\"%s\" lacks \"%s\"", error.text, words);
    }
}

static void what_is_left_out_grants_nothing_and_expires_soon(void **state)
{
    (void)state;
    /* {"sub":"007","aud":"columba","exp":1800000900,"iat":1800000000} */
    const char *expected =
        "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJzdWIiOiIwMDciLCJhdWQiOiJjb2x1bWJ"
        "hIiwiZXhwIjoxODAwMDAwOTAwLCJpYXQiOjE4MDAwMDAwMDB9.s-e4rHUn6soYc8qV8r2_Am"
        "MLNhxFqZNb9aAEeO0v708";
    assert_issued(SECRET, CLAIMS(.user = "007"), expected);
    assert_issued("\xef\xbb\xbf" SECRET "\r\n", CLAIMS(.user = "007"), expected);
}

static void every_claim_is_signed_and_no_name_adds_one(void **state)
{
    (void)state;
    /* {"sub":"zoë\",\"x\":\"\\","did":"1","aud":["web","app"],"iss":"me","exp":1800000060,
     * "scope":"columba:admin columba:backend"} */
    assert_issued(SECRET,
                  CLAIMS(.user = "zoë\",\"x\":\"\\", .device = "1",
                         .audiences = (const char *[]){"web", "app"}, .audience_count = 2,
                         .issuer = "me", .ttl_s = 60, .is_admin = true, .is_backend = true),
                  "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJzdWIiOiJ6b8OrXCIsXCJ4XCI6XCJcXCI"
                  "sImRpZCI6IjEiLCJhdWQiOlsid2ViIiwiYXBwIl0sImlzcyI6Im1lIiwiZXhwIjoxODAwMDA"
                  "wMDYwLCJzY29wZSI6ImNvbHVtYmE6YWRtaW4gY29sdW1iYTpiYWNrZW5kIn0.VlRbZTmjXwT"
                  "4GebpyGMIMSHj5RQgWoWzL_Pt7i377og");
}

static void a_sign_in_keeps_its_milliseconds(void **state)
{
    (void)state;
    /* {"sub":"ada","aud":"web","exp":1800000900,"iat":1800000000,"auth_time":1700000000.007} */
    assert_issued(SECRET,
                  CLAIMS(.user = "ada", .signed_in_ms = 1700000000007,
                         .audiences = (const char *[]){"web"}, .audience_count = 1),
                  "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJzdWIiOiJhZGEiLCJhdWQiOiJ3ZWIiLCJ"
                  "leHAiOjE4MDAwMDA5MDAsImlhdCI6MTgwMDAwMDAwMCwiYXV0aF90aW1lIjoxNzAwMDAwMDA"
                  "wLjAwN30.4hUtH4ndIeVTffTcgkohVCI0NKcaGHAFFZd17n2RtZo");
}

static void an_unusable_secret_is_rejected(void **state)
{
    (void)state;
    const struct columba_jwt_claims ada = {.user = "ada"};
    assert_rejected(NULL, &ada, "`secret` is missing");
    assert_rejected("", &ada, "at least 32 bytes");
    assert_rejected("one byte less than thirty-two..\n", &ada, "at least 32 bytes");
    assert_rejected(SECRET "\xff", &ada, "UTF-8");
    assert_rejected("-----BEGIN PUBLIC KEY-----\n" SECRET, &ada, "not an HS256 secret");
    assert_int_equal(columba_jwt_issue(SECRET, &ada, NULL, NULL), COLUMBA_ERROR_INVALID);
}

static void a_missing_empty_or_wrong_text_is_rejected(void **state)
{
    (void)state;
    assert_rejected(SECRET, NULL, "missing");
    assert_rejected(SECRET, CLAIMS(.size = 1, .user = "ada"), "`size`");
    assert_rejected(SECRET, CLAIMS(.is_backend = true), "user is missing");
    assert_rejected(SECRET, CLAIMS(.user = ""), "user is empty");
    assert_rejected(SECRET, CLAIMS(.user = "a\nb"), "name of the user");
    assert_rejected(SECRET, CLAIMS(.user = "ada", .device = ""), "device is empty");
    assert_rejected(SECRET, CLAIMS(.user = "ada", .device = "\xff"), "name of the device");
    assert_rejected(SECRET, CLAIMS(.user = "ada", .issuer = ""), "issuer is empty");
    assert_rejected(SECRET, CLAIMS(.user = "ada", .issuer = "a\tb"), "the issuer");
    const char *const wrong[] = {NULL, "", "a\nb", "\xff"};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        const char *const audiences[] = {"web", wrong[i]};
        assert_rejected(SECRET, CLAIMS(.user = "ada", .audiences = audiences, .audience_count = 2),
                        "an audience");
    }
}

static void a_time_in_the_wrong_unit_or_without_effect_is_rejected(void **state)
{
    (void)state;
    assert_rejected(SECRET, CLAIMS(.user = "ada", .ttl_s = COLUMBA_JWT_TTL_MAX_S + 1), "366 days");
    assert_rejected(SECRET, CLAIMS(.user = "ada", .signed_in_ms = NOW_MS / 1000), "not in seconds");
    assert_rejected(SECRET, CLAIMS(.user = "ada", .signed_in_ms = NOW_MS + 30001), "future");
    assert_rejected(SECRET, CLAIMS(.user = "ada", .device = "tv", .signed_in_ms = NOW_MS),
                    "either");
}

static void the_longest_claims_fit_a_token(void **state)
{
    (void)state;
    char jwt[COLUMBA_JWT_TEXT_BYTES];
    char issuer[8192] = "";
    const char *others = "{'sub':'a','did':'b','aud':'columba','iss':'','exp':1800000900}";
    const struct columba_jwt_claims claims = {.user = "a", .device = "b", .issuer = issuer};
    memset(issuer, 'x', sizeof(issuer) - strlen(others));
    assert_int_equal(columba_jwt_issue(SECRET, &claims, jwt, NULL), COLUMBA_ERROR_OK);
    assert_true(strlen(jwt) <= COLUMBA_JWT_MAX_BYTES);
    issuer[strlen(issuer)] = 'x';
    assert_rejected(SECRET, &claims, "8 KiB");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_left_out_grants_nothing_and_expires_soon),
        cmocka_unit_test(every_claim_is_signed_and_no_name_adds_one),
        cmocka_unit_test(a_sign_in_keeps_its_milliseconds),
        cmocka_unit_test(an_unusable_secret_is_rejected),
        cmocka_unit_test(a_missing_empty_or_wrong_text_is_rejected),
        cmocka_unit_test(a_time_in_the_wrong_unit_or_without_effect_is_rejected),
        cmocka_unit_test(the_longest_claims_fit_a_token),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
