#ifndef COLUMBA_CLIENT_TOOLS_SECURE_DEVICE_H
#define COLUMBA_CLIENT_TOOLS_SECURE_DEVICE_H

#include <columba_secure.h>

#include "tools/columba/columba_commands.h"
#include "tools/columba/devices/store_secret.h"

#define SECURE_DEVICE_DEFAULT "secure terminal"

/* `device` and `keys`, a file, may be NULL. NULL: said. */
struct columba_secure *command_secure(struct tool *tool, const char *user, const char *device,
                                      const char *keys);

/* The store beside these keys, read-only, which lends them the keys of its messages. NULL: there is
 * none, or it does not open, which is said. */
struct columba_store *command_lending_store(struct tool *tool, struct columba_secure *secure,
                                            const char *device, const char *keys);

/* The store beside these keys, if it has an archive that a link must pass on; else NULL. False: it
 * does not open, which is said. */
bool command_archive_store(struct tool *tool, struct columba_secure *secure, const char *device,
                           const char *keys, struct columba_store **out_store);

enum link_advice {
    ADVISE_LINKING,       /* how another device lets this one in */
    ADVISE_ANOTHER_DEVICE /* for what only a linked device does: how to act as one */
};

/* False: the device reads nothing until another one has let it in, and the advice is said. */
bool command_is_linked(struct tool *tool, struct columba_secure *secure, const char *device,
                       enum link_advice advice);

/* secure_person.c: `secure` with these words, on the device. False: it failed, and why is said. */
bool secure_devices_run(struct tool *tool, struct columba_secure *secure);
bool secure_verify_run(struct tool *tool, struct columba_secure *secure);
bool secure_compare_run(struct tool *tool, struct columba_secure *secure);
bool secure_refused_run(struct tool *tool, struct columba_secure *secure);
bool secure_link_run(struct tool *tool, struct columba_secure *secure);
bool secure_unlink_run(struct tool *tool, struct columba_secure *secure);
bool secure_unlink_all_run(struct tool *tool, struct columba_secure *secure);
bool secure_reset_run(struct tool *tool, struct columba_secure *secure);

/* Where encrypted files are, as the options say; all NULL: on the nodes. */
struct file_place {
    char *directory;
    char *endpoint;
    char *ca_file;
};

/* secure_file.c: puts a file; the caller's to destroy. False: it failed, and why is said. */
bool secure_attach(struct tool *tool, struct columba_secure *secure, const char *path,
                   const char *type, const struct file_place *place,
                   struct columba_future **out_file);
bool secure_save(struct tool *tool, struct columba_secure *secure, const struct file_place *place);

/* secure_change.c: the same, of messages that were sent. */
bool secure_edit_run(struct tool *tool, struct columba_secure *secure, const char *media_url);
bool secure_react_run(struct tool *tool, struct columba_secure *secure);
bool secure_clear_run(struct tool *tool, struct columba_secure *secure);
bool secure_delete_run(struct tool *tool, struct columba_secure *secure, bool only_for_me);

#endif
