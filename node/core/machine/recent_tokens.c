#include "node/core/machine/recent_tokens.h"

#include <string.h>
#include <sys/param.h>

#include "base/assert.h"

/* Users choose the names behind tokens. Beyond this many collisions, a token is added twice. */
constexpr uint32_t PROBES_MAX = 16;

static size_t index_bytes(const struct recent_tokens *recent)
{
    return 2 * sizeof(*recent->index) * recent->half;
}

bool recent_tokens_init(struct recent_tokens *recent, struct memory *memory, uint32_t half)
{
    COLUMBA_ASSERT(half > 0 && half <= UINT16_MAX && (half & (half - 1)) == 0);
    *recent = (struct recent_tokens){.half = half};
    const size_t tokens = (size_t)2 * half;
    recent->tokens = memory_allocate(memory, tokens * sizeof(uint64_t) + index_bytes(recent));
    if (recent->tokens == nullptr) {
        return false;
    }
    recent->index = (uint16_t *)(recent->tokens + tokens);
    return true;
}

void recent_tokens_clear(struct recent_tokens *recent, struct memory *memory)
{
    memory_release(memory, recent->tokens);
    *recent = (struct recent_tokens){};
}

static uint32_t half_of(const struct recent_tokens *recent, uint64_t number)
{
    return (number & recent->half) != 0;
}

/* The token's entry in the index, or else the one that it is to take. */
static uint16_t *entry_find(const struct recent_tokens *recent, const uint64_t *tokens,
                            uint64_t token)
{
    /* The tokens of a keyspace share their highest bits. */
    const uint32_t hash = (uint32_t)(token * UINT64_C(0x9e3779b97f4a7c15) >> 32);
    uint16_t *entry = nullptr;
    for (uint32_t i = 0; i < PROBES_MAX; i++) {
        entry = &recent->index[(hash + i) & (2 * recent->half - 1)];
        if (*entry == 0 || tokens[*entry - 1] == token) {
            break;
        }
    }
    return entry;
}

static uint64_t *tokens_of(const struct recent_tokens *recent, uint32_t half)
{
    return recent->tokens + (size_t)half * recent->half;
}

void recent_tokens_add(struct recent_tokens *recent, uint64_t token, uint64_t now_ms)
{
    const uint32_t half = half_of(recent, recent->count);
    const uint32_t position = (uint32_t)recent->count & (recent->half - 1);
    if (position == 0) {
        recent->displaced_ms = MAX(recent->displaced_ms, recent->used_ms[half]);
        memset(recent->index, 0, index_bytes(recent));
    }
    recent->used_ms[half] = now_ms + 1;
    uint64_t *tokens = tokens_of(recent, half);
    uint16_t *entry = entry_find(recent, tokens, token);
    /* While it is harmless, repeats push out old tokens, which would cost needless comparisons. */
    const bool has_room = recent->used_ms[1 - half] <= recent->settled_ms;
    if (has_room || *entry == 0 || tokens[*entry - 1] != token) {
        tokens[position] = token;
        *entry = (uint16_t)(position + 1);
        recent->count++;
    }
}

uint64_t recent_tokens_get(const struct recent_tokens *recent, uint64_t number)
{
    const uint64_t capacity = UINT64_C(2) * recent->half;
    COLUMBA_ASSERT(number < recent->count && recent->count - number <= capacity);
    return recent->tokens[number & (capacity - 1)];
}

void recent_tokens_settle(struct recent_tokens *recent, uint64_t before_ms)
{
    recent->settled_ms = MAX(recent->settled_ms, before_ms);
}

void recent_tokens_reset(struct recent_tokens *recent)
{
    *recent = (struct recent_tokens){
        .half = recent->half, .tokens = recent->tokens, .index = recent->index};
}

uint64_t recent_tokens_used_ms(const struct recent_tokens *recent)
{
    return MAX(recent->used_ms[0], recent->used_ms[1]);
}

uint64_t recent_tokens_first(const struct recent_tokens *recent)
{
    if (recent_tokens_used_ms(recent) <= recent->settled_ms) {
        return recent->count;
    }
    COLUMBA_ASSERT(recent->count > 0);
    const uint64_t newest_half = (recent->count - 1) & ~(uint64_t)(recent->half - 1);
    const bool needs_both = recent->used_ms[1 - half_of(recent, newest_half)] > recent->settled_ms;
    return needs_both ? newest_half - recent->half : newest_half;
}

bool recent_tokens_have_overflowed(const struct recent_tokens *recent)
{
    return recent->displaced_ms > recent->settled_ms;
}
