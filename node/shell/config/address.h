/*
 * An address and port as written in the configuration: `127.0.0.1:7411`, `[::1]:7411`,
 * `db1.example:7411`, or without the port.
 */
#ifndef COLUMBA_NODE_SHELL_ADDRESS_H
#define COLUMBA_NODE_SHELL_ADDRESS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/host_name.h"
#include "base/slice.h"

#define ADDRESS_HOST_BYTES (HOST_NAME_MAX_BYTES + 1u)
/* "[" host "]:65535" */
#define ADDRESS_TEXT_BYTES (ADDRESS_HOST_BYTES + 8u)
#define ADDRESS_PORT_DEFAULT 7411u

struct address {
    char host[ADDRESS_HOST_BYTES]; /* as the system writes it: equal addresses, equal texts */
    uint16_t port;
    bool is_ipv6;
    bool is_name; /* a host name, in lower case */
};

/* False: not a literal, or a port outside 1 … 65,535. */
bool address_parse(const char *text, struct address *out_address);
/* The same, but it also accepts a host name. */
bool address_parse_host(const char *text, struct address *out_address);
/* From the two fields of a ring. False: not in canonical form, or a wildcard. */
bool address_of_host(struct slice host, uint32_t port, struct address *out_address);
void address_format(const struct address *address, char *out_text);
bool address_equal(const struct address *a, const struct address *b);
bool address_is_loopback(const struct address *address);
/* 0.0.0.0 and ::, which can be listened on but not connected to. */
bool address_is_wildcard(const struct address *address);

union address_socket {
    struct sockaddr any;
    struct sockaddr_in ipv4;
    struct sockaddr_in6 ipv6;
    struct sockaddr_storage storage;
};

/* Not for a host name. */
void address_to_socket(const struct address *address, union address_socket *out_socket);
bool address_of_socket(const struct sockaddr *socket, struct address *out_address);
/* An IPv4 address that arrived on an IPv6 socket becomes a plain one. */
void address_unmap(struct address *address);

/* A node has few addresses; further ones are ignored. */
#define ADDRESS_LIST_MAX 8u

/* Without duplicates. */
struct address_list {
    struct address at[ADDRESS_LIST_MAX];
    unsigned count;
};

bool address_list_has(const struct address_list *list, const struct address *address);
void address_list_add(struct address_list *list, const struct address *address);
void address_list_add_socket(struct address_list *list, const struct sockaddr *socket,
                             uint16_t port);
/* At least one IP address, IPv4 first; a literal is its own result. Returns NULL, or why it failed.
 * It blocks: a running node uses net/dns.h. */
const char *address_resolve(const struct address *address, struct address_list *out_found);

#endif
