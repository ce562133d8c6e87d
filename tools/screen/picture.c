#include "tools/screen/picture.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

static const struct cell blank = {.text = " "};

static int at_most(int number, int limit)
{
    return number < limit ? number : limit;
}

bool picture_begin(struct picture *picture, int rows, int columns)
{
    rows = at_most(rows, PICTURE_ROWS_MAX);
    columns = at_most(columns, PICTURE_COLUMNS_MAX);
    size_t count = (size_t)rows * (size_t)columns;
    struct cell *cells = realloc(picture->cells, (count + 1) * sizeof(*cells));
    if (!cells) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        cells[i] = blank;
    }
    *picture = (struct picture){.rows = rows, .columns = columns, .cursor_row = -1, .cells = cells};
    return true;
}

void picture_clear(struct picture *picture)
{
    free(picture->cells);
    *picture = (struct picture){0};
}

struct cell *picture_cell(const struct picture *picture, int row, int column)
{
    COLUMBA_ASSERT(row >= 0 && row < picture->rows && column >= 0 && column < picture->columns);
    return &picture->cells[(size_t)row * (size_t)picture->columns + (size_t)column];
}

static void put_sign(struct picture *picture, int row, int column, enum style style,
                     const struct sign *sign)
{
    struct cell *cell = picture_cell(picture, row, column);
    memcpy(cell->text, sign->text, sizeof(cell->text));
    cell->style = (uint8_t)style;
    if (sign->columns == 2) {
        picture_cell(picture, row, column + 1)->text[0] = '\0';
        picture_cell(picture, row, column + 1)->style = (uint8_t)style;
    }
}

int picture_put(struct picture *picture, int row, int column, int end, enum style style,
                struct slice text)
{
    end = at_most(end, picture->columns);
    if (row < 0 || row >= picture->rows || column < 0 || column >= end) {
        return column;
    }
    bool is_cut = sign_columns(text) > end - column;
    end -= is_cut;
    while (text.size > 0) {
        struct sign sign = sign_next(text);
        if (column + sign.columns > end) {
            break;
        }
        if (sign.columns > 0) {
            put_sign(picture, row, column, style, &sign);
        }
        column += sign.columns;
        text = slice_of(text.data + sign.taken, text.size - sign.taken);
    }
    if (is_cut) {
        const struct sign more = {.text = "…", .columns = 1};
        put_sign(picture, row, column, style, &more);
        column++;
    }
    return column;
}

int picture_put_right(struct picture *picture, int row, int column, int end, enum style style,
                      const char *text)
{
    int begin = end - sign_columns(slice_of_text(text));
    if (begin < column) {
        return end;
    }
    picture_put(picture, row, begin, end, style, slice_of_text(text));
    return begin;
}

void picture_fill(struct picture *picture, int row, int column, int end, enum style style,
                  const char *sign)
{
    for (; column < end; column++) {
        picture_put(picture, row, column, column + 1, style, slice_of_text(sign));
    }
}
