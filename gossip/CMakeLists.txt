columba_library(columba_gossip
    SOURCES address.c clocks.c gossip.c health.c judge.c members.c packet.c post.c probe.c round.c
        state.c
        suspect.c sync.c view.c
    LIBS columba_base)

set(GOSSIP_NETWORK ${CMAKE_SOURCE_DIR}/tests/unit/gossip/gossip_network.c)
columba_unit_test(gossip SOURCES ${GOSSIP_NETWORK} LIBS columba_gossip)
columba_unit_test(gossip_scale SOURCES ${GOSSIP_NETWORK} LIBS columba_gossip LABELS perf)
columba_unit_test(gossip_trust SOURCES ${GOSSIP_NETWORK} LIBS columba_gossip)
columba_unit_test(gossip_parts SOURCES ${GOSSIP_NETWORK} LIBS columba_gossip)
columba_unit_test(gossip_talk LIBS columba_gossip
    SOURCES ${GOSSIP_NETWORK} ${CMAKE_SOURCE_DIR}/tests/unit/gossip/test_gossip_talk_lives.c
        ${CMAKE_SOURCE_DIR}/tests/unit/gossip/test_gossip_talk_places.c)
columba_unit_test(gossip_clocks LIBS columba_gossip)
columba_unit_test(gossip_members LIBS columba_gossip)
columba_unit_test(gossip_state LIBS columba_gossip)
columba_unit_test(gossip_packet SOURCES ${GOSSIP_NETWORK} LIBS columba_gossip)

columba_fuzz_target(gossip LIBS columba_gossip)
