/* columba-gateway token: signs a JWT, as an application's backend would. */
#include "base/name.h"
#include "base/wall_clock.h"
#include "gateway/commands.h"
#include "gateway/login/login.h"

#define TTL_DEFAULT_S 3600u
#define TTL_MAX_S (366u * 24u * 3600u)

struct token_options {
    char **keys;
    char **audiences;
    char *issuer;
    char *device;
    char *ttl;
    int has_no_device;
    int is_admin;
    int is_backend;
};

static bool name_check(struct tool *tool, const char *what, const char *name)
{
    const char *problem = name_problem(slice_of_text(name));
    if (problem != NULL) {
        tool_wrong(tool, "the name of the %s %s", what, problem);
    }
    return problem == NULL;
}

/* NULL: a name is not UTF-8. */
static json_t *audience_claim(char *const *names)
{
    if (names == NULL || names[1] == NULL) {
        return json_string(names == NULL ? AUDIENCE_DEFAULT : names[0]);
    }
    json_t *list = json_array();
    for (; *names != NULL; names++) {
        if (json_array_append_new(list, json_string(*names)) != 0) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}

static const char *scope_claim(const struct token_options *options)
{
    if (options->is_backend) {
        return options->is_admin ? LOGIN_ADMIN_SCOPE " " LOGIN_BACKEND_SCOPE : LOGIN_BACKEND_SCOPE;
    }
    return options->is_admin ? LOGIN_ADMIN_SCOPE : NULL;
}

static enum tool_exit token_print(struct tool *tool, const struct token_options *options,
                                  const struct jws_keys *keys)
{
    const char *user = tool->arguments[0];
    const char *device = options->device != NULL ? options->device : "cli";
    uint64_t ttl_s = TTL_DEFAULT_S;
    if (!name_check(tool, "user", user) || !name_check(tool, "device", device) ||
        (options->ttl != NULL && !tool_number(tool, "--ttl", options->ttl, 1, TTL_MAX_S, &ttl_s))) {
        return TOOL_USAGE;
    }
    if (options->has_no_device && options->device != NULL) {
        return tool_wrong(tool, "give either --device or --no-device");
    }
    if (keys->count > 1) {
        tool_warn(tool, "warning: a token has one signature; only the first --jwt-key is used");
    }
    const uint64_t now_ms = wall_clock_ms();
    const uint64_t expires_s = now_ms / 1000 + ttl_s;
    json_t *payload = json_pack("{ss ss so ss* sI ss*}", "sub", user, "did", device, "aud",
                                audience_claim(options->audiences), "iss", options->issuer, "exp",
                                (json_int_t)expires_s, "scope", scope_claim(options));
    if (options->has_no_device) {
        json_object_del(payload, "did");
        json_object_set_new(payload, "iat", json_integer((json_int_t)(now_ms / 1000)));
        /* In whole seconds, it could be before an unlink that has just been made. */
        json_object_set_new(payload, "auth_time", json_real((double)now_ms / 1000));
    }
    char token[JWS_MAX_BYTES];
    const bool is_signed = jws_sign(keys, payload, token);
    json_decref(payload);
    if (!is_signed) {
        return tool_wrong(tool, "--jwt-audience or --jwt-issuer is too long or not UTF-8");
    }
    if (tool->is_json) {
        tool_print_json(tool, json_pack("{ss}", "token", token));
    } else {
        puts(token);
    }
    return TOOL_DONE;
}

enum tool_exit token_command(struct tool *tool, int argc, const char **argv)
{
    struct token_options options = {0};
    const struct poptOption table[] = {
        {"jwt-key", 0, POPT_ARG_ARGV, &options.keys, 0,
         "file with the HS256 secret (default: $COLUMBA_JWT_KEY)", "FILE"},
        {"jwt-audience", 0, POPT_ARG_ARGV, &options.audiences, 0,
         "the token's audience (default " AUDIENCE_DEFAULT "); repeatable", "NAME"},
        {"jwt-issuer", 0, POPT_ARG_STRING, &options.issuer, 0, "the token's issuer", "NAME"},
        {"device", 0, POPT_ARG_STRING, &options.device, 0, "the user's device (default cli)",
         "NAME"},
        {"no-device", 0, POPT_ARG_NONE, &options.has_no_device, 0,
         "name only the user, as an identity provider does", NULL},
        {"ttl", 0, POPT_ARG_STRING, &options.ttl, 0, "time until the token expires (default 3600)",
         "SECONDS"},
        {"admin", 0, POPT_ARG_NONE, &options.is_admin, 0,
         "allow reading and managing every conversation", NULL},
        {"backend", 0, POPT_ARG_NONE, &options.is_backend, 0,
         "allow BackendService: rows, listing, the change stream and erasure", NULL},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, 1, &result)) {
        struct keyring keyring;
        result = key_files_load(tool, &(struct key_files){.jwt = options.keys}, &keyring);
        if (result == TOOL_DONE) {
            result = token_print(tool, &options, &keyring.jwt);
        }
        keyring_clear(&keyring);
    }
    options_free(table);
    return result;
}
