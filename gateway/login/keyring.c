#include "gateway/login/keyring.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>

/* Holds a long certificate chain. */
#define FILE_MAX_BYTES 65536U

__attribute__((format(printf, 3, 4))) static bool fail(struct keyring *keyring, enum tool_exit exit,
                                                       const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(keyring->problem, sizeof(keyring->problem), format, arguments);
    va_end(arguments);
    keyring->exit = exit;
    return false;
}

static void text_free(char *text)
{
    if (text != NULL) {
        sodium_memzero(text, FILE_MAX_BYTES + 1);
    }
    free(text);
}

/* The file's content and a NUL, for text_free. NULL: it has failed. */
static char *text_read(struct keyring *keyring, const char *option, const char *path,
                       size_t *out_bytes)
{
    FILE *file = fopen(path, "re");
    char *text = file == NULL ? NULL : calloc(1, FILE_MAX_BYTES + 1);
    const size_t size = text == NULL ? 0 : fread(text, 1, FILE_MAX_BYTES + 1, file);
    if (text == NULL || ferror(file) || size > FILE_MAX_BYTES) {
        fail(keyring, TOOL_FAILED, "%s: cannot read %s: %s", option, path,
             size > FILE_MAX_BYTES ? "it is larger than 64 KiB" : strerror(errno));
        text_free(text);
        text = NULL;
    } else {
        *out_bytes = size;
    }
    if (file != NULL) {
        fclose(file);
    }
    return text;
}

static bool jwt_file_load(struct keyring *keyring, const char *path, bool is_for_signing)
{
    size_t size = 0;
    char *text = text_read(keyring, "--jwt-key", path, &size);
    if (text == NULL) {
        return false;
    }
    const char *problem = jws_keys_add(&keyring->jwt, slice_of(text, size));
    if (is_for_signing && keyring->jwt_secret == NULL) {
        keyring->jwt_secret = text;
    } else {
        text_free(text);
    }
    if (keyring->jwt.warning != NULL) {
        snprintf(keyring->warning, sizeof(keyring->warning), "--jwt-key %s: %s", path,
                 keyring->jwt.warning);
    }
    return problem == NULL || fail(keyring, TOOL_USAGE, "--jwt-key %s: %s", path, problem);
}

static bool jwt_load(struct keyring *keyring, const struct key_files *files)
{
    const char *algorithm = files->algorithm != NULL ? files->algorithm : "HS256";
    if (!jws_keys_init(&keyring->jwt, algorithm)) {
        return fail(keyring, TOOL_USAGE,
                    "--jwt-algorithm must be HS256, RS256, ES256, ES384 or EdDSA, not '%s'",
                    algorithm);
    }
    if (files->has_provider && files->jwt == NULL) {
        return files->algorithm == NULL ||
               fail(keyring, TOOL_USAGE,
                    "--jwt-algorithm applies only to --jwt-key; a provider's keys have their own");
    }
    char *const from_environment[] = {getenv("COLUMBA_JWT_KEY"), NULL};
    for (char *const *path = files->jwt != NULL ? files->jwt : from_environment; *path != NULL;
         path++) {
        if (!jwt_file_load(keyring, *path, files->is_for_signing)) {
            return false;
        }
    }
    return keyring->jwt.count > 0 ||
           fail(keyring, TOOL_USAGE, "--jwt-key is missing: name the file with the tokens' key");
}

static bool tls_load(struct keyring *keyring, const struct key_files *files)
{
    if ((files->tls_certificate == NULL) != (files->tls_key == NULL)) {
        return fail(keyring, TOOL_USAGE, "--tls-cert and --tls-key must be given together");
    }
    if (files->tls_key == NULL) {
        return true;
    }
    size_t size = 0;
    char *chain = text_read(keyring, "--tls-cert", files->tls_certificate, &size);
    char *key = chain == NULL ? NULL : text_read(keyring, "--tls-key", files->tls_key, &size);
    const char *problem = key == NULL ? NULL : tls_create(chain, key, &keyring->tls);
    if (problem != NULL) {
        fail(keyring, TOOL_USAGE, "%s and %s are not a PEM certificate and its key: %s",
             files->tls_certificate, files->tls_key, problem);
    }
    text_free(chain);
    text_free(key);
    return keyring->tls != NULL;
}

static bool identity_load(struct keyring *keyring, const char *path)
{
    if (path == NULL || *path == '\0') {
        return true;
    }
    size_t size = 0;
    keyring->identity = text_read(keyring, "--identity", path, &size);
    return keyring->identity != NULL;
}

/* A trial certificate finds a wrong file now, and not at the first login. */
static bool issuer_load(struct keyring *keyring, const char *path)
{
    size_t size = 0;
    keyring->issuer = path == NULL ? NULL : text_read(keyring, "--issuer", path, &size);
    if (keyring->issuer == NULL) {
        return path == NULL;
    }
    char secret[COLUMBA_IDENTITY_SECRET_BYTES];
    char key[COLUMBA_IDENTITY_PUBLIC_BYTES] = "";
    char text[COLUMBA_IDENTITY_TEXT_BYTES];
    columba_identity_key(secret, key);
    sodium_memzero(secret, sizeof(secret));
    const struct columba_identity_wish wish = {
        .issuer = keyring->issuer, .user = "trial", .public_key = key};
    return columba_identity_certify(&wish, text) == COLUMBA_ERROR_OK ||
           fail(keyring, TOOL_USAGE, "--issuer %s: %s", path, text);
}

bool keyring_load(struct keyring *keyring, const struct key_files *files)
{
    *keyring = (struct keyring){.exit = TOOL_DONE};
    return jwt_load(keyring, files) && tls_load(keyring, files) &&
           identity_load(keyring, files->identity) && issuer_load(keyring, files->issuer);
}

void keyring_clear(struct keyring *keyring)
{
    jws_keys_clear(&keyring->jwt);
    text_free(keyring->jwt_secret);
    tls_release(keyring->tls);
    text_free(keyring->identity);
    text_free(keyring->issuer);
}
