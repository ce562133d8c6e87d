/* What a sender may write as the URL of a message's file. */
#include <string.h>

#include "base/assert.h"
#include "client/files/attachment.h"
#include "proto/file_rows.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1] = "";
    struct attachment read, again;
    if (size == 0 || size >= sizeof(url)) {
        return 0;
    }
    memcpy(url, data, size);
    struct file_address address;
    struct file_address declared;
    char declaration[sizeof(url)];
    const bool has_rows = file_address_read(slice_of_text(url), &address);
    if (file_declaration_make(slice_of_text(url), declaration)) {
        COLUMBA_ASSERT(file_is_declaration(slice_of_text(declaration)));
        COLUMBA_ASSERT(file_address_read(slice_of_text(declaration), &declared));
        COLUMBA_ASSERT(memcmp(&declared.key, &address.key, sizeof(address.key)) == 0);
    }
    /* Whatever a reader can open, a sweep must see. */
    if (attachment_read(url, &read) == NULL && read.about.place != COLUMBA_ATTACHMENT_DIRECTORY) {
        COLUMBA_ASSERT(has_rows && id_equal(&address.key.file, &read.id));
        COLUMBA_ASSERT(strcmp(address.owner, read.owner) == 0 && address.bytes == read.about.bytes);
    }
    if (attachment_read(url, &read) == NULL && attachment_write(&read, url)) {
        COLUMBA_ASSERT(attachment_read(url, &again) == NULL);
        COLUMBA_ASSERT(again.about.place == read.about.place && id_equal(&again.id, &read.id));
        COLUMBA_ASSERT(strcmp(again.about.name, read.about.name) == 0);
    }
    return 0;
}
