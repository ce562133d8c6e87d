/*
 * The workload of a chat service: sends, newest and older pages, inbox loads and read markers at
 * the same time, each on behalf of a member, among the people of population.h.
 *
 * User u is named PREFIX-(u / 2)-(u % 2), so push.h puts a device in each of the busiest
 * conversations. An empty page or inbox and an undelivered message count as errors.
 */
#ifndef COLUMBA_BENCH_CHAT_H
#define COLUMBA_BENCH_CHAT_H

#include "bench/workload.h"

enum chat_kind { CHAT_SEND, CHAT_NEWEST, CHAT_OLDER, CHAT_INBOX, CHAT_MARK, CHAT_MIX };

/* False: no kind of request has that name. */
bool chat_kind_parse(const char *name, enum chat_kind *out_kind);
/* Creates the conversations with their history. False: the error has been printed. */
bool chat_prepare(struct workload *workload);
/* Runs the load and prints the report. False: it could not run, or had errors. Acknowledged sends
 * are appended to the file `ledger`, unless that is NULL. */
bool chat_measure(struct workload *workload, const struct load_options *options, uint32_t devices,
                  enum chat_kind kind, const char *ledger);

#endif
