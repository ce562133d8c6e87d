Any table is imported as rows. import_state.t says which tools wrote these exports.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ cp -r "$TRANSCRIPTS/tables/cassandra/." .; keys='--partition-key user_id,year --row-key device,seq'
  $ rows() { command columba --format json row scan "$@" | gojq -c '.rows[] | [.row, (.columns | map({(.name): .text}) | add)]'; }

  $ columba import cqlsh/logins.csv --dialect cqlsh --table logins $keys --dry-run
  5 rows, 0 written; 0 bad lines; nothing was written (--dry-run)
  $ columba verify cqlsh/logins.csv --dialect cqlsh --table logins $keys | head -n 2
  5 rows, 5 missing, 0 different
  ! columba: line 4: partition 'ann|2024', row 'a\|b|1': missing
  $ columba import cqlsh/logins.csv --dialect cqlsh --table logins $keys
  5 rows, 5 written; 0 bad lines
  $ rows logins 'ann|2024'; rows logins 'bob|2023'
  ["a\\|b|1",{"device":"a|b","note":"NULL","seq":"1","user_id":"ann","year":"2024"}]
  ["phone|1",{"at":"2024-06-01 10:01:00.250+0000","device":"phone","note":"Say \"hi\", C:\\new","secret":"0xcafe","seq":"1","tags":"{'home', 'wifi'}","user_id":"ann","year":"2024"}]
  ["phone|2",{"at":"2024-06-01 10:02:00.250+0000","device":"phone","note":"Two\nlines","seq":"2","user_id":"ann","year":"2024"}]
  ["web|1",{"device":"web","seq":"1","user_id":"bob","year":"2023"}]
  $ columba verify cqlsh/logins.csv --dialect cqlsh --table logins $keys
  5 rows, 0 missing, 0 different

DSBulk spells times, blobs and collections in its own way, and tells an empty text from null.

  $ columba import dsbulk/logins --dialect dsbulk --table bulk $keys --format json
  {"rows":5,"written":5,"differing":0,"bad_lines":0}
  $ rows bulk 'ann|2024'; rows bulk 'bob|2023'
  ["a\\|b|1",{"device":"a|b","note":"NULL","seq":"1","tags":"[]","user_id":"ann","year":"2024"}]
  ["phone|1",{"at":"2024-06-01T10:01:00.25Z","device":"phone","note":"Say \"hi\", C:\\new","secret":"yv4=","seq":"1","tags":"[\"home\",\"wifi\"]","user_id":"ann","year":"2024"}]
  ["phone|2",{"at":"2024-06-01T10:02:00.25Z","device":"phone","note":"Two\nlines","seq":"2","tags":"[]","user_id":"ann","year":"2024"}]
  ["web|1",{"device":"web","note":"","seq":"1","tags":"[]","user_id":"bob","year":"2023"}]

A repeated import writes nothing, and keeps the application's changes unless it is told otherwise.

  $ quietly columba row put logins 'bob|2023' 'web|1' note=mine --set seen=yes
  $ quietly columba row put logins 'bob|2024' 'web|1' --greatest visits=3
  $ columba import cqlsh/logins.csv --dialect cqlsh --table logins $keys
  5 rows, 0 written; 0 bad lines
  ! columba: line 3: partition 'bob|2023', row 'web|1': stored with other values
  ! columba: 1 stored rows differ from the file's and were kept; --replace overwrites them
  [2]
  $ columba verify cqlsh/logins.csv --dialect cqlsh --table logins $keys --format json
  {"rows":5,"missing":0,"different":1,"bad_lines":0}
  ! {"program":"columba","message":"line 3: partition 'bob|2023', row 'web|1': stored with other values"}
  [2]
  $ columba import cqlsh/logins.csv --dialect cqlsh --table logins $keys --replace; rows logins 'bob|2023'
  5 rows, 1 written; 0 bad lines
  ["web|1",{"device":"web","seq":"1","user_id":"bob","year":"2023"}]

Keys that would merge different rows stop the import before it writes. A row that is repeated does not.

  $ columba import cqlsh/logins.csv --dialect cqlsh --table few --partition-key user_id --row-key device; rows few bob
  ! columba: cqlsh/logins.csv: the rows in lines 5 and 6 differ but have the same key: list every column of the primary key in --partition-key and --row-key
  $ printf '%s\n' 'a;NA' 'b;-' 'a;NA' | columba import - --table one --partition-key ID --header id,name --null -
  2 rows, 2 written; 0 bad lines
  $ rows one a; rows one b
  ["-",{"id":"a","name":"NA"}]
  ["-",{"id":"b"}]

A dialect in which the whole file would be one header is not chosen. A file without rows is pointed out.

  $ printf 'id,text\ra,"x\\"y"z\rb,c\r' | columba import - --table cr --partition-key id --dry-run | head -n 1
  ! columba: -: cannot tell what the backslashes mean, first in line 2: pass --dialect standard (they are text), cqlsh, cqlsh-old, dsbulk, postgres-text or mysql
  $ echo id,text | columba import - --table none --partition-key id
  0 rows, 0 written; 0 bad lines
  ! columba: -: it contains no rows

Bad lines are skipped and reported.

  $ { echo id,text; echo ,x; echo a,b,c; printf 'big,%070000d\n' 0; echo good,y; } >bad.csv
  $ columba import bad.csv --table bad --partition-key id
  1 rows, 1 written; 3 bad lines
  ! columba: bad.csv: line 2: the key in id must have 1 to 4096 bytes
  ! columba: bad.csv: line 3: the row has more fields than the table has columns; put quotes around text that contains the separator
  ! columba: bad.csv: line 4: a value may have 64 KiB, and a row 128 KiB: split the row
  [2]
  $ printf 'id,seq\na,%0201d\n' 0 | columba import - --table bad --partition-key id --row-key seq
  0 rows, 0 written; 1 bad lines
  ! columba: -: line 2: the key in seq must have 1 to 200 bytes
  [2]

A header or options that cannot be used.

  $ columba import cqlsh/logins.csv --dialect cqlsh --table t --partition-key user
  ! columba: cqlsh/logins.csv: no header has the columns user: check --partition-key and --row-key, or pass --header if the file has none; the file begins with user_id, year, device, seq, at, note, secret, tags
  [2]
  $ printf '%s\n' id,a,a 1,2,3 | columba import - --table t --partition-key id
  ! columba: -: the name of column 3 occurs twice: correct the header
  [2]
  $ printf '%s\n' id,,a 1,2,3 | columba import - --table t --partition-key id
  ! columba: -: the name of column 2 is empty: correct the header
  [2]
  $ mkdir empty; touch empty/notes.txt; columba import empty --table t --partition-key id
  ! columba: empty: notes.txt is not named like a CSV file, and was skipped
  ! columba: empty: found no CSV file here; export the table as CSV
  [2]
  $ misused columba import bad.csv --table t
  ! columba: rows need both --table and --partition-key
  $ misused columba verify bad.csv --partition-key id
  ! columba: rows need both --table and --partition-key
  $ misused columba import bad.csv --replace
  ! columba: --replace applies only with --table
  $ misused columba import bad.csv --table t --partition-key id --inbox bad.csv
  ! columba: --conversation, --column, --content-encoding, --inbox, --status and --all-read do not apply with --table
  $ misused columba import bad.csv --table t --partition-key id --key-file key
  ! columba: --key-file does not encrypt rows: omit it to store them in plaintext
  $ misused columba import bad.csv --table t --partition-key id --live
  ! columba: --live, --readers and --overlap do not apply with --table

A row that was deleted permanently does not come back, and does not count as written.

  $ columba row put closed q gone v=1; columba row delete closed q gone --for-good
  $ printf '%s\n' p,r,v q,gone,1 q,new,2 >closed.csv
  $ columba import closed.csv --table closed --partition-key p --row-key r
  2 rows, 1 written; 0 bad lines
  ! columba: line 2: partition 'q', row 'gone': missing after the write; a row that was deleted with --for-good cannot be written again
  [2]
