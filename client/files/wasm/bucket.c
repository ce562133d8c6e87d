/* bucket.h for a device in a browser, which has no bucket. */
#include "client/files/bucket.h"

#include "base/assert.h"

const char *bucket_init(struct bucket *bucket, struct columba_client *client,
                        const struct columba_bucket *given)
{
    *bucket = (struct bucket){.client = client};
    return given == NULL ? NULL : "this platform cannot use a bucket";
}

void bucket_clear(struct bucket *bucket)
{
    (void)bucket;
}

void bucket_send(struct bucket *bucket, struct object_request *request, bucket_done *done)
{
    (void)request;
    (void)done;
    COLUMBA_ASSERT(bucket->url[0] != '\0');
}

void bucket_cancel(struct bucket *bucket)
{
    (void)bucket;
}
