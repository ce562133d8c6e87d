/*
 * A device that takes part in conversations encrypted with MLS: all that libcolumba decides about
 * them, without a connection.
 *
 * The store is the delivery service, with what it has for every application:
 *
 *   a register "mls epoch CONVERSATION N"    the commit that ends epoch N of the conversation's
 *       group. It is written by compare-and-set, so one commit wins an epoch, and who loses is told
 *       which. A value that is no commit for anybody in the group is replaced like none
 *   table "mls changes", partition CONVERSATION    a row for each commit, by epoch and hash, with
 *       the welcome for those whom it adds and the group info for those who come by themselves. It
 *       is written before the register, and counts once that names it: so all three are accepted
 *       together, or none, whoever dies in between
 *   table "mls parts", partition CONVERSATION    those of the three that are long: parts.c
 *   table "mls welcomes", partition DEVICE   which of those rows have a welcome for the device
 *   a register "mls roster USER"             which devices are the user's: roster.h
 *   table "mls devices", partition USER      what each of them can be added by at any time: its
 *       last-resort package, by its name. One whose name is taken has a row by its key instead
 *   table "mls counts"                       how often a device's file was used: rollback.c
 *   table "mls setbacks", partition CONVERSATION    that commits were lost: setback.c
 *   table "mls packages", partition DEVICE   key packages, in batches
 *   table "mls files", partition USER, ID    a file that was sent, in chunks: attachment.h
 *   table "mls deletions", partition USER, CONVERSATION    what the user has deleted: deletion.c
 *   table "mls hidings", the same partitions    … and has deleted for themselves
 *   table "mls moderators", partition CONVERSATION    who has deleted whose message: moderators.h
 *   table "mls titles", partition CONVERSATION    encrypted titles and avatars: groups/title.h
 *   table "mls resends", partition USER      requests to send a message again: resend/mailbox.h
 *   a register "mls claims DEVICE"           its revision counts the packages that were claimed:
 *       whoever moves it from N to N + 1 has package N, and nobody else has
 *
 * Nobody has to be told of a commit: a message of an epoch that we have not reached says that there
 * is one, and a message of a group that we are not in that there may be a welcome.
 *
 * Tasks are carried out one after the other. One asks the nodes for one thing at a time
 * (device->ask), gets the answer by device_answer, and ends with its `done`. What it has reached is
 * in the file at each of these points, so a program may end at any of them.
 *
 * Who is in a group follows from two things: the conversation's members, whom the nodes name, and
 * their rosters, which the nodes cannot make. Whoever sends sees to it before.
 *
 * Each file calls those above it:
 *
 *   roster.c     a user's devices, as these have signed
 *   task.c       tasks, questions and answers
 *   change.c     what commits, credentials and texts are known by
 *   title_file.c in the device's file: titles, and the keys that open them
 *   trail.c      in the device's file: the last commits, and whom commits have removed
 *   unvouched.c  in the same file: devices that came in by themselves
 *   known.c      in the same file: what is known of users
 *   refusal.c    in the same file: how much was refused
 *   withheld.c   in the same file: messages that were sent, and have not come
 *   backlog.c    in the same file: from which epoch on messages may be unread
 *   envelope.c   in the same file: what an edit keeps of its message
 *   moves.c      in the same file: late messages that have got a new id
 *   file.c       the device's file: identity, groups, texts
 *   upload.c     in the same file: files on their way: up in attach.c, down in save.c
 *   device.c     open and close
 *   rollback.c   whether the file is an old copy
 *   people.c     users' rosters: looking at others', changing our user's
 *   packages.c   key packages: publishing ours, claiming others'
 *   parts.c      what is too long for a register or a row
 *   group.c      finding a conversation's group, and following it
 *   alert.c      making all who send look at our user's roster
 *   commit.c     changing a group
 *   setback.c    whether the nodes have lost commits, and giving them back
 *   enter.c      founding one, joining one, and coming back into one
 *   members.c    who can read
 *   title.c      learning titles, and passing them on
 *   audience.c   whether all of them could read the message that is to be changed
 *   message.c    sending and reading
 *   wrap.c       changes that only the readers of their message can open
 *   moderators.c who may delete others' messages
 *   deletion.c   messages that were deleted
 *   attachment.c files: what messages say of them, and their chunks
 *   endpoint.c   these at an HTTP server
 *   transfer.c   files on their way
 *   event.c      a session's event: what is sealed in it, and the event opened
 *   question.c   questions as calls of a client
 *   standing.c   whether this device is linked, and may use its name
 *   admission.c  getting into a group, and letting in, between messages
 *   secure.c     all of it on a client: columba_secure.h
 *   store_session.c   for a store: the session that it reads, and notices for its application
 *   own_text.c   for a store: what the device sent before there was one
 *   handover.c   a secret for another device of the user
 *
 * recovery/ has the snapshots that a lost device leaves, and how another one reads with them.
 * resend/ asks for a message that could not be decrypted, and answers.
 */
#ifndef COLUMBA_CLIENT_SECURE_DEVICE_H
#define COLUMBA_CLIENT_SECURE_DEVICE_H

#include <sys/types.h>

#include "base/arena.h"
#include "base/id.h"
#include "base/limits.h"
#include "base/list.h"
#include "client/include/columba.h"
#include "client/mls/mls.h"
#include "client/secure/ask.h"
#include "client/secure/device_lists/roster.h"
#include "client/secure/device_lists/standing.h"
#include "client/database/database.h"
#include "proto/change.h"

/* USER, a zero byte, DEVICE: what an MLS credential says. Names have no zero bytes. */
#define CREDENTIAL_MAX_BYTES (2u * COLUMBA_NAME_MAX_BYTES + 1u)
/* Of one conversation, and so of its members too. Each change writes the keys of all of them, and
 * each newcomer checks them. */
#define GROUP_DEVICES_MAX 4096u
/* What one task may keep: rosters, packages and questions of so many devices. */
#define TASK_ARENA_MAX_BYTES (GROUP_DEVICES_MAX * 16u * KIB)
/* A commit, a welcome or a group info: of so many with the longest names. */
#define PARTS_MAX_BYTES (GROUP_DEVICES_MAX * 2u * KIB)
/* Welcomes are kept for as long as the key packages that they are for. */
#define WELCOME_LIFETIME_S ((uint32_t)MLS_LIFETIME_DEFAULT_S)
/* Races for one epoch after another that a task loses before it gives up: fifty devices that commit
 * at once all come to their turn. */
#define RACES_MAX 100u
/* That a text was opened is known for so long: the nodes' 30 days, and some for wrong clocks. */
#define TEXTS_KEPT_S (35u * 24u * 3600u)
/* Honest nodes that fail deliver late, and out of order; not by this much. */
#define WITHHELD_AFTER_S 300u
/* The row of a commit: the epoch that it ends, highest byte first, and its hash. */
#define CHANGE_KEY_BYTES (8u + 32u)

struct device;

/* ---- users ---- */

/* What this device knows of a user. */
struct known {
    struct roster roster;
    uint64_t looked_s; /* when the nodes were asked last */
    bool is_verified;  /* the numbers of this roster were compared */
};

struct person {
    struct known known;
    const char *problem; /* with what the nodes show now; NULL: none */
    bool includes_us;    /* this device is in its user's roster */
    /* To be compared with the user's own; of this device's user the device's own digits. */
    char number[ROSTER_NUMBER_BYTES];
};

/* ---- tasks ---- */

typedef void (*task_step)(struct device *device);

/* The caller's. What it points to lives until `done`. */
struct task {
    struct list link;
    task_step begin;    /* what is to be done: message_send … */
    task_step shut_out; /* in place of failing, where the user is not a member; or NULL */
    struct id conversation_id;
    const char *conversation;  /* its name; message_read needs none */
    struct columba_id message; /* to send, or that came; or that is changed */
    uint8_t kind;              /* of the text: TEXT_MESSAGE … */
    struct columba_id change;  /* the change's id, to send one */
    const char *from;          /* that the nodes say sent it, or changed the message */
    const char *told_name;     /* of the conversation of a message that came, or NULL */
    uint32_t move_after_ms;    /* of a message to send */
    bool is_queued;            /* by a store, which must save a new id before it is used */
    uint32_t retention_s; /* that a message was sealed with, once it is sent or read; 0: none */
    /* To send: a content (proto/content.h), or a reaction. To read: the sealed one, then the same,
     * until `done` returns. */
    struct slice body;
    struct slice proof; /* of the text that was read, likewise: reports/proof.h */
    struct {
        bool type, medium, mentions;
    } keeps;                    /* what an edit leaves as its message has it */
    const char *const *members; /* … or a user to look at, or a device */
    size_t member_count;
    enum columba_role role;      /* to add with */
    const char *digits;          /* that people have compared; NULL: none */
    const struct person *person; /* of people_tell, until `done` returns */
    bool has_more;               /* of members_update and members_notice */
    /* message_read: OK, or why there is no text. That is no error of the task. */
    enum columba_error problem;
    const char *problem_text;
    struct slice wrap; /* … a change that lacks the secret of its message: wrap.c */
    bool was_taken;    /* … the application has had it, and has confirmed that */
    bool is_copy;      /* … it was accepted under another id: moves.c */
    bool is_probe;     /* hiding_read: nobody has claimed that there is a signature */
    bool is_proven;    /* deletion_read, hiding_read: a device that may has signed it */
    /* Whether a device that is not in the group may join it by an external commit. */
    enum { JOIN_FORBIDDEN, JOIN_ALLOWED, JOIN_IN_PROGRESS } join;
    bool needs_no_group;          /* it changes the members of a plain conversation */
    bool must_commit;             /* commit_make begins an epoch, also where nobody comes or goes */
    struct title_digests digests; /* titles_sync */
    enum title_sync title_sync;
    void (*done)(struct task *task, const struct columba_error_info *error);
};

typedef void (*answer_step)(struct device *device, const struct answer *answer);

typedef void (*audience_step)(struct device *device, bool has_newcomer);
typedef void (*bytes_step)(struct device *device, struct slice bytes);
/* False: it was not accepted, or the task is over. */
typedef bool (*welcome_step)(struct device *device, struct slice welcome);
typedef struct ask (*series_question)(struct device *device, size_t index);
typedef void (*series_step)(struct device *device, size_t index, const struct answer *answer);

/* Questions that do not depend on each other. They are answered in their order, and those behind
 * device->ask may be on their way already. */
struct series {
    struct ask *asks;
    size_t count; /* 0: device->ask is alone */
    size_t at;    /* which one is device->ask */
    series_step heard;
    task_step done;
};

/* Names in the task's memory, sorted, each once. */
struct names {
    const char **names;
    size_t count;
};

enum parts_kind { PARTS_COMMIT = 1, PARTS_WELCOME = 2, PARTS_INFO = 3 };

struct parts {
    enum parts_kind kind;
    uint64_t epoch; /* that the commit ends */
    struct slice reference;
    struct slice whole;
    bytes_step done;
};

/* A conversation's group that this device is in, or is about to be. */
struct member_group {
    struct mls_storage storage;
    struct list link;
    struct device *device;
    int64_t number; /* in the file */
    struct id conversation;
    struct mls_group *mls;
    /* Compared with the conversation's members of this version, of whom some had no device that
     * could be added; to be done again from then on. */
    uint64_t compared_version;
    uint64_t compare_again_s;
    uint64_t reported_version;    /* the application was told that one of these cannot read */
    bool has_grown;               /* by another's commit, since the members' version was read */
    uint64_t looked_s;            /* at its users' rosters, … */
    uint64_t looked_epoch;        /* … in this epoch, … */
    uint32_t looked_leaf;         /* … up to this member */
    uint64_t checked_epoch;       /* the nodes had the commit that began it, … */
    uint64_t checked_connections; /* … when device->connections was this */
    uint64_t trusted_until;       /* message.c: members accept our identity before this epoch */
    uint64_t denied_version;      /* message.c: at this version, we may not change the settings */
    bool has_skipped;             /* a sending key, since it was read from the file: rollback.c */
};

/* Somebody's device that is to be added. */
struct newcomer {
    struct slice credential;
    struct slice key;         /* that its user's roster has for it */
    struct slice last_resort; /* its package where no other is left */
    struct slice package;     /* that was claimed; empty: none that can be used */
    uint64_t claims;          /* the revision that we think its register has */
    bool has_claim;           /* the package before that revision is ours */
};

/* A commit that has won its epoch. */
struct trail_step {
    uint8_t key[CHANGE_KEY_BYTES];
    struct slice commit; /* empty: we have not seen it */
};

struct device {
    struct database database;
    char *path;
    int lock;
    pid_t lock_owner;
    char *user;
    char *name;
    bool adopts_name; /* that its file has, as the application gave none */
    uint8_t credential[CREDENTIAL_MAX_BYTES];
    size_t credential_size;
    struct mls_environment environment;
    struct mls_identity *identity;
    struct list groups;

    struct list tasks; /* the first one is under way */
    struct ask ask;    /* that waits for its answer */
    answer_step heard;
    struct series series;
    struct arena arena; /* of the task under way */
    bool is_stepping;
    bool is_over; /* the task that was under way has ended: whoever worked for it returns */

    /* parts.c: */
    struct parts parts;
    uint8_t *gathered; /* not in the arena: one task may read any number of commits */

    /* group.c: */
    struct id conversation;
    struct member_group *group; /* NULL: this device is in none */
    bool is_lost;               /* it cannot take a commit that the others have: group_return */
    /* One that we make, or come back into, and that is nobody's business before its first commit
     * has won: it is in no file. Where it ends before, nothing has happened. */
    struct member_group *draft;
    uint64_t until;    /* follow the group no further than this epoch */
    uint64_t revision; /* of the register that the next commit is written to */
    bool is_announced; /* it says that somebody is making one */
    bool is_offered;   /* it has something else, that ought to be one */
    bool is_alerted;   /* it has an alert, which a commit has to replace */
    task_step found;
    task_step followed;
    uint8_t from[ID_BYTES + 8]; /* which welcomes are looked for */
    uint8_t to[ID_BYTES + 8];
    struct slice cursor;  /* of the next page of places; empty: there is none */
    struct slice *places; /* keys of changes that may count */
    size_t place_count;
    size_t place;
    struct slice invitee; /* the credential whose welcomes these are */
    welcome_step welcomed;

    struct title_rows *titles;   /* title.c */
    struct snapshot *snapshot;   /* escrow.c */
    struct mls_identity *reader; /* replay.c: whose group the draft is */

    /* people.c: */
    const struct identity *speaks_as; /* to the nodes; NULL: nobody is certified here */
    struct roster_judge judge;        /* device_speak_as */
    const char *const *people;        /* whose rosters are looked at */
    struct slice shown;               /* the roster that the nodes show, or are offered */
    const char *problem;              /* with it; NULL: none */
    bool is_listed;                   /* this device is in its user's roster */
    enum standing standing;           /* as of the last look at that roster */
    bool is_refresh;                  /* what is known of them will do */
    task_step own_looked;
    task_step own_offered;
    task_step admitted;

    struct rollback {
        bool is_checked; /* since the file was opened */
        bool is_counted; /* the nodes have the file's count */
        uint8_t count[8];
        struct columba_row_column column;
        task_step next;
    } rollback;

    /* message.c: */
    struct slice sealed;
    struct slice signed_body;        /* of the text that is being encrypted: perhaps a wrap … */
    const struct wrap_key *wrap_key; /* … under this key; NULL: it is none */
    uint64_t read_epoch;    /* file_read_epoch, before the group was followed for the message */
    uint32_t retention_s;   /* of the conversation, which is asked for before each text */
    uint64_t unset_version; /* its membership version, if it has no encryption setting; else 0 */
    bool has_news;          /* the group may have to change before a text is sealed */

    audience_step audience_known; /* audience.c */
    struct text_policy *policy;   /* wrap.c: of the device's store; NULL: none is open */

    uint64_t unix_ms;    /* moves.c: the nodes' time at their last answer */
    bool awaits_nothing; /* withheld.c: the file need not be asked */
    uint64_t noticed;    /* known.c: notices up to this number were given out; 0: none */

    /* packages.c: */
    const char *const *owners; /* users whose devices are looked for */
    size_t owner_count;
    const char *absent;    /* one of them who has no device; NULL: all have */
    bool has_bad_packages; /* one of their devices has no package that can be used */
    bool has_barred;       /* one is left out: trail_bar */
    struct newcomer *newcomers;
    size_t newcomer_count;
    struct newcomer **unclaimed;
    size_t unclaimed_count;
    uint32_t claim_rounds;
    uint64_t claim; /* the batch that is being published */
    task_step claimed;

    /* commit.c: */
    struct slice change;             /* its row */
    struct mls_commit_bundle bundle; /* that is offered … */
    uint64_t ending;                 /* … to end this epoch */
    struct slice commit;             /* these three as they are stored: parts_write */
    struct slice welcome;
    struct slice info;
    struct names leavers; /* users to be removed */
    struct names
        doubtful;   /* … and those with a device in the group that we do not know as theirs */
    bool has_turn;  /* we wait for nobody in this epoch */
    uint32_t waits; /* for others who have announced a commit */
    /* Where others want to commit too, this finds what they want, and calls commit_make again.
     * NULL: we commit what we came for. */
    task_step widen;
    uint32_t races;
    answer_step offered;
    task_step committed;

    uint64_t connections; /* made so far: behind a new one may be nodes that were restored */
    struct setback {
        uint8_t key[CHANGE_KEY_BYTES]; /* of the commit that is looked for */
        uint64_t newest;               /* the epoch that our last commit ended */
        uint64_t connections;
        bool is_marked; /* by this check */
        bool was_seen;  /* by any member, ever */
        bool is_open;   /* a newcomer need not wait for the group's devices: enter.c */
        bool is_astray; /* the nodes' group is another one than ours, and stays so */
        uint8_t mark[ID_BYTES];
        struct columba_row_column column;
        task_step checked;
    } setback;

    struct alert {
        struct alert_page *pages; /* of conversations that have none yet */
        struct columba_inbox_cursor cursor;
        uint64_t epoch;
        struct slice displaced; /* enter.c: the ids of one that our commit would overwrite */
    } alert;

    /* members.c: */
    uint64_t members_version;
    bool is_members_due; /* the group is to be compared with the conversation's members */
    uint64_t updated;    /* groups up to this number in the file, in this round */
    uint32_t quiet_looks;
    task_step settled;

    /* deletion.c: */
    bool allows_moderation;  /* a deletion for everyone needs no signature */
    bool tries_moderators;   /* the sender has not signed it */
    bool tries_admins;       /* nor has anybody whom moderators_find names */
    uint64_t signed_ms;      /* when the signature was written, as the nodes say */
    struct names moderators; /* whose signatures have not been looked for yet */

    /* enter.c: */
    struct names members; /* of the conversation */
    bool has_too_many;    /* they are more than a group can have, or so the nodes say */
    size_t members_left;  /* that the nodes may still name */
    uint32_t member_pages;
    uint64_t members_until_ms;
    struct columba_id last_member;
    task_step listed;
    bool may_be_invited; /* since it was looked for a welcome */
    bool lacks_package;  /* of a welcome that was found, as when a restore hands one out again */
    uint64_t doubted;    /* revision of a register whose commit no row was found for */
    task_step entered;
    task_step renewed;
    task_step returned;

    /* What the MLS call under way stores with it: file.c. */
    const struct task *storing;
    struct trail_step step; /* by which an epoch is entered */
    uint8_t joined_at[32];  /* a hash of the authenticator of the epoch that a welcome leads to */
    struct slice joined_by; /* reference of a key package that is used up by it */
    struct slice sender;    /* the key of the device that wrote the text: file_text */
    bool is_behind;         /* a group may be ahead of what was read: file_read_epoch */
    bool is_for_reading; /* the task under way reads a message, and follows no further than that */
    bool can_wait;       /* nothing leaves because of it: it need not be on the disk yet */
};

/* ---- device.c ---- */

/* NULL, and why: as columba_secure_open. Without a `name` it has its file's, or a random one. */
struct device *device_open(const char *path, const char *user, const char *name,
                           const struct file_secret *secret, struct columba_error_info *out_error);
/* `identity` lives as long as the device; NULL: the connection is plain. Before any task. */
void device_speak_as(struct device *device, const struct identity *identity);
/* Tasks that are not done never are. */
void device_close(struct device *device);
/* Gives up its file and all that was read from it; its tasks never end. file_open undoes this. */
void device_release(struct device *device);

/* ---- task.c ---- */

/* Begins it as soon as all before it are done. */
void device_do(struct device *device, struct task *task);
/* To device->ask, which is another one afterwards, or ASK_NOTHING. */
void device_answer(struct device *device, const struct answer *answer);
/* What is wiped when it is given back. */
struct memory *memory_wiped(void);

void member_group_close(struct member_group *group);
void draft_drop(struct device *device);
/* For the parts: the task under way asks, and `heard` goes on. Errors end the task before that. */
void device_ask(struct device *device, const struct ask *ask, answer_step heard);
/* The same for a series. `heard` asks nothing, and may be NULL; it and `question` may fail the
 * task. */
void device_ask_each(struct device *device, size_t count, series_question question,
                     series_step heard, task_step done);
/* For its `heard`: this answer is the last one. */
void device_ask_no_more(struct device *device);
/* Gives back what the task under way has outside of its arena. */
void task_release(struct device *device);
/* The task under way. */
struct task *device_task(struct device *device);
void task_finish(struct device *device);
void task_over(struct device *device, const struct columba_error_info *error);
/* The nodes have rejected a request: the task ends, or goes on in its `shut_out`. */
void task_rejected(struct device *device, const struct columba_error_info *error);
__attribute__((format(printf, 3, 4))) void task_fail(struct device *device, enum columba_error code,
                                                     const char *format, ...);
/* False: the task has failed, for the library of MLS says so. `doing` as in "adding". */
bool task_is_well(struct device *device, enum mls_error error, const char *doing);
/* Ends a transaction of the device's file. False: it has failed, and so has the task. */
bool task_file_end(struct device *device);
/* In the task's arena; NULL: no memory, and the task has failed. */
void *task_allocate(struct device *device, size_t size);
struct slice task_copy(struct device *device, struct slice bytes);
/* False: the task has failed. */
bool names_begin(struct device *device, size_t room, struct names *out);
/* Where there is no memory the task has failed: device->is_over. */
void names_add(struct device *device, struct names *names, struct slice name);
bool names_have(const struct names *names, struct slice name);

/* ---- rollback.c ---- */

/* Compares the file's count with the nodes', and counts on. */
void rollback_check(struct device *device, task_step checked);
/* Before a text is sealed in device->group. It may leave beside its count where `out_is_covered`,
 * else only behind it. False: the task has failed. */
bool rollback_prepare(struct device *device, bool *out_is_covered);
/* Gives the nodes the count … */
void rollback_count(struct device *device, task_step counted);
/* … or the question that does, for a series, and its answer. */
struct ask rollback_count_ask(struct device *device);
void rollback_count_told(struct device *device, const struct answer *answer);
/* Whether our keys in the task's conversation may have been used. False too where the task has
 * failed. */
bool rollback_is_stale(struct device *device);
/* We have begun an epoch there. False: the task has failed. */
bool rollback_renewed(struct device *device);

/* ---- people.c ---- */

/* Asks the nodes for these users' rosters. What they have to be is judged, and known from then on.
 */
void people_look(struct device *device, const char *const *users, size_t count, task_step looked);
/* The same, of users of whom something is known, and where the nodes do not answer that holds. */
void people_refresh(struct device *device, const char *const *users, size_t count,
                    task_step looked);
/* Makes this device its user's first one if there is none, and says in device->is_listed whether it
 * is one of them. */
void people_enter(struct device *device, task_step entered);
/* The same, and the task fails if it is none. */
void people_admit(struct device *device, task_step admitted);
bool people_include_us(const struct device *device, const struct roster *roster);
/* Tasks. `members` has one name: of a device to let in, by its `digits`, or to put out … */
void people_link(struct device *device);
void people_unlink(struct device *device);
/* … none: all others are lost … */
void people_reset_check(struct device *device); /* fails as a reset would, and changes nothing */
void people_reset(struct device *device);
void people_unlink_all(struct device *device);
/* … or of a user: to tell of, or whose `digits` were compared, or count no more (NULL). */
void people_tell(struct device *device);
void people_verify(struct device *device);

/* ---- packages.c ---- */

void packages_publish(struct device *device);
/* Looks for the devices of these users, and claims a package of each that is not in the group. */
void packages_claim(struct device *device, const char *const *owners, size_t count,
                    task_step claimed);

/* ---- parts.c ---- */

/* `written` gets what is to be stored for `whole`: itself, or a reference to its parts. */
void parts_write(struct device *device, enum parts_kind kind, uint64_t epoch, struct slice whole,
                 bytes_step written);
/* The other way. `read` gets it until it returns; empty: parts are missing or wrong. */
void parts_read(struct device *device, enum parts_kind kind, uint64_t epoch, struct slice value,
                bytes_step read);
/* Of what a value refers to; 0: it is no reference. */
size_t parts_size(struct slice value);
/* Removes the group infos of commits that ended an earlier epoch than this one. */
void parts_sweep(struct device *device, uint64_t epoch, answer_step swept);

/* ---- group.c ---- */

/* In an epoch's register: somebody is making its commit (commit.c). */
#define ANNOUNCEMENT "committing"

/* Finds the group of the task's conversation: here, or by a welcome. device->group is NULL where
 * there is none for us; one that removed us can still read what was sent before. */
void group_find(struct device *device, task_step found);
/* Offers `take` a device's welcomes from that epoch on, until it accepts one. Then device->found.
 */
void welcomes_find(struct device *device, struct slice credential, uint64_t from,
                   welcome_step take);
/* Applies a commit to a group that is in no file. */
enum mls_error group_copy_advance(struct mls_group *copy, struct slice commit);
/* Sets `places` and `cursor` by a page whose keys end with those of changes, behind so many bytes.
 * False: the task has failed. */
bool places_take(struct device *device, const struct columba_row_page *page, size_t before_bytes);
/* Takes the commits that there are, up to an epoch. device->group may be another one then, or one
 * that has removed us. */
void group_follow(struct device *device, uint64_t until, task_step followed);
/* The same, not so far that what has still to be read has lost its keys. */
void group_catch_up(struct device *device, task_step followed);
/* The same as group_follow, but not at all if the task's message does not open in that epoch. */
void group_follow_warily(struct device *device, uint64_t until, task_step followed);
/* A task: finds the group and follows it to its end, but neither makes one nor comes back. */
void group_look(struct device *device);
/* When that is done: the same on all devices that have taken the same commits, and on no others. */
void group_digits(const struct device *device, char out_digits[ROSTER_DIGITS_BYTES]);
static inline bool group_is_ours(const struct device *device)
{
    return device->group != NULL && mls_group_is_active(device->group->mls);
}
/* The register of the commit that ends an epoch. NULL: the task has failed. */
const char *group_register(struct device *device, uint64_t epoch);
/* Asks for the row of a commit, by its key (change_key). */
void change_read(struct device *device, struct slice key, answer_step told);

/* ---- alert.c: a task ---- */

void alerts_write(struct device *device);

/* ---- change.c: what a commit is known by ---- */

/* In an epoch's register, with the ids of the last users who have put devices out: alert.c. */
#define ALERT "begun anew "
#define ALERT_MAX_BYTES (sizeof(ALERT) - 1 + 16u * ID_BYTES)
/* With the users of `before`, if that is one. Returns the bytes. */
size_t alert_make(const struct columba_cas_value *before, const struct id *user, uint8_t *out);
/* The ids; empty: it is no alert. */
struct slice alert_users(const struct columba_cas_value *value);
/* Whether a register has nothing, an announcement or an alert. */
bool change_is_vacant(const struct columba_cas_value *value);
void change_key(uint64_t epoch, struct slice commit, uint8_t *out);
uint64_t change_epoch(struct slice key);
/* Whether a register has the commit of that row. */
bool change_is(struct slice key, const struct columba_cas_value *value);
/* Of a row; NULL has none. */
struct slice column_of(const struct columba_row *row, const char *name);
static inline const struct columba_row *first_row(const struct answer *answer)
{
    return answer->rows->row_count > 0 ? &answer->rows->rows[0] : NULL;
}

/* The key of a partition that only its user writes (proto/sharing.h): USER, a zero byte, and what
 * it is of. Returns the bytes, one more than both have. */
size_t owned_make(struct slice user, struct slice what, uint8_t *out);
/* USER, a zero byte, DEVICE: CREDENTIAL_MAX_BYTES at most; returns how many. */
size_t credential_make(struct slice user, struct slice name, uint8_t *out);
/* Both are empty where it names nobody: such a device is put out, and nothing is asked about it. */
struct slice credential_user(struct slice credential);
struct slice credential_name(struct slice credential);
/* To be asked before a group is given anything: it takes whatever a member has signed. A proposal
 * would go into our next commit unjudged, and a message in a commit's place would lose its key. */
bool sealed_is(struct slice sealed, enum mls_content content);
/* It could be the conversation's: by its id, and without extensions, which no commit brings. */
bool group_is_of(const struct mls_group *group, const struct id *conversation);
/* A device, by its credential and its key. */
bool group_has(const struct mls_group *group, struct slice credential, struct slice key);
bool group_has_user(const struct mls_group *group, struct slice user);
bool group_leaf_holds(const struct mls_group *group, uint32_t leaf,
                      const struct mls_credential_view *member);

/* What an application's text is sealed in: [form u8 = 4][kind u8], and a message's content
 * (proto/content.h), with all that it says beside its text; or that of its edit; or a reaction,
 * which is empty where it is taken back. A change may be wrapped (messages/wrap.h). The
 * authenticated data is a label. */
#define TEXT_FORM 4u
#define TEXT_HEAD_BYTES 2u
#define TEXT_MESSAGE 0u
#define TEXT_EDIT ((uint8_t)CHANGE_EDIT)
#define TEXT_REACTION ((uint8_t)CHANGE_REACTION)
/* [message 16] ([retention u32] ([previous 16][its retention u32])). By the id a text is of this
 * message and of no other; that carries its time, and whose message it is. */
struct label {
    struct id message;
    uint32_t retention_s; /* of the conversation, as the nodes told the sender; 0: none */
    struct id previous;   /* that the same device has sent before: withheld.c; zero: none */
    uint32_t previous_retention_s;
};
#define LABEL_MAX_BYTES (2u * (ID_BYTES + 4u))
/* Returns the bytes. */
size_t label_write(const struct label *label, uint8_t *out);
bool label_read(struct slice bytes, struct label *out);
/* Whether an event's text is what the task reads: of this message, and by whom the nodes say.
 * Nobody but its sender edits a message. */
bool message_fits(const struct task *task, const struct mls_event *event);

/* As MOVES_EXTENSION. It says that the device accepts a new member's external commit, if all in the
 * group list it. Versions before 0.4 reject such a commit, and would split the group. */
#define JOINS_EXTENSION 0xf0c2u
bool group_supports(const struct mls_group *group, uint16_t extension);

/* ---- moves.c ---- */

/* An MLS extension type for private use (RFC 9420, 17.3). It appears only in capabilities, and says
 * that the device accepts one copy of a moved message. */
#define MOVES_EXTENSION 0xf0c1u
/* Our leaf in device->group is from an older version; a commit renews it. */
bool moves_are_unannounced(struct device *device);
/* Before the task's text is encrypted: forbids a move that is unsafe. False: the task has failed,
 * with TOO_LATE if the message is to move first. */
bool moves_prepare(struct device *device);
/* Whether TOO_LATE lets the task's message be sent under another id. */
bool task_may_move(const struct task *task);
/* Erases the text under the old id, which no echo or deletion will reach. The task may be over. */
enum columba_error moves_abandon(struct device *device, const struct task *task);
/* Inside a transaction, for a decrypted message of device->sender. False: it is a second copy. */
bool moves_accept(struct device *device, const struct task *task);
/* Inside the transaction that then prunes the texts below this id. */
void moves_note_pruning(struct device *device, const struct id *before);

/* ---- commit.c ---- */

/* Commits the newcomers that have a package, and the removal of the leavers, until it wins. */
void commit_make(struct device *device, task_step committed);
/* Asks for the commit to end its epoch; `told` hears whether it does. The bundle is left empty. */
void commit_offer(struct device *device, uint64_t epoch, struct mls_commit_bundle *bundle,
                  answer_step told);

#define READ_FIRST_TEXT                                                                            \
    "this device is too far behind the conversation's membership changes: read its session until " \
    "a page has is_complete set, then retry; repeat if this error recurs"
#define TOO_MANY_FORMAT "an encrypted conversation can have at most %u devices: remove some members"
#define LET_IN_TEXT "another member's device adds it when that is online or sends a message"
#define NOT_IN_TEXT                                                                                \
    "this device is not in the encrypted conversation yet: " LET_IN_TEXT                           \
    ". If one was sent since, a member has to remove the user and add it again"
#define NOT_THEN_TEXT "it was sent before this device was added: " LET_IN_TEXT

/* ---- setback.c ---- */

/* Once for each epoch and connection: sees to it that the nodes have the commits that led to our
 * epoch, or says device->setback.is_astray. Where is_marked, the group has to be followed anew
 * before a commit. */
void setback_check(struct device *device, task_step checked);
/* Whether that would ask nothing. */
bool setback_is_checked(const struct device *device);

/* ---- enter.c ---- */

/* Reads device->members, page by page. */
void members_list(struct device *device, task_step listed);
/* The same, without those who joined after that time. */
void members_list_until(struct device *device, uint64_t unix_ms, task_step listed);
/* Finds the conversation's group, and follows it to its end. Where there is none it is made, with
 * the devices of all members; where this device is in it and has lost it, it takes its own place
 * anew. Else device->group is none of ours. */
void group_enter(struct device *device, task_step entered);
/* The same, and begins an epoch with new keys of this device. */
void group_enter_renewed(struct device *device, task_step entered);
/* The last of these alone: this device's group cannot go on. */
void group_return(struct device *device, task_step entered);

/* ---- members.c, message.c: what tasks begin with, as packages_publish ---- */

/* Lets the task's `members` in, with all their devices. */
void members_add(struct device *device);
void members_remove(struct device *device);
void members_ban(struct device *device);
/* Brings one group up to the devices that our user has now, and says in task->has_more whether
 * there was one: to be done until there is none, and whenever the roster may have changed. */
void members_update(struct device *device);
/* Says in task->has_more whether `from` has a device that is not in the group. */
void members_notice(struct device *device);
/* Brings the group up to the members, unless `from` (or "") has been added meanwhile. */
void members_admit(struct device *device);
/* Leaves in device->members those who have no device in the group. */
void members_waiting(struct device *device);
/* Not a task: brings the task's group up to the conversation's members. */
void members_settle(struct device *device, task_step settled);
/* Those who have a device in device->group. False: the task has failed. */
bool group_users(struct device *device, struct names *out_users);
/* Whether that has nothing to do, if the conversation's members are of this version. */
bool members_are_settled(struct device *device, uint64_t version);

void message_send(struct device *device);
void message_read(struct device *device);

/* ---- deletion.c: tasks ---- */

/* Deletes the task's message for everyone … */
void message_delete(struct device *device);
/* … or for our user alone. */
void message_hide(struct device *device);
/* The nodes say that `from` has deleted it. A problem: they alone do, and it was read here. */
void deletion_read(struct device *device);
/* The same, where they say that our user has deleted it for themselves. */
void hiding_read(struct device *device);
/* As message_hide and hiding_read, for all messages up to the task's. */
void chat_clear(struct device *device);
void clearing_read(struct device *device);

#endif
