/* A test that has a process, a folder and a world (model_world.h) of its own. */
#ifndef COLUMBA_TESTS_UNIT_MODEL_SCENE_H
#define COLUMBA_TESTS_UNIT_MODEL_SCENE_H

#include <stdlib.h>
#include <sys/wait.h>

#include "tests/unit/client/model/model_world.h"
#include "tests/unit/node/shell/stepped_cluster.h"
#include "tests/unit/support/directory.h"

static const char *scene_folder;
/* Closes every client that a scene may have left open. */
static void (*scene_cleanup)(void);

/* Awaits the future, and destroys it. */
static inline enum columba_error_code code_of(struct columba_future *future)
{
    const enum columba_error_code code = world_await(future)->code;
    columba_future_destroy(future);
    return code;
}

static inline void scene_run(void **state)
{
    void (*const *scene)(void) = *state;
    char *directory = directory_create();
    int status = -1;
    fflush(nullptr);
    const pid_t child = fork();
    if (child == 0) {
        setenv("CMOCKA_TEST_ABORT", "1", 1);
        scene_folder = directory;
        world_open(1, scene_folder, false);
        (*scene)();
        scene_cleanup();
        world_close();
        _Exit(EXIT_SUCCESS);
    }
    waitpid(child, &status, 0);
    directory_destroy(directory);
    assert_int_equal(status, 0);
}

#define SCENE(function)                                                                            \
    {                                                                                              \
        .name = #function, .test_func = scene_run, .initial_state = &(void (*)(void))              \
        {                                                                                          \
            function                                                                               \
        }                                                                                          \
    }

#endif
