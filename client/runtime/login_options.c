/* The options of columba_gateway.h. */
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/name.h"
#include "client/runtime/login.h"
#include "proto/tunnel.h"

#define URL_RULE "expected a URL such as https://chat.example.com, without user, query or fragment"

/* Returns NULL, or the problem. */
typedef const char *(*option_parser)(struct login_options *options, const char *text);

static bool authority_parse(struct login_options *options, struct slice authority, bool has_tls)
{
    char text[LOGIN_URL_BYTES];
    struct client_contact contacts[CLIENT_CONTACTS_MAX];
    uint32_t count = 0;
    snprintf(text, sizeof(text), "%.*s", (int)authority.size, (const char *)authority.data);
    const char *colon = strrchr(text, ':');
    const bool has_port = colon != NULL && strchr(colon, ']') == NULL;
    const uint16_t usual_port = has_tls ? 443 : 80;
    if (contacts_parse(text, contacts, &count) != NULL || count != 1) {
        return false;
    }
    snprintf(options->host, sizeof(options->host), "%.*s", (int)contacts[0].host.size,
             (const char *)contacts[0].host.data);
    options->port = has_port ? contacts[0].port : usual_port;
    return true;
}

static const char *url_parse(struct login_options *options, const char *url)
{
    const bool has_tls = strncmp(url, "https://", 8) == 0 || strncmp(url, "wss://", 6) == 0;
    if (!has_tls && strncmp(url, "http://", 7) != 0 && strncmp(url, "ws://", 5) != 0) {
        return URL_RULE;
    }
    const char *rest = strchr(url, ':') + strlen("://");
    const size_t size = strlen(rest);
    for (size_t i = 0; i < size; i++) {
        if (rest[i] <= ' ' || rest[i] > '~' || strchr("?#@\\", rest[i]) != NULL) {
            return URL_RULE;
        }
    }
    if (size + sizeof("https://" TUNNEL_PATH) > sizeof(options->url)) {
        return "the URL is too long";
    }
    if (!authority_parse(options, slice_of(rest, strcspn(rest, "/")), has_tls)) {
        return URL_RULE;
    }
    snprintf(options->url, sizeof(options->url), "%s://%.*s" TUNNEL_PATH,
             has_tls ? "https" : "http", (int)size - (rest[size - 1] == '/'), rest);
    return NULL;
}

static const char *jwt_text_parse(struct login_options *options, const char *text)
{
    const char *problem = jwt_parse(slice_of_text(text), &options->jwt);
    if (problem == NULL) {
        options->jwt_file[0] = '\0';
    }
    return problem;
}

static const char *jwt_file_parse(struct login_options *options, const char *path)
{
    const char *problem = jwt_load(path, &options->jwt);
    if (problem == NULL) {
        snprintf(options->jwt_file, sizeof(options->jwt_file), "%s", path);
    }
    return problem;
}

static const char *ca_file_parse(struct login_options *options, const char *path)
{
    if (access(path, R_OK) != 0) {
        return strerror(errno);
    }
    snprintf(options->ca_file, sizeof(options->ca_file), "%s", path);
    return NULL;
}

static const char *secret_parse(struct login_options *options, const char *secret)
{
    if (!tunnel_secret_is_valid(secret)) {
        return "the device's secret " TUNNEL_SECRET_RULE;
    }
    snprintf(options->secret, sizeof(options->secret), "%s", secret);
    return NULL;
}

/* `label` names the value in an error, and is never a secret. */
static enum columba_error_code option_set(struct columba_options *options, option_parser parse,
                                          const char *text, const char *label)
{
    if (options == NULL) {
        return COLUMBA_ERROR_INVALID;
    }
    if (text == NULL) {
        snprintf(options->error, sizeof(options->error), "no value was given (NULL)");
        return COLUMBA_ERROR_INVALID;
    }
    if (options->login == NULL) {
        options->login = calloc(1, sizeof(*options->login));
    }
    if (options->login == NULL) {
        snprintf(options->error, sizeof(options->error), "%s", error_text(ERR_NO_MEMORY));
        return COLUMBA_ERROR_NO_MEMORY;
    }
    const char *problem = parse(options->login, text);
    if (problem == NULL) {
        return COLUMBA_ERROR_OK;
    }
    snprintf(options->error, sizeof(options->error), "%.300s%s%s", label,
             *label != '\0' ? ": " : "", problem);
    return COLUMBA_ERROR_INVALID;
}

enum columba_error_code columba_options_set_gateway(struct columba_options *options,
                                                    const char *url)
{
    return option_set(options, url_parse, url, "");
}

enum columba_error_code columba_options_set_jwt(struct columba_options *options, const char *jwt)
{
    return option_set(options, jwt_text_parse, jwt, "");
}

enum columba_error_code columba_options_set_jwt_file(struct columba_options *options,
                                                     const char *path)
{
    return option_set(options, jwt_file_parse, path, path);
}

enum columba_error_code columba_options_set_device(struct columba_options *options,
                                                   const char *name, const char *secret)
{
    const char *problem = name_problem(slice_of_text(name != NULL ? name : ""));
    if (options != NULL && problem != NULL) {
        snprintf(options->error, sizeof(options->error), "the name of the device %s", problem);
        return COLUMBA_ERROR_INVALID;
    }
    const enum columba_error_code code = option_set(options, secret_parse, secret, "");
    if (code == COLUMBA_ERROR_OK) {
        snprintf(options->login->device, sizeof(options->login->device), "%s", name);
    }
    return code;
}

enum columba_error_code columba_options_set_ca_file(struct columba_options *options,
                                                    const char *path)
{
    return option_set(options, ca_file_parse, path, path);
}

void login_options_destroy(struct login_options *options)
{
    if (options != NULL) {
        sodium_memzero(options, sizeof(*options));
    }
    free(options);
}
