/* For the gateway: each field of each request, in JSON and binary, and a token. */
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "columba/v1/backend.pb-c.h"
#include "gateway/codec/codec.h"
#include "tests/fuzz/seed.h"

static const char *sample_of(const ProtobufCFieldDescriptor *field)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_STRING:
        return field->label == PROTOBUF_C_LABEL_REPEATED ? "[\"a\",\"\"]" : "\"h\\u00e9\\n\"";
    case PROTOBUF_C_TYPE_BYTES:
        return "\"AP8=\"";
    case PROTOBUF_C_TYPE_MESSAGE:
        if (field->descriptor == &columba__v1__attribute__descriptor) {
            return "[{\"name\":\"a\",\"value\":\"b\"},{}]";
        }
        if (field->descriptor == &columba__v1__row_change__descriptor) {
            return "[{\"row\":\"a\",\"columns\":[{\"name\":\"a\",\"text\":\"b\"}]},{}]";
        }
        return field->label == PROTOBUF_C_LABEL_REPEATED
                   ? "[{\"name\":\"a\",\"data\":\"AP8=\"},{}]"
                   : "{\"has\":[{\"text\":\"b\",\"rule\":3}]}";
    case PROTOBUF_C_TYPE_BOOL:
        return "true";
    case PROTOBUF_C_TYPE_INT64:
        return "\"-1.5e12\"";
    default:
        return "2";
    }
}

static void field_seed(uint8_t method, const ProtobufCMessageDescriptor *type,
                       const ProtobufCFieldDescriptor *field)
{
    char json[SEED_MAX_BYTES];
    snprintf(json, sizeof(json), "{\"%s\":%s}", field->name, sample_of(field));
    seed_of_kind("gateway_codec", method, slice_of_text(json));

    struct arena arena;
    struct status status;
    size_t size = 0;
    arena_init(&arena, memory_system(), SEED_MAX_BYTES);
    const ProtobufCMessage *message = codec_decode_json(type, slice_of_text(json), &arena, &status);
    COLUMBA_ASSERT(message != NULL);
    char *binary = codec_encode_binary(message, &size);
    seed_of_kind("gateway_codec", method | 0x80, slice_of(binary, size));
    free(binary);
    arena_clear(&arena);
}

static void service_seed(const ProtobufCServiceDescriptor *service, unsigned bit)
{
    for (unsigned method = 0; method < service->n_methods; method++) {
        const ProtobufCMessageDescriptor *type = service->methods[method].input;
        for (unsigned i = 0; i < type->n_fields; i++) {
            field_seed((uint8_t)(method | bit), type, &type->fields[i]);
        }
    }
}

void seeds_of_the_gateway(void)
{
    service_seed(&columba__v1__chat_service__descriptor, 0);
    service_seed(&columba__v1__backend_service__descriptor, 0x40);
    seed("gateway_login",
         slice_of_text("{\"keys\":[{\"kty\":\"RSA\",\"n\":\"AQAB\",\"e\":\"AQAB\"},"
                       "{\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":\"AQ\",\"y\":\"AQ\"},"
                       "{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"x\":\"AQ\",\"kid\":\"a\"}]}"));
    seed("gateway_form", slice_of_text("multipart/form-data; Boundary=\"a b\"; charset=UTF-8"));
    seed(
        "gateway_form",
        slice_of_text(
            "--bb\r\nContent-Disposition: form-data; name=caption\r\n\r\na\r\n--b bowl\r\n"
            "--bb\r\nContent-Disposition: form-data; name=\"f\"; filename=\"c:\\5\\\".png\"\r\n"
            "Content-Type: image/png\r\nContent-Transfer-Encoding: binary\r\n\r\nx\r\n--bb--\r\n"));
    static const char login[] = "\x82\x87\0\0\0\0\0\5\1j\0k\0\x89\x80mask";
    static const char reply[] = "\2\2\0\13\x80\13\1\0\0\0\1\0\1k\0t\0";
    seed("tunnel", slice_of(login, sizeof(login) - 1));
    seed("tunnel", slice_of(reply, sizeof(reply) - 1));
    seed("gateway_login",
         slice_of_text(
             "Bearer eyJhbGciOiJIUzI1NiJ9.e30.AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"));
    seed("gateway_login", slice_of_text("{\"sub\":\"ann\",\"did\":\"tv\",\"aud\":[\"columba\"],"
                                        "\"exp\":2000,\"nbf\":1,\"scope\":\"a columba:admin\"}"));
}
