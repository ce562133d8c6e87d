/*
 * A blocking connection to one other node, for the time before this node has an event loop. It is
 * encrypted whenever the configuration has an identity.
 *
 * talk_open, then any number of connections, then talk_close. A connection begins with talk_connect
 * or talk_accept, and ends with talk_disconnect even if that failed. Errors are described in
 * `text`.
 */
#ifndef COLUMBA_NODE_SHELL_TALK_H
#define COLUMBA_NODE_SHELL_TALK_H

#include <jansson.h>

#include "node/shell/config/config.h"
#include "proto/message.h"
#include "trust/channel.h"
#include "trust/revoked.h"

struct talk {
    /* Set by the caller. */
    const struct config *config;
    char *text;         /* CONFIG_PROBLEM_BYTES */
    unsigned timeout_s; /* of each send and receive */

    int socket;
    struct arena arena;    /* of the newest message */
    uint8_t *bytes;        /* FRAME_HEADER_BYTES + FRAME_PAYLOAD_MAX_BYTES */
    struct message answer; /* the newest message received */
    uint64_t request_id;
    bool has_said; /* the error came from the other node */
    struct identity identity;
    struct revoked_nodes revoked;
    bool has_identity;
    bool is_sealed;
    struct channel channel;
    uint8_t record[CHANNEL_RECORD_MAX_BYTES]; /* the newest one, decrypted */
    struct slice opened;                      /* its unread part */
};

/* Call talk_close even if this fails. */
enum columba_error talk_open(struct talk *talk);
void talk_close(struct talk *talk);

/* Connects to an IP address as a joining node. On success, `answer` is the WELCOME.
 * ERR_OLDER_FORMAT: its cluster has a format that this release does not run. */
enum columba_error talk_connect(struct talk *talk, const struct address *address);
/* Takes over an accepted socket. On success, `answer` is another node's HELLO. */
enum columba_error talk_accept(struct talk *talk, int socket);
void talk_disconnect(struct talk *talk);

enum columba_error talk_send(struct talk *talk, const struct message *message);
/* Sends the admin command `topology` and waits for the response. The caller releases *out_json,
 * which is NULL if the response has no JSON. */
enum columba_error talk_ask(struct talk *talk, const struct slice *arguments, uint32_t count,
                            json_t **out_json);
/* Sets `text`, and returns `error`. */
enum columba_error talk_fail(struct talk *talk, enum columba_error error, const char *what);

#endif
