`columba chat` in a terminal of tmux: keys go in, and the screen and the nodes show what came of them.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ terminal() { tmux -u -S "$HOME/tmux" -f /dev/null "$@"; }
  $ trap 'terminal kill-server; nodes_end' EXIT
  $ export SHELL=/bin/bash; terminal new-session -d -x 120 -y 24 cat
  $ chat() { terminal respawn-pane -k "ulimit -t 30; TERM=xterm-256color columba chat $* 2>said; echo ended with \$?; cat"; }
  $ keys() { terminal send-keys "$@"; }
  $ shows() { eventually says "$1" tmux -u -S "$HOME/tmux" capture-pane -p || terminal capture-pane -p; }
  $ ends() { shows 'ended with'; terminal capture-pane -p | grep 'ended with'; steady said; }
  $ briefly() { script -qec "$1" /dev/null </dev/null | tr -d '\r' | sed -E 's/terminal%20of%20[^.:]*/<chat>/' | steady; }
  $ nodes_say() { eventually says "$1" columba "${@:2}"; }
  $ quietly columba conversation create garden --by bob --member ann --member cid --encryption plain
  $ quietly columba send --from bob --to garden 'Any tomatoes?'; first=$(<out); nodes_say garden inbox ann --unread
  $ "$(type -P columba)" listen bob >heard & node_pids[9]=$!; nodes_say online presence bob

What is opened is read. A message is answered, changed, reacted to and deleted.

  $ chat ann; shows garden; keys Enter; shows 'Any tomatoes'; terminal display -p '#{mouse_any_flag}'
  1
  $ nodes_say '"conversations":\[\]' inbox ann --unread --format json
  $ keys Up; shows 'r reply'; keys r Plenty; eventually grep -q 'typing by ann' heard
  $ keys Enter; nodes_say "Plenty.*$first" history garden --format json
  $ shows 'Plenty ✓'; keys Up; shows 'e edit'; keys e ' more' Enter; nodes_say 'Plenty more' history garden
  $ quietly columba mark-read --user bob --conversation garden
  $ keys Up; shows 'i info'; keys i; shows 'read: bob'
  $ keys Up; shows 'r reply'; keys + yes Enter; nodes_say yes history garden
  $ columba history garden
  <now>  <id1>  bob: Any tomatoes?
  <now>  <id2>  ann: (reply to <id1>) Plenty more [edited] {yes}
  $ keys Up; shows 'd delete'; keys d e; nodes_say deleted history garden
  $ keys Up Up; shows 'r reply'; keys d m; gone() { ! says tomatoes columba history garden --as ann; }; eventually gone
  $ columba history garden
  <now>  <id1>  bob: Any tomatoes?
  <now>  <id2>  ann: [deleted]

What the nodes have refused is sent again on request.

  $ quietly columba conversation set garden --may-send admins; keys Beans Enter; shows 'you: Beans'
  $ keys Up; shows 's send again'
  $ quietly columba conversation set garden --may-send all; keys s; eventually grep -q 'ann: Beans' heard
  $ node_stop 9

Somebody is blocked by a message of theirs.

  $ quietly columba send --from cid --to garden Spam; shows 'cid: Spam'
  $ keys Up; shows 'd delete'; keys d b; nodes_say 'block.*cid|cid.*block' contacts ann

What is chosen for a conversation is chosen on all devices.

  $ chosen() { keys F4 "${@:2}"; nodes_say "$1" inbox ann --format json; }
  $ chosen '"marked_unread":true' u; chosen '"muted_until_ms":[1-9]' m a; chosen '"archived":true' a
  $ chosen '"pinned":true' p
  $ chose() { command columba inbox ann --format json | gojq -e ".conversations[0] | $1"; }
  $ keys F4 p F4 m F4 m h F4 u; eventually chose '[.pinned, .marked_unread] == [null, null] and .muted_until_ms > 0 and .muted_until_ms / 1000 < now + 9 * 3600'
  $ keys F4 a F4 m; eventually chose '[.archived, .muted_until_ms] == [null, null]'

Who looks elsewhere hears the bell, and finds in the title what is unread. It can be called read.

  $ tells() { eventually says "$2" tmux -u -S "$HOME/tmux" display -p "#{$1}"; }
  $ keys -H 1b 5b 4f; keys F4; shows 'u unread'; quietly columba send --from bob --to garden Hello
  $ tells window_bell_flag 1; tells pane_title '^\(1\) columba'; keys u; eventually chose '.unread == 0'; keys -H 1b 5b 49

No second chat is the same device.

  $ briefly 'columba chat ann'
  columba: opening this device's keys: IN_USE: ~/share/columba/ann/<chat>.keys: another process has this device open
  columba: quit the program that is using this device (perhaps a chat), or give this one its own --device
  $ briefly 'columba chat ann --plain'
  columba: opening the device store: IN_USE: ~/share/columba/ann/<chat>: another process has this store open; stop it, or open the store read-only
  columba: to run a second chat at the same time, give it its own --device

A new conversation is encrypted. What was typed last is sent before the chat ends.

  $ quietly columba sync bob --secure
  $ keys F2 bob Enter shed Enter; shows 'no messages yet'; shows 'shed  bob'; keys Spades Enter C-c; ends
  ended with 0
  $ columba history shed
  <now>  <id3>  ann: [secure] [end-to-end encrypted]

Without a setting, a conversation is encrypted even after a plain message. With --plain nothing is. What was begun is kept as a draft.

  $ quietly columba conversation create pond --by bob --member ann; quietly columba send --from bob --to pond Newts
  $ chat ann --no-mouse; shows pond; terminal display -p '#{mouse_any_flag}'
  0
  $ keys pond Enter; shows 'bob: Newts'; keys Frogs Enter Toads C-c; ends; tells alternate_on 0
  ended with 0
  $ chat ann --plain --store plain --device second; shows pond
  $ keys F2 bob Enter lawn Enter; shows 'no messages yet'; keys Moles Enter C-c; ends; ls plain; test ! -e plain.keys
  ended with 0
  plain
  $ columba history pond; columba history lawn
  <now>  <id4>  bob: Newts
  <now>  <id5>  ann: [secure] [end-to-end encrypted]
  <now>  <id6>  ann: Moles

It tells when the nodes show other devices of somebody. Any key clears the notice, so none is sent while waiting.

  $ quietly columba secure devices bob; chat ann; shows shed; keys shed Enter; shows Spades; keys Rakes Enter; shows 'Rakes ✓'
  $ quietly columba secure reset bob -d other; keys Hoes Enter
  $ shows "bob: this user's device list"

It follows the terminal's size, and ends with the terminal, also where the signals for that do not come.

  $ terminal resize-window -x 40; terminal respawn-pane -k 'ulimit -t 30; TERM=screen-256color exec env --block-signal=WINCH,HUP columba chat bob --plain'
  $ shows garden; keys garden Enter; shows 'Esc '; terminal resize-window -x 120; shows '^ bob .*garden.*F1 help'
  $ pid=$(terminal display -p '#{pane_pid}'); terminal respawn-pane -k cat; has_ended() { ! pgrep -g $pid -r R,S,D; }
  $ eventually has_ended

Scrolling back fetches what is older than the first hundred.

  $ gojq -nc 'range(110) | {conversation: "past", sender: "bob", ts_ms: (1600000000000 + .), text: "line \(.)."}' | quietly columba import -
  $ chat bob --plain; shows past; keys past Enter; shows 'line 109'
  $ back() { keys PPage PPage PPage; terminal capture-pane -p | grep 'line 0\.'; }; eventually back
  $ signal() { kill -$1 $(pgrep -P $(terminal display -p '#{pane_pid}')); ends; }

Signals end it as ^C does. What it has shown can be searched, 50 messages at a time.

  $ signal HUP; columba search bob line | wc -l
  ended with 0
  50
  $ chat bob --plain; shows past; signal INT
  ended with 0

A device that is not linked is told so, and is refused with --secure.

  $ chat ann --device third; shows 'this device is not linked and cannot'
  $ signal TERM | sed -E "s/ [0-9]{5}//g; s/'terminal of .*'/<chat>/"
  ended with 0
  columba: this device is not linked to ann yet and cannot decrypt anything. On a linked device, run: columba secure link ann 'third' --device <chat>
  $ chat ann --device third --secure; ends | head -n 1
  ended with 2

Without a node what is written waits.

  $ node_stop 1; chat ann --timeout 100; shows pond; keys pond Enter; shows Toads; keys Enter; shows 'Toads ○'
  $ keys C-c; ends
  ended with 0
  columba: 1 not sent yet: they will be sent when you open this chat again

It needs a terminal that is known, and a place for its files.

  $ columba chat cid
  ! columba: chat needs a terminal; in scripts use send, history and listen
  ! usage: columba chat USER [--secure|--plain] [--device DEVICE] [--store FILE]
  !            [--no-mouse]
  !        columba --help lists commands and options
  [1]
  $ briefly 'columba chat cid </dev/null; columba chat cid | cat' | grep -c 'needs a terminal'; find share -path '*/cid/*'
  2
  $ TERM=nonsense briefly 'columba chat cid --plain' | head -n 1
  columba: unknown terminal type TERM=nonsense: try TERM=xterm
  $ briefly 'columba chat cid --plain --store-key-file nothing'
  columba: nothing: No such file or directory
  $ briefly 'HOME=. XDG_DATA_HOME= columba chat cid'
  columba: no folder for the device store: set HOME or pass --store FILE
  $ columba chat cid --secure --plain | head -n 1
  ! columba: pass --secure or --plain, not both
