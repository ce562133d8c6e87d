A partition key that `columba table partitions` prints can be passed back.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ keys() { command columba row scan "$@" --format json | gojq -c '[.rows[].row]'; }
  $ id_of() { command columbactl getendpoints "$@" --format json | gojq -r .id; }
  $ columba row put t --hex 00ff 61 v=31
  $ columba table partitions t
  0x00ff
  $ columba row put t 0x00ff b v=2
  $ columba batch t 0x00ff put c v=3 and delete a
  $ quietly columba row get t 0x00ff c
  $ columba table name t 0x00ff
  $ keys t 0x00ff; keys t --hex 00ff
  ["b","c"]
  ["b","c"]
  $ command columba table partitions t --format json | gojq -r '.partitions[].id' >id
  $ id_of partition t 0x00ff 2>said | cmp - id; grep -o "reading the key as bytes" said
  reading the key as bytes
  $ id_of partition-hex t 0x00ff | cmp - id
  $ columba row delete t 0x00ff --all; keys t --hex 00ff
  []

Such a word is text if the binary partition has no rows, or if the text's partition has some.

  $ columba row put u 0x00ff text v=1
  $ command columba table partitions u --format json | gojq -r '.partitions[].id' >id
  $ columba row put u --hex 00ff 62696e617279 v=31
  $ keys u 0x00ff; keys u --hex 0x00ff
  ["text"]
  ["binary"]
  $ id_of partition-hex u 307830306666 | cmp - id

A partition key can be longer than any row key.

  $ long=$(printf '00%.0s' $(seq 4096))
  $ columba row put long --hex "$long" 61 v=31; keys long "0x$long"
  ["a"]
