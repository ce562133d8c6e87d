/* An HTTP server on a thread that keeps the pieces of one file: what is PUT as …/ID.N. */
#ifndef COLUMBA_TESTS_UNIT_PIECE_SERVER_H
#define COLUMBA_TESTS_UNIT_PIECE_SERVER_H

#include "tests/unit/client/support/fake_node.h"

#define PIECES_MAX 4u

static struct {
    int listener;
    pthread_t thread;
    char url[64];
    uint8_t pieces[PIECES_MAX][MIB];
    _Atomic size_t sizes[PIECES_MAX];
    _Atomic unsigned puts;
    _Atomic unsigned requests;
    char id[33];                /* of the last one: to be read when the server has ended */
    _Atomic unsigned forbidden; /* pieces from this number on */
} piece_server;

static inline void piece_serve(int connection)
{
    char line[400], method[8] = "";
    unsigned number = 0;
    size_t size = 0;
    FILE *in = fdopen(connection, "r");
    while (fgets(line, sizeof(line), in) != NULL && line[0] != '\r') {
        if (method[0] == '\0' &&
            sscanf(line, "%7s /%32[^.].%u", method, piece_server.id, &number) != 3) {
            abort();
        }
        sscanf(line, "Content-Length: %zu", &size);
        if (strncmp(line, "Expect:", 7) == 0) {
            fake_write(connection, (const uint8_t *)"HTTP/1.1 100 Continue\r\n\r\n", 25);
        }
    }
    if (number >= PIECES_MAX || size > MIB) {
        abort();
    }
    piece_server.requests++;
    size = fread(piece_server.pieces[number], 1, size, in);
    const bool is_put = strcmp(method, "PUT") == 0, may = number < piece_server.forbidden;
    if (is_put && may) {
        piece_server.sizes[number] = size;
        piece_server.puts++;
    }
    size = is_put || !may ? 0 : piece_server.sizes[number];
    snprintf(line, sizeof(line),
             "HTTP/1.1 %d -\r\nContent-Length: %zu\r\nConnection: close\r\n\r\n",
             !may                 ? 403
             : is_put || size > 0 ? 200
                                  : 404,
             size);
    fake_write(connection, (const uint8_t *)line, strlen(line));
    fake_write(connection, piece_server.pieces[number], strcmp(method, "GET") == 0 ? size : 0);
    fclose(in);
}

static inline void *piece_server_run(void *argument)
{
    for (int connection; (connection = accept(piece_server.listener, NULL, NULL)) >= 0;) {
        piece_serve(connection);
    }
    return argument;
}

static inline void piece_server_begin(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    piece_server.listener = socket(AF_INET, SOCK_STREAM, 0);
    piece_server.forbidden = PIECES_MAX;
    if (bind(piece_server.listener, (struct sockaddr *)&address, size) != 0 ||
        listen(piece_server.listener, 4) != 0 ||
        getsockname(piece_server.listener, (struct sockaddr *)&address, &size) != 0) {
        abort();
    }
    snprintf(piece_server.url, sizeof(piece_server.url), "http://127.0.0.1:%u",
             ntohs(address.sin_port));
    setenv("no_proxy", "*", 1);
    pthread_create(&piece_server.thread, NULL, piece_server_run, NULL);
}

static inline void piece_server_end(void)
{
    shutdown(piece_server.listener, SHUT_RDWR);
    pthread_join(piece_server.thread, NULL);
    close(piece_server.listener);
}

#endif
