# The terminal chat without its terminal.
columba_library(columba_screen
    SOURCES sign.c draft.c picture.c talk.c lines.c screen.c screen_scroll.c screen_talks.c
            screen_find.c screen_list.c screen_menu.c screen_choice.c screen_keys.c
            screen_draw_list.c screen_draw.c
    LIBS libcolumba columba_base ${UNISTRING_LIBRARY})
columba_unit_test(screen LIBS columba_chat
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/test_screen_texts.c
        ${CMAKE_SOURCE_DIR}/tests/unit/test_screen_talk.c
        ${CMAKE_SOURCE_DIR}/tests/unit/test_screen_list.c
        ${CMAKE_SOURCE_DIR}/tests/unit/test_screen_terminal.c
        ${CMAKE_SOURCE_DIR}/tests/unit/test_screen_looks.c)
