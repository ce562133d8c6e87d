What an import makes of an export.

  $ . "$TRANSCRIPTS/world.sh"; . "$TRANSCRIPTS/logs.sh"; up

One that fails on its way ends with its error, in either format, and is not taken for a whole one.

  $ said hall ann 0 zero '"error":1' | quietly columba import -
  $ for format in json text; do
  >   command columba export hall nowhere --format $format 2>/dev/null | tee cut | gojq -r '.error.code // "line"' | xargs
  > done
  line line UNKNOWN_CONVERSATION
  line line UNKNOWN_CONVERSATION
  $ ln -s linked link; command columba export hall nowhere -o link --format json 2>/dev/null | gojq -r .error.code; cmp cut linked
  UNKNOWN_CONVERSATION
  $ columba import cut
  1 messages in 1 conversations with 1 members; 1 bad lines, 0 conversations failed
  ! columba: cut: line 3: this file is from a failed export and is incomplete: export again
  [2]

Nor is one that fails before its first line.

  $ for more in "" "--contact 127.0.0.1:1 --timeout 50" "-o /dev/stdout"; do
  >   command columba export nowhere $more 2>/dev/null | command columba import - 2>&1 | grep -c 'a failed export'
  > done
  1
  1
  1

What devices have encrypted is found again under a key, too, unless the file says something else.

  $ printf %032d 1 >key; chmod 600 key
  $ quietly columba conversation create vault --by ann --member bob
  $ quietly columba send --from ann --to vault sealed --key-file key
  $ eventually says vault columba inbox bob; quietly columba sync bob --secure
  $ quietly columba secure send ann vault secret; quietly columba export vault -o vault --key-file key
  $ columba import vault --key-file key
  2 messages in 1 conversations with 2 members; 0 bad lines, 0 conversations failed
  $ sed 's/"text_hex":"/&00/' vault | columba import - --key-file key | grep importing
  ! columba: importing vault: 1 messages differ from the stored ones, which were kept

Nodes could give anything that type, so verify does not count it as sealed. Plain text fails both.

  $ columba verify vault --key-file key --format json >/dev/null; echo $? $(gojq .unsealed out)
  2 1
  $ command columba export hall | columba import - --key-file key >/dev/null
  [2]

Kind, title and the rule of history come along. Since when each member reads does not, which is said.

  $ shows() { for c; do command columba conversation show $c --format json | gojq -c '[.kind, .title, .history]'; done; }
  $ quietly columba conversation create club --member kim --member lea --member max
  $ quietly columba members remove club max; quietly columba conversation set club --history joining
  $ quietly columba send --from kim --to club early; quietly columba conversation title hall Hall
  $ columba export club hall -o both
  2 messages in 2 conversations
  ! columba: 1 conversations have --history joining, but the export omits when each member joined: if an import re-creates them, their members can read all exported messages
  $ node_stop 1; up; columba import both; shows club hall
  2 messages in 2 conversations with 3 members; 0 bad lines, 0 conversations failed
  ! columba: importing club: --history joining applies to members added from now on; the file's members can read everything, even those who joined late
  ["group","","joining"]
  ["direct","Hall","start"]
  $ command columba export club hall 2>/dev/null | cmp - both; columba import both
  2 messages in 2 conversations with 3 members; 0 bad lines, 0 conversations failed
  $ quietly columba members add club new
  $ for user in lea new; do command columba history club --as $user | grep -c early; done | xargs
  1 0
  $ command columba inbox ann --format json | gojq -c '.conversations[] | [.conversation, .unread]'
  ["hall",0]

A conversation that is there keeps what it has, even if that is no title.

  $ quietly columba conversation set club --history start; quietly columba conversation title hall ''
  $ sed s/group/broadcast/ both | columba import - | sort; shows club hall
  ! columba: importing club: the conversation's kind or title differs from the file's and was left unchanged
  ! columba: importing club: the file has --history joining but the conversation does not; it was left unchanged, so new members can read everything (change that with conversation set)
  ! columba: importing club: these stay members, although they are not in the export (see --readers): 'new'
  ! columba: importing hall: the conversation's kind or title differs from the file's and was left unchanged
  2 messages in 2 conversations with 3 members; 0 bad lines, 0 conversations failed
  ["group","","start"]
  ["direct","","start"]

They are taken from any line that names members, and from no other. What is none of them is said.

  $ { printf '{"conversation":"news","members":["ann"],%s}\n' '"kind":"broadcast"' '"history":"joining"' \
  >     '"title":"News"' '"title":"a\nb","kind":"odd","history":1'; said news ann 0 x '"title":"Subject"'
  > } | columba import -; shows news
  1 messages in 1 conversations with 1 members; 1 bad lines, 0 conversations failed
  ! columba: -: line 4: the name in "title" contains a control character
  ! columba: -: "kind" was skipped 1 times, first in line 4
  ! columba: -: "history" was skipped 1 times, first in line 4
  ! columba: -: "title" was skipped 1 times, first in line 5
  ! columba: importing news: --history joining applies to members added from now on; the file's members can read everything, even those who joined late
  ["broadcast","News","joining"]
