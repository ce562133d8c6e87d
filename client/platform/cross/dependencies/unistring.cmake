# The parts of libunistring that base/ and client/store/lists/words.c use. It is the release that
# Debian 12's nodes link, so every system accepts the same names and finds the same words.
set(lib ${SOURCES}/libunistring/lib)
foreach(name unitypes unistr unictype uninorm unicase uniwbrk)
    file(READ ${lib}/${name}.in.h text)
    string(REGEX REPLACE "_GL_ATTRIBUTE_(MALLOC|DEALLOC_FREE|DEALLOC \\([^)]*\\))" "" text "${text}")
    string(REPLACE _GL_ATTRIBUTE_MAYBE_UNUSED "__attribute__((unused))" text "${text}")
    file(CONFIGURE OUTPUT ${made}/${name}.h CONTENT "@text@" @ONLY)
endforeach()
foreach(name unistring/cdefs unistring/inline localcharset)
    file(COPY ${lib}/${name}.h DESTINATION ${made}/unistring)
endforeach()
foreach(name stdbool stdint)
    file(CONFIGURE OUTPUT ${made}/unistring/${name}.h CONTENT "#include <${name}.h>\n")
endforeach()
configure_file(${lib}/unistring/woe32dll.in.h ${made}/unistring/woe32dll.h)
configure_file(unistring_config.h unistring/config.h COPYONLY)
configure_file(${lib}/unicase/special-casing.in.h unistring/unicase/special-casing.h COPYONLY)
dependency(unistring libunistring/lib FILES
    u8-mbtouc.c u8-mbtouc-aux.c u8-mbtouc-unsafe.c u8-mbtouc-unsafe-aux.c u8-uctomb.c u8-uctomb-aux.c
    u8-mbtoucr.c u8-check.c u32-mbtouc-unsafe.c u32-uctomb.c u32-cpy.c u8-cpy.c
    unictype/categ_test.c unictype/categ_of.c unictype/categ_none.c unictype/combiningclass.c
    unictype/ctype_alnum.c unictype/pr_default_ignorable_code_point.c unictype/pr_soft_dotted.c
    unictype/pr_white_space.c
    uninorm/*composition*.c uninorm/decompos*.c uninorm/nf*.c u8-normalize.c u32-normalize.c
    unicase/cased.c unicase/empty-*.c unicase/ignorable.c unicase/special-casing.c
    unicase/tocasefold.c unicase/tolower.c u32-casefold.c u32-casemap.c u32-ct-casefold.c)
target_include_directories(unistring PRIVATE ${PROJECT_BINARY_DIR}/unistring ${lib})
