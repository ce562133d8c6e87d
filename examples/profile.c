/*
 * Profiles beside the chat: sets one thing about a user and prints all that is known.
 *
 *     ./profile alice city Lima
 *
 * A partition for each user; its rows are read together, in the order of their keys.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <columba.h>

static struct columba_future *put(struct columba_client *client, const char *user, const char *key,
                                  const char *value)
{
    const struct columba_row_column columns[] = {
        {.name = "value", .value = value, .value_bytes = strlen(value)},
        /* Of everybody who ever set it, the first one stays. */
        {.name = "by", .value = "me", .value_bytes = 2, .rule = COLUMBA_RULE_FIRST},
    };
    return columba_row_put(client,
                           &(struct columba_row_write){.table = "profiles",
                                                       .partition = user,
                                                       .partition_bytes = strlen(user),
                                                       .row = key,
                                                       .row_bytes = strlen(key),
                                                       .columns = columns,
                                                       .column_count = 2},
                           NULL);
}

static void print(const struct columba_row_page *page)
{
    for (size_t i = 0; i < page->row_count; i++) {
        const struct columba_row *row = &page->rows[i];
        printf("%s:", (const char *)row->row);
        for (size_t k = 0; k < row->column_count; k++) {
            printf(" %s=%s", row->columns[k].name, (const char *)row->columns[k].value);
        }
        putchar('\n');
    }
}

/* A page after the other. False: said why not. */
static bool print_all(struct columba_client *client, const char *user)
{
    struct columba_row_range range = {
        .table = "profiles", .partition = user, .partition_bytes = strlen(user)};
    struct columba_future *before = NULL; /* which owns the cursor */
    bool more = true;
    while (more) {
        struct columba_future *read = columba_row_scan(client, &range, NULL);
        bool is_read = columba_future_wait(read) == COLUMBA_ERROR_OK;
        columba_future_destroy(before);
        before = read;
        if (!is_read) {
            break;
        }
        const struct columba_row_page *page = columba_future_rows(read);
        print(page);
        more = page->more;
        range.cursor = page->next;
        range.cursor_bytes = page->next_bytes;
    }
    if (more) {
        fprintf(stderr, "%s\n", columba_future_error(before)->text);
    }
    columba_future_destroy(before);
    return !more;
}

int main(int argc, char **argv)
{
    if (argc != 4) {
        fprintf(stderr, "usage: profile USER KEY VALUE\n");
        return 1;
    }
    struct columba_options *options = columba_options_create();
    if (columba_options_read_environment(options) != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", columba_options_error(options));
        columba_options_destroy(options);
        return 1;
    }
    struct columba_client *client = columba_client_create(options, NULL);
    columba_options_destroy(options);

    struct columba_future *set = put(client, argv[1], argv[2], argv[3]);
    bool is_good = columba_future_wait(set) == COLUMBA_ERROR_OK;
    if (!is_good) {
        fprintf(stderr, "%s\n", columba_future_error(set)->text);
    }
    columba_future_destroy(set);
    is_good = is_good && print_all(client, argv[1]);
    columba_client_destroy(client);
    return is_good ? 0 : 2;
}
