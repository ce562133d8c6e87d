# What `cmake --install` brings beside the libraries of client/: programs, manual pages, the unit of
# systemd, and the library of MLS with its header.
set(made ${CMAKE_CURRENT_BINARY_DIR})

# --- the library of MLS: one header, and the functions it declares
set(mls_headers client/mls/mls.h client/mls/buffer.h client/mls/error.h client/mls/error_table.h
    client/mls/limits.h client/mls/suite.h base/memory.h base/slice.h)
list(TRANSFORM mls_headers PREPEND ${PROJECT_SOURCE_DIR}/)
add_custom_command(OUTPUT columba_mls.h DEPENDS one-header mls-names.sed ${mls_headers}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    COMMAND packaging/one-header client/mls/mls.h > ${made}/columba_mls.h
    COMMAND sed -i -f packaging/mls-names.sed ${made}/columba_mls.h VERBATIM)
add_custom_command(OUTPUT columba_mls.map DEPENDS exports ${made}/columba_mls.h
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/exports columba_mls.h mls_ > columba_mls.map VERBATIM)
file(CONFIGURE OUTPUT mls_version.c CONTENT "extern int mls_nothing;\n" @ONLY)
add_custom_target(mls_exports DEPENDS columba_mls.h columba_mls.map)
# After columba_options, whose -fvisibility=hidden it takes back.
add_library(columba_visible INTERFACE)
target_compile_options(columba_visible INTERFACE -fvisibility=default)
target_link_libraries(columba_mls PRIVATE columba_visible)
add_library(libcolumba_mls SHARED ${made}/mls_version.c)
add_dependencies(libcolumba_mls mls_exports)
target_include_directories(libcolumba_mls INTERFACE ${made})
target_link_libraries(libcolumba_mls PRIVATE
    -Wl,--whole-archive columba_mls -Wl,--no-whole-archive)
target_link_options(libcolumba_mls PRIVATE -Wl,--version-script,${made}/columba_mls.map)
set_target_properties(libcolumba_mls PROPERTIES
    OUTPUT_NAME columba-mls VERSION ${PROJECT_VERSION} SOVERSION 1
    LINK_DEPENDS ${made}/columba_mls.map)
install(TARGETS libcolumba_mls
    LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT mls)
install(FILES ${made}/columba_mls.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT mls)
file(RELATIVE_PATH columba_prefix_from_pc /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
configure_file(columba-mls.pc.in columba-mls.pc @ONLY)
install(FILES ${made}/columba-mls.pc
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT mls)

if(COLUMBA_CLIENT_ONLY)
    return()
endif()

# --- programs, which find the library from where they lie
file(RELATIVE_PATH lib_from_bin /${CMAKE_INSTALL_BINDIR} /${CMAKE_INSTALL_LIBDIR})
set(programs columba_cli columbactl columba-gateway)
foreach(program columbad columba-bench)
    if(TARGET ${program})
        list(APPEND programs ${program})
    endif()
endforeach()
set_target_properties(${programs} PROPERTIES INSTALL_RPATH "$ORIGIN/${lib_from_bin}")
# To make room for that path, CMake pads a built program's RUNPATH with empty entries, which the
# loader takes for the current folder. With the usual layout, the installed path fits the build too.
if(lib_from_bin STREQUAL ../lib AND NOT CMAKE_SKIP_INSTALL_RPATH)
    set_target_properties(${programs} PROPERTIES BUILD_WITH_INSTALL_RPATH ON)
endif()
install(TARGETS ${programs} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT program)
install(PROGRAMS ${CMAKE_SOURCE_DIR}/cluster-scripts/columba-cluster
    DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT program)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/cluster-scripts/cluster-parts
    DESTINATION share/columba COMPONENT program)

# --- manual pages, out of the programs' own tables
set(pages)
set(emulator ${CMAKE_CROSSCOMPILING_EMULATOR})
function(manual page)
    cmake_parse_arguments(ARG "" "" "DEPENDS;COMMAND" ${ARGN})
    add_custom_command(OUTPUT ${page} DEPENDS ${ARG_DEPENDS} COMMAND ${ARG_COMMAND} > ${page} VERBATIM)
    set(pages ${pages} ${made}/${page} PARENT_SCOPE)
endfunction()
manual(columba.1 DEPENDS columba_cli COMMAND ${emulator} $<TARGET_FILE:columba_cli> --manual)
manual(columbactl.8 DEPENDS columbactl COMMAND ${emulator} $<TARGET_FILE:columbactl> --manual)
manual(columba-gateway.8 DEPENDS columba-gateway
    COMMAND ${emulator} $<TARGET_FILE:columba-gateway> --manual)
if(TARGET columba-bench)
    manual(columba-bench.1 DEPENDS columba-bench
        COMMAND ${emulator} $<TARGET_FILE:columba-bench> --manual)
endif()
set(man_page ${CMAKE_CURRENT_SOURCE_DIR}/man-page)
if(TARGET columba-convert)
    manual(columba-convert.8 DEPENDS columba-convert columba-convert.8.in man-page
        COMMAND ${man_page} ${CMAKE_CURRENT_SOURCE_DIR}/columba-convert.8.in ${PROJECT_VERSION}
                ${emulator} $<TARGET_FILE:columba-convert> --help)
endif()
set(cluster_script ${CMAKE_SOURCE_DIR}/cluster-scripts/columba-cluster)
set(cluster_help ${CMAKE_SOURCE_DIR}/cluster-scripts/cluster-parts/help.sh)
manual(columba-cluster.1
    DEPENDS columba-cluster.1.in man-page ${cluster_script} ${cluster_help}
    COMMAND ${man_page} ${CMAKE_CURRENT_SOURCE_DIR}/columba-cluster.1.in ${PROJECT_VERSION}
            ${cluster_script} --manual)
if(TARGET columbad)
    manual(columbad.8 DEPENDS columbad columbad.8.in man-page
        COMMAND ${man_page} ${CMAKE_CURRENT_SOURCE_DIR}/columbad.8.in ${PROJECT_VERSION}
                ${emulator} $<TARGET_FILE:columbad> --print-config)
    add_custom_command(OUTPUT columbad.yaml DEPENDS columbad
        COMMAND columbad --print-config > columbad.yaml VERBATIM)
    add_custom_target(example_configuration ALL DEPENDS columbad.yaml)
    install(FILES ${made}/columbad.yaml DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT program)
endif()
add_custom_target(manual_pages ALL DEPENDS ${pages})
foreach(page ${pages})
    string(REGEX REPLACE ".*\\." "" section ${page})
    install(FILES ${page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section} COMPONENT program)
endforeach()

# --- completion for bash and zsh, out of the same tables
function(completion name program)
    add_custom_command(OUTPUT ${name}.bash _${name} DEPENDS ${program} ${ARGN}
        COMMAND ${program} completion bash > ${name}.bash
        COMMAND ${program} completion zsh > _${name} VERBATIM)
    add_custom_target(completion_${name} ALL DEPENDS ${name}.bash _${name})
    install(FILES ${made}/${name}.bash RENAME ${name}
        DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions COMPONENT program)
    install(FILES ${made}/_${name} DESTINATION ${COLUMBA_ZSH_COMPLETION_DIR} COMPONENT program)
endfunction()
set(COLUMBA_ZSH_COMPLETION_DIR ${CMAKE_INSTALL_DATADIR}/zsh/site-functions CACHE STRING
    "Where zsh completions go; Debian packages use share/zsh/vendor-completions")
completion(columba columba_cli)
completion(columbactl columbactl)
completion(columba-gateway columba-gateway)
completion(columba-cluster ${cluster_script} ${cluster_help})
if(TARGET columba-bench)
    completion(columba-bench columba-bench)
endif()

# --- the unit, which names where the node was installed to
if(TARGET columbad)
    # Made where it is to lie: who installs may have another prefix at the same time as somebody
    # else, and no right to write to the build.
    install(CODE "
        set(BIN \"\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}\")
        set(unit \"\${CMAKE_INSTALL_PREFIX}/lib/systemd/system/columbad.service\")
        message(STATUS \"Installing: \$ENV{DESTDIR}\${unit}\")
        configure_file(${CMAKE_CURRENT_SOURCE_DIR}/columbad.service.in
            \"\$ENV{DESTDIR}\${unit}\" @ONLY)
        # columbad@NAME runs one of several nodes on a machine.
        set(template \"\${CMAKE_INSTALL_PREFIX}/lib/systemd/system/columbad@.service\")
        file(READ \"\$ENV{DESTDIR}\${unit}\" text)
        string(REPLACE columbad.yaml %i.yaml text \"\${text}\")
        file(WRITE \"\$ENV{DESTDIR}\${template}\" \"\${text}\")
        file(CHMOD \"\$ENV{DESTDIR}\${template}\" PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
        list(APPEND CMAKE_INSTALL_MANIFEST_FILES \"\${unit}\" \"\${template}\")" COMPONENT program)
    install(FILES columba.sysusers DESTINATION lib/sysusers.d RENAME columba.conf
        COMPONENT program)
endif()

# --- alerts, their runbook and the dashboard
install(FILES monitoring/prometheus.yml helm/columba/monitoring/alerts.yml
    helm/columba/monitoring/dashboard.json DESTINATION share/columba/monitoring COMPONENT program)
install(FILES ${PROJECT_SOURCE_DIR}/docs/how-to/runbook.md DESTINATION ${CMAKE_INSTALL_DOCDIR}
    COMPONENT program)

# --- manual pages of the library of MLS
include(${PROJECT_SOURCE_DIR}/packaging/cmake/library-manual.cmake)
columba_library_manual(mls_manual docs/reference/library/mls mls)

if(COLUMBA_TESTS AND COLUMBA_ROCKSDB AND NOT COLUMBA_SANITIZE)
    add_test(NAME installed
        COMMAND ${CMAKE_SOURCE_DIR}/tests/package/installed ${CMAKE_BINARY_DIR})
    add_test(NAME release COMMAND ${CMAKE_SOURCE_DIR}/tests/package/release ${CMAKE_BINARY_DIR})
    add_test(NAME alerts COMMAND ${CMAKE_SOURCE_DIR}/tests/package/alerts)
    set_tests_properties(alerts PROPERTIES SKIP_RETURN_CODE 77)
    add_test(NAME foreign_system COMMAND ${CMAKE_SOURCE_DIR}/tests/package/foreign_system)
    add_test(NAME toolchains COMMAND ${CMAKE_SOURCE_DIR}/tests/package/toolchains)
    add_test(NAME debs COMMAND ${CMAKE_SOURCE_DIR}/tests/package/debs)
    add_test(NAME client_only COMMAND ${CMAKE_SOURCE_DIR}/tests/package/client_only)
endif()
