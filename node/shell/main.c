/*
 * columbad: the node.
 *
 *     columbad --config FILE            runs until SIGTERM or SIGINT, then drains; SIGHUP reloads
 * FILE columbad --config FILE --rebuild | --accept-data-loss columbad --config FILE --check-config
 * | --dry-run columbad [--config FILE] --print-config columbad [--config FILE] --check-data
 * DIRECTORY columbad --check-audit FILE columbad --config FILE --restore DIRECTORY [--label LABEL]
 * [--rebuild] columbad --config FILE --restore DIRECTORY --until TIME
 *
 * Exit codes: 0 done, 1 usage or configuration, 2 the node could not start or had to stop, or data
 * are damaged.
 */
#include <errno.h>
#include <popt.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/repeated_options.h"
#include "base/utf8.h"
#include "node/core/warm_state.h"
#include "node/shell/admin/check_config.h"
#include "node/shell/os/account.h"
#include "node/shell/os/exhaustion.h"
#include "node/shell/audit/audit_chain.h"
#include "node/shell/file_sweeper.h"
#include "node/shell/http/server.h"
#include "node/shell/maintenance/check_data.h"
#include "node/shell/topology/upgrade_data.h"
#include "node/shell/storage/key_source.h"
#include "node/shell/os/log_stderr.h"
#include "node/shell/os/memory_watch.h"
#include "node/shell/node.h"
#include "node/shell/topology/departure.h"
#include "node/shell/topology/ring_join.h"
#include "node/shell/restore/restore.h"
#include "node/shell/os/readiness.h"
#include "node/shell/os/sandbox.h"
#include "node/shell/config/units.h"

/* What poptGetNextOpt returns for the options that end the parsing. */
enum { OPTION_HELP = 1, OPTION_USAGE };

struct arguments {
    char *config_path;
    char *checked_path;
    char *audit_path;
    char *restored_path;
    char *label;
    char *until;
    uint64_t until_ms;
    int accept_data_loss;
    int accept_new_key;
    int without_ledger;
    int accept_old_ledger;
    char *earlier_restore;
    int rebuild;
    int check_config;
    int dry_run;
    int print_config;
    int upgrade_data;
    int version;
};

/* What stands in a configuration or an argument does not steer the terminal. */
__attribute__((format(printf, 1, 2))) static void say(const char *format, ...)
{
    char text[2 * CONFIG_PROBLEM_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    utf8_hide(text);
    fprintf(stderr, "%s\n", text);
}

static int arguments_wrong(poptContext context, const char *what, const char *why)
{
    say("columbad: %s%s%s", what, *why != '\0' ? ": " : "", why);
    poptPrintUsage(context, stderr, 0);
    return EXIT_USAGE;
}

/* -1: go on; else the exit code, as below. */
static int moment_read(poptContext context, struct arguments *arguments)
{
    if (arguments->restored_path == NULL) {
        return arguments_wrong(context, "--label and --until need --restore DIRECTORY", "");
    }
    if (arguments->until == NULL) {
        return -1;
    }
    if (arguments->label != NULL || arguments->rebuild) {
        return arguments_wrong(
            context, "--until",
            "restores a whole cluster, so it cannot be combined with --label or --rebuild");
    }
    return units_parse_time(arguments->until, &arguments->until_ms)
               ? -1
               : arguments_wrong(context, arguments->until,
                                 "expected a time with its zone, such as 2026-12-24T17:30:00Z");
}

/* Of what it does in the place of running a node. */
static int errands_count(const struct arguments *arguments)
{
    return arguments->check_config + arguments->dry_run + arguments->print_config +
           (arguments->checked_path != NULL) + (arguments->audit_path != NULL) +
           (arguments->restored_path != NULL) + arguments->upgrade_data;
}

static enum earlier_restore earlier_restore_of(const char *word)
{
    if (word != NULL && strcmp(word, "real") == 0) {
        return EARLIER_RESTORE_REAL;
    }
    return word != NULL && strcmp(word, "trial") == 0 ? EARLIER_RESTORE_TRIAL
                                                      : EARLIER_RESTORE_UNKNOWN;
}

/* -1: the options fit together; else the exit code. */
static int arguments_check(poptContext context, struct arguments *arguments)
{
    if (errands_count(arguments) > 1) {
        return arguments_wrong(context,
                               "give only one of --check-config, --dry-run, --print-config, "
                               "--check-data, --check-audit, --restore and --upgrade-data",
                               "");
    }
    if (arguments->config_path == NULL && !arguments->print_config &&
        arguments->checked_path == NULL && arguments->audit_path == NULL) {
        return arguments_wrong(context, "--config FILE must be given", "");
    }
    if (arguments->earlier_restore != NULL &&
        earlier_restore_of(arguments->earlier_restore) == EARLIER_RESTORE_UNKNOWN) {
        return arguments_wrong(context, "--earlier-restore", "expected real or trial");
    }
    const bool names_moment = arguments->until != NULL || arguments->label != NULL;
    return names_moment ? moment_read(context, arguments) : -1;
}

static const char help_examples[] =
    "\nExamples:\n"
    "  columbad --print-config > node1.yaml     write a configuration to edit\n"
    "  columbad -c node1.yaml --check-config    validate it\n"
    "  columbad -c node1.yaml                   run the node\n"
    "  columbad -c node1.yaml --rebuild         run it after replacing its disk\n"
    "  columbad -c node1.yaml --restore /backups --until 2026-12-24T17:30:00Z\n"
    "\nExit codes: 0 success, 1 usage or configuration error, 2 failure or corruption.\n"
    "See columbad(8) for details.\n";

static int arguments_read(int argc, const char **argv, struct arguments *out_arguments)
{
    struct poptOption run[] = {
        {"config", 'c', POPT_ARG_STRING, &out_arguments->config_path, 0,
         "the node's configuration (YAML)", "FILE"},
        {"rebuild", 0, POPT_ARG_NONE, &out_arguments->rebuild, 0,
         "rebuild this node's data from other replicas; it is excluded from quorums until finished",
         NULL},
        {"accept-data-loss", 0, POPT_ARG_NONE, &out_arguments->accept_data_loss, 0,
         "start on an empty or outdated data directory without a rebuild, or `replace` a node that "
         "held the only copy of some data",
         NULL},
        POPT_TABLEEND,
    };
    struct poptOption check[] = {
        {"check-config", 0, POPT_ARG_NONE, &out_arguments->check_config, 0,
         "validate the configuration", NULL},
        {"print-config", 0, POPT_ARG_NONE, &out_arguments->print_config, 0,
         "print every option with its description and effective value", NULL},
        {"dry-run", 0, POPT_ARG_NONE, &out_arguments->dry_run, 0,
         "show how much data would move if this node joined", NULL},
        {"check-data", 0, POPT_ARG_STRING, &out_arguments->checked_path, 0,
         "verify the checksums of a stopped node's data directory or of a snapshot", "DIRECTORY"},
        {"check-audit", 0, POPT_ARG_STRING, &out_arguments->audit_path, 0,
         "verify the hash chain of an audit log (- for standard input)", "FILE"},
        POPT_TABLEEND,
    };
    struct poptOption restore[] = {
        {"restore", 0, POPT_ARG_STRING, &out_arguments->restored_path, 0,
         "restore this node's data from a backup made by `columbactl backup`", "DIRECTORY"},
        {"label", 0, POPT_ARG_STRING, &out_arguments->label, 0,
         "which backup to restore (default: the newest)", "LABEL"},
        {"until", 0, POPT_ARG_STRING, &out_arguments->until, 0,
         "restore to this point in time between two backups", "TIME"},
        {"accept-new-key", 0, POPT_ARG_NONE, &out_arguments->accept_new_key, 0,
         "restore under another cluster key, which locks out all existing identities", NULL},
        {"accept-old-ledger", 0, POPT_ARG_NONE, &out_arguments->accept_old_ledger, 0,
         "restore although only a copy of the ledger is left, which lacks later removals", NULL},
        {"without-ledger", 0, POPT_ARG_NONE, &out_arguments->without_ledger, 0,
         "restore although the ledger is lost, which undoes later erasures, bans, suspensions and "
         "unlinks",
         NULL},
        {"earlier-restore", 0, POPT_ARG_STRING, &out_arguments->earlier_restore, 0,
         "`real` keeps the removals of a restored cluster that never took over the destination, "
         "and `trial` drops them",
         "USE"},
        POPT_TABLEEND,
    };
    struct poptOption upgrade[] = {
        {"upgrade-data", 0, POPT_ARG_NONE, &out_arguments->upgrade_data, 0,
         "raise the data of a stopped cluster's node to a format that this release runs; the older "
         "release cannot open it afterwards",
         NULL},
        POPT_TABLEEND,
    };
    struct poptOption about[] = {
        {"version", 0, POPT_ARG_NONE, &out_arguments->version, 0, "print the version", NULL},
        {"help", '?', POPT_ARG_NONE, NULL, OPTION_HELP, "print this help", NULL},
        {"usage", 0, POPT_ARG_NONE, NULL, OPTION_USAGE, "print a short list of the options", NULL},
        POPT_TABLEEND,
    };
    struct poptOption table[] = {
        {NULL, 0, POPT_ARG_INCLUDE_TABLE, run, 0, "Run a node:", NULL},
        {NULL, 0, POPT_ARG_INCLUDE_TABLE, check, 0, "Check and exit, changing nothing:", NULL},
        {NULL, 0, POPT_ARG_INCLUDE_TABLE, restore, 0, "Restore a backup and exit:", NULL},
        {NULL, 0, POPT_ARG_INCLUDE_TABLE, upgrade, 0, "Upgrade old data and exit:", NULL},
        {NULL, 0, POPT_ARG_INCLUDE_TABLE, about, 0, "About this program:", NULL},
        POPT_TABLEEND,
    };
    repeated_options_find(argc, argv, table, 0, repeated_option_print, "columbad");
    poptContext context = poptGetContext("columbad", argc, argv, table, 0);
    int result = poptGetNextOpt(context);
    const char *empty = empty_option_find(argc, argv, table, 0);
    int code = -1;
    if (result == OPTION_HELP) {
        poptPrintHelp(context, stdout, 0);
        fputs(help_examples, stdout);
        code = EXIT_DONE;
    } else if (result == OPTION_USAGE) {
        poptPrintUsage(context, stdout, 0);
        code = EXIT_DONE;
    } else if (result < -1) {
        code = arguments_wrong(context, poptBadOption(context, POPT_BADOPTION_NOALIAS),
                               poptStrerror(result));
    } else if (empty != NULL) {
        say("columbad: --%s " OPTION_EMPTY_PROBLEM, empty);
        code = EXIT_USAGE;
    } else if (poptPeekArg(context) != NULL) {
        code = arguments_wrong(context, poptPeekArg(context), "not an option");
    } else if (out_arguments->version) {
        printf("columbad %s\nProtocol: %u to %u\nCluster format: %u to %u\n", COLUMBA_VERSION,
               PROTOCOL_VERSION_MIN, PROTOCOL_VERSION_MAX, CLUSTER_FORMAT_MIN, CLUSTER_FORMAT_MAX);
        code = EXIT_DONE;
    } else {
        code = arguments_check(context, out_arguments);
    }
    poptFreeContext(context);
    return code;
}

static int exit_code_of(enum columba_error error)
{
    return error == COLUMBA_OK ? EXIT_DONE : error == ERR_CONFIGURATION ? EXIT_USAGE : EXIT_FAILED;
}

/* Not NULL while the node starts. */
static struct log *_Atomic start_log;

#ifdef COLUMBA_WATCHES_EXHAUSTION
static void exhausted(void)
{
    static const char text[] = "out of memory or threads: raise the process's limits (ulimit -v, "
                               "ulimit -u, MemoryMax, TasksMax)";
    struct log *log = start_log;
    if (log != NULL) {
        log_error(log, "start_failed", "%s", text);
    } else {
        say("columbad: %s", text);
    }
    _exit(EXIT_FAILED);
}
#endif

/* From its start to its end. True: it goes on then, as the options say. */
static bool node_live(struct node_options *options, struct http_server *http,
                      struct keeper_absences *out_absences, struct handover *out_handover,
                      int *out_code)
{
    struct node *node;
    char text[CONFIG_PROBLEM_BYTES];
    start_log = options->log;
    enum columba_error error = node_create(options, &node, text);
    start_log = NULL;
    warm_state_destroy(options->warm, memory_system());
    if (error != COLUMBA_OK) {
        log_error(options->log, "start_failed", "%s", text);
        *out_code = exit_code_of(error);
        return false;
    }
    struct file_sweeper *sweeper = file_sweeper_start(node);
    error = http_server_run_node(http, node);
    file_sweeper_stop(sweeper);
    options->accepts_data_loss = options->rebuilds = false;
    options->mends = node_needs_mending(node);
    bool goes_on = options->mends || node_goes_on(node);
    options->engine = node_engine_leave(node);
    keeper_absences_get(&node->ring.keeper, node_now_ms(node), out_absences);
    options->absences = out_absences;
    totals_hand_over(node, out_handover);
    options->handover = options->engine != NULL ? out_handover : NULL;
    options->warm = options->engine != NULL ? warm_state_take(node->core) : NULL;
    node_destroy(node);
    if (options->mends) { /* which may take hours */
        carryover_discard(options->detached);
    }
    *out_code = error == COLUMBA_OK ? EXIT_DONE : EXIT_FAILED;
    return goes_on;
}

/* The process that starts push_command is not in the sandbox: it does nothing else. False: said. */
static bool runner_make(const struct config *config, struct log *log, struct runner *out_runner)
{
    if (*config->push_command == '\0' || runner_start(out_runner, config->push_command)) {
        return true;
    }
    log_error(log, "start_failed", "push_command: cannot start its helper process: %s",
              strerror(errno));
    return false;
}

/* False: said. */
static bool keys_read(struct config *config)
{
    char text[CONFIG_PROBLEM_BYTES];
    bool is_read = key_source_read(config, text);
    if (!is_read) {
        say("columbad: %s", text);
    }
    return is_read;
}

/* False: said. */
static bool user_become(const struct config *config)
{
    char text[CONFIG_PROBLEM_BYTES];
    bool is_user = account_enter(config, text);
    if (!is_user) {
        say("columbad: %s", text);
    }
    return is_user;
}

static int node_serve(struct config *config, const struct arguments *arguments)
{
    struct log log = log_stderr(config);
    struct runner runner;
    int readiness = readiness_open(&log);
    account_warn(config, &log);
    if (!runner_make(config, &log, &runner)) {
        return EXIT_FAILED;
    }
    if (!keys_read(config)) { /* not before: the runner is to have none */
        /* A key service may come up later, and systemd does not restart after EXIT_USAGE. */
        return *config->data_key_command != '\0' ? EXIT_FAILED : EXIT_USAGE;
    }
    if (!listener_resolve(config, &log)) {
        return EXIT_FAILED;
    }
    reload_signal_block();
    memory_watch_start(config, &log);
    sandbox_enter(config, arguments->config_path, &log);
    struct node_options options = {.config = config,
                                   .log = &log,
                                   .handles_signals = true,
                                   .reload = {.path = arguments->config_path, .config = config},
                                   .readiness = &readiness,
                                   .runner = *config->push_command == '\0' ? NULL : &runner,
                                   .accepts_data_loss = arguments->accept_data_loss != 0,
                                   .rebuilds = arguments->rebuild != 0};
    int code = EXIT_DONE;
    struct keeper_absences absences;
    struct handover handover;
    struct http_server *http = http_server_create(config, &log);
    if (http == NULL) {
        return EXIT_FAILED;
    }
    struct list detached;
    list_init(&detached);
    options.detached = &detached;
    bool is_clean = departure_finish(config->data_directory, &log);
    while (is_clean && node_live(&options, http, &absences, &handover, &code)) {
    }
    carryover_discard(&detached);
    is_clean = is_clean && departure_finish(config->data_directory, &log);
    http_server_destroy(http);
    return is_clean ? code : EXIT_FAILED;
}

static int node_restore(const struct config *config, const struct arguments *arguments)
{
    struct log log = log_stderr(config);
    char text[CONFIG_PROBLEM_BYTES];
    const struct restore_options options = {.config = config,
                                            .backup = arguments->restored_path,
                                            .label = arguments->label,
                                            .until_ms = arguments->until_ms,
                                            .accepts_new_key = arguments->accept_new_key != 0,
                                            .lacks_ledger = arguments->without_ledger != 0,
                                            .accepts_old_ledger = arguments->accept_old_ledger != 0,
                                            .earlier_restore =
                                                earlier_restore_of(arguments->earlier_restore),
                                            .rebuilds = arguments->rebuild != 0,
                                            .log = &log};
    enum columba_error error = restore_run(&options, text);
    if (error != COLUMBA_OK) {
        log_error(&log, "restore_failed", "%s", text);
    } else if (arguments->until != NULL && config->backup_journal_ms == 0 &&
               !config->is_auto[CONFIG_backup_journal_ms]) {
        log_warning(&log, "backup_gap",
                    "backup_journal is 0, so the restored cluster cannot be restored to a point in "
                    "time again: set it before you start this node");
    }
    return exit_code_of(error);
}

static int data_check(const char *directory, const struct data_keys *keys)
{
    return check_data(directory, keys) == COLUMBA_OK ? EXIT_DONE : EXIT_FAILED;
}

static int data_upgrade(const struct config *config)
{
    char text[CONFIG_PROBLEM_BYTES];
    const enum columba_error error = upgrade_data(config, text);
    say("columbad: %s", text);
    return exit_code_of(error);
}

static int audit_check(const char *path)
{
    if (strcmp(path, "-") != 0 && freopen(path, "re", stdin) == NULL) {
        say("columbad: %s: %s", path, strerror(errno));
        return EXIT_FAILED;
    }
    return audit_chain_check(stdin, stdout) ? EXIT_DONE : EXIT_FAILED;
}

static int config_check(const char *path, struct config *config)
{
    struct cluster cluster;
    char text[CONFIG_PROBLEM_BYTES] = "out of memory";
    if (!account_enter(config, text) || !key_source_read(config, text) ||
        !check_config(config, &cluster, text)) {
        say("columbad: %s: %s", path, text);
        return EXIT_USAGE;
    }
    for (uint8_t i = 0; i < cluster.topology->datacenter_count; i++) {
        if (cluster_lacks_nodes(&cluster, i, text)) {
            say("columbad: %s: %s", path, text);
        }
    }
    cluster_clear(&cluster);
    say("%s: the configuration is valid", path);
    return EXIT_DONE;
}

static int join_plan(const char *path, const struct config *config, bool accepts_loss)
{
    char text[CONFIG_PROBLEM_BYTES] = "--dry-run needs `join` in the configuration";
    enum columba_error error = *config->join == '\0' ? ERR_CONFIGURATION : COLUMBA_OK;
    if (error == COLUMBA_OK) {
        error = ring_join_plan(config, accepts_loss, text);
    }
    say("%s: %s", path, text);
    return error == COLUMBA_OK ? EXIT_DONE : EXIT_USAGE;
}

/* Not asked of what listens nowhere: printing the configuration, checking data, restoring. */
static bool may_listen(const char *path, const struct config *config)
{
    if (*config->identity != '\0' || config->insecure_listen) {
        return true;
    }
    say("columbad: %s: this node has no identity. Run `columbactl keys init` once per cluster, "
        "then `columbactl keys node %s`, and set `identity` to the file. For unencrypted, "
        "unauthenticated connections on loopback, set `insecure_listen: true` instead",
        path, config->node_name);
    return false;
}

/* The configuration where no file is given: the two options that have no default. */
static const char example[] = "node_name: node1\ndata_directory: /var/lib/columba\n";

static int config_serve(const struct arguments *arguments)
{
    struct config config;
    struct config_problem problem;
    int code = EXIT_DONE;
    enum columba_error error =
        arguments->config_path == NULL
            ? config_parse(&config, "the defaults", slice_of_text(example), &problem)
            : config_load(&config, arguments->config_path, &problem);
    if (error != COLUMBA_OK) {
        say("columbad: %s", problem.text);
        return EXIT_USAGE;
    }
    if (arguments->checked_path != NULL) {
        code = user_become(&config) && keys_read(&config)
                   ? data_check(arguments->checked_path, config.data_keys)
                   : EXIT_USAGE;
    } else if (arguments->print_config) {
        config_print(&config, stdout);
    } else if (arguments->restored_path == NULL && !may_listen(arguments->config_path, &config)) {
        code = EXIT_USAGE;
    } else if (arguments->check_config) {
        code = config_check(arguments->config_path, &config);
    } else if (arguments->dry_run) {
        code = join_plan(arguments->config_path, &config, arguments->accept_data_loss != 0);
    } else if (!user_become(&config)) {
        code = EXIT_USAGE;
    } else if (arguments->upgrade_data) {
        code = data_upgrade(&config);
    } else if (arguments->restored_path != NULL) {
        code = keys_read(&config) ? node_restore(&config, arguments) : EXIT_USAGE;
    } else {
        code = node_serve(&config, arguments);
    }
    key_source_forget(&config);
    config_clear(&config);
    return code;
}

int main(int argc, const char **argv)
{
    struct arguments arguments = {0};
    if (sodium_init() < 0) {
        fputs("columbad: cannot initialise libsodium\n", stderr);
        return EXIT_FAILED;
    }
#ifdef COLUMBA_WATCHES_EXHAUSTION
    exhaustion_watch(exhausted);
#endif
    /* libuv's four could all be taken by tasks of hours, and wake-ups and a drain's flush wait. */
    setenv("UV_THREADPOOL_SIZE", "8", 0);
    int code = arguments_read(argc, argv, &arguments);
    if (code < 0) {
        code = arguments.audit_path != NULL ? audit_check(arguments.audit_path)
                                            : config_serve(&arguments);
    }
    free(arguments.config_path);
    free(arguments.checked_path);
    free(arguments.audit_path);
    free(arguments.restored_path);
    free(arguments.label);
    free(arguments.until);
    free(arguments.earlier_restore);
    return code;
}
