What takes long on a node is a task, which columbactl waits for.

  $ . "$TRANSCRIPTS/ctl.sh"
  $ begun='{task:"1.7"}' runs='{id:"1.7", kind:"compact", state:"running", done:3, total:10}'
  $ done='{id:"1.7", state:"done", unit:"bytes", done:9, text:"all is well"}' failed='{id:"1.7", state:"failed", text:"no room"}'

  $ answers '{tasks:[{id:"1.1", kind:"repair", state:"running", unit:"pieces", done:8, total:40, per_s:2, waits_for:"b", found:14, mended:13},
  >   {id:"1.2", kind:"verify", state:"running", unit:"bytes", done:2048, total:null, per_s:10, left_s:null, text:"so far"},
  >   {id:"1.3", kind:"repair", state:"failed", unit:"rows", done:1, per_s:5, found:1, mended:0, text:"b is away"}]}'
  $ ctl tasks list
  ? tasks list
  Task Kind   State   Progress                      Result
  1.1  repair running 8 of 40 pieces, waiting for b 14 differed, 13 repaired
  1.2  verify running 2.0 KiB, 10 bytes/s           so far
  1.3  repair failed  1 rows                        1 differed, 0 repaired; b is away
  $ answers "$runs" "$done"; ctl tasks wait 1.7; ctl tasks abort 1.7 | head -1
  ? tasks show 1.7 (2 times)
  Task Kind State Progress Result
  1.7  ?    done  9 bytes  all is well
  ? tasks abort 1.7
  $ answers "$runs" 'NOT_FOUND no such task'; ctl tasks wait 1.7
  ? tasks show 1.7 (2 times)
  ! columbactl: tasks: NOT_FOUND: no such task
  [2]
  $ answers "$failed"; ctl tasks wait 1.7 --node node1 | tail -1; answers 'INVALID which?'; ctl tasks wait
  ! columbactl: node1: task 1.7 failed: no room
  ? tasks wait
  ! columbactl: tasks: INVALID: which?
  [1]
  $ answers "$done"; ctl tasks wait 1.7 --format json
  ? tasks show 1.7
  {"id":"1.7", "state":"done", "unit":"bytes", "done":9, "text":"all is well"}
  $ answers "$begun" "$runs" "$done"; ctl compact --format json
  ? compact
  ? tasks show 1.7 (2 times)
  {"id":"1.7", "state":"done", "unit":"bytes", "done":9, "text":"all is well"}
  $ answers "$begun" '{id:"1.7", state:"aborted"}'; ctl compact
  ? compact
  ? tasks show 1.7
  ! columbactl: task 1.7 aborted
  [2]
  $ answers "$begun" 'NOT_FOUND no such task'; ctl compact
  ? compact
  ? tasks show 1.7
  ! columbactl: tasks: NOT_FOUND: no such task
  [2]
  $ answers 'IN_USE busy'; ctl compact
  ? compact
  ! columbactl: compact: IN_USE: busy
  [2]

A terminal shows how far it is, until it is over.

  $ answers "$begun" "$runs" '{state:"done", kind:"other", done:10, total:10}'; : >$SCRIPT
  $ script -qec "columbactl compact --contact $SCRIPTED_NODE" /dev/null </dev/null | sed -E 's,  [0-9]+/s,,g' | cat -v; echo
  ^Mcompact [#########                     ] 3/10^[[K^Mcompact [##############################] 10/10^[[K^M^[[K
  $ answers "$begun" '{state:"done", kind:"\u001b[2J", done:1, total:1}'; : >$SCRIPT
  $ script -qec "columbactl compact --contact $SCRIPTED_NODE" /dev/null </dev/null | cat -v | cut -d ' ' -f 1
  ^M\x1b[2J

`repair` waits and tells what came of it, unless it is detached.

  $ answers "$begun" "$done" '{differences:5, repairs:4, left:0, held_up:0}'; ctl repair
  ? repair
  ? tasks show 1.7
  ? repair progress
  5 rows differed since the node started, 4 were written to stale replicas
  $ ctl repair --range 5:70 --table message,inbox --detach --wait | head -3
  ? repair 5:70 --table message,inbox
  ? tasks show 1.7
  ? repair progress
  $ answers "$begun" "$failed"; ctl repair --keyspace two --table wide
  ? repair keyspace two --table wide
  ? tasks show 1.7
  ! columbactl: task 1.7 failed: no room
  [2]
  $ answers '{task:"1.7", differences:5, repairs:4, left:3, held_up:1}'; ctl repair --detach --table inbox
  ? repair --table inbox
  5 rows differed since the node started, 4 were written to stale replicas
  2 repair segments are pending
  1 are waiting for unreachable nodes
  $ answers '{task:null, left:1, held_up:1}' '{left:1}'; ctl repair
  ? repair
  ? repair progress
  0 rows differed since the node started, 0 were written to stale replicas
  1 repair segments are pending
  $ answers '{task:null}' 'NOT_FOUND gone'; ctl repair
  ? repair
  ? repair progress
  ! columbactl: repair: NOT_FOUND: gone
  [2]
  $ answers '{ranges:[{keyspace:"chat", token:"5", replicas:["a", "b", "c"], through_ms:1700000000000}, {keyspace:"two", token:"70", replicas:["a"], through_ms:null}]}'
  $ ctl repair status
  ? repair status
  Repaired through     Replicas Keyspace Range up to
  2023-11-14 22:13:20Z a b c    chat               5
  not known yet        a        two               70
  $ briefly columbactl repair status --range 5:70; briefly columbactl repair status --table message
  [1] columbactl: --range and --table do not apply to repair status
  [1] columbactl: --range and --table do not apply to repair status
  $ briefly columbactl repair status --keyspace two
  [1] columbactl: --keyspace does not apply: this command is about the whole cluster

With several contacts all nodes that are up are asked. One that fails does not stop the others.

  $ all='{nodes:[{name:"node1", state:"up"}, {name:"node1", state:"suspect"}]}'
  $ export CONTACT=$SCRIPTED_NODE,$SCRIPTED_NODE
  $ answers "$all" "$begun" "$failed" "$begun" "$done" '{differences:5}'; ctl repair --table inbox
  ? status
  ? repair --table inbox
  ? tasks show 1.7
  ? repair --table inbox
  ? tasks show 1.7
  ? repair progress
  node1:
  5 rows differed since the node started, 0 were written to stale replicas
  ! columbactl: node1: task 1.7 failed: no room
  [2]
  $ answers "$all" '{left:1}' '{left:2}'; ctl repair --detach --format json
  ? status
  ? repair (2 times)
  {"nodes":[{"left":1,"node":"node1"},{"left":2,"node":"node1"}]}
  $ answers '{nodes:[{name:"b", state:"down"}, {name:"node1", state:"up"}]}' '{keys:{"k\u001b":{}}}'; ctl datakeys
  ? status
  ? datakeys
  node1:
  k\x1b  no longer needed
  ! columbactl: b is down and was skipped
  [2]
  $ answers 'NOT_FOUND gone'; ctl tasks list
  ? status
  ! columbactl: status on a node: NOT_FOUND: gone
  [2]
  $ unset CONTACT

`verify` fails where something is damaged, or not known.

  $ whole='{rows:12, bytes:2048, damaged:0}' damaged='{rows:3, bytes:9, damaged:1, places:["7.sst", "\u001b[m"]}'
  $ answers "$all" "$begun" "$done" "$damaged" "$begun" "$done" "$whole"; ctl verify
  ? status
  ? verify
  ? tasks show 1.7
  ? verify result
  ? verify
  ? tasks show 1.7
  ? verify result
  node1: 3 rows, 9 bytes read, 1 corrupt ranges
    7.sst
    \x1b[m
  node1: 12 rows, 2.0 KiB read, no corruption found
  [2]
  $ answers "$begun" "$done" "$whole"; ctl verify --node node1 --format json
  ? verify
  ? tasks show 1.7
  ? verify result
  {"nodes":[{"rows":12,"bytes":2048,"damaged":0,"node":"node1"}]}
  $ answers 'IN_USE busy'; ctl verify --node node1
  ? verify
  ! columbactl: verify on node1: IN_USE: busy
  [2]
  $ answers "$begun" "$failed"; ctl verify --node node1
  ? verify
  ? tasks show 1.7
  ! columbactl: node1: task 1.7 failed: no room
  [2]
  $ answers "$begun" 'NOT_FOUND gone'; ctl verify --node node1
  ? verify
  ? tasks show 1.7
  ! columbactl: tasks: NOT_FOUND: gone
  [2]

Snapshots and backups begin on all nodes before one is waited for. Their name is the time, in UTC.

  $ timed() { TZ=EAST-5 ctl "$@" | sed -E 's/:..Z/ no name/; s/T(..)-(..)-(..)Z/T\1:\2:\3Z/' | steady; return ${PIPESTATUS[0]}; }
  $ answers "$all" "$begun" '{task:"2.1"}' "$done" '{state:"done"}'; timed snapshot create
  ? status
  ? snapshot create <now> (2 times)
  ? tasks show 1.7
  ? tasks show 2.1
  node1: all is well
  node1: done
  $ answers "$all" "$begun" "$begun" "$failed" "$done"; timed backup
  ? status
  ? backup make '' <now> 0 (2 times)
  ? tasks show 1.7 (2 times)
  node1: all is well
  ! columbactl: node1: task 1.7 failed: no room
  [2]
  $ answers "$all" 'IN_USE busy' "$begun" "$done"; ctl snapshot delete old --format json
  ? status
  ? snapshot delete old (2 times)
  ? tasks show 1.7
  {"nodes":[{"id":"1.7","state":"done","unit":"bytes","done":9,"text":"all is well","node":"node1"}]}
  ! {"program":"columbactl","message":"snapshot on node1: IN_USE: busy"}
  [2]
  $ answers "$begun" "$done"; ctl backup --node node1 --to there --label monday --keep 1000000
  ? backup make there monday 1000000
  ? tasks show 1.7
  node1: all is well
  $ ctl backup --node node1 --snapshot old | head -1; ctl backup -n node1 -t a -l b -k 1 | head -1
  ? backup snapshot snapshot-old old
  ? backup make a b 1
  $ answers "$begun" 'NOT_FOUND gone'; ctl snapshot create new --node node1
  ? snapshot create new
  ? tasks show 1.7
  ! columbactl: tasks: NOT_FOUND: gone
  [2]
  $ answers '{snapshots:[{name:"old"}]}'; ctl snapshot list --node node1 --format json
  ? snapshot list
  {"nodes":[{"snapshots":[{"name":"old"}],"node":"node1"}]}
  $ answers "$all" 'NOT_FOUND gone' '{snapshots:[{name:"old", bytes:2048}, {name:"new", bytes:5}]}'; ctl snapshot list
  ? status
  ? snapshot list (2 times)
  node1: old  2.0 KiB
  node1: new  5 bytes
  ! columbactl: snapshot on node1: NOT_FOUND: gone
  [2]

Of backups the newest has to be whole, and no file of any damaged.

  $ checked() { answers '{nodes:[]}' "$begun" "$done" "{directory:\"/b\", backups:[$1], problems:[$2]}"; }
  $ good='{label:"one", nodes:["a", "b"], lacks:[], damaged:0}' part='{label:"two", nodes:["a"], lacks:["b", "c"]}'
  $ checked "$part, $good"; ctl backup verify there
  ? status
  ? backup verify there
  ? tasks show 1.7
  ? backup result
  two of a: INCOMPLETE; missing b, c
  one of a, b: complete
  $ checked "$good, $part"; ctl backup verify --format json
  ? status
  ? backup verify ''
  ? tasks show 1.7
  ? backup result
  {"directory":"/b","backups":[{"label":"one","nodes":["a","b"],"lacks":[],"damaged":0},{"label":"two","nodes":["a"],"lacks":["b","c"]}],"problems":[]}
  [2]
  $ checked '{label:"one", nodes:["a"], damaged:1}'; ctl backup verify
  ? status
  ? backup verify ''
  ? tasks show 1.7
  ? backup result
  one of a: INCOMPLETE; 1 corrupt files
  [2]
  $ checked "$good" '"a/7.sst differs", "b/8.sst too"'; ctl backup verify
  ? status
  ? backup verify ''
  ? tasks show 1.7
  ? backup result
  one of a, b: complete
    a/7.sst differs
    b/8.sst too
  [2]
  $ checked; ctl backup verify
  ? status
  ? backup verify ''
  ? tasks show 1.7
  ? backup result
  ! columbactl: there are no backups in /b
  [2]
  $ answers "$begun" "$failed"; ctl backup verify --node node1
  ? backup verify ''
  ? tasks show 1.7
  ! columbactl: node1: task 1.7 failed: no room
  [2]

The nodes that are up verify their shares, and one collects. If no node can, one verifies everything.

  $ ring='{nodes:[{name:"node1", state:"up"}, {name:"node2", state:"down"}]}'
  $ shared() { answers "$ring" "$@" "$begun" "$done" "{backups:[$good]}"; ctl backup verify there | sed -E 's/[0-9a-f]{32}/RUN/'; }
  $ shared "$begun" "$done"
  ? status
  ? backup share there RUN
  ? tasks show 1.7
  ? backup collect there RUN
  ? tasks show 1.7
  ? backup result
  one of a, b: complete
  $ shared 'INVALID usage' | grep -v tasks; shared "$begun" "$failed" | grep verify
  ? status
  ? backup share there RUN
  ? backup verify there
  ? backup result
  one of a, b: complete
  ? backup verify there
  $ shared "$begun" '{id:"1.7", state:"aborted"}'
  ? status
  ? backup share there RUN
  ? tasks show 1.7
  ! columbactl: node1: task 1.7 aborted

Programs get one object, which has what has failed too. No name steers a terminal.

  $ answers "$failed"; ctl tasks wait 1.7 --format json | grep '^{'
  {"id":"1.7", "state":"failed", "text":"no room"}
  $ answers "$begun" "$failed"; ctl backup --node node1 --format json | grep '^{'
  {"nodes":[{"id":"1.7","state":"failed","text":"no room","node":"node1"}]}
  $ red='"\u001b[31m"'; checked "{label:$red, nodes:[$red]}" "$red"; ctl backup verify | tail -2
  \x1b[31m of \x1b[31m: complete
    \x1b[31m
  $ answers "{task:\"1\", state:\"done\", text:$red, snapshots:[{name:$red}]}"
  $ for words in backup 'snapshot list'; do ctl $words --node node1 | tail -1; done
  node1: \x1b[31m
  node1: \x1b[31m  ?
  $ answers $'{version:"\xc2\x9b"}'; ctl version --format json
  ? version
  {"version":"\u009b"}

What is refused:

  $ for words in delete 'list old' make 'make old'; do briefly columbactl snapshot $words; done | uniq -c
        4 [1] columbactl: expected create [NAME], list, or delete NAME
  $ briefly columbactl backup there; briefly columbactl backup --keep 0; briefly columbactl verify a
  [1] columbactl: unexpected argument: use backup --to DIR, or backup verify DIR
  [1] columbactl: --keep must be a number from 1 to 1000000, not '0'
  [1] columbactl: unexpected argument 'a' (quote text that contains spaces)
  $ for option in to label keep; do briefly columbactl backup --snapshot old --$option 1; done | uniq -c
        3 [1] columbactl: --snapshot cannot be combined with --to, --label or --keep
  $ for words in verify 'backup verify' 'tasks wait 1' 'topology wait' 'keyspace list'; do
  >     briefly columbactl $words --identity nothing; done | uniq -c
        5 [2] columbactl: --identity: IO: nothing: No such file or directory
