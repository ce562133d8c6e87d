/*
 * libcolumba_secure: conversations that are encrypted from device to device.
 *
 * What one member's device sends the devices of the other members read, and nobody else does, those
 * who run the nodes included (MLS, RFC 9420; docs/reference/security.md says against whom, and
 * where it ends). A program sends by columba_secure_send and reads from the device's session as
 * from any other; keys, groups and their changes are the library's affair:
 *
 *     struct columba_secure *secure = columba_secure_open(
 *         client, &(struct columba_secure_new){.path = "alice.keys", .user = "alice",
 *                                              .passphrase = secret}, &error);
 *     struct columba_session *session = columba_secure_session(secure);
 *     columba_secure_send(secure, &(struct columba_message_send){.to = "garden", .body = "hello",
 *                                                                .body_bytes = 5}, NULL);
 *     for (;;) {
 *         struct columba_future *next = columba_session_next(session, NULL);
 *         … as in columba_session.h: texts are opened, and message.is_encrypted is true …
 *     }
 *
 * Who can read are the conversation's members, with the devices that they have: the first message
 * makes a group of these. Members who come later, or have their first device later, are let in by
 * a device that is in with its next message, or join when they send, and read from then on;
 * members who have left are out of it before that message. Which devices are whose, the devices
 * themselves say (below): the nodes can add none.
 *
 * A conversation has 4,096 devices at most (TOO_LARGE). A call that has to ask for the keys of more
 * than 32 users or devices, as a first message to a large group does, may outlast its timeout: it
 * goes on for as long as each answer comes within the client's.
 *
 * A text is opened once, and kept here until the session's page was confirmed (by asking for the
 * next one, or by columba_session_close): store what you show, for columba_history has the
 * ciphertext only, or have columba_store.h do so. Ratchet step and text are one transaction of the
 * file, so whenever the program ends, no key is used twice and no text is lost. Messages that
 * somebody sent in the clear come as in any session, with is_encrypted false: the nodes may have
 * written them.
 *
 * Only the calls of this header encrypt. While the keys are open, columba_send, _edit, _react and a
 * draft of columba_inbox_set are refused on their client (NOT_ALLOWED) for their user, wherever the
 * device has written or read an encrypted message; before that they go in the clear, and one that
 * is under way then is not repeated (NOT_ALLOWED, outcome unknown). Names, fields and columns
 * (columba_set_column) always do.
 *
 * The file holds the device's keys, readable for its owner only (mode 0600), and encrypted with
 * its store key or passphrase. An old copy that is put back is noticed by a count at the
 * nodes: the device says so (COLUMBA_SESSION_DEVICES), and takes new keys in each conversation
 * before it sends there. One process at a time has it open.
 *
 * Threads, processes and futures: as in columba.h. A device's calls are carried out one after the
 * other. It keeps its client alive until it is closed.
 */
#ifndef COLUMBA_SECURE_H
#define COLUMBA_SECURE_H

#include "columba.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- secure: a device in encrypted conversations ---------------------------------------------- */

/* A text before it is sealed. */
#define COLUMBA_SECURE_BODY_MAX_BYTES 60000

struct columba_secure;

/* A new file may do without a store key and a passphrase. Whoever can read it then has the keys. */
#define COLUMBA_SECURE_PLAIN_FILE 1

struct columba_secure_new {
    size_t size;      /* 0, or sizeof */
    const char *path; /* of the file; its folder must be there */
    const char *user; /* whose device it is */
    /* NULL: the name in the client's JWT, or else the file's; a new file gets a random one. */
    const char *device;
    /* What the file is sealed with, as in columba_store_new. A new file needs one of them. */
    const uint8_t *store_key; /* COLUMBA_KEY_BYTES */
    const char *passphrase;
    /* The device accepts unsigned deletions, so that a backend can remove encrypted messages
     * (columba_message_remove). Whoever runs the nodes then can too. */
    bool allows_moderation;
    uint64_t flags; /* COLUMBA_SECURE_PLAIN_FILE */
};

/* Makes the file where there is none. Others can let the device into conversations as soon as its
 * session has given a page. NULL on failure, with the reason in out_error (which may
 * be NULL): INVALID (a name, no secret), IO, DISK_FULL, IN_USE (another process has it open),
 * WRONG_STORE (another user's or device's file, or none of this kind), WRONG_CLUSTER (it was used
 * with the identity of another one), NEWER_FORMAT, OLDER_FORMAT (nothing reads it any more),
 * WRONG_KEY (not what it is sealed with), CORRUPT, NO_MEMORY. */
COLUMBA_API struct columba_secure *columba_secure_open(struct columba_client *client,
                                                       const struct columba_secure_new *open,
                                                       struct columba_error_info *out_error);
/* Futures that are not done become done with CANCELLED; what they had begun may have been carried
 * out. While a store uses the keys, all this waits until that is closed. Takes NULL. */
COLUMBA_API void columba_secure_close(struct columba_secure *secure);

/* What comes for the user, in all conversations, told to this device (columba_session.h); texts are
 * opened. One that cannot be has the problem WRONG_KEY, and a sentence: it was sent while this
 * device was not in, the nodes have altered or replayed it, or withhold what came before it. It
 * belongs to the device: do not destroy it, and open no other one with this device's name. A page
 * fails, and comes again with the next question, where the nodes cannot be asked for what it
 * takes. NOT_ALLOWED: this device is not linked, and a linked one has its name.
 *
 * Events are those of columba_session.h, and each brings what is new and nothing else, as every
 * text can be opened once:
 *
 *   MESSAGE    the message as it was sent, also where it was edited since. Of two with one id
 *              keep the first, as a store does
 *   EDITED     the new text, with edit_number
 *   REACTION   no text; in `reactions` that of `by`, or nothing if it was taken back
 *   DELETED    is_encrypted: a device that the sender had then has signed that
 *   HIDDEN     is_encrypted: a device that the user had then has signed that. Without, forget no
 *              encrypted message
 *
 * The nodes cannot read who may change what, so this device judges: an edit or a deletion is the
 * message's sender's. What is not, or is none of whom the nodes name, has the problem WRONG_KEY,
 * and what the application has of the message stays as it is. */
COLUMBA_API struct columba_session *columba_secure_session(struct columba_secure *secure);

/* Sends a message to the devices that can read the conversation. `from` is NULL or the device's
 * user; created_at_ms and to_user are left out (INVALID): a direct conversation is made by
 * columba_conversation_create under its columba_direct_name. What the message replies to, whom it
 * mentions and its medium's URL are sealed with its text; a lifetime is told to the nodes as well,
 * who keep to it. They see who sent how much to which conversation, and when.
 * columba_future_message has its id. Errors: as columba_send's; NOT_ALLOWED also if this device is
 * not linked, if members would reject its service or operator identity, or a restore of the nodes
 * has brought a removed device back into it (the text says whose: remove that again, or agree by
 * columba_secure_add); TOO_LARGE; STALE_MEMBERS: this device was away while the group changed
 * often, and sending would cost it the keys of what it has not read: read until a page is_complete,
 * then repeat. Where nobody has written since the changes, each such round takes it eight changes
 * further, and more may be needed. STALE_MEMBERS also if this device cannot join the group, which
 * has older devices or was restored, and no other member's device has added it within three
 * seconds: repeat later. The same while no other member has a device; if only some have none, a
 * warning is logged. */
COLUMBA_API struct columba_future *columba_secure_send(struct columba_secure *secure,
                                                       const struct columba_message_send *send,
                                                       const struct columba_call *call);

/* As columba_edit, _react and _delete, with their errors and columba_secure_send's, for the devices
 * that can read the conversation now. `from` is NULL or the device's user, edited_at_ms is left
 * out. An edit needs media_url if this device has not read the message, or that is over 35 days
 * old. The nodes see who changes which message and when; of a reaction not even whether it was
 * taken back. columba_future_change has the change's id. Deletions are signed, also those
 * only_for_me; devices accept the sender's and an admin's. Edits and reactions are refused by them
 * if the message is plain. A member who joined after the message cannot decrypt its edits or
 * reactions; WRONG_KEY: there is such a member, and this device lacks the message's key. */
COLUMBA_API struct columba_future *columba_secure_edit(struct columba_secure *secure,
                                                       const struct columba_message_edit *edit,
                                                       const struct columba_call *call);
COLUMBA_API struct columba_future *columba_secure_react(struct columba_secure *secure,
                                                        const struct columba_message_react *react,
                                                        const struct columba_call *call);
COLUMBA_API struct columba_future *columba_secure_delete(
    struct columba_secure *secure, const struct columba_message_delete *delete_,
    const struct columba_call *call);

/* --- attachment: files that go with encrypted messages ---------------------------------------- */

/* A file goes before the message that says where it is and how it is opened:
 *
 *     const struct columba_secure_upload heron = {
 *         .path = "heron.jpg", .type = "image/jpeg",
 *         .conversation = "garden"};
 *     struct columba_future *put = columba_secure_attach(secure, &heron, NULL);
 *     columba_future_wait(put);
 *     const struct columba_message_send send = {
 *         .to = "garden",
 *         .type = COLUMBA_TYPE_IMAGE,
 *         .media_url = columba_future_secure_file(put)->url};
 *     columba_secure_send(secure, &send, NULL);
 *
 * and whoever reads the message saves it:
 *
 *     columba_secure_save(secure, &(struct columba_secure_download){.url = message->media_url,
 *                                                               .folder = "Downloads"}, NULL);
 *
 * Nodes, directories and endpoints have ciphertext of about the file's size. All that its readers
 * need, its name and type too, is in the URL, which is sealed with the message: whoever has it can
 * open the file. */
#define COLUMBA_ATTACHMENT_MAX_BYTES 16777216 /* on the nodes; elsewhere there is no bound */
#define COLUMBA_ATTACHMENT_NAME_MAX_BYTES 255
#define COLUMBA_ATTACHMENT_TYPE_MAX_BYTES 127

enum columba_attachment_place {
    COLUMBA_ATTACHMENT_NODES = 0,
    COLUMBA_ATTACHMENT_DIRECTORY = 1,
    COLUMBA_ATTACHMENT_ENDPOINT = 2,
};

struct columba_attachment {
    char name[COLUMBA_ATTACHMENT_NAME_MAX_BYTES + 1];
    char type[COLUMBA_ATTACHMENT_TYPE_MAX_BYTES + 1]; /* "image/jpeg" */
    uint64_t bytes;
    uint8_t hash[COLUMBA_MEDIA_HASH_BYTES]; /* BLAKE2b-256 of the file */
    enum columba_attachment_place place;    /* of its ciphertext */
};

/* What a message's media_url says of its file, as its sender has written it: do not take the name
 * for that of a file without a look (columba_secure_save does). INVALID: it is no URL of such a
 * file. */
COLUMBA_API enum columba_error_code columba_attachment_of(
    const char *media_url, struct columba_attachment *out_attachment);

/* An HTTP server of the application's that keeps what is PUT below a URL, and answers HEAD and GET
 * for it. A file lies there in pieces of less than 1 MiB, URL/ID.0, URL/ID.1 …, until the server
 * removes them. Messages do not say where the server is, and no redirect is followed: readers ask
 * the one that their application names, so no sender has them call an address of its choice.
 *
 * It is reached by libcurl, which is loaded with the first such call, heeds https_proxy and its
 * like, and looks up names on a thread of its own. Calls copy all of this. Their errors: INVALID,
 * NOT_SUPPORTED (no libcurl), UNTRUSTED (its certificate), FORBIDDEN (401, 403), NOT_FOUND,
 * TOO_LARGE, BAD_ANSWER; and, worth the same call again, UNAVAILABLE and TIMEOUT (less than 1,000
 * bytes a second for as long as the client's timeout). */
struct columba_endpoint {
    const char *url; /* "https://files.example.org/chat"; NULL: there is no endpoint */
    /* That header's value, "Bearer …"; NULL: none. With http:// the network can read it. */
    const char *authorization;
    const char *ca_file; /* PEM: who may certify the server; NULL: those that the system trusts */
};

struct columba_secure_upload {
    size_t size;      /* 0, or sizeof */
    const char *path; /* of a file */
    const char *name; /* that readers see; NULL: the last part of the path */
    const char *type; /* NULL: "application/octet-stream" */
    /* Where its ciphertext goes, as a file with the id as its name: a folder that readers have,
     * too, or that a web server hands out. NULL: to the nodes. */
    const char *directory;
    uint32_t lifetime_s;              /* on the nodes; 0: while a message has it */
    struct columba_endpoint endpoint; /* in place of nodes and directory */
    /* That it is sent to: a file that is never sent goes after its retention, or after a week. */
    const char *conversation;
};

struct columba_secure_file {
    const char *url;
    const char *path; /* where it was, or was saved */
    struct columba_attachment about;
};

/* Seals a file and puts it where its readers find it. Where that was broken off, the same call goes
 * on behind what is there; with a lifetime on the nodes it begins again. It takes as long as it
 * takes; other calls go on meanwhile. INVALID (a name with slashes, no file, one that has changed
 * meanwhile), NOT_FOUND, TOO_LARGE, IO, DISK_FULL, and columba_row_put's or an endpoint's. */
COLUMBA_API struct columba_future *columba_secure_attach(struct columba_secure *secure,
                                                         const struct columba_secure_upload *attach,
                                                         const struct columba_call *call);

struct columba_secure_download {
    size_t size;                      /* 0, or sizeof */
    const char *url;                  /* a message's media_url */
    const char *folder;               /* where it gets the name that the message says; NULL: "." */
    const char *path;                 /* or its whole path; NULL: the folder and the name */
    const char *directory;            /* where its ciphertext is; NULL: on the nodes */
    struct columba_endpoint endpoint; /* is asked only for a file that lies at one */
};

/* Opens a file, into columba-….part beside it first, and behind what is there of a call before.
 * INVALID: the URL is none; without `path`, its name would lie in another folder or begins with "."
 * or "-"; or there is a file of this path, which stays. IN_USE: the same call is under way;
 * WRONG_KEY: it was altered, cut or swapped, or has another size than the message says; NOT_FOUND:
 * it is not all there; IO, DISK_FULL, and columba_row_get's or an endpoint's. */
COLUMBA_API struct columba_future *columba_secure_save(struct columba_secure *secure,
                                                       const struct columba_secure_download *save,
                                                       const struct columba_call *call);
/* Of one of both that is done; NULL otherwise. */
COLUMBA_API const struct columba_secure_file *columba_future_secure_file(
    const struct columba_future *future);

/* --- readers: who is let into a conversation, and put out ------------------------------------- */

/* Lets users in, with all devices that they have now: as members (columba_members_add), and then as
 * readers. `by` is NULL or the device's user; `role` is for new members.
 *
 * The nodes judge the membership first; where that is refused nothing has changed. Where what
 * follows fails, or somebody has no device yet, the next message that is sent brings them in.
 * Errors: as columba_members_add's and columba_secure_send's. */
COLUMBA_API struct columba_future *columba_secure_add(struct columba_secure *secure,
                                                      const struct columba_members_change *change,
                                                      const struct columba_call *call);
/* Removes users and all their devices: they read nothing that is sent after the call is done. In
 * the same order: where the second part fails, the next message that is sent brings it about. */
COLUMBA_API struct columba_future *columba_secure_remove(
    struct columba_secure *secure, const struct columba_members_change *change,
    const struct columba_call *call);
/* The same, and bans them as columba_members_ban does. */
COLUMBA_API struct columba_future *columba_secure_ban(struct columba_secure *secure,
                                                      const struct columba_members_change *change,
                                                      const struct columba_call *call);
/* As columba_conversation_clear, and signs it: without a signature, the user's devices keep what
 * they have decrypted. Their CLEARED event then has message.is_encrypted. `up_to` is required. */
COLUMBA_API struct columba_future *columba_secure_clear(struct columba_secure *secure,
                                                        const char *conversation,
                                                        const struct columba_id *up_to,
                                                        const struct columba_call *call);

/* --- linking: whose device is whose ----------------------------------------------------------- */

/* A user's first device says by itself that it is the user's; where the cluster has keys, by the
 * user's identity, which no node can make. Every other one has to be let in by one that is in. It
 * shows its digits (columba_secure_person with NULL), and the user types them, or has them scanned,
 * there:
 *
 *     columba_secure_link(secure, "laptop", "48213 90027 …", NULL)
 *
 * From then on it is in all of the user's conversations, and reads what is sent there. Who talks
 * with the user is told that there is a new device (COLUMBA_SESSION_DEVICES). */
struct columba_secure_device {
    const char *name;
    uint64_t since_ms; /* as the device says that has let it in */
};

struct columba_secure_user {
    const char *user;
    const struct columba_secure_device *devices; /* that read what is sent to the user */
    size_t device_count;
    /* What two people compare, by telephone or side by side: sixty digits, the same on both sides
     * as long as both see each other's true devices. "" where one of them has none. Of this
     * device's own user: thirty, by which another device lets this one in. */
    const char *digits;
    bool is_verified; /* columba_secure_verify, and no device has changed since */
    bool is_linked;   /* this device is one of its own user's */
    /* Why what the nodes show now is refused, and what was known before holds; "": it is not. */
    const char *problem;
    const char *own_name; /* of this device, for columba_secure_link on another one */
};

/* What the user's devices say, now. `user` NULL: this device's own. INVALID (a name). */
COLUMBA_API struct columba_future *columba_secure_person(struct columba_secure *secure,
                                                         const char *user,
                                                         const struct columba_call *call);
/* Of a columba_secure_person that is done; NULL otherwise. */
COLUMBA_API const struct columba_secure_user *columba_future_secure_person(
    const struct columba_future *future);

/* The user's digits are these: they were told by the user, not by a node. It stays on this device,
 * and ends when the user's devices change. NULL: it ends now. WRONG_KEY: they are others here, so
 * one of both sees devices that the other does not have. */
COLUMBA_API struct columba_future *columba_secure_verify(struct columba_secure *secure,
                                                         const char *user, const char *digits,
                                                         const struct columba_call *call);

/* Nodes that lie can show two halves of a conversation different changes of its group, or keep one
 * from some devices: a removal, say. As long as they pass nothing between the halves no device can
 * tell. Two members can, by telephone or side by side: all is well between them if they have the
 * same digits. Where the epochs differ a change may have come in between: both ask again. */
struct columba_secure_group {
    uint64_t epoch;      /* how often the group has changed */
    size_t device_count; /* that read what this one sends */
    const char *digits;  /* thirty */
    /* Members who cannot read yet, because none of their devices is in the group; sorted. */
    const char *const *waiting;
    size_t waiting_count;
};

/* After all changes that the nodes show. NOT_ALLOWED: there is no group yet, or this device is not
 * in it; STALE_MEMBERS: its session has to be read first. */
COLUMBA_API struct columba_future *columba_secure_compare(struct columba_secure *secure,
                                                          const char *conversation,
                                                          const struct columba_call *call);
/* Of a columba_secure_compare that is done; NULL otherwise. */
COLUMBA_API const struct columba_secure_group *columba_future_secure_group(
    const struct columba_future *future);

/* What this device has refused of nodes and members since its file was made. What it meets again
 * counts once. Among honest ones all stay 0, but a restore of the nodes or of the file may count
 * too: a number is a reason to compare digits, and no proof. */
struct columba_secure_refusals {
    uint64_t rosters; /* lists of a user's devices: not signed by these, or older than one before */
    uint64_t packages; /* keys to let a device in by: broken, or another device's */
    uint64_t commits;  /* changes of a group: rubbish, against its rules, or with parts missing */
    uint64_t replays;  /* messages whose key was used before, or given up */
    /* Messages that fit no change of the group that the nodes show this device: they have split the
     * group, or withhold a change, or have altered the message. No device can tell which. */
    uint64_t splits;
    uint64_t forgeries; /* messages and changes that are not their sender's; second texts */
    uint64_t last_ms;   /* when the last of all these was met first; 0: never */
    uint64_t welcomes;  /* and group infos, the ways into a group: broken, or to another one */
    /* Messages that their sender's device says the nodes have taken, and that could not be read
     * here five minutes after its next one. Several in a row count as one;
     * docs/how-to/encryption.md says which are not noticed. */
    uint64_t withheld;
};

/* Asks no node. INVALID (NULL), IO, CORRUPT. */
COLUMBA_API enum columba_error_code columba_secure_refused(
    struct columba_secure *secure, struct columba_secure_refusals *out_refusals);

/* Lets another device of the user in, and then into all conversations in which this one is. Where
 * that is broken off any of the user's devices goes on with it. NOT_FOUND: no such device waits;
 * WRONG_KEY: it has other digits; NOT_ALLOWED: this device is none of the user's itself;
 * TOO_LARGE: the user has 32 already. If this device's store is open and has an archive, the call
 * ends with columba_archive_share, and can fail as that does: repeat it. The new device's store
 * then joins by itself, so the backup goes on. */
COLUMBA_API struct columba_future *columba_secure_link(struct columba_secure *secure,
                                                       const char *device, const char *digits,
                                                       const struct columba_call *call);
/* The same, but the new device gets no history, and saves nothing to the archive. */
COLUMBA_API struct columba_future *columba_secure_link_without_archive(
    struct columba_secure *secure, const char *device, const char *digits,
    const struct columba_call *call);
/* Puts a device of the user out, this one or another, and out of all conversations: a lost or
 * stolen one, say. Whoever sends next then puts it out before, as after columba_secure_reset;
 * where it fails, call it again. It then ends the device's session, as columba_device_unlink.
 * NOT_FOUND (it never was one), NOT_ALLOWED. */
COLUMBA_API struct columba_future *columba_secure_unlink(struct columba_secure *secure,
                                                         const char *device,
                                                         const struct columba_call *call);
/* What has changed about the devices of people, what the nodes tried to pass off as such, or
 * that a message of the user's was withheld or had a second text (is_problem), where
 * the device's session is a columba_store's: else it comes with COLUMBA_SESSION_DEVICES. The oldest
 * that was not told yet; it lives until the next call, which takes it as told. NULL: nothing. */
struct columba_secure_notice {
    const char *user;
    const char *text; /* for people */
    bool is_problem;  /* refused, and what was known before holds */
};
COLUMBA_API const struct columba_secure_notice *columba_secure_next_notice(
    struct columba_secure *secure);

/* All other devices of the user are lost, or one was stolen that others still believe: this one
 * begins anew as the first, all others are out, and everybody who talks with the user is told.
 * It first ends the session of every other device, as columba_device_unlink does.
 * Once it is done, whoever sends next in a conversation puts them out before;
 * docs/how-to/encryption.md says what can delay that. Where it fails, call it again. NOT_ALLOWED:
 * somebody has done so with a newer identity than this device has. Where the cluster has no keys
 * they have to compare digits before they believe it. */
COLUMBA_API struct columba_future *columba_secure_reset(struct columba_secure *secure,
                                                        const struct columba_call *call);
/* As columba_secure_reset, but no device remains, so nobody encrypts for the user until a new one
 * resets. For a lost only device: this one needs the user's identity, and need not be linked. */
COLUMBA_API struct columba_future *columba_secure_unlink_all(struct columba_secure *secure,
                                                             const struct columba_call *call);

#ifdef __cplusplus
}
#endif

#endif
