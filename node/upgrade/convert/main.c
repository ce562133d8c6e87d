#include <errno.h>
#include <inttypes.h>
#include <popt.h>
#include <stdlib.h>

#include "base/repeated_options.h"
#include "client/runtime/library.h"
#include "node/upgrade/convert/convert.h"

#define EXIT_USAGE 1
/* A node of the new cluster may restart meanwhile. */
#define CALL_TIMEOUT_MS 60000u

struct arguments {
    char *contact;
    char *identity;
    char *keyspace;
    char *id_map;
    char **key_files; /* ends with NULL */
    int accepts_loss;
    int shows_help;
    int shows_version;
};

static const char help[] =
    "Usage: columba-convert [OPTION...] DIRECTORY...\n"
    "\n"
    "Copies a stopped cluster of data format 1 into a new, running cluster. Give the\n"
    "data_directory of every old node; the directories are only read. If the command\n"
    "is interrupted, run it again.\n"
    "\n"
    "  --contact HOST[:PORT],...  nodes of the new cluster (default: COLUMBA_CONTACT,\n"
    "                             or 127.0.0.1)\n"
    "  --identity FILE            identity for the new cluster (default:\n"
    "                             COLUMBA_IDENTITY)\n"
    "  --keyspace NAME            keyspace to write into (default: COLUMBA_KEYSPACE,\n"
    "                             or the cluster's default)\n"
    "  --key-file FILE            application key of encrypted messages; repeat it\n"
    "                             for each key\n"
    "  --id-map FILE              write the old and new id of every user,\n"
    "                             conversation and message to FILE\n"
    "  --accept-data-loss         go on although a node's directory is missing or\n"
    "                             messages cannot be read\n"
    "  --help, --version\n"
    "\n"
    "A scratch file of about the size of one copy of the data is made in TMPDIR.\n"
    "Exit codes: 0 converted, 1 wrong usage, 2 failed.\n"
    "\n"
    "Example:\n"
    "  columba-convert --key-file app.key old/node1 old/node2 old/node3\n";

static const char *given_or(const char *given, const char *variable)
{
    const char *value = given != NULL ? given : getenv(variable);
    return value != NULL && *value != '\0' ? value : NULL;
}

static void writer_add(struct convert *convert, const struct arguments *arguments,
                       const char *key_file)
{
    if (convert->writer_count > CONVERT_KEYS_MAX) {
        convert_fail("at most %u key files are possible", CONVERT_KEYS_MAX);
    }
    const char *contact = given_or(arguments->contact, "COLUMBA_CONTACT");
    const char *keyspace = given_or(arguments->keyspace, "COLUMBA_KEYSPACE");
    const char *identity = arguments->identity;
    struct columba_options *options = columba_options_create();
    if (options == NULL) {
        convert_fail("out of memory");
    }
    if (columba_options_set_timeout_ms(options, CALL_TIMEOUT_MS) != COLUMBA_ERROR_OK ||
        columba_options_set_consistency(options, COLUMBA_CONSISTENCY_QUORUM) != COLUMBA_ERROR_OK ||
        (contact && columba_options_set_contacts(options, contact) != COLUMBA_ERROR_OK) ||
        (keyspace && columba_options_set_keyspace(options, keyspace) != COLUMBA_ERROR_OK) ||
        (identity && columba_options_set_identity_file(options, identity) != COLUMBA_ERROR_OK) ||
        (key_file && columba_options_set_key_file(options, key_file) != COLUMBA_ERROR_OK)) {
        convert_fail("%s", columba_options_error(options));
    }
    struct writer_client *writer = &convert->writers[convert->writer_count++];
    if (key_file != NULL) {
        writer->key = *options->key;
    }
    struct columba_error_info error;
    writer->client = columba_client_create(options, &error);
    columba_options_destroy(options);
    if (writer->client == NULL) {
        convert_fail("%s", error.text);
    }
}

static void writers_add(struct convert *convert, const struct arguments *arguments)
{
    writer_add(convert, arguments, NULL);
    for (char **file = arguments->key_files; file != NULL && *file != NULL; file++) {
        writer_add(convert, arguments, *file);
    }
    /* Reading the old nodes may take long: a wrong address is reported before. */
    const struct columba_call soon = {.timeout_ms = 10000};
    columba_future_destroy(call_wait(columba_connect(convert->writers[0].client, &soon),
                                     "connecting to the new cluster"));
}

static void id_map_save(struct convert *convert, const char *path)
{
    FILE *out = fopen(path, "we");
    if (out != NULL) {
        id_map_write(convert, out);
    }
    if (out == NULL || ferror(out) != 0 || fclose(out) != 0) {
        convert_fail("cannot write %s: %s", path, strerror(errno));
    }
}

static int64_t count_of(struct convert *convert, const char *sql)
{
    return scratch_number(scratch_query(convert->scratch, sql, ""));
}

static void run(const struct arguments *arguments, const char *const *directories)
{
    struct convert convert = {.accepts_loss = arguments->accepts_loss != 0};
    size_t count = 0;
    while (directories[count] != NULL) {
        count++;
    }
    writers_add(&convert, arguments);
    convert.scratch = scratch_open();
    old_nodes_read(&convert, directories, count);
    survey(&convert);
    if (arguments->id_map != NULL) {
        id_map_save(&convert, arguments->id_map);
    }
    load(&convert);
    unread_check(&convert);
    printf("converted %" PRId64 " messages, %" PRId64 " conversations, %" PRId64
           " members and %" PRId64 " inbox entries\n",
           count_of(&convert, "SELECT count(*) FROM message"),
           count_of(&convert, "SELECT count(*) FROM name WHERE kind = 2"),
           count_of(&convert, "SELECT count(*) FROM member"),
           count_of(&convert, "SELECT count(*) FROM inbox"));
    scratch_close(convert.scratch);
    for (size_t i = 0; i < convert.writer_count; i++) {
        columba_client_destroy(convert.writers[i].client);
        seal_key_clear(&convert.writers[i].key);
    }
}

static void arguments_clear(struct arguments *arguments)
{
    for (char **file = arguments->key_files; file != NULL && *file != NULL; file++) {
        free(*file);
    }
    free(arguments->key_files);
    free(arguments->contact);
    free(arguments->identity);
    free(arguments->keyspace);
    free(arguments->id_map);
}

int main(int argc, const char **argv)
{
    struct arguments arguments = {0};
    const struct poptOption table[] = {
        {"contact", 0, POPT_ARG_STRING, &arguments.contact, 0, NULL, NULL},
        {"identity", 0, POPT_ARG_STRING, &arguments.identity, 0, NULL, NULL},
        {"keyspace", 0, POPT_ARG_STRING, &arguments.keyspace, 0, NULL, NULL},
        {"key-file", 0, POPT_ARG_ARGV, &arguments.key_files, 0, NULL, NULL},
        {"id-map", 0, POPT_ARG_STRING, &arguments.id_map, 0, NULL, NULL},
        {"accept-data-loss", 0, POPT_ARG_NONE, &arguments.accepts_loss, 0, NULL, NULL},
        {"help", 'h', POPT_ARG_NONE, &arguments.shows_help, 0, NULL, NULL},
        {"version", 0, POPT_ARG_NONE, &arguments.shows_version, 0, NULL, NULL},
        POPT_TABLEEND};
    repeated_options_find(argc, argv, table, 0, repeated_option_print, "columba-convert");
    poptContext context = poptGetContext("columba-convert", argc, argv, table, 0);
    int result = poptGetNextOpt(context);
    const char **directories = poptGetArgs(context);
    const char *empty = empty_option_find(argc, argv, table, 0);
    int code = EXIT_SUCCESS;
    if (empty != NULL) {
        convert_say("--%s " OPTION_EMPTY_PROBLEM, empty);
        code = EXIT_USAGE;
    } else if (result < -1) {
        convert_say("%s: %s; see --help", poptBadOption(context, 0), poptStrerror(result));
        code = EXIT_USAGE;
    } else if (arguments.shows_help != 0) {
        fputs(help, stdout);
    } else if (arguments.shows_version != 0) {
        printf("columba-convert %s\n", columba_version());
    } else if (directories == NULL) {
        convert_say("give the data directories of the old nodes; see --help");
        code = EXIT_USAGE;
    } else {
        run(&arguments, directories);
    }
    arguments_clear(&arguments);
    poptFreeContext(context);
    return code;
}
