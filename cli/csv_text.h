/*
 * A text as a cell of --format csv, and back.
 *
 * No cell may become a formula or steer a terminal. So a text is always quoted, whichever separator
 * the spreadsheet expects, gets an apostrophe before a character that starts a formula, and has the
 * escapes of printable.h. A text that already looks like that is marked too, so decoding is exact.
 */
#ifndef COLUMBA_CLI_CSV_TEXT_H
#define COLUMBA_CLI_CSV_TEXT_H

#include "base/slice.h"

/* With its quotes, on standard output. */
void csv_text_write(struct slice text);
/* Whether a cell starts with an apostrophe that csv_text_write would have added. */
bool csv_text_is_guarded(struct slice cell);
/* Decodes a cell without its quotes in place, and returns the text's size. */
size_t csv_text_decode(uint8_t *cell, size_t size);

#endif
