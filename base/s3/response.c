#include "base/s3/response.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/assert.h"

#define WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-"
#define PAUSE_MS 50U
#define CHECK_ADVICE "; check the bucket and its credentials"

/* The codes whose status misleads, or that have advice of their own. */
static const struct error_rule {
    const char *code;
    enum s3_outcome outcome;
    const char *advice;
} error_rules[] = {
    {"BadDigest", S3_RETRY, ""},
    {"ExpiredToken", S3_RETRY, "; renew the credentials"},
    {"IncompleteBody", S3_RETRY, ""},
    {"InvalidObjectState", S3_ARCHIVED, "; the object is archived: restore it in the bucket"},
    {"NoSuchBucket", S3_FAILED, CHECK_ADVICE},
    {"OperationAborted", S3_RETRY, ""},
    {"RequestTimeTooSkewed", S3_FAILED, "; correct this machine's clock"},
    {"RequestTimeout", S3_RETRY, ""},
    {"SlowDown", S3_RETRY, ""},
    {"TokenRefreshRequired", S3_RETRY, "; renew the credentials"},
};

static void word_copy(const char *text, const char *allowed, char *out_word, size_t size)
{
    snprintf(out_word, size, "%.*s", (int)strspn(text, allowed), text);
}

void s3_response_add_header(struct s3_response *response, struct slice line)
{
    char name[S3_TEXT_BYTES];
    snprintf(name, sizeof name, "%.*s", (int)line.size, (const char *)line.data);
    name[strcspn(name, "\r\n")] = '\0';
    char *colon = strchr(name, ':');
    if (colon == NULL) {
        return;
    }
    *colon = '\0';
    const char *value = colon + 1 + strspn(colon + 1, " \t");
    if (strcasecmp(name, "etag") == 0) {
        word_copy(value, WORD "\"_./+=:", response->etag, sizeof response->etag);
    } else if (strcasecmp(name, "last-modified") == 0) {
        word_copy(value, WORD " ,:", response->modified, sizeof response->modified);
    } else if (strcasecmp(name, "x-amz-bucket-region") == 0) {
        word_copy(value, WORD, response->region, sizeof response->region);
    } else if (strcasecmp(name, "x-amz-storage-class") == 0) {
        response->is_archived |= strcmp(value, "GLACIER") == 0;
        response->is_archived |= strcmp(value, "DEEP_ARCHIVE") == 0;
    } else if (strcasecmp(name, "x-amz-archive-status") == 0) { /* of Intelligent-Tiering */
        response->is_archived = true;
    } else if (strcasecmp(name, "x-amz-expiration") == 0) {
        response->is_expiring = strstr(value, "expiry-date") != NULL;
    } else if (strcasecmp(name, "x-amz-delete-marker") == 0) {
        response->is_delete_marker = strcmp(value, "true") == 0;
    }
}

/* Leading white space is sent to keep the connection of a slow request open. */
void s3_response_add_body(struct s3_response *response, struct slice bytes)
{
    size_t used = strlen(response->body_start);
    for (size_t i = 0; i < bytes.size && used + 1 < sizeof response->body_start; i++) {
        if (used > 0 || bytes.data[i] > ' ') {
            response->body_start[used++] = (char)bytes.data[i];
        }
    }
}

/* Leaves `out_word` as it is if the error has no such element. */
static void error_field_read(const struct s3_response *response, const char *tag, char *out_word,
                             size_t size)
{
    const char *error = strstr(response->body_start, "<Error");
    const char *field = error == NULL ? NULL : strstr(error, tag);
    if (field != NULL) {
        word_copy(field + strlen(tag), WORD, out_word, size);
    }
}

static struct error_rule rule_of(long status, const char *code)
{
    for (size_t i = 0; i < sizeof error_rules / sizeof error_rules[0]; i++) {
        if (strcmp(code, error_rules[i].code) == 0) {
            return error_rules[i];
        }
    }
    if (status == 404) {
        return (struct error_rule){code, S3_MISSING, ""};
    }
    /* Completing a multipart upload can fail after the status 200 was sent. */
    if (status == 200 || status == 408 || status == 429 || (status >= 500 && status != 501)) {
        return (struct error_rule){code, S3_RETRY, ""};
    }
    return (struct error_rule){code, S3_FAILED, CHECK_ADVICE};
}

enum s3_outcome s3_response_judge(const struct s3_response *response,
                                  char out_problem[S3_TEXT_BYTES])
{
    const long status = response->status;
    char code[48] = "";
    char region[sizeof response->region];
    memcpy(region, response->region, sizeof region);
    error_field_read(response, "<Code>", code, sizeof code);
    error_field_read(response, "<Region>", region, sizeof region);
    if (status / 100 == 2 && *code == '\0') {
        return S3_DONE;
    }
    const struct error_rule rule = rule_of(status, code);
    const bool names_region =
        *region != '\0' && (status == 301 || strcmp(code, "AuthorizationHeaderMalformed") == 0);
    snprintf(out_problem, S3_TEXT_BYTES, "HTTP %ld%s%s%s%s", status, *code != '\0' ? " " : "", code,
             names_region ? "; check the bucket's endpoint, and set the region to " : rule.advice,
             names_region ? region : "");
    return rule.outcome;
}

uint32_t s3_retry_pause_ms(unsigned failures)
{
    COLUMBA_ASSERT(failures > 0 && failures < 16);
    return (PAUSE_MS + randombytes_uniform(PAUSE_MS)) << (failures - 1);
}
