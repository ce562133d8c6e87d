# What the programs print, command by command, with real nodes: label transcript. Some thousand
# programs start, which takes long with sanitizers: so they are among the heavy ones.
file(GLOB transcripts CONFIGURE_DEPENDS *.t)
foreach(transcript ${transcripts})
    get_filename_component(name ${transcript} NAME_WE)
    add_test(NAME transcript_${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${transcript})
    set_tests_properties(transcript_${name} PROPERTIES LABELS "transcript;heavy"
        ENVIRONMENT COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR})
endforeach()
