`columba import --dry-run` reads a chat log and tells what it has. No node is asked.

  $ . "$TRANSCRIPTS/world.sh"; . "$TRANSCRIPTS/logs.sh"
  $ { said a ann 2 x; said a ben 1 x; said a eve 3 x; said b ann 1 x; said b cy 2 x
  >   echo '{"conversation":"a","members":["ann","ben","dan","fay"],"members_are_all":true}'; } >log
  $ columba import log --dry-run
  5 messages in 2 conversations with 6 members; 0 bad lines, 0 conversations failed; nothing was written (--dry-run)
    a
      can read: ann, ben, dan, fay
      wrote, but cannot read: eve
    b
      can read: ann, cy
  ! columba: log: line 2: this message is older than an earlier one in its conversation
  ! columba: log: 1 messages in 1 conversations were out of time order and have been sorted (--sort hides this note)
  ! columba: no cluster was read (see --contact), so this holds only for conversations that are not stored yet
  $ gzip <log >packed; ln -s packed link; columba import link --dry-run --live --sort --format jsonl --format json
  {"messages":5,"conversations":2,"members":6,"bad_lines":0,"failed":0,"differing":0,"dry_run":true,"names":["a","b"],"readers":[{"conversation":"a","members":["ann","ben","dan","fay"],"other_senders":["eve"]},{"conversation":"b","members":["ann","cy"],"other_senders":[]}]}
  ! {"program":"columba","message":"no cluster was read (see --contact), so this holds only for conversations that are not stored yet"}

It lists every conversation.

  $ for i in $(seq 22); do said c$i ann 1 x; done | command columba import - --dry-run | tail -n 2
  columba: no cluster was read (see --contact), so this holds only for conversations that are not stored yet
    c22
      can read: ann

Bad lines are named, twenty of them, and fail it. What is left out is said all the same.

  $ (said a ann 1 x '"mood":1'; yes 1 | head -n 22) >bad
  $ fewer columba import bad --dry-run
  1 messages in 1 conversations with 1 members; 22 bad lines, 0 conversations failed; nothing was written (--dry-run)
  23:! columba: bad: line 21: not JSON: '[' or '{' expected near '1' at column 1
  24:! columba: bad: "mood" was skipped 1 times, first in line 1
  25:! columba: bad: \xe2\x80\xa6 2 more bad lines (esc)
  26:! columba: no cluster was read (see --contact), so this holds only for conversations that are not stored yet
  [2]
  $ head -n 21 bad | fewer columba import - --dry-run --format json --format text
  1 messages in 1 conversations with 1 members; 20 bad lines, 0 conversations failed; nothing was written (--dry-run)
  22:! columba: -: line 20: not JSON: '[' or '{' expected near '1' at column 1
  23:! columba: -: line 21: not JSON: '[' or '{' expected near '1' at column 1
  24:! columba: -: "mood" was skipped 1 times, first in line 1
  25:! columba: no cluster was read (see --contact), so this holds only for conversations that are not stored yet
  [2]
  $ columba import --dry-run - <<<'12:00 ann hello'
  0 messages in 0 conversations with 0 members; 1 bad lines, 0 conversations failed; nothing was written (--dry-run)
  ! columba: -: line 1: not JSON: '[' or '{' expected near '12' at column 2
  ! columba: -: no line is a message; choose the format with --format csv, slack, telegram, whatsapp or irc
  [2]
  $ columba import --dry-run --format whatsapp - <<<'12:00 <ann> hello'
  0 messages in 0 conversations with 0 members; 1 bad lines, 0 conversations failed; nothing was written (--dry-run)
  ! columba: -: line 1: not the start of a WhatsApp message
  [2]
  $ columba import --dry-run --format telegram - <<<'{"messages":[1]}'
  0 messages in 0 conversations with 0 members; 1 bad lines, 0 conversations failed; nothing was written (--dry-run)
  ! columba: -: message 1: not a message with a date
  [2]
  $ columba import --dry-run - </dev/null
  0 messages in 0 conversations with 0 members; 0 bad lines, 0 conversations failed; nothing was written (--dry-run)
  ! columba: -: it contains no messages
  $ columba import nowhere; columba verify nowhere
  ! columba: nowhere: No such file or directory
  ! columba: nowhere: No such file or directory
  [2]

Where the name of a file tells no conversation, and no folder is named that does, it has to be given.

  $ echo '[31.12.20, 10:00:00] ann: x' >_chat.txt
  $ columba import --format whatsapp --timezone UTC --dry-run _chat.txt
  ! columba: _chat.txt: cannot derive a conversation name from the file name: pass --conversation NAME
  [2]
  $ for file in - /dev/stdin <(cat _chat.txt); do
  >   command columba import --format whatsapp --dry-run $file <_chat.txt 2>&1 | grep -c -- --conversation
  > done | xargs
  1 1 1

Options are checked before the file is read.

  $ wrong() { columba import nowhere "$@" >shown; echo "$? $(head -n 1 shown)"; }
  $ wrong --format xml; wrong more; columba import | head -n 1
  1 ! columba: --format: there is no format 'xml'
  1 ! columba: unexpected argument 'more' (quote text that contains spaces)
  ! columba: an argument is missing
  $ for day in 2024-02-30 2024-5-1 2024-05-01x today; do wrong --date $day; done
  1 ! columba: --date: invalid date '2024-02-30'; use YYYY-MM-DD
  1 ! columba: --date: invalid date '2024-5-1'; use YYYY-MM-DD
  1 ! columba: --date: invalid date '2024-05-01x'; use YYYY-MM-DD
  1 ! columba: --date: invalid date 'today'; use YYYY-MM-DD
  $ for zone in Mars/Olympus ../zoneinfo/UTC; do wrong --timezone $zone; done
  1 ! columba: --timezone: there is no zone 'Mars/Olympus' in /usr/share/zoneinfo
  1 ! columba: --timezone: there is no zone '../zoneinfo/UTC' in /usr/share/zoneinfo
  $ wrong --timezone Europe
  1 ! columba: --timezone: there is no zone 'Europe' in /usr/share/zoneinfo
  $ wrong --timezone zone.tab
  1 ! columba: --timezone: there is no zone 'zone.tab' in /usr/share/zoneinfo
  $ wrong --rate 5; wrong --devices 5
  1 ! columba: --rate applies only with --live
  1 ! columba: --devices applies only with --live
  $ for n in 0 1000001; do wrong --live --rate $n; wrong --live --devices $n; done
  1 ! columba: --rate must be a number from 1 to 1000000, not '0'
  1 ! columba: --devices must be a number from 1 to 1000000, not '0'
  1 ! columba: --rate must be a number from 1 to 1000000, not '1000001'
  1 ! columba: --devices must be a number from 1 to 1000000, not '1000001'
  $ wrong --live --rate 1000000 --devices 1000000
  2 ! columba: nowhere: No such file or directory
  $ for command in import verify export 'import --live --all-senders'; do
  >   columba $command log --key-file nowhere >shown; echo "$? $(grep -c key-file shown)"
  > done
  2 1
  2 1
  2 2
  2 1

They tell what a log does not: its name, its day, its zone. The zone of this machine does not count.

  $ up; echo '12:00 <ann> hello' >irc
  $ columba import irc --format irc --conversation yard --date 2024-02-29 --timezone Asia/Tokyo
  1 messages in 1 conversations with 1 members; 0 bad lines, 0 conversations failed
    yard
  $ TZ=Asia/Tokyo columba import irc --format irc --conversation yard --date 2024-02-29
  1 messages in 1 conversations with 1 members; 0 bad lines, 0 conversations failed
    yard
  ! columba: irc: the file's times have no zone and are read as UTC; set one with --timezone, such as Europe/Berlin
  $ columba history yard
  2024-02-29 03:00:00Z  <id1>  ann: hello
  2024-02-29 12:00:00Z  <id2>  ann: hello
  $ columba verify irc --format irc --conversation yard --date 2024-03-01 --timezone UTC
  1 messages, 1 missing, 2 extra, 0 different
  ! columba: yard: message <id1>: not in the file
  ! columba: yard: message <id2>: not in the file
  ! columba: yard: message <id3>: missing
  [2]

On a terminal each step has its bar, which is wiped before anything is said.

  $ bars import log --sort
  stored already [##############################] 2/2
  conversations [##############################] 2/2
  channels [##############################] 2/2
  messages [##############################] 5/5
  inboxes [##############################] 6/6
  5 messages in 2 conversations with 6 members; 0 bad lines, 0 conversations failed
  $ bars verify log --sort '2>complaints'; cat complaints
  5 messages, 0 missing, 0 extra, 0 different
  $ bars verify log --sort
  stored already [##############################] 2/2
  verify [##############################] 5/5
  5 messages, 0 missing, 0 extra, 0 different
  $ bars export a b -o copy | sed 's/ [1-5]$/ <so far>/'
  export <so far>
  5 messages in 2 conversations

A node that does not answer is waited for as long as `--timeout` says.

  $ kill -STOP ${node_pids[1]}
  $ for command in import verify 'import --live --all-senders'; do
  >   timeout 20 columba $command log --sort --timeout 20 2>/dev/null; echo $?
  > done
  2
  2
  2
