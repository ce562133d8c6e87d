#include "gateway/files/options.h"

#include <stdlib.h>

#define SWEEP_DEFAULT_S 600U
/* Thirty days: more was meant in another unit. */
#define TIME_MAX_S 2592000U

static bool bucket_read(struct tool *tool, const char *url, struct columba_bucket *bucket)
{
    *bucket = (struct columba_bucket){.url = url,
                                      .region = getenv("AWS_REGION"),
                                      .key_id = getenv("AWS_ACCESS_KEY_ID"),
                                      .secret = getenv("AWS_SECRET_ACCESS_KEY")};
    if (bucket->key_id == NULL || bucket->secret == NULL) {
        tool_wrong(tool, "--file-bucket needs $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY");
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

bool files_options_read(struct tool *tool, const struct files_options *options,
                        struct files_config *config)
{
    uint64_t quota_mib = 0;
    *config = (struct files_config){.sweep_s = SWEEP_DEFAULT_S};
    const bool is_read =
        (options->quota == NULL ||
         tool_number(tool, "--file-quota", options->quota, 1, UINT32_MAX, &quota_mib)) &&
        (options->unsent == NULL ||
         tool_number(tool, "--file-unsent", options->unsent, 1, TIME_MAX_S, &config->unsent_s)) &&
        (options->sweep == NULL ||
         tool_number(tool, "--file-sweep", options->sweep, 0, TIME_MAX_S, &config->sweep_s)) &&
        (options->bucket == NULL || bucket_read(tool, options->bucket, &config->bucket));
    config->quota_bytes = quota_mib * 1024 * 1024;
    return is_read;
}
