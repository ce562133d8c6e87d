columba_library(columba_proto
    SOURCES act.c change.c codec.c content.c delegation.c encryption.c file_rows.c frame.c happening.c keyspace.c message.c pair.c record.c report.c request.c shape.c sharing.c tally.c tunnel.c wide.c
        jwt/backend_jwt.c tables/table_name.c tables/wide_batch.c
    LIBS columba_base PkgConfig::SODIUM PkgConfig::XXHASH)

columba_unit_test(act LIBS columba_proto)
columba_unit_test(change LIBS columba_proto)
columba_unit_test(codec LIBS columba_proto)
columba_unit_test(keyspace LIBS columba_proto)
columba_unit_test(frame LIBS columba_proto)
columba_unit_test(content LIBS columba_proto)
columba_unit_test(sharing LIBS columba_proto)
columba_unit_test(wide LIBS columba_proto)

columba_fuzz_target(frame LIBS columba_proto)
columba_fuzz_target(message LIBS columba_proto)
columba_fuzz_target(change LIBS columba_proto)
columba_fuzz_target(content LIBS columba_proto)
columba_fuzz_target(sharing LIBS columba_proto)

# The schema is for others; protobuf's own code, made from it, is the witness of a test.
if(COLUMBA_TESTS)
    set(generated ${CMAKE_CURRENT_BINARY_DIR}/schema)
    find_program(PROTOC_C protoc-c REQUIRED)
    pkg_check_modules(PROTOBUFC REQUIRED IMPORTED_TARGET libprotobuf-c)
    set(wings session client admin replica sync)
    set(made)
    foreach(wing IN LISTS wings)
        set(outputs ${generated}/${wing}.pb-c.c ${generated}/${wing}.pb-c.h)
        add_custom_command(
            OUTPUT ${outputs}
            COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
            COMMAND ${PROTOC_C} --c_out=${generated} -I ${CMAKE_CURRENT_SOURCE_DIR} ${wing}.proto
            DEPENDS ${wing}.proto client.proto # whose rows sync.proto has
            VERBATIM)
        list(APPEND made ${outputs})
        # Generated code is not held to our warnings.
        set_source_files_properties(${generated}/${wing}.pb-c.c PROPERTIES COMPILE_OPTIONS -w)
    endforeach()
    columba_unit_test(schema SOURCES ${made} LIBS columba_proto PkgConfig::PROTOBUFC)
    target_include_directories(test_schema PRIVATE ${generated})
endif()

if(NOT COLUMBA_CLIENT_ONLY)
    columba_library(columba_webhook FOLDERS webhook
        LIBS columba_proto PkgConfig::CURL PkgConfig::JANSSON)
    columba_library(columba_metrics SOURCES health.c metrics.c LIBS PkgConfig::JANSSON)
    columba_unit_test(health_rules LIBS columba_metrics)
    if(COLUMBA_TESTS)
        target_compile_definitions(test_health_rules PRIVATE
            ALERTS_FILE="${CMAKE_SOURCE_DIR}/packaging/monitoring/alerts.yml")
    endif()
endif()
