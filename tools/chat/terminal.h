/*
 * A person's terminal, by ncurses: shows pictures, and tells a screen what is pressed and clicked.
 */
#ifndef COLUMBA_CLIENT_CHAT_TERMINAL_H
#define COLUMBA_CLIENT_CHAT_TERMINAL_H

#include "tools/screen/screen.h"

/* The screen gets its size. False: standard input or output is no terminal, or one of a kind that
 * is not known. */
bool terminal_open(struct screen *screen, bool has_mouse);
/* As it was before. */
void terminal_close(void);
void terminal_show(const struct picture *picture);
/* The window's title says how much is unread. */
void terminal_title(unsigned unread);
/* Its bell: something has come. */
void terminal_ring(void);
/* Its size, and what has been pressed since, as long as there is room for what it asks for. */
void terminal_read(struct screen *screen);

#endif
