`columba contacts` says what a user takes from whom.

  $ . "$TRANSCRIPTS/world.sh"; up

  $ columba contacts ann
  strangers: allow
  $ columba contacts ann block $'eve\U000e0041'
  $ columba contacts ann allow ben --format json
  {"user":"ann","other":"ben","rule":"allow"}
  $ columba contacts ann ask --strangers --format json
  {"user":"ann","other":null,"rule":"ask"}
  $ columba contacts ann
  allow  ben
  block  eve\u{e0041}
  strangers: ask
  $ columba contacts ann --format json
  {"user":"ann","strangers":"ask","contacts":{"ben":"allow","eve\udb40\udc41":"block"}}

Who is blocked is told so. What strangers write is a request, until it is accepted.

  $ columba send --from $'eve\U000e0041' --to-user ann Hello
  ! columba: sending to direct:ann,eve\u{e0041}: NOT_ALLOWED: ann does not accept conversations from this user
  [2]
  $ quietly columba send --from ben --to-user ann Hello; quietly columba send --from cid --to-user ann Hello
  $ for from in ben cid; do eventually says "$from: Hello" columba inbox ann; done
  $ columba inbox ann --requests | tail -n +2
  direct:ann,cid 1, request <now> <id1> cid: Hello
  $ requests() { command columba inbox ann --format json | gojq -c '[.conversations[] | select(.request or .draft) | {conversation, request, draft}]'; }
  $ columba inbox-set --user ann --conversation direct:ann,cid --draft No; requests
  [{"conversation":"direct:ann,cid","draft":"No","request":true}]
  $ columba inbox-set --user ann --conversation direct:ann,cid --accept --draft Hi; requests
  [{"conversation":"direct:ann,cid","draft":"Hi","request":null}]

What is unset is as if nothing had been said.

  $ columba contacts ann unset ben; columba contacts ann unset --strangers; columba contacts ann
  block  eve\u{e0041}
  strangers: allow
