# Applications of a cluster under faults, and the checker of what they saw; the cluster, its network
# and the nemesis are in tests/cluster/chaos.
columba_library(columba_chaos_verdict
    SOURCES crowd.c ledger.c record.c verdict.c verdict_device.c verdict_inbox.c verdict_page.c
            verdict_value.c watermark.c
    LIBS columba_sim_parts libcolumba PkgConfig::JANSSON)
columba_program(columba-chaos
    SOURCES app.c app_ask.c app_listen.c app_value.c collect.c crew.c main.c work.c
    LIBS columba_chaos_verdict columba_sim_parts)
columba_unit_test(chaos_verdict LIBS columba_chaos_verdict)

add_library(columba_chaos_preload MODULE preload.c)
target_link_libraries(columba_chaos_preload PRIVATE columba_options ${CMAKE_DL_LIBS})
