/* What a sender may write as the URL of a message's file. */
#include <string.h>

#include "base/assert.h"
#include "client/secure/attachments/attachment.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1] = "";
    struct attachment read, again;
    if (size == 0 || size >= sizeof(url)) {
        return 0;
    }
    memcpy(url, data, size);
    if (attachment_read(url, &read) == NULL && attachment_write(&read, url)) {
        COLUMBA_ASSERT(attachment_read(url, &again) == NULL);
        COLUMBA_ASSERT(again.about.place == read.about.place && id_equal(&again.id, &read.id));
        COLUMBA_ASSERT(strcmp(again.about.name, read.about.name) == 0);
    }
    return 0;
}
