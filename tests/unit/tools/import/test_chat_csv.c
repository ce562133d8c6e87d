/*
 * Messages tables as CSV: dialects, headers, and what is rejected as ambiguous.
 */
#include "chat_files.h"

#define HEADER "conversation_id,sender_id,created_at,content\n"
#define CQLSH "log,a,2024-05-01 00:00:00.000+0000,"
#define POSTGRES "log,a,2024-05-01 02:00:00+02,"
#define ISO "log,a,2024-05-01T00:00:00Z,"
#define TABS "chat\tfrom\tts\ttext\n"
#define TAB_ROW "log\ta\t" MAY_1 "\t"
#define SAYS(text) "00:00:00 a: " text "|"

static const char *read_csv(const char *content, struct csv_options csv)
{
    write_file("table", content);
    read_log("csv", "table", (struct chat_log_options){.csv = csv, .timezone = "UTC"});
    return outcome();
}

static void a_table_with_one_reading_needs_no_dialect(void **state)
{
    (void)state;
    ROWS(NULL, HEADER "%s\r\n", {CQLSH "`say \\`hi\\`, ok`", SAYS("say `hi`, ok")},
         {POSTGRES "`say ``hi``,\r\nC:\\`", SAYS("say `hi`,\r\nC:\\")},
         {ISO "`C:\\Users \\_o_/`", SAYS("C:\\Users \\_o_/")});
}

/* Neither the form of the times nor the file's name decides. */
static void backslashes_with_two_readings_need_the_dialect(void **state)
{
    (void)state;
    static const struct {
        const char *content;
        char *dialect;
        const char *outcome;
    } rows[] = {
        {HEADER CQLSH "say \\`hi\\`", "cqlsh", SAYS("say `hi`")},
        {HEADER CQLSH "`x,\\\\ny\\\\xa0C:\\\\\\\\new`", "cqlsh", SAYS("x,\ny\u00a0C:\\new")},
        {HEADER CQLSH "x\\ny C:\\\\new", "cqlsh-old", SAYS("x\ny C:\\new")},
        {HEADER POSTGRES "x\\\\ny", "standard", SAYS("x\\\\ny")},
        {HEADER ISO "`say \\`hi\\`\nC:\\\\new`\n" ISO "a\\\\b", "dsbulk",
         SAYS("say `hi`\nC:\\new") SAYS("a\\\\b")},
        {HEADER ISO "C:\\new is 6` tall", "standard", SAYS("C:\\new is 6` tall")},
        {TABS TAB_ROW "`x`\\ny\\\\", "postgres-text", SAYS("`x`\ny\\")},
        {TABS TAB_ROW "\\N", "postgres-text", SAYS("")},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        assert_non_null(
            strstr(read_csv(rows[i].content, (struct csv_options){0}),
                   "f 0 cannot tell what the backslashes mean, first in line 2: pass --dialect"));
        assert_string_equal(
            read_csv(rows[i].content, (struct csv_options){.dialect = rows[i].dialect}),
            rows[i].outcome);
    }
}

static void the_encoding_changes_text_but_never_ciphertext(void **state)
{
    (void)state;
    write_file("table", "encrypted," HEADER "f," ISO "5 \x80\nt," ISO "\x80\n");
    assert_true(read_log("csv", "table", (struct chat_log_options){.input.encoding = "CP1252"}));
    has(0, "log", "a@" MAY_1 ":5 €|");
    assert_true(was_said("b 3 --encoding would change the bytes of the ciphertext"));
}

static void a_spreadsheet_may_have_any_layout(void **state)
{
    (void)state;
    ROWS(NULL, "%s",
         {"Content;Created At;SENDER_ID;Conversation ID;\rx,y;01.05.2024 00:00;a;log;\r;;;\r",
          SAYS("x,y")},
         {"chat, from, ts, text\nlog, a, 45413, `x, y`", SAYS("x, y")},
         {"Report\n\n" HEADER ISO " x ",
          SAYS(" x ") "n 0 the rows above the header in line 3 were skipped\n"},
         {"mood," HEADER "fine," ISO "x",
          SAYS("x") "n 0 these columns are not imported (see --column): mood\n"},
         {HEADER ISO "5 \x80", NOT_UTF8("2")},
         {HEADER "log,a,5/1/24 0:00,x\nlog,a,5/13/24 1:00 PM,y",
          SAYS("x") "2024-05-13 13:00:00 a: y|"},
         {"from,to,ts,text\nb,a," MAY_1 ",x", "[direct:a,b] 00:00:00 b: x|"},
         {"chat,from,id,text\nlog,a,c232ab00-9414-11ec-b3c8-9f6bdeced846,x",
          "2022-02-22 19:22:22 a: x|"});
}

static void an_ambiguous_file_is_rejected_with_the_option_that_settles_it(void **state)
{
    (void)state;
    const struct {
        const char *content;
        const char *option;
        struct csv_options settled;
        const char *outcome;
    } rows[] = {
        {HEADER ISO "x\\\\ny", "--dialect", {.dialect = "cqlsh"}, SAYS("x\ny")},
        {TABS TAB_ROW "`x\n" TAB_ROW "y`",
         "--dialect",
         {.dialect = "postgres-text"},
         SAYS("`x") SAYS("y`")},
        {TABS TAB_ROW "`C:\\x`", "--dialect", {.dialect = "plain"}, SAYS("`C:\\x`")},
        {HEADER ISO "`x\n" ISO "y`", "--dialect", {.dialect = "plain"}, SAYS("`x") SAYS("y`")},
        {HEADER "`log`,`a`,`2024-05-01 00:00:00`,`x\\\\y`",
         "--dialect",
         {.dialect = "mysql"},
         SAYS("x\\y")},
        {HEADER ISO "0x4142", "--content-encoding", {.content = CSV_CONTENT_HEX}, SAYS("AB")},
        {HEADER "log,a,1/5/24,x", "--date-order", {.time_format = "%d/%m/%y"}, SAYS("x")},
        {ISO "eA==",
         "--header",
         {.header = "chat,from,ts,text", .content = CSV_CONTENT_BASE64},
         SAYS("x")},
        {"chat~from~ts~text\nlog~a~" MAY_1 "~x", "--separator", {.separator = '~'}, SAYS("x")},
        {"chat,who,ts,text\n" ISO "x",
         "--column sender_id=",
         {.columns = (char *[]){"sender_id=Who", NULL}},
         SAYS("x")},
        {"chat,from,ts,text,message\n" ISO "x,7",
         "--column content=",
         {.columns = (char *[]){"message_id=message", NULL}},
         SAYS("x")},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        assert_non_null(strstr(read_csv(rows[i].content, (struct csv_options){0}), rows[i].option));
        assert_true(chat.has_failed);
        assert_string_equal(read_csv(rows[i].content, rows[i].settled), rows[i].outcome);
    }
}

static void a_bad_row_is_named_by_its_line_and_costs_no_other(void **state)
{
    (void)state;
    read_csv(HEADER ISO "`two\nlines`\n" ISO "x,y\nlog,a\nlog,a,soon,x\n" ISO "`x`y\n" ISO
                        "\bx\n" ISO "good\n" ISO "`cut",
             (struct csv_options){0});
    has(0, "log", "a@" MAY_1 ":two\nlines|a@" MAY_1 ":good|");
    assert_true(was_said("b 4 the row has more") && was_said("b 5 the row has fewer") &&
                was_said("b 6 'soon'") && was_said("b 7 text follows") &&
                was_said("b 8 the row is longer") && was_said("b 10 a quote is not closed"));
}

static void the_usual_table_needs_no_header_and_keeps_ciphertext(void **state)
{
    (void)state;
    static const char *const tables[] = {
        "log,7,a,b,Sticker, éz ,u,t,read,2024-05-01 00:00:00+00\n",
        "log,7, éz ,2024-05-01 00:00:00.000+0000,True,u,Sticker,b,a,read\r\n"};
    for (size_t i = 0; i < 2; i++) {
        assert_non_null(strstr(read_csv(tables[i], (struct csv_options){0}),
                               SAYS(" éz  {file u}") "n 0 there is no header"));
        assert_string_equal(chat.messages[0].source_id, "7");
        assert_string_equal(chat.messages[0].source_type, "Sticker");
        assert_true(chat.messages[0].is_ciphertext);
        assert_string_equal(chat.conversations[0].members[1].name, "b");
    }
}

static void a_folder_is_one_table_without_repeated_or_deleted_rows(void **state)
{
    (void)state;
    write_file("unload/output-000001.csv", "id,status," HEADER "1,sent," ISO "`a,\\\\b`\n");
    write_file("unload/output-000002.csv", "");
    write_file("unload/output-000003.csv",
               "status,id," HEADER ",2," ISO "x\n,3," ISO "x\n,2," ISO "x\nDELETED,4," ISO "y\n");
    assert_false(read_log(NULL, "unload", (struct chat_log_options){0}));
    assert_true(was_said("output-000001.csv: cannot tell what the backslashes mean"));
    assert_true(read_log(NULL, "unload", (struct chat_log_options){.csv.dialect = "dsbulk"}));
    has(0, "log", "a@" MAY_1 ":a,\\b|a@" MAY_1 ":x|a@" MAY_1 ":x|");
    assert_true(was_said("a repeated row was skipped 1") && was_said("\"deleted\" was skipped 1"));
}

static void a_table_without_a_header_keeps_every_row(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"chat,user," MAY_1 ",text", "[chat] 00:00:00 user: text|"},
        {TAB_ROW "w, x, y, z", SAYS("w, x, y, z")},
        {TAB_ROW "`say ``x```", SAYS("say `x`")},
        {TAB_ROW "`x`\r\\\ny\\\tz\n", SAYS("`x`\r\ny\tz")},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        assert_string_equal(
            read_csv(rows[i].content, (struct csv_options){.header = "chat,from,ts,text"}),
            rows[i].outcome);
    }
    assert_string_equal(
        read_csv(
            "`log`,`a`,`2024-05-01 00:00:00`,`x\\\ny\\\\`\n`log`,`a`,`2024-05-01 00:00:00`,\\N\r\n",
            (struct csv_options){.header = "chat,from,ts,text", .dialect = "mysql"}),
        SAYS("x\ny\\") SAYS(""));
}

static void a_time_of_another_epoch_or_zone_needs_its_option(void **state)
{
    (void)state;
    static char *const counts[][2] = {{HEADER "log,a,638501184000000000,x", "dotnet"},
                                      {HEADER "log,a,133589952000000000,x", "filetime"},
                                      {HEADER "log,a,736214400000000000,x", "apple"},
                                      {HEADER "log,a,202405010000,x", "%Y%m%d%H%M"}};
    for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
        read_csv(counts[i][0], (struct csv_options){0});
        assert_true(chat.message_count == 0 && was_said("--time-format"));
        assert_string_equal(
            read_csv(counts[i][0], (struct csv_options){.time_format = counts[i][1]}), SAYS("x"));
    }
    const char *zoned = HEADER "log,a,2024-11-03 01:30 EST,x\nlog,a,2024-11-03 01:30 EDT,y\n"
                               "log,a,2024-05-01 00:00 UTC,z";
    const struct csv_options named = {.time_format = "%F %R %Z"};
    read_csv(zoned, named);
    assert_true(chat.bad_lines == 2 && was_said("--timezone"));
    setenv("TZ", "America/New_York", 1);
    tzset();
    const char *read = read_csv(zoned, named);
    setenv("TZ", "UTC", 1);
    tzset();
    assert_string_equal(read, SAYS("z") "2024-11-03 05:30:00 a: y|2024-11-03 06:30:00 a: x|");
    ROWS(NULL, "Chat,From,Text,Time,Date\nlog,a,x,%s", {"3:04 PM,1.5.2024", "15:04:00 a: x|"},
         {"15:04,2024-05-01 00:00:00", "15:04:00 a: x|"});
}

static void rows_of_one_time_follow_their_ids(void **state)
{
    (void)state;
    ROWS(NULL, "id," HEADER "%s", {"10," ISO "y\n9," ISO "x", SAYS("x") SAYS("y")},
         {"b," ISO "y\na," ISO "x", SAYS("y") SAYS("x")},
         {"00000000-9415-11ec-b3c8-9f6bdeced846," ISO "y\nff000000-9414-11ec-b3c8-9f6bdeced846," ISO
          "x",
          SAYS("x") SAYS("y")});
}

static void deleted_rows_stay_deleted(void **state)
{
    (void)state;
    read_csv("isDeleted,deleted_at,status," HEADER "t,,," ISO "no\n0,2024-05-02,," ISO
             "no\n,,Recalled," ISO "no\nFalse,NULL,sent," ISO "x\n,0000-00-00 00:00:00,," ISO "y\n",
             (struct csv_options){0});
    has(0, "log", "a@" MAY_1 ":x|a@" MAY_1 ":y|");
    ROWS(NULL, "{`conversation`:`log`,`sender`:`a`,`ts_ms`:1,`text`:`no`,%s}",
         {"`deleted`:true",
          ONCE("`deleted`", "line") ONCE("a message marked as `deleted`", "line")});
}

static void json_lines_can_be_a_table(void **state)
{
    (void)state;
    ROWS(NULL, "{`room_id`:`log`,`author`:`a`,`sent_at`:" MAY_1 ",`body`:`x`}\n\n%s",
         {"{`body`:null,`author`:7,`to`:8.0,`sent_at`:`2024-05-01`}",
          SAYS("x") "[direct:7,8] 00:00:00 7: |"},
         {"{`deleted`:true}",
          SAYS("x") "n 0 a message marked as `deleted` was skipped 1 times, first in line 3\n"},
         {"[]", SAYS("x") "b 3 not a JSON object\n"});
    write_file("rows", "{`chat`:`log`,`who`:`a`,`ts`:" MAY_1 ",`text`:`x`}\n{`who`:{`id`:1}}");
    assert_true(read_log(
        NULL, "rows", (struct chat_log_options){.csv.columns = (char *[]){"sender_id=who", NULL}}));
    has(0, "log", "a@" MAY_1 ":x|");
    assert_true(was_said("b 2 a value is an object"));
    assert_true(
        was_said("flatten \"who\" with jq, or choose another key with --column sender_id="));
}

static void mongoexport_wraps_ids_numbers_and_dates(void **state)
{
    (void)state;
    ROWS(NULL, "{`_id`:{`$oid`:`0a`},`room`:`log`,`body`:`x`,%s}",
         {"`author`:`a`,`sentAt`:{`$date`:`2024-05-01T00:00:00Z`}", SAYS("x")},
         {"`author`:`a`,`sentAt`:{`$date`:" MAY_1 "000}", SAYS("x")},
         {"`author`:{`$numberInt`:`7`},`sentAt`:{`$date`:{`$numberLong`:`" MAY_1 "000`}}",
          "00:00:00 7: x|"});
}

static void a_bare_null_is_no_text_where_every_text_has_quotes(void **state)
{
    (void)state;
    ROWS(NULL, "chat,ts,from,text\n%s", {"`log`," MAY_1 ",`a`,NULL", SAYS("")},
         {"`log`," MAY_1 ",`a`,NA", SAYS("")}, {"`log`," MAY_1 ",`a`,`NULL`", SAYS("NULL")},
         {"log," MAY_1 ",a,NULL", SAYS("NULL")},
         {"log," MAY_1 ",`a, b`,None", "00:00:00 a, b: None|"});
}

static void assert_advice(const char *name, const char *content, struct csv_options options,
                          const char *option, const char *columns)
{
    write_file(name, content);
    read_log(NULL, name, (struct chat_log_options){.csv = options});
    if (chat.total_messages > 0 || !was_said(option) || !was_said(columns)) {
        fail_msg("%s: %s", content, said);
    }
}

static void an_error_about_columns_lists_them_and_the_option(void **state)
{
    (void)state;
    const struct csv_options none = {0};
    const struct csv_options who = {.columns = (char *[]){"sender_id=who", NULL}};
    const char *both = "pass --column content=NAME --column created_at=NAME;";
    assert_advice("t.csv", "Export\nchat;when;sender;said\ng;2024-05-01;a;x", none, both,
                  "are chat, when, sender, said");
    assert_advice("t.csv", "chat,type,sender,said\ng,text,a,x", none, both,
                  "are chat, type, sender, said");
    assert_advice("t.csv", "p,q,r\n1,2,3", none, "--header", "are p, q, r");
    assert_advice("t.csv", "chat,ts,from,text,body", none, "--column content=NAME",
                  "are chat, ts, from, text, body");
    assert_advice("t.csv", "chat,ts,text,whom", who, "no column 'who'", "are chat, ts, text, whom");
    assert_advice("t.jsonl", "{`chat`:`g`,`sender`:`a`,`said`:`x`}", none, both,
                  "are chat, sender, said");
    assert_advice("t.jsonl", "{`chat`:`g`,`who`:`a`,`said`:`x`}", who, both, "are chat, who, said");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_table_with_one_reading_needs_no_dialect),
        cmocka_unit_test(backslashes_with_two_readings_need_the_dialect),
        cmocka_unit_test(the_encoding_changes_text_but_never_ciphertext),
        cmocka_unit_test(a_table_without_a_header_keeps_every_row),
        cmocka_unit_test(a_time_of_another_epoch_or_zone_needs_its_option),
        cmocka_unit_test(rows_of_one_time_follow_their_ids),
        cmocka_unit_test(deleted_rows_stay_deleted),
        cmocka_unit_test(json_lines_can_be_a_table),
        cmocka_unit_test(mongoexport_wraps_ids_numbers_and_dates),
        cmocka_unit_test(a_bare_null_is_no_text_where_every_text_has_quotes),
        cmocka_unit_test(an_error_about_columns_lists_them_and_the_option),
        cmocka_unit_test(a_spreadsheet_may_have_any_layout),
        cmocka_unit_test(an_ambiguous_file_is_rejected_with_the_option_that_settles_it),
        cmocka_unit_test(a_bad_row_is_named_by_its_line_and_costs_no_other),
        cmocka_unit_test(the_usual_table_needs_no_header_and_keeps_ciphertext),
        cmocka_unit_test(a_folder_is_one_table_without_repeated_or_deleted_rows),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
