#include "node/shell/backup/s3_credentials.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

/* NULL: a comment, a profile's name or another setting. */
static const char **field_of(struct s3_credentials *credentials, const char *name)
{
    if (strcasecmp(name, "aws_access_key_id") == 0) {
        return &credentials->id;
    }
    if (strcasecmp(name, "aws_secret_access_key") == 0) {
        return &credentials->secret;
    }
    return strcasecmp(name, "aws_session_token") == 0 ? &credentials->token : NULL;
}

static const char *lines_parse(struct s3_credentials *credentials)
{
    for (char *rest = credentials->text; rest != NULL;) {
        char *line = strsep(&rest, "\n");
        char *value = NULL;
        const char *name = strtok_r(line, " \t=", &value);
        const char **field = name == NULL ? NULL : field_of(credentials, name);
        if (field == NULL || value == NULL) {
            continue;
        }
        if (*field != NULL) {
            return "the file must hold only one profile";
        }
        value += strspn(value, " \t=");
        value[strcspn(value, " \t\r")] = '\0';
        *field = *value == '\0' ? NULL : value;
    }
    return credentials->id != NULL && credentials->secret != NULL
               ? NULL
               : "the file must set aws_access_key_id and aws_secret_access_key";
}

const char *s3_credentials_read(struct s3_credentials *credentials, const char *path)
{
    *credentials = (struct s3_credentials){0};
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return strerror(errno);
    }
    const ssize_t size = read(file, credentials->text, sizeof credentials->text);
    const int error = size < 0 ? errno : EFBIG;
    close(file);
    return size < 0 || size == sizeof credentials->text ? strerror(error)
                                                        : lines_parse(credentials);
}
