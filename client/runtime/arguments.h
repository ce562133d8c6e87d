/*
 * Argument structs begin with their size, and may gain fields at their end. A program that leaves
 * `size` 0 was possibly compiled before they did, so 0 stands for the struct as it was first
 * released, for ever.
 */
#ifndef COLUMBA_CLIENT_RUNTIME_ARGUMENTS_H
#define COLUMBA_CLIENT_RUNTIME_ARGUMENTS_H

#include <stddef.h>

/* X(struct, its last field when it was first released). Lines are added, never changed. */
#define ARGUMENT_STRUCTS(X)                                                                        \
    X(columba_bucket, secret)                                                                      \
    X(columba_call, timeout_ms)                                                                    \
    X(columba_cas_change, value_bytes)                                                             \
    X(columba_contacts_read, limit)                                                                \
    X(columba_conversation_change, retention_s)                                                    \
    X(columba_conversation_new, by)                                                                \
    X(columba_erase_order, is_partial)                                                             \
    X(columba_file_deletion, bucket)                                                               \
    X(columba_file_reseal, new_passphrase)                                                         \
    X(columba_history_read, at_ms)                                                                 \
    X(columba_identity_wish, days)                                                                 \
    X(columba_inbox_choice, draft)                                                                 \
    X(columba_inbox_read, with_titles)                                                             \
    X(columba_login, ttl_s)                                                                        \
    X(columba_members_change, role)                                                                \
    X(columba_members_read, reader)                                                                \
    X(columba_message_column, change)                                                              \
    X(columba_message_delete, only_for_me)                                                         \
    X(columba_message_edit, envelope)                                                              \
    X(columba_message_pin, change)                                                                 \
    X(columba_message_react, change)                                                               \
    X(columba_message_send, to_user)                                                               \
    X(columba_profile_change, hides_presence)                                                      \
    X(columba_records_read, limit)                                                                 \
    X(columba_report_new, text)                                                                    \
    X(columba_reports_read, limit)                                                                 \
    X(columba_row_changes, stamp)                                                                  \
    X(columba_row_condition, lacks_count)                                                          \
    X(columba_row_range, column_count)                                                             \
    X(columba_row_read, is_serial)                                                                 \
    X(columba_row_write, stamp)                                                                    \
    X(columba_secure_download, endpoint)                                                           \
    X(columba_secure_new, passphrase)                                                              \
    X(columba_secure_upload, endpoint)                                                             \
    X(columba_session_new, cursor_bytes)                                                           \
    X(columba_store_new, leaves_plain)                                                             \
    X(columba_sweep, message)                                                                      \
    X(columba_token_wish, days)                                                                    \
    X(columba_upload_new, url)

#define ARGUMENTS_FIRST_CASE(tag, last)                                                            \
    , struct tag * : offsetof(struct tag, last) + sizeof(__typeof__(((struct tag *)NULL)->last))
/* What size 0 stands for, by the type of `out`. A struct that is not in the table does not compile.
 */
#define ARGUMENTS_FIRST_BYTES(out) _Generic((out)ARGUMENT_STRUCTS(ARGUMENTS_FIRST_CASE))

/* Copies the arguments of a program of any version into the library's own struct of `size` bytes;
 * fields that the program lacks are zero. NULL, or why the arguments are rejected. */
const char *arguments_copy(const void *given, void *out, size_t size, size_t first_bytes);
#define arguments_take(given, out, size)                                                           \
    arguments_copy(given, out, size, ARGUMENTS_FIRST_BYTES(out))

#endif
