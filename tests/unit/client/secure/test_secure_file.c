/* Files that go with encrypted messages: they come as they were, and what anybody has done to one
 * on its way is refused. */
#include "secure_file_world.h"

#include "piece_server.h"

/* Under the node's lock, as all that follows: the device has
 * errands of its own, which the node may be answering. */
static struct group_value *chunk_of(uint32_t number)
{
    for (size_t i = 0; i < group_value_count; i++) {
        if (group_values[i].key_bytes == CHUNK_KEY_BYTES &&
            group_values[i].key[CHUNK_KEY_BYTES - 1] == number) {
            return &group_values[i];
        }
    }
    abort();
}

static void flip_a_bit(void)
{
    struct group_value *second = chunk_of(1);
    second->bytes[second->size / 2] ^= 1;
}

static void swap_two_chunks(void)
{
    struct group_value *first = chunk_of(0), *second = chunk_of(1);
    uint8_t *kept = first->bytes;
    first->bytes = second->bytes;
    second->bytes = kept;
}

/* Without a revision it is as if it was never written. */
static void hide_the_last_chunk(void)
{
    struct group_value *last = chunk_of(2);
    last->revision = last->revision == 0;
}

/* Each of them takes itself back when it is done again. */
static void tamper(void (*how)(void))
{
    pthread_mutex_lock(&node->lock);
    how();
    pthread_mutex_unlock(&node->lock);
}

static enum columba_error_code save_tampered(const char *url, void (*how)(void))
{
    tamper(how);
    enum columba_error_code code = save(url, NULL);
    tamper(how);
    return code;
}

static void a_file_comes_as_it_was(void **state)
{
    static const size_t sizes[] = {0, 1, 64999, 65000, 65001, FILE_BYTES};
    (void)state;
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        struct columba_attachment about;
        file_make(sizes[i]);
        const char *url = attach(NULL);
        assert_int_equal(columba_attachment_of(url, &about), COLUMBA_ERROR_OK);
        assert_string_equal(about.name, "heron.jpg");
        assert_string_equal(about.type, "image/jpeg");
        assert_int_equal(about.bytes, sizes[i]);
        assert_int_equal(save(url, NULL), COLUMBA_ERROR_OK);
        assert_true(is_as_it_was());
        assert_int_equal(save(url, NULL), COLUMBA_ERROR_INVALID); /* it is there */
        assert_int_equal(unlink(saved), 0);
    }
    assert_false(was_heard("heron"));
    assert_false(was_heard("\x07\x0e\x15\x1c\x23\x2a\x31\x38"));
}

static void a_file_that_was_altered_is_refused(void **state)
{
    (void)state;
    file_make(FILE_BYTES);
    const char *url = attach(NULL);
    assert_int_equal(save_tampered(url, flip_a_bit), COLUMBA_ERROR_WRONG_KEY);
    assert_non_null(strstr(said, "part 2 of 3 was altered"));
    assert_null(part_path());
    assert_int_equal(save_tampered(url, swap_two_chunks), COLUMBA_ERROR_WRONG_KEY);
    assert_int_equal(save_tampered(url, hide_the_last_chunk), COLUMBA_ERROR_NOT_FOUND);
    assert_non_null(strstr(said, "do not have part 3 of 3"));
    static char come[FILE_BYTES / 2];
    FILE *part = fopen(part_path(), "re");
    assert_true(fread(come, sizeof(come), 1, part) == 1 && fclose(part) == 0);
    assert_null(memmem(come, sizeof(come), "\x07\x0e\x15\x1c\x23\x2a\x31\x38", 8));
    assert_int_equal(truncate(part_path(), 2 * FILE_BYTES), 0); /* and what has come has grown */
    assert_int_equal(save(url, NULL), COLUMBA_ERROR_OK);
    assert_true(is_as_it_was());
}

/* What the message says comes from its sender, who may say anything. */
static void a_message_that_lies_about_its_file_is_refused(void **state)
{
    char lie[COLUMBA_MEDIA_URL_MAX_BYTES + 200];
    (void)state;
    static const char *const lies[][2] = {{"bytes=150000", "bytes=150001"},
                                          {"bytes=150000", "bytes=65000"},
                                          {"bytes=150000", "bytes=99999999999"},
                                          {"bytes=150000", "bytes=-1"},
                                          {"name=heron.jpg", "name=..%2Fheron.jpg"},
                                          {"name=heron.jpg", "name=%2Fetc%2Fpasswd"},
                                          {"name=heron.jpg", "name=.."},
                                          {"name=heron.jpg", "name="},
                                          {"name=heron.jpg", "name=a%00b"},
                                          {"name=heron.jpg", "name=a%0Ab"},
                                          {"name=heron.jpg", "name=a%5Cb"},
                                          {"name=heron.jpg", "name=a%1Fb"},
                                          {"name=heron.jpg", "name=a%7Fb"},
                                          {"nodes/", "directory/"},
                                          {"nodes/", "elsewhere/"},
                                          {"hash=", "hash=00"},
                                          {"columba-file:", "https://"}};
    file_make(FILE_BYTES);
    const char *url = attach(NULL);
    for (size_t i = 0; i < sizeof(lies) / sizeof(lies[0]); i++) {
        const char *at = strstr(url, lies[i][0]);
        assert_non_null(at);
        snprintf(lie, sizeof(lie), "%.*s%s%s", (int)(at - url), url, lies[i][1],
                 at + strlen(lies[i][0]));
        enum columba_error_code code = save(lie, NULL);
        assert_true(code == COLUMBA_ERROR_INVALID || code == COLUMBA_ERROR_WRONG_KEY);
        assert_int_not_equal(access(saved, F_OK), 0);
    }
    char *hash = strstr(url, "&bytes=") - 1;
    *hash = *hash == '0' ? '1' : '0';
    assert_int_equal(save(url, NULL), COLUMBA_ERROR_WRONG_KEY);
    assert_null(part_path());
}

static void what_cannot_be_sent_says_why(void **state)
{
    (void)state;
    char too_long[COLUMBA_ATTACHMENT_NAME_MAX_BYTES + 2] = "";
    memset(too_long, 'n', sizeof(too_long) - 1);
    file_make(10);
    const struct columba_secure_upload refused[] = {
        {.path = NULL},
        {.path = folder},
        {.path = plain, .name = "a/b"},
        {.path = plain, .name = ""},
        {.path = plain, .name = "."},
        {.path = plain, .name = ".."},
        {.path = plain, .name = too_long},
        {.path = "/dev/null"},
        {.path = saved},
    };
    assert_int_equal(mkfifo(saved, 0600), 0);
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        refused_as_invalid(columba_secure_attach(ann, &refused[i], NULL));
    }
    assert_int_equal(unlink(saved), 0);
    assert_int_equal(truncate(plain, COLUMBA_ATTACHMENT_MAX_BYTES + 1), 0);
    const struct columba_secure_upload large = {.path = plain}, none = {.path = saved};
    assert_int_equal(finish(columba_secure_attach(ann, &large, NULL)), COLUMBA_ERROR_TOO_LARGE);
    assert_int_equal(truncate(plain, COLUMBA_ATTACHMENT_MAX_BYTES), 0);
    struct columba_future *largest = columba_secure_attach(ann, &large, NULL);
    assert_false(columba_future_is_done(largest));
    columba_future_destroy(largest);
    file_make(10);
    const struct columba_secure_upload elsewhere = {.path = plain, .directory = "/nowhere"};
    assert_int_equal(ended(columba_secure_attach(ann, &elsewhere, NULL)), COLUMBA_ERROR_NOT_FOUND);
    assert_int_equal(ended(columba_secure_attach(ann, &none, NULL)), COLUMBA_ERROR_NOT_FOUND);
    assert_non_null(strstr(said, saved));
}

/* The node takes so many chunks more, or gives so many. */
static _Atomic int chunks_left = -1;

static bool breaking_answer(struct fake_node *whose, const struct message *request,
                            struct message *answer)
{
    bool is_chunk =
        (request->type == MESSAGE_WIDE_WRITE && request->wide_write.key.size == CHUNK_KEY_BYTES) ||
        (request->type == MESSAGE_WIDE_READ && request->wide_read.from.size == CHUNK_KEY_BYTES &&
         !request->wide_read.backwards);
    if (is_chunk && chunks_left >= 0 && chunks_left-- == 0) {
        chunks_left = 0;
        *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_NOT_ALLOWED}};
        return true;
    }
    return group_answer(whose, request, answer);
}

static void what_was_broken_off_goes_on(void **state)
{
    (void)state;
    file_make(FILE_BYTES);
    node->script = breaking_answer;
    const struct columba_secure_upload file = {.path = plain, .type = "image/jpeg"};
    assert_int_equal(finish(columba_secure_person(ann, NULL, NULL)), COLUMBA_ERROR_OK);
    chunks_left = 2;
    assert_int_equal(finish(columba_secure_attach(ann, &file, NULL)), COLUMBA_ERROR_NOT_ALLOWED);
    assert_int_equal(finish(columba_secure_attach(ann, &file, NULL)), COLUMBA_ERROR_NOT_ALLOWED);
    chunks_left = 1;
    const char *url = attach(NULL);
    chunks_left = 2;
    assert_int_equal(save(url, NULL), COLUMBA_ERROR_NOT_ALLOWED);
    chunks_left = 1;
    assert_int_equal(save(url, NULL), COLUMBA_ERROR_OK);
    assert_true(is_as_it_was());
    chunks_left = -1;
}

/* Of three chunks two are stored with the first lifetime: all three have to get the second. */
static void attach_twice(uint32_t first_s, uint32_t second_s)
{
    struct columba_secure_upload file = {.path = plain, .lifetime_s = first_s};
    chunks_left = 2;
    assert_int_equal(finish(columba_secure_attach(ann, &file, NULL)), COLUMBA_ERROR_NOT_ALLOWED);
    file.lifetime_s = second_s;
    chunks_left = 3;
    assert_int_equal(finish(columba_secure_attach(ann, &file, NULL)), COLUMBA_ERROR_OK);
    assert_int_equal(chunks_left, 0);
}

static void all_parts_of_a_file_have_one_lifetime(void **state)
{
    (void)state;
    file_make(FILE_BYTES);
    node->script = breaking_answer;
    assert_int_equal(finish(columba_secure_person(ann, NULL, NULL)), COLUMBA_ERROR_OK);
    attach_twice(60, 0);
    attach_twice(60, 60);
    attach_twice(0, 60);
    chunks_left = -1;
    const struct columba_secure_upload file = {.path = plain, .lifetime_s = 60};
    struct columba_future *both[] = {columba_secure_attach(ann, &file, NULL),
                                     columba_secure_attach(ann, &file, NULL)};
    assert_int_equal(columba_future_wait(both[0]), COLUMBA_ERROR_OK);
    assert_int_equal(columba_future_wait(both[1]), COLUMBA_ERROR_OK);
    assert_string_not_equal(columba_future_secure_file(both[0])->url,
                            columba_future_secure_file(both[1])->url);
    columba_future_destroy(both[0]);
    columba_future_destroy(both[1]);
}

/* As two of a user's ten thousand files may have (proto/sharing.c), all have one partition. */
static bool crowding_answer(struct fake_node *whose, const struct message *request,
                            struct message *answer)
{
    struct message moved = *request;
    if (moved.type == MESSAGE_WIDE_WRITE && moved.wide_write.key.size == CHUNK_KEY_BYTES) {
        moved.wide_write.partition = (struct id){{1}};
    } else if (moved.type == MESSAGE_WIDE_READ && moved.wide_read.from.size == CHUNK_KEY_BYTES) {
        moved.wide_read.partition = (struct id){{1}};
    }
    return group_answer(whose, &moved, answer);
}

static void two_files_in_one_partition_leave_each_other_whole(void **state)
{
    char first[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
    (void)state;
    pthread_mutex_lock(&node->lock);
    node->script = crowding_answer;
    pthread_mutex_unlock(&node->lock);
    file_make(FILE_BYTES);
    snprintf(first, sizeof(first), "%s", attach(NULL));
    file_make(FILE_BYTES / 2);
    assert_int_equal(save(attach(NULL), NULL), COLUMBA_ERROR_OK);
    assert_true(is_as_it_was());
    assert_int_equal(unlink(saved), 0);
    file_make(FILE_BYTES);
    assert_int_equal(save(first, NULL), COLUMBA_ERROR_OK);
    assert_true(is_as_it_was());
}

static void a_part_that_was_damaged_stops_nobody(void **state)
{
    char command[300];
    (void)state;
    file_make(FILE_BYTES);
    const char *url = attach(NULL);
    assert_int_equal(save_tampered(url, hide_the_last_chunk), COLUMBA_ERROR_NOT_FOUND);
    snprintf(command, sizeof(command), "head -c 100000 /dev/zero > $(find %s/saved -type f)",
             folder);
    assert_int_equal(system(command), 0);
    assert_int_equal(save(url, NULL), COLUMBA_ERROR_OK);
    assert_true(is_as_it_was());
}

static void a_sender_chooses_no_file_that_is_lost(void **state)
{
    char other[128];
    (void)state;
    file_make(10);
    snprintf(other, sizeof(other), "%s.part", saved);
    assert_int_equal(link(plain, other), 0);
    assert_int_equal(save(attach(NULL), NULL), COLUMBA_ERROR_OK);
    assert_int_equal(access(other, F_OK), 0);
}

static void two_files_of_one_name_do_not_mix(void **state)
{
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
    (void)state;
    file_make(0);
    assert_int_equal(truncate(plain, FILE_BYTES), 0);
    snprintf(url, sizeof(url), "%s", attach(folder));
    file_make(FILE_BYTES);
    const struct columba_secure_download first = {
        .url = attach(folder), .path = saved, .directory = folder};
    const struct columba_secure_download second = {.url = url, .path = saved, .directory = folder};
    struct columba_future *one = columba_secure_save(ann, &first, NULL);
    struct columba_future *again = columba_secure_save(ann, &first, NULL);
    struct columba_future *other = columba_secure_save(ann, &second, NULL);
    assert_int_equal(finish(one), COLUMBA_ERROR_OK);
    assert_int_not_equal(finish(other), COLUMBA_ERROR_OK);
    assert_true(is_as_it_was());
    assert_int_equal(finish(again), COLUMBA_ERROR_IN_USE);
}

/* With `name` in the place of its own; until the next call. */
static const char *renamed(const char *url, const char *name)
{
    static char other[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
    snprintf(other, sizeof(other), "%.*s%s%s", (int)(strstr(url, "heron.jpg") - url), url, name,
             strstr(url, "&type="));
    return other;
}

static void the_longest_name_is_saved(void **state)
{
    char name[COLUMBA_ATTACHMENT_NAME_MAX_BYTES + 1] = "";
    (void)state;
    memset(name, 'a', sizeof(name) - 1);
    file_make(10);
    assert_int_equal(save(renamed(attach(NULL), name), NULL), COLUMBA_ERROR_OK);
}

static void no_name_gets_past_the_user(void **state)
{
    (void)state;
    file_make(10);
    const char *url = attach(NULL);
    assert_int_equal(save(renamed(url, ".bash_profile"), NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(save(renamed(url, "-rf"), NULL), COLUMBA_ERROR_INVALID);
    const struct columba_secure_download chosen = {.url = renamed(url, ".profile"), .path = saved};
    assert_int_equal(finish(columba_secure_save(ann, &chosen, NULL)), COLUMBA_ERROR_OK);
}

/* `listen` shows it in quotes, as a command to be copied. */
static void a_url_has_nothing_that_a_shell_heeds(void **state)
{
    struct columba_attachment about;
    (void)state;
    file_make(10);
    const char *url = attach(NULL);
    assert_int_equal(columba_attachment_of(renamed(url, "a';id;'"), &about), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_attachment_of(renamed(url, "it%27s"), &about), COLUMBA_ERROR_OK);
    assert_string_equal(about.name, "it's");
}

static void a_pipe_in_the_directory_holds_nobody_up(void **state)
{
    char stored[128];
    (void)state;
    file_make(10);
    const char *url = attach(folder);
    snprintf(stored, sizeof(stored), "%s/%.32s", folder, strchr(url, '/') + 1);
    assert_int_equal(unlink(stored), 0);
    assert_int_equal(mkfifo(stored, 0600), 0);
    assert_int_equal(save(url, folder), COLUMBA_ERROR_WRONG_KEY);
}

/* The file changes while its first chunk is on the way. */
static bool changing_answer(struct fake_node *whose, const struct message *request,
                            struct message *answer)
{
    if (request->type == MESSAGE_WIDE_WRITE && request->wide_write.key.size == CHUNK_KEY_BYTES &&
        (truncate(plain, 0) != 0 || truncate(plain, FILE_BYTES) != 0)) {
        abort();
    }
    return group_answer(whose, request, answer);
}

/* The key stays for the next attempt, and the same key and place seal the same stream. */
static void nothing_else_is_sealed_with_a_files_key(void **state)
{
    (void)state;
    const struct columba_secure_upload file = {.path = plain};
    file_make(FILE_BYTES);
    node->script = changing_answer;
    assert_int_equal(finish(columba_secure_attach(ann, &file, NULL)), COLUMBA_ERROR_INVALID);
    node->script = group_answer;
    file_make(FILE_BYTES);
    assert_int_equal(save(attach(NULL), NULL), COLUMBA_ERROR_OK);
    assert_true(is_as_it_was());
}

static void a_directory_serves_as_well(void **state)
{
    char command[300];
    (void)state;
    file_make(FILE_BYTES);
    const char *url = attach(folder);
    assert_int_equal(save(url, NULL), COLUMBA_ERROR_INVALID); /* in which one? */
    assert_int_equal(save(url, "/nowhere"), COLUMBA_ERROR_NOT_FOUND);
    snprintf(command, sizeof(command), "grep -rl heron %s --include '????????????????*'", folder);
    assert_int_not_equal(system(command), 0);
    assert_int_equal(save(url, folder), COLUMBA_ERROR_OK);
    assert_true(is_as_it_was());
    assert_int_equal(unlink(saved), 0);
    snprintf(command, sizeof(command), "truncate -s -1 %s/%.32s", folder, strchr(url, '/') + 1);
    assert_int_equal(system(command), 0);
    assert_int_equal(save(url, folder), COLUMBA_ERROR_WRONG_KEY);
}

/* It takes the connection, and never says a word. */
static void a_silent_endpoint_holds_nothing_else_up(void **state)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    struct pollfd server = {.fd = socket(AF_INET, SOCK_STREAM, 0), .events = POLLIN};
    char url[64];
    (void)state;
    assert_int_equal(bind(server.fd, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(server.fd, 1), 0);
    assert_int_equal(getsockname(server.fd, (struct sockaddr *)&address, &size), 0);
    snprintf(url, sizeof(url), "http://127.0.0.1:%u", ntohs(address.sin_port));
    setenv("no_proxy", "*", 1);
    file_make(FILE_BYTES);
    struct columba_future *put = columba_secure_attach(
        ann, &(struct columba_secure_upload){.path = plain, .endpoint.url = url}, NULL);
    while (poll(&server, 1, 0) == 0 && !columba_future_is_done(put)) {
        columba_dispatch(client, 10);
    }
    assert_int_equal(save(attach(NULL), NULL), COLUMBA_ERROR_OK);
    assert_false(columba_future_is_done(put));
    columba_secure_close(ann);
    ann = NULL;
    assert_int_equal(finish(put), COLUMBA_ERROR_CANCELLED);
    close(server.fd);
}

/* Of two pieces, the second of which is refused at first. */
static void a_file_goes_to_an_endpoint_in_pieces_and_each_once(void **state)
{
    (void)state;
    piece_server_begin();
    file_make(16 * 65000 + 70000);
    const struct columba_secure_upload file = {.path = plain, .endpoint.url = piece_server.url};
    piece_server.forbidden = 1;
    assert_int_equal(finish(columba_secure_attach(ann, &file, NULL)), COLUMBA_ERROR_FORBIDDEN);
    assert_int_equal(piece_server.requests, 2);
    piece_server.sizes[0]--; /* as of a request that was broken off */
    assert_int_equal(finish(columba_secure_attach(ann, &file, NULL)), COLUMBA_ERROR_FORBIDDEN);
    assert_int_equal(piece_server.sizes[0], 16 * 65017);
    assert_int_equal(piece_server.requests, 5); /* behind one that is missing none is looked for */
    piece_server.puts--;
    attach(NULL); /* which is another upload */
    piece_server.forbidden = PIECES_MAX;
    struct columba_future *put = columba_secure_attach(ann, &file, NULL);
    assert_int_equal(columba_future_wait(put), COLUMBA_ERROR_OK);
    assert_int_equal(piece_server.puts, 2);
    struct columba_secure_download download = {.url = columba_future_secure_file(put)->url,
                                               .path = saved};
    refused_as_invalid(columba_secure_save(ann, &download, NULL));
    download.endpoint.url = piece_server.url;
    download.directory = folder;
    refused_as_invalid(columba_secure_save(ann, &download, NULL));
    download.directory = NULL;
    piece_server.forbidden = 1;
    assert_int_equal(finish(columba_secure_save(ann, &download, NULL)), COLUMBA_ERROR_FORBIDDEN);
    piece_server.forbidden = PIECES_MAX;
    assert_int_equal(finish(columba_secure_save(ann, &download, NULL)), COLUMBA_ERROR_OK);
    assert_true(is_as_it_was());
    assert_int_equal(unlink(saved), 0);
    assert_int_equal(piece_server.requests, 11);
    piece_server.sizes[1] = 65017;
    assert_int_equal(ended(columba_secure_save(ann, &download, NULL)), COLUMBA_ERROR_WRONG_KEY);
    assert_non_null(strstr(said, "part 18 of 18"));
    piece_server_end();
    assert_memory_equal(piece_server.id, strchr(download.url, '/') + 1, 32);
    columba_future_destroy(put);
}

static void a_file_has_one_place_that_can_be_reached(void **state)
{
    (void)state;
    file_make(10);
    struct columba_secure_upload file = {.path = plain, .endpoint.url = "ftp://nowhere"};
    refused_as_invalid(columba_secure_attach(ann, &file, NULL));
    file = (struct columba_secure_upload){
        .path = plain, .directory = folder, .endpoint.url = "http://127.0.0.1"};
    refused_as_invalid(columba_secure_attach(ann, &file, NULL));
    file = (struct columba_secure_upload){.path = "", .name = "heron"};
    assert_int_equal(finish(columba_secure_attach(ann, &file, NULL)), COLUMBA_ERROR_NOT_FOUND);
    file = (struct columba_secure_upload){.path = plain, .directory = "/nowhere"};
    assert_int_equal(finish(columba_secure_attach(ann, &file, NULL)), COLUMBA_ERROR_NOT_FOUND);
}

static void names_and_types_go_as_they_are_up_to_their_length(void **state)
{
    (void)state;
    char type[COLUMBA_ATTACHMENT_TYPE_MAX_BYTES + 2] = "";
    struct columba_attachment about;
    struct columba_secure_upload file = {.path = plain, .name = "a grey heron: ä", .type = type};
    file_make(10);
    memset(type, '/', sizeof(type) - 1);
    refused_as_invalid(columba_secure_attach(ann, &file, NULL));
    file.type++;
    struct columba_future *put = columba_secure_attach(ann, &file, NULL);
    assert_int_equal(columba_future_wait(put), COLUMBA_ERROR_OK);
    assert_int_equal(columba_attachment_of(columba_future_secure_file(put)->url, &about), 0);
    assert_string_equal(about.name, file.name);
    assert_string_equal(about.type, file.type);
    columba_future_destroy(put);
}

static void a_url_is_read_up_to_its_bounds(void **state)
{
    (void)state;
    char name[COLUMBA_ATTACHMENT_NAME_MAX_BYTES + 2] = "", url[COLUMBA_MEDIA_URL_MAX_BYTES];
    memset(name, 'n', sizeof(name) - 1);
    const struct {
        const char *place, *bytes, *name;
        bool is_one;
    } cases[] = {{"nodes", "16777216", "%AF", true},
                 {"nodes", "16777217", "n", false},
                 {"directory", "999999999999999999", "n", true},
                 {"directory", "1000000000000000000", "n", false},
                 {"nodes", "", "n", false},
                 {"nodes", "1", "%4G", false},
                 {"nodes", "1", name + 1, true},
                 {"nodes", "1", name, false}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct columba_attachment about;
        snprintf(url, sizeof(url),
                 "columba-file:%s/%032d?key=%064d&hash=%064d&bytes=%s&owner=ann&name=%s&type=t",
                 cases[i].place, 1, 2, 3, cases[i].bytes, cases[i].name);
        assert_int_equal(columba_attachment_of(url, &about) == COLUMBA_ERROR_OK, cases[i].is_one);
    }
}

/* As client/files/attachment.h describes it, for readers of other versions. */
static void a_file_is_one_stream_under_a_key_of_its_own(void **state)
{
    (void)state;
    static uint8_t sealed[70000], opened[65000];
    uint8_t key[32], header[crypto_secretstream_xchacha20poly1305_HEADERBYTES] = {0}, tag;
    crypto_secretstream_xchacha20poly1305_state stream;
    char stored[128];
    file_make(2 * 65000);
    const char *url = attach(folder);
    assert_int_equal(sodium_hex2bin(key, 32, strstr(url, "key=") + 4, 64, NULL, NULL, NULL), 0);
    assert_false(sodium_is_zero(key, sizeof(key)));
    snprintf(stored, sizeof(stored), "%s/%.32s", folder, strchr(url, '/') + 1);
    FILE *file = fopen(stored, "r");
    crypto_secretstream_xchacha20poly1305_init_pull(&stream, header, key);
    for (unsigned i = 0; i < 2; i++) {
        const size_t size = fread(sealed, 1, 65017, file);
        assert_int_equal(crypto_secretstream_xchacha20poly1305_pull(&stream, opened, NULL, &tag,
                                                                    sealed, size, NULL, 0),
                         0);
        assert_int_equal(tag, i == 1 ? crypto_secretstream_xchacha20poly1305_TAG_FINAL : 0);
    }
    assert_int_equal(fgetc(file), EOF);
    fclose(file);
}

static void one_file_is_saved_under_two_names_at_once(void **state)
{
    (void)state;
    char other[128];
    file_make(FILE_BYTES);
    snprintf(other, sizeof(other), "%s.2", saved);
    struct columba_secure_download download = {
        .url = attach(folder), .path = saved, .directory = folder};
    struct columba_future *first = columba_secure_save(ann, &download, NULL);
    download.path = other;
    assert_int_equal(finish(columba_secure_save(ann, &download, NULL)), COLUMBA_ERROR_OK);
    assert_int_equal(finish(first), COLUMBA_ERROR_OK);
}

static void a_file_that_shrinks_is_not_sent(void **state)
{
    (void)state;
    file_make(FILE_BYTES);
    struct columba_future *put =
        columba_secure_attach(ann, &(struct columba_secure_upload){.path = plain}, NULL);
    assert_int_equal(truncate(plain, 10), 0);
    assert_int_equal(finish(put), COLUMBA_ERROR_IO);
}

/* Each file in turn gets the descriptor 0. */
static void a_program_without_standard_input_sends_and_saves(void **state)
{
    (void)state;
    file_make(10);
    assert_int_equal(finish(columba_secure_person(ann, NULL, NULL)), COLUMBA_ERROR_OK);
    const int input = dup(STDIN_FILENO);
    struct columba_future *put = columba_secure_attach(
        ann, &(struct columba_secure_upload){.path = plain, .directory = folder}, NULL);
    close(STDIN_FILENO);
    assert_int_equal(finish(put), COLUMBA_ERROR_OK);
    assert_int_equal(save(attach(folder), folder), COLUMBA_ERROR_OK);
    assert_true(fcntl(STDIN_FILENO, F_GETFD) < 0);
    dup2(input, STDIN_FILENO);
    close(input);
}

static void a_file_that_nobody_waits_for_any_more_goes_no_further(void **state)
{
    (void)state;
    file_make(FILE_BYTES);
    assert_int_equal(finish(columba_secure_person(ann, NULL, NULL)), COLUMBA_ERROR_OK);
    const struct columba_secure_download download = {.url = attach(NULL), .path = saved};
    struct columba_future *left = columba_secure_save(ann, &download, NULL);
    pthread_mutex_lock(&node->lock); /* so that its first question stays on its way */
    columba_dispatch(client, 0);
    columba_dispatch(client, 0);
    columba_future_destroy(left);
    pthread_mutex_unlock(&node->lock);
    assert_int_equal(finish(columba_secure_save(ann, &download, NULL)), COLUMBA_ERROR_OK);
    assert_true(is_as_it_was());
}

static void names_that_do_not_fit_into_a_url_are_refused(void **state)
{
    (void)state;
    char keys[96], user[COLUMBA_NAME_MAX_BYTES + 1] = "";
    snprintf(keys, sizeof(keys), "%s/other keys", folder);
    memset(user, ':', sizeof(user) - 1);
    file_make(10);
    struct columba_secure *other = columba_secure_open(
        client,
        &(struct columba_secure_new){
            .path = keys, .user = user, .device = "pc", .flags = COLUMBA_SECURE_PLAIN_FILE},
        NULL);
    const struct columba_secure_upload file = {.path = plain,
                                               .name = user + strlen(user) -
                                                       COLUMBA_ATTACHMENT_NAME_MAX_BYTES,
                                               .directory = folder};
    assert_int_equal(finish(columba_secure_attach(other, &file, NULL)), COLUMBA_ERROR_TOO_LARGE);
    columba_secure_close(other);
}

static void keys_alter(const char *sql)
{
    database_begin(&ann->device->database, DATABASE_WRITE);
    database_do_once(&ann->device->database, sql);
    assert_int_equal(database_end(&ann->device->database), COLUMBA_OK);
}

/* The device's file has not noted that, as after a power failure. */
static void a_file_that_is_in_its_directory_already_is_attached_again(void **state)
{
    (void)state;
    const struct columba_secure_upload file = {.path = plain, .directory = folder};
    file_make(10);
    assert_int_equal(finish(columba_secure_person(ann, NULL, NULL)), COLUMBA_ERROR_OK);
    keys_alter("CREATE TRIGGER stays BEFORE DELETE ON uploads BEGIN SELECT RAISE(FAIL, 'no'); END");
    assert_int_not_equal(finish(columba_secure_attach(ann, &file, NULL)), COLUMBA_ERROR_OK);
    keys_alter("DROP TRIGGER stays");
    assert_int_equal(save(attach(folder), folder), COLUMBA_ERROR_OK);
    assert_true(is_as_it_was());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_file_comes_as_it_was),
        TEST(a_silent_endpoint_holds_nothing_else_up),
        TEST(a_file_that_was_altered_is_refused),
        TEST(a_message_that_lies_about_its_file_is_refused),
        TEST(what_cannot_be_sent_says_why),
        TEST(what_was_broken_off_goes_on),
        TEST(all_parts_of_a_file_have_one_lifetime),
        TEST(two_files_in_one_partition_leave_each_other_whole),
        TEST(a_part_that_was_damaged_stops_nobody),
        TEST(a_sender_chooses_no_file_that_is_lost),
        TEST(two_files_of_one_name_do_not_mix),
        TEST(the_longest_name_is_saved),
        TEST(no_name_gets_past_the_user),
        TEST(a_url_has_nothing_that_a_shell_heeds),
        TEST(nothing_else_is_sealed_with_a_files_key),
        TEST(a_pipe_in_the_directory_holds_nobody_up),
        TEST(a_directory_serves_as_well),
        TEST(a_file_goes_to_an_endpoint_in_pieces_and_each_once),
        TEST(a_file_has_one_place_that_can_be_reached),
        TEST(names_and_types_go_as_they_are_up_to_their_length),
        TEST(a_url_is_read_up_to_its_bounds),
        TEST(a_file_is_one_stream_under_a_key_of_its_own),
        TEST(one_file_is_saved_under_two_names_at_once),
        TEST(a_file_that_shrinks_is_not_sent),
        TEST(a_program_without_standard_input_sends_and_saves),
        TEST(a_file_that_nobody_waits_for_any_more_goes_no_further),
        TEST(names_that_do_not_fit_into_a_url_are_refused),
        TEST(a_file_that_is_in_its_directory_already_is_attached_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + test_secure_file_faults();
}
