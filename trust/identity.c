#include "trust/identity.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/bytes.h"

/* ---- one line ---- */

enum line {
    LINE_CLUSTER,
    LINE_SIGNER,
    LINE_BEFORE,
    LINE_CERTIFICATE,
    LINE_ISSUER,
    LINE_AUTHORITY,
    LINE_KEY,
    LINE_GOSSIP,
    LINE_GOSSIPED,
    LINE_SIGNING,
    LINES,
};

static const char *const words[LINES] = {"cluster",   "signer", "before", "certificate", "issuer",
                                         "authority", "key",    "gossip", "gossiped",    "signing"};

/* As the file has it. */
struct identity_text {
    struct identity identity;
    uint8_t before[SIGNING_PUBLIC_BYTES + 8u]; /* the key, and the time */
};

/* Where a line's bytes go, and how many they are. */
static uint8_t *line_place(struct identity_text *text, enum line line, size_t *out_size)
{
    struct identity *identity = &text->identity;
    *out_size = NOISE_KEY_BYTES;
    switch (line) {
    case LINE_CLUSTER:
        return identity->cluster.name;
    case LINE_SIGNER:
        return identity->cluster.key;
    case LINE_BEFORE:
        *out_size = sizeof text->before;
        return text->before;
    case LINE_CERTIFICATE:
    case LINE_ISSUER:
    case LINE_AUTHORITY:
        *out_size = CERTIFICATE_BYTES;
        return identity->credentials + (line - LINE_CERTIFICATE) * CERTIFICATE_BYTES;
    case LINE_KEY:
        return identity->pair.secret;
    case LINE_GOSSIP:
        return identity->gossip;
    case LINE_GOSSIPED:
        return identity->gossiped;
    case LINE_SIGNING:
        *out_size = SIGNING_SECRET_BYTES;
        return identity->signing;
    case LINES:
        break;
    }
    COLUMBA_ASSERT(false);
    return NULL;
}

static enum columba_error fail(char *out_problem, unsigned number, const char *text)
{
    snprintf(out_problem, IDENTITY_PROBLEM_BYTES, "line %u: %s", number, text);
    return ERR_INVALID;
}

static bool word_find(struct slice word, enum line *out_line)
{
    for (unsigned i = 0; i < LINES; i++) {
        if (slice_equal(word, slice_of_text(words[i]))) {
            *out_line = (enum line)i;
            return true;
        }
    }
    return false;
}

static enum columba_error line_read(struct identity_text *read, struct slice text, unsigned number,
                                    unsigned *seen, char *out_problem)
{
    const uint8_t *space = memchr(text.data, ' ', text.size);
    size_t word_size = space == NULL ? text.size : (size_t)(space - text.data);
    enum line line;
    size_t size, got = 0;
    if (!word_find(slice_of(text.data, word_size), &line)) {
        return fail(out_problem, number,
                    "unknown line; an identity has: cluster, signer, before, certificate, issuer, "
                    "authority, key, gossip, gossiped, signing");
    }
    if ((*seen & 1u << line) != 0) {
        return fail(out_problem, number, "duplicate entry");
    }
    *seen |= 1u << line;
    uint8_t *place = line_place(read, line, &size);
    if (sodium_hex2bin(place, size, (const char *)text.data + word_size, text.size - word_size,
                       " \t\r", &got, NULL) != 0 ||
        got != size) {
        return fail(out_problem, number, "too few or too many hexadecimal digits");
    }
    return COLUMBA_OK;
}

/* ---- all of them ---- */

static bool has(unsigned seen, enum line line)
{
    return (seen & 1u << line) != 0;
}

static const char *lines_problem(unsigned seen, bool needs_key)
{
    if (!has(seen, LINE_CLUSTER)) {
        return "the line `cluster` is missing: is this a Columba identity file?";
    }
    if (has(seen, LINE_BEFORE) && !has(seen, LINE_SIGNER)) {
        return "a previous key (`before`), but no signer";
    }
    if (has(seen, LINE_BEFORE) && has(seen, LINE_GOSSIP) && !has(seen, LINE_GOSSIPED)) {
        return "a previous key (`before`), but no gossip key for it (`gossiped`)";
    }
    if (has(seen, LINE_ISSUER) && !has(seen, LINE_CERTIFICATE)) {
        return "an issuer, but no certificate";
    }
    if (has(seen, LINE_AUTHORITY) && !has(seen, LINE_ISSUER)) {
        return "an authority, but no issuer";
    }
    if (has(seen, LINE_KEY) && !has(seen, LINE_CERTIFICATE)) {
        return "a key, but no certificate";
    }
    if (needs_key && has(seen, LINE_CERTIFICATE) && !has(seen, LINE_KEY) &&
        !has(seen, LINE_SIGNING)) {
        return "a certificate, but no private key";
    }
    return NULL;
}

static void authority_finish(struct identity_text *read, unsigned seen)
{
    struct authority *cluster = &read->identity.cluster;
    if (!has(seen, LINE_SIGNER)) {
        memcpy(cluster->key, cluster->name, sizeof cluster->key);
    }
    cluster->before_until_ms = bytes_get_u64_be(read->before + sizeof cluster->before);
    if (cluster->before_until_ms != 0) {
        memcpy(cluster->before, read->before, sizeof cluster->before);
    }
}

static enum columba_error identity_finish(struct identity_text *read, unsigned seen, bool needs_key,
                                          char *out_problem)
{
    struct identity *identity = &read->identity;
    const char *problem = lines_problem(seen, needs_key);
    if (problem != NULL) {
        snprintf(out_problem, IDENTITY_PROBLEM_BYTES, "%s", problem);
        return ERR_INVALID;
    }
    authority_finish(read, seen);
    for (enum line line = LINE_CERTIFICATE; line <= LINE_AUTHORITY; line++) {
        identity->credentials_bytes += has(seen, line) ? CERTIFICATE_BYTES : 0;
    }
    identity->has_key = has(seen, LINE_KEY);
    identity->has_gossip = has(seen, LINE_GOSSIP);
    identity->has_signing = has(seen, LINE_SIGNING);
    if (!identity->has_key) {
        return COLUMBA_OK;
    }
    crypto_scalarmult_base(identity->pair.public, identity->pair.secret);
    if (memcmp(identity->pair.public, identity->credentials + CERTIFICATE_KEY_AT,
               sizeof identity->pair.public) != 0) {
        snprintf(out_problem, IDENTITY_PROBLEM_BYTES, "the certificate is for another key");
        return ERR_INVALID;
    }
    return COLUMBA_OK;
}

static enum columba_error text_parse(struct slice text, bool needs_key,
                                     struct identity *out_identity, char *out_problem)
{
    struct identity_text read = {0};
    unsigned seen = 0;
    enum columba_error error = COLUMBA_OK;
    for (unsigned number = 1; error == COLUMBA_OK && text.size > 0; number++) {
        const uint8_t *end = memchr(text.data, '\n', text.size);
        size_t size = end == NULL ? text.size : (size_t)(end - text.data);
        if (size > 0 && text.data[0] != '#') {
            error = line_read(&read, slice_of(text.data, size), number, &seen, out_problem);
        }
        size += end != NULL;
        text = slice_of(text.data + size, text.size - size);
    }
    if (error == COLUMBA_OK) {
        error = identity_finish(&read, seen, needs_key, out_problem);
    }
    if (error == COLUMBA_OK) {
        *out_identity = read.identity;
    }
    sodium_memzero(&read, sizeof read);
    return error;
}

enum columba_error identity_parse(struct slice text, struct identity *out_identity,
                                  char *out_problem)
{
    return text_parse(text, true, out_identity, out_problem);
}

static ssize_t file_read(const char *path, uint8_t *buffer, size_t size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return -1;
    }
    ssize_t got = read(fd, buffer, size);
    int failed = errno;
    close(fd);
    errno = failed;
    return got;
}

static enum columba_error file_parse(const char *path, bool needs_key,
                                     struct identity *out_identity, char *out_problem)
{
    uint8_t text[IDENTITY_FILE_MAX_BYTES];
    char problem[IDENTITY_PROBLEM_BYTES];
    ssize_t size = file_read(path, text, sizeof text);
    if (size < 0) {
        snprintf(out_problem, IDENTITY_PROBLEM_BYTES, "%s: %s", path, strerror(errno));
        return ERR_IO;
    }
    enum columba_error error =
        text_parse(slice_of(text, (size_t)size), needs_key, out_identity, problem);
    if (error != COLUMBA_OK) {
        snprintf(out_problem, IDENTITY_PROBLEM_BYTES, "%.200s: %.300s", path, problem);
    }
    sodium_memzero(text, sizeof text);
    return error;
}

enum columba_error identity_load(const char *path, struct identity *out_identity, char *out_problem)
{
    return file_parse(path, true, out_identity, out_problem);
}

enum columba_error identity_load_certified(const char *path, struct identity *out_identity,
                                           char *out_problem)
{
    return file_parse(path, false, out_identity, out_problem);
}

static size_t line_format(char *out, size_t room, const char *word, const uint8_t *bytes,
                          size_t size)
{
    size_t used = (size_t)snprintf(out, room, "%s ", word);
    COLUMBA_ASSERT(used + 2 * size + 2 <= room);
    sodium_bin2hex(out + used, room - used, bytes, size);
    used += 2 * size;
    out[used] = '\n';
    out[used + 1] = '\0';
    return used + 1;
}

static bool is_set(const uint8_t *key)
{
    return !sodium_is_zero(key, NOISE_KEY_BYTES);
}

void identity_format(const struct identity *identity, const char *comment, char *out_text)
{
    const struct authority *cluster = &identity->cluster;
    const bool given[LINES] = {
        [LINE_CLUSTER] = true,
        [LINE_SIGNER] = memcmp(cluster->key, cluster->name, sizeof cluster->key) != 0 ||
                        cluster->before_until_ms != 0,
        [LINE_BEFORE] = cluster->before_until_ms != 0,
        [LINE_CERTIFICATE] = identity->credentials_bytes > 0,
        [LINE_ISSUER] = identity->credentials_bytes > CERTIFICATE_BYTES,
        [LINE_AUTHORITY] = identity->credentials_bytes > 2 * CERTIFICATE_BYTES,
        [LINE_KEY] = identity->has_key,
        [LINE_GOSSIP] = identity->has_gossip,
        [LINE_GOSSIPED] = is_set(identity->gossiped),
        [LINE_SIGNING] = identity->has_signing,
    };
    struct identity_text copy = {.identity = *identity};
    memcpy(copy.before, cluster->before, sizeof cluster->before);
    bytes_put_u64_be(copy.before + sizeof cluster->before, cluster->before_until_ms);
    size_t used = (size_t)snprintf(out_text, IDENTITY_FILE_MAX_BYTES, "# %.1000s\n", comment);
    for (unsigned i = 0; i < LINES; i++) {
        size_t size;
        const uint8_t *place = line_place(&copy, (enum line)i, &size);
        if (given[i]) {
            used +=
                line_format(out_text + used, IDENTITY_FILE_MAX_BYTES - used, words[i], place, size);
        }
    }
    sodium_memzero(&copy, sizeof copy);
}

void identity_wipe(struct identity *identity)
{
    sodium_memzero(identity, sizeof *identity);
}
