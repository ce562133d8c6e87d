A table's unread counts and receipts survive its import.

  $ . "$TRANSCRIPTS/world.sh"; . "$TRANSCRIPTS/logs.sh"; up
  $ cp -r "$TRANSCRIPTS/tables/cassandra/." .
  $ receipts() {
  >   for id in $(command columba export $1 2>/dev/null | gojq -r 'select(.text).id'); do
  >     command columba --format json receipts $1 $id | gojq -r '[.recipients[] | "\(.name)=\(.status)"] | sort | join(",")'
  >   done | xargs
  > }
  $ unread() { for user; do command columba --format json inbox $user | gojq -r --arg user $user '[$user, (.conversations[] | "\(.conversation)=\(.unread)")] | join(" ")'; done; }
  $ fresh() { node_stop 1; up 1 "$@"; }

Cassandra 5.0.9 ran tables/cassandra/chat.cql. Each TABLE was then exported, and has not been edited:
by cqlsh 6.2.2 under Python 3.11, with COPY chat.TABLE TO 'cqlsh/TABLE.csv' WITH HEADER = true,
and by DSBulk 1.10.0, with unload -k chat -t TABLE -url dsbulk/TABLE.

The status alone. In a group, it holds for everybody but the sender.

  $ columba import cqlsh/messages.csv --dialect cqlsh | head -n 1
  11 messages in 3 conversations with 7 members; 0 bad lines, 0 conversations failed
  $ unread ann bob cy; receipts pair; receipts team
  ann team=1 done=0 pair=0
  bob team=2 pair=3
  cy team=1 done=0
  bob=read ann=read bob=delivered bob=sent bob=sent
  bob=read,cy=read ann=read,cy=read ann=delivered,bob=delivered bob=sent,cy=sent
  $ columba verify cqlsh/messages.csv --dialect cqlsh; columba verify dsbulk/messages --dialect dsbulk --format json
  11 messages, 0 missing, 0 extra, 0 different
  {"messages":11,"missing":0,"extra":0,"different":0,"conversations":3,"bad_lines":0,"unsealed":0,"unchecked":0,"states_different":0}

A repeated import changes nothing.

  $ command columba export --all 2>/dev/null | grep '"record"' >before
  $ quietly columba import dsbulk/messages --dialect dsbulk; command columba export --all 2>/dev/null | grep '"record"' | diff before -; grep -c '"unread"' before
  4

Nor does it undo what a user has read since, which verify then reports.

  $ quietly columba mark-read --user bob --conversation pair --up-to $(id_of pair 'Two\nlines' 2>/dev/null)
  $ quietly columba import cqlsh/messages.csv --dialect cqlsh; unread bob; receipts pair
  bob team=2 pair=1
  bob=read ann=read bob=read bob=read bob=sent
  $ columba verify cqlsh/messages.csv --dialect cqlsh
  11 messages, 0 missing, 0 extra, 0 different; 1 members have other receipts or unread counts
  ! columba: pair: member 'bob': has read more than in the file
  [2]

A later export moves the state forward.

  $ sed 's/,sent/,delivered/' cqlsh/messages.csv >later.csv; columba verify later.csv --dialect cqlsh
  11 messages, 0 missing, 0 extra, 0 different; 3 members have other receipts or unread counts
  ! columba: pair: member 'bob': has read more than in the file
  ! columba: team: member 'cy': has received less than in the file
  ! columba: team: member 'bob': has received less than in the file
  [2]
  $ quietly columba import later.csv --dialect cqlsh; receipts pair
  bob=read ann=read bob=read bob=read bob=delivered

The table of inboxes has a count for each member, also for Dee, who never wrote. Bob's older row does not count.

  $ fresh; columba import dsbulk/messages --dialect dsbulk --inbox dsbulk/user_inbox | head -n 1
  11 messages in 3 conversations with 8 members; 0 bad lines, 0 conversations failed
  $ unread ann bob cy dee; receipts team
  ann team=0 done=0 pair=0
  bob team=1 pair=3
  cy team=2 done=0
  dee team=4
  bob=read,cy=read,dee=delivered ann=read,cy=delivered,dee=delivered ann=read,bob=read,dee=delivered bob=sent,cy=sent,dee=sent
  $ columba verify cqlsh/messages.csv --dialect cqlsh --inbox cqlsh/user_inbox.csv
  11 messages, 0 missing, 0 extra, 0 different
  ! columba: cqlsh/messages.csv: --inbox cqlsh/user_inbox.csv: these columns are not imported: last_message

It needs no status. A count does not cover messages that are later than its row.

  $ cut -d, -f1,2,4- <(grep -v Say cqlsh/messages.csv) | sed '1s/created_at/content,created_at/; 1!s/,2024/,x,2024/; s/,[a-z]*\r\?$//' >plain.csv
  $ printf '%s\n' user_id,conversation_id,last_message_time,unread_count 'bob,pair,2024-06-01 10:03:59Z,1' ann,pair,,-1 ann,gone,,7 >early.csv
  $ fresh; columba import plain.csv --inbox early.csv | grep '^!'
  ! columba: plain.csv: --inbox early.csv: a row of a conversation without messages was skipped 1 times, first in line 4
  $ unread ann bob; receipts pair
  ann team=0 done=0 pair=0
  bob team=0 pair=2
  bob=read ann=read bob=sent bob=sent

With --all-read, nothing is unread. Only a verify with the same option agrees.

  $ fresh; quietly columba import cqlsh/messages.csv --dialect cqlsh --all-read; unread bob; receipts pair
  bob team=0 pair=0
  bob=read ann=read bob=read bob=read bob=read
  $ columba verify cqlsh/messages.csv --dialect cqlsh --all-read; columba verify cqlsh/messages.csv --dialect cqlsh
  11 messages, 0 missing, 0 extra, 0 different
  11 messages, 0 missing, 0 extra, 0 different; 4 members have other receipts or unread counts
  ! columba: pair: member 'bob': has read more than in the file
  ! columba: team: member 'cy': has read more than in the file
  ! columba: team: member 'ann': has read more than in the file
  ! columba: team: member 'bob': has read more than in the file
  [2]

A message that was not read keeps its place in the count and gets no receipt, even if a later one was read.
Of two rows for one message, the lower status holds.

  $ table() { echo chat,id,from,to,ts,text,status; for row; do echo "${row%% *},${row#* }" | awk -F, -v OFS=, '{ print $1, $2, "a", "b", 1714521600 + $2, "t", $3 }'; done; }
  $ table 'gap 1,read' 'gap 2,sent' 'gap 3,read' 'gap 4,read' 'gap 4,delivered' >gap.csv
  $ columba import gap.csv | grep '^!'; unread b; receipts gap; columba verify gap.csv | head -n 1
  ! columba: gap.csv: a repeated row was skipped 1 times, first in line 6
  ! columba: 1 members have read a message after one that they have not read; their counts are exact, but their receipts end before the unread message
  b gap=2
  b=read b=sent b=sent b=sent
  4 messages, 0 missing, 0 extra, 0 different

A count that differs is found, although the positions agree.

  $ sed 's/3,t,read/3,t,delivered/' gap.csv >more.csv; columba verify more.csv | grep -v repeated
  4 messages, 0 missing, 0 extra, 0 different; 1 members have other receipts or unread counts
  ! columba: gap: member 'b': has 2 unread messages, but 3 in the file

Other words for a status need --status. The import stops only if the column is known to be about delivery.

  $ table 'words 1,2' 'words 2,1' 'words 3,sent' >words.csv; columba import words.csv
  ! columba: words.csv: line 2: the status '2' is unknown: pass --status '2=sent' (or delivered, or read), or --all-read
  [2]
  $ head -n 3 words.csv | columba import --dry-run - | grep '^!'
  ! columba: -: the status '2', first in line 2, is unknown and makes no message unread (see --status)
  $ quietly columba import words.csv --status 2=read --status 1=delivered; receipts words
  b=read b=delivered b=sent
  $ table 'plain 1,Read' 'plain 2,Unread' >plain.csv; quietly columba import plain.csv; receipts plain
  b=read b=sent

A conversation that is read in parts, with more unread messages than an inbox counts.

  $ seq 10300 | awk 'BEGIN { print "chat,id,from,to,ts,text,status" }
  >   { print "long," $1 ",x,y," 1714521600 + $1 ",t" $1 "," ($1 <= 100 ? "read" : $1 <= 9000 ? "delivered" : "sent") }' >long.csv
  $ quietly columba import long.csv --sort-memory 1; columba verify long.csv; columba verify long.csv --sort-memory 1
  10300 messages, 0 missing, 0 extra, 0 different
  10300 messages, 0 missing, 0 extra, 0 different
  $ command columba --format json inbox y | gojq -c '.conversations[] | [.unread, .unread_is_at_least]'
  [10000,true]
  $ for id in $(command columba export long 2>/dev/null | gojq -r 'select(.text | IN("t100", "t101", "t9000", "t9001")).id'); do
  >   command columba --format json receipts long $id | gojq -r .status
  > done | xargs
  read delivered delivered sent

An unread message stops counting when it expires.

  $ quietly columba conversation create brief p q; quietly columba conversation set brief --retention 1h
  $ printf '%s\n' chat,from,to,ts,text,status brief,p,q,$(($(date +%s) - 7200)),old,sent brief,p,q,$(date +%s),new,sent >brief.csv
  $ quietly columba import brief.csv; unread q
  q brief=1

The same holds in a channel, where later messages count too.

  $ fresh 'fanout_members_max: 2'; quietly columba import cqlsh/messages.csv --dialect cqlsh --inbox cqlsh/user_inbox.csv
  $ command columba --format json conversation show team | gojq .is_channel; unread ann bob cy dee
  true
  ann team=0 done=0 pair=0
  bob team=1 pair=3
  cy team=2 done=0
  dee team=4
  $ columba verify cqlsh/messages.csv --dialect cqlsh --inbox cqlsh/user_inbox.csv
  11 messages, 0 missing, 0 extra, 0 different
  ! columba: cqlsh/messages.csv: --inbox cqlsh/user_inbox.csv: these columns are not imported: last_message
  $ quietly columba send --from ann --to team more; eventually says 'team +5' columba inbox dee
  $ quietly columba mark-read --user dee --conversation team; unread dee
  dee team=0

A table of inboxes that cannot be used stops the import before it writes.

  $ fresh; try() { printf '%s\n' "$@" >bad.csv; columba import cqlsh/messages.csv --dialect cqlsh --inbox bad.csv; }
  $ try user_id,conversation_id,unread_count bob,pair,many
  ! columba: cqlsh/messages.csv: --inbox bad.csv: line 2: unread_count 'many' is not a whole number: correct the row
  [2]
  $ try user_id,conversation_id,unread_count ,pair,1
  ! columba: cqlsh/messages.csv: --inbox bad.csv: line 2: user_id '' is not a name: correct the row, or see --null
  [2]
  $ try user_id,conversation_id,unread_count bob,pair
  ! columba: cqlsh/messages.csv: --inbox bad.csv: line 2: the row has fewer fields than the table has columns
  [2]
  $ try user_id,conversation_id,unread_count,last_message_time bob,pair,1,soon
  ! columba: cqlsh/messages.csv: --inbox bad.csv: line 2: last_message_time 'soon' is not a time in a known format; describe it with --time-format
  [2]
  $ try user_id,conversation_id,unread_count bob,other,1
  ! columba: cqlsh/messages.csv: --inbox bad.csv: a row of a conversation without messages was skipped 1 times, first in line 2
  ! columba: cqlsh/messages.csv: --inbox bad.csv: no row has the conversation_id of a message: export both tables from the same keyspace, or omit --inbox
  [2]
  $ try bob,pair,1
  ! columba: cqlsh/messages.csv: --inbox bad.csv: no header has the columns user_id conversation_id unread_count: export the table with a header, and with these names; the file begins with bob, pair, 1
  [2]
  $ columba import cqlsh/messages.csv --dialect cqlsh --inbox nowhere.csv
  ! columba: cqlsh/messages.csv: --inbox nowhere.csv: No such file or directory
  [2]
  $ columba import cqlsh/user_inbox.csv
  ! columba: cqlsh/user_inbox.csv: cannot find the columns: pass --column content=NAME --column created_at=NAME; the file's columns are user_id, last_message_time, conversation_id, last_message, unread_count. If those are values, name all columns with --header; if they are split wrongly, pass --separator
  ! columba: cqlsh/user_inbox.csv: if this is the table of inboxes, import the table of messages and pass this file with --inbox
  [2]
  $ columba inbox bob
  $ misused columba import cqlsh/messages.csv --dialect cqlsh --inbox bad.csv --all-read
  ! columba: --all-read excludes --inbox and --status
  $ misused columba import cqlsh/messages.csv --dialect cqlsh --inbox bad.csv --live
  ! columba: --inbox and --status do not apply with --live
  $ misused columba import cqlsh/messages.csv --dialect cqlsh --status 1=gone
  ! columba: --status must be WORD=sent, WORD=delivered or WORD=read, not '1=gone'
  $ said c a 1 x >log.jsonl; misused columba import log.jsonl --format jsonl --inbox bad.csv
  ! columba: --inbox and --status apply only to a table of messages
