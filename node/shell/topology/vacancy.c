#include "node/shell/topology/vacancy.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "node/shell/ring/cluster.h"

/* Connections are served one at a time, so a silent one must not hold up the others for long. */
#define TIMEOUT_S 1u
#define ACCEPT_PAUSE_US 10000u
#define VACANCY_TEXT "the node has no data and belongs to no cluster yet"

static void hello_answer(struct vacancy *vacancy)
{
    struct talk *talk = &vacancy->talk;
    const struct message_hello *hello = &talk->answer.hello;
    COLUMBA_ASSERT(talk->answer.type == MESSAGE_HELLO);
    struct message response = {
        .type = MESSAGE_STATUS,
        .status = {.error = VACANCY_ERROR, .text = slice_of_text(VACANCY_TEXT)}};
    if (!slice_equal(hello->cluster_name, slice_of_text(talk->config->cluster_name))) {
        response.status.error = ERR_WRONG_CLUSTER;
        response.status.text = slice_of_text("the contacted node has another cluster_name");
    } else if (hello->role == ROLE_NODE && hello->topology_version > CLUSTER_TOPOLOGY_VERSION) {
        vacancy->is_missed = true;
    }
    (void)talk_send(talk, &response); /* the other node asks again */
}

static void *vacancy_run(void *argument)
{
    struct vacancy *vacancy = argument;
    while (!vacancy->is_closing) {
        const int accepted = accept4(vacancy->socket, NULL, NULL, SOCK_CLOEXEC);
        if (accepted < 0) {
            usleep(ACCEPT_PAUSE_US);
            continue;
        }
        if (talk_accept(&vacancy->talk, accepted) == COLUMBA_OK) {
            hello_answer(vacancy);
        }
        talk_disconnect(&vacancy->talk);
    }
    return NULL;
}

/* Returns 0 or an errno. */
static int vacancy_listen(struct vacancy *vacancy, const struct address *address)
{
    const int on = 1;
    union address_socket at;
    COLUMBA_ASSERT(!address->is_name);
    address_to_socket(address, &at);
    vacancy->socket = socket(at.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (vacancy->socket < 0) {
        return errno;
    }
    setsockopt(vacancy->socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    int result = bind(vacancy->socket, &at.any, address->is_ipv6 ? sizeof at.ipv6 : sizeof at.ipv4);
    if (result == 0) {
        result = listen(vacancy->socket, SOMAXCONN);
    }
    result = result == 0 ? pthread_create(&vacancy->thread, NULL, vacancy_run, vacancy) : errno;
    if (result != 0) {
        close(vacancy->socket);
    }
    return result;
}

enum columba_error vacancy_open(struct vacancy *vacancy, const struct config *config,
                                char *out_text)
{
    vacancy->talk = (struct talk){.config = config, .text = out_text, .timeout_s = TIMEOUT_S};
    atomic_init(&vacancy->is_closing, false);
    atomic_init(&vacancy->is_missed, false);
    enum columba_error error = talk_open(&vacancy->talk);
    vacancy->talk.text = vacancy->text;
    const int failure = error == COLUMBA_OK ? vacancy_listen(vacancy, &config->listen_address) : 0;
    if (failure != 0) {
        char address[ADDRESS_TEXT_BYTES];
        address_format(&config->listen_address, address);
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "cannot listen on %s: %s", address,
                 strerror(failure));
        error = ERR_IO;
    }
    if (error != COLUMBA_OK) {
        talk_close(&vacancy->talk);
    }
    return error;
}

void vacancy_close(struct vacancy *vacancy)
{
    COLUMBA_ASSERT(!vacancy->is_closing);
    vacancy->is_closing = true;
    shutdown(vacancy->socket, SHUT_RDWR); /* ends the accept */
    pthread_join(vacancy->thread, NULL);
    close(vacancy->socket);
    talk_close(&vacancy->talk);
}
