find_program(PROTOC_C protoc-c REQUIRED)
pkg_check_modules(PROTOBUFC REQUIRED IMPORTED_TARGET libprotobuf-c)
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd)
pkg_check_modules(GNUTLS REQUIRED IMPORTED_TARGET gnutls)

set(schemas chat backend)
list(TRANSFORM schemas REPLACE ".+" "${PROJECT_BINARY_DIR}/include/columba/v1/\\0.pb-c.c"
    OUTPUT_VARIABLE generated)
list(TRANSFORM generated REPLACE "c$" h OUTPUT_VARIABLE generated_headers)
list(TRANSFORM schemas REPLACE ".+" "${PROJECT_SOURCE_DIR}/proto/columba/v1/\\0.proto")
add_custom_command(OUTPUT ${generated} ${generated_headers} DEPENDS ${schemas}
    COMMAND ${PROTOC_C} --c_out=${PROJECT_BINARY_DIR}/include -I ${PROJECT_SOURCE_DIR}/proto ${schemas}
    VERBATIM)
set_source_files_properties(${generated} PROPERTIES COMPILE_OPTIONS -w)

# What parses untrusted bytes is a library, so that it can be fuzzed.
columba_library(columba_gateway_input
    FOLDERS codec
    SOURCES http/form.c http/gzip.c login/jws.c login/login.c provider/jwks.c ${generated}
    LIBS columba_proto PkgConfig::PROTOBUFC PkgConfig::JANSSON PkgConfig::SODIUM PkgConfig::GNUTLS
         PkgConfig::ZLIB)
target_include_directories(columba_gateway_input
    PUBLIC ${PROJECT_SOURCE_DIR}/client/include ${PROJECT_BINARY_DIR}/include)
columba_fuzz_target(gateway_codec LIBS columba_gateway_input)
columba_fuzz_target(gateway_form LIBS columba_gateway_input)
columba_fuzz_target(gateway_login LIBS columba_gateway_input)
columba_library(columba_tunnel_input SOURCES ${PROJECT_SOURCE_DIR}/client/tunnel/websocket_frames.c
    LIBS columba_proto ${WSLAY_LIBRARY})
columba_fuzz_target(tunnel LIBS columba_tunnel_input)
columba_unit_test(tunnel_relay SOURCES tunnel/relay.c LIBS columba_tunnel_input PkgConfig::UV)
columba_unit_test(user_queue SOURCES methods/user_queue.c LIBS columba_base)
columba_unit_test(user_listings SOURCES backend/user_listings.c LIBS columba_base)
columba_unit_test(webhook_delivery
    SOURCES lease.c webhooks/backlog.c webhooks/dispatcher.c webhooks/feed.c webhooks/part.c
            webhooks/progress.c webhooks/webhooks.c
            ${PROJECT_SOURCE_DIR}/tests/unit/gateway/webhook_world.c
    LIBS columba_api columba_base PkgConfig::JANSSON -Wl,--wrap=clock_gettime)
columba_unit_test(webhook_members SOURCES webhooks/events.c LIBS columba_api columba_webhook)

columba_program(columba-gateway
    FOLDERS . backend files methods tunnel webhooks
    SOURCES http/http.c http/http_head.c http/tls.c login/admission.c login/keyring.c
            provider/discovery.c provider/download.c provider/provider.c
    LIBS columba_gateway_input columba_command_line PkgConfig::CURL PkgConfig::MICROHTTPD
         PkgConfig::UV columba_tunnel_input columba_outbound)

install(FILES ${schemas}
    DESTINATION ${CMAKE_INSTALL_DATADIR}/columba-gateway/proto/columba/v1 COMPONENT program)
# The unit names the prefix, which is known only at installation.
install(CODE "
    set(BIN \"\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}\")
    set(unit \"\${CMAKE_INSTALL_PREFIX}/lib/systemd/system/columba-gateway.service\")
    configure_file(\"${PROJECT_SOURCE_DIR}/packaging/columba-gateway.service.in\"
        \"\$ENV{DESTDIR}\${unit}\" @ONLY)
    list(APPEND CMAKE_INSTALL_MANIFEST_FILES \"\${unit}\")" COMPONENT program)

if(COLUMBA_TESTS AND COLUMBA_ROCKSDB)
    columba_program(issue-jwt SOURCES ${PROJECT_SOURCE_DIR}/tests/gateway/issue_jwt.c LIBS libcolumba)
    add_test(NAME cluster_gateway COMMAND ${PROJECT_SOURCE_DIR}/tests/gateway/run)
    add_test(NAME cluster_gateway_go COMMAND ${PROJECT_SOURCE_DIR}/tests/gateway/go/run)
    add_test(NAME cluster_gateway_s3 COMMAND ${PROJECT_SOURCE_DIR}/tests/gateway/s3)
    set_tests_properties(cluster_gateway_s3 PROPERTIES LABELS "cluster;once" SKIP_RETURN_CODE 77)
    add_test(NAME cluster_gateway_files COMMAND ${PROJECT_SOURCE_DIR}/tests/gateway/model)
    set_tests_properties(cluster_gateway_files PROPERTIES LABELS "cluster;once")
    add_test(NAME cluster_gateway_costs COMMAND ${PROJECT_SOURCE_DIR}/tests/gateway/costs)
    add_test(NAME cluster_gateway_connections COMMAND ${PROJECT_SOURCE_DIR}/tests/gateway/connections)
    set_tests_properties(cluster_gateway_connections cluster_gateway_costs PROPERTIES LABELS "cluster;once"
        ENVIRONMENT COLUMBA_BUILD_DIR=${PROJECT_BINARY_DIR})
    foreach(name outbound send_check webhooks)
        add_test(NAME cluster_${name} COMMAND ${PROJECT_SOURCE_DIR}/tests/hooks/run ${name})
        set_tests_properties(cluster_${name} PROPERTIES LABELS "cluster;once" COST 30
            FIXTURES_REQUIRED relay ENVIRONMENT COLUMBA_BUILD_DIR=${PROJECT_BINARY_DIR})
    endforeach()
    # More waiting devices than one connection to each node can carry.
    add_test(NAME cluster_gateway_listeners
        COMMAND ${PROJECT_SOURCE_DIR}/bench/gateway listen --listeners 2000)
    set_tests_properties(cluster_gateway_listeners PROPERTIES LABELS "cluster;heavy;slow")
    set_tests_properties(cluster_gateway PROPERTIES LABELS "cluster;once")
    set_tests_properties(cluster_gateway_go PROPERTIES LABELS "cluster;heavy")
    set_tests_properties(cluster_gateway cluster_gateway_go cluster_gateway_listeners cluster_gateway_s3
        PROPERTIES COST 30 ENVIRONMENT COLUMBA_BUILD_DIR=${PROJECT_BINARY_DIR})
endif()
