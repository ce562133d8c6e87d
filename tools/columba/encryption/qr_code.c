#include "tools/columba/encryption/qr_code.h"

#include <qrencode.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

#define DIGITS_MAX 100u
/* Light modules around it, as many as readers need (ISO 18004 says 4, all manage with 2). */
#define MARGIN 2

static bool is_light(const QRcode *code, int x, int y)
{
    bool is_inside = x >= 0 && y >= 0 && x < code->width && y < code->width;
    return !is_inside || (code->data[y * code->width + x] & 1) == 0;
}

/* Two rows of modules in one of characters: light ones are drawn, on black, whatever colours the
 * terminal has. */
static void rows_print(FILE *out, const QRcode *code, int y)
{
    static const char *const blocks[2][2] = {{" ", "▄"}, {"▀", "█"}};
    fputs("\033[40;97m", out);
    for (int x = -MARGIN; x < code->width + MARGIN; x++) {
        fputs(blocks[is_light(code, x, y)][is_light(code, x, y + 1)], out);
    }
    fputs("\033[0m\n", out);
}

void qr_code_print(FILE *out, const char *text)
{
    char digits[DIGITS_MAX + 1];
    size_t size = 0;
    for (; *text != '\0' && size < DIGITS_MAX; text++) {
        if (*text >= '0' && *text <= '9') {
            digits[size++] = *text;
        }
    }
    digits[size] = '\0';
    QRcode *code = isatty(fileno(out)) && size > 0
                       ? QRcode_encodeString(digits, 0, QR_ECLEVEL_M, QR_MODE_8, 1)
                       : NULL;
    if (code == NULL) {
        return;
    }
    for (int y = -MARGIN; y < code->width + MARGIN; y += 2) {
        rows_print(out, code, y);
    }
    QRcode_free(code);
}
