`columbad` is the node. It also checks configurations, data and audit logs, and restores backups. It
ends with 0 if that is done, 1 for wrong usage or configuration, and 2 if it has failed.

  $ . "$TRANSCRIPTS/world.sh"
  $ briefly() { columbad "$@" >said; local code=$?; grep -vE '^! (Usage:|  +\[)| root: | sandbox: ' said; return $code; }
  $ columbad --version
  columbad \d+\.\d+\.\d+ (re)
  Protocol: \d+ to \d+ (re)
  Cluster format: 23 to 24
  $ columbad
  ! columbad: --config FILE must be given
  ! Usage: columbad [-?] [-c|--config=FILE] [--rebuild] [--accept-data-loss]
  !         [--check-config] [--print-config] [--dry-run]
  !         [--check-data=DIRECTORY] [--check-audit=FILE] [--restore=DIRECTORY]
  !         [--label=LABEL] [--until=TIME] [--accept-new-key]
  !         [--accept-old-ledger] [--without-ledger] [--earlier-restore=USE]
  !         [--upgrade-data] [--version] [-?|--help] [--usage]
  [1]

The help is grouped by task and fits in 80 columns.

  $ columbad --help
  Usage: columbad [OPTION...]
  
  Run a node:
    -c, --config=FILE              the node's configuration (YAML)
        --rebuild                  rebuild this node's data from other replicas;
                                   it is excluded from quorums until finished
        --accept-data-loss         start on an empty or outdated data directory
                                   without a rebuild, or `replace` a node that
                                   held the only copy of some data
  
  Check and exit, changing nothing:
        --check-config             validate the configuration
        --print-config             print every option with its description and
                                   effective value
        --dry-run                  show how much data would move if this node
                                   joined
        --check-data=DIRECTORY     verify the checksums of a stopped node's data
                                   directory or of a snapshot
        --check-audit=FILE         verify the hash chain of an audit log (- for
                                   standard input)
  
  Restore a backup and exit:
        --restore=DIRECTORY        restore this node's data from a backup made
                                   by `columbactl backup`
        --label=LABEL              which backup to restore (default: the newest)
        --until=TIME               restore to this point in time between two
                                   backups
        --accept-new-key           restore under another cluster key, which
                                   locks out all existing identities
        --accept-old-ledger        restore although only a copy of the ledger is
                                   left, which lacks later removals
        --without-ledger           restore although the ledger is lost, which
                                   undoes later erasures, bans, suspensions and
                                   unlinks
        --earlier-restore=USE      `real` keeps the removals of a restored
                                   cluster that never took over the destination,
                                   and `trial` drops them
  
  Upgrade old data and exit:
        --upgrade-data             raise the data of a stopped cluster's node to
                                   a format that this release runs; the older
                                   release cannot open it afterwards
  
  About this program:
        --version                  print the version
    -?, --help                     print this help
        --usage                    print a short list of the options
  
  Examples:
    columbad --print-config > node1.yaml     write a configuration to edit
    columbad -c node1.yaml --check-config    validate it
    columbad -c node1.yaml                   run the node
    columbad -c node1.yaml --rebuild         run it after replacing its disk
    columbad -c node1.yaml --restore /backups --until 2026-12-24T17:30:00Z
  
  Exit codes: 0 success, 1 usage or configuration error, 2 failure or corruption.
  See columbad(8) for details.
  $ columbad --usage | head -n 1
  Usage: columbad [-?] [-c|--config=FILE] [--rebuild] [--accept-data-loss]

What it does not understand it does not do, nor only one of two things that it is asked for.

  $ briefly --nonsense
  ! columbad: --nonsense: unknown option
  [1]
  $ briefly --config a.yaml $'\e[2Jnow'
  ! columbad: ?[2Jnow: not an option
  [1]
  $ briefly -c a.yaml --label monday
  ! columbad: --label and --until need --restore DIRECTORY
  [1]
  $ briefly -c a.yaml --until 2026-12-24T17:30:00Z
  ! columbad: --label and --until need --restore DIRECTORY
  [1]
  $ briefly -c a.yaml --restore backups --until 2026-12-24T17:30:00
  ! columbad: 2026-12-24T17:30:00: expected a time with its zone, such as 2026-12-24T17:30:00Z
  [1]
  $ briefly -c a.yaml --restore backups --until 2026-12-24T17:30:00Z --label monday
  ! columbad: --until: restores a whole cluster, so it cannot be combined with --label or --rebuild
  [1]
  $ briefly -c a.yaml --restore backups --until 2026-12-24T17:30:00Z --rebuild
  ! columbad: --until: restores a whole cluster, so it cannot be combined with --label or --rebuild
  [1]
  $ briefly -c a.yaml --restore backups --dry-run
  ! columbad: give only one of --check-config, --dry-run, --print-config, --check-data, --check-audit, --restore and --upgrade-data
  [1]
  $ briefly -c a.yaml --check-config --print-config
  ! columbad: give only one of --check-config, --dry-run, --print-config, --check-data, --check-audit, --restore and --upgrade-data
  [1]
  $ briefly --check-data data --check-audit audit
  ! columbad: give only one of --check-config, --dry-run, --print-config, --check-data, --check-audit, --restore and --upgrade-data
  [1]

--check-config names the file, and the line where there is one. A node needs an identity, or leave to
go without.

  $ columbad -c a.yaml --check-config
  ! columbad: a.yaml: cannot be read: No such file or directory
  [1]
  $ printf '%s\n' 'node_name: a' 'data_directory: data' 'num_tokens: 3' >a.yaml
  $ columbad -c a.yaml --check-config
  ! columbad: a.yaml: this node has no identity. Run `columbactl keys init` once per cluster, then `columbactl keys node a`, and set `identity` to the file. For unencrypted, unauthenticated connections on loopback, set `insecure_listen: true` instead
  [1]
  $ columbad -c a.yaml >said
  [1]
  $ with() { cat a.yaml >b.yaml; printf '%s\n' "$@" >>b.yaml; }
  $ with 'identity: a.node'; columbad -c b.yaml --check-config
  ! columbad: b.yaml: identity a.node: No such file or directory
  [1]
  $ with 'insecure_listen: maybe'; columbad -c b.yaml --check-config
  ! columbad: b.yaml:4: insecure_listen: "maybe" is not allowed; it must be one of false, true
  [1]
  $ echo 'insecure_listen: true' >>a.yaml
  $ with 'nodes: [{name: a, address: 127.0.0.1, datacenter: "\u009bx"}, {name: b, address: 127.0.0.2, datacenter: "\u009bx"}]'
  $ columbad -c b.yaml --check-config
  ! columbad: b.yaml: data centre ?x keeps 3 replicas but has 2 nodes: quorums are counted from 3
  ! b.yaml: the configuration is valid
  $ with nodes: "$(for i in {1..4}; do echo "- {name: a${i#4}, address: 127.0.0.$i, datacenter: d$((i % 2))}"; done)"
  $ columbad -c b.yaml --check-config
  ! columbad: b.yaml: data centre d0 keeps 3 replicas but has 2 nodes: quorums are counted from 3
  ! columbad: b.yaml: data centre d1 keeps 3 replicas but has 2 nodes: quorums are counted from 3
  ! b.yaml: the configuration is valid
  $ with nodes: "$(for i in {1..257}; do echo "- {name: a${i#257}, address: 127.0.0.1:$i, rack: r$i}"; done)"
  $ sed -i 's/^num_tokens.*/num_tokens: 1/' b.yaml; columbad -c b.yaml --check-config
  ! columbad: b.yaml: cluster "columba" has more than 256 racks
  [1]
  $ columbad -c a.yaml --dry-run
  ! a.yaml: --dry-run needs `join` in the configuration
  [1]

The check also fails for what would stop a start on this machine. It creates nothing.

  $ check() { with "$@"; columbad -c b.yaml --check-config; }
  $ check 'user: no-such-user'
  ! columbad: b.yaml: user no-such-user: this machine has no such user: create it (systemd-sysusers, useradd --system)
  [1]
  $ check 'data_key_file: none/keys'
  ! columbad: b.yaml: data_key_file none/keys: No such file or directory
  [1]
  $ check 'data_key_command: exit 3'
  ! columbad: b.yaml: data_key_command: it failed (exit code 3)
  [1]
  $ check 'audit_log: none/audit'
  ! columbad: b.yaml: audit_log none/audit: No such file or directory
  [1]
  $ check 'audit_log: .'
  ! columbad: b.yaml: audit_log .: Is a directory
  [1]
  $ check 'http_listen: 127.0.0.1:7411'
  ! columbad: b.yaml: http_listen: port 7411 is the node's own; choose another port
  [1]
  $ check 'join: 127.0.0.2:70000'
  ! columbad: b.yaml: join: "127.0.0.2:70000" is not an address and port, like 127.0.0.1:7411
  [1]
  $ touch data; check; rm data
  ! columbad: b.yaml: data_directory: cannot write in data: Not a directory. Create the directory for the node's user, and run this check as that user
  $ check 'audit_log: data/audit'; test ! -e data
  ! b.yaml: the configuration is valid

Without its user or its keys it touches no data.

  $ with 'user: no-such-user'
  $ for how in '' '--check-data data' '--restore backups'; do briefly -c b.yaml $how; echo $?; done
  ! columbad: user no-such-user: this machine has no such user: create it (systemd-sysusers, useradd --system)
  1
  ! columbad: user no-such-user: this machine has no such user: create it (systemd-sysusers, useradd --system)
  1
  ! columbad: user no-such-user: this machine has no such user: create it (systemd-sysusers, useradd --system)
  1
  $ with 'data_key_command: exit 3'
  $ for how in '' '--check-data data' '--restore backups'; do briefly -c b.yaml $how; echo $?; done
  ! columbad: data_key_command: it failed (exit code 3)
  2
  ! columbad: data_key_command: it failed (exit code 3)
  1
  ! columbad: data_key_command: it failed (exit code 3)
  1
  $ test -e data
  [1]

A node that cannot start says why in its log, which may be for programs.

  $ with 'audit_log: none/audit' 'log_format: json' 'log_level: error'; columbad -c b.yaml
  ! {"time":"<now>","level":"error","event":"start_failed","text":"audit_log none/audit: No such file or directory"}
  [1]
  $ with 'repair_rate: 0' 'log_level: error' 'memtable_size: 1MiB' 'nodes: [{name: a, address: 127.0.0.1}, {name: b, address: 127.0.0.2}]'; columbad -c b.yaml --rebuild
  ! <now> ERROR start_failed: data must be rebuilt from the other nodes, but repair_rate is 0, which disables repair. Set a rate above 0
  [1]
  $ echo '{' >data/node.json; briefly -c a.yaml
  ! <now> ERROR start_failed: data directory data: node.json is corrupt (*); restore a copy of it (glob)
  [2]

It is in its sandbox before it reads its data, unless sanitizers have to look into it.

  $ grep -q ' sandbox: ' said || grep -qE '__[amt]san_init' "$(type -P columbad)"

--print-config shows what is in effect, and without a file the defaults. Operators rely on these, and
on what each option may be.

  $ command columbad -c a.yaml --print-config | grep -E '^(node_name|num_tokens):'
  node_name: a
  num_tokens: 3
  $ command columbad --print-config | perl -ne '
  >   if (/^ *# (.*)/) { $may = $1 =~ s/^(a .*? from |one of |text of )|, with its unit.*| without control.*|; default.*//gr }
  >   elsif (/: /) { chomp; print "$_  # $may\n" } elsif (/\S/) { print }'
  cluster_name: columba  # 1 to 64 bytes
  node_name: "node1"  # 1 to 64 bytes
  listen: ""  # 0 to 259 bytes
  advertise: ""  # 0 to 259 bytes
  identity: ""  # 0 to 1024 bytes
  insecure_listen: false  # false, true
  revoked: ""  # 0 to 1024 bytes
  audit_log: ""  # 0 to 1024 bytes
  audit_members: false  # false, true
  user: ""  # 0 to 256 bytes
  sandbox: on  # on, off
  join: ""  # 0 to 1024 bytes
  bootstrap: manual  # manual, auto, join
  replace: ""  # 0 to 64 bytes
  data_directory: /var/lib/columba  # 1 to 1024 bytes
  data_key_file: ""  # 0 to 1024 bytes
  data_key_command: ""  # 0 to 4096 bytes
  backup_directory: ""  # 0 to 1024 bytes
  backup_s3_endpoint: ""  # 0 to 300 bytes
  backup_s3_region: "us-east-1"  # 1 to 64 bytes
  backup_s3_credentials: ""  # 0 to 1024 bytes
  backup_journal: auto # 0ms  # 0ms to 30d
  datacenter: ""  # 0 to 64 bytes
  rack: ""  # 0 to 64 bytes
  num_tokens: 16  # 1 to 256
  engine: rocksdb  # rocksdb, memory
  keyspace:
    name: chat  # 1 to 64 bytes
    read_consistency: QUORUM  # ONE, TWO, THREE, QUORUM, ALL, LOCAL_ONE, LOCAL_QUORUM, EACH_QUORUM
    write_consistency: QUORUM  # ONE, TWO, THREE, QUORUM, ALL, LOCAL_ONE, LOCAL_QUORUM, EACH_QUORUM
  commit_sync: batch  # batch, periodic
  commit_sync_interval: 1s  # 1ms to 1m
  write_timeout: 2s  # 10ms to 10m
  read_timeout: 5s  # 10ms to 10m
  speculative_read: 50ms  # 1ms to 10m
  takeover_delay: 5s  # 100ms to 1h
  hints:
    window: 3h  # 0ms to 30d
    node_max: 1GiB  # 1MiB to 1TiB
    max: 4GiB  # 1MiB to 1TiB
    rate: 4MiB  # 1KiB to 1GiB
  log_retention: 30d  # 1s to 3650d
  change_retention: 0ms  # 0ms to 30d
  probe_interval: 1s  # 20ms to 1m
  handshake_timeout: 5s  # 10ms to 10m
  frame_timeout: 30s  # 10ms to 10m
  output_timeout: 30s  # 10ms to 10m
  drain_timeout: 10s  # 0ms to 1h
  memory_limit: auto # 8GiB  # 256MiB to 4TiB
  memtable_size: auto # 256MiB  # 1MiB to 16GiB
  block_cache_size: auto # 612MiB  # 1MiB to 1TiB
  history_cache_size: auto # 3061MiB  # 0B to 1TiB
  background_write_rate: 64MiB  # 1MiB to 64GiB
  disk_reserve: 0B  # 0B to 1TiB
  stream_rate: 0B  # 0B to 64GiB
  fingerprint_rate: 32MiB  # 0B to 64GiB
  repair_rate: 16MiB  # 0B to 64GiB
  repair_pause: 1m  # 10ms to 1d
  scrub_interval: 7d  # 1s to 14d
  background_threads: 2  # 1 to 64
  reader_threads: 8  # 1 to 64
  io_threads: auto # 0  # 0 to 8
  erasure_delay: 1h  # 0ms to 30d
  file_sweep_interval: 10m  # 0ms to 1d
  fanout_members_max: 1024  # 1 to 7000
  push_command: ""  # 0 to 4096 bytes
  push_url: ""  # 0 to 4096 bytes
  push_secret: ""  # 0 to 128 bytes
  push_recheck_url: ""  # 0 to 4096 bytes
  push_format: lines  # lines, json
  push_silences: device  # user, device
  send_check_url: ""  # 0 to 4096 bytes
  send_check_secret: ""  # 0 to 128 bytes
  send_check_timeout: 1s  # 1ms to 2s
  send_check_outage: reject  # reject, allow
  send_check_calls: 128  # 1 to 4096
  limits:
    connections_max: 12000  # 8 to 1000000
    user_connections: 256  # 1 to 1000000
    connection_requests: 512  # 1 to 65536
    connection_requests_per_s: unlimited  # 1 to 1000000000, or unlimited
    user_sends_per_s: unlimited  # 1 to 1000000000, or unlimited
    user_bytes_per_s: unlimited  # 1B to 1TiB
    conversation_sends_per_s: unlimited  # 1 to 1000000, or unlimited
    member_sends_per_min: unlimited  # 1 to 1000000, or unlimited
    user_conversations_per_h: auto # 1000  # 1 to 1000000, or unlimited
    user_invitations_per_h: auto # 20000  # 1 to 1000000, or unlimited
    user_reports_per_h: 30  # 1 to 1000000, or unlimited
    user_claims_per_h: 20000  # 1 to 1000000, or unlimited
    device_claims_per_day: 8  # 1 to 1000000, or unlimited
    identity_writes_per_s: 200  # 1 to 1000000, or unlimited
    identity_bytes_per_h: 2GiB  # 1B to 64GiB
    identity_bytes_per_month: 20GiB  # 1B to 64TiB
    peer_requests: 16384  # 1 to 1000000
    requests: 98304  # 1 to 1000000
    request_bytes: auto # 128MiB  # 2MiB to 64GiB
    connection_output: 2MiB  # 64KiB to 1GiB
    connection_output_max: 32MiB  # 2MiB to 4GiB
    peer_output_max: auto # 35MiB  # 2MiB to 4GiB
    output_max: auto # 71MiB  # 4MiB to 64GiB
    peers_output_max: auto # 143MiB  # 4MiB to 64GiB
    input_max: auto # 71MiB  # 4MiB to 64GiB
    batch_max: auto # 35MiB  # 2MiB to 4GiB
    reads_queued: 4096  # 1 to 1000000
    operations: 16384  # 1 to 1000000
    operations_bytes: auto # 192MiB  # 32MiB to 64GiB
    sessions: 65536  # 1 to 10000000
    outbox_entries: 100000  # 16 to 10000000
    conversations_cached: auto # 5073905  # 16 to 10000000
    engine_open_files: auto # 512  # 64 to 1000000
  http_listen: ""  # 0 to 260 bytes
  slow_request: 500ms  # 0ms to 10m
  log_level: info  # debug, info, warning, error
  log_format: text  # text, json
