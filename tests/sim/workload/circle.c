#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/assert.h"
#include "tests/sim/workload/circle_parts.h"

#define SECOND_US ((uint64_t)MICROSECONDS_PER_SECOND)
#define TURN_MEAN_US 250000u
#define CALM_TURN_US 400000u
/* By then an add that has failed for its caller has come through, or never does. */
#define DOUBT_US (20u * SECOND_US)
/* Room for those of the end. */
#define TEXTS_IN_WEATHER_MAX (CIRCLE_TEXTS_MAX - 64u)

static const char *const names[CIRCLE_DEVICES][2] = {
    [ANN] = {"ann", "phone"},   [ANNS_LAPTOP] = {"ann", "laptop"}, [BOB] = {"bob", "phone"},
    [CARL] = {"carl", "phone"}, [DAVE] = {"dave", "phone"},        [EMMA] = {"emma", "phone"}};

static struct circle_device *device_of(struct handset *handset)
{
    return container_of(handset, struct circle_device, member.handset);
}

static void note(const struct circle_device *device, const char *what, const char *detail)
{
    trace_note(&device->circle->world->trace, "%s's %s %s%s", device->member.user,
               device->member.name, what, detail);
}

/* ---- between a device and the nodes ---- */

static enum deceit_subject subject_of(const struct member *member, const struct message *request)
{
    const struct ask *ask = &member->secure->device->ask;
    if (request->type == MESSAGE_WIDE_READ && ask->type == ASK_GET) {
        return strcmp(ask->of.read.table, "mls packages") == 0 ? DECEIT_PACKAGE : DECEIT_NONE;
    }
    if (request->type != MESSAGE_REGISTER_READ || ask->type != ASK_REGISTER) {
        return DECEIT_NONE;
    }
    return strstr(ask->of.name, "mls roster") != NULL  ? DECEIT_ROSTER
           : strstr(ask->of.name, "mls epoch") != NULL ? DECEIT_COMMIT
                                                       : DECEIT_NONE;
}

static bool leaves(struct handset *handset, uint64_t request_id, const struct message *request)
{
    struct circle_device *device = device_of(handset);
    if (device->is_cut_off) {
        return false;
    }
    if (circle_place_of(device) == BOB && device->member.secure != NULL) {
        deceit_asked(&device->circle->deceit, request_id, subject_of(&device->member, request));
    }
    if (request->type == MESSAGE_SEND) {
        char id[ID_TEXT_BYTES];
        id_to_text(&request->send.message, id);
        note(device, "sends ", id);
        device->is_cut_off = device->ends_behind_text;
        circle_note_sent(device, &request->send);
    }
    return true;
}

static void events_note(const struct circle_device *device, const struct message_sync_events *told)
{
    char id[ID_TEXT_BYTES];
    for (uint32_t i = 0; i < told->event_count; i++) {
        const struct message_sync_event *event = &told->events[i];
        bool is_undecided = event->row > 0 && told->rows[event->row - 1].is_undecided;
        if (event->kind == HAPPENED_MESSAGE) {
            id_to_text(&event->message, id);
            note(device, is_undecided ? "is told of, undecided, " : "is told of ", id);
        }
    }
    if (told->has_gap) {
        note(device, "is told of a gap", "");
    }
}

static void comes(struct handset *handset, uint64_t request_id, struct message *answer)
{
    static const char *const subjects[] = {"", "a text", "a key package", "a roster", "a commit"};
    struct circle_device *device = device_of(handset);
    struct circle *circle = device->circle;
    if (answer->type == MESSAGE_SYNC_EVENTS) {
        events_note(device, &answer->sync_events);
    }
    if (circle_place_of(device) == BOB && !circle->world->is_calm) {
        enum deceit_subject lie =
            deceit_alter(&circle->deceit, request_id, answer, &handset->arena);
        circle->has_withheld |= lie == DECEIT_COMMIT;
        if (lie != DECEIT_NONE) {
            note(device, "is lied to about ", subjects[lie]);
        }
    }
}

static void logs(struct handset *handset, const char *text)
{
    note(device_of(handset), "logs: ", text);
    if (strstr(text, mls_error_text(MLS_ERR_STALE_EPOCH)) != NULL) {
        circle_note_late(device_of(handset), text);
    }
}

/* ---- guests ---- */

static void change_begin(struct circle_device *by, struct circle_device *guest, bool is_adding)
{
    struct member *member = &by->member;
    const struct columba_members_change change = {.by = member->user,
                                                  .conversation = CIRCLE_NAME,
                                                  .members = &guest->member.user,
                                                  .member_count = 1};
    /* Without keys, it is left to the next who sends. */
    bool has_keys = random_chance(&by->circle->random, 600);
    if (member->secure == NULL || member->call != NULL) {
        return;
    }
    note(by, is_adding ? "adds " : "removes ", guest->member.user);
    guest->adds += is_adding;
    guest->adds_under_way += is_adding;
    guest->is_out = guest->is_out && !is_adding;
    by->guest = guest;
    by->is_adding = is_adding;
    by->adds_before = guest->adds;
    if (has_keys) {
        member->call =
            (is_adding ? columba_secure_add : columba_secure_remove)(member->secure, &change, NULL);
    } else {
        member->call = (is_adding ? columba_members_add
                                  : columba_members_remove)(member->handset.client, &change, NULL);
    }
    handset_wake(&member->handset);
}

static void change_end(struct circle_device *by, bool is_done)
{
    struct circle_device *guest = by->guest;
    uint64_t now_us = world_now_us(by->circle->world);
    by->guest = NULL;
    if (guest != NULL && by->is_adding) {
        guest->adds++;
        guest->adds_under_way--;
        guest->doubt_until_us = is_done ? guest->doubt_until_us : now_us + DOUBT_US;
    } else if (guest != NULL && is_done && !guest->is_out && guest->adds == by->adds_before &&
               guest->adds_under_way == 0 && now_us >= guest->doubt_until_us) {
        guest->is_out = true;
        guest->out_from_text = by->circle->text_count;
    }
}

static void calls_look(struct circle *circle)
{
    for (unsigned i = 0; i < CIRCLE_DEVICES; i++) {
        struct circle_device *device = &circle->devices[i];
        struct columba_future *call = member_answer(&device->member);
        if (call != NULL) {
            note(device, "is answered: ", columba_future_error(call)->text);
            change_end(device, columba_future_code(call) == COLUMBA_ERROR_OK);
            columba_future_destroy(call);
        }
    }
}

/* ---- what happens in bad weather ---- */

static struct circle_device *any_below(struct circle *circle, unsigned count)
{
    return &circle->devices[random_under(&circle->random, count)];
}

static struct circle_device *any_guest(struct circle *circle)
{
    return &circle->devices[random_between(&circle->random, FIRST_GUEST, CIRCLE_DEVICES - 1)];
}

static void one_writes(struct circle *circle)
{
    struct circle_device *device = any_below(circle, CIRCLE_DEVICES);
    if (device->member.secure != NULL && circle->text_count < TEXTS_IN_WEATHER_MAX) {
        circle_write(device);
    }
}

static void one_changes(struct circle *circle)
{
    struct circle_device *by = any_below(circle, FIRST_GUEST), *guest = any_guest(circle);
    change_begin(by, guest, random_chance(&circle->random, 500));
}

static void all_change(struct circle *circle)
{
    for (unsigned i = 0; i < FIRST_GUEST; i++) {
        struct circle_device *guest = any_guest(circle);
        change_begin(&circle->devices[i], guest, random_chance(&circle->random, 500));
    }
}

static void device_stop(struct circle_device *device)
{
    note(device, "ends", "");
    change_end(device, false);
    member_stop(&device->member);
    device->is_cut_off = device->ends_behind_text = false;
}

static void one_ends(struct circle *circle)
{
    device_stop(any_below(circle, CIRCLE_DEVICES));
}

static void carl_backs_up(struct circle *circle)
{
    note(&circle->devices[CARL], "is backed up", "");
    member_back_up(&circle->devices[CARL].member);
}

/* What he was told is stored is noted first: his store will not know. */
static void carl_is_restored(struct circle *circle)
{
    struct circle_device *carl = &circle->devices[CARL];
    if (carl->member.has_backup) {
        circle_note_stored(carl);
        device_stop(carl);
        note(carl, "is put back", "");
        member_restore(&carl->member);
    }
}

/* The worst moments for both: the copy lacks one text, and nothing has left after that. */
static void carl_is_unlucky(struct circle *circle)
{
    struct circle_device *carl = &circle->devices[CARL];
    if (carl->member.secure != NULL && circle->text_count < TEXTS_IN_WEATHER_MAX) {
        carl_backs_up(circle);
        carl->ends_behind_text = true;
        circle_write(carl);
    }
}

static void rubbish_is_written(struct circle *circle)
{
    struct circle_device *by = any_below(circle, FIRST_GUEST);
    struct member *member = &by->member;
    if (member->secure == NULL || member->call != NULL ||
        list_is_empty(&member->secure->device->groups)) {
        return;
    }
    const struct member_group *group =
        container_of(member->secure->device->groups.next, struct member_group, link);
    char id[ID_TEXT_BYTES], name[COLUMBA_NAME_MAX_BYTES];
    uint8_t rubbish[200];
    id_to_text(&group->conversation, id);
    snprintf(name, sizeof name, "mls epoch %s %" PRIu64, id, mls_group_epoch(group->mls));
    random_bytes(&circle->random, rubbish, sizeof rubbish);
    const struct columba_cas_change change = {
        .name = name, .value = rubbish, .value_bytes = sizeof rubbish};
    note(by, "writes rubbish to ", name);
    member->call = columba_cas(member->handset.client, &change, NULL);
    handset_wake(&member->handset);
}

static const struct {
    uint32_t permille;
    void (*happen)(struct circle *circle);
} happenings[] = {{730, one_writes},     {90, one_changes},       {40, all_change},
                  {50, one_ends},        {25, carl_backs_up},     {20, carl_is_restored},
                  {25, carl_is_unlucky}, {20, rubbish_is_written}};

static void weather_step(struct circle *circle)
{
    uint32_t drawn = (uint32_t)random_under(&circle->random, 1000);
    size_t i = 0;
    while (drawn >= happenings[i].permille) {
        drawn -= happenings[i++].permille;
    }
    happenings[i].happen(circle);
}

/* ---- how it begins: each call until it is done ---- */

static struct columba_future *conversation_make(struct circle *circle, struct member *ann)
{
    const char *const members[] = {names[BOB][0], names[CARL][0], names[DAVE][0]};
    const struct columba_conversation_new made = {
        .name = CIRCLE_NAME, .members = members, .member_count = 3, .by = ann->user};
    (void)circle;
    return columba_conversation_create(ann->handset.client, &made, NULL);
}

static struct columba_future *admins_name(struct circle *circle, struct member *ann)
{
    const char *const members[] = {names[BOB][0], names[CARL][0]};
    const struct columba_members_change change = {.by = ann->user,
                                                  .conversation = CIRCLE_NAME,
                                                  .members = members,
                                                  .member_count = 2,
                                                  .role = COLUMBA_ROLE_ADMIN};
    (void)circle;
    return columba_members_set_role(ann->handset.client, &change, NULL);
}

static struct columba_future *laptop_link(struct circle *circle, struct member *ann)
{
    const struct device *laptop = circle->devices[ANNS_LAPTOP].member.secure->device;
    char digits[ROSTER_DIGITS_BYTES];
    roster_device_digits(slice_of_text(laptop->user), slice_of_text(laptop->name),
                         mls_identity_signature_key(laptop->identity), digits);
    return columba_secure_link(ann->secure, laptop->name, digits, NULL);
}

static struct columba_future *(*const beginning[])(struct circle *circle, struct member *ann) = {
    conversation_make, admins_name, laptop_link};
#define BEGINNING_STEPS (sizeof beginning / sizeof beginning[0])

/* Ann's phone is her first device, so the laptop starts after it. */
static bool all_are_ready(struct circle *circle)
{
    bool are_ready = true;
    for (unsigned i = 0; i < CIRCLE_DEVICES; i++) {
        struct member *member = &circle->devices[i].member;
        if (member->secure == NULL && (i != ANNS_LAPTOP || are_ready)) {
            member_start(member);
        }
        are_ready = are_ready && member_is_ready(member);
    }
    return are_ready;
}

/* At its end three make the group at once. Lies begin when there is one: who is shown no laptop
 * need not add it. */
static void beginning_step(struct circle *circle)
{
    struct member *ann = &circle->devices[ANN].member;
    struct columba_future *answer = member_answer(ann);
    circle->step += answer != NULL && columba_future_code(answer) == COLUMBA_ERROR_OK;
    columba_future_destroy(answer);
    if (circle->step == BEGINNING_STEPS) {
        circle_write(&circle->devices[ANN]);
        circle_write(&circle->devices[BOB]);
        circle_write(&circle->devices[CARL]);
    } else if (ann->call == NULL && all_are_ready(circle)) {
        ann->call = beginning[circle->step](circle, ann);
        handset_wake(&ann->handset);
    }
}

/* ---- turns ---- */

static void programs_restart(struct circle *circle, bool is_calm)
{
    if (circle->devices[CARL].is_cut_off) {
        carl_is_restored(circle);
    }
    circle->devices[CARL].ends_behind_text &= !is_calm;
    for (unsigned i = 0; i < CIRCLE_DEVICES; i++) {
        struct circle_device *device = &circle->devices[i];
        if (member_is_displaced(&device->member)) {
            device_stop(device);
        }
        if (device->member.secure == NULL && (is_calm || random_chance(&circle->random, 200))) {
            note(device, "starts", "");
            member_start(&device->member);
        }
    }
}

static void turn(void *context, uint64_t argument)
{
    struct circle *circle = context;
    struct world *world = circle->world;
    struct member *bob = &circle->devices[BOB].member;
    (void)argument;
    if (world->is_calm && circle->end.since_us == 0) {
        circle->end.since_us = world_now_us(world);
    }
    bool is_calm = circle->end.since_us > 0;
    if (circle->step < BEGINNING_STEPS && is_calm &&
        world_now_us(world) - circle->end.since_us > SETTLE_MAX_US / 2) {
        findings_add(&world->findings, "the circle does not get past step %u of its beginning",
                     circle->step);
        circle_close(circle);
    } else if (circle->step < BEGINNING_STEPS) {
        beginning_step(circle);
    } else {
        calls_look(circle);
        programs_restart(circle, is_calm);
        if (circle->deceit.permille == 0 && bob->secure != NULL && member_has_sent_all(bob)) {
            circle->deceit.permille = (uint32_t)random_between(&circle->random, 20, 200);
        }
        (is_calm ? circle_end_step : weather_step)(circle);
    }
    if (!circle->is_done) {
        uint64_t pause_us =
            is_calm ? CALM_TURN_US : random_exponential(&circle->random, TURN_MEAN_US);
        schedule_after(&world->schedule, 1 + pause_us, turn, circle, 0);
    }
}

void circle_start(struct circle *circle)
{
    if (circle != NULL) {
        turn(circle, 0);
    }
}

bool circle_is_done(const struct circle *circle)
{
    return circle == NULL || circle->is_done;
}

/* ---- life ---- */

/* In memory where the system has such a place: files are synced for every text. */
static void folder_make(struct circle *circle)
{
    snprintf(circle->folder, sizeof circle->folder, "%s/columba-sim-XXXXXX",
             access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
    const char *made = mkdtemp(circle->folder);
    COLUMBA_ASSERT(made != NULL);
}

struct circle *circle_create(struct world *world, uint32_t endpoint)
{
    if (!world->plan.has_circle) {
        return NULL;
    }
    struct circle *circle = calloc(1, sizeof *circle);
    COLUMBA_ASSERT(circle != NULL);
    circle->world = world;
    random_stream(&circle->random, world->options.seed, STREAM_CIRCLE);
    random_stream(&circle->deceit.random, world->options.seed, STREAM_DECEIT);
    circle->deceit.withholds = world->options.seed % 3 == 0;
    handsets_begin(world);
    folder_make(circle);
    for (unsigned i = 0; i < CIRCLE_DEVICES; i++) {
        struct member *member = &circle->devices[i].member;
        circle->devices[i].circle = circle;
        *member = (struct member){.user = names[i][0],
                                  .name = names[i][1],
                                  .handset = {.leaves = leaves, .comes = comes, .logs = logs}};
        snprintf(member->path, sizeof member->path, "%s/%u", circle->folder, i);
        handset_init(&member->handset, world, endpoint + i);
    }
    return circle;
}

void circle_destroy(struct circle *circle)
{
    if (circle == NULL) {
        return;
    }
    for (unsigned i = 0; i < CIRCLE_DEVICES; i++) {
        member_remove_files(&circle->devices[i].member);
    }
    rmdir(circle->folder);
    free(circle);
}
