# columba_compiler_check(LANGUAGE): stops at a compiler that is too old, before it meets the C23 that
# it lacks. cluster-scripts/require has the same versions.
function(columba_compiler_check language)
    set(id ${CMAKE_${language}_COMPILER_ID})
    set(version ${CMAKE_${language}_COMPILER_VERSION})
    if(NOT (id STREQUAL GNU AND version VERSION_GREATER_EQUAL 16) AND
       NOT (id STREQUAL Clang AND version VERSION_GREATER_EQUAL 22))
        # The leading space keeps CMake from wrapping the line.
        message(FATAL_ERROR " Columba needs GCC 16 or Clang 22, but ${CMAKE_${language}_COMPILER} "
            "is ${id} ${version}: put a newer one first on PATH, and run cmake with --fresh")
    endif()
endfunction()
