`columba row` keeps rows of the application's own.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ keys() { quietly columba row scan --format json "$@"; gojq -c '[[.rows[].row], .more, .next]' out; }

A row is the columns it has. A table has a heading for each name, and the elements of a set in one place.

  $ columba row put profiles ann home city=Lima street='Calle 1' sum=1+1=2 --set tags=vip --set tags=new
  $ columba row put profiles ann work city=Quito note= --greatest visits=256 --first since=2019 --format json
  {"table":"profiles","partition":"ann","row":"work","done":"put"}
  $ columba row scan profiles ann
  ROW  city  street  sum   tags     note since visits
  home Lima  Calle 1 1+1=2 new, vip            
  work Quito                             2019  256
  $ columba row scan profiles ann visits city
  ROW  city  visits
  home Lima  
  work Quito 256
  $ columba row get profiles ann home street tags
  ROW  street  tags
  home Calle 1 new, vip
  $ command columba row get profiles ann home tags --format json | gojq -c '[.columns[].rule]'
  ["set","set"]
  $ columba row get profiles ann work --format json
  {"table":"profiles","partition":"ann","row":"work","columns":[{"name":"city","rule":"last","text":"Quito","put_ts_ms":<now_ms>},{"name":"note","rule":"last","text":"","put_ts_ms":<now_ms>},{"name":"since","rule":"first","text":"2019","put_ts_ms":<now_ms>},{"name":"visits","rule":"greatest","number":256,"text":"\u0000\u0000\u0000\u0000\u0000\u0000\u0001\u0000"}]}

Of `--greatest` the greatest number stays, of `--first` the first value; `--replace` takes the other columns away.

  $ columba row put profiles ann work desk=7 --greatest visits=9 --first since=2024 --greatest top=9223372036854775807 --greatest low=0 --replace
  $ columba row get profiles ann work
  ROW  desk since low top                 visits
  work 7    2019  0   9223372036854775807 256

Columns, elements and rows are removed. After a permanent deletion, a put fails.

  $ columba row delete profiles ann home street sum --set tags=new
  $ columba row delete profiles ann work --format json
  {"table":"profiles","partition":"ann","row":"work","done":"delete"}
  $ columba row scan profiles ann
  ROW  city tags
  home Lima vip
  $ columba row delete profiles ann work --for-good; columba row put profiles ann work desk=8
  ! columba: put of row work in profiles ann: NOT_FOUND: the row was permanently removed
  [2]
  $ columba row get profiles ann work
  ! columba: there is no such row
  [2]
  $ columba row get profiles ann work --format json
  {"table":"profiles","partition":"ann","row":"work","columns":[]}
  [2]

A write with an earlier stamp loses. Columns expire all together, counted from their stamp.

  $ now_ms=${EPOCHSECONDS}000
  $ columba row put leases all night a=later b=too --expires 2h --stamp $((now_ms << 16))
  $ columba row put leases all night a=earlier --stamp $((now_ms - 1 << 16))
  ! columba: put of row night in leases all: TOO_LATE: the row has a later timestamp than this write, so it keeps what that covers: repeat the write with a new timestamp if it still holds
  [2]
  $ quietly columba row get leases all night --format json
  $ gojq -c ".columns[] | [.text, .put_ts_ms - $now_ms, .expires_at_ms - $now_ms]" out
  ["later",0,7200000]
  ["too",0,7200000]

Keys and values are any bytes: from standard input as they are, or in hexadecimal digits. None steers the terminal.

  $ printf 'a\0b\033[1m\n' | columba row put bytes one $'r\033' $'x\U000e0041=8 bytes.' --stdin value
  $ columba row scan bytes one
  ROW    value             x\u{e0041}
  0x721b a\x00b\x1b[1m\x0a 8 bytes.
  $ columba row put --hex bytes 00Ff 09fe value=c3A0ff one=ff --greatest short=6162 --greatest text=313233343536373839 --greatest long=0000000000000102
  $ columba row scan --hex bytes 00ff
  ROW    one  value    long short text
  0x09fe 0xff 0xc3a0ff 258  ab    123456789
  $ columba row get --hex bytes 00ff 09fe value --format json
  {"table":"bytes","partition":null,"partition_hex":"00ff","row":null,"row_hex":"09fe","columns":[{"name":"value","rule":"last","text":null,"text_hex":"c3a0ff","put_ts_ms":<now_ms>}]}

A value has up to 64 KiB. Pages of such rows are short, and a scan goes on until it has its rows.

  $ printf '%65536s' > most
  $ for row in a b c d e f; do quietly columba row put files ann $row --stdin data < most; done
  $ keys files ann --limit 5; gojq -c '[.rows[].columns[].text | length] | unique' out
  [["a","b","c","d","e"],true,"e"]
  [65536]
  $ echo >> most; columba row put files ann g --stdin data < most
  ! columba: standard input is longer than 65536 bytes, the limit for a value
  [2]
  $ columba row put files ann g --stdin data < .
  ! columba: cannot read standard input
  [2]

A range is from a key up to before another one. `next` is the cursor of the rows that follow.

  $ for row in a b c d e; do quietly columba row put letters all $row is=$row; done
  $ keys letters all --from b --to e
  [["b","c","d"],false,null]
  $ columba row scan letters all --limit 1 --backwards
  ROW is
  e   e
  ! columba: there may be more rows: continue with --cursor e
  $ keys letters all --limit 2 --cursor a
  [["b","c"],true,"c"]
  $ keys letters all --backwards --cursor c
  [["b","a"],false,null]
  $ columba row delete letters all --from b --to d --format json; keys letters all
  {"table":"letters","partition":"all","done":"delete"}
  [["a","d","e"],false,null]
  $ columba row delete letters all --from e; keys letters all
  [["a","d"],false,null]
  $ columba row delete letters all --to d; keys letters all
  [["d"],false,null]
  $ columba row delete letters all '' | head -n 1; keys letters all
  ! columba: argument 4 is empty: give it a value
  [["d"],false,null]
  $ columba row delete files ann --all; columba row scan files ann --format json
  {"table":"files","partition":"ann","rows":[],"more":false,"next":null}

A printed key can be passed back. It stands for its bytes only if they are a row and its text is none.

  $ for n in 1 2 3; do quietly columba row put --hex meter 61 0x0000000$n n=3$n; done
  $ columba row scan meter a --limit 2
  ROW        n
  0x00000001 1
  0x00000002 2
  ! columba: there may be more rows: continue with --cursor-hex 00000002
  $ for cursor in --cursor-hex=00000002 --cursor=0x00000002 --from=0x00000003; do columba row scan meter a $cursor | tail -n +2; done
  0x00000003 3
  0x00000003 3
  0x00000003 3
  $ quietly columba row scan meter a --limit 1 --format json; gojq -c '[.rows[].row_hex, .next_hex]' out
  ["00000001","00000001"]
  $ columba row put meter a 0x00000001 n=one; columba row get --hex meter 61 0x00000001
  ROW        n
  0x00000001 one
  $ misused columba row delete meter a --to 0x00000000
  ! columba: there is no row 0x00000000, so it may be text or bytes: pass --hex, and give the partition in hexadecimal too
  $ columba row delete meter a --to 0x00000002; columba row delete meter a 0x00000003; keys meter a
  [["\u0000\u0000\u0000\u0002"],false,null]
  $ columba row put wallets all 0x00ff n=text; columba row put wallets all 0x01ff n=text
  $ keys wallets all --from 0x01
  [["0x01ff"],false,null]
  $ columba row put --hex wallets 616c6c 00ff n=62; columba row delete wallets all 0x00ff; columba row scan wallets all
  ROW    n
  0x00ff b
  0x01ff text

A deletion that would miss what it names fails, and one that finds nothing says so.

  $ quietly columba row put staff all ann city=Lima roles=old --set roles=admin --first since=2019
  $ columba row delete staff all ann roles; columba row delete staff all ann city roles
  ! columba: nothing was deleted: roles is a set; name its elements with --set roles=ELEMENT
  [2]
  $ columba row delete staff all ann since --if-present
  ! columba: nothing was deleted: since is a --first or --greatest column, which goes only with the whole row
  [2]
  $ columba row delete staff all ann ctiy; columba row delete staff all anne; columba row get staff all ann
  ! columba: the row has no column ctiy
  ! columba: there is no such row
  ROW city since roles
  ann Lima 2019  admin
  $ columba row delete staff all ann; columba row delete staff all ann
  ! columba: there is no such row

A table shows the first 64 names, and says so where there are more.

  $ quietly columba row put wide one row c{10..74}=x
  $ quietly columba row get wide one row; awk '{ print NF, $NF }' out
  65 c73
  65 x
  $ cat err; columba row delete wide one row c74; quietly columba row scan wide one; cat err
  columba: showing 64 of 65 columns: name the others, or use --format json to see all
