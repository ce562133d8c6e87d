/*
 * Prints a digest of what the library makes of every Unicode character in a name and in a search.
 * Systems that print different digests would disagree about names.
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistr.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/name.h"
#include "client/store/lists/words.h"

static unsigned long long digest;
static unsigned valid_names;

static void digest_add(const char *text)
{
    COLUMBA_ASSERT(text != NULL);
    digest = XXH64(text, strlen(text), digest);
}

static void character_add(const char *character)
{
    /* Alone, as a mark, as a base, among marks, and after a Hangul consonant. */
    static const char *const contexts[][2] = {
        {"", ""}, {"a", ""}, {"", "\u0301"}, {"x\u0316", "\u0316"}, {"\u1100", ""}};
    for (size_t i = 0; i < sizeof(contexts) / sizeof(contexts[0]); i++) {
        char name[16];
        snprintf(name, sizeof(name), "%s%s%s", contexts[i][0], character, contexts[i][1]);
        const char *problem = name_problem(slice_of_text(name));
        valid_names += problem == NULL;
        digest_add(problem == NULL ? "" : problem);
    }
    char *query = words_query(slice_of_text(character));
    digest_add(query);
    free(query);
}

int main(void)
{
    for (ucs4_t code = 1; code <= 0x10ffff; code++) {
        uint8_t character[5] = {0};
        if (u8_uctomb(character, code, 4) > 0) {
            character_add((const char *)character);
        }
    }
    printf("%u valid names, digest %016llx", valid_names, digest);
    return 0;
}
