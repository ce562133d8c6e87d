What `columbactl` shows of a cluster is what real nodes say: no field is unknown to them. (Every
form of an answer is in scripted/.)

  $ . "$TRANSCRIPTS/ctl.sh"; up 2 "engine: rocksdb"
  $ sized() { columbactl "$@" | sed -E 's/[0-9.]+ (bytes|KiB|MiB)/<size>/g; s/ +/ /g; s/ $//'; return ${PIPESTATUS[0]}; }
  $ is_known() { ! command columbactl "$@" | grep -F '?'; }; eventually is_known status
  $ sized status
  Datacenter: dc1
  ===============
  Status=Up/Down
  |/ State=Normal/Leaving/Joining/A=clock skew/Full (disk)/Rebuilding
  -- Address Load Tokens Owns (effective) Host ID Rack Name
  UN 127.xxx.xxx.1:7411 <size> 4 100.0% <id1> rack1 node1
  UN 127.xxx.xxx.2:7411 <size> 4 100.0% <id2> rack2 node2
  $ for what in ring describering info describecluster gossipinfo directories netstats version; do
  >     is_known $what; done
  $ columbactl info --node node2 | head -7
  ID                         : <id2>
  Name                       : node2
  Address                    : 127.xxx.xxx.2:7411
  Data Center                : dc1
  Rack                       : rack2
  Cluster                    : local
  Keyspace                   : chat
  $ sized getendpoints user ann | sort
  127.xxx.xxx.1:7411
  127.xxx.xxx.2:7411
  $ sized topology wait | head -2
  Ring version 1, stable
  Replicas: dc1=2

Whoever is named is asked, and of several contacts all are.

  $ sized hints pause --node node2
  This node holds no hints.
  Hint delivery is paused.
  $ sized hints list --contact $net.1,$net.2
  node1:
  This node holds no hints.
  node2:
  This node holds no hints.
  Hint delivery is paused.
  $ sized repair --node node2 --table message; id=$(command columbactl tasks list --node node2 --format json | gojq -r .tasks[0].id)
  0 rows differed since the node started, 0 were written to stale replicas
  $ sized tasks list --contact $net.1,$net.2 | cut -d' ' -f1-3
  node1:
  node2:
  Task Kind State
  1.1 repair done
  $ quietly columbactl tasks wait $id --node node2; briefly columbactl tasks wait $id
  [2] columbactl: tasks: NOT_FOUND: this node has no such task; see `columbactl tasks list`

A keyspace is there when the command has ended.

  $ sized keyspace create two --retention 36h --consistency ONE
  Keyspace Replicas Read Write Retention
  two dc1=2 ONE ONE 36h
  $ quietly columba --contact $net.2 --keyspace two inbox ann
  $ sized keyspace drop two --yes-drop two
  dropped two; the nodes are deleting its data

Without a node that has to take part the ring does not come to rest.

  $ node_stop 2; eventually says unreachable columbactl topology show
  $ briefly columbactl topology wait --timeout 1
  [2] columbactl: *: see 'columbactl topology show' (glob)
