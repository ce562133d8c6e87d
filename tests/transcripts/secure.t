`columba secure` writes what only the members' devices can read. A user's first device is linked by
itself; its keys lie in the data folder, for nobody else to see.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ quietly columba conversation create garden --by bob --member ann
  $ eventually says garden columba inbox bob
  $ quietly columba sync bob --secure; quietly columba sync bob --device plain
  $ find share -printf '%m %p\n' | sort -k 2
  700 share
  700 share/columba
  700 share/columba/bob
  600 share/columba/bob/secure%20terminal.keys
  600 share/columba/bob/secure%20terminal.keys-lock

A device without keys listens all the while, and so shows when something has come for Bob.

  $ "$(type -P columba)" listen bob --device plain >plain & node_pids[9]=$!
  $ lines=0; has_come() { (($(wc -l <plain) >= lines)); }
  $ comes() { lines=$((lines + 1)); eventually has_come; columba sync bob --secure "$@"; }

  $ columba secure send ann garden tomatoes; id=$(<out)
  <id1>
  $ comes
  <now>  garden  ann: tomatoes
  $ steady plain
  <now>  garden  ann: [end-to-end encrypted: read it with --secure]
  $ columba history garden
  <now>  <id1>  ann: [secure] [end-to-end encrypted]
  $ columba secure send ann garden ripe --reply-to $id --format json; reply=$(gojq -r .id out)
  {"id":"<id2>","conversation":"garden","from":"ann","ts_ms":<now_ms>}
  $ comes --format json
  {"event":"message","conversation":"garden","conversation_id":"<id3>","id":"<id2>","own":false,"sender":"ann","ts_ms":<now_ms>,"text":"ripe","deleted":false,"encrypted":true,"reply_to":"<id1>"}

What was not encrypted says so: the nodes may have written it.

  $ quietly columba send --from ann --to garden forged; comes
  <now>  garden  [not encrypted] ann: forged

Edits, reactions and deletions are encrypted too.

  $ columba secure edit ann garden $id potatoes --format json; comes
  {"change":"<id4>","conversation":"garden","from":"ann","message":"<id1>"}
  <now>  garden  [edited by ann] ann: potatoes
  $ columba secure react ann garden $id yes; comes --format json
  <id5>
  {"event":"reaction","conversation":"garden","conversation_id":"<id3>","id":"<id1>","own":false,"sender":"ann","ts_ms":<now_ms>,"text":"","deleted":false,"encrypted":true,"reaction":"yes","by":"ann"}
  $ columba secure delete ann garden $id; comes
  <id6>
  <now>  garden  ann: [deleted]
  $ columba secure delete bob garden $reply --for-me; comes
  <id7>
  garden  [deleted for oneself] <id2>
  $ columba secure edit bob garden $reply mine
  ! columba: changing a message in garden: NOT_THE_SENDER: only the sender of the message may do this
  [2]

What the nodes do in a member's name is refused, and counted.

  $ forged() {
  >   quietly columba secure send ann garden kept; id=$(<out); comes >/dev/null
  >   quietly columba delete --to garden --message $id --unsigned "$@"
  > }
  $ forged --from ann; comes
  <now>  garden  ann: [the nodes report that it was deleted, but none of the sender's linked devices signed the deletion]
  $ forged --from bob --for-me; comes
  garden  [deleted for oneself] <id8>: the nodes report that this user deleted it, but none of the user's devices signed the deletion
  $ forged --from bob --for-me; comes --format json
  {"event":"deleted for oneself","conversation":"garden","conversation_id":"<id3>","id":"<id9>","own":true,"problem":"the nodes report that this user deleted it, but none of the user's devices signed the deletion"}
  $ columba secure refused bob
       0 rosters    forged or outdated device lists
       0 packages   key packages that are invalid or belong to another device
       0 commits    invalid group changes
       0 replays    messages that reuse a key
       0 splits     messages that were altered or come from a split group
       3 forgeries  messages and changes with a forged sender
       0 welcomes   invitations that are invalid or lead to another group
       0 withheld   messages that are missing although later ones arrived
  Most recent: <now>

Members come and go, and all see the same group.

  $ quietly columba members role garden owner ann
  $ quietly columba sync cid --secure; quietly columba sync dora --secure
  $ columba secure add ann garden cid dora --format json
  {"conversation":"garden","done":"add","members":["cid","dora"]}
  $ columba secure remove ann garden dora --format json
  {"conversation":"garden","done":"remove","members":["dora"]}
  $ columba secure compare ann garden | tr 0-9 '[#*]' | head -n 1; tail -n 1 out; digits=$(head -n 1 out | xargs)
      ##### ##### ##### ##### ##### #####
  3 devices, epoch 3. Every member sees the same, unless the nodes have split the group
  $ columba secure compare ann garden --format json | sed "s/$digits/<the same>/"
  {"conversation":"garden","epoch":3,"devices":3,"digits":"<the same>","waiting":[]}
  $ columba secure add ann garden dora; columba secure remove ann garden cid
  $ quietly columba secure compare ann garden; tail -n 1 out | cut -d . -f 1
  3 devices, epoch 5
  $ command columba secure compare ann garden --format json | gojq -c '[.devices, .epoch]'
  [3,5]

What fails ends with 2, and has no result.

  $ for act in 'add ann nowhere cid' 'send ann nowhere text' 'compare ann nowhere'
  > do command columba secure $act --format json >out 2>err; echo $? $(gojq .error.doing out); done
  2 "changing the members of nowhere"
  2 "sending to nowhere"
  2 "reading the group of nowhere"
