/*
 * Nodes in this process, for tests of the shell: real sockets on 127.0.0.1, the engine in memory
 * (unless a node's configuration is made to say otherwise), a thread for each node. And a client
 * that blocks, simple enough to send what no real one would.
 */
#ifndef COLUMBA_TESTS_SHELL_CLUSTER_H
#define COLUMBA_TESTS_SHELL_CLUSTER_H

#include <pthread.h>
#include <stdbool.h>

#include "node/shell/node.h"

#define SHELL_NODES_MAX 3u
#define SHELL_CLIENT_BYTES (2u * MIB)

/* Only a test that fails waits this long. */
#define SHELL_PATIENCE_MS 60000u
/* Options for a node whose disk is held, so that no request or drain gives up meanwhile. */
#define SHELL_PATIENT "write_timeout: 2m\nread_timeout: 2m\ndrain_timeout: 2m\n"
/* Makes a node look at its files and deadlines often. A short handshake_timeout would too, but
 * would also reject the test's own connections on a busy machine. */
#define SHELL_OFTEN_SWEPT "output_timeout: 300ms\n"

/* Polls until the condition holds. */
#define SHELL_UNTIL(condition)                                                                     \
    for (const uint64_t until_begun_ns = uv_hrtime(); !(condition);) {                             \
        if (!shell_poll_pause(until_begun_ns)) {                                                   \
            fail_msg("never: %s", #condition);                                                     \
        }                                                                                          \
    }
/* Sleeps between two polls. False: SHELL_PATIENCE_MS have passed since `begun_ns`. */
bool shell_poll_pause(uint64_t begun_ns);

/* What the engines of all nodes do from now on, whichever thread they run on. */
struct shell_slowness {
    _Atomic bool holds_commits; /* no commit ends until the test clears this */
    _Atomic bool holds_reads;   /* nothing is in memory, and no read of the disk ends */
    _Atomic uint32_t flushes;   /* how often they were flushed */
    _Atomic uint32_t unsynced;  /* commits since the last sync */
};
extern struct shell_slowness shell_slowness;

/* All of it is nothing again. Field by field: nodes may be running. */
void shell_slowness_end(void);

typedef void shell_line_reader(struct log *log, const char *line, size_t size);

struct shell_node {
    struct config config;
    struct log log;
    shell_line_reader *_Atomic line_reader; /* of its log; may be set while the node runs */
    struct runner runner;                   /* if the configuration has a push_command */
    struct node *node;
    struct engine *memory_engine;
    pthread_t thread;
    enum columba_error result; /* of node_run */
    uint16_t port;
    bool is_running;
    uint32_t request_patience_ms; /* 0: as usual */
};

struct shell_cluster {
    struct shell_node nodes[SHELL_NODES_MAX];
    /* Where the configurations say that nodes are; NULL: 127.0.0.1. Takes effect with
     * shell_config_make. */
    const char *hosts[SHELL_NODES_MAX];
    unsigned count;
    char *directory;
};

/* Starts `count` nodes; `options` are further lines of their configuration. Waits until each sees
 * all others. */
void shell_cluster_start(struct shell_cluster *cluster, unsigned count, const char *options);
/* Only the first `started` of them, and without waiting; the others' ports are free. */
void shell_cluster_start_first(struct shell_cluster *cluster, unsigned count, unsigned started,
                               const char *options);
/* One that is free, and that no other test takes. */
uint16_t shell_port_find(void);
/* Makes the configuration of a node that does not run anew. */
void shell_config_make(struct shell_cluster *cluster, unsigned index, const char *options);
/* One node whose k-th commit fails. */
void shell_cluster_start_failing(struct shell_cluster *cluster, uint32_t k);
/* Stops those that run, in order, and removes their data. */
void shell_cluster_stop(struct shell_cluster *cluster);
/* Drops the lines; with COLUMBA_TEST_LOG in the environment it shows them. */
struct log shell_log(void);
/* Stops one and waits; its result is in shell_node.result. */
void shell_node_stop(struct shell_node *node);
/* Another process of one that was stopped. */
void shell_node_start(struct shell_node *node);
/* Whether a node sees all others up, and has connected to them. */
bool shell_node_sees_all(struct shell_cluster *cluster, unsigned index);
/* Waits for a node that ends by itself. */
void shell_node_join(struct shell_node *node);

struct shell_client {
    int socket;
    struct sealed *sealed; /* NULL: the connection is plain */
    struct arena arena;    /* of the last message received */
    uint8_t *bytes;        /* SHELL_CLIENT_BYTES */
};

/* A TCP socket that is bound to an address of 127.0.0.0/8, the port 0 for any. */
int shell_socket_bound(uint32_t host, uint16_t port);
/* Takes over a socket that is connected. */
void shell_client_adopt(struct shell_client *client, int connected);
/* Connects, and does not shake hands either. */
void shell_client_open_plainly(struct shell_client *client, uint16_t port);
/* Connects without a greeting. */
void shell_client_open(struct shell_client *client, uint16_t port);
/* Connects and greets. */
void shell_client_connect(struct shell_client *client, uint16_t port);
void shell_client_connect_as(struct shell_client *client, uint16_t port, enum peer_role role);
/* A greeting of the test's cluster; as a node, of the one called node`index`. */
struct message shell_hello(enum peer_role role, unsigned index);
/* The data directory that a made-up node of this name has, made so much later than its first. */
struct id shell_directory_id(const char *name, uint64_t later_ms);
void shell_client_close(struct shell_client *client);

void shell_client_write(struct shell_client *client, const void *bytes, size_t size);
void shell_client_send(struct shell_client *client, const struct message *message,
                       uint64_t request_id);
/* The next message; false: the node closed the connection. Valid until the next call. */
bool shell_client_receive(struct shell_client *client, struct message *out_message,
                          uint64_t *out_request_id);
/* Sends, and returns the answer. */
struct message shell_client_ask(struct shell_client *client, const struct message *message);
/* An administration command and its arguments, with spaces between them. */
struct message shell_client_command(struct shell_client *client, const char *command);
/* … that is carried out; its JSON is the caller's. */
json_t *shell_client_admin(struct shell_client *client, const char *command);
/* One of the shell's counters, asked for on a connection of its own. */
uint64_t shell_counter(uint16_t port, const char *name);

/* Writes a frame header for any payload. */
void shell_frame_header(uint8_t *out_header, uint8_t type, struct slice payload);

/* A conversation and its two members. */
void shell_conversation_create(struct shell_client *client, const char *name, const char *first,
                               const char *second);
/* "room 0", "room 1", …: writes to different ones do not wait for each other. */
void shell_rooms_create(struct shell_client *client, unsigned count);
#define SHELL_ROOM_BYTES 16u
const char *shell_room(unsigned number, char out_name[SHELL_ROOM_BYTES]);
/* A message of `sender` with a new id; *out_id may be NULL. */
struct message shell_send_make(const char *conversation, const char *sender, const char *text,
                               uint8_t *content_buffer);

#endif
