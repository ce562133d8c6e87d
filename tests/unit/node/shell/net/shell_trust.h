/* A node with an identity, and those who come to it: for the files of test_shell_trust. */
#ifndef COLUMBA_TESTS_UNIT_SHELL_TRUST_H
#define COLUMBA_TESTS_UNIT_SHELL_TRUST_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/wall_clock.h"
#include "tests/unit/support/shell_cluster.h"
#include "tests/unit/support/shell_sealed.h"
#include "tests/unit/support/trust_cast.h"

static struct shell_cluster cluster;
static struct identity signer;

static inline int start(void **state)
{
    (void)state;
    signer = trust_cluster(1);
    shell_cluster_start_first(&cluster, 2, 1, SHELL_OFTEN_SWEPT);
    return 0;
}

static inline int stop(void **state)
{
    (void)state;
    shell_cluster_stop(&cluster);
    return 0;
}

/* False: there is no channel between them. */
static inline bool connect_as(struct shell_client *client, const struct identity *identity)
{
    shell_client_open_plainly(client, cluster.nodes[0].port);
    client->sealed = sealed_begin(client->socket, identity);
    return client->sealed != NULL;
}

static inline void answer_is(const struct message *answer, enum columba_error error,
                             const char *text)
{
    char said[1024];
    assert_int_equal(answer->type, MESSAGE_STATUS);
    assert_int_equal(answer->status.error, error);
    snprintf(said, sizeof said, "%.*s", (int)answer->status.text.size,
             (const char *)answer->status.text.data);
    if (strstr(said, text) == NULL) {
        fail_msg("expected \"%s\", got \"%s\"", text, said);
    }
}

static inline struct message greet(struct shell_client *client, enum peer_role role, unsigned index)
{
    struct message hello = shell_hello(role, index);
    return shell_client_ask(client, &hello);
}

static inline struct message ask_as(enum certificate_kind kind, const char *name,
                                    const struct message *request, struct shell_client *client)
{
    struct identity identity = trust_somebody(&signer, kind, name, 0);
    assert_true(connect_as(client, &identity));
    assert_int_equal(greet(client, ROLE_CLIENT, 0).type, MESSAGE_WELCOME);
    return shell_client_ask(client, request);
}

int test_shell_trust_rights(void);
int security_page_update(void);

#endif
