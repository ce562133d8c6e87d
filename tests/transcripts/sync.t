`columba sync` prints what has come since a device was here last; `devices`, `presence` and
`push-token` are about those devices.

  $ . "$TRANSCRIPTS/world.sh"; export TZ=JST-9; up 1 "push_command: cat >>$HOME/woken"
  $ quietly columba conversation create garden --by ann --member bob
  $ eventually says garden columba inbox bob
  $ columba devices bob; columba devices bob --format json
  {"user":"bob","devices":[]}
  $ columba presence bob; columba presence bob --format json
  never seen
  {"user":"bob","online":false,"last_seen_ms":null}

A new device begins now. Each gets everything, once; without a name it is `columba`.

  $ quietly columba sync bob; quietly columba sync bob --device phone
  $ quietly columba send --from ann --to garden $'red\ntomatoes'
  $ eventually says tomatoes columba sync bob

What could not be printed comes again.

  $ command columba sync bob --device phone >/dev/full
  columba: cannot write to standard output
  [2]
  $ columba sync bob --device phone
  <now>  garden  ann: red
      tomatoes
  $ columba sync bob --device phone --format json

Also if the last byte is the one that does not fit into a buffer, which is then empty.

  $ quietly columba send --from ann --to garden $(printf %04061d 0); eventually says 000 columba sync bob
  $ command columba sync bob --device phone >/dev/full
  columba: cannot write to standard output
  [2]
  $ command columba sync bob --device phone | wc -c
  4097

The nodes know when each was here.

  $ columba devices bob | sort; columba devices bob --format json
  columba  last seen <now>
  phone  last seen <now>
  {"user":"bob","devices":[{"device":"columba","online":false,"last_seen_ms":<now_ms>},{"device":"phone","online":false,"last_seen_ms":<now_ms>}]}
  $ columba presence bob; columba presence bob --format json
  last seen <now>
  {"user":"bob","online":false,"last_seen_ms":<now_ms>}

A device is woken by its token, until it has none.

  $ columba push-token bob phone first
  $ columba push-token bob columba second --format json
  {"user":"bob","device":"columba","token":"second"}
  $ columba push-token bob columba --format json
  {"user":"bob","device":"columba","token":null}
  $ quietly columba send --from ann --to garden wake; eventually grep -q first woken; grep -c second woken
  0
  [1]
  $ columba push-token bob phone $(printf %01025d 0)
  ! columba: setting the push token of phone: TOO_LARGE: the token has 1025 bytes, and the limit is 1024
  [2]

No name steers the terminal.

  $ odd=$'odd\U000e0041'; quietly columba conversation create $odd --by $odd --member bob
  $ has_come() { command columba sync bob >>came; grep -q "$1" came; }; eventually has_come joined
  $ quietly columba send --from $odd --to $odd Hello; eventually has_come Hello; grep -v wake came | steady | sed 's/ $//'
  odd\u{e0041}  [joined by odd\u{e0041}]
  <now>  odd\u{e0041}  odd\u{e0041}: Hello

A device that is unlinked is gone for good.

  $ columba devices bob unlink phone
  $ columba devices bob unlink columba --format json
  {"user":"bob","unlinked":"columba"}
  $ columba devices bob
  $ columba listen bob --device phone
  ! columba: listening for bob: UNLINKED: the device was permanently unlinked; link it again under another name
  ! columba: to start over, pass a --device name that this user has not used before
  [2]
  $ columba devices bob unlink watch --format json
  {"error":{"code":"NOT_FOUND","text":"the user has no such device","doing":"unlinking watch","retryable":false,"outcome_unknown":false,"needed":0,"received":0,"retry_after_ms":0}}
  ! {"program":"columba","message":"unlinking watch: NOT_FOUND: the user has no such device"}
  [2]
  $ columba devices bob unlink
  ! columba: expected USER, or USER unlink DEVICE
  ! usage: columba devices USER [unlink DEVICE]
  !        columba --help lists commands and options
  [1]
  $ columba devices bob forget phone | head -n 1
  ! columba: expected USER, or USER unlink DEVICE

Keys are of no use without --secure.

  $ columba sync bob --device laptop --keys file
  ! columba: --keys, --store-key-file and --passphrase-file apply only with --secure
  ! usage: columba sync USER [--device DEVICE] [--secure]
  !        columba --help lists commands and options
  [1]
  $ columba sync bob --store-key-file file | head -n 1; columba listen bob --passphrase-file file | head -n 1
  ! columba: --keys, --store-key-file and --passphrase-file apply only with --secure
  ! columba: --keys, --store-key-file and --passphrase-file apply only with --secure
  $ columba sync bob --device ''
  ! columba: --device is empty: give it a value, or omit it
  ! usage: columba sync USER [--device DEVICE] [--secure]
  !        columba --help lists commands and options
  [1]

Without a node `sync` fails, and `listen` goes on asking until it is ended.

  $ export COLUMBA_CONTACT=$net.2
  $ columba sync bob --timeout 20
  ! columba: listening for bob: * (glob)
  [2]
  $ columba devices bob --timeout 20
  ! columba: reading the devices of bob: * (glob)
  [2]
  $ columba presence bob --timeout 20
  ! columba: reading the presence of bob: * (glob)
  [2]
  $ "$(type -P columba)" listen bob --timeout 20 2>complaints & node_pids[9]=$!
  $ twice() { (($(grep -c 'listening for bob' complaints) >= 2)); }; eventually twice
  $ node_stop 9; grep -vc 'listening for bob' complaints
  0
  [1]
