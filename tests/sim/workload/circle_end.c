/*
 * When all is calm, round after round: everybody lets both guests in and writes, and
 * everybody has to read it all. A device that was lied to or put back may need a message to find
 * that out, and one more to be let in again; so it is the last round that counts.
 */
#include "tests/sim/workload/circle_parts.h"
#include "tests/sim/workload/plaintext.h"

#define ROUNDS_MAX 4u
#define ROUND_US (6u * (uint64_t)MICROSECONDS_PER_SECOND)
/* Within the time that the hosts have to come to rest. */
#define PATIENCE_US (SETTLE_MAX_US - 10u * (uint64_t)MICROSECONDS_PER_SECOND)

enum { STEP_ADD, STEP_WRITE = STEP_ADD + CIRCLE_DEVICES, STEP_READ, STEP_AUDIT };

void circle_close(struct circle *circle)
{
    plaintext_look_at_hosts(circle->world);
    for (unsigned i = 0; i < CIRCLE_DEVICES; i++) {
        member_back_up(&circle->devices[i].member); /* which looks into its files */
        member_stop(&circle->devices[i].member);
    }
    circle->is_done = true;
}

/* NULL: none. */
static struct member *busy_one(struct circle *circle)
{
    for (unsigned i = 0; i < CIRCLE_DEVICES; i++) {
        struct member *member = &circle->devices[i].member;
        if (member->call != NULL || !member_is_ready(member) || !member_has_sent_all(member)) {
            return member;
        }
    }
    return NULL;
}

/* Each by itself: whoever believes that the nodes were set back has to agree, also a guest, whom
 * the nodes let add nobody. */
static void guests_add(struct circle *circle, struct member *by)
{
    const char *const guests[] = {circle->devices[DAVE].member.user,
                                  circle->devices[EMMA].member.user};
    const struct columba_members_change change = {
        .conversation = CIRCLE_NAME, .members = guests, .member_count = 2};
    circle->devices[DAVE].is_out = circle->devices[EMMA].is_out = false;
    by->call = columba_secure_add(by->secure, &change, NULL);
    handset_wake(&by->handset);
}

static void all_write(struct circle *circle)
{
    circle->end.first_text = circle->text_count;
    circle->end.round_us = world_now_us(circle->world);
    for (unsigned i = 0; i < CIRCLE_DEVICES; i++) {
        circle_write(&circle->devices[i]);
    }
}

static void round_judge(struct circle *circle)
{
    struct circle_end *end = &circle->end;
    bool is_over = world_now_us(circle->world) - end->round_us > ROUND_US;
    bool is_last = is_over && ++end->rounds == ROUNDS_MAX;
    if (circle_all_have_read(circle, end->first_text, is_last) || is_last) {
        end->step = STEP_AUDIT;
    } else if (is_over) {
        end->step = STEP_ADD;
    }
}

static void give_up(struct circle *circle, struct member *busy)
{
    struct columba_store_status status = {.queued = 0};
    if (busy != NULL) {
        columba_store_status_get(busy->store, &status);
        findings_add(&circle->world->findings, "%s's %s does not come to rest: %u to be sent; %s",
                     busy->user, busy->name, status.queued, status.error.text);
    } else if (circle->end.step != STEP_AUDIT) {
        findings_add(&circle->world->findings, "the circle does not come to an end");
    }
    circle_audit(circle, true);
    circle_close(circle);
}

void circle_end_step(struct circle *circle)
{
    struct circle_end *end = &circle->end;
    struct member *busy = busy_one(circle);
    if (world_now_us(circle->world) - end->since_us > PATIENCE_US) {
        give_up(circle, busy);
    } else if (busy != NULL) {
        return;
    } else if (end->step < STEP_WRITE) {
        guests_add(circle, &circle->devices[end->step++ - STEP_ADD].member);
    } else if (end->step == STEP_WRITE) {
        all_write(circle);
        end->step++;
    } else if (end->step == STEP_READ) {
        round_judge(circle);
    } else if (circle_audit(circle, false)) {
        circle_close(circle);
    }
}
