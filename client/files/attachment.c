#include "client/files/attachment.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "client/runtime/library.h"
#include "client/runtime/path.h"

#define SCHEME "columba-file:"
#define QUOTED_MAX_BYTES 80
#define EXTENSION_MAX_BYTES 16U
/* The limit of Windows and macOS, which do not count bytes. */
#define NAME_MAX_CHARACTERS 255U

/* ---- names ---- */

static bool is_continuation(char byte)
{
    return ((unsigned char)byte & 0xc0) == 0x80;
}

/* How much of a text an error quotes, in whole characters. */
static int quoted_bytes(const char *text)
{
    size_t size = strnlen(text, QUOTED_MAX_BYTES);
    while (size > 0 && is_continuation(text[size])) {
        size--;
    }
    return (int)size;
}

static size_t characters_count(const char *text)
{
    size_t count = 0;
    for (; *text != '\0'; text++) {
        count += !is_continuation(*text);
    }
    return count;
}

void attachment_name_fit(const char *name, char out[COLUMBA_ATTACHMENT_NAME_MAX_BYTES + 1])
{
    const char *dot = strrchr(name, '.');
    const char *extension = dot != NULL && strlen(dot) <= EXTENSION_MAX_BYTES ? dot : "";
    const size_t total = strnlen(name, COLUMBA_ATTACHMENT_NAME_MAX_BYTES);
    COLUMBA_ASSERT(total >= strlen(extension));
    size_t stem = total - strlen(extension);
    while (stem > 0 && is_continuation(name[stem])) {
        stem--;
    }
    snprintf(out, total + 1, "%.*s%s", (int)stem, name, extension);
    for (char *at = out; *at != '\0'; at++) {
        if (*at == '\\' || (unsigned char)*at < ' ' || *at == 0x7f) {
            *at = '_';
        }
    }
}

static const char *file_name_problem(const char *name)
{
    size_t size = strlen(name);
    if (size == 0 || strcmp(name, ".") == 0 || strcmp(name, "..") == 0) {
        return "it is not a file name";
    }
    if (size > COLUMBA_ATTACHMENT_NAME_MAX_BYTES) {
        return "it is too long for a file name";
    }
    for (const char *at = name; *at != '\0'; at++) {
        if (*at == '/' || *at == '\\') {
            return "it contains a slash";
        }
        if ((unsigned char)*at < ' ' || *at == 0x7f) {
            return "it has control characters";
        }
    }
    return NULL;
}

/* Where the sender's name is taken: ".profile" is run unseen, and "-rf" is an option to `rm *`. */
static const char *given_name_problem(const char *name)
{
    const char *problem = file_name_problem(name);
    if (problem == NULL && path_name_is_reserved(name)) {
        return "this system does not allow it as a file name";
    }
    return problem == NULL && (name[0] == '.' || name[0] == '-')
               ? "it would be a hidden file, or be mistaken for an option"
               : problem;
}

/* ---- the URL ---- */

static const char *const places[] = {[COLUMBA_ATTACHMENT_NODES] = "nodes/",
                                     [COLUMBA_ATTACHMENT_DIRECTORY] = "directory/",
                                     [COLUMBA_ATTACHMENT_ENDPOINT] = "endpoint/"};

/* These stand as they are, all else as %XX: people copy a URL into a shell. */
static bool is_plain(char sign)
{
    return (sign >= 'a' && sign <= 'z') || (sign >= 'A' && sign <= 'Z') ||
           (sign >= '0' && sign <= '9') || sign == '-' || sign == '_' || sign == '.' || sign == '~';
}

struct url {
    char *text;
    size_t size; /* over the limit: it did not fit */
};

__attribute__((format(printf, 2, 3))) static void put(struct url *out, const char *format, ...)
{
    if (out->size > COLUMBA_MEDIA_URL_MAX_BYTES) {
        return;
    }
    va_list arguments;
    va_start(arguments, format);
    out->size += (size_t)vsnprintf(out->text + out->size,
                                   COLUMBA_MEDIA_URL_MAX_BYTES + 1 - out->size, format, arguments);
    va_end(arguments);
}

static void put_text(struct url *out, const char *text)
{
    for (; *text != '\0'; text++) {
        put(out, is_plain(*text) ? "%c" : "%%%02X", (unsigned char)*text);
    }
}

static void put_hex(struct url *out, const uint8_t *bytes, size_t size)
{
    char digits[2 * COLUMBA_MEDIA_HASH_BYTES + 1]; /* no id or key is longer */
    put(out, "%s", sodium_bin2hex(digits, sizeof(digits), bytes, size));
    sodium_memzero(digits, sizeof(digits));
}

bool attachment_write(const struct attachment *attachment,
                      char out_url[COLUMBA_MEDIA_URL_MAX_BYTES + 1])
{
    const struct columba_attachment *about = &attachment->about;
    struct url *out = &(struct url){.text = out_url};
    put(out, SCHEME "%s", places[about->place]);
    put_hex(out, attachment->id.bytes, ID_BYTES);
    put(out, "?key=");
    put_hex(out, attachment->key, sizeof(attachment->key));
    put(out, "&hash=");
    put_hex(out, about->hash, sizeof(about->hash));
    put(out, "&bytes=%" PRIu64 "&owner=", about->bytes);
    put_text(out, attachment->owner);
    put(out, "&name=");
    put_text(out, about->name);
    put(out, "&type=");
    put_text(out, about->type);
    return out->size <= COLUMBA_MEDIA_URL_MAX_BYTES;
}

/* Takes what stands at the beginning of the rest. */
static bool take(const char **rest, const char *text)
{
    size_t size = strlen(text);
    bool is_there = strncmp(*rest, text, size) == 0;
    *rest += is_there ? size : 0;
    return is_there;
}

static bool take_place(const char **rest, enum columba_attachment_place *out)
{
    for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
        if (take(rest, places[i])) {
            *out = (enum columba_attachment_place)i;
            return true;
        }
    }
    return false;
}

/* sodium_hex2bin stops at the first byte that is no digit, so it never passes the text's end. */
static bool take_hex(const char **rest, uint8_t *out, size_t size)
{
    const bool is_taken = sodium_hex2bin(out, size, *rest, 2 * size, NULL, NULL, NULL) == 0;
    *rest += is_taken ? 2 * size : 0;
    return is_taken;
}

/* Up to the next part. */
static bool take_text(const char **rest, char *out, size_t room)
{
    size_t size = 0;
    while (is_plain(**rest) || **rest == '%') {
        uint8_t byte = (uint8_t) * *rest;
        *rest += 1;
        if ((byte == '%' && (!take_hex(rest, &byte, 1) || byte == 0)) || size + 1 == room) {
            return false;
        }
        out[size++] = (char)byte;
    }
    out[size] = '\0';
    return true;
}

static bool take_number(const char **rest, uint64_t *out)
{
    uint64_t number = 0;
    const char *begin = *rest;
    while (**rest >= '0' && **rest <= '9' && *rest - begin < 18) {
        number = number * 10 + (uint64_t)(**rest - '0');
        *rest += 1;
    }
    *out = number;
    return *rest > begin;
}

const char *attachment_read(const char *url, struct attachment *out)
{
    const char *rest = url;
    struct columba_attachment *about = &out->about;
    *out = (struct attachment){.owner = ""};
    if (!take(&rest, SCHEME)) {
        return "it is not an encrypted attachment (" SCHEME "…)";
    }
    bool is_whole = take_place(&rest, &about->place) && take_hex(&rest, out->id.bytes, ID_BYTES) &&
                    take(&rest, "?key=") && take_hex(&rest, out->key, sizeof(out->key)) &&
                    take(&rest, "&hash=") && take_hex(&rest, about->hash, sizeof(about->hash)) &&
                    take(&rest, "&bytes=") && take_number(&rest, &about->bytes) &&
                    take(&rest, "&owner=") && take_text(&rest, out->owner, sizeof(out->owner)) &&
                    take(&rest, "&name=") && take_text(&rest, about->name, sizeof(about->name)) &&
                    take(&rest, "&type=") && take_text(&rest, about->type, sizeof(about->type)) &&
                    *rest == '\0';
    if (!is_whole || out->owner[0] == '\0') {
        return "its description of the file is incomplete";
    }
    if (about->place == COLUMBA_ATTACHMENT_NODES && about->bytes > COLUMBA_ATTACHMENT_MAX_BYTES) {
        return "its stated size is more than the nodes accept";
    }
    return NULL;
}

enum columba_error_code columba_attachment_of(const char *media_url,
                                              struct columba_attachment *out_attachment)
{
    struct attachment attachment;
    if (media_url == NULL || attachment_read(media_url, &attachment) != NULL) {
        return COLUMBA_ERROR_INVALID;
    }
    *out_attachment = attachment.about;
    return COLUMBA_ERROR_OK;
}

/* ---- calls ---- */

static const char *place_problem(const struct attachment *attachment,
                                 const struct columba_secure_download *save)
{
    enum columba_attachment_place place = attachment->about.place;
    if (place == COLUMBA_ATTACHMENT_DIRECTORY) {
        return save->directory == NULL ? "the file is stored in a directory: give that directory"
                                       : NULL;
    }
    if (place == COLUMBA_ATTACHMENT_NODES) {
        return save->directory != NULL ? "the file is stored on the nodes, not in a directory"
                                       : NULL;
    }
    return save->endpoint.url == NULL || save->directory != NULL
               ? "the file is stored at an endpoint: give that endpoint, and no directory"
               : NULL;
}

bool attachment_to_send(struct columba_future *future, const struct columba_secure_upload *attach,
                        const char *owner, struct attachment *out)
{
    const char *name = attach->name != NULL ? attach->name : path_last(attach->path);
    const char *type = attach->type != NULL ? attach->type : "application/octet-stream";
    char fitted[COLUMBA_ATTACHMENT_NAME_MAX_BYTES + 1];
    attachment_name_fit(name, fitted);
    const bool is_file_name =
        characters_count(name) <= NAME_MAX_CHARACTERS && strchr(name, '/') == NULL;
    const char *problem = file_name_problem(is_file_name ? fitted : name);
    if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "the name '%.*s': %s", quoted_bytes(name), name,
                      problem);
        return false;
    }
    if (strlen(type) >= sizeof(out->about.type)) {
        future_refuse(future, ERR_INVALID, "the type '%.*s…' is too long", quoted_bytes(type),
                      type);
        return false;
    }
    if (attach->directory != NULL && attach->endpoint.url != NULL) {
        future_refuse(future, ERR_INVALID, "a file goes to a directory or an endpoint, not both");
        return false;
    }
    out->about.place = attach->directory != NULL      ? COLUMBA_ATTACHMENT_DIRECTORY
                       : attach->endpoint.url != NULL ? COLUMBA_ATTACHMENT_ENDPOINT
                                                      : COLUMBA_ATTACHMENT_NODES;
    snprintf(out->about.name, sizeof(out->about.name), "%s", fitted);
    snprintf(out->about.type, sizeof(out->about.type), "%s", type);
    snprintf(out->owner, sizeof(out->owner), "%s", owner);
    return true;
}

bool attachment_to_save(struct columba_future *future, const struct columba_secure_download *save,
                        struct attachment *out)
{
    const char *problem = save->url == NULL ? "there is none" : attachment_read(save->url, out);
    if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "the message's file: %s", problem);
        return false;
    }
    problem = save->path == NULL ? given_name_problem(out->about.name) : NULL;
    if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "the file's name '%.*s': %s. Give a path to save it to",
                      quoted_bytes(out->about.name), out->about.name, problem);
        return false;
    }
    problem = place_problem(out, save);
    if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "%s", problem);
    }
    return problem == NULL;
}

/* By all that the message says, so that no sender has another file's part taken or written. */
void attachment_part_name(const char *url, const char *name, char out[PART_NAME_BYTES])
{
    uint8_t hash[ID_BYTES];
    char digits[2 * sizeof(hash) + 1];
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, sizeof(hash));
    crypto_generichash_update(&state, (const uint8_t *)url, strlen(url) + 1);
    crypto_generichash_update(&state, (const uint8_t *)name, strlen(name));
    crypto_generichash_final(&state, hash, sizeof(hash));
    sodium_bin2hex(digits, sizeof(digits), hash, sizeof(hash));
    snprintf(out, PART_NAME_BYTES, "columba-%s.part", digits);
}

/* ---- chunks ---- */

uint32_t attachment_chunks(uint64_t bytes)
{
    uint64_t chunks = bytes / CHUNK_BYTES + (bytes % CHUNK_BYTES > 0 || bytes == 0 ? 1 : 0);
    return chunks < UINT32_MAX ? (uint32_t)chunks : UINT32_MAX;
}

/* The state for reading is that for writing. */
void chunks_begin(struct chunks *chunks, const struct attachment *attachment)
{
    static const uint8_t header[crypto_secretstream_xchacha20poly1305_HEADERBYTES];
    int result =
        crypto_secretstream_xchacha20poly1305_init_pull(&chunks->state, header, attachment->key);
    COLUMBA_ASSERT(result == 0);
}

static uint8_t tag_of(bool is_last)
{
    return is_last ? crypto_secretstream_xchacha20poly1305_TAG_FINAL
                   : crypto_secretstream_xchacha20poly1305_TAG_MESSAGE;
}

void chunk_seal(struct chunks *chunks, struct slice plain, bool is_last, uint8_t *out)
{
    int result = crypto_secretstream_xchacha20poly1305_push(&chunks->state, out, NULL, plain.data,
                                                            plain.size, NULL, 0, tag_of(is_last));
    COLUMBA_ASSERT(result == 0 && plain.size <= CHUNK_BYTES);
}

bool chunk_open(struct chunks *chunks, struct slice sealed, bool is_last, uint8_t *out)
{
    uint8_t tag;
    return sealed.size >= crypto_secretstream_xchacha20poly1305_ABYTES &&
           sealed.size <= CHUNK_SEALED_BYTES &&
           crypto_secretstream_xchacha20poly1305_pull(&chunks->state, out, NULL, &tag, sealed.data,
                                                      sealed.size, NULL, 0) == 0 &&
           tag == tag_of(is_last);
}

void attachment_make_new(struct attachment *attachment)
{
    randombytes_buf(attachment->id.bytes, ID_BYTES);
    randombytes_buf(attachment->key, sizeof(attachment->key));
}
