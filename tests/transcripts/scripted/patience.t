A change of the ring is given up where waiting does not help.

  $ . "$TRANSCRIPTS/ctl.sh"
  $ no='UNAVAILABLE b stands in the way'

A node that has to take part is away at each of ten looks.

  $ answers "$no" '{changing:true, nodes:[{there:false}, {there:true}]}'; ctl removenode a
  ? removenode a
  ? topology show (10 times)
  ! columbactl: removenode: UNAVAILABLE: b stands in the way
  [2]

Nothing is under way, and yet it is refused ten times.

  $ refusals=(); for i in {1..10}; do refusals+=("$no" '{changing:false, waits_for:null}'); done
  $ answers "${refusals[@]}" '{version:8}'; ctl removenode a | sort | uniq -c
        1 ! columbactl: removenode: UNAVAILABLE: b stands in the way
       10 ? removenode a
       10 ? topology show
  $ answers '{newest:8}' 'UNAVAILABLE b does not work by that yet'; ctl topology abort
  ? topology agreed
  ? topology abort 8 (10 times)
  ! columbactl: topology: UNAVAILABLE: b does not work by that yet
  [2]

The time is over.

  $ answers "$no" '{changing:true}'; ctl removenode a --timeout 1999 | sed 's/ (.* times)//'
  ? removenode a
  ? topology show
  ? topology agreed
  ! columbactl: b stands in the way: this change is queued
  ! columbactl: the ring change has not finished: see 'columbactl topology show'
  ! columbactl: removenode: UNAVAILABLE: b stands in the way
  $ answers '{version:7}' '{version:6}'; ctl keyspace alter two --replication dc1=2 --timeout 1999 >said
  [2]
  $ grep '^!' said
  ! columbactl: the change is committed, but not all nodes have applied it yet: see 'columbactl topology show'

No other node is waited for in place of the one that is named.

  $ answers '{changing:false, waits_for:null}'; ctl topology wait --node b --timeout 999
  ! columbactl: the state of the ring is not known: the cluster has no node b; give its node_name, or its address from columbactl status: see 'columbactl topology show'
  [2]
