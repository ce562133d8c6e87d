#include "tests/chaos/work.h"

#include <signal.h>

#include "tests/chaos/crew.h"

/* In which the devices have to be known before the weather turns bad. */
#define READY_MS 30000u

static volatile sig_atomic_t is_stopped;

static void stop(int signal_number)
{
    (void)signal_number;
    is_stopped = 1;
}

static bool create_conversations(struct columba_client *client)
{
    for (size_t i = 0; i < CROWD_CONVERSATIONS; i++) {
        const struct crowd_conversation *conversation = &crowd_conversations[i];
        struct columba_future *created = columba_conversation_create(
            client,
            &(struct columba_conversation_new){.name = conversation->name,
                                               .members = conversation->members,
                                               .member_count = crowd_member_count(conversation),
                                               .kind = COLUMBA_KIND_GROUP,
                                               .may_join = true},
            NULL);
        bool is_created = columba_future_wait(created) == COLUMBA_ERROR_OK;
        if (!is_created) {
            fprintf(stderr, "columba-chaos: creating %s: %s\n", conversation->name,
                    columba_future_error(created)->text);
        }
        columba_future_destroy(created);
        if (!is_created) {
            return false;
        }
    }
    return true;
}

static bool are_idle(const struct crew *crew)
{
    size_t idle = 0;
    for (size_t i = 0; i < crew->count; i++) {
        idle += app_is_idle(&crew->apps[i]);
    }
    return idle == crew->count;
}

static void work(struct crew *crew)
{
    while (!is_stopped) {
        crew_listen(crew);
        for (size_t i = 0; i < crew->count; i++) {
            app_step(&crew->apps[i]);
        }
        crew_dispatch(crew);
    }
    while (!are_idle(crew)) {
        crew_dispatch(crew);
    }
    /* The others end without a word, as those do that are killed. */
    for (size_t i = 0; i < crew->count; i += CROWD_DEVICES) {
        app_leave(&crew->apps[i]);
    }
}

bool work_run(const char *contacts, uint64_t seed, FILE *history)
{
    static struct crew crew;
    signal(SIGTERM, stop);
    signal(SIGINT, stop);
    /* A device that the nodes do not know yet would be told nothing of what came before. */
    bool is_ready = crew_open(&crew, contacts, seed, history) &&
                    create_conversations(crew.apps[0].client) && crew_catch_up(&crew, READY_MS);
    if (is_ready) {
        puts("ready");
        fflush(stdout);
        work(&crew);
        printf("%llu calls\n", (unsigned long long)crew.notes.calls);
    }
    crew_close(&crew);
    return is_ready;
}
