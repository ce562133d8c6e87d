`columba cas` prints a value with its revision, and changes it if it has the revision that is named.

  $ . "$TRANSCRIPTS/world.sh"; up

  $ columba cas leader --format json
  {"name":"leader","revision":0,"changed":false,"text":null}
  $ columba cas leader ann -r 0
  1\tann (esc)
  $ columba cas leader $'ben\n\377' --revision 1 --format json
  {"name":"leader","revision":2,"changed":true,"text":null,"text_hex":"62656e0aff"}
  $ columba cas leader
  2\tben\\x0a\\xff (esc)

Who comes too late is shown what it has.

  $ columba cas leader cid --revision 1
  2\tben\\x0a\\xff (esc)
  ! columba: not changed: it has revision 2, not 1
  [2]
  $ columba cas leader --remove --revision 9223372036854775807 --format json
  {"name":"leader","revision":2,"changed":false,"text":null,"text_hex":"62656e0aff"}
  [2]

An empty value is one; after a removal there is none, and the revisions go on.

  $ columba cas leader '' --revision 2 --format json
  {"name":"leader","revision":3,"changed":true,"text":""}
  $ columba cas leader --remove --revision 3 --format json
  {"name":"leader","revision":4,"changed":true,"text":null}
  $ columba cas leader
  4\t (esc)
  $ long=$(printf %0300d 7); quietly columba cas leader $long --revision 4; cut -f 2 out | grep -c $long
  1
