#include "node/shell/admin/reload.h"

#include <signal.h>
#include <sys/stat.h>

#include "base/utf8.h"
#include "node/shell/config/config_reload.h"
#include "node/shell/config/option.h"
#include "node/shell/node.h"
#include "node/shell/report/admin_call.h"

/* Only the key: a value such as push_url may hold a secret. */
static void restart_add(struct node *node, json_t *keys, const char *key)
{
    log_warning(node->log, "restart_needed", "%s has changed, and needs a restart", key);
    json_array_append_new(keys, json_string(key));
}

static void applied_add(struct node *node, json_t *changes, const struct option *option,
                        const struct config *before)
{
    char from[OPTION_TEXT_BYTES];
    char to[OPTION_TEXT_BYTES];
    option_format(option, before, from);
    option_format(option, node->config, to);
    log_info(node->log, "option_changed", "%s: %s -> %s", option->key, from, to);
    json_array_append_new(changes,
                          json_pack("{s:s, s:s, s:s}", "key", option->key, "from", from, "to", to));
}

/* Also logs them. */
static json_t *changes_report(struct node *node, const struct config *before,
                              const struct config *wanted)
{
    json_t *applied = json_array();
    json_t *restart = json_array();
    for (unsigned i = 0; i < CONFIG_OPTION_COUNT; i++) {
        const enum config_change change = config_change_of(before, wanted, (enum config_option)i);
        if (change == CONFIG_RELOADABLE) {
            applied_add(node, applied, &options[i], before);
        } else if (change == CONFIG_NEEDS_RESTART) {
            restart_add(node, restart, options[i].key);
        }
    }
    if (config_nodes_differ(before, wanted)) {
        restart_add(node, restart, "nodes");
    }
    if (config_replication_differs(before, wanted)) {
        restart_add(node, restart, "keyspace.replication");
    }
    log_info(node->log, "reloaded", "%s: %zu applied, %zu waiting for a restart", node->reload.path,
             json_array_size(applied), json_array_size(restart));
    return json_pack("{s:o, s:o}", "applied", applied, "needs_restart", restart);
}

static enum columba_error file_load(const char *path, struct config *out_config,
                                    struct config_problem *out_problem)
{
    struct stat file;
    /* Opening a pipe would block the core thread. */
    if (path == NULL || (stat(path, &file) == 0 && !S_ISREG(file.st_mode))) {
        *out_problem =
            (struct config_problem){"the configuration is not a regular file; restart the node"};
        return ERR_CONFIGURATION;
    }
    return config_load(out_config, path, out_problem);
}

static enum columba_error reload(struct node *node, json_t **out_report,
                                 struct config_problem *out_problem)
{
    const struct config before = *node->config;
    struct config wanted;
    enum columba_error error = file_load(node->reload.path, &wanted, out_problem);
    if (error != COLUMBA_OK) {
        utf8_hide(out_problem->text);
        return error;
    }
    config_adopt(node->reload.config, &wanted);
    if (node->reload.apply(node)) {
        *out_report = changes_report(node, &before, &wanted);
    } else {
        config_adopt(node->reload.config, &before);
        (void)node->reload.apply(node);
        *out_problem = (struct config_problem){"no memory for the new rate limits"};
        error = ERR_NO_MEMORY;
    }
    config_clear(&wanted);
    return error;
}

void reload_run(const struct call *call)
{
    struct config_problem problem;
    json_t *report = NULL;
    const enum columba_error error = reload(call->node, &report, &problem);
    if (error == COLUMBA_OK) {
        answer_json(call->node, call->request, report);
    } else {
        request_refuse(call->node, call->request, error, problem.text);
    }
}

static sigset_t hangup_set(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGHUP);
    return set;
}

void reload_signal_block(void)
{
    const sigset_t set = hangup_set();
    pthread_sigmask(SIG_BLOCK, &set, NULL);
}

void reload_signal_poll(struct node *node)
{
    const sigset_t set = hangup_set();
    struct config_problem problem;
    json_t *report = NULL;
    if (node->reload.path == NULL || sigtimedwait(&set, NULL, &(struct timespec){0}) != SIGHUP) {
        return;
    }
    audit_local(node, "reload", "SIGHUP");
    if (reload(node, &report, &problem) != COLUMBA_OK) {
        log_error(node->log, "reload_failed", "nothing was changed: %s", problem.text);
    }
    json_decref(report);
}
