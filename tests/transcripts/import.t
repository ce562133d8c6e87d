`columba import` brings a chat log into the cluster, and `columba verify` reads it back.

  $ . "$TRANSCRIPTS/world.sh"; . "$TRANSCRIPTS/logs.sh"; up 1 "fanout_members_max: 3"
  $ { said garden ann 1 one; said garden ben 2 two '"type":"image","media_url":"http://x"'
  >   said garden eve 3 three '"mentions":["ann"]'; said hall ann 4 four; said hall dan 5 five
  >   echo '{"conversation":"garden","members":["ann","ben",{"name":"cy","read_up_to":null}],"members_are_all":true}'
  >   echo '{"conversation":"hall","members":["ben","cy"],"created_at_ms":1714000000000}'
  >   echo '{"conversation":"empty","members":["ann"],"created_at_ms":1713000000000}'; } >log
  $ command columba verify log 2>/dev/null
  5 messages, 5 missing, 0 extra, 0 different
  [2]
  $ columba import log
  5 messages in 3 conversations with 8 members; 0 bad lines, 0 conversations failed
  $ columba verify log
  5 messages, 0 missing, 0 extra, 0 different

Conversations are as old as the log says, or as their first message. Who has left is no member.
Members have read everything, unless the log says otherwise.

  $ columba export garden hall empty
  {"conversation":"garden","created_at_ms":1714521601000,"members":[{"name":"ann","read_up_to":"<id1>"},{"name":"cy","read_up_to":null},{"name":"ben","read_up_to":"<id1>"}],"members_are_all":true,"kind":"group"}
  {"conversation":"garden","id":"<id2>","sender":"ann","ts_ms":1714521601000,"text":"one"}
  {"conversation":"garden","id":"<id3>","sender":"ben","ts_ms":1714521602000,"text":"two","type":"image","media_url":"http://x"}
  {"conversation":"garden","id":"<id1>","sender":"eve","ts_ms":1714521603000,"text":"three","mentions":["<id4>"]}
  {"conversation":"hall","created_at_ms":1714000000000,"members":[{"name":"ben","read_up_to":"<id5>"},{"name":"cy","read_up_to":"<id5>"},{"name":"ann","read_up_to":"<id5>"},{"name":"dan","read_up_to":"<id5>"}],"members_are_all":true,"kind":"broadcast"}
  {"conversation":"hall","id":"<id6>","sender":"ann","ts_ms":1714521604000,"text":"four"}
  {"conversation":"hall","id":"<id5>","sender":"dan","ts_ms":1714521605000,"text":"five"}
  {"conversation":"empty","created_at_ms":1713000000000,"members":[{"name":"ann","read_up_to":null}],"members_are_all":true,"kind":"direct"}
  $ columba inbox cy; columba inbox eve
  CONVERSATION UNREAD LAST MESSAGE         ID                                   TEXT
  hall              0 2024-05-01 00:00:05Z <id5> dan: five
  garden            0 2024-05-01 00:00:03Z <id1> eve: three

The hall has so many members that it is a channel, whose messages reach inboxes all the same.

  $ quietly columba send --from ann --to hall later
  $ eventually says later columba inbox dan; columba inbox dan
  CONVERSATION UNREAD LAST MESSAGE         ID                                   TEXT
  hall              1 <now> <id7> ann: later

It may be run again. Whatever is stored under an id stays, and that fails it.

  $ columba import log --format json
  {"messages":5,"conversations":3,"members":8,"bad_lines":0,"failed":0,"differing":0}
  $ (sed 's/"image"/"video"/' log; echo '{}'; echo '{}') | columba import - --format json
  {"messages":5,"conversations":3,"members":8,"bad_lines":2,"failed":0,"differing":1}
  ! {"program":"columba","message":"-: line 9: \"conversation\" is missing"}
  ! {"program":"columba","message":"-: line 10: \"conversation\" is missing"}
  ! {"program":"columba","message":"importing garden: 1 messages differ from the stored ones, which were kept"}
  ! {"program":"columba","message":"1 messages differ from the stored messages with the same ids, which were kept; the key, the text or the file has changed ('columba verify' lists them)"}
  [2]
  $ sed 's/"image"/"video"/' log | columba import -
  5 messages in 3 conversations with 8 members; 0 bad lines, 0 conversations failed
  ! columba: importing garden: 1 messages differ from the stored ones, which were kept
  ! columba: 1 messages differ from the stored messages with the same ids, which were kept; the key, the text or the file has changed ('columba verify' lists them)
  [2]
  $ echo '{}' | cat log - | columba import -
  5 messages in 3 conversations with 8 members; 1 bad lines, 0 conversations failed
  ! columba: -: line 9: "conversation" is missing
  [2]

`verify` names what is missing, what is not in the file, and what differs.

  $ { sed 's/"image"/"video"/; s/\["ann"\]}$/["ben"]}/' log; said garden ann 0 x; said hall ann 6 x
  >   said none ann 1 x; echo '{}'; } >other
  $ columba verify other --sort | sed 's/ <id.*>//' | sort
  ! columba: garden: message: another reply, mention, lifetime or medium
  ! columba: garden: message: another type
  ! columba: garden: message: missing
  ! columba: hall: message: missing
  ! columba: hall: message: not in the file
  ! columba: none: message: missing
  ! columba: other: line 12: "conversation" is missing
  8 messages, 3 missing, 1 extra, 2 different
  $ columba verify other --sort --format json | head -n 1
  {"messages":8,"missing":3,"extra":1,"different":2,"conversations":4,"bad_lines":1,"unsealed":0,"unchecked":0}
  $ sed '/"two"/d' log | grep garden | columba verify -
  2 messages, 0 missing, 1 extra, 0 different
  ! columba: garden: message <id3>: not in the file
  [2]

Twenty conversations that differ are named.

  $ many() { for i in $(seq $1); do said m$i ann 1 x "\"type\":$2"; done | columba import -; }
  $ many 21 1; many 20 2 | grep -c '; kept\|more'; many 21 2 | grep -n more
  21 messages in 21 conversations with 21 members; 0 bad lines, 0 conversations failed
  0
  22:! columba: \xe2\x80\xa6 1 more failures (esc)

Logs that overlap meet in the same messages, also within one stamp, and new lines find their places.
Where nothing meets, a log that ends in a stamp has its first lines.

  $ at() { for text in "${@:3}"; do said $1 ann $2 $text; done; }
  $ (at o 1 b d; at o 2 x; at o 3 h; at o 5 m n) | quietly columba import -
  $ (at o 0 0; at o 1 a b c d e; at o 3 g h; at o 4 i; at o 5 k l) >more
  $ quietly columba import more; quietly columba import more
  $ at o 5 p | quietly columba import -; (at o 1 f; at o 6 z) | quietly columba import -
  $ texts o
  0 a b c d e f x g h i k l m n p z
  $ columba verify more | head -n 1
  11 messages, 0 missing, 6 extra, 0 different
  $ (at o 1 a $(seq 300) b; at o 3 g h; at o 5 m $(seq 300) n) | columba import -
  606 messages in 1 conversations with 1 members; 0 bad lines, 0 conversations failed
  ! columba: 600 messages do not fit between stored messages with the same time: they are placed next to those, not in the file's order

So do logs of the first moment that there is.

  $ at zero -1714521600 b | quietly columba import -; at zero -1714521600 a b | quietly columba import -
  $ texts zero
  a b

A conversation without messages is of today, unless the log says otherwise.

  $ echo '{"conversation":"bare","members":["ann"]}' | quietly columba import -; columba export bare
  {"conversation":"bare","created_at_ms":<now_ms>,"members":[{"name":"ann","read_up_to":null}],"members_are_all":true,"kind":"direct"}

A stamp may have more messages than a call and a page, and a conversation more members than a call.

  $ (at long 1 $(seq 1100); at long 2 end) >long
  $ gojq -nc '{conversation: "long", members: [range(501) | "u\(.)"]}' >>long
  $ sed 1d long | columba import -; columba import long; columba verify long
  1100 messages in 1 conversations with 502 members; 0 bad lines, 0 conversations failed
  1101 messages in 1 conversations with 502 members; 0 bad lines, 0 conversations failed
  1101 messages, 0 missing, 0 extra, 0 different
  $ test "$(texts long)" = "$(echo $(seq 1100) end)"
  $ for user in u0 u498 u499 u500; do columba inbox $user | tail -n 1; done
  long              0 2024-05-01 00:00:02Z <id17> ann: end
  long              0 2024-05-01 00:00:02Z <id17> ann: end
  long              0 2024-05-01 00:00:02Z <id17> ann: end
  long              0 2024-05-01 00:00:02Z <id17> ann: end
  $ sed -n '22,$p' long | fewer columba verify -
  1080 messages, 0 missing, 21 extra, 0 different
  19:! columba: long: message <id35>: not in the file
  20:! columba: long: message <id36>: not in the file
  21:! columba: long: message <id37>: not in the file
  22:! columba: \xe2\x80\xa6 1 more differences (esc)
  [2]
  $ sed -n '21,$p' long | fewer columba verify -
  1081 messages, 0 missing, 20 extra, 0 different
  18:! columba: long: message <id34>: not in the file
  19:! columba: long: message <id35>: not in the file
  20:! columba: long: message <id36>: not in the file
  21:! columba: long: message <id37>: not in the file
  [2]

Large messages go in calls that nodes take.

  $ large=$(printf %065000d 0); for i in $(seq 13); do said large ann $i $large; done >large
  $ columba import large; columba verify large
  13 messages in 1 conversations with 1 members; 0 bad lines, 0 conversations failed
  13 messages, 0 missing, 0 extra, 0 different

So do many with what stands beside their texts, and more than may be under way.

  $ bulk() { gojq -nc "range($1) | {conversation: \"bulk\", sender: \"ann\", ts_ms: (. + $2), text: \"\"} + $3" | columba import -; }
  $ bulk 500 0 '{media_url: ("u" * 2048)}'; bulk 5200 500 '{mentions_everybody: true, text: ("x" * 350)}'
  500 messages in 1 conversations with 1 members; 0 bad lines, 0 conversations failed
  5200 messages in 1 conversations with 1 members; 0 bad lines, 0 conversations failed

What was edited since is met by its newest text, and what follows it is brought.

  $ at ed 1 a | quietly columba import -; id=$(id_of ed a)
  $ for text in b c; do quietly columba edit --from ann --to ed --message $id $text; done
  $ (command columba export ed; at ed 2 d) | quietly columba import -; texts ed
  c d

With a key messages are sealed. Without it, or with another, they cannot be told to be the same;
and what is not sealed is named when a key is given.

  $ printf %032d 1 >key; printf %032d 2 >wrong; chmod 600 key wrong; at safe 1 secret gone >safe
  $ columba import safe --key-file key; columba verify safe --key-file key
  2 messages in 1 conversations with 1 members; 0 bad lines, 0 conversations failed
  2 messages, 0 missing, 0 extra, 0 different
  $ columba verify safe --key-file wrong
  2 messages, 0 missing, 0 extra, 2 different
  ! columba: safe: message <id38>: the message was encrypted with another key
  ! columba: safe: message <id39>: the message was encrypted with another key
  [2]
  $ columba import safe --key-file wrong
  2 messages in 1 conversations with 1 members; 0 bad lines, 0 conversations failed
  ! columba: importing safe: 2 messages differ from the stored ones, which were kept
  ! columba: 2 messages differ from the stored messages with the same ids, which were kept; the key, the text or the file has changed ('columba verify' lists them)
  [2]
  $ at zero -1714521600 a b | columba verify - --key-file key --format json
  {"messages":2,"missing":0,"extra":0,"different":0,"conversations":1,"bad_lines":0,"unsealed":2,"unchecked":0}
  ! {"program":"columba","message":"zero: message <id40>: not sealed"}
  ! {"program":"columba","message":"zero: message <id41>: not sealed"}
  ! {"program":"columba","message":"2 messages are stored unencrypted although a key is set: the nodes' operator can read them and could have forged them"}
  [2]

Nobody can read what was deleted, so it does not count as unsealed.

  $ gone=$(command columba export safe --key-file key | gojq -r 'select(.text == "gone").id')
  $ quietly columba delete --from ann --to safe --message $gone --key-file key
  $ columba verify safe --key-file key
  2 messages, 0 missing, 0 extra, 1 different
  ! columba: safe: message <id39>: deleted since
  [2]
