/* The files of node/console, which embed.cmake compiles into the program. */
#ifndef COLUMBA_NODE_SHELL_ASSETS_H
#define COLUMBA_NODE_SHELL_ASSETS_H

struct asset {
    const char *path; /* NULL ends the table */
    const char *content_type;
    const char *text;
};

extern const struct asset console_assets[];

#endif
