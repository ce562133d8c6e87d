`columba batch` writes several rows at once, and `columba table` manages the tables of rows.

  $ . "$TRANSCRIPTS/world.sh"; up

A batch applies all of its changes, or none.

  $ columba row put orders ann open-17 total=40 note=gift
  $ columba row put orders ann open-18 total=5 note=late --greatest seen=9
  $ columba batch orders ann put paid-17 total=40 and delete open-17 and unset open-18 note --format json
  {"table":"orders","partition":"ann","rows":3,"done":"batch"}
  $ columba batch orders ann put a x=1 and put a y=2
  ! columba: batch in orders ann: *the batch has a row twice* (glob)
  [2]
  $ columba batch orders ann put a x=1 and delete open-18 total 2>&1 | head -1
  ! columba: change 2: expected put ROW NAME=VALUE..., replace ROW NAME=VALUE..., unset ROW NAME... or delete ROW
  $ quietly columba row scan orders ann --format json; gojq -c '[.rows[] | [.row, .columns[].name]]' out
  [["open-18","total","seen"],["paid-17","total"]]

A verb among the names of `unset` is a forgotten `and`, unless no row follows it.

  $ misused columba batch orders ann unset open-18 note delete paid-17
  ! columba: change 1: 'delete' begins a change: put 'and' before it; to unset a column named delete, name it last, or use 'columba row delete'
  $ columba batch orders ann unset open-18 note delete

Tables and their partitions are listed. A cursor fits only its own listing.

  $ columba row put orders ben open-19 total=7
  $ columba row put orders ff00 01 total=08 --hex
  $ columba row put names all ann owner=17 --if-absent
  $ columba table list
  names
  orders
  $ columba table partitions orders | sort
  0xff00
  ann
  ben
  $ next=$(command columba table partitions orders --limit 2 --format json | gojq -r .next)
  $ columba table partitions orders --cursor "$next" | wc -l
  1
  $ columba table partitions names --cursor "$next"
  ! columba: listing partitions: *belongs to another call or table* (glob)
  [2]
  $ columba table show orders --format json | gojq -c '[.partitions, .rows, .bytes > 0, .is_estimate]'
  [3,4,true,false]
  $ columba table show order
  ! columba: there is no table order: see 'columba table list'
  [2]

An export names each row's table and partition, and an import keeps them. Rows without them are unnamed, as those of older releases.

  $ command columba export --all >all.jsonl 2>/dev/null
  $ gojq -c 'select(.table == "names") | [.table, .partition, .key]' all.jsonl
  ["names","all","ann"]
  $ command columbactl getendpoints partition names all --format json | gojq -r .id >id
  $ gojq -r 'select(.table == "names") | .partition_id' all.jsonl | cmp - id
  $ columbactl keyspace create copy >/dev/null
  $ gojq -c 'if .table == "names" then del(.table, .partition) end' all.jsonl >older.jsonl
  $ quietly columba --keyspace copy import older.jsonl
  $ columba --keyspace copy table list
  orders
  ! columba: the keyspace has unnamed partitions from an older release, * (glob)
  $ command columba --keyspace copy table partitions --unnamed | cmp - id
  $ columba --keyspace copy table name names none
  ! columba: naming names none: *no partition with this key* (glob)
  [2]
  $ columba --keyspace copy table name names all
  $ columba --keyspace copy table list
  names
  orders

Truncating and dropping need a confirmation, and spare Columba's own tables.

  $ columba table drop orders 2>&1 | head -1
  ! columba: this deletes all rows of orders and cannot be undone: add --yes
  $ COLUMBA_KEYSPACE= misused columba table drop names --yes
  ! columba: COLUMBA_KEYSPACE is empty: give it a value, or unset it
  $ COLUMBA_KEYSPACE= misused columba table truncate names --yes
  ! columba: COLUMBA_KEYSPACE is empty: give it a value, or unset it
  $ columba table drop 'mls files' --yes
  ! columba: dropping the table: *belongs to Columba itself* (glob)
  [2]
  $ columba table truncate orders --yes
  Rows deleted: 4
  $ columba table list
  names
  orders
  $ columba row put orders ann open-18 --greatest seen=2
  $ quietly columba row scan orders ann --format json; gojq -c '[.rows[] | [.row, .columns[].number]]' out
  [["open-18",2]]
  $ columba table drop orders --yes
  Rows deleted: 1
  $ columba table list
  names
  $ columba table drop orders --yes
  ! columba: there is no table orders: see 'columba table list'
  [2]
  $ columba --keyspace copy table show orders | head -2
  Partitions: 3
  Rows: 4

A row with a later timestamp outlasts a drop, which must not pass for done.

  $ columba row put clocks all right v=1
  $ columba row put clocks all fast v=2 --stamp $(($(date +%s%3N) + 9500 << 16))
  $ columba table drop clocks --yes
  ! columba: dropping the table: *rows with later timestamps remain, and the other 1 are deleted* (glob)
  [2]
