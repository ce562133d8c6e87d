`columba row` changes a row on a condition, and does nothing where it is not clear what was meant.

  $ . "$TRANSCRIPTS/world.sh"; up

Who is refused is shown the columns that the command names.

  $ columba row put names all ann owner=17 --if-present
  ! columba: nothing was changed: the condition does not hold
  [2]
  $ columba row put names all ann owner=17 --first since=2019 --greatest top=3 --if-absent
  $ columba row put names all ann owner=18 --if-absent
  ROW owner
  ann 17
  ! columba: nothing was changed: the condition does not hold
  [2]
  $ quietly columba row put names all ann note=mine --if-present --format json; gojq -c '.columns |= map(.name)' out
  {"changed":true,"columns":["note"],"partition":"all","row":"ann","table":"names"}

All conditions have to hold. `--if-no` means a column by any rule.

  $ changed() { command columba row "$@" --format json > out; echo "$? $(gojq .changed out)"; }
  $ changed put names all ann owner=18 --if owner=17 --if note=yours
  2 false
  $ for name in note since top; do changed put names all ann owner=18 --if-no other --if-no $name; done
  2 false
  2 false
  2 false
  $ changed put names all ann owner=18 --if owner=17 --if note=mine --if-no other --if-no another
  0 true
  $ changed delete names all ann note --if owner=17
  2 false
  $ changed delete names all ann note --if owner=18
  0 true
  $ columba row get names all ann --serial
  ROW owner since top
  ann 18    2019  3
  $ columba row delete names all ann --for-good --if-present
  $ columba row put names all ann owner=19 --if-absent
  ! columba: changing row ann in names all: NOT_FOUND: the row was permanently removed
  [2]

What is misspelt is said.

  $ misused columba row set t p r
  ! columba: row set: unknown sub-command; use put, get, scan or delete
  $ misused columba row put t p
  ! columba: expected: row put TABLE PARTITION ROW
  $ misused columba row get t p
  ! columba: expected: row get TABLE PARTITION ROW
  $ misused columba row scan t
  ! columba: expected: row scan TABLE PARTITION
  $ misused columba row delete t
  ! columba: expected: row delete TABLE PARTITION
  $ misused columba row put t p r city next=1
  ! columba: invalid column 'city': use NAME=VALUE
  $ misused columba row delete t p r --set tags --set next=1
  ! columba: invalid column 'tags': use NAME=VALUE
  $ misused columba row put t p r --greatest top=9223372036854775808
  ! columba: --greatest must be a number from 0 to 9223372036854775807, not '9223372036854775808'
  $ misused columba row put t p r a=1 --expires soon
  ! columba: --expires: invalid duration 'soon'; use 1 s to ten years (90s, 24h, 7d)
  $ misused columba row put t p r a=1 --stamp 0
  ! columba: --stamp must be a number from 1 to 18446744073709551615, not '0'
  $ misused columba row scan t p --limit 0
  ! columba: --limit must be a number from 1 to 9223372036854775807, not '0'
  $ misused columba row put t p r a=1 --if owner --if next=1
  ! columba: invalid column 'owner': use NAME=VALUE
  $ misused columba row put t p r a=1 --if-no owner=17
  ! columba: --if-no 'owner=17': pass a column name without a value
  $ misused columba row delete t p r a=1
  ! columba: 'a=1': delete takes a column name without a value; use --if for a condition or --set for a set element
  $ misused columba row --hex get t 00 $'\x10\x19'
  ! columba: --hex: '\x10\x19' must be pairs of hexadecimal digits
  $ misused columba row put t p r a=1 --if-present --if-absent
  ! columba: pass --if-present or --if-absent, not both
  $ for wrong in 'get t 123 00' 'get t 00 g0' 'put t 00 00 a=0g' 'scan t 00 --'{from,to,cursor}=x 'delete t 00 --'{from,to}=x
  > do misused columba row --hex $wrong; done | uniq -c
        1 ! columba: --hex: '123' must be pairs of hexadecimal digits
        1 ! columba: --hex: 'g0' must be pairs of hexadecimal digits
        1 ! columba: --hex: '0g' must be pairs of hexadecimal digits
        5 ! columba: --hex: 'x' must be pairs of hexadecimal digits

All rows of a partition have to be meant: a bound that is empty, as a variable that is not set, is an error.

  $ quietly columba row put t p r a=1 --set tags=vip
  $ misused columba row delete t p
  ! columba: ROW is missing: name a row, or pass --all to delete all rows
  $ misused columba row delete t p --from '' --to ''
  ! columba: --from is empty: give it a value, or omit it
  $ misused columba row delete t p --from a --to ''
  ! columba: --to is empty: give it a value, or omit it
  $ misused columba row delete t p --from '' --to s
  ! columba: --from is empty: give it a value, or omit it
  $ misused columba row delete t p --all --for-good
  ! columba: --for-good applies only to delete of one named row

No option is passed over, for then more would be removed than was meant.

  $ misused columba row delete t p --all --if a=2
  ! columba: conditions apply only to put and delete of one row
  $ misused columba row get t p r --if-absent
  ! columba: conditions apply only to put and delete of one row
  $ misused columba row scan t p --serial
  ! columba: --serial applies only to get
  $ for option in --set=tags=new --limit=1 --cursor=s --stamp=1 --backwards --first=a=1 --greatest=a=1
  > do misused columba row delete t p --all $option; done
  ! columba: --set and --stamp apply only to put and delete of one row
  ! columba: --limit, --cursor and --backwards apply only to scan
  ! columba: --limit, --cursor and --backwards apply only to scan
  ! columba: --set and --stamp apply only to put and delete of one row
  ! columba: --limit, --cursor and --backwards apply only to scan
  ! columba: --first, --greatest, --stdin, --expires and --replace apply only to put
  ! columba: --first, --greatest, --stdin, --expires and --replace apply only to put
  $ for option in --from=s --to=b --all --expires=1h --stdin=a --replace
  > do misused columba row delete t p r $option < /dev/null; done
  ! columba: --from, --to and --all apply only to scan, and to delete without a ROW
  ! columba: --from, --to and --all apply only to scan, and to delete without a ROW
  ! columba: --from, --to and --all apply only to scan, and to delete without a ROW
  ! columba: --first, --greatest, --stdin, --expires and --replace apply only to put
  ! columba: --first, --greatest, --stdin, --expires and --replace apply only to put
  ! columba: --first, --greatest, --stdin, --expires and --replace apply only to put
  $ misused columba row put t p r a=2 --for-good
  ! columba: --for-good applies only to delete of one named row
  $ columba row get t p r
  ROW a tags
  r   1 vip
