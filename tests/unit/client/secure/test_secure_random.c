/* Devices of four people send, read, add and remove each other in every order, one question at a
 * time, with answers that are lost and programs that end: whoever was in the sender's group reads
 * the message, whoever was not does not. COLUMBA_SECURE_RANDOM="SEED RUNS" for more. */
#include "secure_world.h"

#define STEPS 1500u
#define DEVICES 5u

struct player {
    struct device *device;
    const char *user;
    const char *name;
    struct doing doing;
    bool is_busy;
    size_t next; /* message to read */
    bool is_reading;
    int64_t group;    /* the newest one that it has had, by its number in the file */
    uint64_t entered; /* the epoch it was seen in first, of a second one and later ones */
};

static uint64_t state;
static struct player players[DEVICES];
static size_t read_right, read_not;

static uint32_t below(uint32_t limit)
{
    state = state * 6364136223846793005ull + 1442695040888963407ull;
    return (uint32_t)(state >> 33) % limit;
}

static bool was_reader(const struct player *player, const struct sent *sent)
{
    char own[64];
    snprintf(own, sizeof(own), "%s/%s", player->user, player->name);
    for (size_t i = 0; i < sent->reader_count; i++) {
        if (strcmp(sent->readers[i], own) == 0) {
            return true;
        }
    }
    return false;
}

static void group_note(struct player *player)
{
    const struct member_group *group = player->device->group;
    if (group != NULL && group->number > player->group) {
        player->entered = player->group > 0 ? mls_group_epoch(group->mls) : 0;
        player->group = group->number;
    }
}

/* Sealed before the reader was removed, and sent after it was let in again: that it was in then
 * helps nobody. */
static bool is_too_late(const struct player *player, const struct sent *sent)
{
    struct mls_message_view view;
    assert_int_equal(mls_peek(slice_of(sent->body, sent->size), &view), MLS_OK);
    return view.epoch < player->entered;
}

static void read_check(struct player *player)
{
    const struct sent *sent = &sents[player->next];
    char text[64], id[COLUMBA_ID_TEXT_BYTES];
    columba_id_to_text(&sent->id, id);
    snprintf(text, sizeof(text), "%s", id);
    bool is_read = strcmp(player->doing.text, text) == 0;
    if (is_read != was_reader(player, sent) && (is_read || !is_too_late(player, sent))) {
        fail_msg("%s's %s, message %zu of %s: %s", player->user, player->name, player->next,
                 sent->from, player->doing.text);
    }
    read_right += is_read;
    read_not += !is_read;
    if (++player->next == sent_count) {
        assert_int_equal(file_all_read(player->device), COLUMBA_OK);
    }
}

static void player_ended(struct player *player)
{
    static const enum columba_error_code known[] = {
        COLUMBA_ERROR_OK,           COLUMBA_ERROR_UNAVAILABLE,   COLUMBA_ERROR_NOT_ALLOWED,
        COLUMBA_ERROR_NOT_A_MEMBER, COLUMBA_ERROR_STALE_MEMBERS, COLUMBA_ERROR_NOT_FOUND,
    };
    bool is_known = false;
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        is_known = is_known || player->doing.code == known[i];
    }
    if (!is_known) {
        fail_msg("%s's %s: %s", player->user, player->name, player->doing.said);
    }
    player->is_busy = false;
    group_note(player);
    if (player->is_reading && player->doing.code == COLUMBA_ERROR_OK) {
        read_check(player);
    }
}

static void read_begin(struct player *player)
{
    const struct sent *sent = &sents[player->next];
    player->is_reading = true;
    player->doing = (struct doing){.task = {.message = sent->id,
                                            .from = sent->from,
                                            .body = slice_of(sent->body, sent->size)}};
    doing_begin(player->device, &player->doing, message_read);
}

/* Its text is its id. */
static void send_begin(struct player *player)
{
    static char texts[DEVICES][COLUMBA_ID_TEXT_BYTES];
    char *text = texts[player - players];
    player->doing = say_begin(player->device, "");
    columba_id_to_text(&player->doing.task.message, text);
    player->doing.task.body = content_of(player->user, text);
    doing_begin(player->device, &player->doing, message_send);
}

static void player_change_begin(struct player *player)
{
    const char *whom = players[below(DEVICES)].user;
    bool is_removal = below(2) == 0 && strcmp(whom, player->user) != 0 && strcmp(whom, "ann") != 0;
    player->doing = (struct doing){.names = {whom}};
    player->doing.task.members = player->doing.names;
    player->doing.task.member_count = 1;
    doing_begin(player->device, &player->doing, is_removal ? members_remove : members_add);
}

/* Ann's phone lets her laptop in, puts it out, or does what is left of either. */
static void devices_begin(struct player *player)
{
    static const task_step steps[] = {people_link, people_unlink, members_update, members_update};
    player->doing = (struct doing){.names = {"laptop"}};
    player->doing.task.members = player->doing.names;
    player->doing.task.member_count = 1;
    player->doing.task.digits = digits_of(players[1].device);
    player->device->updated = 0;
    doing_begin(player->device, &player->doing, steps[below(4)]);
}

static void player_begin(struct player *player)
{
    uint32_t what = below(10);
    player->is_busy = true;
    player->is_reading = false;
    if (what < 6 && player->next < sent_count) {
        read_begin(player);
    } else if (what < 8 || member_find(player->user) == member_count) {
        send_begin(player);
    } else if (player == &players[0] && below(2) == 0) {
        devices_begin(player);
    } else {
        player_change_begin(player);
    }
}

static void player_dies(struct player *player)
{
    if (player->is_busy && below(2) == 0) {
        world_do(player->device);
    }
    device_close(player->device);
    player->device = device_of(player->user, player->name);
    player->is_busy = false;
}

static void player_step(struct player *player, bool has_faults)
{
    if (!player->is_busy) {
        player_begin(player);
    } else if (has_faults && below(60) == 0) {
        player_dies(player);
        return;
    } else {
        world_step_but(player->device, has_faults && below(40) == 0 ? ERR_UNAVAILABLE : COLUMBA_OK);
    }
    if (player->doing.is_done) {
        player_ended(player);
    }
}

static void run(uint64_t seed)
{
    static const char *const names[DEVICES][2] = {
        {"ann", "phone"}, {"ann", "laptop"}, {"bob", "phone"}, {"carl", "phone"}, {"dave", "pad"}};
    state = seed;
    world_begin();
    is_backlog_kept = true;
    member_set("ann", true);
    member_set("bob", true);
    for (unsigned i = 0; i < DEVICES; i++) {
        players[i] = (struct player){.user = names[i][0], .name = names[i][1]};
        players[i].device =
            i == 1 ? linked(players[0].device, names[i][1]) : published(names[i][0], names[i][1]);
    }
    send_begin(&players[0]);
    doing_end(players[0].device, &players[0].doing);
    for (unsigned i = 0; i < STEPS; i++) {
        player_step(&players[below(DEVICES)], true);
    }
    /* Everybody comes to an end, and reads the rest. */
    for (unsigned i = 0; i < DEVICES; i++) {
        while (players[i].is_busy) {
            player_step(&players[i], false);
        }
    }
    for (unsigned i = 0; i < DEVICES; i++) {
        while (players[i].next < sent_count) {
            players[i].is_busy = true;
            read_begin(&players[i]);
            doing_end(players[i].device, &players[i].doing);
            player_ended(&players[i]);
        }
        device_close(players[i].device);
    }
    world_end();
}

static void who_was_in_reads_and_nobody_else(void **unused)
{
    (void)unused;
    unsigned long long seed = 1, runs = 5;
    const char *wanted = getenv("COLUMBA_SECURE_RANDOM");
    if (wanted != NULL) {
        assert_int_equal(sscanf(wanted, "%llu %llu", &seed, &runs), 2);
    }
    for (; runs > 0; runs--, seed++) {
        print_message("seed %llu\n", seed);
        run(seed);
    }
    print_message("%zu messages read, %zu not to be read\n", read_right, read_not);
    assert_true(read_right > 100 && read_not > 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_was_in_reads_and_nobody_else),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
