add_subdirectory(noise)

columba_library(columba_trust
    SOURCES authority.c certificate.c certify.c channel.c datagram.c identity.c key_request.c revoked.c
        enrolment.c xeddsa.c
    LIBS columba_noise columba_base PkgConfig::SODIUM)

foreach(noun certificate channel datagram enrolment revoked xeddsa)
    columba_unit_test(${noun} LIBS columba_trust)
endforeach()
columba_unit_test(identity LIBS columba_trust -Wl,--wrap=sodium_memzero
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/trust/test_identity_wiping.c)
columba_fuzz_target(channel LIBS columba_trust)
columba_fuzz_target(identity LIBS columba_trust)
columba_fuzz_target(enrolment LIBS columba_trust)
