/*
 * Generates docs/reference/configuration.md and errors.md from the tables in the code, and checks
 * that the committed pages are current.
 *
 *   columba-reference-pages [--update] configuration|errors FILE
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "node/shell/config/config_reload.h"
#include "node/shell/config/option.h"
#include "node/shell/config/units.h"

#define GENERATED(table, page)                                                                     \
    "<!-- Generated from " table " and tests/docs/reference_pages.c. To update:\n"                 \
    "     build/bin/columba-reference-pages --update " page " docs/reference/" page ".md -->\n\n"

/* ---- configuration ---- */

/* Each section runs from its first key to the next section's, in the order of the table. */
static const struct {
    const char *first_key;
    const char *title;
} sections[] = {
    {"cluster_name", "Name and address"},
    {"identity", "Security"},
    {"join", "Joining a cluster"},
    {"data_directory", "Data, encryption at rest and backups"},
    {"datacenter", "Placement and engine"},
    {"keyspace.name", "Default keyspace"},
    {"commit_sync", "Durability and request timeouts"},
    {"hints.window", "Hints and event retention"},
    {"probe_interval", "Gossip and connections"},
    {"memory_limit", "Memory, storage and repair"},
    {"fanout_members_max", "Delivery and push notifications"},
    {"limits.connections_max", "Limits"},
    {"http_listen", "Monitoring and logging"},
};

static const char configuration_intro[] =
    "`columbad --config FILE` reads one YAML file at startup. Only `node_name` and\n"
    "`data_directory` are required, but a node also needs `identity` or `insecure_listen`.\n"
    "`columbad --config FILE --check-config` validates a file, and `--print-config` prints every\n"
    "option with its effective value. A change needs a restart unless the key is\n"
    "[reloadable](../how-to/operate.md#change-the-configuration).\n\n"
    "A dot in a key stands for a nested map: `hints.window` is `window` under `hints:`. You can "
    "also\n"
    "write the key with its dot. A key that shows no default is empty.\n\n"
    "- A size needs a unit: " UNITS_SIZES ". Kubernetes's Ki, Mi, Gi and Ti\n"
    "  also work. A bare M or G does not, because tools disagree about its value.\n"
    "- A duration needs a unit: " UNITS_DURATIONS ". You can combine units, as in `1m30s`.\n"
    "- Sizes and durations may have decimals, as in `1.5GiB`.\n"
    "- A switch accepts any YAML boolean, such as `True`, `yes` or `off`.\n"
    "- `join` may also be a YAML list.\n\n"
    "## Check a configuration\n\n"
    "Run `--check-config` on the node's machine, as the user who starts the node. It changes "
    "nothing,\n"
    "and the node may be running. The check exits with 1 if:\n\n"
    "- The file has a mistake, or contradicts the data directory.\n"
    "- The `user`, identity, revocation list or data keys cannot be used. The check runs\n"
    "  `data_key_command`.\n"
    "- The data directory or the audit log cannot be written.\n"
    "- The machine cannot listen on the address in `listen` or `http_listen`.\n\n"
    "It does not check whether a port is free, whether the limit on open files is high enough, or\n"
    "whether the other nodes will accept this one. Use `--check-data` to find corruption.\n\n"
    "## Initial nodes and replication\n\n"
    "### `nodes`\n\n"
    "The initial nodes of a new cluster, the same list on every node. Each entry has "
    "`name` and `address` (a host name or IP address, and a port), and optionally `datacenter` and "
    "`rack`. "
    "Without a list the node runs alone, or joins a running cluster if `join` is set.\n\n"
    "### `keyspace.replication`\n\n"
    "A map from data centre to number of replicas, such as "
    "`{dc1: 3, dc2: 2}`. It replaces `keyspace.replication_factor`.\n";

static void range_print(const struct option *option, FILE *out)
{
    char min[UNITS_TEXT_BYTES];
    char max[UNITS_TEXT_BYTES];
    switch (option->kind) {
    case OPTION_TEXT:
        if (option->min > 0) {
            fprintf(out, "Text of %llu–%llu bytes", (unsigned long long)option->min,
                    (unsigned long long)option->max);
        } else {
            fprintf(out, "At most %llu bytes", (unsigned long long)option->max);
        }
        break;
    case OPTION_NUMBER:
        fprintf(out, "Range: %llu–%llu", (unsigned long long)option->min,
                (unsigned long long)option->max);
        break;
    case OPTION_BYTES:
        units_format_bytes(option->min, min);
        units_format_bytes(option->max, max);
        fprintf(out, "Range: %s–%s", min, max);
        break;
    case OPTION_DURATION:
        units_format_duration(option->min, min);
        units_format_duration(option->max, max);
        fprintf(out, "Range: %s–%s", min, max);
        break;
    case OPTION_CHOICE:
        fputs("Values: ", out);
        for (const char *at = option->choices; *at != '\0'; at++) {
            fprintf(out, *at == '|' ? ", " : "%c", *at);
        }
        break;
    }
}

static void option_print(const struct option *option, FILE *out)
{
    fprintf(out, "\n### `%s`\n\n%s\n\n", option->key, option->text);
    if (option->initial == NULL) {
        fputs("Required. ", out);
    } else if (*option->initial != '\0') {
        fprintf(out, "Default: `%s`. ", option->initial);
    }
    range_print(option, out);
    fputs(option_may_be_unlimited(option) ? ", or `" CONFIG_UNLIMITED "`" : "", out);
    fputs(config_is_reloadable((enum config_option)(option - options)) ? ". Reloadable.\n" : ".\n",
          out);
}

static bool configuration_print(FILE *out)
{
    const size_t section_count = sizeof(sections) / sizeof(*sections);
    size_t next = 0;
    fputs("# Node configuration\n\n" GENERATED("node/shell/config/config_table.h", "configuration"),
          out);
    fputs(configuration_intro, out);
    for (unsigned i = 0; i < CONFIG_OPTION_COUNT; i++) {
        if (next < section_count && strcmp(options[i].key, sections[next].first_key) == 0) {
            fprintf(out, "\n## %s\n", sections[next++].title);
        }
        option_print(&options[i], out);
    }
    if (next < section_count) {
        fprintf(stderr, "no option %s starts its section\n", sections[next].first_key);
    }
    return next == section_count;
}

/* ---- errors ---- */

/*
 * Not a column of the error table: that header is installed, and applications expand it. An error
 * without advice here does not compile.
 */
#define UNLESS_CONDITIONAL                                                                         \
    ", unless it is a [conditional write](../how-to/rows.md#write-conditionally)."
#define ADVICE_OK "Nothing."
#define ADVICE_UNAVAILABLE                                                                         \
    "Bring the nodes back (`columbactl status`), or use a lower consistency level."
#define ADVICE_TIMEOUT                                                                             \
    "Repeat the call" UNLESS_CONDITIONAL " If it persists, check the nodes' load and disks."
#define ADVICE_OVERLOADED "Back off, and keep fewer calls in flight."
#define ADVICE_OUTCOME_UNKNOWN                                                                     \
    "Repeat the call with the same message or change id" UNLESS_CONDITIONAL
#define ADVICE_SHUTTING_DOWN "Repeat the call; another node will serve it."
#define ADVICE_NO_NODE "Check the contact addresses, the network and that the nodes are running."
#define ADVICE_DISCONNECTED                                                                        \
    "Repeat the call" UNLESS_CONDITIONAL " A write may have been applied, so keep its id."
#define ADVICE_STALE_TOPOLOGY "Repeat the call; the ring has just changed."
#define ADVICE_DISK_FULL "Free disk space on the node, or on the device for a local store."
#define ADVICE_CLOCK_WRONG "Correct the node's clock. It resumes automatically."
#define ADVICE_BAD_ANSWER "Repeat the call. If it persists, run `columbactl verify` on the node."
#define ADVICE_UNDECIDED "Read again once more replicas are reachable."
#define ADVICE_RATE_LIMITED "Wait, or raise the `limits` key that the error text names."
#define ADVICE_STARTING "Repeat the call after a moment."
#define ADVICE_INVALID "Correct the argument that the error text names."
#define ADVICE_TOO_LARGE "Send less at a time; see [Limits](limits.md)."
#define ADVICE_UNKNOWN_CONVERSATION "Check the name and keyspace, or create the conversation."
#define ADVICE_NOT_A_MEMBER "Add the user to the conversation first."
#define ADVICE_CLOCK_AHEAD "Correct the client's clock, or the timestamp that was given."
#define ADVICE_ID_CONFLICT "Use a new id for a new message."
#define ADVICE_WRONG_SENDER "Generate the id for the user who sends the message."
#define ADVICE_NOT_A_REPLICA "Check that the nodes agree on the ring (`columbactl topology show`)."
#define ADVICE_NOT_FOUND "Check the name or key; the error text says what is missing."
#define ADVICE_CANCELLED "Nothing. A cancelled write may still have been applied."
#define ADVICE_UNKNOWN_MESSAGE "Check the message id and the conversation."
#define ADVICE_NOT_THE_SENDER "Make the call as the message's sender."
#define ADVICE_MESSAGE_DELETED "Drop the change."
#define ADVICE_DISPLACED "Stop this session. Give each running client its own device name."
#define ADVICE_NOT_ALLOWED                                                                         \
    "Read the error text. If a role is lacking, have an admin or owner make the call. No role "    \
    "overrides the other causes, such as a block, an erased recipient or an unencrypted call in "  \
    "an encrypted chat."
#define ADVICE_STALE_MEMBERS "Repeat the call."
#define ADVICE_UNLINKED "Start again under a new device name."
#define ADVICE_MESSAGE_EXPIRED "Drop the change."
#define ADVICE_TOO_MANY_PINS "Unpin a message first."
#define ADVICE_FORBIDDEN "Use an identity with that permission; see [Security](security.md)."
#define ADVICE_MALFORMED "Check that the address is that of a Columba node."
#define ADVICE_PROTOCOL_VERSION "Upgrade the older of the client and the node."
#define ADVICE_WRONG_CLUSTER "Check the contact addresses and the cluster name."
#define ADVICE_NOT_SUPPORTED "Upgrade the node, or install what the error text names."
#define ADVICE_WIPED "Restore the node's directory, or start the node once with `--rebuild`."
#define ADVICE_UNTRUSTED "Check that both identities are from this cluster, current and unrevoked."
#define ADVICE_UNKNOWN_KEYSPACE "Check the name with `columbactl keyspace list`."
#define ADVICE_OLDER_COPY                                                                          \
    "Restore the current directory, or empty it and start with `--rebuild`. For an archive's "     \
    "status, see [Archives](library/archives.md#a-device-restored-from-an-old-copy)."
#define ADVICE_REJECTED "Show the error's text, which is the backend's reason."
#define ADVICE_SUSPENDED "Keep the device's data, and try again later."
#define ADVICE_ALREADY_EXISTS                                                                      \
    "Choose another name, have one generated, or add members to the existing one."
#define ADVICE_TOO_LATE "Send the message with a new id, or make a new call."
#define ADVICE_POSITION_EXPIRED "Take a new position, then reload from `columba export --all`."
#define ADVICE_NO_MEMORY "Free memory, or keep fewer calls in flight."
#define ADVICE_WRONG_KEY "Give the key or passphrase that the data was encrypted with."
#define ADVICE_IO "Check the file, its permissions and the disk."
#define ADVICE_CONFIGURATION                                                                       \
    "Correct the option that the error text names; see [Configuration](configuration.md)."
#define ADVICE_CORRUPT                                                                             \
    "On a node, see [Recovery](../how-to/recover.md). On a device, restore the file."
#define ADVICE_IN_USE "Stop the other process, or use another file or directory."
#define ADVICE_NEWER_FORMAT "Use the version that wrote the data, or a newer one."
#define ADVICE_INTERNAL "Report it, with the error text and the log."
#define ADVICE_OLDER_FORMAT "Use the version that wrote the data, or follow the error text."
#define ADVICE_WRONG_STORE "Give each user, device and cluster a file of its own."
#define ADVICE_NOT_QUEUED "Check the message's state; delete it if it has been sent."

static const char errors_intro[] =
    "Every failure has one of these codes. In C the code is `COLUMBA_ERROR_` followed by the "
    "name;\n"
    "the programs print the name. Names and numbers are stable. The accompanying text gives the\n"
    "details and may change between versions, so do not parse it.\n\n"
    "**Retry** says whether the same call may succeed later without any change by the caller.\n"
    "[Guarantees](guarantees.md) explains when a failed write may still have been applied.\n\n"
    "| Code | Number | Meaning | Retry | What to do |\n|---|---|---|---|---|\n";

static bool errors_print(FILE *out)
{
    fputs("# Error codes\n\n" GENERATED("base/error_table.h", "errors"), out);
    fputs(errors_intro, out);
    static const struct {
        const char *name;
        int number;
        bool is_retryable;
        const char *text;
        const char *advice;
    } rows[] = {
#define X(name, number, retryable, text) {#name, number, retryable, text, ADVICE_##name},
        COLUMBA_ERROR_TABLE(X)
#undef X
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        fprintf(out, "| `%s` | %d | %s | %s | %s |\n", rows[i].name, rows[i].number, rows[i].text,
                rows[i].is_retryable ? "yes" : "no", rows[i].advice);
    }
    return true;
}

/* ---- the file ---- */

static bool page_write(const char *path, const char *page)
{
    FILE *file = fopen(path, "we");
    bool is_written = file != NULL && fputs(page, file) != EOF;
    if (file == NULL || fclose(file) != 0 || !is_written) {
        perror(path);
        return false;
    }
    return true;
}

static bool page_is_current(const char *path, const char *page)
{
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        perror(path);
        return false;
    }
    while (*page != '\0' && fgetc(file) == (unsigned char)*page) {
        page++;
    }
    bool is_current = *page == '\0' && fgetc(file) == EOF;
    fclose(file);
    if (!is_current) {
        fprintf(stderr, "%s is out of date: run this command with --update\n", path);
    }
    return is_current;
}

int main(int argc, char **argv)
{
    const bool updates = argc == 4 && strcmp(argv[1], "--update") == 0;
    const char *name = argc == 3 || updates ? argv[argc - 2] : "";
    const bool is_errors = strcmp(name, "errors") == 0;
    if (!is_errors && strcmp(name, "configuration") != 0) {
        fputs("usage: columba-reference-pages [--update] configuration|errors FILE\n", stderr);
        return 2;
    }
    char *page = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&page, &size);
    if (out == NULL) {
        perror("open_memstream");
        return 1;
    }
    bool is_well = is_errors ? errors_print(out) : configuration_print(out);
    is_well = fclose(out) == 0 && is_well;
    is_well = is_well && (updates ? page_write : page_is_current)(argv[argc - 1], page);
    free(page);
    return is_well ? 0 : 1;
}
