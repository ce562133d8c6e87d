/* The schema (the .proto files), which others read messages with, says what the codec does:
 * protobuf-c, with code made from the schema, is the witness. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "admin.pb-c.h"
#include "client.pb-c.h"
#include "tests/unit/support/message_samples.h"
#include "proto/codec.h"
#include "proto/fields.h"
#include "replica.pb-c.h"
#include "session.pb-c.h"
#include "sync.pb-c.h"

/* Of one line of a table, as the schema should have it. */
struct expected {
    const char *name;
    ProtobufCType type;
    ProtobufCLabel label;
};

#define SINGLE(name, type)                                                                         \
    {                                                                                              \
#name, PROTOBUF_C_TYPE_##type, PROTOBUF_C_LABEL_OPTIONAL                                   \
    }
#define REPEATED(name, type)                                                                       \
    {                                                                                              \
#name, PROTOBUF_C_TYPE_##type, PROTOBUF_C_LABEL_REPEATED                                   \
    }
#define EXPECT_ID(name) SINGLE(name, BYTES)
#define EXPECT_NAMED(name) SINGLE(name, BYTES)
#define EXPECT_BYTES(name) SINGLE(name, BYTES)
#define EXPECT_U32(name) SINGLE(name, UINT32)
#define EXPECT_U64(name) SINGLE(name, UINT64)
#define EXPECT_BOOL(name) SINGLE(name, BOOL)
#define EXPECT_BOOL_AS(name, as) SINGLE(as, BOOL)
#define EXPECT_ERROR(name) SINGLE(name, UINT32)
#define EXPECT_FIXED64S(name, count, max) REPEATED(name, FIXED64)
#define EXPECT_IDS(name, count, max, element) SINGLE(name, BYTES)
#define EXPECT_TEXTS(name, count, max) REPEATED(name, BYTES)
#define EXPECT_ROWS(name, count, max, row, Row) REPEATED(name, MESSAGE)
#define EXPECT(kind, ...) EXPECT_##kind(__VA_ARGS__),

static void compare(const ProtobufCMessageDescriptor *schema, const struct expected *fields,
                    unsigned count)
{
    assert_int_equal(schema->n_fields, count);
    for (unsigned i = 0; i < count; i++) {
        const ProtobufCFieldDescriptor *field = &schema->fields[i];
        assert_string_equal(field->name, fields[i].name);
        assert_int_equal(field->id, i + 1);
        assert_int_equal(field->type, fields[i].type);
        assert_int_equal(field->label, fields[i].label);
    }
}

static void each_field_has_its_number_name_and_type(void **state)
{
    (void)state;
#define COMPARE(Type, TABLE, member)                                                               \
    {                                                                                              \
        const struct expected fields[] = {TABLE##_FIELDS(EXPECT)};                                 \
        compare(&columba__##member##__descriptor, fields, sizeof fields / sizeof fields[0]);       \
    }
#define X(NAME, number, member, Type) COMPARE(Type, NAME, member)
    MESSAGE_TYPES(X)
#undef X
    CODEC_ROWS(COMPARE)
}

static const ProtobufCMessageDescriptor *schema_of(enum message_type type)
{
    switch (type) {
#define X(NAME, number, member, Type)                                                              \
    case MESSAGE_##NAME:                                                                           \
        return &columba__##member##__descriptor;
        MESSAGE_TYPES(X)
#undef X
    }
    return NULL;
}

/* A field that no sample has is in no golden bytes. */
static void assert_complete(const ProtobufCMessage *form)
{
    for (unsigned i = 0; i < form->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &form->descriptor->fields[i];
        const void *count = (const char *)form + field->quantifier_offset;
        const bool is_there = field->label == PROTOBUF_C_LABEL_REPEATED
                                  ? *(const size_t *)count > 0
                                  : *(const protobuf_c_boolean *)count != 0;
        if (!is_there) {
            fail_msg("the sample of %s lacks %s", form->descriptor->name, field->name);
        }
    }
}

static void protobuf_reads_and_writes_the_same_bytes(void **state)
{
    (void)state;
    for (size_t i = 0; i < SAMPLE_COUNT; i++) {
        struct codec_encoding encoding;
        assert_int_equal(codec_prepare(&sample_messages[i], &encoding), COLUMBA_OK);
        uint8_t *frame = malloc(FRAME_HEADER_BYTES + encoding.payload_bytes);
        uint8_t *again = malloc(encoding.payload_bytes + 1);
        assert_true(frame != NULL && again != NULL);
        codec_encode(&encoding, 1, 1, frame);
        ProtobufCMessage *form =
            protobuf_c_message_unpack(schema_of(sample_messages[i].type), NULL,
                                      encoding.payload_bytes, frame + FRAME_HEADER_BYTES);
        assert_non_null(form);
        assert_int_equal(form->n_unknown_fields, 0);
        assert_complete(form);
        assert_int_equal(protobuf_c_message_get_packed_size(form), encoding.payload_bytes);
        protobuf_c_message_pack(form, again);
        assert_memory_equal(again, frame + FRAME_HEADER_BYTES, encoding.payload_bytes);
        protobuf_c_message_free_unpacked(form, NULL);
        free(again);
        free(frame);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_field_has_its_number_name_and_type),
        cmocka_unit_test(protobuf_reads_and_writes_the_same_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
