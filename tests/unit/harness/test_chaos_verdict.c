/* The judge of runs under faults: it must let right histories pass, and see through each kind of
 * wrong one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/chaos/verdict.h"

/* Messages 1 to 9, in the order of their ids. */
#define ID(number) "\"01a00000-0000-7000-8000-00000000000" #number "\""
#define BETWEEN(begin, end) "\"begin_ms\":" #begin ",\"end_ms\":" #end
#define BY_ANN "\"user\":\"ann\",\"device\":\"phone\",\"conversation\":\"chess\""
#define CALL(name, times, outcome)                                                                 \
    "{\"call\":\"" name "\"," times ",\"outcome\":\"" outcome "\"," BY_ANN

#define SEND(number, times, outcome)                                                               \
    CALL("send", times, outcome) ",\"message\":" ID(number) ",\"text\":\"text " #number "\"}\n"
#define EDIT(number, times, outcome, text)                                                         \
    CALL("edit", times, outcome) ",\"message\":" ID(number) ",\"text\":\"" text "\"}\n"
#define DELETE(number, times, outcome)                                                             \
    CALL("delete", times, outcome) ",\"message\":" ID(number) "}\n"
#define MARK(number, times) CALL("mark", times, "done") ",\"message\":" ID(number) "}\n"

#define ROW(number, text) "{\"message\":" ID(number) ",\"user\":\"ann\",\"text\":\"" text "\"}"
#define GONE(number) "{\"message\":" ID(number) ",\"user\":\"ann\",\"deleted\":1}"
#define READ(times, rows) CALL("read", times, "done") ",\"rows\":[" rows "]}\n"
#define KEPT(rows) CALL("kept", BETWEEN(900, 900), "done") ",\"rows\":[" rows "]}\n"

#define INBOX(name, user, times, marker, unread)                                                   \
    "{\"call\":\"" name "\"," times ",\"outcome\":\"done\",\"user\":\"" user "\",\"rows\":["       \
    "{\"conversation\":\"chess\",\"marker\":" marker ",\"unread\":" #unread "}]}\n"
#define MARKS(times, read, delivered)                                                              \
    CALL("marks", times, "done")                                                                   \
    ",\"rows\":[{\"user\":\"ann\",\"marker\":" ID(read) ",\"message\":" ID(delivered) "}]}\n"
#define COUNT(user, marker, unread) INBOX("count", user, BETWEEN(900, 900), marker, unread)

#define TOLD(user, device, session, rows)                                                          \
    "{\"call\":\"told\"," BETWEEN(500, 501) ",\"outcome\":\"done\",\"user\":\"" user               \
                                            "\",\"device\":\"" device "\",\"session\":" #session   \
                                            ",\"rows\":[" rows "]}\n"
#define TELL(number) "{\"conversation\":\"chess\",\"message\":" ID(number) "}"
#define ALL_TOLD(rows)                                                                             \
    TOLD("ann", "phone", 1, rows)                                                                  \
    TOLD("ann", "laptop", 1, rows) TOLD("ben", "phone", 1, rows) TOLD("ben", "laptop", 1, rows)
#define END "{\"call\":\"end\"," BETWEEN(901, 901) ",\"outcome\":\"done\"}\n"

/* What there is to see is the one fault, so many times; VERDICT_FAULT_COUNT: there is none. */
static void judged(const char *text, enum verdict_fault fault, uint64_t times)
{
    static struct verdict verdict;
    FILE *history = fmemopen((void *)(uintptr_t)text, strlen(text), "r");
    FILE *out = tmpfile();
    bool is_good = verdict_reach(&verdict, history, out);
    for (size_t i = 0; i < VERDICT_FAULT_COUNT; i++) {
        assert_int_equal(verdict.faults[i], i == fault ? times : 0);
    }
    assert_int_equal(is_good, fault == VERDICT_FAULT_COUNT);
    verdict_clear(&verdict);
    fclose(out);
    fclose(history);
}

static void judged_good(const char *text)
{
    judged(text, VERDICT_FAULT_COUNT, 0);
}

static void a_right_history_passes(void **state)
{
    (void)state;
    judged_good(SEND(1, BETWEEN(1, 2), "done")                             //
                SEND(2, BETWEEN(3, 5), "unknown")                          //
                SEND(3, BETWEEN(3, 4), "refused")                          //
                READ(BETWEEN(3, 6), ROW(2, "text 2") "," ROW(1, "text 1")) //
                EDIT(1, BETWEEN(7, 9), "done", "new")                      //
                READ(BETWEEN(8, 9), ROW(2, "text 2") "," ROW(1, "text 1")) //
                READ(BETWEEN(10, 11), ROW(2, "text 2") "," ROW(1, "new"))  //
                DELETE(2, BETWEEN(12, 14), "done")                         //
                READ(BETWEEN(13, 15), ROW(2, "text 2") "," ROW(1, "new"))  //
                MARK(1, BETWEEN(16, 17)) ALL_TOLD(TELL(2) "," TELL(1))     //
                KEPT(GONE(2) "," ROW(1, "new"))                            //
                COUNT("ann", ID(1), 0) COUNT("ben", "null", 1) END);
}

static void an_acknowledged_message_that_is_gone_is_lost(void **state)
{
    (void)state;
    judged(SEND(1, BETWEEN(1, 2), "done") ALL_TOLD(TELL(1)) KEPT("") END, VERDICT_LOST, 1);
    judged_good(SEND(1, BETWEEN(1, 2), "unknown") KEPT("") END);
}

static void what_one_read_has_shown_the_next_shows_too(void **state)
{
    (void)state;
    judged(SEND(1, BETWEEN(1, 9), "unknown") READ(BETWEEN(2, 3), ROW(1, "text 1"))
               READ(BETWEEN(4, 5), "") KEPT(ROW(1, "text 1")) END,
           VERDICT_MISSED, 1);
    judged_good(SEND(1, BETWEEN(1, 9), "unknown") READ(BETWEEN(2, 5), ROW(1, "text 1"))
                    READ(BETWEEN(4, 6), "") KEPT(ROW(1, "text 1")) END);
}

static void a_read_after_the_acknowledgement_has_it(void **state)
{
    (void)state;
    judged(SEND(1, BETWEEN(1, 2), "done") READ(BETWEEN(3, 4), "") ALL_TOLD(TELL(1))
               KEPT(ROW(1, "text 1")) END,
           VERDICT_MISSED, 1);
}

static void a_page_that_ends_before_it_has_not(void **state)
{
    (void)state;
    judged_good(SEND(1, BETWEEN(1, 2), "done") SEND(2, BETWEEN(1, 2), "done")
                    CALL("read", BETWEEN(3, 4), "done") ",\"message\":" ID(2) ",\"rows\":[" ROW(
                        2, "text 2") "]}\n" ALL_TOLD(TELL(1) "," TELL(2))
                        KEPT(ROW(2, "text 2") "," ROW(1, "text 1")) END);
}

static void what_was_deleted_does_not_come_back(void **state)
{
    (void)state;
    judged(SEND(1, BETWEEN(1, 2), "done") DELETE(1, BETWEEN(3, 4), "done") ALL_TOLD(TELL(1))
               KEPT(ROW(1, "text 1")) END,
           VERDICT_BACK, 1);
    judged(SEND(1, BETWEEN(1, 2), "done") DELETE(1, BETWEEN(3, 9), "unknown")
               READ(BETWEEN(4, 5), GONE(1)) READ(BETWEEN(6, 7), ROW(1, "text 1")) ALL_TOLD(TELL(1))
                   KEPT(GONE(1)) END,
           VERDICT_BACK, 1);
}

static void what_was_refused_or_never_sent_is_not_there(void **state)
{
    (void)state;
    judged(SEND(1, BETWEEN(1, 2), "refused") KEPT(ROW(1, "text 1")) END, VERDICT_INVENTED, 1);
    judged(SEND(1, BETWEEN(1, 2), "unknown") KEPT(ROW(2, "text 2")) END, VERDICT_INVENTED, 1);
}

static void texts_are_those_of_the_sender(void **state)
{
    (void)state;
    judged(SEND(1, BETWEEN(1, 2), "done") ALL_TOLD(TELL(1)) KEPT(ROW(1, "text 2")) END,
           VERDICT_ALTERED, 1);
    judged(SEND(1, BETWEEN(1, 2), "done") EDIT(1, BETWEEN(3, 4), "done", "new") ALL_TOLD(TELL(1))
               KEPT(ROW(1, "text 1")) END,
           VERDICT_ALTERED, 1);
    judged(SEND(1, BETWEEN(1, 2), "done") EDIT(1, BETWEEN(3, 4), "done", "new")
               EDIT(1, BETWEEN(5, 6), "done", "newer") ALL_TOLD(TELL(1)) KEPT(ROW(1, "new")) END,
           VERDICT_ALTERED, 1);
    judged(SEND(1, BETWEEN(1, 2), "done") ALL_TOLD(TELL(1)) KEPT(GONE(1)) END, VERDICT_ALTERED, 1);
}

static void of_edits_that_raced_any_may_stay(void **state)
{
    (void)state;
    judged_good(SEND(1, BETWEEN(1, 2), "done") EDIT(1, BETWEEN(3, 6), "done", "one") EDIT(
        1, BETWEEN(5, 7), "done", "other") ALL_TOLD(TELL(1)) KEPT(ROW(1, "one")) END);
}

static void pages_are_in_order(void **state)
{
    (void)state;
    judged(SEND(1, BETWEEN(1, 2), "done") SEND(2, BETWEEN(3, 4), "done")
               ALL_TOLD(TELL(1) "," TELL(2)) KEPT(ROW(1, "text 1") "," ROW(2, "text 2")) END,
           VERDICT_ORDER, 1);
}

static void markers_do_not_go_back(void **state)
{
    (void)state;
    judged(MARK(2, BETWEEN(1, 2)) INBOX("inbox", "ann", BETWEEN(3, 4), ID(1), 0) END,
           VERDICT_MARKER, 1);
    judged(INBOX("inbox", "ann", BETWEEN(1, 2), ID(2), 0)
               INBOX("inbox", "ann", BETWEEN(3, 4), ID(1), 0) END,
           VERDICT_MARKER, 1);
    judged(MARK(2, BETWEEN(1, 2)) MARKS(BETWEEN(3, 4), 1, 2) END, VERDICT_MARKER, 1);
    judged(MARKS(BETWEEN(1, 2), 1, 2) MARKS(BETWEEN(3, 4), 1, 1) END, VERDICT_MARKER, 1);
    judged_good(MARK(2, BETWEEN(1, 4)) INBOX("inbox", "ann", BETWEEN(3, 5), ID(1), 0) END);
}

static void unread_is_exact_in_the_end(void **state)
{
    (void)state;
    judged(SEND(1, BETWEEN(1, 2), "done") ALL_TOLD(TELL(1)) KEPT(ROW(1, "text 1"))
               COUNT("ben", "null", 2) END,
           VERDICT_UNREAD, 1);
    judged(SEND(1, BETWEEN(1, 2), "done") ALL_TOLD(TELL(1)) KEPT(ROW(1, "text 1"))
               COUNT("ben", "null", 0) END,
           VERDICT_UNREAD, 1);
}

static void every_device_is_told_once_in_a_session(void **state)
{
    (void)state;
    judged(SEND(1, BETWEEN(1, 2), "done") TOLD("ann", "phone", 1, TELL(1))
               TOLD("ann", "laptop", 1, TELL(1)) TOLD("ben", "phone", 1, TELL(1))
                   KEPT(ROW(1, "text 1")) END,
           VERDICT_UNTOLD, 1);
    judged(SEND(1, BETWEEN(1, 2), "done") ALL_TOLD(TELL(1)) TOLD("ben", "phone", 1, TELL(1))
               KEPT(ROW(1, "text 1")) END,
           VERDICT_TWICE, 1);
    judged_good(SEND(1, BETWEEN(1, 2), "done") ALL_TOLD(TELL(1)) TOLD("ben", "phone", 2, TELL(1))
                    KEPT(ROW(1, "text 1")) END);
    judged("{\"call\":\"gap\"," BETWEEN(1, 2) ",\"outcome\":\"done\",\"user\":\"ann\"}\n" END,
           VERDICT_GAP, 1);
}

static void a_history_without_an_end_or_with_a_torn_line_is_no_result(void **state)
{
    (void)state;
    static struct verdict verdict;
    const char *const histories[] = {SEND(1, BETWEEN(1, 2), "done"), END "{\"call\":\"se"};
    for (size_t i = 0; i < 2; i++) {
        FILE *history = fmemopen((void *)(uintptr_t)histories[i], strlen(histories[i]), "r");
        FILE *out = tmpfile();
        assert_false(verdict_reach(&verdict, history, out));
        verdict_clear(&verdict);
        fclose(out);
        fclose(history);
    }
}

#define VALUE(times, outcome, rest) CALL("value", times, outcome) "," rest "}\n"
#define GIVES_7 "\"given\":7"
#define FINDS_7 "\"revision\":1,\"found\":7"
#define FINDS_NONE "\"revision\":0"

static void values_are_linearizable(void **state)
{
    (void)state;
    judged(VALUE(BETWEEN(1, 2), "done", GIVES_7 "," FINDS_7 ",\"changed\":1")
               VALUE(BETWEEN(3, 4), "done", FINDS_NONE) END,
           VERDICT_VALUE, 1);
    judged(VALUE(BETWEEN(1, 2), "refused", GIVES_7) VALUE(BETWEEN(3, 4), "done", FINDS_7) END,
           VERDICT_VALUE, 1);
    judged(VALUE(BETWEEN(1, 2), "done", GIVES_7 "," FINDS_7) END, VERDICT_VALUE, 1);
    judged(VALUE(BETWEEN(1, 2), "done", GIVES_7 "," FINDS_NONE) END, VERDICT_VALUE, 1);
    judged_good(VALUE(BETWEEN(1, 2), "unknown", GIVES_7) VALUE(BETWEEN(3, 4), "done", FINDS_NONE)
                    VALUE(BETWEEN(5, 6), "done", FINDS_7) END);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_right_history_passes),
        cmocka_unit_test(an_acknowledged_message_that_is_gone_is_lost),
        cmocka_unit_test(what_one_read_has_shown_the_next_shows_too),
        cmocka_unit_test(a_read_after_the_acknowledgement_has_it),
        cmocka_unit_test(a_page_that_ends_before_it_has_not),
        cmocka_unit_test(what_was_deleted_does_not_come_back),
        cmocka_unit_test(what_was_refused_or_never_sent_is_not_there),
        cmocka_unit_test(texts_are_those_of_the_sender),
        cmocka_unit_test(of_edits_that_raced_any_may_stay),
        cmocka_unit_test(pages_are_in_order),
        cmocka_unit_test(markers_do_not_go_back),
        cmocka_unit_test(unread_is_exact_in_the_end),
        cmocka_unit_test(every_device_is_told_once_in_a_session),
        cmocka_unit_test(values_are_linearizable),
        cmocka_unit_test(a_history_without_an_end_or_with_a_torn_line_is_no_result),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
