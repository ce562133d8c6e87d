#include "tests/sim/faults/uploaders.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "client/files/transfer.h"
#include "tests/sim/workload/handset.h"

#define USERS 3U
#define ROOM "album"
#define FILES_MAX 128U
#define HOLDERS_MAX 512U
#define NO_FILE FILES_MAX
#define RECENT 6U
/* Several times a call's timeout. */
#define UNSENT_S 40U
#define PAUSE_MEAN_US 400000U
#define RACE_MAX_US 15000U
#define DEATH_PERMILLE 40U
#define FULL_SWEEP_PERMILLE 200U
#define AUDIT_ATTEMPTS_MAX 20U

struct file {
    struct attachment stored;
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1]; /* "": its upload has not finished */
    bool is_referred_to;
};

/* A message, or a user's avatar. */
struct holder {
    unsigned user;
    struct columba_id message;
    unsigned file; /* that the last request has put there, if that was acknowledged */
};

struct player {
    struct handset handset;
    struct uploaders *all;
    unsigned number;
    char name[16];
    uint64_t turn; /* an earlier one's timer does nothing */
    struct columba_future *call;
    void (*on_success)(struct player *player);
    struct columba_transfer *upload;
    unsigned file;
    struct holder *holder;
};

struct uploaders {
    struct world *world;
    struct random random;
    struct player players[UPLOADERS];
    struct file files[FILES_MAX];
    unsigned file_count;
    struct holder holders[HOLDERS_MAX]; /* the avatars come first */
    unsigned holder_count;
    bool has_room;
    bool is_over;
    void (*run)(struct world *world, uint64_t until_us);
};

/* ---- calls ---- */

static void step(void *context, uint64_t turn);

static void step_after(struct player *player, uint64_t delay_us)
{
    player->turn++;
    schedule_after(&player->all->world->schedule, 1 + delay_us, step, player, player->turn);
}

static void rest(struct player *player)
{
    columba_future_destroy(player->call);
    player->call = NULL;
    columba_transfer_close(player->upload);
    player->upload = NULL;
    player->file = NO_FILE;
    step_after(player, random_exponential(&player->all->random, PAUSE_MEAN_US));
}

static void on_done(struct columba_future *future, void *context)
{
    struct player *player = context;
    const bool is_done = columba_future_code(future) == COLUMBA_ERROR_OK;
    columba_future_destroy(future);
    player->call = NULL;
    if (is_done && player->on_success != NULL) {
        player->on_success(player);
    }
    if (player->call == NULL) {
        rest(player);
    }
}

static void program_kill(void *context, uint64_t turn)
{
    struct player *player = context;
    if (player->turn == turn && !player->all->is_over) {
        rest(player);
        handset_stop(&player->handset);
    }
}

static void await(struct player *player, struct columba_future *call,
                  void (*on_success)(struct player *player))
{
    struct uploaders *all = player->all;
    COLUMBA_ASSERT(player->call == NULL && call != NULL);
    player->call = call;
    player->on_success = on_success;
    columba_future_set_callback(call, on_done, player);
    handset_wake(&player->handset);
    if (random_chance(&all->random, DEATH_PERMILLE)) {
        schedule_after(&all->world->schedule, random_exponential(&all->random, RACE_MAX_US),
                       program_kill, player, player->turn);
    }
}

/* ---- what users do ---- */

static void holder_acknowledged(struct player *player)
{
    player->holder->file = player->file;
}

static void file_send(struct player *player)
{
    struct uploaders *all = player->all;
    struct columba_client *client = player->handset.client;
    if (all->holder_count == HOLDERS_MAX) {
        return;
    }
    player->holder = &all->holders[all->holder_count];
    all->holder_count++;
    *player->holder = (struct holder){.user = player->number,
                                      .message = columba_message_id_next(client, player->name),
                                      .file = NO_FILE};
    const struct columba_message_send send = {.from = player->name,
                                              .to = ROOM,
                                              .media_url = all->files[player->file].url,
                                              .message = &player->holder->message,
                                              .move_after_ms = COLUMBA_MOVE_NEVER};
    await(player, columba_send(client, &send, NULL), holder_acknowledged);
}

static void avatar_set(struct player *player)
{
    const struct columba_profile_change change = {.user = player->name,
                                                  .avatar = player->all->files[player->file].url};
    player->holder = &player->all->holders[player->number];
    player->holder->file = NO_FILE;
    await(player, columba_profile_set(player->handset.client, &change, NULL), holder_acknowledged);
}

static void upload_written(struct player *player)
{
    struct file *file = &player->all->files[player->file];
    snprintf(file->url, sizeof(file->url), "%s", columba_upload_url(player->upload));
    const uint64_t use = random_under(&player->all->random, 8);
    if (use > 0) {
        (use == 1 ? avatar_set : file_send)(player);
    }
}

static void upload_begun(struct player *player)
{
    await(player, columba_upload_write(player->upload, "photo", strlen("photo")), upload_written);
}

static void file_upload(struct player *player)
{
    struct uploaders *all = player->all;
    const struct columba_upload_new upload = {.from = player->name,
                                              .to = ROOM,
                                              .name = "photo",
                                              .bytes = strlen("photo"),
                                              .quota_bytes = (uint64_t)FILES_MAX * CHUNK_BYTES,
                                              .unsent_s = UNSENT_S};
    player->upload = columba_upload_open(player->handset.client, &upload, NULL, NULL);
    COLUMBA_ASSERT(player->upload != NULL && all->file_count < FILES_MAX);
    player->file = all->file_count;
    all->files[player->file].stored = player->upload->work.entry.file;
    all->file_count++;
    await(player, columba_upload_begin(player->upload), upload_begun);
}

static void file_released(struct player *player)
{
    struct uploaders *all = player->all;
    struct player *rival = &all->players[(player->number + 1) % USERS];
    const struct columba_sweep sweep = {.user = player->name,
                                        .url = all->files[player->file].url,
                                        .conversation = ROOM,
                                        .message = player->holder->message};
    await(player, columba_files_sweep(player->handset.client, &sweep, NULL), NULL);
    if (rival->call == NULL) {
        rival->file = player->file;
        step_after(rival, random_exponential(&all->random, RACE_MAX_US));
    }
}

static void message_release(struct player *player, struct holder *holder)
{
    struct columba_client *client = player->handset.client;
    const struct columba_message_delete deletion = {
        .from = player->name, .conversation = ROOM, .message = holder->message};
    const struct columba_message_edit edit = {
        .from = player->name, .conversation = ROOM, .message = holder->message, .media_url = ""};
    player->holder = holder;
    player->file = holder->file;
    holder->file = NO_FILE;
    await(player,
          random_chance(&player->all->random, 300) ? columba_edit(client, &edit, NULL)
                                                   : columba_delete(client, &deletion, NULL),
          file_released);
}

static void room_created(struct player *player)
{
    player->all->has_room = true;
}

static void user_act(struct player *player)
{
    struct uploaders *all = player->all;
    const unsigned back = 1 + (unsigned)random_under(&all->random, RECENT);
    struct holder *holder = all->holder_count >= USERS + back
                                ? &all->holders[all->holder_count - back]
                                : &all->holders[player->number];
    const bool has_message = !columba_id_is_zero(&holder->message) && holder->file != NO_FILE;
    if (!all->has_room) {
        const char *members[] = {all->players[1].name, all->players[2].name};
        const struct columba_conversation_new room = {
            .name = ROOM, .members = members, .member_count = 2, .by = all->players[0].name};
        await(player, columba_conversation_create(player->handset.client, &room, NULL),
              room_created);
    } else if (player->file != NO_FILE) {
        file_send(player);
    } else if (has_message && holder->user == player->number) {
        message_release(player, holder);
    } else if (has_message && random_chance(&all->random, 200)) {
        player->file = holder->file;
        file_send(player);
    } else if (all->file_count < FILES_MAX && random_chance(&all->random, 400)) {
        file_upload(player);
    }
}

static void step(void *context, uint64_t turn)
{
    struct player *player = context;
    struct uploaders *all = player->all;
    if (player->turn != turn || all->is_over) {
        return;
    }
    if (player->handset.client == NULL) {
        handset_start(&player->handset);
    }
    if (player->number < USERS) {
        user_act(player);
    } else {
        const bool is_full = random_chance(&all->random, FULL_SWEEP_PERMILLE);
        const struct columba_sweep sweep = {.size = sizeof(sweep),
                                            .since_ms = is_full ? 0 : UNIX_EPOCH_MS};
        await(player, columba_files_sweep(player->handset.client, &sweep, NULL), NULL);
    }
    if (player->call == NULL) {
        rest(player);
    }
}

/* ---- the audit ---- */

static void time_pass(struct uploaders *all, uint64_t duration_us)
{
    all->run(all->world, world_now_us(all->world) + duration_us);
}

/* The result lives until the next call. */
static enum columba_error_code audit_wait(struct uploaders *all, struct columba_future *call)
{
    struct player *auditor = &all->players[0];
    columba_future_destroy(auditor->call);
    auditor->call = call;
    handset_wake(&auditor->handset);
    while (!columba_future_is_done(call)) {
        time_pass(all, RACE_MAX_US);
    }
    return columba_future_code(call);
}

/* "" for none. NULL: it cannot be read. */
static const char *holder_read(struct uploaders *all, const struct holder *holder,
                               const struct columba_call *call)
{
    const struct player *auditor = &all->players[0];
    const struct columba_id room = columba_conversation_id(ROOM);
    const char *user = all->players[holder->user].name;
    const enum columba_error_code code = audit_wait(
        all, columba_id_is_zero(&holder->message)
                 ? columba_profiles(auditor->handset.client, &user, 1, call)
                 : columba_fetch_one(auditor->handset.client, &room, &holder->message, call));
    if (code != COLUMBA_ERROR_OK) {
        return code == COLUMBA_ERROR_UNKNOWN_MESSAGE ? "" : NULL;
    }
    const struct columba_history_page *page = columba_future_history(auditor->call);
    return page != NULL ? page->messages[0].media_url
                        : columba_future_profiles(auditor->call)->profiles[0].avatar;
}

static bool has_chunk(struct uploaders *all, const struct file *file)
{
    const struct player *auditor = &all->players[0];
    return audit_wait(all, piece_row_get(auditor->handset.client, &file->stored, 0, NULL)) ==
               COLUMBA_ERROR_OK &&
           columba_future_rows(auditor->call)->row_count > 0;
}

static bool has_entry(struct uploaders *all, const struct file *file)
{
    const struct player *auditor = &all->players[0];
    const struct id before = call_id_beside(file->stored.id, -1);
    const struct columba_id after = id_out(&before);
    (void)audit_wait(all,
                     columba_files_list(auditor->handset.client, file->stored.owner, &after, NULL));
    const struct columba_file_page *page = columba_future_files(auditor->call);
    return page != NULL && page->count > 0 &&
           memcmp(page->files[0].id.bytes, file->stored.id.bytes, ID_BYTES) == 0;
}

static void holders_audit(struct uploaders *all, const struct columba_call *call)
{
    for (unsigned i = 0; i < all->holder_count; i++) {
        const struct holder *holder = &all->holders[i];
        const char *url = holder_read(all, holder, call);
        for (unsigned k = 0; k < all->file_count; k++) {
            all->files[k].is_referred_to |=
                url == NULL || (*url != '\0' && strcmp(url, all->files[k].url) == 0);
        }
        const struct file *file = holder->file != NO_FILE ? &all->files[holder->file] : NULL;
        if (file != NULL && url != NULL && strcmp(url, file->url) == 0 &&
            !(has_chunk(all, file) && has_entry(all, file))) {
            findings_add(&all->world->findings, "file %u was removed, although it is in use",
                         holder->file);
        }
    }
}

static void partition_repair(struct uploaders *all, struct file_row row,
                             const struct columba_call *call)
{
    struct file_job job = {.client = all->players[0].handset.client};
    for (struct row_cursor rows = row_cursor_of(row, 0); !rows.is_done;) {
        if (audit_wait(all, row_cursor_read(&job, &rows, 0, call)) != COLUMBA_ERROR_OK) {
            return;
        }
        job.response = all->players[0].call;
        (void)row_cursor_advance(&job, &rows);
    }
}

/* In a seed without repair, only reads make the replicas alike, which the last audit expects. */
static void rows_repair(struct uploaders *all, const struct columba_call *call)
{
    for (unsigned i = 0; i < all->file_count; i++) {
        const struct attachment *file = &all->files[i].stored;
        const struct file_id id = file_id_of(file);
        partition_repair(all, file_closing_row(file->owner, &file->id), call);
        partition_repair(all, file_reference_row(&id, &(struct file_reference){0}), call);
        partition_repair(all, file_ledger_row(&id, false), call);
        partition_repair(all, file_check_row(&id, 0, &id.owner), call);
    }
}

static bool has_lost_host(const struct world *world)
{
    for (uint16_t i = 0; i < (uint16_t)world->plan.node_count; i++) {
        if (world_is_lost(world, i)) {
            return true;
        }
    }
    return false;
}

static void players_stop(struct uploaders *all)
{
    all->is_over = true;
    for (unsigned i = 0; i < UPLOADERS; i++) {
        columba_future_destroy(all->players[i].call);
        all->players[i].call = NULL;
        columba_transfer_close(all->players[i].upload);
        all->players[i].upload = NULL;
        if (all->players[i].handset.client != NULL) {
            handset_stop(&all->players[i].handset);
        }
    }
}

void uploaders_audit(struct uploaders *all, void (*run)(struct world *, uint64_t until_us))
{
    if (all == NULL) {
        return;
    }
    all->run = run;
    players_stop(all);
    time_pass(all, UINT64_C(2) * UNSENT_S * MICROSECONDS_PER_SECOND);
    struct handset *auditor = &all->players[0].handset;
    handset_start(auditor);
    bool is_swept = false;
    for (unsigned i = 0; i < AUDIT_ATTEMPTS_MAX && !is_swept; i++) {
        time_pass(all, MICROSECONDS_PER_SECOND);
        is_swept = audit_wait(all, columba_files_sweep(auditor->client, &(struct columba_sweep){0},
                                                       NULL)) == COLUMBA_ERROR_OK;
    }
    if (!is_swept && !has_lost_host(all->world)) {
        findings_add(&all->world->findings, "no sweep succeeds: %s",
                     columba_future_error(all->players[0].call)->text);
    }
    const struct columba_call call = {.consistency = has_lost_host(all->world)
                                                         ? COLUMBA_CONSISTENCY_QUORUM
                                                         : COLUMBA_CONSISTENCY_ALL};
    holders_audit(all, &call);
    for (unsigned i = 0; is_swept && !has_lost_host(all->world) && i < all->file_count; i++) {
        const struct file *file = &all->files[i];
        if (!file->is_referred_to && (has_chunk(all, file) || has_entry(all, file))) {
            findings_add(&all->world->findings, "file %u stays, although nothing refers to it", i);
        }
    }
    rows_repair(all, &call);
    players_stop(all);
}

/* ---- begin and end ---- */

static bool leaves(struct handset *handset, uint64_t request_id, const struct message *request)
{
    (void)handset;
    (void)request_id;
    (void)request;
    return true;
}

static void comes(struct handset *handset, uint64_t request_id, struct message *answer)
{
    (void)handset;
    (void)request_id;
    (void)answer;
}

static void logs(struct handset *handset, const char *text)
{
    (void)handset;
    (void)text;
}

struct uploaders *uploaders_create(struct world *world, uint32_t first_endpoint)
{
    if (!world_has(world, EXTRA_FILES)) {
        return NULL;
    }
    struct uploaders *all = calloc(1, sizeof(*all));
    COLUMBA_ASSERT(all != NULL);
    all->world = world;
    random_stream(&all->random, world->options.seed, STREAM_UPLOADERS);
    handsets_begin(world);
    for (unsigned i = 0; i < UPLOADERS; i++) {
        struct player *player = &all->players[i];
        *player = (struct player){
            .handset = {.leaves = leaves, .comes = comes, .logs = logs}, .all = all, .number = i};
        snprintf(player->name, sizeof(player->name), "uploader%u", i);
        handset_init(&player->handset, world, first_endpoint + i);
        rest(player);
    }
    for (; all->holder_count < USERS; all->holder_count++) {
        all->holders[all->holder_count] =
            (struct holder){.user = all->holder_count, .file = NO_FILE};
    }
    return all;
}

void uploaders_destroy(struct uploaders *all)
{
    if (all != NULL) {
        players_stop(all);
        free(all);
    }
}
