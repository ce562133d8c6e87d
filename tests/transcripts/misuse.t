What is wrong with a command about conversations is said before any node is asked, and it ends with 1.

  $ . "$TRANSCRIPTS/world.sh"; export COLUMBA_CONTACT=$net.1; id=018bcfe5-6800-7000-8000-000000000001
  $ each() { for wrong in "${@:2}"; do misused columba $1 $wrong; done; }

  $ each conversation show list 'create trip' 'rename trip' 'leave trip' 'title trip'{,' To sea'} 'set trip' {show,list}' trip --as ann'
  ! columba: which NAME?
  ! columba: which USER?
  ! columba: a conversation needs members
  ! columba: conversation rename: it can be create, leave, title, set, show, members or list
  ! columba: who leaves? --by USER
  ! columba: conversation title NAME TITLE
  ! columba: conversation title NAME TITLE
  ! columba: set what? --history, --may-send, --may-add or --retention
  ! columba: --as is for conversation members
  ! columba: --as is for conversation members
  $ each 'conversation leave trip --by ann' ben --member=ben | uniq
  ! columba: conversation leave NAME --by USER
  $ each 'conversation show trip' more --by=ann --member=ann | uniq
  ! columba: conversation show takes one name
  $ each 'conversation create trip ann' --{history,may-send,may-add,retention}=x | uniq
  ! columba: --history, --may-send, --may-add and --retention are for conversation set
  $ each 'conversation set trip' more --member=ann --{history,may-send,may-add,retention}=x
  ! columba: conversation set NAME
  ! columba: conversation set NAME
  ! columba: --history x: it can be start or joining
  ! columba: --may-send x: it can be all or admins
  ! columba: --may-add x: it can be all or admins
  ! columba: --retention x: it can be forever, or a time from 1 s to ten years (90s, 24h, 7d)
  $ each members 'invite trip ann' 'add trip' 'role trip admin' 'role trip king ann'
  ! columba: members invite: it can be add, remove or role
  ! columba: members add CONVERSATION USER \xe2\x80\xa6 (esc)
  ! columba: members role CONVERSATION ROLE USER \xe2\x80\xa6 (esc)
  ! columba: king is no role; it can be member, admin or owner

  $ each 'send Hello' --to=trip --from=ann '--from=ann --to=trip --to-user=ben'
  ! columba: --from is missing
  ! columba: --to is missing
  ! columba: --to a conversation or --to-user, not both
  $ each 'send Hello --from ann --to trip' --{id,reply-to,expires,type}=x "$(echo --mention=u{1..65})" world
  ! columba: --id: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: --reply-to: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: --expires: 'x' is no time from 1 s to ten years (90s, 24h, 7d)
  ! columba: --type: 'x' is none of text, image, file, audio, video, system
  ! columba: --mention: at most 64; --mention-everybody is for more
  ! columba: 'world' is one argument too many (a text with spaces stands in quotes)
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
  ! columba: --for-me: there is no such option (what is no option but begins with a dash comes after --)
  ! columba: --unsigned: there is no such option (what is no option but begins with a dash comes after --)
  $ each '' 'delete --remove' 'delete more' 'react a b' edit
  ! columba: --remove: there is no such option (what is no option but begins with a dash comes after --)
  ! columba: 'more' is one argument too many (a text with spaces stands in quotes)
  ! columba: 'b' is one argument too many (a text with spaces stands in quotes)
  ! columba: an argument is missing
  $ each column 'set a' 'remove a b' 'put a b'; misused columba column set a ''
  ! columba: set takes a name and a value, which is not empty
  ! columba: remove takes a name
  ! columba: what is to be done: set, or remove?
  ! columba: set takes a name and a value, which is not empty

  $ each 'history trip' --limit={0,1000001} --{before,after,around,type}=x --at=0 --{at=5,around=$id}' --limit=1001'
  ! columba: --limit is a number from 1 to 1000000, not '0'
  ! columba: --limit is a number from 1 to 1000000, not '1000001'
  ! columba: --before: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: --after: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: --around: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: --type: 'x' is none of text, image, file, audio, video, system
  ! columba: --at is a number from 1 to 253402300799999, not '0'
  ! columba: --around and --at show one page: --limit is at most 1000
  ! columba: --around and --at show one page: --limit is at most 1000
  $ each fetch "x $id" "$id x" $id
  ! columba: CONVERSATION-ID: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: MESSAGE-ID: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: an argument is missing
  $ each 'inbox ann' --limit=0 '--unread --pinned'
  ! columba: --limit is a number from 1 to 9223372036854775807, not '0'
  ! columba: --unread, --main, --pinned, --archived or --requests: only one
  $ each inbox-set --user=ann --conversation=trip '--user=ann --conversation=trip'
  ! columba: --conversation is missing
  ! columba: --user is missing
  ! columba: nothing is to be set
  $ each 'inbox-set --user ann --conversation trip' --{archived,pinned,marked-unread,muted}=x --muted=90
  ! columba: --archived is yes or no, not 'x'
  ! columba: --pinned is yes or no, not 'x'
  ! columba: --marked-unread is yes or no, not 'x'
  ! columba: --muted: 'x' is no time up to ten years (8h, 7d), nor ever, nor no
  ! columba: --muted: '90' is no time up to ten years (8h, 7d), nor ever, nor no
  $ each mark-read --user=ann --conversation=trip '--user=ann --conversation=trip --up-to=x'
  ! columba: --conversation is missing
  ! columba: --user is missing
  ! columba: --up-to: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  $ each receipts 'trip x' "trip $id more"
  ! columba: MESSAGE: 'x' is not a message id (8-4-4-4-12 hexadecimal digits)
  ! columba: 'more' is one argument too many (a text with spaces stands in quotes)
  $ each 'contacts ann' block --strangers 'block ben --strangers' 'hate ben' | uniq
  ! columba: after the user comes nothing; or block, ask, allow or unset, and another user or --strangers
  $ each contacts '' 'ann block ben cid'
  ! columba: an argument is missing
  ! columba: 'cid' is one argument too many (a text with spaces stands in quotes)
  $ each 'cas leader' ann --remove --revision=1 'ann --remove --revision=1' 'ann --revision=9223372036854775808'
  ! columba: a change needs --revision N, as `columba cas NAME` shows it
  ! columba: a change needs --revision N, as `columba cas NAME` shows it
  ! columba: --revision is for a change: give a value, or --remove
  ! columba: a value or --remove, not both
  ! columba: --revision is a number from 0 to 9223372036854775807, not '9223372036854775808'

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
  {"error":{"code":"FAILED","text":"standard input cannot be read: Is a directory"}}
  ! {"program":"columba","message":"standard input cannot be read: Is a directory"}
  [2]

A word is taken as it is written, and neither by its beginning nor with more behind it.

  $ near() { for wrong in ${1%?} $1s; do command columba ${2/@/$wrong} --timeout 1 2> err > out; (($? == 1)) || echo "$wrong was taken"; done; }
  $ near block 'contacts ann @ ben'; near unlink 'devices ann @ phone'; near delete 'row @ t p r'
  $ near show 'conversation @ trip'; near reset 'secure @ ann'; near delete 'archive @ ann'
  $ near remove 'members @ trip ann'; near owner 'members role trip @ ann'
  $ near admins 'conversation set trip --may-add @'; near forever 'conversation set trip --retention @'
  $ for choice in pinned muted; do near no "inbox-set --user ann --conversation trip --$choice @"; done
