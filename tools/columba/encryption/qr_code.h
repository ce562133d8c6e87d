#ifndef COLUMBA_CLIENT_TOOLS_QR_CODE_H
#define COLUMBA_CLIENT_TOOLS_QR_CODE_H

#include <stdio.h>

/* The digits of a text, for a camera that looks at the terminal; nothing where `out` is none. */
void qr_code_print(FILE *out, const char *text);

#endif
