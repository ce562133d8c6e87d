A second device reads nothing until the first one has let it in, by the digits that it shows.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ secure() { columba secure "$@" | sed -E 's/\b[0-9]{5}\b/#/g'; return "${PIPESTATUS[0]}"; }
  $ secure devices ann --device phone
  phone  since <now>
  $ secure devices ann --format json; digits=$(gojq -r .digits out)
  {"user":"ann","devices":[{"device":"phone","since_ms":<now_ms>}],"digits":"# # # # # #","linked":false,"verified":false,"problem":null}
  ! {"program":"columba","message":"this device is not linked to ann yet and cannot decrypt anything. On a linked device, run: columba secure link ann 'secure terminal' # # # # # # --device 'phone'"}
  $ quietly columba sync ann --secure; grep -c "link ann 'secure terminal' $digits --device 'phone'" err
  1
  $ quietly columba sync ann --secure -d watch; grep -c "link ann 'watch' " err
  1
  $ secure link ann 'secure terminal' $digits
  ! columba: this needs a linked device, and 'secure terminal' is not linked. Run the command on a linked device, with its name: --device 'phone'
  [2]
  $ secure unlink ann phone
  ! columba: this needs a linked device, and 'secure terminal' is not linked. Run the command on a linked device, with its name: --device 'phone'
  [2]
  $ secure link ann 'secure terminal' $(tr 0-9 1-90 <<<$digits) -d phone
  ! columba: linking secure terminal: WRONG_KEY: device secure terminal has different digits on the nodes: if you entered the digits that it displays, someone is intercepting the link
  [2]
  $ secure link ann 'secure terminal' $(printf %0200d 0) $(printf %0200d 0) -d phone
  ! columba: too many digits
  [2]
  $ secure link ann 'secure terminal' $digits -d phone
  phone  since <now>
  secure terminal  since <now>
  $ secure devices ann --format json
  {"user":"ann","devices":[{"device":"phone","since_ms":<now_ms>},{"device":"secure terminal","since_ms":<now_ms>}],"digits":"# # # # # #","linked":true,"verified":false,"problem":null}

Two people compare digits, which are the same for both.

  $ secure devices ann bob
  bob has no device that can read encrypted messages yet
  $ secure verify ann bob
  bob has no device that can read encrypted messages yet
  $ secure verify ann ann
  ! columba: ann cannot verify themselves: name another user
  [2]
  $ secure verify bob ann --keys bobs; digits=$(head -n 2 out | xargs); ls share/columba
      # # # # # #
      # # # # # #
  ann sees the same digits (secure verify ann bob) unless someone is intercepting. If they match, run:
      columba secure verify bob ann DIGITS
  ann
  $ secure verify ann bob $(tr 0-9 1-90 <<<$digits)
  ! columba: verifying bob: WRONG_KEY: the digits do not match those of ann and bob here: the two of you see different device lists
  [2]
  $ secure verify ann bob --format json; [[ $(gojq -r .digits out) == "$digits" ]]
  {"user":"bob","devices":[{"device":"secure terminal","since_ms":<now_ms>}],"digits":"# # # # # # # # # # # #","linked":true,"verified":false,"problem":null}
  $ secure verify ann bob $digits
      # # # # # #
      # # # # # #
  bob: verified, and no device has changed since
  $ secure verify ann bob "$digits" --format json
  {"user":"bob","devices":[{"device":"secure terminal","since_ms":<now_ms>}],"digits":"# # # # # # # # # # # #","linked":true,"verified":true,"problem":null}

In a terminal they are a QR code too.

  $ script -qec 'columba secure verify ann bob' /dev/null </dev/null | grep -c $'^\e\\[40;97m'
  15
  $ script -qec 'columba secure refused ann --device watch >/dev/null' /dev/null </dev/null | grep -c $'^\e\\[40;97m'
  13

`devices unlink` ends a device's session, and tells that it keeps its keys; `secure unlink` does both.

  $ quietly columba sync ann -d phone; quietly columba sync ann --device old; columba devices ann unlink old
  ! columba: if the device is linked for encrypted conversations, it still has their keys and can send messages and link other devices. To remove it, run on a linked device: columba secure unlink ann 'old'
  $ secure unlink ann 'secure terminal' -d phone
  phone  since <now>
  $ command columba devices ann | cut -d ' ' -f 1
  watch
  phone
  $ secure unlink ann nothing -d phone
  ! columba: unlinking nothing: NOT_FOUND: ann has no device nothing
  [2]
  $ secure devices bob ann --keys bobs; columba sync bob --secure --keys bobs
  phone  since <now>
  [devices] ann has removed a device: secure terminal

Who has lost all devices begins anew on another one, and those who knew her are told.

  $ secure reset ann -d "ann's"
  ann's  since <now>
  ! columba: the next sender in each conversation removes the other devices first. A thief with a valid identity can delay that by 60 s per 16 members, so have the identity revoked
  ! columba: in a cluster without keys, senders do that only after comparing digits with you
  $ secure unlink ann "ann's" -d laptop
  ! columba: this needs a linked device, and 'laptop' is not linked. Run the command on a linked device, with its name: --device 'DEVICE'
  [2]
  $ secure devices bob ann --keys bobs
  phone  since <now>
  ! columba: rejected the device list that the nodes returned for ann: a device reset the list, and this cluster does not certify devices
  $ columba sync bob --secure --keys bobs
  [devices] ann: this user's device list from the nodes was rejected: a device reset the list, and this cluster does not certify devices. The previous list stays in use

A list of devices that the nodes have made up is refused, and counted.

  $ quietly columba conversation create garden --member ann
  $ quietly columba send --from ann --to garden hello --mention ann; quietly columba history garden --format json
  $ roster="mls roster $(gojq -r '.messages[0].mentions[0]' out)"; quietly columba cas "$roster" --format json
  $ quietly columba cas "$roster" forged --revision $(gojq .revision out)
  $ secure devices bob ann --keys bobs --format json
  {"user":"ann","devices":[{"device":"phone","since_ms":<now_ms>}],"digits":"# # # # # # # # # # # #","linked":true,"verified":false,"problem":"it is older than a list seen before"}
  ! {"program":"columba","message":"rejected the device list that the nodes returned for ann: it is older than a list seen before"}
  $ columba sync bob --secure --keys bobs --format json
  {"event":"devices","conversation":null,"conversation_id":null,"id":null,"own":false,"problem":"this user's device list from the nodes was rejected: it is older than a list seen before. The previous list stays in use","by":"ann"}
  $ secure refused bob --keys bobs --format json
  {"rosters":2,"packages":0,"commits":0,"replays":0,"splits":0,"forgeries":0,"welcomes":0,"withheld":0,"last_ms":<now_ms>}

Each kind has a count of its own.

  $ python3 -c 'import sqlite3; sqlite3.connect("bobs", isolation_level=None).executemany(
  >     "INSERT INTO refusals (kind, number, mark, at_s) VALUES (?1, 10 + ?1, zeroblob(1), 0)", zip(range(8)))'
  $ secure refused bob --keys bobs --format json
  {"rosters":10,"packages":11,"commits":12,"replays":13,"splits":14,"forgeries":15,"welcomes":16,"withheld":17,"last_ms":<now_ms>}

A device that has never had a session is unlinked too. No name steers the terminal.

  $ odd=$'odd\U000e0041'; quietly columba secure devices $odd -d $odd
  $ quietly columba secure devices bob $odd --keys bobs; quietly columba secure devices $odd --format json
  $ secure link $odd 'secure terminal' $(gojq -r .digits out) -d $odd
  odd\u{e0041}  since <now>
  secure terminal  since <now>
  $ told() { quietly columba secure devices bob $odd --keys bobs; columba sync bob --secure --keys bobs "$@"; }; told
  [devices] odd\u{e0041} has a new device: secure terminal
  $ secure unlink $odd 'secure terminal' -d $odd; told --format json
  odd\u{e0041}  since <now>
  {"event":"devices","conversation":null,"conversation_id":null,"id":null,"own":false,"text":"has removed a device: secure terminal","by":"odd\udb40\udc41"}

Keys are one device's.

  $ secure devices cid --keys bobs
  ! columba: opening this device's keys: WRONG_STORE: ./bobs: it belongs to another user or device: give each a file of its own. The file was not changed
  [2]
