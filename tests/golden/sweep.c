/*
 * The golden scenes once more, with one mishap each time (tests/golden/mishap.h): the process forks
 * at each place where something can go wrong, and the child has it go wrong, plays on to the next
 * request, mends all that the scene has broken and lets time pass. It is held against a child that
 * had no mishap:
 *
 *   - the request has the same answer, one that tells of trouble, or one that is counted as
 * dropped;
 *   - if it has the same answer, histories, members and inboxes end up the same, and devices are
 *     woken as well;
 *   - no request is left waiting, no message in an outbox, and all memory is given back.
 *
 *     columba-mishaps [--every N | --last] SCENE…
 *
 * With --every only each Nth place is tried, with --last only those that the last scene adds.
 *
 * It ends at the first one that does not hold; with TRACE in the environment it shows what
 * followed.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/limits.h"
#include "tests/golden/mishap.h"
#include "tests/golden/scene.h"
#include "tests/golden/stage.h"

#define PLACES_MAX (1u << 18)
#define KNOWN_MAX 8u
#define TEXT_BYTES (16u * KIB)
/* Time-outs, a take-over and hints have had their turn by then. */
#define CALM_MS 30000u

void __real_stage_ask(struct stage *stage, uint16_t node, const struct message *request);
void __real_stage_destroy(struct stage *stage);

struct known {
    struct id ids[KNOWN_MAX];
    unsigned count;
};

struct outcome {
    char answer[TEXT_BYTES];
    char stored[TEXT_BYTES]; /* as clients read it */
    char left[128];
    bool has_woken;   /* a device */
    bool has_dropped; /* an answer or a request, for want of memory */
};

static struct {
    const char *path;
    FILE *out;
    char *text;
    size_t size;
    size_t asked_at; /* in the text */
    enum message_type asked;
    bool has_lucky; /* that child has run for this request */
    bool is_rough;  /* replicas differ and requests get lost anyway: it matters who is asked when */
    struct known users, conversations;
} scene;

static enum role { PARENT, LUCKY_CHILD, UNLUCKY_CHILD } role;
static struct outcome *lucky; /* shared by all processes */
static unsigned every = 1, places;
static bool is_passed_over;

/* ---- the children ---- */

/* What clients were answered from there on, without sentences, which take memory. Devices are told
 * of things in portions that depend on when they come. */
static void answers_copy(size_t from, char *out)
{
    fflush(scene.out);
    size_t used = 0;
    out[0] = '\0';
    for (const char *at = scene.text + from; (at = strstr(at, "-> client: ")) != NULL;) {
        at += strlen("-> client: ");
        if (strncmp(at, "SYNC_EVENTS", strlen("SYNC_EVENTS")) != 0) {
            used += (size_t)snprintf(out + used, TEXT_BYTES - used, "%.*s\n",
                                     (int)strcspn(at, "\"\n"), at);
            COLUMBA_ASSERT(used < TEXT_BYTES);
        }
    }
}

static void calm_down(struct stage *stage)
{
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        for (uint16_t to = 0; to < STAGE_NODES; to++) {
            stage_link_set(stage, node, to, false);
        }
        stage_node_speaks(stage, node);
        stage_node_full(stage, node, false);
        stage_node_release(stage, node);
        stage_disk_stalls(stage, node, false);
        stage_reads_fail(stage, node, false);
        stage_node_returns(stage, node);
    }
    stage_wait(stage, CALM_MS);
}

static void all_read(struct stage *stage)
{
    stage_user(stage, &(struct id){{0}});
    for (unsigned i = 0; i < scene.conversations.count; i++) {
        struct message history = {.type = MESSAGE_HISTORY_READ};
        struct message members = {.type = MESSAGE_MEMBERS_READ};
        history.history_read.conversation = scene.conversations.ids[i];
        members.members_read.conversation = scene.conversations.ids[i];
        history.history_read.consistency = members.members_read.consistency = CONSISTENCY_ALL;
        __real_stage_ask(stage, 0, &history);
        __real_stage_ask(stage, 1, &members);
    }
    for (unsigned i = 0; i < scene.users.count; i++) {
        struct message inbox = {.type = MESSAGE_INBOX_READ};
        inbox.inbox_read.user = scene.users.ids[i];
        inbox.inbox_read.consistency = CONSISTENCY_ALL;
        __real_stage_ask(stage, 2, &inbox);
    }
}

static void outcome_get(struct stage *stage, struct outcome *out)
{
    calm_down(stage);
    answers_copy(scene.asked_at, out->answer);
    out->has_woken = strstr(scene.text + scene.asked_at, " wakes the ") != NULL;
    size_t read_at = scene.size;
    unsigned long long waiting = 0, untold = 0;
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        struct core_counters counters;
        core_counters_get(mishap_core(node), &counters);
        waiting += core_in_flight(mishap_core(node));
        out->has_dropped = out->has_dropped || counters.effects_dropped > 0;
        untold += counters.outbox_entries;
    }
    all_read(stage);
    answers_copy(read_at, out->stored);
    __real_stage_destroy(stage);
    snprintf(out->left, sizeof out->left, "%llu under way, %llu in outboxes, %llu blocks\n",
             waiting, untold, (unsigned long long)mishap_blocks_out());
}

static bool has_any(const char *text, const char *const *words)
{
    while (*words != NULL && strstr(text, *words) == NULL) {
        words++;
    }
    return *words != NULL;
}

/* An answer that says itself that it is not all there is to say. */
static bool tells_of_trouble(const char *answers)
{
    static const char *const signs[] = {"NO_MEMORY", "OVERLOADED",  "TIMEOUT",   "STATUS IO",
                                        "_UNKNOWN",  "UNAVAILABLE", "uncounted", "undecided",
                                        " newest -", NULL};
    return has_any(answers, signs);
}

static bool is_alike(const char *what, const char *expected, const char *got)
{
    bool is = strcmp(expected, got) == 0;
    if (!is) {
        fprintf(stderr, "%s without the mishap:\n%swith it:\n%s", what, expected, got);
    }
    return is;
}

static bool outcome_holds(const struct outcome *outcome)
{
    if (!is_alike("left", lucky->left, outcome->left)) {
        return false;
    }
    bool is_unanswered = outcome->has_dropped && strlen(outcome->answer) < strlen(lucky->answer);
    if (is_unanswered || tells_of_trouble(outcome->answer) || tells_of_trouble(lucky->answer)) {
        return true;
    }
    bool is_excused = scene.is_rough && strcmp(lucky->answer, outcome->answer) != 0;
    return is_excused || (is_alike("answered", lucky->answer, outcome->answer) &&
                          is_alike("stored", lucky->stored, outcome->stored) &&
                          (outcome->has_woken || !lucky->has_woken));
}

/* A child lives until the scene's next request, or its end. */
static void child_end(struct stage *stage)
{
    static struct outcome outcome;
    if (role == PARENT) {
        return;
    }
    outcome_get(stage, role == LUCKY_CHILD ? lucky : &outcome);
    bool holds = role == LUCKY_CHILD || outcome_holds(&outcome);
    if (!holds && getenv("TRACE") != NULL) {
        fputs(scene.text + scene.asked_at, stderr);
    }
    _exit(holds ? 0 : 1);
}

/* ---- the parent ---- */

/* True in the child; the parent goes on when that has ended. */
static bool child_begin(enum role child_role, const char *what)
{
    pid_t child = fork();
    COLUMBA_ASSERT(child >= 0);
    if (child == 0) {
        role = child_role;
        mishaps_choose(NULL);
        return true;
    }
    int status;
    if (waitpid(child, &status, 0) != child || status != 0) {
        fflush(scene.out);
        fprintf(stderr, "%s: %s, after\n%s\n", scene.path, what, scene.text + scene.asked_at);
        _exit(1);
    }
    return false;
}

/* Each place once for each type of request. */
static bool goes_wrong(const char *what, uint64_t place)
{
    static uint64_t seen[PLACES_MAX];
    uint64_t key = (place + 2u * scene.asked) | 1u;
    size_t slot = key / 2 % PLACES_MAX;
    while (seen[slot] != 0 && seen[slot] != key) {
        slot = (slot + 1) % PLACES_MAX;
    }
    if (seen[slot] == key) {
        return false;
    }
    seen[slot] = key;
    COLUMBA_ASSERT(places < PLACES_MAX / 2);
    if (++places % every != 0 || is_passed_over) {
        return false;
    }
    if (!scene.has_lucky && child_begin(LUCKY_CHILD, "nothing goes wrong")) {
        return false;
    }
    scene.has_lucky = true;
    return child_begin(UNLUCKY_CHILD, what);
}

static void known_add(struct known *known, struct id id)
{
    for (unsigned i = 0; i < known->count; i++) {
        if (id_equal(&known->ids[i], &id)) {
            return;
        }
    }
    if (known->count < KNOWN_MAX) {
        known->ids[known->count++] = id;
    }
}

static void users_add(const struct message_member *members, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        known_add(&scene.users, id_of_name(ID_USER, members[i].name));
    }
}

void __wrap_stage_ask(struct stage *stage, uint16_t node, const struct message *request)
{
    child_end(stage);
    if (request->type == MESSAGE_CONVERSATION_CREATE) {
        const struct message_conversation_create *create = &request->conversation_create;
        known_add(&scene.conversations, id_of_name(ID_CONVERSATION, create->name));
        users_add(create->members, create->member_count);
    } else if (request->type == MESSAGE_MEMBERS_CHANGE) {
        users_add(request->members_change.members, request->members_change.member_count);
    }
    fflush(scene.out);
    scene.asked_at = scene.size;
    scene.asked = request->type;
    scene.has_lucky = false;
    mishaps_choose(goes_wrong);
    __real_stage_ask(stage, node, request);
}

void __wrap_stage_destroy(struct stage *stage)
{
    child_end(stage);
    mishaps_choose(NULL);
    __real_stage_destroy(stage);
}

static void scene_sweep(const char *path)
{
    static const char *const rough[] = {"> silent",  "> cut",   "> hold",
                                        "> restart", "> stall", NULL};
    char *script = scene_read(path);
    memset(&scene, 0, sizeof scene);
    scene.path = path;
    scene.out = open_memstream(&scene.text, &scene.size);
    COLUMBA_ASSERT(script != NULL && scene.out != NULL);
    scene.is_rough = has_any(script, rough);
    bool is_stopped = strstr(script, "> fail-commits") != NULL; /* a shell would end that node */
    int result = is_stopped ? 0 : scene_play(path, script, scene.out);
    COLUMBA_ASSERT(result == 0);
    fclose(scene.out);
    free(scene.text);
    free(script);
}

int main(int argc, char **argv)
{
    bool is_last_only = argc > 1 && strcmp(argv[1], "--last") == 0;
    int first = argc > 2 && strcmp(argv[1], "--every") == 0 ? 3 : 1 + is_last_only;
    every = first == 3 ? (unsigned)strtoul(argv[2], NULL, 10) : 1;
    lucky = mmap(NULL, sizeof *lucky, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    COLUMBA_ASSERT(lucky != MAP_FAILED && every > 0);
    for (int i = first; i < argc; i++) {
        is_passed_over = is_last_only && i + 1 < argc;
        scene_sweep(argv[i]);
    }
    printf("%u places\n", places);
    return places > 0 ? 0 : 1;
}
