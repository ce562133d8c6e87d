/* What users and operators do in test_device_model, through public calls and as the manual says. */
#ifndef COLUMBA_TESTS_UNIT_MODEL_EVENTS_H
#define COLUMBA_TESTS_UNIT_MODEL_EVENTS_H

#include <stdint.h>

/* The name, and how often it is drawn. Those up to `commits` also happen inside longer events. */
#define MODEL_EVENTS(X)                                                                            \
    X(send, 10)                                                                                    \
    X(edit, 4)                                                                                     \
    X(delete, 4)                                                                                   \
    X(create, 1)                                                                                   \
    X(commits, 1)                                                                                  \
    X(hide, 1)                                                                                     \
    X(moderate, 1)                                                                                 \
    X(join, 2)                                                                                     \
    X(leave, 1)                                                                                    \
    X(plain, 1)                                                                                    \
    X(choose, 1)                                                                                   \
    X(share, 2)                                                                                    \
    X(late, 1)                                                                                     \
    X(offline, 3)                                                                                  \
    X(online, 2)                                                                                   \
    X(gap, 1)                                                                                      \
    X(link, 3)                                                                                     \
    X(unlink, 1)                                                                                   \
    X(replace, 2)                                                                                  \
    X(stray, 1)                                                                                    \
    X(reinstall, 1)                                                                                \
    X(recover, 1)                                                                                  \
    X(restore_phone, 1)                                                                            \
    X(restore_cluster, 1)

#define MODEL_EVENT_CONSTANT(name, weight) MODEL_EVENT_##name,
enum model_event : uint8_t { MODEL_EVENTS(MODEL_EVENT_CONSTANT) MODEL_EVENT_COUNT };

extern const char *const model_event_names[MODEL_EVENT_COUNT];

/* The ledger has room for the messages of so many. */
constexpr unsigned MODEL_STEPS_MAX = 200;

struct model_plan {
    uint64_t seed;
    unsigned steps;
    bool is_off[MODEL_EVENT_COUNT];
};

/* Runs one seed in an empty folder. A fault ends the process. */
void model_run(const struct model_plan *plan, const char *folder);

#endif
