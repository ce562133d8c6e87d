#include "tools/import/table/csv_reader.h"

#include <sodium.h>
#include <stdio.h>

#include "cli/csv_text.h"
#include "tools/import/chat_format.h"

enum csv_dialect csv_dialect_of_name(const char *name)
{
    static const char *const names[] = {"standard",      "dsbulk", "cqlsh", "cqlsh-old",
                                        "postgres-text", "mysql",  "plain", "columba"};
    enum csv_dialect dialect = CSV_STANDARD;
    while (dialect < CSV_DIALECT_COUNT && strcmp(names[dialect], name) != 0) {
        dialect++;
    }
    return dialect;
}

bool chat_csv_dialect_exists(const char *name)
{
    return csv_dialect_of_name(name) != CSV_DIALECT_COUNT;
}

static bool is_blank(const uint8_t *bytes, size_t size)
{
    return size == 1 ? bytes[0] == ' ' || bytes[0] == '\t' : bytes[0] == 0xc2 && bytes[1] == 0xa0;
}

struct slice csv_trim(struct slice field)
{
    for (size_t size = 1; size <= 2 && size <= field.size; size++) {
        const bool is_before = is_blank(field.data, size);
        if (is_before || is_blank(field.data + field.size - size, size)) {
            field = slice_of(field.data + (is_before ? size : 0), field.size - size);
            size = 0;
        }
    }
    return field;
}

void csv_reader_open(struct csv_reader *reader, const struct input_file *file,
                     struct csv_syntax syntax)
{
    reader->syntax = syntax;
    reader->line = 1;
    reader->begin = reader->end = 0;
    byte_source_open_file(&reader->source, file);
}

void csv_reader_close(struct csv_reader *reader)
{
    byte_source_close(&reader->source);
}

static int peek(struct csv_reader *reader)
{
    if (reader->begin == reader->end && !reader->source.problem[0]) {
        ssize_t got = byte_source_read(&reader->source, reader->input, sizeof(reader->input));
        reader->begin = 0;
        reader->end = got > 0 ? (size_t)got : 0;
    }
    return reader->begin < reader->end ? reader->input[reader->begin] : EOF;
}

static bool consume(struct csv_reader *reader, int byte)
{
    bool is_next = peek(reader) == byte;
    reader->begin += is_next;
    return is_next;
}

static void put(struct csv_reader *reader, int byte)
{
    if (reader->used < sizeof(reader->text)) {
        reader->text[reader->used++] = (uint8_t)byte;
    } else {
        reader->row.problem = "the row is longer than 2 MiB; a closing quote may be missing";
    }
}

static bool is_standard(enum csv_dialect dialect)
{
    return dialect == CSV_STANDARD || dialect == CSV_COLUMBA;
}

static bool has_quotes(const struct csv_syntax *syntax)
{
    return syntax->dialect == CSV_MYSQL
               ? syntax->separator != '\t'
               : syntax->dialect != CSV_POSTGRES_TEXT && syntax->dialect != CSV_PLAIN;
}

/* SELECT … INTO OUTFILE puts a backslash before the byte itself. */
static void mysql_escape_read(struct csv_reader *reader, bool is_quoted)
{
    const int byte = peek(reader);
    if (!is_quoted && consume(reader, 'N')) {
        return; /* null */
    }
    if (byte == reader->syntax.separator || (byte > 0 && strchr("\\\"\r\n0", byte))) {
        reader->begin++;
        reader->line += byte == '\n';
        put(reader, byte == '0' ? 0 : byte);
    } else if (consume(reader, 'n') || consume(reader, 't')) { /* from mysql --batch */
        put(reader, byte == 'n' ? '\n' : '\t');
    } else {
        put(reader, '\\');
    }
}

/* Removes the CSV writer's layer of escapes, after a backslash. */
static void escape_read(struct csv_reader *reader, bool is_quoted)
{
    enum csv_dialect dialect = reader->syntax.dialect;
    if (dialect == CSV_MYSQL) {
        mysql_escape_read(reader, is_quoted);
        return;
    }
    if (is_standard(dialect) || dialect == CSV_PLAIN || (dialect == CSV_DSBULK && !is_quoted)) {
        put(reader, '\\');
        return;
    }
    if (consume(reader, '\\')) {
        put(reader, '\\');
        if (dialect >= CSV_CQLSH_OLD) {
            put(reader, '\\');
        }
    } else if (dialect == CSV_POSTGRES_TEXT && consume(reader, reader->syntax.separator)) {
        put(reader, reader->syntax.separator);
    } else if (dialect != CSV_POSTGRES_TEXT && consume(reader, '"')) {
        put(reader, '"');
    } else {
        put(reader, '\\');
    }
}

static void quoted_read(struct csv_reader *reader)
{
    for (int byte; (byte = peek(reader)) != EOF;) {
        reader->begin++;
        if (byte == '"' && (!is_standard(reader->syntax.dialect) || !consume(reader, '"'))) {
            return;
        }
        reader->line += byte == '\n';
        if (byte == '\\') {
            escape_read(reader, true);
        } else {
            put(reader, byte);
        }
    }
    reader->row.problem = "a quote is not closed before the end of the file";
}

static void unquoted_read(struct csv_reader *reader)
{
    const struct csv_syntax *syntax = &reader->syntax;
    for (int byte; (byte = peek(reader)) != EOF && byte != syntax->separator && byte != '\n' &&
                   (byte != '\r' || syntax->dialect == CSV_MYSQL);) {
        reader->begin++;
        if (byte == '\r' && peek(reader) == '\n') {
            return;
        }
        if (byte == '\\') {
            escape_read(reader, false);
        } else {
            put(reader, byte);
        }
    }
}

/* Decodes \n, \xa0 and the like in place, in the field that starts at `begin`. */
static void field_unescape(struct csv_reader *reader, size_t begin)
{
    static const char letters[] = "\\nrtbfv";
    const bool is_postgres = reader->syntax.dialect == CSV_POSTGRES_TEXT;
    const uint8_t *at = memchr(reader->text + begin, '\\', reader->used - begin);
    const uint8_t *end = reader->text + reader->used;
    if (!at) {
        return;
    }
    for (reader->used = (size_t)(at - reader->text); at < end; at++) {
        int next = at[0] == '\\' && at + 1 < end ? at[1] : 0;
        const char *letter = memchr(letters, next, is_postgres ? 7 : 4);
        uint8_t code = 0;
        if (letter) {
            put(reader, "\\\n\r\t\b\f\v"[letter - letters]);
            at++;
        } else if (is_postgres && next == 'N' && reader->used == begin && at + 2 == end) {
            at++; /* null */
        } else if (!is_postgres && next == 'x' && end - at >= 4 &&
                   sodium_hex2bin(&code, 1, (const char *)at + 2, 2, NULL, NULL, NULL) == 0 &&
                   code <= 0xa0) {
            if (code >= 0x80) {
                put(reader, 0xc2); /* it is a code point, not a byte */
            }
            put(reader, code);
            at += 3;
        } else {
            put(reader, at[0]);
        }
    }
}

static struct slice field_read(struct csv_reader *reader)
{
    const size_t begin = reader->used;
    const bool is_padded =
        reader->row.count < CSV_FIELDS_MAX && reader->syntax.is_padded[reader->row.count];
    while (is_padded && reader->syntax.separator != ' ' && consume(reader, ' ')) {
    }
    const bool is_quoted = has_quotes(&reader->syntax) && consume(reader, '"');
    if (reader->row.count < CSV_FIELDS_MAX) {
        reader->row.is_quoted[reader->row.count] = is_quoted;
    }
    if (is_quoted) {
        quoted_read(reader);
        size_t end = reader->used;
        unquoted_read(reader);
        if (csv_trim(slice_of(reader->text + end, reader->used - end)).size > 0) {
            reader->row.problem = "text follows a closing quote; check --dialect";
        }
        reader->used = end;
    } else {
        unquoted_read(reader);
    }
    if (reader->syntax.dialect >= CSV_CQLSH && reader->syntax.dialect <= CSV_POSTGRES_TEXT) {
        field_unescape(reader, begin);
    } else if (reader->syntax.dialect == CSV_COLUMBA) {
        reader->used = begin + csv_text_decode(reader->text + begin, reader->used - begin);
    }
    const struct slice field = slice_of(reader->text + begin, reader->used - begin);
    return is_padded && !is_quoted ? csv_trim(field) : field;
}

static void row_read(struct csv_reader *reader)
{
    struct csv_row *row = &reader->row;
    row->count = reader->used = 0;
    row->problem = NULL;
    row->line = reader->line++;
    do {
        struct slice field = field_read(reader);
        if (row->count < CSV_FIELDS_MAX) {
            row->fields[row->count++] = field;
        } else if (field.size > 0) {
            row->problem = "the row has more than 256 fields";
        }
    } while (consume(reader, reader->syntax.separator));
    consume(reader, '\r');
    consume(reader, '\n');
}

bool csv_reader_next(struct csv_reader *reader)
{
    while (peek(reader) != EOF) {
        row_read(reader);
        if (reader->row.problem || csv_trim(slice_of(reader->text, reader->used)).size > 0) {
            return !reader->source.problem[0];
        }
    }
    return false;
}
