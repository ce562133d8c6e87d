#include "node/shell/admin/admin_backups.h"

#include <stdlib.h>
#include <string.h>

#include "node/shell/backup/backup_set.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/maintenance/job.h"
#include "node/shell/node.h"
#include "node/shell/os/path.h"
#include "node/shell/report/report.h"

struct listing {
    char root[PATH_MAX];
    char problem[MANIFEST_TEXT_BYTES];
    json_t *backups;
};

void backups_departed_mark(const json_t *backups, const struct topology *topology)
{
    for (size_t i = 0; i < json_array_size(backups); i++) {
        json_t *backup = json_array_get(backups, i);
        const json_t *nodes = json_object_get(backup, "nodes");
        json_t *departed = json_array();
        for (size_t j = 0; j < json_array_size(nodes); j++) {
            const char *name = json_string_value(json_array_get(nodes, j));
            if (name != NULL &&
                topology_node_by_name(topology, slice_of_text(name)) == TOPOLOGY_NODE_NONE) {
                json_array_append(departed, json_array_get(nodes, j));
            }
        }
        if (json_array_size(departed) > 0) {
            json_object_set(backup, "departed", departed);
        }
        json_decref(departed);
    }
}

static bool is_restorable(const json_t *backup)
{
    return json_is_true(json_object_get(backup, "restorable"));
}

static bool is_of_departed_only(const json_t *backup)
{
    return json_array_size(json_object_get(backup, "departed")) ==
           json_array_size(json_object_get(backup, "nodes"));
}

/*
 * How many of the oldest backups are what remains when --keep has removed the other nodes' parts. A
 * newer part may still serve a point-in-time restore. Nothing is called a leftover unless every
 * manifest was read and something else can be restored.
 */
static size_t leftovers_count(const struct listing *listing)
{
    size_t count = 0;
    for (size_t i = 0; *listing->problem == '\0' && i < json_array_size(listing->backups); i++) {
        const json_t *backup = json_array_get(listing->backups, i);
        if (is_restorable(backup)) {
            return count;
        }
        count += count == i && is_of_departed_only(backup);
    }
    return 0;
}

static const char *state_of(const json_t *backup)
{
    if (!is_restorable(backup)) {
        return "incomplete";
    }
    return json_array_size(json_object_get(backup, "lacks")) == 0 ? "complete" : "restorable";
}

static json_t *listing_report(const struct listing *listing)
{
    const size_t leftovers = leftovers_count(listing);
    json_t *departed = json_object();
    for (size_t i = 0; i < json_array_size(listing->backups); i++) {
        json_t *backup = json_array_get(listing->backups, i);
        const json_t *names = json_object_get(backup, "departed");
        json_object_set_new(backup, "state",
                            json_string(i < leftovers ? "leftover" : state_of(backup)));
        for (size_t j = 0; j < json_array_size(names); j++) {
            json_object_set_new(departed, json_string_value(json_array_get(names, j)),
                                json_pack("{s:b}", "needed", i >= leftovers));
        }
    }
    return json_pack(
        "{s:o, s:O, s:o, s:o?}", "directory", report_text(slice_of_text(listing->root)), "backups",
        listing->backups, "departed", departed, "problem",
        *listing->problem != '\0' ? report_text(slice_of_text(listing->problem)) : NULL);
}

static enum columba_error listing_read(struct job *job)
{
    struct listing *listing = job->context;
    struct s3 s3 = {.config = job->node->config};
    const enum columba_error error =
        backup_sets_list(&s3, listing->root, &listing->backups, listing->problem);
    s3_clear(&s3);
    return error;
}

static void listing_done(struct job *job)
{
    struct listing *listing = job->context;
    if (job->error == COLUMBA_OK) {
        backups_departed_mark(listing->backups, job->node->topology);
        answer_json(job->node, job->request, listing_report(listing));
    } else {
        request_refuse(job->node, job->request, job->error, listing->problem);
    }
    json_decref(listing->backups);
    free(listing);
}

/* On a hung mount, repeated requests would take every thread of the pool. */
static bool are_too_many(const struct node *node)
{
    enum { LISTINGS_MAX = 2 };
    unsigned count = 0;
    list_for_each(link, &node->jobs)
    {
        count += container_of(link, struct job, link)->run == listing_read;
    }
    return count >= LISTINGS_MAX;
}

void backups_list(const struct call *call, const char *root)
{
    if (are_too_many(call->node)) {
        request_refuse(call->node, call->request, ERR_OVERLOADED,
                       "earlier requests are still reading the backup directory");
        return;
    }
    struct listing *listing = calloc(1, sizeof *listing);
    if (listing != NULL) {
        path_print(listing->root, "%s", root);
    }
    if (listing == NULL || job_start(call->node, TASK_NONE, listing_read, listing, call->request,
                                     listing_done) == NULL) {
        free(listing);
        request_refuse(call->node, call->request, ERR_NO_MEMORY, "");
    }
}
