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

Columns, elements and rows are removed. What stays by its rule goes only for good, and then nothing can be put.

  $ columba row delete profiles ann home street sum --set tags=new
  $ columba row delete profiles ann work --format json
  {"table":"profiles","partition":"ann","row":"work","done":"delete"}
  $ columba row scan profiles ann
  ROW  city tags since low top                 visits
  home Lima vip                                
  work           2019  0   9223372036854775807 256
  $ columba row delete profiles ann work --for-good; columba row put profiles ann work desk=8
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
  $ quietly columba row get leases all night --format json
  $ gojq -c ".columns[] | [.text, .put_ts_ms - $now_ms, .expires_at_ms - $now_ms]" out
  ["later",0,7200000]
  ["too",0,7200000]

Keys and values are any bytes: from standard input as they are, or in hexadecimal digits. None steers the terminal.

  $ printf 'a\0b\033[1m\n' | columba row put bytes one $'r\033' $'x\U000e0041=8 bytes.' --stdin value
  $ columba row scan bytes one
  ROW   value             x\u{e0041}
  r\x1b a\x00b\x1b[1m\x0a 8 bytes.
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
  ! columba: there may be more rows: pass the last one to --cursor to continue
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
  ! columba: delete of row  in letters all: INVALID: the row key is empty: it needs at least 1 byte
  [["d"],false,null]
  $ columba row delete files ann --all; columba row scan files ann --format json
  {"table":"files","partition":"ann","rows":[],"more":false,"next":null}

A table shows the first 64 names, and says so where there are more.

  $ quietly columba row put wide one row c{10..74}=x
  $ quietly columba row get wide one row; awk '{ print NF, $NF }' out
  65 c73
  65 x
  $ cat err; columba row delete wide one row c74; quietly columba row scan wide one; cat err
  columba: showing 64 of 65 columns: name the others, or use --format json to see all
