/* --file-bucket, whose key comes from the environment as in AWS's tools. */
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/s3/role.h"
#include "cli/tool.h"

/* NULL: it is not set, or empty, which is how templates leave a variable out. */
static const char *variable_of(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && *value != '\0' ? value : NULL;
}

static bool credentials_file_check(struct tool *tool, const char *path)
{
    struct s3_credentials credentials;
    const char *problem = s3_credentials_read(&credentials, path);
    sodium_memzero(&credentials, sizeof(credentials));
    if (problem != NULL) {
        tool_wrong(tool, "$AWS_SHARED_CREDENTIALS_FILE: cannot read %s: %s", path, problem);
    }
    return problem == NULL;
}

/* Building the request checks the variables and the token file, and sends nothing. */
static bool role_check(struct tool *tool)
{
    struct s3_role_fetch fetch;
    char problem[S3_TEXT_BYTES];
    const bool is_usable = s3_role_fetch_init(&fetch, s3_environment, "us-east-1", problem);
    sodium_memzero(&fetch, sizeof(fetch));
    if (!is_usable) {
        tool_wrong(tool, "--file-bucket: %s", problem);
    }
    return is_usable;
}

/* As in AWS's tools, a key in the environment takes precedence over a file. A role comes last. */
static bool credentials_read(struct tool *tool, struct columba_bucket *bucket)
{
    bucket->key_id = variable_of("AWS_ACCESS_KEY_ID");
    bucket->secret = variable_of("AWS_SECRET_ACCESS_KEY");
    if (bucket->key_id != NULL && bucket->secret != NULL) {
        bucket->session_token = variable_of("AWS_SESSION_TOKEN");
        return true;
    }
    bucket->credentials_file = variable_of("AWS_SHARED_CREDENTIALS_FILE");
    const bool has_half_key = bucket->key_id != NULL || bucket->secret != NULL;
    if (bucket->credentials_file == NULL && !has_half_key &&
        s3_role_is_configured(s3_environment)) {
        return role_check(tool);
    }
    if (bucket->credentials_file == NULL || has_half_key) {
        tool_wrong(tool, "--file-bucket needs $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY, or "
                         "only $AWS_SHARED_CREDENTIALS_FILE, or a role through " S3_ROLE_VARIABLES);
        return false;
    }
    return credentials_file_check(tool, bucket->credentials_file);
}

bool tool_bucket_read(struct tool *tool, const char *url, struct columba_bucket *bucket)
{
    *bucket = (struct columba_bucket){.size = sizeof(*bucket),
                                      .url = url,
                                      .region = variable_of("AWS_REGION"),
                                      .ca_file = variable_of("AWS_CA_BUNDLE")};
    if (!credentials_read(tool, bucket)) {
        return false;
    }
    if (bucket->ca_file != NULL && access(bucket->ca_file, R_OK) != 0) {
        tool_wrong(tool, "$AWS_CA_BUNDLE: cannot read %s: %s", bucket->ca_file, strerror(errno));
        return false;
    }
    /* Opening an upload checks its bucket, and sends nothing. */
    const struct columba_upload_new upload = {
        .from = "any", .to = "any", .name = "any", .bucket = bucket};
    struct columba_error_info error;
    struct columba_transfer *transfer = columba_upload_open(tool->client, &upload, NULL, &error);
    if (transfer == NULL) {
        tool_wrong(tool, "--file-bucket: %s", error.text);
        return false;
    }
    columba_transfer_close(transfer);
    return true;
}
