/* Which engine a node keeps its rows in, as the configuration says. */
#ifndef COLUMBA_NODE_SHELL_STORAGE_H
#define COLUMBA_NODE_SHELL_STORAGE_H

#include "node/shell/config/config.h"
#include "node/store/scan/check.h"
#include "node/store/engine/engine.h"

struct external_tables;

/* out_text (CONFIG_PROBLEM_BYTES) says what is wrong and what to do. */
enum columba_error storage_open(const struct config *config, const char *directory,
                                struct engine **out_engine, char *out_text);
/* The same for one that is only filled, while the node serves nobody who would wait for it. */
enum columba_error storage_open_to_fill(const struct config *config, const char *directory,
                                        struct engine **out_engine, char *out_text);

/* A store that nobody has open, a snapshot or a backup: to look at only (engine.h). out_text
 * (ENGINE_TEXT_MAX_BYTES). */
enum columba_error storage_open_to_read(const char *directory, const struct data_keys *keys,
                                        enum engine_reading reading, struct engine **out_engine,
                                        char *out_text);
/* Checks one (node/store/scan/check.h). What keeps it from opening is damage like any other, and
 * the rest is read all the same. */
enum columba_error storage_check(const char *directory, const struct data_keys *keys,
                                 const struct check_watch *watch, struct check_result *out_result,
                                 char *out_text);

/* See engine_rocksdb_open_external. */
enum columba_error storage_open_external(const struct engine_rocksdb_options *options,
                                         struct external_tables *tables, bool is_to_read,
                                         struct engine **out_engine, char *out_text);

/* Applies a reloaded configuration. */
void storage_retune(const struct config *config, struct engine *engine);
/* A few times a second: whether compaction should yield to clients. */
void storage_busy_set(struct engine *engine, bool is_busy, bool is_reading);
/* See node/store/engine/write_pressure.h. */
uint32_t storage_pressure(struct engine *engine);

#endif
