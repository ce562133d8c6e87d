Keys and identities where something is amiss.

  $ . "$TRANSCRIPTS/ctl.sh"; trusted; cd keys; key=$(printf '%064d' 7)

A line that somebody has written into the list of the revoked by hand stays a line of its own.

  $ echo -n 'user eve 5' >cluster.revoked; quietly columbactl keys revoke operator local; steady <cluster.revoked
  user eve 5
  operator local <now_ms>

The cluster's two files stay a pair, also where one of them is kept somewhere else.

  $ for file in cluster.identity cluster.key; do mkdir ../half; cp $file ../half
  >     briefly columbactl keys init --in ../half | cut -d: -f-3; ls ../half; rm -r ../half; done
  [2] columbactl: ../half/cluster.identity: File exists
  cluster.identity
  [2] columbactl: ../half/cluster.key: File exists
  cluster.key

Who is interrupted at any file of a change of the key gives the command again.

  $ cp cluster.key ..; for n in 1 3 5; do failing fsync $n columbactl keys rotate; done; cmp cluster.key ../cluster.key; ls cluster.i*
  [2] columbactl: ./local.operator: Input/output error
  columbactl: the key has not been rotated yet: run the command again
  [2] ./local.operator
  columbactl: ./cluster.identity: Input/output error
  columbactl: the key has not been rotated yet: run the command again
  [2] ./local.operator
  columbactl: ./cluster.key: Input/output error
  columbactl: the key has not been rotated yet: run the command again
  cluster.identity
  $ quietly columbactl keys rotate; command columbactl keys list --format json | gojq -c '.identities[] | [.name, .signed_by]'
  ["local","cluster"]

  $ quietly columbactl keys service zed; failing close 1 -P $(pwd -P)/local.operator.new columbactl keys rotate --overlap 0
  [2] columbactl: ./local.operator: Input/output error
  columbactl: the key has not been rotated yet: run the command again

The key before counts no longer than was said, and then the next one may come.

  $ sed -i -E '/^before/s/.{16}$/0000000000000001/' cluster.key; quietly columbactl keys rotate

Times are to the millisecond: a revocation takes in all that was made before it, and nothing after it.

  $ from=$(date +%s%3N); quietly columbactl keys revoke service zed; quietly columbactl keys rotate service zed
  $ command columbactl keys list --format json | gojq "$(tail -1 cluster.revoked | cut -d' ' -f3) as \$at | $from <= \$at and \$at <= .identities[1].issued_ms"
  true

A file whose folder cannot be synced is in its place all the same, and that is said.

  $ failing fsync 2 columbactl keys rotate operator local | head -n 2
  [0] ./local.operator
  columbactl: ./local.operator was written but may not survive a crash: cannot sync its folder: Input/output error

A certificate whose key is on a device is no damaged file.

  $ quietly columbactl keys user zoe --key $key --days 2; quietly columbactl keys rotate --overlap 0
  $ command columbactl keys list | ahead | grep -o '<.*'; stat -c %a zoe.user
  <in 48 h> the cluster's key
  644

An option that would do nothing is refused, for somebody relies on it.

  $ for words in 'rotate operator local' 'rotate data' init; do briefly columbactl keys $words --overlap 0; done | uniq -c
        3 [1] columbactl: --overlap applies only to rotating the cluster key; any other old key stays valid until it is revoked
  $ for words in 'revoke user zoe --days' 'revoke user zoe --signer' 'rotate --days' 'rotate data --days'; do
  >     briefly columbactl keys $words 3; done | uniq -c
        4 [1] columbactl: --days and --signer apply only when creating an identity
  $ briefly columbactl keys data --key $key; briefly columba enrol eve.user --user eve
  [1] columbactl: --key applies only to a named identity
  [1] columba: --user applies only with --token
  $ for option in to label keep snapshot; do briefly columbactl backup verify --$option 1 --timeout 1; done | uniq -c
        4 [1] columbactl: backup verify checks all backups: --to, --label, --keep and --snapshot do not apply

Of what could not be written nothing stays, and what is too long is called that.

  $ failing fsync 1 columba enrol eve.user; briefly columba enrol eve.user | cut -c-3
  [2] columba: eve.user: Input/output error
  [0]
  $ (trap '' XFSZ; briefly prlimit --fsize=100 columbactl keys node cut); test ! -e cut.node
  [2] columbactl: ./cut.node: File too large
  $ failing rename,renameat,renameat2 1 columbactl keys rotate operator local; ls local.*
  [2] columbactl: ./local.operator: Input/output error
  local.operator
  $ yes '#' | head -c 4026 | briefly columba enrol eve.user -
  [2] columba: the certificate file is too long for an identity

What is said is one write, so that it stays whole in a log that others write to.

  $ traced columbactl keys revoke user nobody >/dev/null; grep -c '^write(2' ../calls
  1
