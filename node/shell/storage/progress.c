#include "node/shell/storage/progress.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/wall_clock.h"
#include "node/shell/node.h"

/* ---- the file ---- */

/* A count that has rotted would lock a healthy node out. So would the format's number: by the
 * seed, a file whose checksum fits is of this format, whatever it says. NULL: no memory. */
static json_t *checksum_of(const json_t *entries)
{
    char *text = json_dumps(entries, JSON_COMPACT);
    json_t *checksum =
        text == NULL ? NULL : json_integer(XXH32(text, strlen(text), PROGRESS_FORMAT - 1));
    free(text);
    return checksum;
}

static enum columba_error entries_check(struct progress *progress, const json_t *entries)
{
    if (!json_is_object(entries)) {
        return ERR_CORRUPT;
    }
    json_t *checksum = checksum_of(entries);
    if (checksum == NULL) {
        snprintf(progress->why, sizeof progress->why, "out of memory");
        return ERR_NO_MEMORY;
    }
    const bool fits = json_equal(checksum, json_object_get(progress->record, "checksum"));
    json_decref(checksum);
    return fits ? COLUMBA_OK : ERR_CORRUPT;
}

static bool entry_read(json_t *entry, struct progress_peer *peer)
{
    json_int_t own, heard;
    const char *id_text;
    if (json_unpack(entry, "{s:I, s:s, s:I}", "own", &own, "directory_id", &id_text, "heard",
                    &heard) != 0) {
        return false;
    }
    peer->own = (uint64_t)own;
    peer->heard = (uint64_t)heard;
    return id_from_text(id_text, &peer->directory_id);
}

static enum columba_error record_read(struct node *node)
{
    struct progress *progress = &node->progress;
    enum columba_error error =
        json_file_read(node->directory.path, PROGRESS_FILE, &progress->record, progress->why);
    if (error != COLUMBA_OK || progress->record == NULL) {
        return error;
    }
    const json_t *entries = json_object_get(progress->record, "peers");
    error = entries_check(progress, entries);
    if (error == ERR_CORRUPT &&
        json_integer_value(json_object_get(progress->record, "format")) > PROGRESS_FORMAT) {
        snprintf(progress->why, sizeof progress->why,
                 PROGRESS_FILE " was written by a newer version; start it with that version");
        return ERR_NEWER_FORMAT;
    }
    progress->is_old = json_is_true(json_object_get(progress->record, "is_old"));
    for (uint16_t i = 0; error == COLUMBA_OK && i < node->topology->node_count; i++) {
        char host_text[ID_TEXT_BYTES];
        id_to_text(&node->topology->nodes[i].host_id, host_text);
        json_t *entry = json_object_get(entries, host_text);
        error = entry == NULL || entry_read(entry, &progress->peers[i]) ? COLUMBA_OK : ERR_CORRUPT;
    }
    return error;
}

static bool entry_set(json_t *entries, const struct id *host, const struct progress_peer *peer)
{
    char host_text[ID_TEXT_BYTES];
    char id_text[ID_TEXT_BYTES];
    id_to_text(host, host_text);
    id_to_text(&peer->directory_id, id_text);
    json_t *entry = json_pack("{s:I, s:s, s:I}", "own", (json_int_t)(peer->own + peer->is_counted),
                              "directory_id", id_text, "heard", (json_int_t)peer->heard);
    return json_object_set_new(entries, host_text, entry) == 0;
}

/* Those of nodes that are not in the ring stay: one may join again with what it had heard. False:
 * no memory. */
static bool record_update(struct node *node)
{
    struct progress *progress = &node->progress;
    if (progress->record == NULL) {
        progress->record = json_pack("{s:{}}", "peers");
    }
    json_t *entries = json_object_get(progress->record, "peers");
    bool done =
        json_object_set_new(progress->record, "format", json_integer(PROGRESS_FORMAT)) == 0 &&
        json_object_set_new(progress->record, "is_old", json_boolean(progress->is_old)) == 0;
    for (uint16_t i = 0; done && i < node->topology->node_count; i++) {
        done = i == node->self ||
               entry_set(entries, &node->topology->nodes[i].host_id, &progress->peers[i]);
    }
    return done && json_object_set_new(progress->record, "checksum", checksum_of(entries)) == 0;
}

static void record_write(uv_work_t *work)
{
    struct node *node = container_of(work, struct node, progress.work);
    struct progress *progress = &node->progress;
    progress->error =
        json_file_write(node->directory.path, PROGRESS_FILE, progress->record, progress->why);
}

static enum columba_error record_save(struct node *node)
{
    if (!record_update(node)) {
        snprintf(node->progress.why, sizeof node->progress.why, "out of memory");
        return ERR_NO_MEMORY;
    }
    record_write(&node->progress.work);
    return node->progress.error;
}

/* ---- opening and closing ---- */

/* Counts grow more slowly than the clock's milliseconds, so those are above all that were told. */
static enum columba_error counts_leap(struct node *node)
{
    const uint64_t unix_ms = wall_clock_ms();
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        struct progress_peer *peer = &node->progress.peers[i];
        peer->own = peer->own < unix_ms ? unix_ms : peer->own;
    }
    return record_save(node);
}

enum columba_error progress_open(struct node *node, bool accepts_loss, char *out_text)
{
    struct progress *progress = &node->progress;
    progress->peers = calloc(node->topology->node_count, sizeof *progress->peers);
    if (progress->peers == NULL) {
        return ERR_NO_MEMORY;
    }
    enum columba_error error = record_read(node);
    progress->is_old &= !accepts_loss;
    if (error == ERR_CORRUPT) {
        log_warning(node->log, "progress",
                    "%s/" PROGRESS_FILE " is corrupt and will be re-created: the node cannot "
                    "detect whether this data directory is an older copy",
                    node->directory.path);
        json_decref(progress->record);
        progress->record = NULL;
        error = counts_leap(node);
    } else if (error == COLUMBA_OK && accepts_loss) {
        error = counts_leap(node);
    }
    if (error != COLUMBA_OK) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "data directory %s: %s", node->directory.path,
                 progress->why);
    }
    return error;
}

static void failure_warn(struct node *node)
{
    log_warning(node->log, "progress",
                "data directory %s: %s. Until it can be written, an older copy of a data directory "
                "may go unnoticed: check the disk",
                node->directory.path, node->progress.why);
}

void progress_close(struct node *node)
{
    struct progress *progress = &node->progress;
    COLUMBA_ASSERT(!progress->is_writing);
    if (progress->is_unsaved && !node->directory.is_volatile && record_save(node) != COLUMBA_OK) {
        failure_warn(node);
    }
    json_decref(progress->record);
    free(progress->peers);
}

/* ---- counting on ---- */

static void count_tell(struct node *node, uint16_t index)
{
    const struct message ping = {.type = MESSAGE_PING,
                                 .ping = {.answer = true,
                                          .directory_id = node->directory.identity.id,
                                          .progress = node->progress.peers[index].own}};
    if (node->peers[index].state == PEER_READY) {
        turn_begin(node);
        node->progress.peers[index].is_due |=
            node->progress.send(node, index, 0, &ping) != COLUMBA_OK;
    }
}

static void write_begin(struct node *node);

static void write_end(struct node *node, bool is_durable)
{
    node->progress.is_unsaved |= !is_durable;
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        struct progress_peer *peer = &node->progress.peers[i];
        if (peer->is_counted && is_durable) {
            peer->own++;
            count_tell(node, i);
        }
        peer->is_due |= peer->is_counted && !is_durable;
        peer->is_counted = false;
    }
}

static void write_done(uv_work_t *work, int status)
{
    struct node *node = container_of(work, struct node, progress.work);
    struct progress *progress = &node->progress;
    const bool has_failed = progress->error != COLUMBA_OK;
    (void)status;
    if (has_failed && !progress->has_failed) {
        failure_warn(node);
    }
    progress->has_failed = has_failed;
    progress->is_writing = false;
    write_end(node, !has_failed);
    if (progress->is_awaited) {
        write_begin(node);
    }
}

static void write_begin(struct node *node)
{
    struct progress *progress = &node->progress;
    bool has_news = progress->is_unsaved;
    progress->is_awaited = progress->is_writing;
    if (progress->is_writing || node->directory.is_volatile) {
        return;
    }
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        struct progress_peer *peer = &progress->peers[i];
        peer->is_counted = peer->is_due && node->peers[i].state == PEER_READY;
        peer->is_due = false;
        has_news |= peer->is_counted;
    }
    if (!has_news) {
        return;
    }
    if (!record_update(node)) {
        write_end(node, false);
        return;
    }
    progress->is_unsaved = false;
    progress->is_writing = true;
    int failed = uv_queue_work(&node->loop, &progress->work, record_write, write_done);
    COLUMBA_ASSERT(failed == 0); /* it only refuses where there is no work */
}

void progress_look(struct node *node)
{
    struct progress *progress = &node->progress;
    const uint16_t count = node->topology->node_count;
    if (node_now_ms(node) < progress->round_ms + count * PROGRESS_PAUSE_MS_PER_NODE) {
        return;
    }
    for (uint16_t i = 0; i < count; i++) {
        progress->peers[i].is_due |= progress->commit != node->committer.number;
    }
    progress->commit = node->committer.number;
    progress->round_ms = node_now_ms(node);
    write_begin(node);
}

void progress_welcomed(struct node *node, uint16_t index)
{
    node->progress.peers[index].is_due = true;
    write_begin(node);
}

/* ---- the others' counts ---- */

void progress_meet(struct node *node, uint16_t index, const struct id *directory_id, bool is_new)
{
    struct progress_peer *peer = &node->progress.peers[index];
    if (is_new || !data_identity_is_same(&peer->directory_id, directory_id)) {
        node->progress.is_unsaved |= peer->heard > 0;
        peer->directory_id = *directory_id;
        peer->heard = peer->heard_before = 0;
    }
}

/* A connection of the directory before may still deliver. */
void progress_hear(struct node *node, uint16_t index, const struct message_ping *ping)
{
    struct progress_peer *peer = &node->progress.peers[index];
    if (ping->progress > peer->heard &&
        data_identity_is_same(&peer->directory_id, &ping->directory_id)) {
        peer->heard = ping->progress;
        node->progress.is_unsaved = true;
    }
}

bool progress_has_witness(const struct node *node)
{
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        if (node->progress.peers[i].heard > 0) {
            return true;
        }
    }
    return false;
}
