columba_library(columba_noise
    SOURCES cipher.c handshake.c memo.c symmetric.c
    LIBS columba_base PkgConfig::SODIUM)

columba_unit_test(noise LIBS columba_noise PkgConfig::JANSSON)
if(COLUMBA_TESTS)
    target_compile_definitions(test_noise PRIVATE
        NOISE_VECTORS="${CMAKE_SOURCE_DIR}/tests/unit/trust/noise/noise_vectors.json"
        NOISE_PUBLISHED="${CMAKE_SOURCE_DIR}/../shared/vectors")
endif()
