A command about conversations, values or rows that fails says what it was doing, prints no result, and ends with 2.

  $ . "$TRANSCRIPTS/world.sh"; up; id=018bcfe5-6800-7000-8000-000000000001
  $ commands=('cas leader' 'contacts ann' 'contacts ann block eve' 'contacts ann ask --strangers'
  > conversation\ {'create trip ann','show trip','members trip','list ann','title trip Sea','leave trip --by ann'}
  > 'members '{'add trip','remove trip','role trip admin'}' ann' 'send --from ann --to trip Hello'
  > "delete --from ann --to trip --message $id" 'typing --from ann --to trip' 'history trip' "fetch $id $id"
  > 'inbox ann' {'inbox-set --accept',mark-read}' --user ann --conversation trip' 'receipts trip' ping
  > row\ {'put t p r a=1','put t p r a=1 --if-absent','delete t p r','delete t p --all','get t p r','scan t p'})
  $ all() { local i pids=(); for i in "${!commands[@]}"; do
  > echo $(command columba ${commands[i]} --keyspace none "$@" 2> err$i; echo $?) > out$i & pids+=($!); done; wait "${pids[@]}"; }

  $ all; for i in "${!commands[@]}"; do echo "$(<out$i)$(<err$i)"; done | sed 's/columba//; s/: UNKNOWN_KEYSPACE.*//'
  2: value leader
  2: reading the contacts of ann
  2: setting the contact rule of ann for eve
  2: setting the contact rule of ann for strangers
  2: creating conversation trip
  2: reading conversation trip
  2: reading the members of trip
  2: reading the inbox of ann
  2: changing the settings of trip
  2: leaving trip
  2: adding members to trip
  2: removing members from trip
  2: setting a role in trip
  2: sending to trip
  2: changing a message in trip
  2: notifying trip
  2: reading trip
  2: reading the message 018bcfe5-6800-7000-8000-000000000001
  2: reading the inbox of ann
  2: setting trip in the inbox of ann
  2: marking trip as read
  2: reading the receipts of trip
  any node: 0 of 1 answered 2: ping any node
  2: put of row r in t p
  2: changing row r in t p
  2: delete of row r in t p
  2: removing rows in t p
  2: reading row r in t p
  2: reading rows in t p

Programs get the error in the place of the result.

  $ all --format json; cat $(printf 'out%s ' "${!commands[@]}") | gojq -sc 'map(objects | [.error.code, length]) | group_by(.)[] | [length, .[0]]'
  [28,["UNKNOWN_KEYSPACE",1]]
  [1,["UNKNOWN_KEYSPACE",7]]

None goes on with an option that is wrong.

  $ for words in "${commands[@]}"; do misused columba $words --consistency SOME; done | uniq -c
       29 ! columba: --consistency: there is no level 'SOME'; --help lists the levels

Without a node it is said how to name one.

  $ columba history trip --contact $net.2
  ! columba: reading trip: NO_NODE: 127.xxx.xxx.2:7411: Connection refused; pass running nodes with --contact or COLUMBA_CONTACT
  [2]
