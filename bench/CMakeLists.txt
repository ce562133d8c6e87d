columba_library(columba_bench_mls SOURCES mls.c mls_cost.c mls_store.c LIBS columba_mls)
columba_unit_test(bench_mls LIBS columba_bench_mls)
columba_program(columba-bench-device SOURCES device.c LIBS libcolumba)
# The hosted WebSocket takes the place of the library's own.
columba_program(columba-bench-bridge SOURCES bridge.c ../client/platform/hosted/websocket.c
    LIBS columba_bridge)

if(COLUMBA_ROCKSDB)
    columba_library(columba_bench_floor SOURCES floor.c LIBS columba_store_rocksdb)
    columba_unit_test(bench_floor LIBS columba_bench_floor)
    columba_program(columba-bench
        SOURCES backlog.c bare.c bench.c channel.c chat.c counter.c fleet.c idle.c ledger.c load.c
                node_cpu.c push.c reconnect.c report.c rows.c secure.c stalled.c workload.c
        LIBS columba_tool columba_proto columba_trust columba_bench_floor columba_bench_mls m)
endif()
