/* Seeds of what a device reads beside the answers of nodes: others' writings, and files. */
#include <sodium.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cursor.h"
#include "client/files/attachment.h"
#include "client/secure/device_lists/roster.h"
#include "tests/unit/client/store/first_entries.h"
#include "client/database/file_key.h"
#include "tests/fuzz/seed.h"
#include "tests/unit/support/trust_cast.h"

/* archive_entry: what is behind the cipher, and all of it sealed. */
static void seeds_of_archives(void)
{
    const struct slice name = slice_of_text("garden");
    const struct archive_entry entry = {.conversation = id_of_name(ID_CONVERSATION, name),
                                        .row = {.message = {{1}},
                                                .content = slice_of_text("a content"),
                                                .edited = slice_of_text("another one"),
                                                .edit_number = 1,
                                                .lifetime_s = 60,
                                                .pinned_by = {{2}}}};
    uint8_t bytes[256];
    struct writer writer = writer_of(bytes, sizeof bytes);
    struct arena arena;
    arena_init(&arena, memory_system(), MIB);
    writer_id(&writer, &entry.conversation);
    writer_sized(&writer, name);
    writer_sized(&writer, row_encode(&entry.row, &arena));
    seed("archive_entry", writer_done(&writer));
    seed("archive_entry", first_entry_seal(&(struct recovery_key){{1}}, &entry, &arena));
    arena_clear(&arena);
}

static void seeds_of_attachments(void)
{
    struct attachment file = {
        .id = {{1}},
        .key = {2},
        .owner = "ann",
        .about = {.name = "plums & pears.jpg", .type = "image/jpeg", .bytes = 70000}};
    for (; file.about.place <= COLUMBA_ATTACHMENT_ENDPOINT; file.about.place++) {
        char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
        COLUMBA_ASSERT(attachment_write(&file, url));
        seed("attachment", slice_of_text(url));
    }
}

/* file_key: a header and a block, of another key than the target's, which must open nothing. */
static void seeds_of_sealed_files(void)
{
    static const uint8_t secret[32] = {3};
    uint8_t block[FILE_SEAL_BYTES + sizeof secret];
    struct file_key *key;
    const char *text;
    COLUMBA_ASSERT(file_key_create(&(struct file_secret){.key = secret}, &key, &text) ==
                   COLUMBA_OK);
    seed("file_key", slice_of(key->header, sizeof key->header));
    file_block_seal(key, FILE_PAGES, 0, slice_of(secret, sizeof secret), block);
    seed("file_key", slice_of(block, sizeof block));
    sodium_free(key);
}

/* parts: the reference to two parts of zeros (client/secure/groups/parts.c), and what each part
 * lacks. */
static void seeds_of_parts(void)
{
    enum { HASH_AT = 6, HASH_BYTES = 32, LACKING_AT = HASH_AT + HASH_BYTES, LACKING = 100 };
    static const uint8_t whole[2 * COLUMBA_ROW_VALUE_MAX_BYTES - LACKING];
    uint8_t bytes[LACKING_AT + 4] = {0xff, 1, [LACKING_AT + 3] = LACKING};
    bytes_put_u32_be(bytes + 2, sizeof whole);
    crypto_generichash(bytes + HASH_AT, HASH_BYTES, whole, sizeof whole, NULL, 0);
    seed("parts", slice_of(bytes, sizeof bytes));
}

/* roster: after each act; judged without a cluster's key, with it, and as known already. */
static void seeds_of_rosters(void)
{
    static const uint8_t seeds[2][32] = {{1}, {2}};
    static const struct {
        enum roster_act_kind kind;
        unsigned device, by;
    } acts[] = {
        {ROSTER_BEGIN, 0, 0}, {ROSTER_ADD, 1, 0}, {ROSTER_REMOVE, 0, 1}, {ROSTER_BEGIN, 0, 0}};
    static uint8_t bytes[2][SEED_MAX_BYTES];
    const struct identity cluster = trust_cluster(1);
    const struct identity ada = trust_somebody(&cluster, CERTIFICATE_USER, "ada", 0);
    const struct roster_judge judge = {.cluster = &cluster.cluster};
    struct slice grown = slice_of(NULL, 0);
    for (size_t i = 0; i < sizeof acts / sizeof *acts; i++) {
        uint8_t key[ROSTER_KEY_BYTES], secret[crypto_sign_SECRETKEYBYTES];
        struct roster roster;
        crypto_sign_seed_keypair(key, secret, seeds[acts[i].device]);
        const struct roster_step step = {.kind = acts[i].kind,
                                         .at_ms = TRUST_ISSUED_MS + i,
                                         .key = slice_of(key, sizeof key),
                                         .name = slice_of_text(acts[i].device ? "pad" : "phone"),
                                         .seed = slice_of(seeds[acts[i].by], sizeof *seeds),
                                         .identity = &ada};
        COLUMBA_ASSERT(roster_read(slice_of_text("ada"), grown, &judge, &roster) == NULL);
        grown = slice_of(bytes[i % 2], roster_grow(&roster, &step, bytes[i % 2]));
        for (uint8_t how = 0; how < 3; how++) {
            seed_of_kind("roster", how, grown);
        }
    }
}

static void seeds_of_chat_logs(void)
{
    enum { JSONL, SLACK, TELEGRAM, WHATSAPP, IRC, CSV, DETECTED };
    static const struct {
        uint8_t format;
        const char *text;
    } logs[] = {
        {JSONL, "{\"conversation\":\"c\",\"members\":[\"x\",{\"name\":\"y\",\"read_up_to\":null}],"
                "\"created_at_ms\":3}\n"
                "{\"conversation\":\"c\",\"sender\":\"a\",\"ts_ms\":1,\"text\":\"x\",\"id\":"
                "\"018f0000-0000-7000-8000-000000000000\",\"type\":\"image\",\"media_url\":\"u\"}\n"
                "{\"conversation\":\"c\",\"sender\":\"a\",\"ts_ms\":1,\"text_hex\":\"00ff\"}\n"},
        {SLACK, "[{\"type\":\"message\",\"user\":\"U1\",\"ts\":\"1714521600.0002\",\"text\":\"a "
                "&amp; <@U1|x> <#C|y> <!z> "
                "<http://a|b>\",\"files\":[{\"name\":\"a.png\",\"url_private\":\"u\"}]}]"},
        {TELEGRAM,
         "{\"name\":\"G\",\"type\":\"t\",\"id\":9,\"messages\":[{\"id\":1,\"type\":\"service\","
         "\"date\":\"2024-05-01T00:00:00\",\"actor\":\"A\",\"actor_id\":\"u1\",\"action\":\"c\"},{"
         "\"id\":2,\"type\":\"message\",\"date_unixtime\":\"1714521600\",\"from\":\"A\",\"from_"
         "id\":\"u1\",\"text\":[\"a\",{\"type\":\"l\",\"text\":\"b\"}],\"photo\":\"p.jpg\"}]}"},
        {TELEGRAM, "{\"chats\":{\"list\":[{\"name\":\"G\",\"messages\":[]}]}}"},
        {WHATSAPP, "31/12/2023, 23:58 - Ann: x\nmore\n"
                   "[31.12.23, 23:59:01] Ann: one\r\n"
                   "1/2/24, 1:05\u202fPM - Ann: IMG-1.jpg (file attached)\n"
                   "\u200e[2024-02-01, 08:00:00] Ann: <attached: a.opus>\n"},
        {CSV,
         "chat,id,from,to,text,time,reply_to\r\nc,1,a,b,\"x, \\\"y\\\"\\\\n\\\\xa0\",2024-03-15 "
         "15:04:00.120+0000,\r\nc,2,b,a,\xe9,13/3/24 1:02,1\r\n"},
        {DETECTED, "title\nsender;text;ts;type\na;\"x\n\"\"y\"\"\";1710515040;image\n"},
        {DETECTED, "sender\ttext\tid\na\t\\N\t40ed3000-e2dd-11ee-8000-000000000001\n"},
        {IRC, "--- Log opened Wed May 01 00:00:00 2024\n"
              "00:01 <@ann> hello\n00:02  * ann waves\n[23:59:59] <ann> late\n"
              "2024-05-01 00:00:02\t@ann\thello\nMay 01 00:00:02 <ann>\thello\n12:00 -ben- x\n"},
    };
    for (size_t i = 0; i < sizeof logs / sizeof *logs; i++) {
        seed_of_kind("chat_log", logs[i].format, slice_of_text(logs[i].text));
    }
}

void seeds_of_devices(void)
{
    seeds_of_archives();
    seeds_of_attachments();
    seeds_of_sealed_files();
    seeds_of_parts();
    seeds_of_rosters();
    seeds_of_chat_logs();
    seed_of_kind("timestamp", 0, slice_of_text("2024-03-15T20:34:00.12+05:30"));
    seed_of_kind("timestamp", 0, slice_of_text("3:04 in the afternoon, 15 de marzo de 2567"));
    seed_of_kind("timestamp", 0, slice_of_text("۱۴۰۲/۱۲/۲۵ 下午3:04"));
    seed_of_kind("timestamp", 1, slice_of_text("20240315 15:04:00.5+0100"));
}
