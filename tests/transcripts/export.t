`columba export` writes conversations as JSON Lines: members and what they have read, then messages.

  $ . "$TRANSCRIPTS/ctl.sh"; . "$TRANSCRIPTS/logs.sh"; up
  $ { said garden ben 0 zero; said garden ann 1 one; said garden ben 2 two '"type":77'; said garden ann 3 gone
  >   said garden ann 4 '' '"text_hex":"ff00"'; said hall ann 5 five; said yard ben 6 six
  > } | quietly columba import -
  $ one=$(id_of garden one); of_one="--to garden --message $one"
  $ quietly columba send --from ben --to garden --reply-to $one --expires 1h --type file --media-url http://x see
  $ quietly columba edit --from ann $of_one first
  $ quietly columba delete --from ann --to garden --message $(id_of garden gone)
  $ quietly columba react --from ann $of_one +; quietly columba react --from ben $of_one -- -
  $ quietly columba column set --from ann $of_one colour red
  $ eventually says see columba inbox ben; quietly columba mark-read --user ben --conversation garden
  $ columba export garden
  {"conversation":"garden","created_at_ms":1714521600000,"members":[{"name":"ben","read_up_to":"<id1>"},{"name":"ann","read_up_to":"<id2>"}],"members_are_all":true,"kind":"direct"}
  {"conversation":"garden","id":"<id3>","sender":"ben","ts_ms":1714521600000,"text":"zero"}
  {"conversation":"garden","id":"<id4>","sender":"ann","ts_ms":1714521601000,"text":"first"}
  {"conversation":"garden","id":"<id5>","sender":"ben","ts_ms":1714521602000,"text":"two","type":77}
  {"conversation":"garden","id":"<id2>","sender":"ann","ts_ms":1714521604000,"text_hex":"ff00"}
  {"conversation":"garden","id":"<id1>","sender":"ben","ts_ms":<now_ms>,"text":"see","type":"file","media_url":"http://x","reply_to":"<id4>","lifetime_s":3600}
  ! columba: 3 reactions and columns were not exported

Each conversation is there once, however often it is named. With `--output` the numbers are told.

  $ columba export hall hall; columba export hall --format json | wc -l
  {"conversation":"hall","created_at_ms":1714521605000,"members":[{"name":"ann","read_up_to":"<id6>"}],"members_are_all":true,"kind":"direct"}
  {"conversation":"hall","id":"<id6>","sender":"ann","ts_ms":1714521605000,"text":"five"}
  2
  $ columba export hall hall --user ann --output all; gojq -r 'select(.members).conversation' all
  6 messages in 2 conversations
  ! columba: 3 reactions and columns were not exported
  hall
  garden
  $ columba export --user ben -o ben --format json
  {"messages":6,"conversations":2}
  ! {"program":"columba","message":"3 reactions and columns were not exported"}
  $ columba export --user nobody

Importing an export changes nothing, though a message was edited; unless the file says something else.

  $ columba import all; columba verify all; command columba export hall garden 2>/dev/null | cmp - all
  6 messages in 2 conversations with 3 members; 0 bad lines, 0 conversations failed
  6 messages, 0 missing, 0 extra, 0 different
  $ sed s/first/best/ all | columba import -
  6 messages in 2 conversations with 3 members; 0 bad lines, 0 conversations failed
  ! columba: importing garden: 1 messages differ from the stored ones, which were kept
  ! columba: 1 messages differ from the stored messages with the same ids, which were kept; the key, the text or the file has changed ('columba verify' lists them)
  [2]

Whoever has gone since is not put back.

  $ quietly columba conversation create shed --member ann --member eve
  $ quietly columba export shed -o shed; quietly columba conversation leave shed --by eve
  $ quietly columba import shed; command columba export shed | gojq -r '.members[].name'
  ann

Another cluster has the same afterwards: ids, times, members and what they have read.

  $ node_stop 1; up; columba import all; command columba export hall garden | cmp - all
  6 messages in 2 conversations with 3 members; 0 bad lines, 0 conversations failed

A sender may have said any time. What counts for the future, and for a lifetime, is that in the id.

  $ quietly columba conversation create clock --member ann; quietly columba send --from ann --to clock x
  $ command columba export clock | tail -n 1 >line
  $ for change in .ts_ms=253402300799999 '.ts_ms=1|.lifetime_s=3600' .ts_ms=253402300800000; do
  >   gojq -c "$change" line | columba import - --dry-run --format json | grep -o '"messages":.\|is in the future'
  > done
  "messages":1
  "messages":1
  "messages":0
  is in the future

Each conversation comes back with its own owner, whoever the file has named before.

  $ for by in eva ida; do quietly columba conversation create of-$by --by $by --member eva --member ida --member oda; done
  $ command columba export of-eva of-ida | sed 's/"of-/"again-/' | quietly columba import -
  $ for by in eva ida; do command columba conversation members again-$by --format json | gojq -r '.members[] | select(.role == "owner").name'; done
  eva
  ida

Bytes that are not UTF-8 are shown in hexadecimal, wherever they stand, and come back from that.

  $ quietly columba conversation create bytes --member ann
  $ quietly columba send --from ann --to bytes --type file --media-url $'u\xff' x
  $ command columba export bytes >bytes; grep -o '"media.*' bytes; columba verify bytes
  "media_url":null,"media_url_hex":"75ff"}
  1 messages, 0 missing, 0 extra, 0 different
  $ of_x="--from ann --to bytes --message $(id_of bytes x)"
  $ quietly columba react $of_x $'\xfe'; quietly columba column set $of_x c $'\xfd'
  $ command columba history bytes --format json | grep -o '"[a-z_]*_hex":"[^"]*"'
  "text_hex":"fe"
  "value_hex":"fd"
  "media_url_hex":"75ff"
  $ command columba history bytes | grep -o 'ann: .*'
  ann: [file (not text: --format json shows the bytes)] x {?}
  $ quietly columba inbox-set --user ann --conversation bytes --draft $'\xfc'
  $ eventually says '"draft_hex":"fc"' columba inbox ann --format json
  $ mkdir -m 700 $'\xfb'; command columbactl keys init --in $'\xfb' --format json
  {"file":"\\xfb/cluster.key"}

What cannot be opened is left out, and then the export has failed: the one before it stays.

  $ printf %032d 1 >key; chmod 600 key; cp all before
  $ for i in $(seq 21); do said hall ann 7 $i; done | quietly columba import - --key-file key
  $ fewer columba export hall -o all
  ! columba: hall: skipped message <id7>: the message is encrypted and no key was given
  19:! columba: hall: skipped message <id25>: the message is encrypted and no key was given
  20:! columba: hall: skipped message <id26>: the message is encrypted and no key was given
  21:! columba: skipped 21 messages that could not be decrypted: check --key-file
  22:! columba: all is unchanged
  [2]
  $ cmp all before; ls all*
  all
  $ columba export hall -o all --key-file key; wc -l <all
  22 messages in 1 conversations
  ! columba: 1 messages are stored unencrypted although a key is set
  23

It is replaced only by who may write it, and only once the new one is on the disk.

  $ said hal ann 8 eight | quietly columba import -
  $ traced columba export hal -o all | sed 's/\..*/.NEW/'; grep -c '"all", W_OK' calls; cp all before
  sync all.NEW
  rename to all
  1
  $ for call in fsync rename,renameat,renameat2; do failing $call 1 columba export garden -o all; cmp all before; done; ls all*
  [2] columba: all: Input/output error
  columba: all is unchanged
  [2] columba: all: Input/output error
  columba: all is unchanged
  all

With `--user` it has what that user may read, whoever asks: nothing from before a late one came,
nothing from after one left, and then no members, so that importing it brings nobody back.

  $ quietly columba conversation create club --member kim --member lea
  $ quietly columba conversation set club --history joining
  $ quietly columba send --from kim --to club early; quietly columba members add club max
  $ quietly columba send --from kim --to club both; quietly columba members remove club lea
  $ eventually says club columba conversation list max; eventually says club columba inbox lea
  $ quietly columba send --from kim --to club late
  $ for user in kim lea max; do
  >   command columba export --user $user 2>/dev/null | tee $user | gojq -c '.text // (.members | map(.name) | sort)' | xargs
  > done
  [kim,max] early both late
  [] early both
  [kim,max] both late
  $ command columba export club --user max 2>/dev/null | cmp - max
  $ quietly columba import lea; columba conversation members club | sort | xargs
  kim max
  $ columba export club --user ann | cut -d ';' -f 1
  {"error":{"code":"NOT_A_MEMBER",*}} (glob)
  ! columba: reading the members of club: NOT_A_MEMBER: the user is not a member of the conversation

What else may go wrong:

  $ columba export
  ! columba: nothing to export: name conversations or pass --user USER
  ! usage: columba export CONVERSATION... [--user USER] [--output FILE]
  !        columba export --user USER [--output FILE]
  !        columba export --all [--output FILE]
  !        columba --help lists commands and options
  [1]
  $ columba export nowhere garden
  {"error":{"code":"UNKNOWN_CONVERSATION",*}} (glob)
  ! columba: reading conversation nowhere: UNKNOWN_CONVERSATION: there is no such conversation; create it with: columba conversation create NAME --member USER...
  [2]
  $ columba export nowhere --user ann -o new --format json
  {"error":{"code":"UNKNOWN_CONVERSATION","text":"there is no such conversation","doing":"reading conversation nowhere","retryable":false,"outcome_unknown":false,"needed":0,"received":0,"retry_after_ms":0}}
  ! {"program":"columba","message":"reading conversation nowhere: UNKNOWN_CONVERSATION: there is no such conversation; create it with: columba conversation create NAME --member USER..."}
  ! {"program":"columba","message":"new is not written"}
  [2]
  $ command columba export nowhere --format json 2>/dev/null | gojq -r .error.code
  UNKNOWN_CONVERSATION
  $ columba export garden -o no/folder
  ! columba: no/folder: No such file or directory
  [2]
  $ columba export garden -o /dev/full
  ! columba: cannot write the output: No space left on device
  [2]
  $ command columba export garden >/dev/full
  columba: cannot write the output: No space left on device
  columba: cannot write to standard output
  [2]
  $ columba export --user '' garden
  ! columba: --user is empty: give it a value, or omit it
  ! usage: columba export CONVERSATION... [--user USER] [--output FILE]
  !        columba export --user USER [--output FILE]
  !        columba export --all [--output FILE]
  !        columba --help lists commands and options
  [1]

Names that begin alike are different ones, and what is counted adds up.

  $ columba export hall garden hal garden -o all --key-file key
  28 messages in 3 conversations
  ! columba: 7 messages are stored unencrypted although a key is set

A link stays one.

  $ ln -s all link; columba export garden -o link; test -L link && wc -l <all
  5 messages in 1 conversations
  6

A new file appears when it is whole, with the usual mode. An export that fails or is ended leaves nothing.

  $ mkdir to; (umask 027; quietly columba export garden -o to/old); stat -c %a to/old
  640
  $ columba export garden nowhere -o to/new | tail -n 1
  ! columba: to/new is not written
  $ kill -STOP ${node_pids[1]}; is_begun() { test "$(ls to)" != old; }
  $ for case in INT:new TERM:old HUP:new; do
  >   env --default-signal columba export garden -o to/${case#*:} --timeout 20000 &
  >   eventually is_begun; kill -s ${case%:*} $!; wait $!; echo $? $(ls to)
  > done 2>/dev/null
  130 old
  143 old
  129 old
