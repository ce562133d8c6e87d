# columba.wasm for the TypeScript package, and the checker of the MLS vectors as a WASI program.
set(exports open close call dispatch next bytes)
list(TRANSFORM exports PREPEND columba_bridge_)
list(APPEND exports malloc free http_finished)
list(TRANSFORM exports PREPEND -Wl,--export=)

# Zig puts the stack first, so that an overflow traps. Below 2 GiB, JavaScript sees every pointer as
# a positive number.
add_executable(columba.wasm)
target_link_libraries(columba.wasm PRIVATE columba_objects wasi-emulated-signal)
target_link_options(columba.wasm PRIVATE -mexec-model=reactor ${exports}
    -Wl,-z,stack-size=1048576 -Wl,--max-memory=2147483648)

file(GLOB checker ${ROOT}/tests/mls/vectors*.c)
add_executable(mls-vectors.wasm EXCLUDE_FROM_ALL ${checker})
target_link_libraries(mls-vectors.wasm PRIVATE columba_mls jansson wasi-emulated-signal)
