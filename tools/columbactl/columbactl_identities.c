/*
 * keys list: {"identities": [{"name": text, "kind": text, "id": "8-4-4-4-12 hex",
 *                             "signed_by": "cluster" | "before" | "issuer" | null,
 *                             "issued_ms": n, "expires_ms": n | null,
 *                             "problem": text | null}, …]}
 */
#include "tools/columbactl/columbactl_identities.h"

#include <libsmartcols/libsmartcols.h>
#include <limits.h>
#include <string.h>

#include "tools/columbactl/columbactl_tables.h"
#include "tools/columbactl/identity_file.h"

struct identities {
    struct tool *tool;
    struct authority cluster;
    json_t *all;
};

static const char *signer_of(const struct identities *identities, const struct certificate *shown)
{
    bool is_now = memcmp(shown->authority, identities->cluster.key, sizeof shown->authority) == 0;
    return !is_now ? "before" : shown->is_issued ? "issuer" : "cluster";
}

static bool identity_add(void *context, const char *path, enum certificate_kind kind,
                         const char *name)
{
    struct identities *identities = context;
    const struct credentials_judge judge = {.cluster = &identities->cluster};
    char problem[IDENTITY_PROBLEM_BYTES], id_text[ID_TEXT_BYTES];
    struct identity identity;
    struct certificate shown = {.subject = certificate_subject(kind, slice_of_text(name))};
    json_t *row = json_object();
    json_object_set_new(row, "name", json_string(name));
    json_object_set_new(row, "kind", json_string(certificate_kind_name(kind)));
    if (identity_load_certified(path, &identity, problem) == COLUMBA_OK) {
        enum certificate_flaw flaw =
            credentials_check(identity_credentials(&identity), &judge, &shown);
        snprintf(problem, sizeof problem, "%s", certificate_flaw_text(flaw));
        if (flaw == CERTIFICATE_FLAWLESS) {
            json_object_set_new(row, "signed_by", json_string(signer_of(identities, &shown)));
            json_object_set_new(row, "issued_ms", json_integer((json_int_t)shown.issued_ms));
            json_object_set_new(row, "expires_ms",
                                shown.expires_ms == 0 ? json_null()
                                                      : json_integer((json_int_t)shown.expires_ms));
        }
        identity_wipe(&identity);
    }
    id_to_text(&shown.subject, id_text); /* a file may have another name */
    json_object_set_new(row, "id", json_string(id_text));
    json_object_set_new(row, "problem", *problem == '\0' ? json_null() : json_string(problem));
    return json_array_append_new(identities->all, row) == 0;
}

static void identity_show(struct libscols_table *table, const json_t *row)
{
    static const char *const signers[][2] = {
        {"cluster", "the cluster's key"}, {"before", "the key before"}, {"issuer", "an issuer"}};
    const json_t *expires = json_object_get(row, "expires_ms");
    const char *problem = json_string_value(json_object_get(row, "problem"));
    char until[SHOW_TIME_BYTES] = "no expiry";
    struct libscols_line *line = scols_table_new_line(table, NULL);
    if (json_is_integer(expires)) {
        show_time(json_integer_value(expires), until);
    }
    scols_line_set_data(line, 0, show_text(row, "kind"));
    scols_line_set_data(line, 1, show_text(row, "name"));
    scols_line_set_data(line, 2, show_text(row, "id"));
    scols_line_set_data(line, 3, problem == NULL ? until : "");
    for (unsigned i = 0; i < sizeof signers / sizeof signers[0]; i++) {
        if (strcmp(signers[i][0], show_text(row, "signed_by")) == 0) {
            scols_line_set_data(line, 4, signers[i][1]);
        }
    }
    if (problem != NULL) {
        scols_line_set_data(line, 4, problem);
    }
}

static void identities_show(const json_t *all)
{
    struct libscols_table *table = scols_new_table();
    size_t i;
    const json_t *row;
    scols_table_new_column(table, "Kind", 0, 0);
    scols_table_new_column(table, "Name", 0, 0);
    scols_table_new_column(table, "ID", 0, 0);
    scols_table_new_column(table, "Valid until", 0, 0);
    scols_table_new_column(table, "Signed by", 0, 0);
    json_array_foreach(all, i, row)
    {
        identity_show(table, row);
    }
    scols_print_table(table);
    scols_unref_table(table);
}

enum tool_exit identities_run(struct tool *tool, const char *folder)
{
    char path[PATH_MAX], problem[IDENTITY_PROBLEM_BYTES];
    struct identity anybody;
    if (!identity_file_path(tool, folder, "cluster", "identity", path)) {
        return TOOL_FAILED;
    }
    if (identity_load(path, &anybody, problem) != COLUMBA_OK) {
        tool_say(tool, "%s (create the cluster key with 'keys init')", problem);
        return TOOL_FAILED;
    }
    struct identities identities = {.tool = tool, .cluster = anybody.cluster, .all = json_array()};
    enum tool_exit result = TOOL_FAILED;
    if (identity_file_each(tool, folder, identity_add, &identities)) {
        result = TOOL_DONE;
        if (tool->is_json) {
            tool_print_json(tool, json_pack("{s:O}", "identities", identities.all));
        } else {
            identities_show(identities.all);
        }
    }
    json_decref(identities.all);
    return result;
}
