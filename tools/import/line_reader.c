#include "tools/import/line_reader.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* getdelim has no limit of its own, so the stream fails once a line has grown beyond this. */
#define LINE_BUFFERED_MAX_BYTES (16U << 20)

static ssize_t text_read(void *cookie, char *out_text, size_t size)
{
    struct line_reader *reader = cookie;
    if (reader->line_bytes > LINE_BUFFERED_MAX_BYTES) {
        snprintf(reader->source.problem, sizeof(reader->source.problem),
                 "line %" PRIu64 " is longer than 16 MiB: remove it, or check --format",
                 reader->number + 1);
        return -1;
    }
    const ssize_t got = byte_source_read(&reader->source, out_text, size);
    if (got > 0 && !reader->terminator) {
        const bool has_only_returns =
            !memchr(out_text, '\n', (size_t)got) && memchr(out_text, '\r', (size_t)got - 1);
        reader->terminator = has_only_returns ? '\r' : '\n';
    }
    reader->line_bytes += got > 0 ? (size_t)got : 0;
    return got;
}

int line_reader_open(struct line_reader *reader, const char *path)
{
    return line_reader_open_file(reader, &(struct input_file){.path = path});
}

int line_reader_open_file(struct line_reader *reader, const struct input_file *file)
{
    *reader = (struct line_reader){0};
    if (!byte_source_open_file(&reader->source, file)) {
        return -1;
    }
    reader->text = fopencookie(reader, "r", (cookie_io_functions_t){.read = text_read});
    if (!reader->text) {
        snprintf(reader->source.problem, sizeof(reader->source.problem), "out of memory");
        return -1;
    }
    ungetc(getc(reader->text), reader->text); /* sets the terminator */
    return 0;
}

void line_reader_close(struct line_reader *reader)
{
    if (reader->text) {
        fclose(reader->text);
    }
    free(reader->line);
    reader->text = NULL;
    reader->line = NULL;
    byte_source_close(&reader->source);
}

enum line_result line_reader_next(struct line_reader *reader, char **out_line,
                                  size_t *out_line_bytes)
{
    reader->line_bytes = 0;
    const ssize_t got =
        getdelim(&reader->line, &reader->capacity, reader->terminator, reader->text);
    if (got < 0 && !ferror(reader->text) && feof(reader->text)) {
        return LINE_END;
    }
    if (got < 0 && !reader->source.problem[0]) {
        snprintf(reader->source.problem, sizeof(reader->source.problem), "out of memory");
    }
    if (reader->source.problem[0]) {
        return LINE_FAILED;
    }
    const size_t size = (size_t)got - (reader->line[got - 1] == reader->terminator);
    reader->number++;
    if (size >= LINE_MAX_BYTES) {
        return LINE_TOO_LONG;
    }
    reader->line[size] = '\0';
    *out_line = reader->line;
    *out_line_bytes = size;
    return LINE_OK;
}
