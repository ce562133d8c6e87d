/*
 * The rate at which flushes and compactions write, together. Each piece is given its time at once,
 * and its thread sleeps until then: none waits to be woken by another. RocksDB's own limiter (7.8)
 * does, and now and then nobody is left to wake the last one: a flush or compaction never ends.
 *
 * What is urgent (commits wait for it) goes at the whole rate; the others make up for that.
 *
 * Read by C++ too (rocksdb_upkeep.cc).
 */
#ifndef COLUMBA_NODE_STORE_WRITE_RATE_H
#define COLUMBA_NODE_STORE_WRITE_RATE_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

struct write_rate {
    pthread_mutex_t mutex;
    uint64_t bytes_per_s;
    uint64_t all_ns;    /* on the monotonic clock: up to when all pieces have used the rate, */
    uint64_t urgent_ns; /* and the urgent ones */
    uint64_t slowdown;  /* of the other pieces */
    uint64_t divisor;
    uint64_t speedup; /* of all pieces */
};

void write_rate_init(struct write_rate *rate, uint64_t bytes_per_s);
void write_rate_clear(struct write_rate *rate);
/* On any thread. */
void write_rate_set(struct write_rate *rate, uint64_t bytes_per_s);
/* On any thread. Pieces that are not urgent take this many times as long, at least once. */
void write_rate_slow_down(struct write_rate *rate, uint64_t slowdown);
/* On any thread. The rate is multiplied by this, which is at least 1. */
void write_rate_speed_up(struct write_rate *rate, uint64_t speedup);
/* Slows urgent writes too, but only while there is no speed-up. */
void write_rate_divide(struct write_rate *rate, uint64_t divisor);
uint64_t write_rate_get(const struct write_rate *rate);
/* The largest piece that is no burst. */
uint64_t write_rate_piece_bytes(const struct write_rate *rate);
/* When a piece that is asked for now may be written. */
uint64_t write_rate_due_ns(struct write_rate *rate, uint64_t now_ns, uint64_t bytes,
                           bool is_urgent);
/* Returns at that time. */
void write_rate_wait(struct write_rate *rate, uint64_t bytes, bool is_urgent);

#endif
