`columba share` gives a new member the messages that were written while sharing was allowed.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ quietly columba conversation create garden --by ann --member bob
  $ for user in bob cid; do quietly columba archive create $user; done
  $ columba share history ann garden bob --limit 10
  ! columba: sharing the history with bob: NOT_ALLOWED: the members have not allowed sharing: allow it, for the messages that are sent from then on
  [2]
  $ columba share allow ann garden
  new messages can be shared
  $ columba share history bob garden cid --limit 10
  ! columba: sharing the history with cid: NOT_A_MEMBER: cid is no member: add the user first; add members with: columba members add CONVERSATION USER...
  [2]
  $ quietly columba members add garden cid
  $ columba share history bob garden cid --limit 10 --format json
  {"shared":1}
  $ has_history() { quietly columba archive sync cid; says 'ann.*from now on' columba search cid 'from now on'; }
  $ eventually has_history
  $ columba share forbid cid garden
  messages cannot be shared

A conversation that does not exist allows nothing, and `history` alone takes a limit.

  $ columba share allow ann nowhere
  ! columba: the group was not told: 'columba chat' shows the message and the reason
  [2]
  $ for words in 'history ann garden cid' 'allow ann garden -n 1' 'history ann garden cid -n 0'; do columba share $words 2>&1 | head -n 1; done
  ! columba: 'history' needs --limit N, and the others take none
  ! columba: 'history' needs --limit N, and the others take none
  ! columba: --limit must be a number from 1 to 100000, not '0'
