/* The input as a Content-Type, and as a form. A form must read the same in pieces of any size. */
#include <sodium.h>
#include <stdlib.h>

#include "base/assert.h"
#include "gateway/http/form.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void part_hash(crypto_generichash_state *hash, const struct form_part *part)
{
    const char *const texts[] = {part->field, part->filename, part->type, part->encoding};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        const char *text = texts[i] != NULL ? texts[i] : "\n";
        COLUMBA_ASSERT(texts[i] == NULL || strpbrk(text, "\r\n") == NULL);
        crypto_generichash_update(hash, (const uint8_t *)text, strlen(text) + 1);
    }
}

static void form_hash(struct slice body, size_t piece_bytes, uint8_t *out_digest)
{
    struct form form;
    crypto_generichash_state hash;
    enum form_event event = FORM_NOTHING;
    const bool has_boundary = form_init(&form, "multipart/form-data; boundary=bb");
    COLUMBA_ASSERT(has_boundary);
    crypto_generichash_init(&hash, NULL, 0, crypto_generichash_BYTES);
    for (size_t at = 0; at < body.size && event != FORM_MALFORMED; at += piece_bytes) {
        const size_t left = body.size - at;
        struct slice piece = slice_of(body.data + at, left < piece_bytes ? left : piece_bytes);
        while (piece.size > 0 && event != FORM_MALFORMED) {
            struct slice content;
            event = form_next(&form, &piece, &content);
            if (event == FORM_PART) {
                part_hash(&hash, &form.part);
            } else if (event == FORM_CONTENT) {
                crypto_generichash_update(&hash, content.data, content.size);
            }
        }
    }
    const uint8_t ending[] = {event == FORM_MALFORMED, form.stage == FORM_ENDED};
    crypto_generichash_update(&hash, ending, sizeof(ending));
    crypto_generichash_final(&hash, out_digest, crypto_generichash_BYTES);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t whole[crypto_generichash_BYTES];
    uint8_t in_pieces[crypto_generichash_BYTES];
    form_hash(slice_of(data, size), size, whole);
    form_hash(slice_of(data, size), 1 + size % 7, in_pieces);
    COLUMBA_ASSERT(memcmp(whole, in_pieces, sizeof(whole)) == 0);

    struct form form;
    char *type = strndup((const char *)data, size);
    COLUMBA_ASSERT(type != NULL);
    if (form_init(&form, type)) {
        COLUMBA_ASSERT(strrchr(form.delimiter, '\r') == form.delimiter);
    }
    free(type);
    return 0;
}
