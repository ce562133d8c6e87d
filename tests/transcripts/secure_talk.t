`columba secure talk` sends each line that has a text, the last one also without its end. One that
is too long for a message goes in pieces.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ quietly columba conversation create garden --by cid --member ann --member bob
  $ quietly columba sync cid --secure
  $ eventually says garden columba inbox bob; quietly columba sync bob --secure
  $ printf 'a\n\ntwo\n%060005d\nthe end' 0 | quietly columba secure talk ann garden
  $ has_all() { command columba sync bob --secure --format json >>came; grep -q 'the end' came; }
  $ eventually has_all; awk '!seen[$0]++' came | gojq -r '.text | "\(length) \(.[:7])"'
  1 a
  3 two
  60000 0000000
  5 00000
  7 the end
  $ echo hello | columba secure talk ann nowhere | grep -o 'sending to nowhere: [A-Z_]*'; echo "${PIPESTATUS[1]}"
  sending to nowhere: UNKNOWN_CONVERSATION
  2

While it waits for lines it prints what comes. No second program is that device meanwhile.

  $ mkfifo lines; talk() { command columba secure talk bob garden "$@" <lines >heard 2>&1 & exec 7>lines; }
  $ talk; printf 'zero\none\nin two ' >&7; eventually grep -q 'bob: one' heard
  $ quietly columba send --from ann --to garden plain; eventually grep -q plain heard
  $ columba secure refused bob
  ! columba: opening this device's keys: IN_USE: ~/share/columba/bob/secure%20terminal.keys: another process has this device open
  ! columba: quit the program that is using this device (perhaps a chat), or give this one its own --device
  [2]
  $ echo parts >&7; eventually grep -q parts heard; exec 7>&-; wait $!; echo $?; tail -n 3 heard | steady
  0
  <now>  garden  bob: one
  <now>  garden  [not encrypted] ann: plain
  <now>  garden  bob: in two parts

It outlasts the nodes, but a line that was not sent fails it in the end.

  $ rm heard; talk --contact $net.2 --timeout 20; echo lost >&7
  $ goes_on() { sed -n '/sending to garden/,$p' heard | grep -q listening; }; eventually goes_on
  $ exec 7>&-; wait $!
  [2]

A device that was unlinked ends by itself.

  $ quietly columba devices bob unlink 'secure terminal'; talk; wait $!; echo $?; cat heard
  2
  columba: listening: UNLINKED: the device was permanently unlinked; link it again under another name

What cannot be read is not the end of what was to be said.

  $ columba secure talk ann garden <. | grep '^!'; echo "${PIPESTATUS[0]}"
  ! columba: cannot read standard input: Is a directory
  2
