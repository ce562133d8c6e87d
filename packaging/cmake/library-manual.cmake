# The section-3 manual pages are converted from the library reference. lowdown is optional, because
# the libraries work without them.
include_guard(GLOBAL)
find_program(COLUMBA_LOWDOWN lowdown)
if(NOT COLUMBA_LOWDOWN)
    message(STATUS "lowdown not found: building without the libraries' manual pages")
endif()

# Builds and installs the manual pages for the Markdown pages in `folder`.
function(columba_library_manual target folder component)
    if(NOT COLUMBA_LOWDOWN)
        return()
    endif()
    set(script ${PROJECT_SOURCE_DIR}/packaging/library-manual)
    file(GLOB pages CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${folder}/*.md)
    add_custom_command(OUTPUT ${target}.stamp DEPENDS ${script} ${pages}
        COMMAND ${script} ${COLUMBA_LOWDOWN} ${PROJECT_VERSION} ${PROJECT_SOURCE_DIR}/${folder} man3
        COMMAND ${CMAKE_COMMAND} -E touch ${target}.stamp VERBATIM)
    add_custom_target(${target} ALL DEPENDS ${target}.stamp)
    install(DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/man3
        DESTINATION ${CMAKE_INSTALL_MANDIR} COMPONENT ${component})
endfunction()
