`columba edit`, `delete`, `react`, `pin` and `column` change a message, and print the id of the change.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ cat > log <<'END'
  > {"conversation":"trip","members":["ann","ben","cid"]}
  > {"conversation":"trip","sender":"ann","ts_ms":1700000000000,"text":"At nien"}
  > {"conversation":"trip","sender":"ben","ts_ms":1700000060000,"text":"Too early"}
  > {"conversation":"trip","sender":"cid","ts_ms":1700000060001,"text_hex":"ff","type":7}
  > {"conversation":"trip","sender":"ann","ts_ms":1700000180000,"text":"By"}
  > END
  $ quietly columba import log; quietly columba history trip
  $ { read -r _ _ one _; read -r _ _ two _; read -r _ _ three _; read -r _ _ four _; } < out
  $ change() { quietly columba "$1" --from "$2" --to trip --message "${@:3}"; }

An edit that is repeated with its id does not take the place of a later one. Only the sender edits.

  $ columba edit --from ann --to trip --message $one 'At nine'; early=$(<out)
  <id1>
  $ columba edit --from ann --to trip --message $one 'At ten' --format json
  {"change":"<id2>","conversation":"trip","from":"ann","message":"<id3>"}
  $ columba edit --from ann --to trip --message $one --change $early 'At nine'
  <id1>
  $ columba edit --from ben --to trip --message $one 'At noon'
  ! columba: changing a message in trip: NOT_THE_SENDER: only the sender of the message may do this
  [2]

A member has one reaction, and takes it back by an empty one.

  $ change react ben $one no; change react ben $one +1; change react cid $one ok
  $ change react ann $two ?!; change react ann $two ''; change react ben $four $'?\U000e0041'; change edit ann $four Bye
  $ change column ben $one set place harbour; change column ben $one set colour red
  $ change column cid $one remove colour; change column cid $two set bytes $'\377'
  $ change pin cid $one; change pin cid $two; change pin ann $two --remove
  $ columba history trip
  2023-11-14 22:13:20Z  <id3>  ann: At ten [edited] {ok +1}
  2023-11-14 22:14:20Z  <id4>  ben: Too early
  2023-11-14 22:14:20Z  <id5>  cid: [secure] [end-to-end encrypted]
  2023-11-14 22:16:20Z  <id6>  ann: Bye [edited] {?\u{e0041}}
  $ columba history trip --limit 2 --before $three --format json
  {"conversation":"trip","more":false,"messages":[{"id":"<id3>","sender":"ann","ts_ms":1700000000000,"text":"At ten","edits":2,"edited_ts_ms":<now_ms>,"reactions":[{"user":"<id7>","text":"ok"},{"user":"<id8>","text":"+1"}],"columns":[{"name":"place","value":"harbour"}],"type":"text","pinned_by":"<id7>","encrypted":false},{"id":"<id4>","sender":"ben","ts_ms":1700000060000,"text":"Too early","columns":[{"name":"bytes","value":null,"value_hex":"ff"}],"type":"text","encrypted":false}]}
  $ columba history trip --pinned
  2023-11-14 22:13:20Z  <id3>  ann: At ten [edited] {ok +1}

Each of them is repeated by its id.

  $ for again in 'react ok' pin 'column set a b' 'delete --for-me'; do set -- $again
  > change $1 cid $two "${@:2}"; id=$(<out); change $1 cid $two "${@:2}" --change $id; grep -c $id out; done
  1
  1
  1
  1

What is deleted for oneself others still read. Of what is deleted for everyone the place stays.

  $ columba history trip --as cid --before $three
  2023-11-14 22:13:20Z  <id3>  ann: At ten [edited] {ok +1}
  $ columba history trip --as cid --around $one --limit 2
  2023-11-14 22:13:20Z  <id3>  ann: At ten [edited] {ok +1}
  2023-11-14 22:14:20Z  <id5>  cid: [secure] [end-to-end encrypted]
  $ change delete ben $two
  $ columba history trip --before $three
  2023-11-14 22:13:20Z  <id3>  ann: At ten [edited] {ok +1}
  2023-11-14 22:14:20Z  <id4>  ben: [deleted]
  $ columba history trip --before $three --after $one --format json
  {"conversation":"trip","more":false,"messages":[{"id":"<id4>","sender":"ben","ts_ms":1700000060000,"text":null,"deleted":true}]}
  $ columba history trip --before $three --without-deleted
  2023-11-14 22:13:20Z  <id3>  ann: At ten [edited] {ok +1}

An encrypted message takes no plain edit or reaction.

  $ columba edit --from cid --to trip --message $three 4321
  ! columba: changing a message in trip: NOT_ALLOWED: the message is end-to-end encrypted and this edit is not: use columba secure edit, or columba_secure_edit
  [2]
  $ columba react --from ben --to trip --message $three ok
  ! columba: changing a message in trip: NOT_ALLOWED: the message is end-to-end encrypted and this change is not: use columba secure, or the calls in columba_secure.h
  [2]

Devices would keep an encrypted message whose deletion nobody has signed, so that has to be meant.

  $ columba delete --from cid --to trip --message $three
  ! columba: the message is end-to-end encrypted, and devices keep it unless the deletion is signed: use columba secure delete USER CONVERSATION ID. With --unsigned only the nodes delete it, and devices count that as a forgery
  [2]
  $ columba delete --from ann --to trip --message $three --for-me
  ! columba: the message is end-to-end encrypted, and devices keep it unless the deletion is signed: use columba secure delete USER CONVERSATION ID --for-me. With --unsigned only the nodes delete it, and devices count that as a forgery
  [2]
  $ change delete cid $three --unsigned; columba history trip --limit 2
  2023-11-14 22:14:20Z  <id5>  cid: [deleted]
  2023-11-14 22:16:20Z  <id6>  ann: Bye [edited] {?\u{e0041}}

What is sealed is not shown without the key.

  $ (umask 077; printf '%064d' 1 > key)
  $ change react ann $one secret --key-file key; change column ann $one set place secret --key-file key
  $ columba history trip --before $two
  2023-11-14 22:13:20Z  <id3>  ann: At ten [edited] {ok +1 ?}
  $ gojq -c '.messages[] | [.reactions[].text], .columns' <(command columba history trip --before $two --format json)
  ["ok","+1",null]
  [{"name":"place","value":null}]
