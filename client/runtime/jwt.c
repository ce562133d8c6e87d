#include "client/runtime/jwt.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <sqlite3.h>
#include <stdio.h>
#include <unistd.h>

#define NOT_A_JWT "not a JWT: expected three base64url parts, separated by dots"

static void claim_copy(sqlite3_stmt *row, int column, char *out_name)
{
    const char *name = (const char *)sqlite3_column_text(row, column);
    snprintf(out_name, COLUMBA_NAME_MAX_BYTES + 1, "%s", name != NULL ? name : "");
}

/* SQLite's is the JSON parser that the library has on every platform. */
static bool claims_read(const char *json, struct jwt *out_jwt)
{
    static const char query[] = "SELECT json_extract(?1, '$.sub'), json_extract(?1, '$.did')";
    sqlite3 *database = NULL;
    sqlite3_stmt *row = NULL;
    const bool is_read = sqlite3_open(":memory:", &database) == SQLITE_OK &&
                         sqlite3_prepare_v2(database, query, -1, &row, NULL) == SQLITE_OK &&
                         sqlite3_bind_text(row, 1, json, -1, SQLITE_STATIC) == SQLITE_OK &&
                         sqlite3_step(row) == SQLITE_ROW;
    if (is_read) {
        claim_copy(row, 0, out_jwt->user);
        claim_copy(row, 1, out_jwt->device);
    }
    sqlite3_finalize(row);
    sqlite3_close(database);
    return is_read;
}

const char *jwt_parse(struct slice text, struct jwt *out_jwt)
{
    while (text.size > 0 && text.data[text.size - 1] <= ' ') {
        text.size--;
    }
    if (text.size > COLUMBA_JWT_MAX_BYTES) {
        return "the JWT is longer than 12 KiB: leave out claims";
    }
    size_t dots[2];
    size_t count = 0;
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] <= ' ' || (text.data[i] == '.' && count == 2)) {
            return NOT_A_JWT;
        }
        if (text.data[i] == '.') {
            dots[count] = i;
            count++;
        }
    }
    char json[COLUMBA_JWT_MAX_BYTES] = "";
    if (count != 2 ||
        sodium_base642bin((uint8_t *)json, sizeof(json) - 1, (const char *)text.data + dots[0] + 1,
                          dots[1] - dots[0] - 1, NULL, NULL, NULL,
                          sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0) {
        return NOT_A_JWT;
    }
    if (!claims_read(json, out_jwt)) {
        return "not a JWT: its second part is not JSON";
    }
    memcpy(out_jwt->text, text.data, text.size);
    out_jwt->text[text.size] = '\0';
    return NULL;
}

bool jwt_may_name(const struct jwt *jwt, const char *claimed, const char *name)
{
    static const char query[] =
        "SELECT 1 FROM json_each(?1) WHERE key NOT IN ('sub', 'did') AND atom = ?2";
    if (claimed[0] == '\0' || name == NULL || name[0] == '\0' || strcmp(claimed, name) == 0) {
        return true;
    }
    const char *claims = jwt->text + strcspn(jwt->text, ".") + 1;
    char json[COLUMBA_JWT_MAX_BYTES] = "";
    sqlite3 *database = NULL;
    sqlite3_stmt *row = NULL;
    const bool is_named =
        sodium_base642bin((uint8_t *)json, sizeof(json) - 1, claims, strcspn(claims, "."), NULL,
                          NULL, NULL, sodium_base64_VARIANT_URLSAFE_NO_PADDING) == 0 &&
        sqlite3_open(":memory:", &database) == SQLITE_OK &&
        sqlite3_prepare_v2(database, query, -1, &row, NULL) == SQLITE_OK &&
        sqlite3_bind_text(row, 1, json, -1, SQLITE_STATIC) == SQLITE_OK &&
        sqlite3_bind_text(row, 2, name, -1, SQLITE_STATIC) == SQLITE_OK &&
        sqlite3_step(row) == SQLITE_ROW;
    sqlite3_finalize(row);
    sqlite3_close(database);
    return is_named;
}

const char *jwt_load(const char *path, struct jwt *out_jwt)
{
    char text[COLUMBA_JWT_MAX_BYTES + 1];
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return strerror(errno);
    }
    const ssize_t size = read(fd, text, sizeof(text));
    const char *problem =
        size < 0 ? strerror(errno) : jwt_parse(slice_of(text, (size_t)size), out_jwt);
    close(fd);
    sodium_memzero(text, sizeof(text));
    return problem;
}
