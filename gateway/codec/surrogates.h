/*
 * JavaScript writes a string that was cut inside an emoji with an unpaired surrogate. JSON's
 * grammar allows that (RFC 8259, section 8.2), but jansson rejects the whole document.
 */
#ifndef COLUMBA_GATEWAY_SURROGATES_H
#define COLUMBA_GATEWAY_SURROGATES_H

#include <stddef.h>

/* Overwrites the escape of each unpaired surrogate with `escape`, which has the same length. */
void surrogates_replace(char *json, size_t size, const char *escape);

#endif
