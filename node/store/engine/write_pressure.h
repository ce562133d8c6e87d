/*
 * Write pressure: how close flushes or compactions are to the backlog at which the store stops
 * writing. It is 0 while they keep up, and WRITE_PRESSURE_MAX at that backlog.
 *
 * As it rises, background writes get a higher rate and commits a lower one. The commits' rate falls
 * with the square of the headroom, so that even one long compaction ends before the headroom does.
 */
#ifndef COLUMBA_NODE_STORE_WRITE_PRESSURE_H
#define COLUMBA_NODE_STORE_WRITE_PRESSURE_H

#include <stdint.h>

#define WRITE_PRESSURE_MAX 1000u
/* A write can wait for two such pauses, and must stay well within the default write_timeout. */
#define WRITE_PRESSURE_DELAY_MAX_NS UINT64_C(400000000)

/* 0 up to `begin`, and the maximum from `stop` on. */
uint32_t write_pressure_between(double backlog, double begin, double stop);
/* The least time from the start of a commit of this size to the start of the next. */
uint64_t write_pressure_delay_ns(uint32_t pressure, uint64_t commit_bytes);
/* The largest commit that the longest pause makes up for. To spare ordinary sends it is at least
 * 1 MiB, a floor that falls to 32 KiB in the last tenth of the headroom. */
uint64_t write_pressure_batch_bytes(uint32_t pressure);
/* The factor for the rate of flushes and compactions. */
uint64_t write_pressure_speedup(uint32_t pressure);

#endif
