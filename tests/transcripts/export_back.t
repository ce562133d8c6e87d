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
  ! columba: cut: line 3: the export that wrote this has failed, so it is not whole: export again
  [2]

What devices have encrypted is found again under a key, too, unless the file says something else.

  $ printf %032d 1 >key; chmod 600 key
  $ quietly columba conversation create vault --by ann --member bob
  $ quietly columba send --from ann --to vault sealed --key-file key
  $ eventually says vault columba inbox bob; quietly columba sync bob --secure
  $ quietly columba secure send ann vault secret; quietly columba export vault -o vault --key-file key
  $ columba import vault --key-file key
  2 messages in 1 conversations with 2 members; 0 bad lines, 0 conversations failed
  $ sed 's/"text_hex":"/&00/' vault | columba import - --key-file key | grep importing
  ! columba: importing vault: 1 messages differ from what is stored; kept

Nodes could give anything that type, so verify does not count it as sealed. Plain text fails both.

  $ columba verify vault --key-file key --format json >/dev/null; echo $? $(gojq .unsealed out)
  2 1
  $ command columba export hall | columba import - --key-file key >/dev/null
  [2]
