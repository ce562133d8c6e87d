`--format csv` prints a listing as a table.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ csv() { "$@" --format csv; }

A scan has a heading for each column name. A set is one cell.

  $ quietly columba row put people all ann city='Lima, "old" town' --set tags=vip --greatest visits=12
  $ quietly columba row put people all bob note=$'two\nlines\033[1m' ROW=mine --set tags=a --set tags=b
  $ quietly columba row put --hex people 616c6c ff city=ff
  $ csv columba row scan people all
  "ROW","city","visits","tags","ROW","note"
  "ann","Lima, ""old"" town",12,"[""vip""]",,
  "bob",,,"[""a"",""b""]","mine","two
  lines\x1b[1m"
  "\xff","\xff",,,,
  $ csv columba row scan people all city --limit 1
  "ROW","city"
  "ann","Lima, ""old"" town"
  ! columba: there may be more rows: continue with --cursor ann
  $ csv columba row scan people none

Nothing that a user has written becomes a formula: no key, heading or value.

  $ quietly columba row put sums all =1+1 @a=+1 b=-1 c=' =1' d=$'\t1' e=$'\r=1' f='1;=1'
  $ csv columba row scan sums all | cat -T
  "ROW","'@a","b","c","d","e","f"
  "'=1+1","'+1","'-1","' =1","'^I1","'\x0d=1","1;=1"

Other listings have the fields of their JSON.

  $ quietly columba conversation create garden --member ann --member =bob --member cy
  $ quietly columba members ban garden cy; quietly columba sync ann --device phone
  $ echo photo >photo; quietly columba send --from ann --to garden --file photo =A1
  $ eventually says A1 columba inbox ann
  $ csv columba list users --limit 2
  "name"
  "'=bob"
  "ann"
  ! columba: there are more: raise --limit to list them
  $ headings() { quietly "$@" --format csv; echo "$(wc -l <out) $(head -n 1 out | cut -d , -f 1,2)"; }
  $ for words in 'history garden' 'inbox ann' 'list conversations' 'devices ann' 'files list ann' \
  >     'conversation '{'members garden','bans garden','list ann'}; do headings columba $words; done
  2 "id","sender"
  2 "conversation","id"
  2 "name"
  2 "device","online"
  2 "id","bytes"
  3 "name","id"
  2 "name"
  2 "name"
  $ mkdir -m 700 k; quietly columbactl keys init --in k; quietly columbactl keys user ann --in k
  $ for words in status 'keyspace list' 'keys list --in k'; do headings columbactl $words; done
  2 "name","address"
  2 "name","number"
  2 "name","kind"

Other commands do nothing, and a failure leaves the table empty.

  $ misused columba devices ann unlink phone --format csv; misused columba --format csv row delete sums all --all
  ! columba: --format csv applies only to listings; use --format json
  ! columba: --format csv applies only to listings; use --format json
  $ csv columba history nowhere 2>&1 | cut -c -48
  ! columba: reading nowhere: UNKNOWN_CONVERSATION
