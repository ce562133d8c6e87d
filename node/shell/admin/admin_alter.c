/* `alter`: how many replicas each data centre keeps, and at which levels the keyspace is read and
 * written by default (ring/ring_change.h). */
#include "node/shell/report/admin_call.h"
#include "node/shell/node.h"

/* A number of one or two digits; false: it is none. */
static bool count_read(struct slice text, uint32_t *out_count)
{
    uint32_t count = 0;
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] < '0' || text.data[i] > '9') {
            return false;
        }
        count = count * 10 + (uint32_t)(text.data[i] - '0');
    }
    *out_count = count;
    return text.size == 1 || text.size == 2;
}

/* Where the next such byte is, or the text's end. */
static size_t place_of(struct slice text, uint8_t byte, size_t from)
{
    while (from < text.size && text.data[from] != byte) {
        from++;
    }
    return from;
}

/* The next "name=value" of a list with commas; text_at is behind it then. False: it is none. */
static bool pair_read(struct slice text, size_t *text_at, struct slice *out_name,
                      struct slice *out_value)
{
    size_t at = *text_at;
    size_t end = place_of(text, ',', at);
    size_t equals = place_of(text, '=', at);
    if (equals == at || equals >= end) {
        return false;
    }
    *out_name = slice_of(text.data + at, equals - at);
    *out_value = slice_of(text.data + equals + 1, end - equals - 1);
    *text_at = end + 1;
    return true;
}

bool factors_read(struct slice text, struct topology_factor_spec *factors, uint32_t *out_count)
{
    uint32_t count = 0;
    for (size_t at = 0; at <= text.size; count++) {
        struct slice value;
        if (count == DATACENTERS_MAX || !pair_read(text, &at, &factors[count].datacenter, &value) ||
            !count_read(value, &factors[count].factor)) {
            return false;
        }
        for (uint32_t i = 0; i < count; i++) {
            if (slice_equal(factors[i].datacenter, factors[count].datacenter)) {
                return false;
            }
        }
    }
    *out_count = count;
    return true;
}

bool levels_read(struct slice text, struct ring_change *change)
{
    for (size_t at = 0; at <= text.size;) {
        struct slice name, value;
        enum consistency level;
        if (!pair_read(text, &at, &name, &value) || !consistency_from_name(value, &level) ||
            level == CONSISTENCY_SERIAL) {
            return false;
        }
        if (slice_equal(name, slice_of_text("read"))) {
            change->read = level;
        } else if (slice_equal(name, slice_of_text("write"))) {
            change->write = level;
        } else {
            return false;
        }
    }
    return true;
}

void alter_run(const struct call *call)
{
    struct topology_factor_spec factors[DATACENTERS_MAX] = {{.factor = 0}};
    struct ring_change change = {.kind = RING_ALTER, .factors = factors};
    bool is_counted =
        call->argument_count == 2 || (call->argument_count == 3 && call_says(call, 2, "--dry-run"));
    bool is_read =
        is_counted &&
        ((call_says(call, 0, "replication") &&
          factors_read(call->arguments[1], factors, &change.factor_count)) ||
         (call_says(call, 0, "consistency") && levels_read(call->arguments[1], &change)));
    if (!is_read) {
        answer_usage(call);
    } else {
        ring_change_run(call, &change);
    }
}
