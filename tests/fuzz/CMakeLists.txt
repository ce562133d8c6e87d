# The inputs that the fuzz targets begin with; the targets stand beside the code they feed.
columba_program(columba-fuzz-seeds
    SOURCES seed.c seeds.c seeds_client.c seeds_core.c seeds_device.c seeds_main.c seeds_mls.c
        seeds_gateway.c
    LIBS columba_client columba_mls columba_ring columba_gossip columba_proto columba_store
        columba_gateway_input columba_trust columba_base)
add_dependencies(fuzz_targets columba-fuzz-seeds)
