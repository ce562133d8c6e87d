/*
 * Comes before the sources of columba-mls-vectors, which then checks a library that goes wrong: in
 * case k of a run at the k-th of these places. In case 0 nothing does, and the places are printed.
 */
#ifndef COLUMBA_TESTS_MLS_FAULTY_H
#define COLUMBA_TESTS_MLS_FAULTY_H

#include <dirent.h>

#include "client/mls/wire/frame.h"
#include "client/mls/crypto/hpke.h"
#include "client/mls/crypto/label.h"
#include "client/mls/mls.h"
#include "client/mls/crypto/schedule.h"
#include "client/mls/tree/secret_tree.h"
#include "client/mls/tree/tree.h"
#include "client/mls/group/treekem.h"
#include "client/mls/wire/welcome.h"

void fault_next_case(void);
bool fault_comes(const char *call);
/* These have the result of the call, and give it back or a failure. */
enum mls_error fault_error(const char *call, enum mls_error result);
bool fault_false(const char *call, bool result);
/* These give it back, and may change the last byte of what it has made. */
int fault_bytes(const char *call, int result, uint8_t *bytes, size_t size);
int fault_buffer(const char *call, int result, struct mls_buffer *buffer);

#define arena_init(...) (fault_next_case(), arena_init(__VA_ARGS__))

/* No folder opens. */
#define opendir(path) NULL

/* It fails, and makes nothing. */
#define UNDONE(call, ...) (fault_comes(#call) ? MLS_ERR_LIMIT : call(__VA_ARGS__))
#define mls_group_load(...) UNDONE(mls_group_load, __VA_ARGS__)
#define mls_secret_tree_create(...) UNDONE(mls_secret_tree_create, __VA_ARGS__)
#define mls_tree_clone(...) UNDONE(mls_tree_clone, __VA_ARGS__)
#define mls_tree_decode(...) UNDONE(mls_tree_decode, __VA_ARGS__)
#define mls_secret_tree_find(tree, leaf, kind, generation, out)                                    \
    (*(out) = (struct mls_secret_step){0},                                                         \
     UNDONE(mls_secret_tree_find, tree, leaf, kind, generation, out))

/* It does all its work, and says that it has failed. */
#define DENIED(call, ...) fault_error(#call, call(__VA_ARGS__))
#define mls_frame_sign(...) DENIED(mls_frame_sign, __VA_ARGS__)
#define mls_frame_verify(...) DENIED(mls_frame_verify, __VA_ARGS__)
#define mls_group_info_verify(...) DENIED(mls_group_info_verify, __VA_ARGS__)
#define mls_group_join(...) DENIED(mls_group_join, __VA_ARGS__)
#define mls_group_merge(...) DENIED(mls_group_merge, __VA_ARGS__)
#define mls_identity_load(...) DENIED(mls_identity_load, __VA_ARGS__)
#define mls_key_package_check(...) DENIED(mls_key_package_check, __VA_ARGS__)
#define mls_key_package_from_keys(...) DENIED(mls_key_package_from_keys, __VA_ARGS__)
#define mls_leaf_node_sign(...) DENIED(mls_leaf_node_sign, __VA_ARGS__)
#define mls_leaf_node_verify(...) DENIED(mls_leaf_node_verify, __VA_ARGS__)
#define mls_path_merge(...) DENIED(mls_path_merge, __VA_ARGS__)
#define mls_path_seal(...) DENIED(mls_path_seal, __VA_ARGS__)
#define mls_private_message_open(...) DENIED(mls_private_message_open, __VA_ARGS__)
#define mls_private_message_seal(...) DENIED(mls_private_message_seal, __VA_ARGS__)
#define mls_read_authenticated(...) DENIED(mls_read_authenticated, __VA_ARGS__)
#define mls_read_commit(...) DENIED(mls_read_commit, __VA_ARGS__)
#define mls_read_group_secrets(...) DENIED(mls_read_group_secrets, __VA_ARGS__)
#define mls_read_message_head(...) DENIED(mls_read_message_head, __VA_ARGS__)
#define mls_read_private_message(...) DENIED(mls_read_private_message, __VA_ARGS__)
#define mls_read_proposal(...) DENIED(mls_read_proposal, __VA_ARGS__)
#define mls_read_public_message(...) DENIED(mls_read_public_message, __VA_ARGS__)
#define mls_read_update_path(...) DENIED(mls_read_update_path, __VA_ARGS__)
#define mls_tree_add(...) DENIED(mls_tree_add, __VA_ARGS__)
#define mls_tree_check_parents(...) DENIED(mls_tree_check_parents, __VA_ARGS__)
#define mls_tree_fill(...) DENIED(mls_tree_fill, __VA_ARGS__)
#define mls_verify_with_label(...) DENIED(mls_verify_with_label, __VA_ARGS__)
#define UNTRUE(call, ...) fault_false(#call, call(__VA_ARGS__))
#define mls_encrypt_to(...) UNTRUE(mls_encrypt_to, __VA_ARGS__)
#define mls_hpke_receive(...) UNTRUE(mls_hpke_receive, __VA_ARGS__)
#define mls_hpke_send(...) UNTRUE(mls_hpke_send, __VA_ARGS__)
#define mls_tree_resolution(...) UNTRUE(mls_tree_resolution, __VA_ARGS__)
#define reader_is_done(reader) UNTRUE(reader_is_done, reader)

/* What it makes is wrong. */
#define MISWRITTEN(call, out, ...) fault_buffer(#call, (call(out, __VA_ARGS__), 0), out)
#define mls_write_commit(...) MISWRITTEN(mls_write_commit, __VA_ARGS__)
#define mls_write_group_info(...) MISWRITTEN(mls_write_group_info, __VA_ARGS__)
#define mls_write_group_secrets(...) MISWRITTEN(mls_write_group_secrets, __VA_ARGS__)
#define mls_write_key_package(...) MISWRITTEN(mls_write_key_package, __VA_ARGS__)
#define mls_write_private_message(...) MISWRITTEN(mls_write_private_message, __VA_ARGS__)
#define mls_write_proposal(...) MISWRITTEN(mls_write_proposal, __VA_ARGS__)
#define mls_write_welcome(...) MISWRITTEN(mls_write_welcome, __VA_ARGS__)
#define mls_tree_encode(tree, out)                                                                 \
    fault_buffer("mls_tree_encode", (mls_tree_encode(tree, out), 0), out)
#define mls_length_put(out, size)                                                                  \
    (size_t) fault_bytes("mls_length_put", (int)mls_length_put(out, size), out, 1)
#define mls_confirmation_tag(suite, key, hash, out)                                                \
    fault_bytes("mls_confirmation_tag", (mls_confirmation_tag(suite, key, hash, out), 0), out, 32)

/* Either. */
#define mls_private_message_open_sender(suite, memory, secret, view, out)                          \
    fault_bytes("sender",                                                                          \
                (int)DENIED(mls_private_message_open_sender, suite, memory, secret, view, out),    \
                (uint8_t *)&(out)->leaf, 2)
#define mls_group_save(group, out)                                                                 \
    (fault_comes("mls_group_save")                                                                 \
         ? MLS_ERR_LIMIT                                                                           \
         : (enum mls_error)fault_buffer("saved", (int)mls_group_save(group, out), out))
#define mls_sign_with_label(suite, memory, key, label, parts, count, out)                          \
    fault_bytes("signed",                                                                          \
                (int)DENIED(mls_sign_with_label, suite, memory, key, label, parts, count, out),    \
                out, 64)
#define mls_decrypt_with_label(suite, key, label, context, output, sealed, out)                    \
    fault_bytes("opened",                                                                          \
                UNTRUE(mls_decrypt_with_label, suite, key, label, context, output, sealed, out),   \
                out, (sealed).size - 16)
#define mls_hpke_open(hpke, aad, sealed, out)                                                      \
    fault_bytes("opened", UNTRUE(mls_hpke_open, hpke, aad, sealed, out), out, (sealed).size - 16)
#define mls_path_open(tree, path, added, update, own, keys, context, out, first)                   \
    fault_bytes(                                                                                   \
        "opened",                                                                                  \
        (int)DENIED(mls_path_open, tree, path, added, update, own, keys, context, out, first),     \
        (out)->commit_secret, 32)

#endif
