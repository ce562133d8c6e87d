columba_library(columba_client_core
    SOURCES answer.c chance.c client.c connection.c heartbeat.c hedge.c lane.c latency.c link.c
        node.c nodes_clock.c overflow.c request.c routing.c seal.c seen.c
    LIBS columba_proto columba_ring columba_base PkgConfig::SODIUM)

columba_unit_test(seal LIBS columba_client_core PkgConfig::SODIUM)
columba_unit_test(client_answer LIBS columba_client_core)
columba_unit_test(client_balancer LIBS columba_client_core)
columba_unit_test(client_clock LIBS columba_client_core)
columba_unit_test(client_connection LIBS columba_client_core)
columba_unit_test(client_forgotten LIBS columba_client_core)
columba_unit_test(client_hedge LIBS columba_client_core)
columba_unit_test(client_order LIBS columba_client_core)
columba_unit_test(client_polls LIBS columba_client_core)
columba_unit_test(client_request LIBS columba_client_core)
columba_unit_test(client_routing LIBS columba_client_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/client/core/test_client_nodes.c)
