/* A role's requests and responses, against the forms in AWS's documentation. Nothing is sent. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/s3/role.h"

#define FULL_URI "AWS_CONTAINER_CREDENTIALS_FULL_URI"
#define RELATIVE_URI "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"
#define WEB "AWS_WEB_IDENTITY_TOKEN_FILE", path, "AWS_ROLE_ARN", "arn:aws:iam::1:role/a"
#define PREPARE(...) prepare((const char *[]){__VA_ARGS__, NULL})
#define KEYS "{\"AccessKeyId\":\"a\",\"SecretAccessKey\":\"b\",\"Token\":\"c\","
/* 2028-02-29T12:00:00Z */
#define NOON_MS 1835438400000U
#define HOUR_MS 3600000U

static const char *const *environment;
static struct s3_role_fetch fetch;
static struct s3_role role;
static char problem[S3_TEXT_BYTES];

static const char *variable_of(const char *name)
{
    for (const char *const *at = environment; *at != NULL; at += 2) {
        if (strcmp(*at, name) == 0) {
            return at[1];
        }
    }
    return NULL;
}

static bool prepare(const char *const *variables)
{
    environment = variables;
    return s3_role_fetch_init(&fetch, variable_of, "eu-west-1", problem);
}

static enum s3_outcome respond(const char *form, const char *body)
{
    fetch = (struct s3_role_fetch){.source = "source", .head.status = 200};
    snprintf(fetch.form, sizeof fetch.form, "%s", form);
    snprintf(fetch.body, sizeof fetch.body, "%s", body);
    return s3_role_accept(&role, &fetch, NOON_MS - HOUR_MS, problem);
}

static void web_identity_goes_to_the_regions_sts(void **state)
{
    (void)state;
    char path[] = "/tmp/columba-token-XXXXXX";
    const int file = mkstemp(path);
    assert_false(PREPARE(WEB));
    assert_string_equal(problem, "AWS_WEB_IDENTITY_TOKEN_FILE: the file is empty");
    dprintf(file, "\xEF\xBB\xBFx.y&z\r\n");
    close(file);
    assert_true(PREPARE(WEB, FULL_URI, "http://localhost", "AWS_ROLE_SESSION_NAME", "a@b"));
    assert_string_equal(fetch.url, "https://sts.eu-west-1.amazonaws.com/");
    assert_string_equal(fetch.form, "Action=AssumeRoleWithWebIdentity&Version=2011-06-15"
                                    "&RoleArn=arn%3Aaws%3Aiam%3A%3A1%3Arole%2Fa"
                                    "&RoleSessionName=a%40b&WebIdentityToken=x.y%26z");
    assert_true(PREPARE(WEB, "AWS_REGION", "cn-north-1"));
    assert_string_equal(fetch.url, "https://sts.cn-north-1.amazonaws.com.cn/");
    assert_true(PREPARE(WEB, "AWS_REGION", "eusc-de-east-1"));
    assert_string_equal(fetch.url, "https://sts.eusc-de-east-1.amazonaws.eu/");
    assert_false(PREPARE(WEB, "AWS_REGION", "example.com/"));
    assert_false(PREPARE(WEB, "AWS_ENDPOINT_URL_STS", "sts.example.com"));
    assert_false(PREPARE("AWS_WEB_IDENTITY_TOKEN_FILE", path));
    assert_non_null(strstr(problem, "set AWS_ROLE_ARN"));
    unlink(path);
    assert_false(PREPARE(WEB));
    assert_false(PREPARE("AWS_ROLE_ARN", "a", FULL_URI, ""));
    assert_non_null(strstr(problem, "no key"));
}

static void a_containers_token_goes_only_where_aws_allows(void **state)
{
    (void)state;
    static const char *const safe[] = {"https://agent.example.com/", "http://localhost:80/a",
                                       "http://127.1.2.3", "http://169.254.170.23/v1/credentials",
                                       "http://[fd00:ec2::23]/v1/credentials"};
    static const char *const unsafe[] = {"http://example.com/",
                                         "http://127.0.0.1.example.com/",
                                         "http://localhost:1@example.com/",
                                         "http://169.254.170.24/",
                                         "http:///a",
                                         "file:///a"};
    for (size_t i = 0; i < sizeof safe / sizeof *safe; i++) {
        assert_true(PREPARE(FULL_URI, safe[i]));
    }
    for (size_t i = 0; i < sizeof unsafe / sizeof *unsafe; i++) {
        assert_false(PREPARE(FULL_URI, unsafe[i]));
    }
    assert_true(PREPARE(RELATIVE_URI, "/v2/a", FULL_URI, safe[0],
                        "AWS_CONTAINER_AUTHORIZATION_TOKEN", "Basic abc"));
    assert_string_equal(fetch.url, "http://169.254.170.2/v2/a");
    assert_string_equal(fetch.header, "Authorization: Basic abc");
    assert_false(PREPARE(RELATIVE_URI, ".example.com/"));
    assert_false(PREPARE(RELATIVE_URI, "/", "AWS_CONTAINER_AUTHORIZATION_TOKEN", "a\r\nHost: b"));
}

static void keys_are_read_as_their_sources_write_them(void **state)
{
    (void)state;
    assert_int_equal(respond("a", "<Credentials>\n <SessionToken>\n  c/+=\n </SessionToken>"
                                  "<SecretAccessKey>b</SecretAccessKey><AccessKeyId>a</AccessKeyId>"
                                  "<Expiration>2028-02-29T12:00:00.123Z</Expiration>"),
                     S3_DONE);
    assert_string_equal(role.credentials.token, "c/+=");
    assert_int_equal(role.expires_ms, NOON_MS);
    assert_int_equal(respond("", "{\"Token\" : \"d\\/\\u002B\\u003d\", \"AccessKeyId\": \"a\","
                                 "\"SecretAccessKey\":\"b\","
                                 "\"Expiration\":\"2028-03-01T01:30:00+13:30\"}"),
                     S3_DONE);
    assert_int_equal(role.expires_ms, NOON_MS);
    static const char *const wrong[] = {"",
                                        KEYS,
                                        KEYS "\"Expiration\":\"2028-02-29",
                                        KEYS "\"Expiration\":\"tomorrow\"}",
                                        KEYS "\"Expiration\":\"2028-02-29T12:00:00\"}",
                                        "{\"Token\":\"\\u000a\"," KEYS
                                        "\"Expiration\":\"2028-02-29T12:00:00Z\"}"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_int_equal(respond("", wrong[i]), S3_FAILED);
    }
    assert_string_equal(role.credentials.token, "d/+=");
}

static void keys_are_renewed_by_one_request_after_half_their_life(void **state)
{
    (void)state;
    role = (struct s3_role){0};
    assert_true(s3_role_claim_renewal(&role, NOON_MS - HOUR_MS));
    assert_int_equal(respond("", KEYS "\"Expiration\":\"2028-02-29T12:00:00Z\"}"), S3_DONE);
    assert_false(s3_role_claim_renewal(&role, NOON_MS - HOUR_MS / 2 - 1));
    assert_true(s3_role_claim_renewal(&role, NOON_MS - HOUR_MS / 2));
    assert_false(s3_role_claim_renewal(&role, NOON_MS - HOUR_MS / 2 + 1));
    assert_true(s3_role_claim_renewal(&role, NOON_MS - 1));
    assert_true(s3_role_is_valid(&role, NOON_MS - 1));
    assert_true(s3_role_claim_renewal(&role, NOON_MS));
    assert_false(s3_role_is_valid(&role, NOON_MS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(web_identity_goes_to_the_regions_sts),
        cmocka_unit_test(a_containers_token_goes_only_where_aws_allows),
        cmocka_unit_test(keys_are_read_as_their_sources_write_them),
        cmocka_unit_test(keys_are_renewed_by_one_request_after_half_their_life),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
