What `columbad` does with a node's files, in the place of running it. First a node with keys, an audit
log, and two backups with a moment between them.

  $ . "$TRANSCRIPTS/world.sh"
  $ quietly columbactl keys data
  $ own=('engine: rocksdb' 'memtable_size: 4MiB' "data_key_file: $HOME/data.keys" "audit_log: $HOME/audit"
  >      "backup_directory: $HOME/backups" 'backup_journal: 1h')
  $ up 1 "${own[@]}"
  $ say() { quietly columba send --from alice --to chat "$1"; }
  $ quietly columba conversation create chat --member alice --member bob
  $ say one; quietly columbactl backup --label monday
  $ say two; moment=$(date -u +%FT%T.%3NZ)
  $ say three; quietly columbactl backup --label tuesday

--dry-run tells what a node would get if it joined, and changes nothing.

  $ printf '%s\n' 'cluster_name: local' 'node_name: node2' 'data_directory: data2' 'insecure_listen: true' \
  >   "listen: $net.2" "join: $net.1" >node2.yaml
  $ columbad -c node2.yaml --dry-run; test ! -e data2
  ! node2.yaml: nothing was changed. node2 would receive *% of all data, 0.0 MiB, in about * s (glob)

--check-config compares the configuration with the data, also while the node runs.

  $ check() { sed "$1" node1.yaml >edited.yaml; columbad -c edited.yaml --check-config; }
  $ check ''
  ! edited.yaml: the configuration is valid
  $ check '/^data_key_file/d'
  ! columbad: edited.yaml: */store/* is encrypted under the key *, and no key was given. * (glob)
  [1]
  $ check 's/^cluster_name.*/cluster_name: other/'
  ! columbad: edited.yaml: *other* (glob)
  [1]
  $ check 's/^engine.*/engine: memory/'
  ! columbad: edited.yaml: data directory *: holds an on-disk store, which engine: memory would ignore; give another data_directory (glob)
  [1]

--check-data reads what no node uses, with the keys that the configuration names. SIGTERM ends a node
in order.

  $ columbad --check-data data1
  ! columbad: a node is running in data1: use `columbactl verify`, or stop the node first
  [2]
  $ node_stop 1; tail -n 1 node1.log | steady
  <now> INFO  stopped: stopped
  $ columbad -c node1.yaml --check-data data1
  [1-9]\d+ rows, \d{4} bytes, 0 corrupt ranges (re)
  $ columbad --check-data data1
  ! columbad: data1/store/* is encrypted under the key *, and no key was given. The data is intact and unchanged: give that key (data_key_file or data_key_command in the configuration) (glob)
  [2]

--check-audit follows the chain of an audit log, or of several on standard input.

  $ columbad --check-audit audit
  3 lines, the chain is intact; the hash of the last line is <key1>
  $ sed s/monday/sunday/ audit | columbad --check-audit -
  line 2: hash mismatch: the previous line was changed, or lines were removed or added
  3 lines, the chain is broken; the hash of the last line is <key1>
  [2]
  $ columbad --check-audit none
  ! columbad: none: No such file or directory
  [2]

--accept-data-loss and --rebuild are for one start, not for those that a newer ring brings. Keys are
read once, when the process that runs push_command is there, which is to have none. A node that
cannot write ends with 2.

  $ cat >keys.sh <<'END'
  > echo "$UV_THREADPOOL_SIZE threads, $(grep -sl "^PPid:.$1$" /proc/[0-9]*/status | wc -l) processes" >>asked
  > cat data.keys
  > END
  $ cp node1.yaml plain.yaml; sed -i 's/^data_key_file.*/data_key_command: exec sh keys.sh $PPID/' node1.yaml
  $ UV_THREADPOOL_SIZE=5 columbad -c node1.yaml --check-data data1 >said
  $ echo 'push_command: cat' >>node1.yaml; rm node1.log; trap '' XFSZ; unset UV_THREADPOOL_SIZE
  $ node_start 1 --accept-data-loss --rebuild; eventually grep -q ' rebuilt: ' node1.log
  $ quietly columbactl keyspace create other; eventually grep -q 'start 3 of' node1.log
  $ grep -oE ' (accept_data_loss|rebuild): ' node1.log | tr -d ' '; cat asked
  accept_data_loss:
  5 threads, 1 processes
  8 threads, 2 processes
  $ test "$(grep -c 'WARN  root: ' node1.log)" = $((EUID == 0))
  $ prlimit --pid "${node_pids[1]}" --fsize=1; columbactl flush >said; wait "${node_pids[1]}"
  [2]
  $ unset 'node_pids[1]'; mv plain.yaml node1.yaml

--restore makes an empty data directory into that of the newest backup, of the one with a label, or of
a moment. It needs no leave to listen.

  $ grep -v insecure_listen node1.yaml >closed.yaml; columbad -c closed.yaml --restore backups
  ! <now> INFO  restoring: backup tuesday of <now>
  ! <now> ERROR restore_failed: data directory ~/data1: is not empty; to restore a backup, move it aside or give another data_directory
  [2]
  $ sed 's/^engine: .*/engine: memory/; /^data_key_file/d; /^backup_journal/d' node1.yaml >memory.yaml
  $ columbad -c memory.yaml --restore backups
  ! <now> INFO  restoring: backup tuesday of <now>
  ! <now> ERROR restore_failed: cannot restore with engine: memory, which keeps nothing on disk
  [1]
  $ rm -r data1; columbad -c node1.yaml --restore backups --until "$moment"
  ! <now> INFO  restoring: backup monday of <now>, rolled forward from journals
  ! <now> INFO  restored: * rows, * bytes: start this node now (glob)
  ! <now> WARN  restored: if this cluster replaces the old one, run 'columbactl backup --take-over' once it is up: * (glob)
  $ node_start 1; eventually is_ready 1; command columba history chat | grep -owE 'one|two|three'
  one
  two
  $ node_stop 1 KILL; rm -r data1; columbad -c node1.yaml --restore backups --label monday --rebuild
  ! <now> INFO  restoring: backup monday of <now>
  ! <now> INFO  restored: * rows, * bytes: start this node now (glob)
  $ gojq .is_rebuilding data1/node.json
  true
