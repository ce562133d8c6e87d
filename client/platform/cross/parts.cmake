# The library's folders and definitions for SYSTEM, in the checkout at ROOT. The system "phones" is
# that of packaging/phones/bundle.
file(STRINGS ${ROOT}/client/include/columba.h release
    REGEX "^#define COLUMBA_VERSION_(MAJOR|MINOR|PATCH) ")
list(TRANSFORM release REPLACE ".* " "")
list(JOIN release . release)
set(library_definitions
    _GNU_SOURCE _FILE_OFFSET_BITS=64 COLUMBA_VERSION="${release}")

set(native ../base/http ../base/s3 tunnel platform/native platform/threaded)
set(gateway_only files/wasm platform/gateway_only)
set(host_wasm ${gateway_only} platform/wasm)
set(host_windows ${native} platform/windows)
set(host_macos ${native} platform/posix platform/apple)
set(host_phones ${gateway_only} platform/hosted platform/unicode platform/posix platform/apple
    platform/linux)
set(client_folders core runtime calls calls/login calls/references calls/tables database files ${host_${SYSTEM}} bridge
    secure secure/attachments secure/device_lists secure/groups secure/messages secure/recovery
    secure/reports secure/resend
    store store/archive store/chat store/lists store/queue store/resend app)
list(TRANSFORM client_folders PREPEND client/)
set(mls_folders base base/clocks
    client/mls client/mls/crypto client/mls/group client/mls/tree client/mls/wire)
set(protocol_folders trust trust/noise proto proto/jwt proto/tables ring)

# columba_files(OUT FOLDER…): the library's C files in these folders.
function(columba_files out)
    list(TRANSFORM ARGN REPLACE ".+" "${ROOT}/\\0/*.c")
    file(GLOB files ${ARGN})
    # These serve only the programs, and need further libraries.
    list(FILTER files EXCLUDE REGEX "/(base/repeated_options|proto/health|proto/metrics)\\.c$")
    if(platform/gateway_only IN_LIST host_${SYSTEM})
        list(FILTER files EXCLUDE REGEX "/client/(files/bucket|platform/(posix/tcp|linux/resolver))\\.c$")
    endif()
    if(SYSTEM STREQUAL phones)
        # Only nodes change the ring, and choosing tokens needs a 64-bit processor.
        set(unused absence allocation_cluster allocation_join bootstrap document factors join keyspaces
            predecessor ring_change ring_difference steps upgrade)
        list(TRANSFORM unused REPLACE ".+" "${ROOT}/ring/\\0.c")
        list(REMOVE_ITEM files ${unused})
    endif()
    # Zig lists its libc before all objects, so the linker would take from there any file call that
    # the host's objects have not defined yet.
    set(host ${files})
    list(FILTER host INCLUDE REGEX "/client/platform/")
    list(PREPEND files ${host})
    list(REMOVE_DUPLICATES files)
    set(${out} ${files} PARENT_SCOPE)
endfunction()
