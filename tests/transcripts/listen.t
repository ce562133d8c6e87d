`columba listen` prints what happens to a user's conversations as it happens. Bob's phone listens
for him, and his tablet for a program.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ quietly columba sync bob --device phone; quietly columba sync bob -d tablet
  $ "$(type -P columba)" listen bob --device phone >phone 2>&1 & node_pids[8]=$!
  $ "$(type -P columba)" listen bob --device tablet --format json >tablet 2>&1 & node_pids[9]=$!
  $ lines=0; both_have() { (($(wc -l <phone) >= lines && $(wc -l <tablet) >= lines)); }
  $ causes() {
  >   quietly columba "$@"; lines=$((lines + 1)); eventually both_have
  >   tail -q -n 1 phone tablet | steady | sed 's/ $//'
  > }

  $ causes conversation create garden --by ann --member bob
  garden  [joined by ann]
  {"event":"joined","conversation":"garden","conversation_id":"<id1>","id":"<id2>","own":false,"change":"added","users":["ann","bob"],"total":2,"by":"ann"}
  $ causes send --from ann --to garden $'red \e[31m' --mention bob --media-url https://a.example/b; id=$(<out)
  <now>  garden  ann: red \x1b[31m
  {"event":"message","conversation":"garden","conversation_id":"<id1>","id":"<id3>","own":false,"sender":"ann","ts_ms":<now_ms>,"text":"red \u001B[31m","deleted":false,"encrypted":false,"media_url":"https://a.example/b","mentions":["<id4>"]}
  $ causes send --from bob --to garden mine --reply-to $id; own=$(<out)
  <now>  garden  bob: mine
  {"event":"message","conversation":"garden","conversation_id":"<id1>","id":"<id5>","own":true,"sender":"bob","ts_ms":<now_ms>,"text":"mine","deleted":false,"encrypted":false,"reply_to":"<id3>"}

A change comes with who made it, and with the message as it is now.

  $ causes edit --from ann --to garden --message $id tomatoes
  <now>  garden  [edited by ann] ann: tomatoes
  {"event":"edited","conversation":"garden","conversation_id":"<id1>","id":"<id3>","own":false,"sender":"ann","ts_ms":<now_ms>,"text":"tomatoes","deleted":false,"encrypted":false,"media_url":"https://a.example/b","mentions":["<id4>"],"by":"ann"}
  $ causes react --from ann --to garden --message $id $'red\U000e0041'
  <now>  garden  [reaction by ann] ann: tomatoes  {red\u{e0041}}
  {"event":"reaction","conversation":"garden","conversation_id":"<id1>","id":"<id3>","own":false,"sender":"ann","ts_ms":<now_ms>,"text":"tomatoes","deleted":false,"encrypted":false,"media_url":"https://a.example/b","mentions":["<id4>"],"reaction":"red\udb40\udc41","by":"ann"}
  $ causes react --from bob --to garden --message $id ripe
  <now>  garden  [reaction by bob] ann: tomatoes  {red\u{e0041} ripe}
  {"event":"reaction","conversation":"garden","conversation_id":"<id1>","id":"<id3>","own":true,"sender":"ann","ts_ms":<now_ms>,"text":"tomatoes","deleted":false,"encrypted":false,"media_url":"https://a.example/b","mentions":["<id4>"],"reaction":"ripe","by":"bob"}
  $ causes react --from ann --to garden --message $id ''
  <now>  garden  [reaction by ann] ann: tomatoes  {ripe}
  {"event":"reaction","conversation":"garden","conversation_id":"<id1>","id":"<id3>","own":false,"sender":"ann","ts_ms":<now_ms>,"text":"tomatoes","deleted":false,"encrypted":false,"media_url":"https://a.example/b","mentions":["<id4>"],"reaction":null,"by":"ann"}
  $ causes column set --from ann --to garden --message $own colour red
  <now>  garden  [column by ann] bob: mine
  {"event":"column","conversation":"garden","conversation_id":"<id1>","id":"<id5>","own":false,"sender":"bob","ts_ms":<now_ms>,"text":"mine","deleted":false,"encrypted":false,"reply_to":"<id3>","by":"ann"}
  $ causes pin --from ann --to garden --message $own
  <now>  garden  [pinned by ann] bob: mine
  {"event":"pinned","conversation":"garden","conversation_id":"<id1>","id":"<id5>","own":false,"sender":"bob","ts_ms":<now_ms>,"text":"mine","deleted":false,"encrypted":false,"reply_to":"<id3>","by":"ann"}
  $ causes pin --from ann --to garden --message $own --remove
  <now>  garden  [unpinned by ann] bob: mine
  {"event":"unpinned","conversation":"garden","conversation_id":"<id1>","id":"<id5>","own":false,"sender":"bob","ts_ms":<now_ms>,"text":"mine","deleted":false,"encrypted":false,"reply_to":"<id3>","by":"ann"}
  $ causes delete --from ann --to garden --message $id
  <now>  garden  ann: [deleted]
  {"event":"deleted","conversation":"garden","conversation_id":"<id1>","id":"<id3>","own":false,"sender":"ann","ts_ms":<now_ms>,"text":null,"deleted":true,"encrypted":false}

What he does on another device, and what happens to the conversation.

  $ causes mark-read --user bob --conversation garden --up-to $own
  garden  [read up to] <id5>
  {"event":"read up to","conversation":"garden","conversation_id":"<id1>","id":"<id5>","own":true}
  $ causes delete --from bob --to garden --message $own --for-me
  garden  [deleted for oneself] <id5>
  {"event":"deleted for oneself","conversation":"garden","conversation_id":"<id1>","id":"<id5>","own":true}
  $ causes inbox-set --user bob --conversation garden --pinned yes
  garden  [chosen]
  {"event":"chosen","conversation":"garden","conversation_id":"<id1>","id":"<id6>","own":true}
  $ causes members add garden cid --by ann
  garden  [members by ann] added: cid
  {"event":"members","conversation":"garden","conversation_id":"<id1>","id":"<id7>","own":false,"change":"added","users":["cid"],"total":1,"by":"ann"}
  $ causes typing --from cid --to garden
  garden  [typing by cid]
  {"event":"typing","conversation":"garden","conversation_id":"<id1>","id":null,"own":false,"by":"cid"}
  $ causes mark-read --user cid --conversation garden --up-to $own
  garden  [read by cid]
  {"event":"read","conversation":"garden","conversation_id":"<id1>","id":"<id5>","own":false,"by":"cid"}

What is no text is shown by its bytes.

  $ printf 'a\0\xfe\x1f' >bytes; causes send --from ann --to garden - <bytes
  <now>  garden  ann: a\x00\xfe\x1f
  {"event":"message","conversation":"garden","conversation_id":"<id1>","id":"<id8>","own":false,"sender":"ann","ts_ms":<now_ms>,"text":null,"text_hex":"6100fe1f","deleted":false,"encrypted":false}

What is sealed with a key that he does not have says so.

  $ printf %032d 1 >key; causes send --from ann --to garden secret --key-file key
  <now>  garden  ann: [the message is encrypted and no key was given]
  {"event":"message","conversation":"garden","conversation_id":"<id1>","id":"<id9>","own":false,"sender":"ann","ts_ms":<now_ms>,"text":"","deleted":false,"encrypted":true,"problem":"the message is encrypted and no key was given"}
  $ causes members remove garden bob
  garden  [left]
  {"event":"left","conversation":"garden","conversation_id":"<id1>","id":"<id10>","own":false,"change":"removed","users":["bob"],"total":1}

While he listens he is there.

  $ columba presence bob; columba presence bob --format json
  online
  {"user":"bob","online":true,"last_seen_ms":<now_ms>}
  $ columba devices bob | sort
  phone  online
  tablet  online

An interrupt is no failure, and ends the session.

  $ pid=${node_pids[8]}; kill -INT $pid; wait $pid; echo $?; pid=${node_pids[9]}; kill $pid; wait $pid; echo $?
  0
  0
  $ unset 'node_pids[8]' 'node_pids[9]'; columba presence bob; cat phone tablet | wc -l
  last seen <now>
  40
