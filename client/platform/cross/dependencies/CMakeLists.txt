# The dependencies as static libraries. Their own configure scripts would take longer than
# compiling them, and most do not know WebAssembly.
cmake_minimum_required(VERSION 4.4)
project(columba_dependencies C)

add_compile_options(-w -fvisibility=hidden -ffunction-sections -fdata-sections)
include(definitions.cmake)
set(made ${PROJECT_BINARY_DIR}/include)

# dependency(NAME FOLDER FILES pattern… [INCLUDES …] [DEFINES …]), with paths relative to FOLDER.
function(dependency name folder)
    cmake_parse_arguments(ARG "" "" "FILES;INCLUDES;DEFINES" ${ARGN})
    list(TRANSFORM ARG_FILES PREPEND ${SOURCES}/${folder}/)
    list(TRANSFORM ARG_INCLUDES PREPEND ${SOURCES}/${folder}/)
    file(GLOB_RECURSE files ${ARG_FILES})
    add_library(${name} STATIC ${files})
    target_include_directories(${name} PUBLIC ${made} ${ARG_INCLUDES})
    target_compile_definitions(${name} PRIVATE ${ARG_DEFINES})
    set(libraries ${libraries} ${name} PARENT_SCOPE)
endfunction()

# ---- SQLite ----

configure_file(${SOURCES}/sqlite3/sqlite3.h ${made}/sqlite3.h COPYONLY)
dependency(sqlite sqlite3 FILES sqlite3.c DEFINES ${sqlite_${SYSTEM}} ${sqlite_all})
target_compile_options(sqlite PRIVATE -Os)

# ---- libsodium ----

configure_file(${SOURCES}/libsodium/builds/msvc/version.h ${made}/sodium/version.h COPYONLY)
configure_file(${SOURCES}/libsodium/src/libsodium/include/sodium/export.h ${made}/sodium COPYONLY)
dependency(sodium libsodium/src/libsodium FILES *.c INCLUDES include
    DEFINES ${sodium_${SYSTEM}} ${sodium_all})
target_include_directories(sodium PRIVATE
    ${SOURCES}/libsodium/src/libsodium/include/sodium ${made}/sodium)
target_compile_definitions(sodium PUBLIC SODIUM_STATIC)
target_compile_options(sodium PRIVATE -O3 -fno-strict-aliasing -fno-strict-overflow)

# ---- the smaller ones ----

include(unistring.cmake)

configure_file(${SOURCES}/xxhash/xxhash.h ${made}/xxhash.h COPYONLY)
dependency(xxhash xxhash FILES xxhash.c)

if(SYSTEM STREQUAL wasm)
    # For the checker of the MLS vectors.
    configure_file(${SOURCES}/jansson/android/jansson_config.h ${made} COPYONLY)
    file(CONFIGURE OUTPUT ${made}/jansson_private_config.h CONTENT "")
    dependency(jansson jansson FILES src/*.c INCLUDES src DEFINES HAVE_STDINT_H HAVE_UNISTD_H)
else()
    set(wslay_windows HAVE_WINSOCK2_H)
    set(wslay_macos HAVE_ARPA_INET_H)
    configure_file(${SOURCES}/wslay/lib/includes/wslay/wslayver.h.in ${made}/wslay/wslayver.h)
    dependency(wslay wslay/lib FILES *.c INCLUDES includes DEFINES ${wslay_${SYSTEM}})

    # MD5, for S3. Its config.h has only what the other digests need.
    file(CONFIGURE OUTPUT libmd/config.h CONTENT "")
    configure_file(${SOURCES}/libmd/include/md5.h ${made}/md5.h COPYONLY)
    dependency(md libmd/src FILES md5.c)
    target_include_directories(md PRIVATE ${PROJECT_BINARY_DIR}/libmd)

    # macOS has a libcurl of its own, and needs only the headers.
    file(COPY ${SOURCES}/curl/include/curl DESTINATION ${made})
endif()

if(SYSTEM STREQUAL windows)
    # Schannel brings Windows' own TLS and trusted certificates.
    dependency(curl curl/lib FILES *.c
        DEFINES BUILDING_LIBCURL HTTP_ONLY USE_SCHANNEL USE_WINDOWS_SSPI USE_IPV6 UNICODE _UNICODE
            CURL_DISABLE_ALTSVC CURL_DISABLE_COOKIES CURL_DISABLE_DOH CURL_DISABLE_HSTS
            CURL_DISABLE_NETRC)
    # Most of the time goes into reading Windows' headers. So files that would compile to nothing
    # are left out, and so are the declarations of vector instructions.
    set(unused altsvc amigaos asyn-ares bearssl c-hyper cookie curl_gssapi curl_msh3 curl_ngtcp2
        curl_ntlm_wb curl_path curl_quiche curl_rtmp curl_sasl dict doh file fileinfo ftp
        ftplistparser gopher gsasl gskit gtls h2h3 hsts imap krb5 krb5_gssapi ldap libssh libssh2
        mbedtls mbedtls_threadlock mqtt netrc nss openldap openssl pingpong pop3 psl rtsp rustls
        sectransp smb smtp socks_gssapi spnego_gssapi telnet tftp wolfssh wolfssl)
    list(JOIN unused | unused)
    get_target_property(files curl SOURCES)
    list(FILTER files EXCLUDE REGEX "/(${unused})\\.c$")
    set_property(TARGET curl PROPERTY SOURCES ${files})
    target_compile_definitions(curl PRIVATE __X86INTRIN_H NOGDI)
    target_include_directories(curl PRIVATE ${SOURCES}/curl/lib)
    target_compile_definitions(curl PUBLIC CURL_STATICLIB)
    target_compile_options(curl PRIVATE -Os)
endif()

export(TARGETS ${libraries} FILE dependencies.cmake)
