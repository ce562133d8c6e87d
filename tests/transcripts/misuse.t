What is wrong with a command about conversations is said before any node is asked, and it ends with 1.

  $ . "$TRANSCRIPTS/world.sh"; export COLUMBA_CONTACT=$net.1; id=018bcfe5-6800-7000-8000-000000000001
  $ each() { for wrong in "${@:2}"; do misused columba $1 $wrong; done; }

  $ each conversation show list 'create trip' 'rename trip' 'leave trip' 'title trip'{,' To sea'} 'set trip' {show,list}' trip --as ann'
  ! columba: NAME is missing
  ! columba: USER is missing
  ! columba: a conversation needs members: pass --member USER
  ! columba: conversation rename: unknown sub-command; use create, leave, title, set, show, members, bans, clear or list
  ! columba: --by USER is missing: name the member who leaves
  ! columba: conversation expected: title NAME TITLE
  ! columba: conversation expected: title NAME TITLE
  ! columba: nothing to set: pass --history, --may-send, --may-add, --retention, --encryption, --title, --avatar or --field
  ! columba: --as applies only to conversation members and bans
  ! columba: --as applies only to conversation members and bans
  $ each 'conversation leave trip --by ann' ben --member=ben | uniq
  ! columba: expected: conversation leave NAME --by USER
  $ each 'conversation show trip' more --by=ann --member=ann | uniq
  ! columba: conversation show takes one name
  $ each 'conversation create trip ann' --{history,may-send,may-add,retention}=x | uniq
  ! columba: --history, --may-send, --may-add and --retention apply only to conversation set
  $ each 'conversation set trip' more --member=ann --{history,may-send,may-add,retention}=x
  ! columba: conversation expected: set NAME
  ! columba: conversation expected: set NAME
  ! columba: --history x: must be start or joining
  ! columba: --may-send x: must be all or admins
  ! columba: --may-add x: must be all or admins
  ! columba: --retention x: must be forever, or a duration from 1 s to ten years (90s, 24h, 7d)
  $ each members 'invite trip ann' 'add trip' 'role trip admin' 'role trip king ann'
  ! columba: members invite: unknown sub-command; use add, remove, ban, unban or role
  ! columba: expected: members add CONVERSATION USER...
  ! columba: expected: members role CONVERSATION ROLE USER...
  ! columba: unknown role 'king': use member, admin or owner

  $ each 'send Hello' --to=trip --from=ann '--from=ann --to=trip --to-user=ben'
  ! columba: --from is missing
  ! columba: --to is missing
  ! columba: pass --to or --to-user, not both
  $ each 'send Hello --from ann --to trip' --{id,reply-to,expires,type}=x "$(echo --mention=u{1..65})" world
  ! columba: --id: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: --reply-to: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: --expires: invalid duration 'x'; use 1 s to ten years (90s, 24h, 7d)
  ! columba: --type: unknown type 'x'; use text, image, file, audio, video or system
  ! columba: --mention: at most 64 users; use --mention-everybody for more
  ! columba: unexpected argument 'world' (quote text that contains spaces)
  $ each typing --from=ann --to=trip
  ! columba: --to is missing
  ! columba: --from is missing
  $ each 'edit Hello' "--to=trip --message=$id" "--from=ann --message=$id" '--from=ann --to=trip'
  ! columba: --from is missing
  ! columba: --to is missing
  ! columba: --message is missing
  $ each 'pin --from ann --to trip' --message=x "--message=$id --change=x" --for-me --unsigned
  ! columba: --message: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: --change: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: --for-me: unknown option (put -- before an argument that starts with a dash)
  ! columba: --unsigned: unknown option (put -- before an argument that starts with a dash)
  $ each '' 'delete --remove' 'delete more' 'react a b' edit
  ! columba: --remove: unknown option (put -- before an argument that starts with a dash)
  ! columba: unexpected argument 'more' (quote text that contains spaces)
  ! columba: unexpected argument 'b' (quote text that contains spaces)
  ! columba: an argument is missing
  $ each column 'set a' 'remove a b' 'put a b'; misused columba column set a ''
  ! columba: set needs a name and a non-empty value
  ! columba: remove needs a name and no value
  ! columba: expected the sub-command set or remove
  ! columba: argument 3 is empty: give it a value

  $ each 'history trip' --limit={0,1000001} --{before,after,around,type}=x --at=0 --{at=5,around=$id}' --limit=1001'
  ! columba: --limit must be a number from 1 to 1000000, not '0'
  ! columba: --limit must be a number from 1 to 1000000, not '1000001'
  ! columba: --before: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: --after: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: --around: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: --type: unknown type 'x'; use text, image, file, audio, video or system
  ! columba: --at must be a number from 1 to 253402300799999, not '0'
  ! columba: --around and --at show one page: --limit must be at most 1000
  ! columba: --around and --at show one page: --limit must be at most 1000
  $ each fetch "x $id" "$id x" $id
  ! columba: CONVERSATION-ID: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: MESSAGE-ID: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: an argument is missing
  $ each 'inbox ann' --limit=0 '--unread --pinned'
  ! columba: --limit must be a number from 1 to 9223372036854775807, not '0'
  ! columba: pass only one of --unread, --main, --pinned, --archived and --requests
  $ each inbox-set --user=ann --conversation=trip '--user=ann --conversation=trip'
  ! columba: --conversation is missing
  ! columba: --user is missing
  ! columba: nothing to set: pass at least one setting, such as --pinned yes
  $ each 'inbox-set --user ann --conversation trip' --{archived,pinned,marked-unread,muted}=x --muted=90
  ! columba: --archived must be yes or no, not 'x'
  ! columba: --pinned must be yes or no, not 'x'
  ! columba: --marked-unread must be yes or no, not 'x'
  ! columba: --muted: invalid value 'x'; use a duration of up to ten years (8h, 7d), ever or no
  ! columba: --muted: invalid value '90'; use a duration of up to ten years (8h, 7d), ever or no
  $ each mark-read --user=ann --conversation=trip '--user=ann --conversation=trip --up-to=x'
  ! columba: --conversation is missing
  ! columba: --user is missing
  ! columba: --up-to: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  $ each receipts 'trip x' "trip $id more"
  ! columba: MESSAGE: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: unexpected argument 'more' (quote text that contains spaces)
  $ each 'contacts ann' block --strangers 'block ben --strangers' 'hate ben' | uniq
  ! columba: expected USER alone, or USER, one of block, ask, allow or unset, and another user or --strangers
  $ each contacts '' 'ann block ben cid'
  ! columba: an argument is missing
  ! columba: unexpected argument 'cid' (quote text that contains spaces)
  $ each 'cas leader' ann --remove --revision=1 'ann --remove --revision=1' 'ann --revision=9223372036854775808'
  ! columba: a change needs --revision N: 'columba cas NAME' shows the current revision
  ! columba: a change needs --revision N: 'columba cas NAME' shows the current revision
  ! columba: --revision applies only to a change: pass a value or --remove
  ! columba: pass a value or --remove, not both
  ! columba: --revision must be a number from 0 to 9223372036854775807, not '9223372036854775808'

For programs it is an error with a code, also if what was given is no text.

  $ columba receipts trip $'\377\033' --format json
  {"error":{"code":"USAGE","text":"MESSAGE: '\\xff\\x1b' is not a message id (8-4-4-4-12 hexadecimal digits)"}}
  ! {"program":"columba","message":"MESSAGE: '\\xff\\x1b' is not a message id (8-4-4-4-12 hexadecimal digits)"}
  [1]
  $ columba receipts trip $'\377\033'
  ! columba: MESSAGE: '\xff\x1b' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! usage: columba receipts CONVERSATION [MESSAGE]
  !        columba --help lists commands and options
  [1]
  $ columba send --from ann --to trip - --format json < .
  {"error":{"code":"FAILED","text":"cannot read standard input: Is a directory"}}
  ! {"program":"columba","message":"cannot read standard input: Is a directory"}
  [2]

A word is taken as it is written, and neither by its beginning nor with more behind it.

  $ near() { for wrong in ${1%?} $1s; do command columba ${2/@/$wrong} --timeout 1 2> err > out; (($? == 1)) || echo "$wrong was taken"; done; }
  $ near block 'contacts ann @ ben'; near unlink 'devices ann @ phone'; near delete 'row @ t p r'
  $ near show 'conversation @ trip'; near reset 'secure @ ann'; near delete 'archive @ ann'
  $ near remove 'members @ trip ann'; near owner 'members role trip @ ann'
  $ near admins 'conversation set trip --may-add @'; near forever 'conversation set trip --retention @'
  $ for choice in pinned muted; do near no "inbox-set --user ann --conversation trip --$choice @"; done
