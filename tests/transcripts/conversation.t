`columba conversation` makes conversations and tells of them; `columba members` changes who is in them.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ roles() { quietly columba conversation members --format json "$@"; gojq -c '[.members[] | "\(.name) \(.role)"] | sort' out; }

Who makes it owns it, else who is named first. What follows the name are members too.

  $ columba conversation create trip --by ann --member ben --member cid dan eve
  <id1>
  $ roles trip
  ["ann owner","ben member","cid member","dan member","eve member"]
  $ columba conversation create pair --member ivy hal --format json
  {"conversation":"pair","id":"<id2>","members_given":2,"is_channel":false}
  $ columba conversation members pair --format json
  {"conversation":"pair","members":[{"name":"hal","id":"<id3>","read_up_to":null,"role":"member","joined_at_ms":<now_ms>},{"name":"ivy","id":"<id4>","read_up_to":null,"role":"owner","joined_at_ms":<now_ms>}]}
  $ columba members add pair $'cid\U000e0041'; columba conversation members pair
  hal
  ivy
  cid\u{e0041}
  $ columba conversation create $'notes\U000e0041' --by ann
  <id5>
  $ for name in notes trip; do eventually says $name columba conversation list ann; done
  $ columba conversation list ann
  notes\u{e0041}
  trip
  $ columba conversation list ann --format json
  {"user":"ann","conversations":["notes\udb40\udc41","trip"]}
  $ columba conversation list nobody --format json
  {"user":"nobody","conversations":[]}

What is set is shown, and what is not named stays. A time is shown in the largest unit that it is a number of.

  $ quietly columba conversation create two --member ann ben; columba conversation show two
  two
  id       <id6>
  kind     direct
  created  <now>
  history  from start
  send     all
  add      all
  $ columba conversation title trip $'To the sea\U000e0041' --by ann --may-send admins
  $ columba conversation set trip --history joining --retention 2w --format json
  {"conversation":"trip","done":"set"}
  $ columba conversation show trip
  trip
  id       <id1>
  kind     group
  created  <now>
  title    To the sea\u{e0041}
  history  from joining
  send     admins
  add      all
  kept     14d
  $ columba conversation show trip --format json | sed -E 's/(version":)[0-9]{18}/\1<stamp>/'
  {"conversation":"trip","id":"<id1>","kind":"group","created_at_ms":<now_ms>,"membership_version":<stamp>,"is_channel":false,"title":"To the sea\udb40\udc41","history":"joining","may_send":"admins","may_add":"all","retention_s":1209600}
  $ for time in 25h 90m 61 1; do quietly columba conversation set trip --retention $time
  > command columba conversation show trip | grep kept; done
  kept     25h
  kept     90m
  kept     61s
  kept     1s
  $ columba conversation set trip --may-add admins
  $ for setting in --history=start --may-send=all --retention=forever; do quietly columba conversation set trip $setting; done
  $ command columba conversation show trip | tail -n +5
  title    To the sea\u{e0041}
  history  from start
  send     all
  add      admins

`--by` says who does it, and whether they may.

  $ columba conversation title trip Mine --by ben
  ! columba: changing the settings of trip: NOT_ALLOWED: only admins and owners may change the conversation's settings
  [2]
  $ for act in 'conversation set trip --may-send all' 'members remove trip cid' 'members role trip admin ben'
  > do columba $act --by ben; done
  ! columba: changing the settings of trip: NOT_ALLOWED: only admins and owners may change the conversation's settings
  ! columba: removing members from trip: NOT_ALLOWED: cid can be removed only by an owner; admins may remove ordinary members only
  ! columba: setting a role in trip: NOT_ALLOWED: only an owner may change roles
  [2]
  $ columba members add trip fay --by ben
  ! columba: adding members to trip: NOT_ALLOWED: only admins and owners may add members to this conversation
  [2]
  $ columba members role trip admin ben cid --by ann --format json
  {"conversation":"trip","done":"role","members":["ben","cid"]}
  $ columba members add trip fay gus --by ben --format json
  {"conversation":"trip","done":"add","members":["fay","gus"]}
  $ columba members remove trip dan gus --by ben
  $ columba members role trip owner eve; columba members role trip member cid
  $ quietly columba send --from ben --to trip Bye; eventually says Bye columba inbox ann
  $ columba conversation leave trip --by ann --format json
  {"conversation":"trip","left":"ann"}
  $ columba conversation leave trip --by fay
  $ roles trip
  ["ben admin","cid member","eve owner"]
  $ command columba conversation members trip --as zoe --format json 2> err | gojq -r .error.code
  NOT_A_MEMBER
  $ columba conversation members trip --as zoe
  ! columba: reading the members of trip: NOT_A_MEMBER: the user is not a member of the conversation; add members with: columba members add CONVERSATION USER...
  [2]

Who has left is in it no more, and keeps it in the inbox and in exports.

  $ eventually says left columba inbox ann; columba conversation list ann
  notes\u{e0041}
  $ command columba export --user ann 2> err | grep -c Bye
  1

A conversation that is not there is not one without members.

  $ columba conversation members nowhere
  ! columba: reading conversation nowhere: UNKNOWN_CONVERSATION: there is no such conversation; create it with: columba conversation create NAME --member USER...
  [2]
  $ columba conversation members nowhere --format json
  {"error":{"code":"UNKNOWN_CONVERSATION","text":"there is no such conversation","doing":"reading conversation nowhere","retryable":false,"outcome_unknown":false,"needed":0,"received":0,"retry_after_ms":0}}
  ! {"program":"columba","message":"reading conversation nowhere: UNKNOWN_CONVERSATION: there is no such conversation; create it with: columba conversation create NAME --member USER..."}
  [2]
  $ columba conversation leave $'notes\U000e0041' --by ann; columba conversation members $'notes\U000e0041'
  $ roles $'notes\U000e0041'
  []
  $ columba conversation show $'notes\U000e0041' | head -n 1
  notes\u{e0041}

A large one is a channel, and all its members are listed, each once.

  $ columba conversation create news --member u{1..1100} --format json
  {"conversation":"news","id":"<id7>","members_given":1100,"is_channel":true}
  $ quietly columba conversation members news; sort out | diff - <(printf '%s\n' u{1..1100} | sort)
  $ command columba conversation show news | grep kind
  kind     broadcast, a channel
  $ command columba conversation show news --format json | gojq .is_channel
  true
