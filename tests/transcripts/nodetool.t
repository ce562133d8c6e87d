Who types nodetool's words is pointed to ours.

  $ . "$TRANSCRIPTS/world.sh"
  $ misused columbactl toppartitions
  ! columbactl: there is no command 'toppartitions'; use 'columbactl top'
  $ misused columbactl tablestats; misused columbactl cfstats
  ! columbactl: there is no command 'tablestats'; use 'columba table show TABLE'
  ! columbactl: there is no command 'cfstats'; use 'columba table show TABLE'

Every command that the manual maps either exists or has advice, which names only commands that exist.

  $ mapped=$(sed -n '/^| `nodetool` /,/^$/p' "$TRANSCRIPTS/../../docs/reference/cassandra.md" | tail -n +3 | cut -d '|' -f 2 | grep -oE '[a-z]+')
  $ for name in $mapped; do command columbactl $name --help 2>&1 >/dev/null | head -n 1; done >said
  $ wc -l <said; grep -E "did you mean|command '[a-z]*'$" said
  21
  [1]
  $ for name in $(grep -oP "'columbactl \K[a-z]+" said); do quietly columbactl $name --help; done

`-h HOST` is no success, wherever it stands. Help for a command still is.

  $ misused columbactl -h db1 status; misused columbactl drain -h db1; misused columba -h db1 ping
  ! columbactl: -h prints the help and takes no value; to name a node, use --contact or --node db1
  ! columbactl: -h prints the help and takes no value; to name a node, use --contact or --node db1
  ! columba: -h prints the help and takes no value; to name a node, use --contact db1
  $ quietly columbactl -h status; quietly columbactl hints -h list; quietly columbactl status -h --node db1
