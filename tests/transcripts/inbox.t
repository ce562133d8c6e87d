`columba inbox` lists a user's conversations, `inbox-set` keeps what the user chooses for them, `mark-read` and
`receipts` are about how far they were read.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ dan=$'dan\U000e0041'
  $ for name in trip work $'quiet\U000e0041'; do quietly columba conversation create $name --by ben --member ann cid $dan; done
  $ quietly columba sync $dan
  $ send() { quietly columba send --from "$@"; }
  $ send ben --to work Monday; monday=$(<out)
  $ send ben --to trip One; one=$(<out)
  $ send cid --to trip --mention ben --mention ann Two; two=$(<out)
  $ send ben --to trip $'Three\nlines\033'
  $ eventually says '"unread":3.*"unread":1.*"unread":0' columba inbox ann --format json
  $ inbox() { quietly columba inbox "$@"; sed -E 's/[0-9]{4}-.{15} .{36}/TIME ID/; s/  +/ /g' out; }

The newest comes first, with what is unread and how much of it mentions the user.

  $ inbox ann
  CONVERSATION UNREAD LAST MESSAGE ID TEXT
  trip 3 @1 TIME ID ben: Three\x0alines\x1b
  work 1 TIME ID ben: Monday
  quiet\u{e0041} 0 [added by ben]
  $ columba inbox ann --format json
  {"user":"ann","conversations":[{"conversation":"trip","id":"<id1>","last":"<id2>","last_ts_ms":<now_ms>,"marker":null,"unread":3,"unread_is_at_least":false,"has_left":false,"mentions":1,"message":{"id":"<id2>","sender":"ben","ts_ms":<now_ms>,"text":"Three\nlines\u001B","type":"text","encrypted":false},"added_by":"ben"},{"conversation":"work","id":"<id3>","last":"<id4>","last_ts_ms":<now_ms>,"marker":null,"unread":1,"unread_is_at_least":false,"has_left":false,"mentions":0,"message":{"id":"<id4>","sender":"ben","ts_ms":<now_ms>,"text":"Monday","type":"text","encrypted":false},"added_by":"ben"},{"conversation":"quiet\udb40\udc41","id":"<id5>","last":null,"last_ts_ms":0,"marker":null,"unread":0,"unread_is_at_least":false,"has_left":false,"mentions":0,"message":null,"added_by":"ben"}]}
  $ gojq -c '.conversations | all(.last_ts_ms == (.message.ts_ms // 0))' out
  true

The marker moves up to a message, or to the newest one. Receipts follow from it.

  $ columba mark-read --user ann --conversation trip --up-to $two --format json
  {"user":"ann","conversation":"trip","up_to":"<id6>"}
  $ columba mark-read --user cid --conversation trip --format json
  {"user":"cid","conversation":"trip","up_to":null}
  $ columba mark-read --user ann --conversation work
  $ eventually says '"unread":1.*"unread":0.*"unread":0' columba inbox ann --format json
  $ command columba inbox ann --unread --format json | gojq -c '.conversations[] | [.marker, .unread, .mentions]' | steady
  ["<id6>",1,0]
  $ columba receipts trip
  <id2>  sent: delivered to 1, read by 1 of 3
  read       cid
  sent       ann
  sent       dan\u{e0041}
  $ has_got() { command columba sync $dan; says '^delivered' columba receipts trip; }; eventually has_got
  $ columba receipts trip $one
  <id7>  delivered: delivered to 3, read by 2 of 3
  read       cid
  read       ann
  delivered  dan\u{e0041}
  $ columba receipts trip $one --format json
  {"conversation":"trip","message":"<id7>","status":"delivered","delivered":3,"read":2,"recipients":[{"name":"cid","id":"<id8>","status":"read"},{"name":"ann","id":"<id9>","status":"read"},{"name":"dan\udb40\udc41","id":"<id10>","status":"delivered"}]}
  $ quietly columba mark-read --user $dan --conversation trip; columba receipts trip $one | head -n 1
  <id7>  read: delivered to 3, read by 3 of 3
  $ command columba conversation members trip --format json | gojq -c '.members[] | [.name[:3], .read_up_to]' | steady
  ["cid","<id2>"]
  ["ben",null]
  ["ann","<id6>"]
  ["dan","<id2>"]

What is chosen stays until it is chosen otherwise, and decides on which lists a conversation is.

  $ choose() { columba inbox-set --user ann --conversation "$@"; }
  $ chosen() { command columba inbox ann --format json | gojq -c '.conversations[:2][] |
  > del(.id, .last, .last_ts_ms, .marker, .unread, .unread_is_at_least, .has_left, .mentions, .added_by, .message)'; }
  $ choose trip --pinned yes --muted ever --format json
  {"user":"ann","conversation":"trip"}
  $ choose trip --draft 'I wou'
  $ choose work --archived yes --marked-unread yes
  $ chosen
  {"conversation":"trip","draft":"I wou","muted_until_ms":253402300799999,"pinned":true}
  {"archived":true,"conversation":"work","marked_unread":true}
  $ for list in pinned archived main; do inbox ann --$list | tail -n +2; done
  trip 1 TIME ID ben: Three\x0alines\x1b
  work 0* TIME ID ben: Monday
  quiet\u{e0041} 0 [added by ben]
  $ choose trip --pinned no --muted no --draft ''; choose work --archived no
  $ chosen
  {"conversation":"trip"}
  {"conversation":"work","marked_unread":true}
  $ before=$(date +%s); choose trip --muted 3660d --draft I; after=$(date +%s)
  $ chosen | gojq "select(.draft).muted_until_ms / 1000 - 3660 * 86400 | $before - 1 <= . and . <= $after"
  true

It is said what was deleted, and where the user has left.

  $ choose work --marked-unread no
  $ quietly columba delete --from ben --to work --message $monday
  $ quietly columba conversation leave trip --by ann
  $ eventually says left columba inbox ann; eventually says deleted columba inbox ann; inbox ann
  CONVERSATION UNREAD LAST MESSAGE ID TEXT
  trip 1, left TIME ID ben: Three\x0alines\x1b
  work 0 TIME ID ben: [deleted]
  quiet\u{e0041} 0 [added by ben]

In a terminal a text is cut at the edge, and a name goes on below.

  $ long=$(printf 'n%.0s' {1..90}); quietly columba conversation create $long --member yan
  $ send yan --to $long $(printf 't%.0s' {1..90}); eventually says ttt columba inbox yan
  $ script -qec 'stty cols 120; columba inbox yan' /dev/null </dev/null | tr -d '\r' >seen
  $ wc -L <seen; grep -o '^n*' seen | tr -d '\n' | wc -c; grep -c ttt seen
  120
  90
  1

More conversations than a page has are all listed, each once.

  $ gojq -nc 'range(1; 111) | {conversation: "c\(.)", sender: "zoe", ts_ms: (1600000000000 + .), text: "x"}' > log
  $ quietly columba import log
  $ names() { command columba inbox zoe "$@" | awk 'NR > 1 { print $1 }'; }
  $ names | diff - <(printf '%s\n' c{110..1})
  $ names --limit 103 | diff - <(printf '%s\n' c{110..8})
  $ command columba conversation list zoe | diff - <(printf '%s\n' c{1..110} | sort)
  $ columba inbox zoe --limit 1
  CONVERSATION UNREAD LAST MESSAGE         ID                                   TEXT
  c110              0 2020-09-13 12:26:40Z <id11> zoe: x
