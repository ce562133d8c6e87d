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
