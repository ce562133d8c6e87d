/*
 * A scene: a file of commands with their reasons, and under each command what three cores make of
 * it. Playing a scene gives the whole file anew; a change of behaviour is a difference of lines.
 *
 *     # what the scene is about
 *     > kill n3                                  # why
 *     > send n1 alice lunch "soup?" QUORUM as m1 # why
 *       n1 -> n2: WRITE …                        what follows, as it is played
 *
 * Its last lines are what the nodes have counted.
 *
 * Commands (N a node: n1, n2, n3; M a name for a message id):
 *
 *     group-max COUNT                first, if at all: more members make a channel
 *     followed-max COUNT             likewise: channels that a user is told of
 *     quota BYTES                    likewise: what one user may send in a second
 *     limit KIND COUNT               likewise: conversation, member, created, invited, claimed,
 *                                    reported
 *     pushes                         likewise: devices are woken
 *     compares                       likewise: replicas are compared in the background
 *     hurries                        likewise: the loss of a node brings take-overs forward
 *     hint-window MS                 likewise: what a node misses is kept for it no longer
 *     fingerprints                   likewise: they are used from the first read
 *     history-cache BYTES            likewise: newest pages are cached
 *     hint-max BYTES                 … and no more of it
 *     cas N NAME [REVISION VALUE]    a register is read, or changed
 *     row N KEY VALUE                an application's row is put; VALUE -: removed
 *     rows N COUNT [KEY]             … and so many are read, from that key on
 *     row-if N KEY [WAS VALUE]       … one at SERIAL, or it is put if it was so (-: not there)
 *     as USER                        clients have this user's identity from now on
 *     group N epoch|claims|changes|welcomes CONVERSATION [clear]    that of its group is written
 *     device N USER DEVICE           it can be woken
 *     in 0|1                         clients are in this keyspace from now on (stage.h)
 *     contact N USER unset|allow|ask|block OTHER     OTHER -: strangers
 *     contacts N USER [COUNT [AFTER]]           typing N USER CONVERSATION
 *     report N USER CONVERSATION MESSAGE
 *     create N CONVERSATION MEMBER… [by USER]
 *     add N WHO CONVERSATION MEMBER…            WHO: a member, or - for an administrator
 *     remove N WHO CONVERSATION MEMBER…
 *     role N WHO CONVERSATION 1|2|3 MEMBER…
 *     retain N CONVERSATION SECONDS             its retention; 0: for ever
 *     set N CONVERSATION title TITLE|joining|admins-send
 *     send N SENDER CONVERSATION "TEXT" [LEVEL] [mentions USER] [lives SECONDS] [as M | again M]
 *     edit N ACTOR CONVERSATION M "TEXT" [LEVEL] [as M | again M]    the last M: the change's own
 *     delete N ACTOR CONVERSATION M [LEVEL] [as M | again M]
 *     hide N ACTOR CONVERSATION M [LEVEL] [as M | again M]           pin, unpin: the same
 *     react N ACTOR CONVERSATION M "TEXT" [LEVEL] [as M | again M]
 *     import N CONVERSATION SENDER "TEXT" [as M | again M]
 *     history N CONVERSATION [LEVEL] [reader USER] [pinned YES]     get N CONVERSATION
 *             … [living COUNT]           the oldest so many that are not deleted
 *             … [limit COUNT]
 *     inbox N USER [LEVEL] [limit COUNT] [after M CONVERSATION] [list unread|main|pinned|archived]
 *         [list requests] [previews]
 *     choose N USER CONVERSATION [muted|archived|pinned|marked|drafted|accepted|not-…]…
 *     mark N USER CONVERSATION M [LEVEL] [told]    told: the others
 *     deliver N USER CONVERSATION M [told]
 *     members N CONVERSATION [LEVEL]
 *     listen N USER                      its device, in a new session
 *     kill N    back N    restart N      gossip tells the others; a restart keeps what is durable
 *     cut N N   join N N                 one way, and nobody is told
 *     silent N COUNT   heard N           of what it says to its peers COUNT more arrive
 *     hold N    release N                what comes to the node waits
 *     full N    freed N                  its shell refuses its peers' requests
 *     fail-commits N
 *     reads N fail|work                  those from its disk
 *     stall N   resume N                 its disk commits nothing meanwhile
 *     hints N pause|resume|truncate      what it keeps for others
 *     repair N                           all of its rows are to be compared with the others' now
 *     clock-wrong N    clock-right N     what a comparison with the others' clocks says
 *     clocks +MS|-MS                     all wall clocks jump
 *     wait MS
 */
#ifndef COLUMBA_GOLDEN_SCENE_H
#define COLUMBA_GOLDEN_SCENE_H

#include <stdio.h>

/* Plays the script (its old results are passed over) and writes the scene with its results. 0, or
 * -1 for a command that is none, which is told on stderr. */
int scene_play(const char *name, const char *script, FILE *out);
/* A scene's file, to be freed; NULL: stderr says why. */
char *scene_read(const char *path);

#endif
