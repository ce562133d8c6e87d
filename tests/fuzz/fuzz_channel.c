/*
 * What a stranger sends on a connection that is to be encrypted. The first byte says which way the
 * handshake goes and how many of its true messages have passed; then record after record, to the
 * end whose turn it is. The seeds are the true messages. The stranger has no key, so whatever else
 * he says shows nobody, and proves nobody who was shown.
 */
#include "tests/unit/support/channel_line.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Where a line is at each step; its channels point into `live`. */
static struct line lines[LINE_WAYS][LINE_STEPS], live;

static void lines_make(void)
{
    for (enum line_way way = 0; way < LINE_WAYS; way++) {
        line_prepare(&live, way);
        line_begin(&live);
        for (unsigned step = 0; step < LINE_STEPS; step++) {
            lines[way][step] = live;
            if (live.size > 0) {
                line_pass(&live);
            }
        }
    }
}

/* Of any way: their fresh keys are the same. */
static bool is_true_message(struct slice record)
{
    for (unsigned i = 0; i < LINE_WAYS * LINE_STEPS; i++) {
        const struct line *line = &lines[i / LINE_STEPS][i % LINE_STEPS];
        if (slice_equal(record, slice_of(line->bytes, line->size))) {
            return true;
        }
    }
    return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (lines[0][0].size == 0) {
        lines_make();
    }
    if (size == 0) {
        return 0;
    }
    const enum line_way way = data[0] / LINE_STEPS % LINE_WAYS;
    live = lines[way][data[0] % LINE_STEPS];
    struct channel *channel = live.passed % 2 == 0 ? &live.server.channel : &live.client.channel;
    struct slice bytes = slice_of(data + 1, size - 1);
    enum channel_result result = CHANNEL_FINE;
    while (result == CHANNEL_FINE) {
        static uint8_t out[CHANNEL_RECORD_MAX_BYTES];
        struct channel_early early = {.size = 0};
        const struct channel before = *channel;
        size_t got, record = channel_record_bytes(bytes);
        if (record == 0 || record > bytes.size || record > CHANNEL_RECORD_MAX_BYTES) {
            return 0;
        }
        struct slice one = slice_of(bytes.data, record);
        result = channel->is_open ? channel_unseal(channel, one, out, &got)
                                  : channel_greet(channel, one, out, &got, &early);
        COLUMBA_ASSERT(is_true_message(one) ||
                       (channel->other.kind == before.other.kind &&
                        channel->is_proven == before.is_proven && early.size == 0));
        bytes = slice_of(bytes.data + record, bytes.size - record);
    }
    return 0;
}
