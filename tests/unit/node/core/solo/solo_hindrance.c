#include "solo_hindrance.h"

#include "node/core/state.h"
#include "tests/sim/model/found.h"

static struct {
    enum hindrance_kind kind;
    unsigned moments;
    void (*before_read)(const struct read_query *query);
    const struct message *(*peers)(const struct said *asked);
} way;

static void moment_passes(void)
{
    if (way.moments > 0 && --way.moments == 0) {
        way.kind == NO_OPERATIONS ? solo_operations_fill() : solo_batch_fill();
    }
}

static void read_comes(const struct read_query *query)
{
    if (way.before_read != NULL) {
        way.before_read(query);
    }
    moment_passes();
}

static const struct message *answer_comes(const struct said *asked)
{
    const struct message *answer = way.peers == NULL ? NULL : way.peers(asked);
    moment_passes();
    return answer;
}

bool hindrance_next(struct hindrance *hindrance)
{
    if (hindrance->at > 0 && (!hindrance->has_struck || hindrance->at == hindrance->at_max)) {
        hindrance->kind++;
        hindrance->at = 0;
    }
    hindrance->at++;
    return hindrance->kind <= BATCH_FULL;
}

void hindrance_lasts(struct hindrance *hindrance, uint64_t ms)
{
    unsigned *left = hindrance->kind == AN_ALLOCATION ? &solo.failing_allocation
                     : hindrance->kind == A_READ      ? &solo.failing_read
                                                      : &way.moments;
    *left = hindrance->at;
    way.kind = hindrance->kind;
    way.before_read = solo.before_read;
    way.peers = solo.peers;
    solo.before_read = read_comes;
    solo.peers = answer_comes;
    moment_passes();
    solo_wait(ms);
    hindrance->has_struck = *left == 0;
    *left = 0;
    solo.before_read = way.before_read;
    solo.peers = way.peers;
    solo.holds_commits = false;
    solo_operations_free();
    solo_play();
}

void solo_disk_breaks(void)
{
    solo.commits_fail = solo.core->batch.has_writes = true;
    solo_play();
}

uint32_t local_rows(struct key_bytes begin, struct key_bytes end)
{
    const struct read_query query = {.space = SPACE_LOCAL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .limit_rows = PAGE_MAX_ROWS,
                                     .limit_bytes = PAGE_MAX_BYTES};
    return found_view(solo.engine, &query).row_count;
}
