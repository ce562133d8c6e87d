`columba archive` keeps a device's encrypted history on the nodes for the user's other devices, and
`columba search` looks through what a device has.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ quietly columba conversation create garden --by ann --member bob
  $ odd=$'shed\U000e0041'; eventually says garden columba inbox ann
  $ columba archive key ann
  ! columba: ~/share/columba/ann/terminal%20of%20*: it has no archive: create or join one (glob)
  [2]
  $ columba archive sync ann
  ! columba: saving to the archive: NOT_FOUND: this device has no archive: create or join one
  [2]
  $ for text in 'red tomatoes' $'green\ntomatoes \e[0m' potatoes; do quietly columba secure send bob garden "$text"; done
  $ has() { command columba archive sync ann; says . columba search ann "$1"; }; eventually has potatoes

The recovery key is printed only when it is made.

  $ columba archive create ann >/dev/null; cp out key; tr 0-9a-f x <key; cat err
  xxxxxxxx-xxxxxxxx-xxxxxxxx-xxxxxxxx-xxxxxxxx-xxxxxxxx-xxxxxxxx-xxxxxxxx
  columba: keep this recovery key away from your devices: anyone who has it can read your history, and it is shown only once
  $ columba archive key ann
  ! columba: *: it does not keep the recovery key: if that is lost, create a new archive (glob)
  [2]
  $ columba archive sync ann
  messages loaded: 0, still to be saved: 0

A new device loads it by that key.

  $ new() { columba archive "$@" ann --device new --store new; }
  $ new recover </dev/null
  ! columba: the recovery key is missing: pass --recovery-key-file FILE
  [2]
  $ new recover --recovery-key-file nothing
  ! columba: nothing: No such file or directory
  [2]
  $ tr 0-9a-f 1-9a-f0 <key >wrong; new recover --recovery-key-file wrong
  ! columba: loading the archive: WRONG_KEY: the user has no archive with this recovery key: it is mistyped, or the archive was deleted
  [2]
  $ new join --recovery-key-file key
  messages loaded: 3, still to be saved: 0
  $ columba search ann potatoes --store new
  <now>  garden  bob: potatoes

A linked one needs no key.

  $ columba archive share ann tablet
  ! columba: sharing the archive: NOT_FOUND: ann has no device tablet: link it first
  [2]
  $ quietly columba secure devices ann -d tablet --format json
  $ quietly columba secure link ann tablet $(gojq -r .digits out) -d "terminal of $(uname -n)"
  $ columba archive join ann -d tablet
  messages loaded: 3, still to be saved: 0
  $ columba archive share ann tablet
  messages loaded: 0, still to be saved: 0
  $ columba archive join ann -d tablet --format json
  {"archive":true,"loaded":3,"unsaved":0,"current":true}

A device that has lost its store says how to continue the backup.

  $ rm share/columba/ann/tablet; columba archive sync ann -d tablet
  ! columba: saving to the archive: NOT_FOUND: this device has lost its store, which had the keys of its archive: enter the recovery key, or share the archive from another device and join it, or else create a new archive
  [2]
  $ quietly columba archive share ann tablet; columba archive join ann -d tablet
  messages loaded: 3, still to be saved: 0

A device keeps no key that was entered on it, and goes on saving.

  $ new key
  ! columba: *new: it does not keep the recovery key: if that is lost, create a new archive (glob)
  [2]
  $ new sync
  messages loaded: 3, still to be saved: 0

A search finds messages that have all words, the newest first; what was not encrypted among others
that are says so.

  $ quietly columba send --from bob --to garden 'forged tomatoes'; eventually has forged
  $ quietly columba conversation create $odd --member $odd ann
  $ quietly columba send --from $odd --to $odd 'tinned tomatoes'; eventually has tinned
  $ columba search ann TOMA
  <now>  shed\u{e0041}  shed\u{e0041}: tinned tomatoes
  <now>  garden  [not encrypted] bob: forged tomatoes
  <now>  garden  bob: green
      tomatoes \x1b[0m
  <now>  garden  bob: red tomatoes
  $ quietly columba search ann tomatoes --limit 2 --format json; gojq -c '.messages[] | [.conversation[:4], .sender[:3], .text]' out
  ["shed","she","tinned tomatoes"]
  ["gard","bob","forged tomatoes"]
  $ columba search ann 'tomatoes red' --format json
  {"user":"ann","text":"tomatoes red","more":false,"messages":[{"conversation":"garden","id":"<id1>","sender":"bob","ts_ms":<now_ms>,"text":"red tomatoes","encrypted":true}]}
  $ columba search ann tomatoes --in garden --limit 1 --format json
  {"user":"ann","text":"tomatoes","more":true,"messages":[{"conversation":"garden","id":"<id2>","sender":"bob","ts_ms":<now_ms>,"text":"forged tomatoes","encrypted":false}]}
  $ columba search ann ' '
  ! columba: there is no word to search for
  [2]
  $ columba search ann tomatoes --limit 0 | head -n 1
  ! columba: --limit must be a number from 1 to 10000, not '0'
  $ columba search bob tomatoes --store nothing
  ! columba: this device has no store for bob (nothing): 'columba chat bob' creates one
  [2]
  $ columba search bob tomatoes --store new
  ! columba: opening the store: WRONG_STORE: ./new: the store belongs to device "new" of "ann": give each device a file of its own. The file was not changed
  [2]
  $ quietly columba search cid tomatoes >/dev/null; ls share/columba
  ann
  bob
  $ HOME=. XDG_DATA_HOME= command columba search ann tomatoes
  columba: cannot locate the device store: pass --store FILE
  usage: columba search USER TEXT [--store FILE] [--in CONVERSATION] [--limit N]
         columba --help lists commands and options
  [1]

An earlier archive is deleted by its key, the present one without.

  $ quietly columba archive create ann
  $ columba archive delete ann --recovery-key-file key
  messages loaded: 0, still to be saved: 0
  $ new sync
  ! columba: saving to the archive: WRONG_KEY: the user has no archive with this recovery key: it is mistyped, or the archive was deleted
  [2]
  $ columba archive delete ann --format json
  {"archive":false,"loaded":0,"unsaved":0,"current":false}
  $ columba archive delete ann
  ! columba: deleting the archive: NOT_FOUND: this device has no archive: create or join one
  [2]
  $ quietly columba archive create ann; columba archive delete ann

An archive is not made with a key of one's own, which would be found out when it is needed.

  $ columba archive create ann --recovery-key-file key
  ! columba: --recovery-key-file applies only to recover, join and delete
  ! usage: columba archive create|key|forget-key|sync|join|recover|delete USER
  !        columba archive share USER DEVICE
  !        columba archive resend USER OTHER
  !        columba --help lists commands and options
  [1]
  $ columba archive share ann | head -n 1
  ! columba: 'share': unknown sub-command or wrong number of arguments
  $ columba archive create ann tablet | head -n 1
  ! columba: 'create': unknown sub-command or wrong number of arguments

A reset keeps the device of `archive` and `chat`, unless `secure` has one of its own too.

  $ quietly columba archive create uma; columba secure reset uma >/dev/null 2>&1 && columba archive sync uma
  messages loaded: 0, still to be saved: 0
  $ columba secure refused uma >/dev/null 2>&1; command columba secure reset uma 2>&1 | cut -d : -f 1,2
  columba: say which device stays

It needs its files; and a node, except for the key.

  $ HOME=. XDG_DATA_HOME= command columba archive key ann
  columba: no folder for the device store: set HOME or pass --store FILE
  [2]
  $ columba archive key ann --store key
  ! columba: opening the device store: WRONG_STORE: ./key: it is not a Columba store. The file was not changed
  [2]
  $ node_stop 1; columba archive sync ann --timeout 50
  ! columba: fetching new messages: * (glob)
  [2]
  $ quietly columba archive forget-key ann -d tablet --timeout 50
