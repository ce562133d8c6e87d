/*
 * RocksDB throws a C++ exception when it gets no memory or no thread, and nothing catches it: the
 * process would end by SIGABRT, as if it had a bug.
 */
#ifndef COLUMBA_NODE_SHELL_EXHAUSTION_H
#define COLUMBA_NODE_SHELL_EXHAUSTION_H

#ifdef __cplusplus
extern "C" {
#endif

/* Once per process. `handler` runs on the thread that threw; if it returns, the process aborts. */
void exhaustion_watch(void (*handler)(void));

#ifdef __cplusplus
}
#endif

#endif
