#include "trust/revoked.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#include "base/bytes.h"

/* A node's line is shorter. */
#define NODE_LINE_BYTES 256u

/* The next word, and what is behind it. */
static struct slice word_take(struct slice *line)
{
    const uint8_t *space = memchr(line->data, ' ', line->size);
    size_t size = space == NULL ? line->size : (size_t)(space - line->data);
    struct slice word = slice_of(line->data, size);
    size += space != NULL;
    *line = slice_of(line->data + size, line->size - size);
    return word;
}

static bool number_read(struct slice word, uint64_t *out_number)
{
    uint64_t number = 0;
    for (size_t i = 0; i < word.size; i++) {
        if (word.data[i] < '0' || word.data[i] > '9' || number > UINT64_MAX / 10 - 1) {
            return false;
        }
        number = number * 10 + (uint64_t)(word.data[i] - '0');
    }
    *out_number = number;
    return word.size > 0;
}

/* TIME, or TIME:KEY. */
static bool extent_read(struct slice word, struct revocation *out_row)
{
    const uint8_t *colon = memchr(word.data, ':', word.size);
    size_t digits = colon == NULL ? word.size : (size_t)(colon - word.data);
    size_t got = 0;
    out_row->has_key = colon != NULL;
    if (out_row->has_key &&
        (sodium_hex2bin(out_row->key, sizeof out_row->key, (const char *)colon + 1,
                        word.size - digits - 1, NULL, &got, NULL) != 0 ||
         got != sizeof out_row->key)) {
        return false;
    }
    return number_read(slice_of(word.data, digits), &out_row->before_ms);
}

/* A name may have spaces: the time is the last word. */
static bool line_read(struct slice line, struct revocation *out_row)
{
    struct slice kind = word_take(&line);
    size_t end = line.size;
    while (end > 0 && line.data[end - 1] != ' ') {
        end--;
    }
    out_row->kind = certificate_kind_find(kind);
    /* Of an issuer's key, what it has signed does not tell. */
    if (out_row->kind == CERTIFICATE_NONE || end < 2 ||
        !extent_read(slice_of(line.data + end, line.size - end), out_row) ||
        (out_row->kind == CERTIFICATE_ISSUER && out_row->has_key)) {
        return false;
    }
    out_row->subject = certificate_subject(out_row->kind, slice_of(line.data, end - 1));
    return true;
}

static uint32_t lines_count(struct slice text)
{
    uint32_t count = 0;
    for (size_t i = 0; i < text.size; i++) {
        count += text.data[i] == '\n' || i + 1 == text.size;
    }
    return count;
}

static struct slice line_take(struct slice *text)
{
    const uint8_t *end = memchr(text->data, '\n', text->size);
    size_t size = end == NULL ? text->size : (size_t)(end - text->data);
    struct slice line = slice_of(text->data, size);
    size += end != NULL;
    *text = slice_of(text->data + size, text->size - size);
    return line;
}

enum columba_error revoked_parse(struct slice text, struct revoked *revoked, char *out_problem)
{
    struct revocation row;
    struct slice left = text;
    if (lines_count(text) > REVOKED_MAX) {
        snprintf(out_problem, REVOKED_PROBLEM_BYTES, "more than %u lines", REVOKED_MAX);
        return ERR_INVALID;
    }
    for (unsigned number = 1; left.size > 0; number++) {
        struct slice line = line_take(&left);
        if (line.size > 0 && line.data[0] != '#' && !line_read(line, &row)) {
            snprintf(out_problem, REVOKED_PROBLEM_BYTES, "line %u is not KIND NAME TIME", number);
            return ERR_INVALID;
        }
    }
    revoked->count = 0;
    while (text.size > 0) {
        struct slice line = line_take(&text);
        if (line.size > 0 && line.data[0] != '#' && line_read(line, &row)) {
            revoked->rows[revoked->count++] = row;
        }
    }
    return COLUMBA_OK;
}

static bool has(const struct revoked *revoked, const struct certificate *certificate)
{
    for (uint32_t i = 0; i < revoked->count; i++) {
        const struct revocation *row = &revoked->rows[i];
        if (row->kind == certificate->kind && certificate->issued_ms < row->before_ms &&
            id_equal(&row->subject, &certificate->subject) &&
            (!row->has_key || memcmp(row->key, certificate->key, sizeof row->key) == 0)) {
            return true;
        }
    }
    return false;
}

bool revoked_includes(const struct revoked *revoked, const struct certificate *certificate)
{
    const struct certificate issuer = {.kind = CERTIFICATE_ISSUER,
                                       .subject = certificate->issuer,
                                       .issued_ms = certificate->issuer_issued_ms};
    return has(revoked, certificate) || (certificate->is_issued && has(revoked, &issuer));
}

/* ---- nodes, for clients ---- */

static uint64_t before_ms_of(const uint8_t *row)
{
    return bytes_get_u64_be(row + ID_BYTES);
}

/* The subject's own row, or else a new one, or else the oldest. */
static uint8_t *row_for(struct revoked_nodes *nodes, const uint8_t *subject)
{
    uint8_t *oldest = nodes->rows[0];
    for (uint32_t i = 0; i < nodes->count; i++) {
        if (memcmp(nodes->rows[i], subject, ID_BYTES) == 0) {
            return nodes->rows[i];
        }
        oldest = before_ms_of(nodes->rows[i]) < before_ms_of(oldest) ? nodes->rows[i] : oldest;
    }
    return nodes->count == REVOKED_NODES_MAX
               ? oldest
               : memset(nodes->rows[nodes->count++], 0, REVOKED_NODE_BYTES);
}

static void node_add(struct revoked_nodes *nodes, const uint8_t *subject, uint64_t before_ms)
{
    uint8_t *row = row_for(nodes, subject);
    if (before_ms > before_ms_of(row)) {
        memcpy(row, subject, ID_BYTES);
        bytes_put_u64_be(row + ID_BYTES, before_ms);
    }
}

/* `keys revoke` writes no key for a node. A line with one spares the node's other keys. */
static void revocation_add(struct revoked_nodes *nodes, const struct revocation *row)
{
    if (row->kind == CERTIFICATE_NODE && !row->has_key) {
        node_add(nodes, row->subject.bytes, row->before_ms);
    }
}

void revoked_nodes_of(const struct revoked *revoked, struct revoked_nodes *out_nodes)
{
    out_nodes->count = 0;
    for (uint32_t i = 0; i < revoked->count; i++) {
        revocation_add(out_nodes, &revoked->rows[i]);
    }
}

void revoked_nodes_merge(struct revoked_nodes *nodes, struct slice bytes)
{
    const size_t count = bytes.size / REVOKED_NODE_BYTES;
    for (size_t i = 0; i < count && i < REVOKED_NODES_MAX; i++) {
        const uint8_t *row = bytes.data + i * REVOKED_NODE_BYTES;
        node_add(nodes, row, before_ms_of(row));
    }
}

/* A line that fills the buffer is no node's. */
static void node_line_add(struct revoked_nodes *nodes, const char *text, size_t size)
{
    struct revocation row;
    if (size < NODE_LINE_BYTES && size > strlen("node ") &&
        memcmp(text, "node ", strlen("node ")) == 0 && line_read(slice_of(text, size), &row)) {
        revocation_add(nodes, &row);
    }
}

/* Without stdio, which the library lacks in browsers. */
enum columba_error revoked_nodes_load(struct revoked_nodes *nodes, const char *path)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT ? COLUMBA_OK : ERR_IO;
    }
    char chunk[4096];
    char line[NODE_LINE_BYTES];
    size_t size = 0;
    ssize_t count;
    while ((count = read(fd, chunk, sizeof chunk)) > 0) {
        for (ssize_t i = 0; i < count; i++) {
            if (chunk[i] == '\n') {
                node_line_add(nodes, line, size);
                size = 0;
            } else if (size < sizeof line) {
                line[size++] = chunk[i];
            }
        }
    }
    node_line_add(nodes, line, size);
    const int failure = errno;
    (void)close(fd);
    errno = failure;
    return count == 0 ? COLUMBA_OK : ERR_IO;
}

bool revoked_nodes_include(const struct revoked_nodes *nodes, const struct certificate *certificate)
{
    for (uint32_t i = 0; i < nodes->count && certificate->kind == CERTIFICATE_NODE; i++) {
        if (memcmp(nodes->rows[i], certificate->subject.bytes, ID_BYTES) == 0 &&
            certificate->issued_ms < before_ms_of(nodes->rows[i])) {
            return true;
        }
    }
    return false;
}
