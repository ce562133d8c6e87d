The ring, its changes, and keyspaces.

  $ . "$TRANSCRIPTS/ctl.sh"
  $ member() { echo "{name:\"$1\", address:\"$1:7411\", state:\"$2\", there:$3, version:$4, refuses:$5, settled:$6$7}"; }
  $ answers "{version:7, changing:true, waits_for:\"a is away\", replication:{dc1:3, dc2:1}, becomes:{dc1:5}, nodes:[
  >   $(member a normal false 7 7 7), $(member b normal true 6 7 7), $(member c normal true 7 6 7),
  >   $(member d normal true 7 7 6 ', rebuilding:true'), $(member e joining true 7 7 6),
  >   $(member f leaving true 7 7 6), $(member g moving true 7 7 6), $(member h normal true 7 7 7)]}"
  $ ctl topology
  ? topology agreed
  Ring version 7, changing
  Replicas: dc1=3,dc2=1, becoming dc1=5
  Node Address State   Progress
  a    a:7411  normal  unreachable
  b    b:7411  normal  on an older ring version
  c    c:7411  normal  waiting for other nodes
  d    d:7411  normal  rebuilding
  e    e:7411  joining receiving its ranges
  f    f:7411  leaving handing over its ranges
  g    g:7411  moving  streaming or cleaning up
  h    h:7411  normal  done
  Queued: a is away
  $ answers 'UNAVAILABLE no quorum' '{version:7, changing:false, confirmed:false, nodes:[]}'; ctl topology | head -3
  ? topology agreed
  ? topology show
  Ring version 7, not confirmed by a quorum
  $ answers '{history:[{version:2, unix_ms:1700000000000, text:"b joins"}, {version:3, unix_ms:1700000061000, text:"b is in"}]}'
  $ ctl topology history; answers '{history:[]}'; ctl topology history
  ? topology history
  2023-11-14 22:13:20Z  version 2: b joins
  2023-11-14 22:14:21Z  version 3: b is in
  ? topology history
  The ring has not changed since this node joined.

`topology wait` asks until nothing changes and nothing is waited for.

  $ ring() { echo "{node:\"me\", version:7, changing:$1, waits_for:$2, replication:{dc1:3}, becomes:null, nodes:[$3]}"; }
  $ here=$(member node1 normal true 7 7 7); rest=$(ring false null "$here") busy=$(ring true null "$here")
  $ answers "$busy" "$(ring false '"b"')" 'NOT_FOUND gone' "$rest"; ctl topology wait
  ? topology agreed (4 times)
  ? topology show
  Ring version 7, stable
  Replicas: dc1=3
  Node  Address    State  Progress
  node1 node1:7411 normal done

--dry-run goes to the node as it is, and is not tried again.

  $ answers '{moves:[{node:"a", share:0.255, bytes:2048}, {node:"b", share:1, bytes:5}], bytes:4096, seconds:12}'
  $ ctl move a 32 --dry-run
  ? move a 32 --dry-run
  Node           Receives    Size
  a     25.5% of all data 2.0 KiB
  b    100.0% of all data 5 bytes
  Nothing was changed. It would move 4.0 KiB, in about 12 s
  $ for words in decommission 'removenode a b --accept-data-loss' 'alter replication dc1=5'; do
  >     ctl $words --dry-run | head -1; done
  ? decommission --dry-run
  ? removenode a b --accept-data-loss --dry-run
  ? alter replication dc1=5 --dry-run
  $ answers 'UNAVAILABLE b joins'; ctl decommission --dry-run
  ? decommission --dry-run
  ! columbactl: decommission: UNAVAILABLE: b joins
  [2]

Those that leave or move are all told to one node, the first that is there and stays, so that they
begin together. Where that does not answer, the node itself is told.

  $ others="$(member x normal false 7 7 7), $(member y leaving true 7 7 7)"
  $ answers "$(ring false null "$others, $here")" "$rest" '{version:8}'; ctl decommission
  ? topology show (2 times)
  ? decommission me
  The ring is changing: version 8. 'columbactl topology wait' waits until it is stable
  $ ctl move a 32 | head -2; CONTACT=$SCRIPTED_NODE,$SCRIPTED_NODE ctl decommission a b | head -2
  ? topology show (2 times)
  ? move a 32
  ? topology show (2 times)
  ? decommission a b
  $ answers "$rest" 'NOT_FOUND gone' '{version:8}'; ctl decommission | head -2
  ? topology show (2 times)
  ? decommission
  $ answers '{version:8}'; ctl removenode {a..p} | head -1; briefly columbactl removenode {a..q}
  ? removenode a b c d e f g h i j k l m n o p
  [1] columbactl: unexpected argument 'q' (quote text that contains spaces)

A change waits for its turn, and says so once. What the node did not know yet is asked again.

  $ no='UNAVAILABLE b joins'
  $ answers "$no" "$busy" "$rest" "$no" 'NOT_FOUND gone' "$busy" "$rest" "$no" "$rest" '{version:8}'; ctl removenode a
  ? removenode a
  ? topology show
  ? topology agreed
  ? removenode a
  ? topology show (2 times)
  ? topology agreed
  ? removenode a
  ? topology show
  ? removenode a
  The ring is changing: version 8. 'columbactl topology wait' waits until it is stable
  ! columbactl: b joins: this change is queued
  $ answers 'INVALID a is alive'; ctl removenode a
  ? removenode a
  ! columbactl: removenode: INVALID: a is alive
  [1]

Only what comes too early is taken back at a second try.

  $ answers '{newest:8}' 'UNAVAILABLE b does not work by that yet' '{version:9}'; ctl topology abort b --dry-run --format json
  ? topology agreed
  ? topology abort 8 b --dry-run (2 times)
  {"version":9}
  $ answers '{newest:8}' "$no"; ctl topology abort
  ? topology agreed
  ? topology abort 8
  ! columbactl: topology: UNAVAILABLE: b joins
  [2]
  $ answers '{newest:8}' 'INVALID b does not work by that yet'; ctl topology abort
  ? topology agreed
  ? topology abort 8
  ! columbactl: topology: INVALID: b does not work by that yet
  [1]

  $ briefly columbactl topology shw; briefly columbactl topology show more; briefly columbactl topology wait more
  [1] columbactl: unexpected 'shw': use show, history, wait or abort
  columbactl: did you mean 'topology show'?
  [1] columbactl: unexpected 'more': use show, history, wait or abort
  [1] columbactl: unexpected 'more': use show, history, wait or abort
  $ briefly columbactl topology show --dry-run; briefly columbactl topology abort --watch
  [1] columbactl: --dry-run applies only to abort
  [1] columbactl: --watch cannot be used with abort: it would abort every new change
  $ for words in 'status --dry-run' 'move a 1 --accept-data-loss' 'move a 1 --watch' 'move a' 'move a 1 2' removenode 'repair a b'; do
  >     briefly columbactl $words | cut -c-60; done
  [1] columbactl: --dry-run: unknown option (put -- before an 
  [1] columbactl: --accept-data-loss: unknown option (put -- b
  [1] columbactl: --watch: unknown option (put -- before an ar
  [1] columbactl: an argument is missing
  [1] columbactl: unexpected argument '2' (quote text that con
  [1] columbactl: an argument is missing
  [1] columbactl: unexpected argument 'b' (quote text that con

Keyspaces:

  $ keyspace() { echo "{name:\"$1\", retention_s:$2, read_consistency:\"ONE\", write_consistency:\"ALL\", replication:{dc1:3$3}$4}"; }
  $ answers "{keyspaces:[$(keyspace chat 0 '' ', default:true'), $(keyspace a 172800 ', dc2:2, dc3:1' ', own_replication:true'),
  >   $(keyspace b 90000), $(keyspace c 3660), $(keyspace d 61)]}"; ctl keyspace list
  ? keyspace list
  Keyspace Replicas          Read Write Retention
  chat     dc1=3             ONE  ALL   no expiry default
  a        dc1=3,dc2=2,dc3=1 ONE  ALL   2d        own replicas
  b        dc1=3             ONE  ALL   25h
  c        dc1=3             ONE  ALL   61m
  d        dc1=3             ONE  ALL   61s
  $ two=$(keyspace two 60); answers "$two"; ctl keyspace describe two --format json
  ? keyspace describe two
  {"name":"two","retention_s":60,"read_consistency":"ONE","write_consistency":"ALL","replication":{"dc1":3}}
  $ answers 'UNKNOWN_KEYSPACE there is chat'; ctl keyspace describe two; ctl keyspace create two | tail -1
  ? keyspace describe two
  ! columbactl: keyspace describe: UNKNOWN_KEYSPACE: there is chat
  ! columbactl: keyspace create: UNKNOWN_KEYSPACE: there is chat

A change is done when all nodes that are there work by it; where data move, when they have.

  $ known=$(ring true null "$(member a normal false 1 1 1), $here")
  $ answers '{version:7}' '{version:6}' "$(ring false null "$(member a normal true 7 6 7), $here")" "$known" "$two"
  $ ctl keyspace create two --consistency QUORUM --retention 1m --replication dc1=2
  ? keyspace create two consistency read=QUORUM,write=QUORUM retention 1m replication dc1=2
  ? topology show (3 times)
  ? keyspace describe two
  Keyspace Replicas Read Write Retention
  two      dc1=3    ONE  ALL   1m
  $ answers '{version:7}' "$known" "$two"; ctl keyspace alter two --consistency read=ONE | grep '^?'
  ? keyspace alter two consistency read=ONE
  ? topology show
  ? keyspace describe two
  $ answers '{version:7}' "$known" "$rest" "$two"; ctl keyspace alter two --replication dc1=2 | grep '^?'
  ? keyspace alter two replication dc1=2
  ? topology show
  ? topology agreed
  ? keyspace describe two
  $ answers '{version:6}' "$known"; ctl keyspace drop two --yes-drop two --consistency ONE
  ? keyspace drop two
  ? topology show
  dropped two; the nodes are deleting its data
  $ ctl keyspace drop two --yes-drop two --format json | tail -1
  {"dropped":"two","version":6}
  $ answers '{moves:[], bytes:0, seconds:0}'; ctl keyspace drop two --dry-run
  ? keyspace drop two --dry-run
  Nothing was changed. It would move 0 bytes, in about 0 s
  $ ctl keyspace create two --dry-run --retention 0 --consistency ONE --replication dc1=1 | head -1
  ? keyspace create two consistency read=ONE,write=ONE retention 0 replication dc1=1 --dry-run

  $ briefly columbactl keyspace make two; briefly columbactl keyspace list two; briefly columbactl keyspace describe
  [1] columbactl: unknown sub-command 'make': use list, create, alter, describe or drop
  [1] columbactl: list takes no name
  [1] columbactl: the keyspace name is missing
  $ ctl keyspace alter two | head -1
  ! columbactl: nothing to change: pass --consistency, --retention or --replication
  $ briefly columbactl keyspace drop two --retention 1d; briefly columbactl keyspace list --replication dc1=1
  [1] columbactl: --replication and --retention apply only to create and alter
  [1] columbactl: --replication and --retention apply only to create and alter
  $ briefly columbactl keyspace describe two --dry-run
  [1] columbactl: --dry-run applies only to create, alter and drop
  $ briefly columbactl keyspace drop two; briefly columbactl keyspace drop two --yes-drop twofold | cut -c-50
  [1] columbactl: this permanently deletes all users, conversations and rows of two: confirm with --yes-drop two
  [1] columbactl: this permanently deletes all users
