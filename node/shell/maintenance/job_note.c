#include "node/shell/maintenance/job_note.h"

#include <stdio.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/shell/storage/node_file.h"
#include "node/shell/os/path.h"

#define WRITE_PAUSE_MS 1000u
/* The draft of a backup of 55,000 tables is then written every four minutes. */
#define WRITE_BYTES_PER_MS 64u

static void note_path(const struct job_note *note, char out_path[PATH_MAX])
{
    path_print(out_path, "%s/%s.task", note->directory, note->kind);
}

bool job_note_read(struct job_note *note)
{
    char path[PATH_MAX];
    json_int_t format, task, crashes;
    json_t *state;
    note_path(note, path);
    json_t *file = json_load_file(path, JSON_REJECT_DUPLICATES, NULL);
    bool is_read = json_unpack(file, "{s:I, s:I, s:I, s:o}", "format", &format, "task", &task,
                               "crashes", &crashes, "state", &state) == 0 &&
                   format == JOB_NOTE_FORMAT && (uint64_t)task == note->task &&
                   crashes < JOB_CRASHES_MAX;
    if (is_read) {
        note->crashes = crashes;
        note->state = json_incref(state);
    }
    json_decref(file);
    return is_read;
}

static void note_write(const struct job_note *note, json_int_t crashes)
{
    char name[PATH_MAX];
    char why[NODE_FILE_TEXT_BYTES];
    json_t *file = json_pack("{s:i, s:I, s:I, s:O}", "format", JOB_NOTE_FORMAT, "task",
                             (json_int_t)note->task, "crashes", crashes, "state", note->state);
    path_print(name, "%s.task", note->kind);
    (void)json_file_write(note->directory, name, file, why);
    json_decref(file);
}

static uint64_t pause_ms(const struct job_note *note)
{
    char path[PATH_MAX];
    struct stat status;
    note_path(note, path);
    const uint64_t bytes = stat(path, &status) == 0 ? (uint64_t)status.st_size : 0;
    return MAX(WRITE_PAUSE_MS, bytes / WRITE_BYTES_PER_MS);
}

void job_note_set(struct job_note *note, json_t *state, uint64_t now_ms)
{
    if (state == NULL) {
        return;
    }
    json_decref(note->state);
    note->state = state;
    if (now_ms >= note->due_ms) {
        note_write(note, note->crashes + 1);
        note->due_ms = now_ms + pause_ms(note);
    }
}

void job_note_close(struct job_note *note, bool goes_on)
{
    char path[PATH_MAX];
    if (!goes_on) {
        note_path(note, path);
        (void)unlink(path);
    } else if (note->state != NULL) {
        note_write(note, note->crashes);
    }
    json_decref(note->state);
    note->state = NULL;
}
