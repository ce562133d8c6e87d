/* columba-gateway token: signs a JWT, as an application's backend would. */
#include <columba_gateway.h>

#include "base/assert.h"
#include "base/wall_clock.h"
#include "gateway/commands.h"
#include "proto/jwt/backend_jwt.h"

#define TTL_DEFAULT_S 3600u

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

static struct columba_jwt_claims claims_of(const struct token_options *options, const char *user,
                                           uint32_t ttl_s)
{
    struct columba_jwt_claims claims = {.user = user,
                                        .audiences = (const char *const *)options->audiences,
                                        .issuer = options->issuer,
                                        .ttl_s = ttl_s,
                                        .is_admin = options->is_admin != 0,
                                        .is_backend = options->is_backend != 0};
    while (claims.audiences != NULL && claims.audiences[claims.audience_count] != NULL) {
        claims.audience_count++;
    }
    if (options->has_no_device) {
        claims.signed_in_ms = wall_clock_ms();
    } else {
        claims.device = options->device != NULL ? options->device : "cli";
    }
    return claims;
}

static enum tool_exit token_print(struct tool *tool, const struct token_options *options,
                                  const struct keyring *keyring)
{
    COLUMBA_ASSERT(keyring->jwt_secret != NULL);
    uint64_t ttl_s = TTL_DEFAULT_S;
    if (options->ttl != NULL &&
        !tool_number(tool, "--ttl", options->ttl, 1, COLUMBA_JWT_TTL_MAX_S, &ttl_s)) {
        return TOOL_USAGE;
    }
    if (options->has_no_device && options->device != NULL) {
        return tool_wrong(tool, "give either --device or --no-device");
    }
    if (keyring->jwt.count > 1) {
        tool_warn(tool, "warning: a token has one signature; only the first --jwt-key is used");
    }
    const struct columba_jwt_claims claims =
        claims_of(options, tool->arguments[0], (uint32_t)ttl_s);
    char token[COLUMBA_JWT_TEXT_BYTES];
    struct columba_error_info error;
    if (columba_jwt_issue(keyring->jwt_secret, &claims, token, &error) != COLUMBA_ERROR_OK) {
        return tool_wrong(tool, "%s", error.text);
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
        const struct key_files files = {.jwt = options.keys, .is_for_signing = true};
        result = key_files_load(tool, &files, &keyring);
        if (result == TOOL_DONE) {
            result = token_print(tool, &options, &keyring);
        }
        keyring_clear(&keyring);
    }
    options_free(table);
    return result;
}
