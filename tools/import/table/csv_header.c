#include "tools/import/table/csv_header.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <unicase.h>
#include <unictype.h>

#include "base/assert.h"
#include "base/utf8.h"
#include "tools/import/input.h"

/* A spreadsheet can have a title and notes above its header. */
constexpr size_t HEADER_ROWS_MAX = 20;

/* The next letter or digit, in lower case; 0 at the end. */
static uint32_t letter_next(struct slice *text)
{
    while (text->size > 0) {
        uint32_t letter = text->data[0];
        const size_t size = letter < 0x80 ? 1 : utf8_character(*text, &letter);
        *text = slice_of(text->data + size + (size == 0), text->size - size - (size == 0));
        if (letter < 0x80
                ? isalnum((int)letter) != 0
                : !uc_is_general_category_withtable(
                      letter, UC_CATEGORY_MASK_P | UC_CATEGORY_MASK_Z | UC_CATEGORY_MASK_Cf)) {
            return letter < 0x80 ? (uint32_t)tolower((int)letter) : uc_tolower(letter);
        }
    }
    return 0;
}

/* Names without a letter, such as "#" and "%", differ in their punctuation. */
static bool names_equal(struct slice a, struct slice b)
{
    const bool is_same = a.size > 0 && slice_equal(a, b);
    bool has_letter = false;
    for (uint32_t letter; (letter = letter_next(&a)) == letter_next(&b); has_letter = true) {
        if (letter == 0) {
            return has_letter || is_same;
        }
    }
    return false;
}

bool csv_name_is(struct slice text, const char *names)
{
    for (size_t size; (size = strcspn(names, " ")) > 0; names += size + (names[size] == ' ')) {
        if (names_equal(text, slice_of(names, size))) {
            return true;
        }
    }
    return false;
}

size_t csv_field_named(const struct csv_layout *layout, struct slice name)
{
    size_t field = 0;
    while (field < layout->count && !csv_name_is(name, layout->fields[field].name) &&
           !csv_name_is(name, layout->fields[field].synonyms)) {
        field++;
    }
    return field;
}

void csv_names_split(const char *line, const char *separators, struct csv_row *out_names)
{
    out_names->count = 0;
    do {
        const size_t size = strcspn(line, separators);
        out_names->fields[out_names->count++] = csv_trim(slice_of(line, size));
        line += size;
    } while (*line++ && out_names->count < CSV_FIELDS_MAX);
}

void csv_names_list(const struct csv_row *names, char out_list[CSV_NAMES_BYTES])
{
    size_t used = 0;
    out_list[0] = '\0';
    for (size_t i = 0; i < names->count; i++) {
        struct slice name = csv_trim(names->fields[i]);
        const bool fits = used + name.size + sizeof(", , ...") <= CSV_NAMES_BYTES;
        name = fits ? name : slice_of_text("...");
        used += (size_t)snprintf(out_list + used, CSV_NAMES_BYTES - used, "%s%.*s", i ? ", " : "",
                                 (int)name.size, (const char *)name.data);
        if (!fits) {
            return;
        }
    }
}

const char *csv_mapping_of(const struct csv_layout *layout, char *const *mappings, size_t field)
{
    for (; mappings && *mappings; mappings++) {
        if (csv_field_named(layout, slice_of(*mappings, strcspn(*mappings, "="))) == field) {
            return strchr(*mappings, '=') + 1;
        }
    }
    return NULL;
}

enum match : uint8_t { NO_MATCH, BY_SYNONYM, BY_LETTERS, BY_NAME };

/* --column overrides the names, both of its field and of its column. */
static enum match column_match(const struct csv_layout *layout, char *const *mappings,
                               struct slice name, size_t field)
{
    const char *mapped = csv_mapping_of(layout, mappings, field);
    const struct slice wanted = slice_of_text(mapped ? mapped : layout->fields[field].name);
    if (names_equal(name, wanted)) {
        return slice_equal(name, wanted) ? BY_NAME : BY_LETTERS;
    }
    for (; mappings && *mappings; mappings++) {
        if (mapped || names_equal(name, slice_of_text(strchr(*mappings, '=') + 1))) {
            return NO_MATCH;
        }
    }
    return csv_name_is(name, layout->fields[field].synonyms) ? BY_SYNONYM : NO_MATCH;
}

bool csv_names_have(const struct csv_layout *layout, char *const *mappings,
                    const struct csv_row *names, size_t field)
{
    bool is_there = false;
    for (size_t i = 0; i < names->count && !is_there; i++) {
        is_there = column_match(layout, mappings, names->fields[i], field) != NO_MATCH;
    }
    return is_there;
}

size_t csv_names_known(const struct csv_layout *layout, char *const *mappings,
                       const struct csv_row *names)
{
    size_t count = 0;
    for (size_t field = 0; field < layout->count; field++) {
        count += csv_names_have(layout, mappings, names, field);
    }
    return count;
}

void csv_names_missing(const struct csv_layout *layout, const struct chat_log_options *options,
                       const struct csv_row *names, char out_list[CSV_NAMES_BYTES])
{
    out_list[0] = '\0';
    for (size_t i = 0; i < layout->count; i++) {
        const struct csv_field *field = &layout->fields[i];
        const size_t other = field->substitute ? (size_t)(field->substitute - layout->fields) : i;
        const size_t used = strlen(out_list);
        if (field->is_required && !(field->has_option && options->conversation) &&
            !csv_names_have(layout, options->csv.columns, names, i) &&
            !csv_names_have(layout, options->csv.columns, names, other)) {
            snprintf(out_list + used, CSV_NAMES_BYTES - used,
                     layout->advice ? " %s%s" : " --column %s=NAME%s", field->name,
                     field->has_option ? " (or --conversation)" : "");
        }
    }
}

static bool field_map(struct csv_table *table, size_t field)
{
    const struct csv_layout *layout = table->layout;
    struct csv_header *header = &table->header;
    char *const *mappings = table->reading->options->csv.columns;
    const char *mapped = csv_mapping_of(layout, mappings, field);
    const char *name = layout->fields[field].name;
    size_t *column = &header->columns[field];
    for (enum match wanted = BY_NAME; wanted != NO_MATCH && *column == 0; wanted--) {
        for (size_t i = 0; i < header->names.count; i++) {
            if (column_match(layout, mappings, header->names.fields[i], field) != wanted) {
                continue;
            }
            /* `row scan` writes its key first, and a column may have the same name. */
            if (*column > 0 && (table->dialect != CSV_COLUMBA || wanted != BY_NAME)) {
                return chat_reading_fail(
                    table->reading,
                    layout->advice ? "columns %zu and %zu could both be %s: rename one that is not "
                                     "%s; the file's columns are %s"
                                   : "columns %zu and %zu could both be %s: choose one with "
                                     "--column %s=NAME; the file's columns are %s",
                    *column, i + 1, name, name, header->list);
            }
            *column = *column > 0 ? *column : i + 1;
        }
    }
    return *column > 0 || !mapped || !mapped[0] ||
           chat_reading_fail(table->reading,
                             "--column: the file has no column '%s'; its columns are %s", mapped,
                             header->list);
}

void csv_header_report(struct csv_table *table)
{
    const struct csv_header *header = &table->header;
    const char *advice = table->layout->advice;
    if (table->reading->options->csv.header && header->names.count == 0) {
        chat_reading_fail(table->reading,
                          "no row has as many fields as --header has names: list every column, or "
                          "pass --separator; the file's columns are %s",
                          header->list);
    } else if (advice) {
        chat_reading_fail(table->reading,
                          "no header has the columns%s: %s; the file begins with %s",
                          header->missing, advice, header->list);
    } else {
        chat_reading_fail(
            table->reading, "cannot find the columns: pass%s; the file's columns are %s%s",
            header->missing[0] ? header->missing : " --column FIELD=NAME", header->list,
            header->names.count > 0
                ? ""
                : ". If those are values, name all columns with --header; if they "
                  "are split wrongly, pass --separator");
    }
}

bool csv_header_map(struct csv_table *table, const struct csv_row *names)
{
    struct csv_header *header = &table->header;
    header->names = *names;
    csv_names_list(names, header->list);
    csv_names_missing(table->layout, table->reading->options, names, header->missing);
    if (table->layout->header_premap) {
        table->layout->header_premap(table);
    }
    for (size_t field = 0; field < table->layout->count; field++) {
        if (!field_map(table, field)) {
            return false;
        }
    }
    return header->missing[0] == '\0';
}

void csv_header_note(struct csv_table *table)
{
    const struct csv_header *header = &table->header;
    struct csv_row unused = {.count = 0};
    bool is_used[CSV_FIELDS_MAX + 1] = {false};
    char list[CSV_NAMES_BYTES];
    for (size_t field = 0; field < table->layout->count; field++) {
        is_used[header->columns[field]] = true;
    }
    for (size_t i = 0; i < header->names.count && !table->layout->uses_all_columns; i++) {
        const struct slice name = header->names.fields[i];
        unused.fields[unused.count] = name.size > 0 ? name : slice_of_text("one without a name");
        unused.count += !is_used[i + 1];
    }
    csv_names_list(&unused, list);
    if (header->assumed && table->reading->file == table->reading->input->files) {
        chat_reading_note(table->reading, "there is no header; reading it as --header %s",
                          header->assumed);
    }
    if (list[0] && strcmp(list, table->unused) != 0) {
        snprintf(table->unused, sizeof(table->unused), "%s", list);
        chat_reading_note(table->reading, "these columns are not imported%s: %s",
                          table->layout->advice ? "" : " (see --column)", list);
    }
    if (header->title_rows > 0) {
        chat_reading_note(table->reading,
                          "the rows above the header in line %" PRIu64 " were skipped",
                          header->line);
    }
}

/* How many of the names the row has in their own columns. */
static size_t names_in_place(const struct csv_row *names, const struct csv_row *row)
{
    size_t count = 0;
    for (size_t i = 0; i < names->count && i < row->count; i++) {
        count += names_equal(names->fields[i], row->fields[i]);
    }
    return count;
}

static bool has_time(const struct csv_table *table, const struct csv_row *row)
{
    struct timestamp time;
    bool is_found = false;
    for (size_t i = 0; i < row->count && !is_found; i++) {
        is_found = timestamp_parse(csv_trim(row->fields[i]),
                                   table->reading->options->csv.time_format, &time);
    }
    return is_found;
}

static bool has_all_names(const struct csv_row *names, const struct csv_row *row)
{
    bool is_found = true;
    for (size_t i = 0; i < names->count && is_found; i++) {
        is_found = names->fields[i].size == 0;
        for (size_t k = 0; k < row->count && !is_found; k++) {
            is_found = names_equal(names->fields[i], row->fields[k]);
        }
    }
    /* In a single column, "#tag" under "tag" is more likely a value. */
    return is_found && (names->count > 1 || slice_equal(names->fields[0], row->fields[0]));
}

bool csv_header_recurs(struct csv_table *table)
{
    const struct csv_row *names = &table->header.written;
    const struct csv_reader *reader = &table->reader;
    const struct csv_row *row = &reader->row;
    size_t dashes = 0;
    while (dashes < reader->used && reader->text[dashes] != 0 &&
           strchr("-+: ", reader->text[dashes])) {
        dashes++;
    }
    if (dashes == reader->used && table->header.line > 0 && row->line == table->header.line + 1) {
        return memmem(reader->text, dashes, "--", 2) != NULL; /* as SQL shells write */
    }
    const size_t in_place = names_in_place(names, row);
    if (!has_all_names(names, row) &&
        (in_place < 2 || table->reading->options->csv.is_verbatim || has_time(table, row))) {
        return false;
    }
    if (table->is_taking && in_place < names_in_place(names, names)) {
        chat_reading_fail(table->reading,
                          "line %" PRIu64 " looks like a header with other columns, or another "
                          "order: split the file there, and import the folder with both parts",
                          row->line);
    } else if (table->is_taking) {
        chat_reading_leave_out(table->reading, row->line, "a repeated header");
    }
    return true;
}

/* Values such as "user" and "text" look like names, but they stand beside a time. A dialect that
 * takes a lone CR for text can make one row of a whole file. */
static size_t known_count(const struct csv_table *table, const struct csv_row *row)
{
    const struct csv_layout *layout = table->layout;
    for (size_t i = 0; i < row->count; i++) {
        if (!row->is_quoted[i] && memchr(row->fields[i].data, '\r', row->fields[i].size)) {
            return 0;
        }
    }
    return layout->time < layout->count && has_time(table, row)
               ? 0
               : csv_names_known(layout, table->reading->options->csv.columns, row);
}

/* The best row under one separator. */
struct candidate {
    enum fit : uint8_t { FITS_NOTHING, FITS_AS_DATA, FITS_AS_HEADER } fit;
    size_t rank; /* among those of the same fit */
    size_t rows_above;
    struct csv_syntax syntax;
};

static void reader_seek(struct csv_table *table, struct csv_syntax syntax, size_t rows)
{
    csv_table_close(table);
    csv_reader_open(&table->reader, table->reading->file, syntax);
    while (rows > 0 && csv_reader_next(&table->reader)) {
        rows--;
    }
}

/* `given` has the names of --header, if any. A text is least likely to hold tabs, so they win a tie
 * between data rows. */
static struct candidate candidate_find(struct csv_table *table, struct csv_syntax syntax,
                                       const struct csv_row *given)
{
    const struct csv_layout *layout = table->layout;
    const struct csv_row *row = &table->reader.row;
    struct candidate best = {.syntax = syntax};
    reader_seek(table, syntax, 0);
    for (size_t i = 0; i < HEADER_ROWS_MAX && csv_reader_next(&table->reader); i++) {
        const size_t known = best.fit == FITS_NOTHING ? known_count(table, row) : 0;
        const size_t rank = known * (CSV_FIELDS_MAX + 1) + row->count;
        const bool has_width = given->count == 0 || row->count == given->count;
        if (best.fit == FITS_NOTHING && has_width &&
            (known >= layout->names_min ||
             (2 * names_in_place(given, row) > given->count && !has_time(table, row)))) {
            return (struct candidate){FITS_AS_HEADER, rank, i, syntax};
        }
        if (given->count > 0 ? has_width : layout->header_assume && layout->header_assume(row)) {
            if (best.fit == FITS_NOTHING) {
                best = (struct candidate){FITS_AS_DATA, syntax.separator == '\t', i, syntax};
            }
            best.rank += 2;
        } else if (best.fit == FITS_NOTHING && rank > best.rank && (known > 0 || i == 0)) {
            best = (struct candidate){FITS_NOTHING, rank, i, syntax};
        }
    }
    return best;
}

/* The reader is at the header, which it reads again once it knows the padded columns. */
static bool header_take(struct csv_table *table, struct candidate best, const struct csv_row *given)
{
    const struct csv_row *row = &table->reader.row;
    struct csv_row *written = &table->header.written;
    for (size_t i = 0; i < row->count && !table->reading->options->csv.is_verbatim; i++) {
        best.syntax.is_padded[i] =
            !row->is_quoted[i] && csv_trim(row->fields[i]).size < row->fields[i].size;
    }
    reader_seek(table, best.syntax, best.rows_above + 1);
    for (size_t i = 0; i < row->count; i++) {
        const struct slice name = csv_trim(row->fields[i]);
        const size_t size = name.size < COLUMBA_NAME_MAX_BYTES ? name.size : COLUMBA_NAME_MAX_BYTES;
        written->fields[i] = slice_of(memcpy(table->header_text[i], name.data, size), size);
        written->is_quoted[i] = row->is_quoted[i];
        /* A spreadsheet ends its rows with empty cells. */
        written->count = size > 0 ? i + 1 : written->count;
    }
    table->header.line = row->line;
    table->header.title_rows = best.rows_above;
    return csv_header_map(table, given->count > 0 ? given : written);
}

/* The reader is at the first row that fits the given or assumed names. */
static bool names_take(struct csv_table *table, struct csv_row *given)
{
    const struct csv_row *row = &table->reader.row;
    if (given->count == 0) {
        table->header.assumed = table->layout->header_assume(row);
        csv_names_split(table->header.assumed ? table->header.assumed : "", ",", given);
    } else if (names_in_place(given, row) > 0 && !has_time(table, row)) {
        return chat_reading_fail(table->reading,
                                 "line %" PRIu64 " may be a header, because it has a name of "
                                 "--header: omit the option, and put the right names into line 1",
                                 row->line);
    }
    table->header.written = *given;
    reader_seek(table, table->reader.syntax, 0);
    return csv_header_map(table, given);
}

bool csv_header_find(struct csv_table *table, enum csv_dialect dialect)
{
    const struct chat_log_options *options = table->reading->options;
    const char chosen[] = {options->csv.separator, '\0'};
    struct candidate best = {.syntax = {.dialect = dialect, .separator = ','}};
    struct csv_row given = {.count = 0};
    COLUMBA_ASSERT(table->layout->count <= CSV_FIELDS_MAX && table->layout->names_min > 0);
    if (options->csv.header) {
        csv_names_split(options->csv.header, ",", &given);
    }
    for (const char *separator = chosen[0] ? chosen : CSV_SEPARATORS; *separator; separator++) {
        const struct csv_syntax syntax = {.dialect = dialect, .separator = *separator};
        const struct candidate next = candidate_find(table, syntax, &given);
        best = next.fit > best.fit || (next.fit == best.fit && next.rank > best.rank) ? next : best;
    }
    reader_seek(table, best.syntax, best.rows_above + 1);
    if (best.fit != FITS_NOTHING) {
        return best.fit == FITS_AS_HEADER ? header_take(table, best, &given)
                                          : names_take(table, &given);
    }
    if (best.rank > 0) {
        csv_names_list(&table->reader.row, table->header.list);
        csv_names_missing(table->layout, options, &table->reader.row, table->header.missing);
    }
    return best.rank == 0; /* an empty table */
}
