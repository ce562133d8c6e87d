`columba history` prints messages, oldest first; `columba fetch` prints one.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ cat > log <<'END'
  > {"conversation":"trip","sender":"ann","ts_ms":1700000000000,"text":"Who comes?\u0000 Not I"}
  > {"conversation":"trip","sender":"ben","ts_ms":1700000061000,"text":"Look\u001b[2J","type":"image","media_url":"https://example.org/\u202e.png","media_bytes":5000000000,"media_hash":"00112233445566778899aabbccddeeff0123456789ABCDEFfedcba9876543210"}
  > {"conversation":"trip","sender":"cid\udb40\udc41","ts_ms":1700000122000,"text":"I","reply_to":"018bcfe5-6800-7000-8000-000000000001","mentions":["ann"],"mentions_everybody":true}
  > {"conversation":"trip","sender":"ben","ts_ms":1700000183000,"text_hex":"ff1e","type":200}
  > END
  $ gojq -nc 'range(1; 1101) | {conversation: "long", sender: "ann", ts_ms: (1600000000000 + . * 1000), text: tostring}' >> log
  $ quietly columba import log

  $ columba history trip; { read -r; read -r _ _ look _; } < out
  2023-11-14 22:13:20Z  <id1>  ann: Who comes?\x00 Not I
  2023-11-14 22:14:21Z  <id2>  ben: [image https://example.org/\u{202e}.png] Look\x1b[2J
  2023-11-14 22:15:22Z  <id3>  cid\u{e0041}: (reply to <id4>, mentions everybody) I
  2023-11-14 22:16:23Z  <id5>  ben: [other] [not text: --format json shows the bytes]
  $ columba history trip --format json; grep -o 'media_hash":"[0-9a-f]*' out
  {"conversation":"trip","more":false,"messages":[{"id":"<id1>","sender":"ann","ts_ms":1700000000000,"text":"Who comes?\u0000 Not I","type":"text","encrypted":false},{"id":"<id2>","sender":"ben","ts_ms":1700000061000,"text":"Look\u001B[2J","media_bytes":5000000000,"media_hash":"<key1>","type":"image","media_url":"https://example.org/\u202e.png","encrypted":false},{"id":"<id3>","sender":"cid\udb40\udc41","ts_ms":1700000122000,"text":"I","reply_to":"<id4>","mentions":["<id6>"],"mentions_everybody":true,"type":"text","encrypted":false},{"id":"<id5>","sender":"ben","ts_ms":1700000183000,"text":null,"text_hex":"ff1e","type":"other","encrypted":false}]}
  media_hash":"00112233445566778899aabbccddeeff0123456789abcdeffedcba9876543210
  $ columba history trip --sender ben
  2023-11-14 22:14:21Z  <id2>  ben: [image https://example.org/\u{202e}.png] Look\x1b[2J
  2023-11-14 22:16:23Z  <id5>  ben: [other] [not text: --format json shows the bytes]
  $ columba history trip --type image
  2023-11-14 22:14:21Z  <id2>  ben: [image https://example.org/\u{202e}.png] Look\x1b[2J

A device that is woken has the ids of a conversation and of a message.

  $ trip=$(command columba conversation show trip --format json | gojq -r .id)
  $ columba fetch $trip $look
  2023-11-14 22:14:21Z  <id2>  ben: [image https://example.org/\u{202e}.png] Look\x1b[2J
  $ columba fetch $trip $look --format json
  {"id":"<id2>","sender":"ben","ts_ms":1700000061000,"text":"Look\u001B[2J","media_bytes":5000000000,"media_hash":"<key1>","type":"image","media_url":"https://example.org/\u202e.png","encrypted":false}
  $ columba fetch $trip 018bcfe5-6800-7000-8000-000000000001
  ! columba: reading the message <id4>: UNKNOWN_MESSAGE: the conversation has no such message
  [2]

The messages of `long` are the numbers up to 1100, more than a page. `more` says whether there are others.

  $ numbers() { quietly columba history long --format json "$@"
  > gojq -r '[.messages[].text | tonumber] as $n | if $n == [range($n[0]; $n[-1] + 1)]
  > then "\($n[0]) to \($n[-1]), more: \(.more)" else $n end' out; }
  $ numbers --limit 1000000
  1 to 1100, more: false
  $ id=(none $(gojq -r '.messages[].id' out))
  $ numbers
  1051 to 1100, more: true
  $ numbers -n 1001
  100 to 1100, more: true
  $ numbers --limit 1 --before ${id[700]}
  699 to 699, more: true
  $ numbers --limit 1050 --before ${id[1090]}
  40 to 1089, more: true
  $ numbers --limit 1050 --after ${id[10]}
  11 to 1060, more: true
  $ numbers --limit 2000 --after ${id[10]} --before ${id[1090]}
  11 to 1089, more: false

Around a message or a time it is one page, half of it behind that place.

  $ numbers --limit 6 --around ${id[700]}
  698 to 703, more: true
  $ numbers --limit 6 --at 1600000300500
  298 to 303, more: true
  $ numbers --limit 1000 --at 1
  1 to 500, more: true
  $ columba history long --around ${id[700]} --before ${id[701]}
  ! columba: reading long: INVALID: reading around a message or a time cannot be combined with before, after or only_pinned
  [2]
  $ columba history nowhere
  ! columba: reading nowhere: UNKNOWN_CONVERSATION: there is no such conversation; create it with: columba conversation create NAME --member USER...
  [2]
