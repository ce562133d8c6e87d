/* Each call sets a later field to something invalid, and no size. The library must notice. */
#include <columba_files.h>
#include <stdio.h>
#include <string.h>

static int expect(struct columba_future *future, const char *word)
{
    const char *text = columba_future_error(future)->text;
    const int is_missing = strstr(text, word) == NULL;
    if (is_missing) {
        printf("expected an error about %s, got \"%s\"\n", word, text);
    }
    columba_future_destroy(future);
    return is_missing;
}

static struct columba_future *waited(struct columba_future *future)
{
    columba_future_wait(future);
    return future;
}

int main(void)
{
    static struct columba_conversation_new create;
    static struct columba_conversation_change change;
    static struct columba_bucket bucket;
    static struct columba_sweep sweep;
    struct columba_future *(*set)(struct columba_client *,
                                  const struct columba_conversation_change *,
                                  const struct columba_call *) = columba_conversation_set;
    struct columba_options *options = columba_options_create();
    columba_options_set_contacts(options, "127.0.0.1:1");
    struct columba_client *client = columba_client_create(options, NULL);
    create.name = "club";
    create.title = "two\nlines";
    change.conversation = "club";
    change.avatar = "two\nlines";
    bucket.url = "http://127.0.0.1:1/files";
    bucket.key_id = "key";
    bucket.secret = "secret";
    bucket.session_token = "two\nlines";
    sweep.bucket = &bucket;
    int failures = expect(waited(columba_conversation_create(client, &create, NULL)), "title");
    failures += expect(waited(set(client, &change, NULL)), "avatar");
    failures += expect(waited(columba_files_sweep(client, &sweep, NULL)), "token");
    failures += expect(waited(set(client, NULL, NULL)), "NULL");
    columba_client_destroy(client);
    columba_options_destroy(options);
    return failures;
}
