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

# The linker pads every index to five bytes. Binaryen writes the module again without the padding and
# optimises it for size, which makes the download about 4% smaller. A second pass finds what the first
# has uncovered. The module works the same without this step.
find_program(WASM_OPT wasm-opt)
if(WASM_OPT)
    set(features simd bulk-memory sign-ext nontrapping-float-to-int mutable-globals multivalue)
    list(TRANSFORM features PREPEND --enable-)
    add_custom_command(TARGET columba.wasm POST_BUILD
        COMMAND ${WASM_OPT} ${features} -Oz -Oz
            $<TARGET_FILE:columba.wasm> -o $<TARGET_FILE:columba.wasm>)
endif()

file(GLOB checker ${ROOT}/tests/mls/vectors*.c)
add_executable(mls-vectors.wasm EXCLUDE_FROM_ALL ${checker})
target_link_libraries(mls-vectors.wasm PRIVATE columba_mls jansson wasi-emulated-signal)
