/* From the environment to the request for a role's keys. */
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/s3/role.h"
#include "base/s3/signature.h"
#include "base/utf8.h"

#define WEB_TOKEN_FILE "AWS_WEB_IDENTITY_TOKEN_FILE"
#define RELATIVE_URI "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"
#define FULL_URI "AWS_CONTAINER_CREDENTIALS_FULL_URI"
#define CONTAINER_TOKEN "AWS_CONTAINER_AUTHORIZATION_TOKEN"
#define CONTAINER_TOKEN_FILE CONTAINER_TOKEN "_FILE"
#define ECS_HOST "169.254.170.2"

const char *s3_environment(const char *name)
{
    return getenv(name);
}

/* Templates leave a variable out by making it empty, so unset counts as empty. */
static const char *text_of(s3_variable *variable, const char *name)
{
    const char *value = variable(name);
    return value != NULL ? value : "";
}

static bool is_set(s3_variable *variable, const char *name)
{
    return *text_of(variable, name) != '\0';
}

bool s3_role_is_configured(s3_variable *variable)
{
    return is_set(variable, WEB_TOKEN_FILE) || is_set(variable, RELATIVE_URI) ||
           is_set(variable, FULL_URI);
}

const char *s3_role_token_path(s3_variable *variable)
{
    return text_of(variable,
                   is_set(variable, WEB_TOKEN_FILE) ? WEB_TOKEN_FILE : CONTAINER_TOKEN_FILE);
}

static bool fail(char *out_problem, const char *name, const char *problem)
{
    snprintf(out_problem, S3_TEXT_BYTES, "%s: %s", name, problem);
    return false;
}

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* ---- tokens ---- */

/* Returns the problem, or NULL. */
static const char *token_read(const char *path, char token[S3_ROLE_TOKEN_BYTES])
{
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return strerror(errno);
    }
    ssize_t size = read(file, token, S3_ROLE_TOKEN_BYTES);
    const int error = size < 0 ? errno : EFBIG;
    close(file);
    if (size < 0 || size == S3_ROLE_TOKEN_BYTES) {
        return strerror(error);
    }
    while (size > 0 && strchr(" \t\r\n", token[size - 1]) != NULL) {
        size--;
    }
    token[size] = '\0';
    const size_t mark_size = utf8_byte_order_mark_size(token, (size_t)size);
    memmove(token, token + mark_size, (size_t)size - mark_size + 1);
    return *token == '\0' ? "the file is empty" : NULL;
}

/* China and the European Sovereign Cloud are separate partitions of AWS. */
static const char *domain_of(const char *region)
{
    if (begins_with(region, "cn-")) {
        return "amazonaws.com.cn";
    }
    return begins_with(region, "eusc-") ? "amazonaws.eu" : "amazonaws.com";
}

/* ---- web identity ---- */

static bool sts_url_set(struct s3_role_fetch *fetch, s3_variable *variable, const char *region,
                        char *out_problem)
{
    const char *url = text_of(variable, "AWS_ENDPOINT_URL_STS");
    if (*url != '\0') {
        const bool is_http = begins_with(url, "https://") || begins_with(url, "http://");
        if (!is_http || strlen(url) >= sizeof fetch->url) {
            return fail(out_problem, "AWS_ENDPOINT_URL_STS", "give an https:// or http:// URL");
        }
        snprintf(fetch->url, sizeof fetch->url, "%s", url);
        return true;
    }
    region = is_set(variable, "AWS_REGION") ? variable("AWS_REGION") : region;
    if (region[strspn(region, "abcdefghijklmnopqrstuvwxyz0123456789-")] != '\0') {
        return fail(out_problem, "AWS_REGION", "give the name of a region, such as eu-west-1");
    }
    snprintf(fetch->url, sizeof fetch->url, "https://sts.%.64s.%s/", region, domain_of(region));
    return true;
}

/* False: it does not fit. */
static bool form_append(struct s3_role_fetch *fetch, const char *start, const char *value)
{
    size_t used = strlen(fetch->form);
    used += (size_t)snprintf(fetch->form + used, sizeof fetch->form - used, "%s", start);
    return used < sizeof fetch->form &&
           s3_escape(value, "", fetch->form + used, sizeof fetch->form - used);
}

static bool web_identity_init(struct s3_role_fetch *fetch, s3_variable *variable, char *token,
                              char *out_problem)
{
    const char *session = text_of(variable, "AWS_ROLE_SESSION_NAME");
    if (!is_set(variable, "AWS_ROLE_ARN")) {
        return fail(out_problem, WEB_TOKEN_FILE, "set AWS_ROLE_ARN too");
    }
    const char *problem = token_read(variable(WEB_TOKEN_FILE), token);
    if (problem != NULL) {
        return fail(out_problem, WEB_TOKEN_FILE, problem);
    }
    snprintf(fetch->header, sizeof fetch->header,
             "Content-Type: application/x-www-form-urlencoded");
    bool fits = form_append(fetch, "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=",
                            variable("AWS_ROLE_ARN"));
    fits &= form_append(fetch, "&RoleSessionName=", *session != '\0' ? session : "columba");
    fits &= form_append(fetch, "&WebIdentityToken=", token);
    return fits || fail(out_problem, WEB_TOKEN_FILE, "the token or the role's name is too long");
}

/* ---- container credentials ---- */

/* AWS's rule: without TLS, only this machine and the agents of ECS and EKS get the token. */
static bool container_url_is_safe(const char *url)
{
    static const char *const hosts[] = {"localhost", "[::1]", ECS_HOST, "169.254.170.23",
                                        "[fd00:ec2::23]"};
    if (!begins_with(url, "http://")) {
        return begins_with(url, "https://");
    }
    const char *host = url + strlen("http://");
    size_t size = begins_with(host, "127.") ? strspn(host, "0123456789.") : 0;
    for (size_t i = 0; i < sizeof hosts / sizeof hosts[0]; i++) {
        size = begins_with(host, hosts[i]) ? strlen(hosts[i]) : size;
    }
    const char *rest = host + size;
    if (*rest == ':') {
        rest += 1 + strspn(rest + 1, "0123456789");
    }
    return size > 0 && (*rest == '/' || *rest == '\0');
}

static bool container_url_set(struct s3_role_fetch *fetch, s3_variable *variable, char *out_problem)
{
    const bool is_relative = is_set(variable, RELATIVE_URI);
    const char *name = is_relative ? RELATIVE_URI : FULL_URI;
    const int size = snprintf(fetch->url, sizeof fetch->url, "%s%s",
                              is_relative ? "http://" ECS_HOST : "", variable(name));
    if (size >= (int)sizeof fetch->url) {
        return fail(out_problem, name, "it is too long");
    }
    if (is_relative) {
        return *variable(name) == '/' || fail(out_problem, name, "give a path that begins with /");
    }
    return container_url_is_safe(fetch->url) ||
           fail(out_problem, name,
                "give an https:// URL, or http:// on loopback or at the agent of ECS or EKS");
}

static bool container_init(struct s3_role_fetch *fetch, s3_variable *variable, char *token,
                           char *out_problem)
{
    const bool has_file = is_set(variable, CONTAINER_TOKEN_FILE);
    const char *name = has_file ? CONTAINER_TOKEN_FILE : CONTAINER_TOKEN;
    const char *problem = has_file ? token_read(variable(name), token) : NULL;
    if (problem != NULL) {
        return fail(out_problem, name, problem);
    }
    const char *value = has_file ? token : text_of(variable, name);
    if (strpbrk(value, "\r\n") != NULL || strlen(value) >= S3_ROLE_TOKEN_BYTES) {
        return fail(out_problem, name, "the token must be one line, below 20 KiB");
    }
    /* libcurl does not send a header without a value. */
    snprintf(fetch->header, sizeof fetch->header, "Authorization: %s", value);
    return true;
}

bool s3_role_fetch_init(struct s3_role_fetch *fetch, s3_variable *variable, const char *region,
                        char out_problem[S3_TEXT_BYTES])
{
    COLUMBA_ASSERT(*region != '\0');
    char token[S3_ROLE_TOKEN_BYTES];
    bool is_ready = false;
    memset(fetch, 0, sizeof *fetch);
    if (is_set(variable, WEB_TOKEN_FILE)) {
        fetch->source = "the role's keys from STS";
        is_ready = sts_url_set(fetch, variable, region, out_problem) &&
                   web_identity_init(fetch, variable, token, out_problem);
    } else if (s3_role_is_configured(variable)) {
        fetch->source = "the role's keys from the container's agent";
        is_ready = container_url_set(fetch, variable, out_problem) &&
                   container_init(fetch, variable, token, out_problem);
    } else {
        fail(out_problem, "no key for S3", "give one, or a role through " S3_ROLE_VARIABLES);
    }
    sodium_memzero(token, sizeof token);
    return is_ready;
}
