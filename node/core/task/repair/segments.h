/*
 * The ring in 4,096 equal segments: the unit in which streaming records what it has left to repair,
 * and in which tasks report their progress.
 */
#ifndef COLUMBA_NODE_CORE_TASK_SEGMENTS_H
#define COLUMBA_NODE_CORE_TASK_SEGMENTS_H

#include <stdint.h>

constexpr uint32_t SEGMENTS = 4096;
/* A token's highest bits are its segment. */
constexpr uint32_t SEGMENT_SHIFT = 52;

struct segments {
    uint64_t bits[SEGMENTS / 64];
};

static inline uint32_t segment_of(uint64_t token)
{
    return (uint32_t)(token >> SEGMENT_SHIFT);
}

static inline uint64_t segment_last(uint32_t segment)
{
    return (((uint64_t)segment + 1) << SEGMENT_SHIFT) - 1;
}

static inline void segments_add(struct segments *segments, uint32_t segment)
{
    segments->bits[segment / 64] |= UINT64_C(1) << (segment % 64);
}

static inline bool segments_have(const struct segments *segments, uint32_t segment)
{
    return (segments->bits[segment / 64] >> (segment % 64) & 1) != 0;
}

#endif
