`columba send` sends a message, and prints its id.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ quietly columba conversation create trip --member ann ben cid
  $ send() { quietly columba send --from ann --to trip "$@"; }

  $ columba send --from ben --to trip 'Who comes?'; first=$(<out)
  <id1>
  $ columba send --from ann --to trip --reply-to $first I --format json; sent=$(<out)
  {"id":"<id2>","conversation":"trip","from":"ann","ts_ms":<now_ms>}
  $ command columba history trip --format json | gojq -c "[.messages[1][\"id\", \"ts_ms\"]] == ($sent | [.id, .ts_ms])"
  true

Repeated with its id it is one message; the id serves no other text.

  $ columba send --from ben --to trip --id $first 'Who comes?'
  <id1>
  $ columba send --from ben --to trip --id $first 'Who goes?'
  ! columba: sending to trip: ID_CONFLICT: this message id is already used for a different body
  [2]

A late message gets a new id, also when it is repeated, unless it is to keep its id.

  $ quietly columba conversation create porch --member ann ben; quietly columba send --from ben --to porch Newer
  $ old=018bcfe5-6800-7000-8000-000765c9255b; late() { command columba send --from ann --id $old "$@" Late; }
  $ moved=$(late --to porch); [ "$moved" != $old ] && [ "$(late --to porch)" = "$moved" ] && echo moved once
  moved once
  $ quietly columba conversation create attic --member ann ben; quietly columba send --from ben --to attic Newer
  $ [ "$(late --to attic --keep-id)" = $old ] && echo kept
  kept

It may mention users, expire, and be of a medium. A dash is standard input without its last line break, but after `--`.

  $ send --mention ben --mention cid 'You two?'
  $ send --mention-everybody --mention ben --expires 90m --reply-to $first 'All of you'
  $ send --expires 1d --type image --media-url https://example.org/sea.png 'The sea'
  $ send --type system 'It rains'
  $ send --media-url https://example.org/map 'The way' --mention-everybody
  $ send --mention=u{1..64} --expires 1w Many
  $ printf 'two\nlines\n\n' | send -
  $ printf 'no break' | send -
  $ printf '\n' | send -; send - < /dev/null
  $ printf '\377\033' | send -
  $ echo unread | send -- -
  $ columba history trip
  <now>  <id1>  ben: Who comes?
  <now>  <id2>  ann: (reply to <id1>) I
  <now>  <id3>  ann: (mentions 2) You two?
  <now>  <id4>  ann: (reply to <id1>, mentions everybody, TTL 5400 s) All of you
  <now>  <id5>  ann: (TTL 86400 s) [image https://example.org/sea.png] The sea
  <now>  <id6>  ann: [system] It rains
  <now>  <id7>  ann: (mentions everybody) [text https://example.org/map] The way
  <now>  <id8>  ann: (mentions 64, TTL 604800 s) Many
  <now>  <id9>  ann: two
      lines
      
  <now>  <id10>  ann: no break
  <now>  <id11>  ann: 
  <now>  <id12>  ann: 
  <now>  <id13>  ann: [not text: --format json shows the bytes]
  <now>  <id14>  ann: -

To a user it goes in the one conversation of the two, whoever writes first.

  $ columba send --from cid --to-user ben Hello --format json
  {"id":"<id15>","conversation":"direct:ben,cid","from":"cid","ts_ms":<now_ms>}
  $ columba send --from ben --to-user cid 'Hello too'
  <id16>
  $ columba history direct:ben,cid
  <now>  <id15>  cid: Hello
  <now>  <id16>  ben: Hello too
  $ columba send --from ben --to-user ben 'Hello me'
  ! columba: sending to ben: INVALID: a direct conversation needs another user; for notes to self, create a conversation with one member
  [2]

A text has up to 65472 bytes.

  $ printf '%65472s\n' | send -
  $ command columba history trip --limit 1 --format json | gojq '.messages[].text | length'
  65472
  $ printf '%65472s\nmore' | columba send --from ann --to trip -
  ! columba: the text has at least 65474 bytes; the limit is 65472 (64 KiB once encrypted)
  [2]
  $ columba send --from ann --to trip "$(printf '%65473s')"
  ! columba: the text has 65473 bytes; the limit is 65472 (64 KiB once encrypted)
  [2]
  $ columba send --from ann --to trip - < .
  ! columba: cannot read standard input: Is a directory
  [2]

Who is refused is told what helps.

  $ columba send --from zoe --to trip Hello
  ! columba: sending to trip: NOT_A_MEMBER: the user is not a member of the conversation; add members with: columba members add CONVERSATION USER...
  [2]
  $ columba send --from ann --to nowhere Hello
  ! columba: sending to nowhere: UNKNOWN_CONVERSATION: there is no such conversation; create it with: columba conversation create NAME --member USER...
  [2]

`columba typing` tells those who listen that somebody writes.

  $ columba typing --from ann --to trip
  $ columba typing --from ann --to trip --format json
  {"from":"ann","conversation":"trip"}
  $ columba typing --from zoe --to trip
  ! columba: notifying trip: NOT_A_MEMBER: the user is not a member of the conversation; add members with: columba members add CONVERSATION USER...
  [2]

With a key, texts are for those who have it; they see what was not sealed.

  $ (umask 077; printf '%064d' 1 > key; printf '%064d' 2 > other)
  $ send Open; send --key-file key --mention ben --type file Secret
  $ columba history trip --limit 2 --key-file key
  <now>  <id17>  ann: [not encrypted] Open
  <now>  <id18>  ann: (mentions 1) [file] Secret
  $ columba history trip --limit 1 --key-file key --format json
  {"conversation":"trip","more":true,"messages":[{"id":"<id18>","sender":"ann","ts_ms":<now_ms>,"text":"Secret","mentions":["<id19>"],"type":"file","encrypted":true}]}
  $ columba history trip --limit 1 --key-file other
  <now>  <id18>  ann: [the message was encrypted with another key]
  $ columba history trip --limit 1 --format json
  {"conversation":"trip","more":true,"messages":[{"id":"<id18>","sender":"ann","ts_ms":<now_ms>,"text":"","mentions":["<id19>"],"type":"file","encrypted":true,"problem":"the message is encrypted and no key was given"}]}
  $ eventually says Secret columba inbox cid --limit 1 --key-file key
  $ columba inbox cid --limit 1 | sed -n 's/.* ann:/ann:/p'
  ann: [the message is encrypted and no key was given]

Deleting a file that is not there succeeds, but not in silence.

  $ quietly columba conversation create album --member fay --member gus
  $ echo photo >photo; quietly columba send --from fay --to album --file photo ''
  $ file=$(command columba files list fay | gojq -r .id)
  $ columba files delete gus $file
  ! columba: gus has no file with this id
  $ columba files delete fay $file; columba files list fay
