The ring, its changes, and keyspaces.

  $ . "$TRANSCRIPTS/ctl.sh"
  $ member() { echo "{name:\"$1\", address:\"$1:7411\", state:\"$2\", there:$3, version:$4, refuses:$5, settled:$6$7}"; }
  $ answers "{version:7, changing:true, waits_for:\"a is away\", replication:{dc1:3, dc2:1}, becomes:{dc1:5}, nodes:[
  >   $(member a normal false 7 7 7), $(member b normal true 6 7 7), $(member c normal true 7 6 7),
  >   $(member d normal true 7 7 6 ', rebuilding:true'), $(member e joining true 7 7 6),
  >   $(member f leaving true 7 7 6), $(member g moving true 7 7 6), $(member h normal true 7 7 7)]}"
  $ ctl topology
  ? topology
  Version 7 of the ring, which is changing
  Replicas: dc1=3,dc2=1, becoming dc1=5
  Node Address State   Progress
  a    a:7411  normal  cannot be reached
  b    b:7411  normal  works by an older version
  c    c:7411  normal  waits for the others
  d    d:7411  normal  gets what its place had
  e    e:7411  joining gets what will be its
  f    f:7411  leaving hands over what it has
  g    g:7411  moving  gets or removes what moves
  h    h:7411  normal  done
  Waits: a is away
  $ answers '{history:[{version:2, unix_ms:1700000000000, text:"b joins"}, {version:3, unix_ms:1700000061000, text:"b is in"}]}'
  $ ctl topology history; answers '{history:[]}'; ctl topology history
  ? topology history
  2023-11-14 22:13:20Z  version 2: b joins
  2023-11-14 22:14:21Z  version 3: b is in
  ? topology history
  The ring has not changed since this node is part of it.

`topology wait` asks until nothing changes and nothing is waited for.

  $ ring() { echo "{node:\"me\", version:7, changing:$1, waits_for:$2, replication:{dc1:3}, becomes:null, nodes:[$3]}"; }
  $ here=$(member node1 normal true 7 7 7); rest=$(ring false null "$here") busy=$(ring true null "$here")
  $ answers "$busy" "$(ring false '"b"')" 'NOT_FOUND gone' "$rest"; ctl topology wait
  ? topology agreed (4 times)
  Version 7 of the ring, at rest
  Replicas: dc1=3
  Node  Address    State  Progress
  node1 node1:7411 normal done

--dry-run goes to the node as it is, and is not tried again.

  $ answers '{moves:[{node:"a", share:0.255, bytes:2048}, {node:"b", share:1, bytes:5}], bytes:4096, seconds:12}'
  $ ctl move a 32 --dry-run
  ? move a 32 --dry-run
  Node          Gets    Size
  a     25.5% of all 2.0 KiB
  b    100.0% of all 5 bytes
  Nothing was changed. It would move 4.0 KiB, in about 12 s
  $ for words in decommission 'removenode a b --accept-data-loss' 'alter replication dc1=5' 'topology abort a b'; do
  >     ctl $words --dry-run | head -1; done
  ? decommission --dry-run
  ? removenode a b --accept-data-loss --dry-run
  ? alter replication dc1=5 --dry-run
  ? topology abort a b --dry-run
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
  The ring changes: version 8. `columbactl topology wait` waits for the end of it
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
  [1] columbactl: 'q' is one argument too many (a text with spaces stands in quotes)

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
  The ring changes: version 8. `columbactl topology wait` waits for the end of it
  ! columbactl: b joins: this waits for its turn
  $ answers 'INVALID a is alive'; ctl removenode a
  ? removenode a
  ! columbactl: removenode: INVALID: a is alive
  [1]

Only what comes too early is taken back at a second try.

  $ answers 'UNAVAILABLE b does not work by that yet' '{version:9}'; ctl topology abort b --format json
  ? topology abort b (2 times)
  {"version":9}
  $ answers "$no"; ctl topology abort
  ? topology abort
  ! columbactl: topology: UNAVAILABLE: b joins
  [2]
  $ answers 'INVALID b does not work by that yet'; ctl topology abort
  ? topology abort
  ! columbactl: topology: INVALID: b does not work by that yet
  [1]

  $ briefly columbactl topology shw; briefly columbactl topology show more; briefly columbactl topology wait more
  [1] columbactl: 'shw': show, history, wait or abort?
  [1] columbactl: 'more': show, history, wait or abort?
  [1] columbactl: 'more': show, history, wait or abort?
  $ briefly columbactl topology show --dry-run; briefly columbactl topology abort --watch
  [1] columbactl: --dry-run goes with abort: the others change nothing
  [1] columbactl: --watch would take back one change after the other
  $ for words in 'status --dry-run' 'move a 1 --accept-data-loss' 'move a 1 --watch' 'move a' 'move a 1 2' removenode 'repair a b'; do
  >     briefly columbactl $words | cut -c-60; done
  [1] columbactl: --dry-run: there is no such option (what is 
  [1] columbactl: --accept-data-loss: there is no such option 
  [1] columbactl: --watch: there is no such option (what is no
  [1] columbactl: an argument is missing
  [1] columbactl: '2' is one argument too many (a text with sp
  [1] columbactl: an argument is missing
  [1] columbactl: 'b' is one argument too many (a text with sp

Keyspaces:

  $ keyspace() { echo "{name:\"$1\", retention_s:$2, read_consistency:\"ONE\", write_consistency:\"ALL\", replication:{dc1:3$3}$4}"; }
  $ answers "{keyspaces:[$(keyspace chat 0 '' ', default:true'), $(keyspace a 172800 ', dc2:2, dc3:1' ', own_replication:true'),
  >   $(keyspace b 90000), $(keyspace c 3660), $(keyspace d 61)]}"; ctl keyspace list
  ? keyspace list
  Keyspace Replicas          Read Write Kept
  chat     dc1=3             ONE  ALL   for ever default
  a        dc1=3,dc2=2,dc3=1 ONE  ALL   2d       own replicas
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
  Keyspace Replicas Read Write Kept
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
  two is dropped; the nodes remove what it held
  $ ctl keyspace drop two --yes-drop two --format json | tail -1
  {"dropped":"two","version":6}
  $ answers '{moves:[], bytes:0, seconds:0}'; ctl keyspace drop two --dry-run
  ? keyspace drop two --dry-run
  Nothing was changed. It would move 0 bytes, in about 0 s
  $ ctl keyspace create two --dry-run --retention 0 --consistency ONE --replication dc1=1 | head -1
  ? keyspace create two consistency read=ONE,write=ONE retention 0 replication dc1=1 --dry-run

  $ briefly columbactl keyspace make two; briefly columbactl keyspace list two; briefly columbactl keyspace describe
  [1] columbactl: 'make': list, create, alter, describe or drop?
  [1] columbactl: list shows all of them
  [1] columbactl: which keyspace?
  $ ctl keyspace alter two | head -1
  ! columbactl: what is to change? --consistency, --retention, --replication
  $ briefly columbactl keyspace drop two --retention 1d; briefly columbactl keyspace list --replication dc1=1
  [1] columbactl: --replication and --retention are for create and alter
  [1] columbactl: --replication and --retention are for create and alter
  $ briefly columbactl keyspace describe two --dry-run
  [1] columbactl: --dry-run is for create, alter and drop
  $ briefly columbactl keyspace drop two; briefly columbactl keyspace drop two --yes-drop twofold | cut -c-50
  [1] columbactl: all users, conversations and rows of two would be gone for good: if that is meant, say its name again, --yes-drop two
  [1] columbactl: all users, conversations and rows 
