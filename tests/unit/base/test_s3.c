/* The rules of S3 that files and backups share, against the published examples. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/s3/response.h"
#include "base/s3/signature.h"

static struct s3_credentials credentials;
static struct s3_headers headers;
static char problem[S3_TEXT_BYTES];

/* With the key and the time of the examples in Amazon's "Signature Calculations for the
 * Authorization Header". Returns that header. */
static const char *sign(const char *method, const char *url, const char *body, const char *token)
{
    const struct s3_signer signer = {&credentials, "us-east-1", UINT64_C(1369353600000), true};
    assert_null(s3_credentials_copy(&credentials, "AKIAIOSFODNN7EXAMPLE",
                                    "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", token));
    assert_true(s3_sign(&signer, method, url, slice_of_text(body), &headers));
    return headers.lines[headers.count - 1];
}

static void signatures_are_those_of_amazons_examples(void **state)
{
    (void)state;
    assert_string_equal(
        sign("GET", "https://examplebucket.s3.amazonaws.com/?lifecycle=", "", NULL),
        "authorization: AWS4-HMAC-SHA256 "
        "Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
        "SignedHeaders=host;x-amz-content-sha256;x-amz-date, "
        "Signature=fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
    assert_non_null(strstr(
        sign("GET", "https://examplebucket.s3.amazonaws.com:443/?max-keys=2&prefix=J", "", ""),
        "Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
}

static void a_put_has_a_checksum_and_a_temporary_key_its_token(void **state)
{
    (void)state;
    assert_non_null(
        strstr(sign("PUT", "http://[::1]:8080/bucket/a", "abc", "a+token"),
               "=content-md5;host;x-amz-content-sha256;x-amz-date;x-amz-security-token,"));
    assert_string_equal(headers.lines[0], "content-md5: kAFQmDzST7DWlj99KOF/cg==");
    assert_string_equal(headers.lines[1], "host: [::1]:8080");
    assert_string_equal(headers.lines[4], "x-amz-security-token: a+token");
    assert_non_null(s3_credentials_copy(&credentials, "id", "secret", "a\r\nHost: b"));
    assert_non_null(s3_credentials_copy(&credentials, "id", "", NULL));
}

static const char *file_read(const char *text)
{
    char path[] = "/tmp/columba-s3-XXXXXX";
    const int file = mkstemp(path);
    assert_int_equal(write(file, text, strlen(text)), strlen(text));
    close(file);
    const char *result = s3_credentials_read(&credentials, path);
    unlink(path);
    return result;
}

static void a_credentials_file_reads_as_editors_save_it(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "[default]\naws_access_key_id = id\naws_secret_access_key = a/b+\naws_session_token = t=\n",
        "\xEF\xBB\xBF"
        "aws_access_key_id=id\r\n\r\n  aws_secret_access_key\t= a/b+ \r\naws_session_token=t=",
        "# aws_access_key_id=x\rAWS_ACCESS_KEY_ID=id\rAWS_SECRET_ACCESS_KEY=a/b+\r"
        "AWS_SESSION_TOKEN=t=\rregion\r",
    };
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_null(file_read(texts[i]));
        assert_string_equal(credentials.id, "id");
        assert_string_equal(credentials.secret, "a/b+");
        assert_string_equal(credentials.token, "t=");
    }
    assert_non_null(strstr(file_read("aws_access_key_id=a\naws_access_key_id=b"), "one profile"));
    assert_non_null(strstr(file_read("aws_access_key_id=a\naws_secret_access_key"), "must set"));
}

static void an_error_is_judged_by_its_code_and_then_by_its_status(void **state)
{
    (void)state;
    static const struct {
        const char *body;
        const char *problem;
        int status;
        enum s3_outcome outcome;
    } cases[] = {
        {"", "", 204, S3_DONE},
        {"<CompleteMultipartUploadResult/>", "", 200, S3_DONE},
        {"<Error><Code>InternalError</Code>", "HTTP 200 InternalError", 200, S3_RETRY},
        {"<Error><Code>RequestTimeout</Code>", "HTTP 400 RequestTimeout", 400, S3_RETRY},
        {"<Error><Code>ExpiredToken</Code><Token-0>canary", "renew", 400, S3_RETRY},
        {"", "HTTP 408", 408, S3_RETRY},
        {"<html>", "HTTP 503", 503, S3_RETRY},
        {"<Error><Code>NoSuchKey</Code>", "NoSuchKey", 404, S3_MISSING},
        {"<Error><Code>NoSuchBucket</Code>", "check the bucket", 404, S3_FAILED},
        {"<Error><Code>InvalidObjectState</Code>", "archived", 403, S3_ARCHIVED},
        {"<Error><Code>Access\ncanary</Code>", "HTTP 403 Access;", 403, S3_FAILED},
        {"<Error><Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region>",
         "region to eu-west-1", 400, S3_FAILED},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct s3_response response = {.status = cases[i].status};
        for (unsigned j = 0; j < S3_BODY_START_BYTES; j++) {
            s3_response_add_body(&response, slice_of_text(" \n"));
        }
        s3_response_add_body(&response, slice_of_text(cases[i].body));
        assert_int_equal(s3_response_judge(&response, problem), cases[i].outcome);
        assert_non_null(strstr(problem, cases[i].problem));
        assert_null(strstr(problem, "canary"));
    }
}

static struct s3_response with_header(const char *line)
{
    struct s3_response response = {.status = 301};
    s3_response_add_header(&response, slice_of_text(line));
    return response;
}

static void headers_show_the_buckets_rules(void **state)
{
    (void)state;
    assert_true(with_header("X-Amz-Storage-Class: DEEP_ARCHIVE\r\n").is_archived);
    assert_true(with_header("x-amz-archive-status: ARCHIVE_ACCESS\r\n").is_archived);
    assert_false(with_header("x-amz-storage-class: GLACIER_IR\r\n").is_archived);
    assert_true(with_header("x-amz-expiration: expiry-date=\"Fri, 23 Dec 2012\"\r\n").is_expiring);
    assert_false(with_header("x-amz-expiration: NotImplemented\r\n").is_expiring);
    assert_true(with_header("x-amz-delete-marker: true\r\n").is_delete_marker);
    assert_false(with_header("x-amz-delete-marker: false\r\n").is_delete_marker);
    const struct s3_response moved = with_header("x-amz-bucket-region: ap-south-1\r\n");
    assert_int_equal(s3_response_judge(&moved, problem), S3_FAILED);
    assert_non_null(strstr(problem, "region to ap-south-1"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(signatures_are_those_of_amazons_examples),
        cmocka_unit_test(a_put_has_a_checksum_and_a_temporary_key_its_token),
        cmocka_unit_test(a_credentials_file_reads_as_editors_save_it),
        cmocka_unit_test(an_error_is_judged_by_its_code_and_then_by_its_status),
        cmocka_unit_test(headers_show_the_buckets_rules),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
