/* Which keyspaces a certificate opens, during an upgrade and after it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "node/shell/node.h"
#include "tests/unit/support/trust_cast.h"

static constexpr uint64_t CREATED_MS = 5000;
static constexpr uint64_t REUSED_MS = 7000;
static constexpr uint64_t RECLAIMED_MS = 9000;
static constexpr size_t KEYSPACES = 3;

/* `keyspace`: "" for none, "*" for all. */
struct signing {
    const char *keyspace;
    uint64_t issued_ms;
};

struct row {
    enum certificate_kind kind;
    struct signing own;
    struct signing issuer; /* without a keyspace: the cluster key signs */
    const char *opens;     /* chat (the default), shop, and again (which follows a drop) */
    const char *opens_while_upgrading;
};

static const struct row rows[] = {
    {CERTIFICATE_OPERATOR, {"", 1}, {}, "+++", "+++"},
    {CERTIFICATE_SERVICE, {"", 1}, {}, "+--", "+++"},
    {CERTIFICATE_SERVICE, {"*", 1}, {}, "+++", "+++"},
    {CERTIFICATE_USER, {"", 1}, {}, "+--", "+++"},
    {CERTIFICATE_USER, {"chat", 1}, {}, "+--", "+--"},
    {CERTIFICATE_USER, {"shop", 1}, {}, "-+-", "-+-"},
    {CERTIFICATE_USER, {"again", CREATED_MS - 1}, {}, "---", "---"},
    {CERTIFICATE_USER, {"again", CREATED_MS}, {}, "--+", "--+"},
    {CERTIFICATE_TOKEN, {"", 1}, {"", 1}, "+--", "+++"},
    {CERTIFICATE_USER, {"chat", 1}, {"", 1}, "+--", "+--"},
    {CERTIFICATE_USER, {"shop", 1}, {"", 1}, "---", "-+-"},
    {CERTIFICATE_USER, {"", 1}, {"shop", 1}, "-+-", "-+-"},
    {CERTIFICATE_USER, {"", 1}, {"*", 1}, "+--", "+++"},
    {CERTIFICATE_USER, {"shop", 1}, {"*", 1}, "-+-", "-+-"},
    {CERTIFICATE_USER, {"*", 1}, {"*", 1}, "+++", "+++"},
    {CERTIFICATE_USER, {"again", 1}, {"*", 1}, "---", "---"},
    {CERTIFICATE_USER, {"again", CREATED_MS}, {"*", 1}, "--+", "--+"},
    {CERTIFICATE_USER, {"", CREATED_MS}, {"again", 1}, "---", "---"},
    {CERTIFICATE_USER, {"", CREATED_MS}, {"again", CREATED_MS}, "--+", "--+"},
    {CERTIFICATE_USER, {"again", REUSED_MS - 1}, {}, "--+", "--+"},
    {CERTIFICATE_USER, {"again", REUSED_MS}, {}, "---", "---"},
    {CERTIFICATE_USER, {"again", RECLAIMED_MS - 1}, {}, "---", "---"},
    {CERTIFICATE_USER, {"again", RECLAIMED_MS}, {}, "--+", "--+"},
    {CERTIFICATE_USER, {"", RECLAIMED_MS}, {"again", REUSED_MS}, "---", "---"},
    {CERTIFICATE_SERVICE, {"*", REUSED_MS}, {}, "+++", "+++"},
};

static struct identity issue(const struct identity *signer, enum certificate_kind kind,
                             struct signing signing)
{
    const uint8_t seed[CERTIFY_SEED_BYTES] = {(uint8_t)kind};
    struct certify_wish wish = {
        .kind = kind, .name = slice_of_text("ada"), .issued_ms = signing.issued_ms};
    if (*signing.keyspace != '\0') {
        wish.scope = *signing.keyspace == '*' ? CERTIFICATE_SCOPE_ALL
                                              : certificate_scope(slice_of_text(signing.keyspace));
    }
    struct identity made;
    assert_true(certify(signer, &wish, seed, &made));
    return made;
}

static struct certificate certificate_of(const struct row *row)
{
    const struct identity cluster = trust_cluster(1);
    const struct identity signer = row->issuer.keyspace == nullptr
                                       ? cluster
                                       : issue(&cluster, CERTIFICATE_ISSUER, row->issuer);
    const struct identity identity = issue(&signer, row->kind, row->own);
    const struct credentials_judge judge = {.cluster = &cluster.cluster};
    struct certificate shown;
    assert_int_equal(credentials_check(identity_credentials(&identity), &judge, &shown),
                     CERTIFICATE_FLAWLESS);
    return shown;
}

static void line_drop([[maybe_unused]] struct log *log, [[maybe_unused]] const char *line,
                      [[maybe_unused]] size_t size)
{
}

static void assert_opens(const struct row *row, uint16_t origin, uint16_t active,
                         const char *expected)
{
    static struct node node;
    const struct topology_keyspace keyspaces[KEYSPACES] = {
        {.name = slice_of_text("chat")},
        {.name = slice_of_text("shop"), .number = 1},
        {.name = slice_of_text("again"),
         .number = 3,
         .created_ms = CREATED_MS,
         .reused_ms = REUSED_MS,
         .reclaimed_ms = RECLAIMED_MS}};
    struct topology_node self = {.host_id = {{1}}};
    struct topology topology = {
        .nodes = &self, .node_count = 1, .keyspaces = keyspaces, .keyspace_count = KEYSPACES};
    struct log log = {.level = LOG_ERROR, .write = line_drop};
    struct channel channel = {.other = certificate_of(row)};
    const struct stream stream = {.channel = &channel};
    node.topology = &topology;
    node.log = &log;
    node.directory.formats = (struct formats){.origin = origin, .active = active};
    char found[KEYSPACES + 1] = "";
    for (size_t i = 0; i < KEYSPACES; i++) {
        found[i] = passport_keyspace_flaw(&node, &stream, keyspaces[i].name) == nullptr ? '+' : '-';
    }
    node.topology = nullptr;
    node.log = nullptr;
    if (strcmp(found, expected) != 0) {
        fail_msg("row %td, origin %u, format %u: %s", row - rows, origin, active, found);
    }
}

static void a_certificate_opens_only_what_it_names([[maybe_unused]] void **state)
{
    const uint16_t now = DEFAULT_SCOPE_SINCE;
    const uint16_t before = DEFAULT_SCOPE_SINCE - 1;
    for (const struct row *row = rows; row < rows + (sizeof rows / sizeof *rows); row++) {
        assert_opens(row, before, before, row->opens_while_upgrading);
        assert_opens(row, before, now, row->opens);
        assert_opens(row, now, before, row->opens); /* a new cluster whose nodes have yet to meet */
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_certificate_opens_only_what_it_names)};
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, nullptr, nullptr);
}
