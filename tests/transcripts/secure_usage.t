`columba secure` refuses what makes no sense before it makes a device, which might be a user's first.

  $ . "$TRANSCRIPTS/world.sh"; export COLUMBA_CONTACT=$net.1
  $ refusal() { columba secure "$@" --timeout 20 | head -n 1; return "${PIPESTATUS[0]}"; }
  $ for words in 'shout eve' 'send eve a' 'send eve a b c' 'save eve' 'save eve a b c' 'edit eve a b' \
  >   'edit eve a b c d' 'react eve a b' 'react eve a b c d' 'delete eve a' 'delete eve a b c' 'talk eve' \
  >   'talk eve a b' 'add eve a' 'remove eve a' 'devices eve a b' 'verify eve' 'compare eve' \
  >   'compare eve a b' 'refused eve a' 'link eve a' 'unlink eve' 'unlink eve a b' 'reset eve a'
  > do command columba secure $words --timeout 20 2>&1 | grep -q "'${words%% *}': unknown sub-command or wrong number" || echo $words; done
  $ refusal shout eve
  ! columba: 'shout': unknown sub-command or wrong number of arguments
  [1]
  $ refusal talk eve garden --reply-to 00000000-0000-0000-0000-000000000001
  ! columba: --reply-to and --attach apply only to send
  [1]
  $ refusal talk eve garden --attach file
  ! columba: --reply-to and --attach apply only to send
  [1]
  $ refusal send eve garden text --for-me
  ! columba: --for-me applies only to delete
  [1]
  $ id=00000000-0000-0000-0000-000000000001
  $ for change in edit react; do for option in --for-me "--reply-to $id" '--attach file'
  > do refusal $change eve garden $id text $option; done; done
  ! columba: --for-me applies only to delete
  ! columba: --reply-to and --attach apply only to send
  ! columba: --reply-to and --attach apply only to send
  ! columba: --for-me applies only to delete
  ! columba: --reply-to and --attach apply only to send
  ! columba: --reply-to and --attach apply only to send
  [1]
  $ refusal send eve garden text --reply-to 12
  ! columba: --reply-to: '12' is not a message id (8-4-4-4-12 hexadecimal digits)
  [1]
  $ refusal edit eve garden 12 text
  ! columba: ID: '12' is not a message id (8-4-4-4-12 hexadecimal digits)
  [1]
  $ refusal react eve garden 12 yes
  ! columba: ID: '12' is not a message id (8-4-4-4-12 hexadecimal digits)
  [1]
  $ refusal delete eve garden 12
  ! columba: ID: '12' is not a message id (8-4-4-4-12 hexadecimal digits)
  [1]

What says where a file is, or of which type, needs a file.

  $ for option in type directory endpoint endpoint-ca; do refusal send eve garden text --$option a; done
  ! columba: --type applies only with --attach
  ! columba: --directory, --endpoint and --endpoint-ca apply only with --attach and to save
  ! columba: --directory, --endpoint and --endpoint-ca apply only with --attach and to save
  ! columba: --directory, --endpoint and --endpoint-ca apply only with --attach and to save
  [1]
  $ refusal save eve url --type image/jpeg
  ! columba: --type applies only with --attach
  [1]
  $ refusal devices eve --directory far
  ! columba: --directory, --endpoint and --endpoint-ca apply only with --attach and to save
  [1]
  $ test ! -e share
