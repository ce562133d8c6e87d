/*
 * A circle of people who talk encrypted from device to device, with all of the library, whatever
 * goes wrong. Ann has a phone and a laptop; the nodes lie to Bob's phone (deceit.h); Carl's comes
 * back from backups; Dave and Emma are let in and put out by the three, often at the same moment.
 * Programs end at any moment, and members write rubbish where commits belong.
 *
 * What has to hold:
 *
 *   - Ann's devices read every text that was acknowledged, unless it comes too many epochs late:
 *     so no key was used twice, no commit was lost, and there is one group
 *   - no device shows a text under another sender than its own, or twice
 *   - who was put out reads nothing that is written afterwards, though handed the ciphertext
 *   - when all is calm everybody can be let in, and reads everybody
 *   - no text is where others could read it (plaintext.h)
 */
#ifndef COLUMBA_SIM_CIRCLE_H
#define COLUMBA_SIM_CIRCLE_H

#include "tests/sim/world.h"

#define CIRCLE_DEVICES 6u

struct circle;

/* NULL: none in this run. Its endpoints begin with this one. */
struct circle *circle_create(struct world *world, uint32_t endpoint);
void circle_destroy(struct circle *circle);
void circle_start(struct circle *circle);
bool circle_is_done(const struct circle *circle);

#endif
