Snapshots, backups and checks are of all nodes, or of the one that is named.

  $ . "$TRANSCRIPTS/ctl.sh"; quietly columbactl keys data
  $ up 2 "engine: rocksdb" "backup_directory: $HOME/backups" "data_key_file: $HOME/data.keys"
  $ sized() { columbactl "$@" | sed -E 's/[0-9.]+ (bytes|KiB|MiB)/<size>/g; s/[0-9]+ (rows|files|of them)/<n> \1/g'; return ${PIPESTATUS[0]}; }
  $ quietly columba conversation create garden --member ann

  $ sized verify
  node1: <n> rows, <size> read, no corruption found
  node2: <n> rows, <size> read, no corruption found
  $ columbactl flush; columbactl compact --node node2

  $ sized snapshot create first
  node1: first
  node2: first
  $ briefly columbactl snapshot create first --node node2 | sed 's/task [0-9.]*/task/'
  [2] columbactl: node2: task failed: snapshot first already exists
  $ quietly columbactl snapshot create second --node node2; sized snapshot list
  node1: first  <size>
  node2: first  <size>
  node2: second  <size>
  $ command columbactl snapshot list --format json | gojq -c '.nodes[] | [.node, .snapshots[].name]'
  ["node1","first"]
  ["node2","first","second"]

A backup is whole when every node has it.

  $ sized backup verify
  ! columbactl: there are no backups in ~/backups
  [2]
  $ sized backup --label one
  node1: one: <n> files, <size>; <n> of them, <size>, were new
  node2: one: <n> files, <size>; <n> of them, <size>, were new
  $ sized backup verify
  one of node1, node2: complete
  $ sized backup --label two --node node2; sized backup verify
  node2: two: <n> files, <size>; <n> of them, <size>, were new
  one of node1, node2: complete
  two of node2: INCOMPLETE; missing node1
  [2]
  $ sized backup --snapshot first; sized backup verify snapshot-first --node node2
  node1: first: <n> files, <size>; <n> of them, <size>, were new
  node2: first: <n> files, <size>; <n> of them, <size>, were new
  first of node1, node2: complete

`datakeys` says what each key is needed for, by the names that `keys data` has given them.

  $ id=$(grep -oE '[0-9a-f]{16},' data.keys | tr -d ,)
  $ sized datakeys --contact $net.1,$net.2 | sed "s/$id/<key>/; s/backups .*/backups <all>/"
  node1:
  <key>  new files; <size> of the store; snapshots first; backups <all>
  node2:
  <key>  new files; <size> of the store; snapshots first, second; backups <all>

A node that is down is left out, which is a failure.

  $ node_stop 2; eventually says ^DN columbactl status
  $ sized snapshot delete first
  node1: done
  ! columbactl: node2 is down and was skipped
  [2]
