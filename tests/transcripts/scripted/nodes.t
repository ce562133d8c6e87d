What columbactl shows of nodes. `?` is before what it asks; node/shell/admin/admin.h has the answers.

  $ . "$TRANSCRIPTS/ctl.sh"
  $ node() { echo "{name:\"$1\", address:\"$1:7411\", host_id:\"id-$1\", rack:\"r-$1\", datacenter:\"$2\", state:\"$3\", $4}"; }
  $ answers "{keyspace:\"chat\", nodes:[
  >   $(node a dc1 up 'tokens:16, owns:0.667, load_bytes:1023, hints:0, clock_offset_ms:0'),
  >   $(node b dc1 suspect 'tokens:32, owns:1, load_bytes:1024, joining:true, clock_offset_ms:-2970'),
  >   $(node c dc1 down 'load_bytes:null, leaving:true, hints:1, disk_full:true, clock_wrong:true'),
  >   $(node d dc2 up 'load_bytes:1610612736, clock_wrong:true, disk_full:true, clock_offset_ms:61100'),
  >   $(node e dc2 up 'load_bytes:2199023255552, disk_full:true, joining:true'),
  >   $(node f dc2 up 'load_bytes:2305843009213693952, rebuilding:true'),
  >   $(node g dc2 unknown 'joining:true, hints:12'), $(node h dc2 left 'rebuilding:true')],
  >   ranges:[{token:\"5\", node:\"b\", replicas:[\"b\", \"d\"]}, {token:\"70\", node:\"d\", replicas:[\"d\"]},
  >   {token:\"900\", node:\"a\", replicas:[\"a\", \"x\", 1]}, {token:\"901\", node:\"x\"},
  >   {token:\"18446744073709551615\", node:\"c\", replicas:[\"c\"]}]}"
  $ ctl status
  ? status
  Datacenter: dc1
  ===============
  Status=Up/Down
  |/ State=Normal/Leaving/Joining/A=clock skew/Full (disk)/Rebuilding
  -- Address Load       Tokens Owns (effective) Host ID Rack Name
  UN a:7411  1023 bytes 16     66.7%            id-a    r-a  a
  UJ b:7411  1.0 KiB    32     100.0%           id-b    r-b  b
  DL c:7411  ?          ?      ?                id-c    r-c  c
  
  Datacenter: dc2
  ===============
  Status=Up/Down
  |/ State=Normal/Leaving/Joining/A=clock skew/Full (disk)/Rebuilding
  -- Address Load       Tokens Owns (effective) Host ID Rack Name
  UA d:7411  1.5 GiB    ?      ?                id-d    r-d  d
  UF e:7411  2.0 TiB    ?      ?                id-e    r-e  e
  UR f:7411  2048.0 PiB ?      ?                id-f    r-f  f
  DJ g:7411  ?          ?      ?                id-g    r-g  g
  DN h:7411  ?          ?      ?                id-h    r-h  h
  
  b: its clock is 2.9 s behind the other nodes'
  
  c: this node holds 1 hints for it
  
  d: its clock is 61.1 s ahead of the other nodes': it rejects client requests until its clock is corrected
  
  g: this node holds 12 hints for it
  $ ctl ring
  ? ring
  Datacenter: dc1
  ===============
  Address Rack Status State   Load       Owns                  Token
  b:7411  r-b  Up     Joining 1.0 KiB    100.0%                    5
  a:7411  r-a  Up     Normal  1023 bytes 66.7%                   900
  c:7411  r-c  Down   Leaving ?          ?      18446744073709551615
  
  Datacenter: dc2
  ===============
  Address Rack Status State  Load    Owns Token
  d:7411  r-d  Up     Normal 1.5 GiB ?       70
  $ ctl describering --keyspace two
  ? ring two
  Keyspace: chat
  ==============
                 Start                  End Replicas
  18446744073709551615                    5 b:7411 (dc1/r-b), d:7411 (dc2/r-d)
                     5                   70 d:7411 (dc2/r-d)
                    70                  900 a:7411 (dc1/r-a), ? (?/?), ? (?/?)
                   900                  901
                   901 18446744073709551615 c:7411 (dc1/r-c)

`top` names each keyspace but the default one.

  $ rows='[{name:"t", keyspace:"chat", is_default_keyspace:true}, {name:"t", keyspace:"two", is_default_keyspace:false}]'
  $ answers "{tables:$rows, partitions:$rows}"; ctl top | grep -oE ' t( .*)?$'
   t
   t (keyspace two)
   t
   t (keyspace two)

The keyspace of the environment counts where one is meant; to name one elsewhere is a mistake.

  $ answers '{replicas:[{name:"a", address:"a:7411"}, {name:"b", address:"b:7411"}]}'
  $ ctl getendpoints user ann
  ? getendpoints user ann
  a:7411
  b:7411
  $ COLUMBA_KEYSPACE=two ctl getendpoints conversation garden --format json
  ? getendpoints conversation garden two
  {"replicas":[{"name":"a", "address":"a:7411"}, {"name":"b", "address":"b:7411"}]}
  $ COLUMBA_KEYSPACE=two ctl ring; COLUMBA_KEYSPACE=two ctl repair --detach | head -1
  ? ring two
  ? repair keyspace two
  $ briefly columbactl status --keyspace two
  [1] columbactl: --keyspace does not apply: this command is about the whole cluster

  $ answers '{node:{host_id:"id", name:"a\\1", address:"a:7411", datacenter:"dc1", rack:"r1", load_bytes:2048},
  >   cluster:"local", keyspace:"chat", version:"0.1.0", mode:"draining", uptime_ms:61500, start_count:3,
  >   cpu_us:2500000, rss_bytes:3145728, connections:{clients:4, nodes:5}, connections_max:6, open_files_max:7,
  >   nodes:{live:18, down:19}, clock:{offset_ms:-250}, engine:{name:"rocksdb", bytes_on_disk:8, bytes_in_memory:9,
  >   block_cache_bytes:10, compaction_pending_bytes:11, keys_estimate:12, commits:13, rows_written:14, disk_free_bytes:20},
  >   latencies:{send:{count:15, p50_us:50, p99_us:99, p999_us:999, max_us:1000, sum_us:500000, up_to_us:{1000:2}}},
  >   counters:{sends:16, bare:0}, shell:{queued:17}, texts:{sends:"messages (now) sent", queued:"waiting (now)"}}'
  $ ctl info
  ? info
  ID                         : id
  Name                       : a\1
  Address                    : a:7411
  Data Center                : dc1
  Rack                       : r1
  Cluster                    : local
  Keyspace                   : chat
  Version                    : 0.1.0
  Mode                       : draining
  Load                       : 2.0 KiB
  Uptime                     : 61.5 s
  Starts                     : 3
  CPU time                   : 2.5 s
  Resident memory            : 3.0 MiB
  Client connections         : 4
  Node connections           : 5
  Connection limit           : 6
  Open file limit            : 7
  Engine                     : rocksdb
    on disk                  : 8 bytes
    in memory                : 9 bytes
    block cache              : 10 bytes
    compaction pending       : 11 bytes
    keys (estimate)          : 12
    commits                  : 13
    rows written             : 14
  
  Latencies (us)                    count       p50       p99     p99.9       max
    send                               15        50        99       999      1000
  
  Counters
    sends                              16  messages (now) sent
    bare                                0
  
  Connections and queues
    queued                             17  waiting (now)
  $ ctl metrics | sed '/^# HELP/{N; s/\n# TYPE [a-z_]*/ #/}'
  ? info
  # HELP columba_info identifies the node in its labels; always 1 # gauge
  columba_info{node="a\\1",cluster="local",datacenter="dc1",rack="r1",version="0.1.0"} 1
  # HELP columba_nodes_live nodes that this node sees as up, including itself # gauge
  columba_nodes_live{node="a\\1"} 18
  # HELP columba_nodes_down nodes of the ring that this node does not see as up # gauge
  columba_nodes_down{node="a\\1"} 19
  # HELP columba_nodes_rebuilding nodes that are being rebuilt and are excluded from quorums # gauge
  columba_nodes_rebuilding{node="a\\1"} 0
  # HELP columba_load_bytes size of the node's data # gauge
  columba_load_bytes{node="a\\1"} 2048
  # HELP columba_disk_free_bytes free space on the node's disk # gauge
  columba_disk_free_bytes{node="a\\1"} 20
  # HELP columba_compaction_pending_bytes data waiting for compaction # gauge
  columba_compaction_pending_bytes{node="a\\1"} 11
  # HELP columba_clients open client connections # gauge
  columba_clients{node="a\\1"} 4
  # HELP columba_clients_max limit on client connections # gauge
  columba_clients_max{node="a\\1"} 6
  # HELP columba_clock_offset_seconds the node's clock minus the median of the other nodes' clocks # gauge
  columba_clock_offset_seconds{node="a\\1"} -0.25
  # HELP columba_uptime_seconds time since the node started # gauge
  columba_uptime_seconds{node="a\\1"} 61.5
  # HELP columba_resident_bytes resident memory of the process # gauge
  columba_resident_bytes{node="a\\1"} 3145728
  # HELP columba_cpu_seconds_total CPU time used by the process # counter
  columba_cpu_seconds_total{node="a\\1"} 2.5
  # HELP columba_sends_total messages (now) sent # counter
  columba_sends_total{node="a\\1"} 16
  # HELP columba_bare_total ? # counter
  columba_bare_total{node="a\\1"} 0
  # HELP columba_queued waiting (now) # gauge
  columba_queued{node="a\\1"} 17
  # HELP columba_latency_seconds latency of client requests and commits # histogram
  columba_latency_seconds_bucket{node="a\\1",of="send",le="0.001"} 2
  columba_latency_seconds_bucket{node="a\\1",of="send",le="+Inf"} 15
  columba_latency_seconds_sum{node="a\\1",of="send"} 0.5
  columba_latency_seconds_count{node="a\\1",of="send"} 15

  $ answers '{cluster:"local", topology_version:7, live:4, down:1, versions:{"0.1.0":["a", "b"], "0.2.0":["c"]},
  >   datacenters:[{name:"dc1", nodes:3, factor:2}, {name:"dc2", nodes:2, factor:1}], keyspaces:[{name:"chat"}]}'
  $ ctl describecluster
  ? describecluster
  Cluster Information:
  \tName: local (esc)
  \tTopology version: 7 (esc)
  
  Stats for all nodes:
  \tLive: 4 (esc)
  \tUnreachable: 1 (esc)
  
  Data Centers:
  \tdc1 #Nodes: 3 #Replicas: 2 (esc)
  \tdc2 #Nodes: 2 #Replicas: 1 (esc)
  
  Software versions:
  \t0.1.0: [a, b] (esc)
  \t0.2.0: [c] (esc)
  
  Keyspaces:
  Keyspace Replicas Read Write Retention
  chat              ?    ?     no expiry
  $ answers '{nodes:[{name:"a", address:"a:7411", state:"up", incarnation:3, values:{load:"12", "x\u001b":"y"}}, {name:"b"}]}'
  $ ctl gossipinfo
  ? gossipinfo
  a/a:7411
    STATUS:up
    INCARNATION:3
    load:12
    x\x1b:y
  b/?
    STATUS:?
    INCARNATION:0
  $ answers '{directories:[{name:"b", directory_id:"d-1", made_ms:1700000000999}, {name:"c", made_ms:86400000}]}'
  $ TZ=EAST-5 ctl directories
  ? directories
  Node Directory Created
  b    d-1       2023-11-14 22:13:20Z
  c    ?         1970-01-02 00:00:00Z
  $ answers '{version:"0.1.0", protocol_min:2, protocol_max:5}'; ctl version
  ? version
  ReleaseVersion: 0.1.0
  Protocol: 2 to 5
  $ answers '{paused:true, nodes:[{name:"b", messages:1200, bytes:4096, since_ms:1700000000000}, {name:"c", messages:1, bytes:9, since_ms:1700000061000}]}'
  $ ctl hints list
  ? hints list
  Node Messages    Size Since
  b        1200 4.0 KiB 2023-11-14 22:13:20Z
  c           1 9 bytes 2023-11-14 22:14:21Z
  Hint delivery is paused.
  $ answers '{paused:false, nodes:[]}'; ctl hints truncate
  ? hints truncate
  This node holds no hints.
  $ answers '{keys:{plain:{store_bytes:5}, k1:{given:true, store_bytes:0}, k2:{given:true, snapshots:["s1", "s2"], store_bytes:0},
  >   k3:{given:false, backups:["b1"], store_bytes:0}, k4:{given:true, writes:true, store_bytes:0}}}'
  $ ctl datakeys
  ? datakeys
  plain  5 bytes of the store
  k1  no longer needed
  k2  0 bytes of the store; snapshots s1, s2
  k3  KEY MISSING; 0 bytes of the store; backups b1
  k4  new files; 0 bytes of the store

  $ answers '{node:"a", received_bytes:100, sent_bytes:2048, comparisons_left:6, streamed_rows:1, streamed_bytes:300,
  >   peers:[{name:"b", address:"b:7411", connected:true, unsent_bytes:1, hint_bytes:2}, {name:"c", connected:false}],
  >   tasks:[{kind:"gain", state:"running", unit:"thousandths", done:851, total:1000, per_s:25, left_s:6}]}'
  $ ctl netstats
  ? netstats
  Node: a, received 100 bytes, sent 2.0 KiB since it started
  Node Address Connection  Unsent   Hints
  b    b:7411  open       1 bytes 2 bytes
  c    ?       none             ?       ?
  gain: 85.1%, 2.5%/s, 6 s left
  1 rows were streamed to it, 300 bytes
  6 repair segments are pending
  $ answers '{node:"a", tasks:[], streamed_rows:0}'; ctl netstats
  ? netstats
  Node: a, received ?, sent ? since it started
  No ranges are streaming to this node.
  0 repair segments are pending

What is refused as wrong is a matter of usage, all else a failure. So is an answer that is none, or
deeper than any.

  $ answers 'INVALID usage: hints list'; ctl hints lost
  ? hints lost
  ! columbactl: hints: INVALID: usage: hints list
  ! columbactl: did you mean 'hints list'?
  [1]
  $ answers 'NOT_FOUND nothing is remembered'; ctl forgetdirectory b
  ? forgetdirectory b
  ! columbactl: forgetdirectory: NOT_FOUND: nothing is remembered
  [2]
  $ answers '[1]'; ctl drain | cut -c-60
  ? drain
  ! columbactl: the node's answer is not a JSON object:
  $ answers '{done:true}'; ctl drain; ctl flush --node node1 --format json
  ? drain
  ? flush
  {"done":true}
  $ deep() { answers "{version:\"1\", x:$(printf '[%.0s' $(seq $1))$(printf ']%.0s' $(seq $1))}"; }
  $ deep 16; ctl version | sed -n 2p; deep 17; ctl version
  ReleaseVersion: 1
  ? version
  ! columbactl: cannot display the node's reply: --format json prints it unchanged
  [2]

What changes one node has to be told which. What only reads asks any.

  $ export CONTACT=$SCRIPTED_NODE,$SCRIPTED_NODE; answers '{}'
  $ for words in drain flush compact 'forgetdirectory b' 'hints pause' 'tasks abort 1' 'tasks wait 1' decommission \
  >     'decommission --dry-run'; do ctl $words | head -1; done | uniq -c
        9 ! columbactl: this command acts on one node: pass --node, or a single --contact
  $ briefly columbactl drain --contact $CONTACT
  [1] columbactl: this command acts on one node: pass --node, or a single --contact
  $ ctl drain --node node1; ctl drain --contact $SCRIPTED_NODE; ctl status
  ? drain
  ? drain
  ? status
  $ unset CONTACT

Nobody else is asked in place of a node that is named, and none for longer than was said.

  $ for words in status 'status --watch' drain 'tasks wait 1' 'repair' verify 'snapshot list' 'snapshot create' backup \
  >     'backup --snapshot a' 'backup verify' 'removenode a' decommission 'topology abort'; do
  >     ctl $words --node b | grep -oe '^?.*' -e 'has no node b'; done | uniq -c
       14 has no node b
  $ for words in drain 'tasks wait 1' verify 'backup verify' 'keyspace drop a --yes-drop a'; do
  >     briefly timeout 9 columbactl $words --contact $net.1 --timeout 1 | cut -c-3; done | uniq -c
        5 [2]

--watch asks until it fails, and clears a terminal each time.

  $ answers '{nodes:[]}' 'NOT_FOUND gone'; : >$SCRIPT
  $ script -qec "columbactl status --watch --contact $SCRIPTED_NODE 2>err" /dev/null </dev/null | cat -v; echo; cat err $SCRIPT
  ^[[H^[[2J^[[H^[[2J
  columbactl: status: NOT_FOUND: gone
  status
  status
  $ answers '{}'; "$(type -P columbactl)" netstats -w --contact $SCRIPTED_NODE >watched & eventually test -s watched; kill $!; wait
  $ answers 'NOT_FOUND gone'; for what in ring netstats topology; do ctl $what -w | cat -v; done
  ? ring
  ! columbactl: ring: NOT_FOUND: gone
  ? netstats
  ! columbactl: netstats: NOT_FOUND: gone
  ? topology agreed
  ? topology show
  ! columbactl: topology: NOT_FOUND: gone
  $ script -qec "columbactl ring --watch --format json --contact $SCRIPTED_NODE 2>err" /dev/null </dev/null | cut -c-9
  {"error":
  $ briefly columbactl info --watch | cut -c-50
  [1] columbactl: --watch: unknown option (put -- be
