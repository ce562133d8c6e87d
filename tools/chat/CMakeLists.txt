# The terminal chat: its screen on ncurses, and its talk with the cluster.
columba_library(columba_chat
    SOURCES message.c talk.c view.c request.c terminal.c
    LIBS columba_screen PkgConfig::NCURSES)
columba_unit_test(chat_message LIBS columba_chat columba_counted_heap)
