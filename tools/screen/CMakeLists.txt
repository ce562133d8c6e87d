# The terminal chat without its terminal.
columba_library(columba_screen
    SOURCES sign.c draft.c picture.c talk.c lines.c screen.c screen_scroll.c screen_talks.c
            screen_find.c screen_list.c screen_menu.c screen_choice.c screen_keys.c
            screen_draw_list.c screen_draw.c
    LIBS libcolumba columba_base ${UNISTRING_LIBRARY})
# What tests/unit/client/support/counted_heap.c stands in front of.
set(counted_calls asprintf calloc free malloc realloc strdup strndup u8_casefold)
list(TRANSFORM counted_calls PREPEND -Wl,--wrap=)
add_library(columba_counted_heap INTERFACE)
target_sources(columba_counted_heap INTERFACE
    ${CMAKE_SOURCE_DIR}/tests/unit/client/support/counted_heap.c)
target_link_options(columba_counted_heap INTERFACE ${counted_calls})

columba_unit_test(screen LIBS columba_chat columba_counted_heap
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/tools/screen/test_screen_texts.c
        ${CMAKE_SOURCE_DIR}/tests/unit/tools/screen/test_screen_talk.c
        ${CMAKE_SOURCE_DIR}/tests/unit/tools/screen/test_screen_list.c
        ${CMAKE_SOURCE_DIR}/tests/unit/tools/screen/test_screen_memory.c
        ${CMAKE_SOURCE_DIR}/tests/unit/tools/screen/test_screen_edges.c
        ${CMAKE_SOURCE_DIR}/tests/unit/tools/screen/test_screen_models.c
        ${CMAKE_SOURCE_DIR}/tests/unit/tools/screen/test_screen_modes.c
        ${CMAKE_SOURCE_DIR}/tests/unit/tools/screen/test_screen_terminal.c
        ${CMAKE_SOURCE_DIR}/tests/unit/tools/screen/test_screen_looks.c)
