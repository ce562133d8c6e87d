`columba archive resend` approves that a contact's new device gets earlier messages, which
`columba chat` then sends.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ terminal() { tmux -u -S "$HOME/tmux" -f /dev/null "$@"; }
  $ trap 'terminal kill-server; nodes_end' EXIT
  $ export SHELL=/bin/bash; terminal new-session -d -s ann -x 160 -y 24 cat; terminal new-session -d -s bob -x 160 -y 24 cat
  $ chat() { terminal respawn-pane -k -t "$1:" "ulimit -t 30; TERM=xterm-256color columba chat $*; echo ended; cat"; }
  $ keys() { terminal send-keys -t "$1:" "${@:2}"; }
  $ shows() { eventually says "$2" tmux -u -S "$HOME/tmux" capture-pane -p -t "$1:" || terminal capture-pane -p -t "$1:"; }
  $ quit() { keys "$1" C-c; shows "$1" ended; }
  $ quietly columba conversation create garden --by ann --member bob
  $ quietly columba sync bob --secure -d lost
  $ chat ann; shows ann garden; keys ann Enter; keys ann 'ripe plums' Enter
  $ eventually says 'ripe plums' columba sync bob --secure -d lost
  $ quit ann

Bob replaces his only device, and Ann verifies the new one. It gets nothing earlier without approval.

  $ quietly columba secure reset bob -d new
  $ quietly columba secure verify bob ann -d new --format json; digits=$(gojq -r .digits out)
  $ quietly columba secure verify ann bob "$digits" -d "terminal of $(uname -n)"
  $ chat ann; shows ann garden; keys ann Enter; keys ann 'green pears' Enter
  $ chat bob -d new; shows bob garden; keys bob Enter; shows bob 'green pears'
  $ shows ann 'asks for your earlier'; quit ann
  $ terminal capture-pane -p -t bob: | grep -c plums
  0
  [1]
  $ columba archive resend ann bob
  ! columba: approved: 'columba chat' sends the messages when it runs next
  $ chat ann; shows bob 'ripe plums'; quit ann

There is nothing to approve for a user whose devices have not asked.

  $ columba archive resend ann cid
  ! columba: *: no new device of that user has asked for earlier messages (glob)
  [2]
  $ columba archive resend ann | head -n 1
  ! columba: 'resend': unknown sub-command or wrong number of arguments
