Exports go in as they are delivered.

  $ . "$TRANSCRIPTS/world.sh"; . "$TRANSCRIPTS/logs.sh"; up

The files in tables/ hold the same rows, as Cassandra 5.0.4 with cqlsh 6.2.2 and PostgreSQL 15 wrote them.

  $ cp -r "$TRANSCRIPTS/tables/." .; chat=12345678-90ab-4def-9234-567890abcdef
  $ columba import cqlsh-bare.csv
  ! columba: cqlsh-bare.csv: cannot tell what the backslashes mean, first in line 1: pass --dialect standard (they are text), cqlsh, cqlsh-old, dsbulk, postgres-text or mysql
  [2]
  $ quietly columba import cqlsh-bare.csv --dialect cqlsh
  $ command columba export $chat 2>/dev/null | jq -a '.text // empty'
  "plain"
  "say \"hi\""
  "say \"hi\", ok"
  "two\nlines\r\nthree"
  "tab\there\u00a0nbsp"
  "C:\\new\\"
  "\\\\server\\n, \"x\\\""
  " spaces "
  "Gr\u00fc\u00dfe \ud83c\udf31 \u043f\u0440\u0438\u0432\u0435\u0442"
  "it's"
  "\\N"
  "NULL"
  "\u0001\u007f"
  ""
  "q83vEjRWeJA+/w=="
  "\""
  $ for file in cqlsh-split:cqlsh postgres.csv:standard postgres.tsv:postgres-text; do command columba verify ${file%:*} --dialect ${file#*:} 2>/dev/null; done
  16 messages, 0 missing, 0 extra, 0 different
  16 messages, 0 missing, 0 extra, 0 different
  16 messages, 0 missing, 0 extra, 0 different

The old id stays with the message, and ciphertext is marked.

  $ command columba --format json history $chat | jq -c '.messages[] | select(.text[:3] == "q83").columns'
  [{"name":"source_encrypted","value":"true"},{"name":"source_id","value":"bdad1a80-1ffd-11ef-8000-000000000001"}]

A message keeps the retention that it was exported with.

  $ echo '{"conversation":"kept","sender":"a","ts_ms":'$(date +%s)000',"text":"x","retention_s":9000}' | quietly columba import -
  $ command columba export kept | jq '.retention_s // empty'
  9000

Archives, also through a pipe and in an ASCII locale. Other files in them are not chats.

  $ mkdir export; echo '24/06/2024, 18:02 - Joy: hello' >'export/WhatsApp Chat with Zoë.txt'
  $ echo 'flour, eggs' >export/list.txt; echo photo >export/IMG-1.jpg
  $ python3 -m zipfile -c chat.zip export; tar -czf chat.tgz export; xz <export/Wh* >Joy.txt.xz
  $ check() { columba import --dry-run --timezone UTC "$@"; }
  $ LC_ALL=C check chat.zip
  1 messages in 1 conversations with 1 members; 0 bad lines, 0 conversations failed; nothing was written (--dry-run)
    Zo\xc3\xab (esc)
      can read: Joy
  ! columba: chat.zip: 1 text files are not in the whatsapp format and were skipped, such as export/list.txt
  ! columba: chat.zip: 1 files belong to no imported message and were skipped, such as export/IMG-1.jpg
  $ cat chat.tgz | check -
  1 messages in 1 conversations with 1 members; 0 bad lines, 0 conversations failed; nothing was written (--dry-run)
    Zo\xc3\xab (esc)
      can read: Joy
  ! columba: -: 1 text files are not in the whatsapp format and were skipped, such as export/list.txt
  ! columba: -: 1 files belong to no imported message and were skipped, such as export/IMG-1.jpg
  $ check Joy.txt.xz
  1 messages in 1 conversations with 1 members; 0 bad lines, 0 conversations failed; nothing was written (--dry-run)
    Joy
      can read: Joy
  $ head -c 300 chat.zip >cut.zip; check cut.zip
  ! columba: cut.zip: cannot unpack the archive: it is corrupt or truncated
  [2]

What expands too much is rejected, whether or not it declares its size.

  $ printf '%999999s\n' '' '' '' '' >blank.txt; gzip <blank.txt >gz; xz -0 <blank.txt >xz
  $ for kind in gz xz; do cat $(yes $kind | head -n 25) >blank.txt.$kind; done
  $ truncate -s 1G sparse.txt; tar --sparse -cf blank.tar sparse.txt
  $ for file in blank.tar blank.txt.gz blank.txt.xz; do check $file; done
  ! columba: blank.tar: cannot unpack the archive: it expands too much (by default 200 times, plus 64 MiB); if you trust it, raise --max-expansion
  ! columba: blank.txt.gz: it expands too much (by default 200 times, plus 64 MiB); if you trust it, raise --max-expansion
  ! columba: blank.txt.xz: cannot unpack the archive: it expands too much (by default 200 times, plus 64 MiB); if you trust it, raise --max-expansion
  [2]
  $ check blank.txt.gz --max-expansion 2000 | grep -c 'contains no messages'
  1

A file that exceeds the memory is imported in parts. An import that got halfway sends only the rest.

  $ seq 8000 | awk 'BEGIN { print "chat,id,from,ts,text,reply_to" }
  >   { print ($1 % 4 ? "large" : "c" $1 % 40) "," $1 ",u" int($1 / 3000) "," 1714521600 + int($1 / 7) ",t" $1 "," ($1 == 7999 ? 1 : "") }' >all.csv
  $ head -n 4001 all.csv >half.csv; quietly columba import half.csv
  $ bars import all.csv --sort-memory 1 | grep -v -e '^  ' -e '^reading'
  checking [##############################] 8000/8000
  messages [##############################] 8000/8000
  columba: resumed: 4000 messages were already stored and were not sent again
  8000 messages in 11 conversations with 33 members; 0 bad lines, 0 conversations failed
  $ columba verify all.csv; columba verify all.csv --sort-memory 1 --format json
  8000 messages, 0 missing, 0 extra, 0 different
  {"messages":8000,"missing":0,"extra":0,"different":0,"conversations":11,"bad_lines":0,"unsealed":0,"unchecked":0}
  $ columba verify half.csv --sort-memory 1 | head -n 1
  4000 messages, 0 missing, 4000 extra, 0 different
  $ command columba export large 2>/dev/null | jq -s 'map(select(.text)) | last.reply_to == first.id'
  true
  $ command columba --format json conversation members large | jq --arg id "$(id_of large t7999 2>/dev/null)" -c '[.members[].read_up_to == $id]'
  [true,true,true]

Nothing is written if the sort runs out of disk space.

  $ awk 'BEGIN { print "chat,from,ts,text"; for (i = 0; i < 3000; i++) printf "big,u,%d,%04000d\n", 1714521600 + i, i }' >big.csv
  $ (trap '' XFSZ; ulimit -f 100; columba import big.csv --sort-memory 1); command columba history big 2>/dev/null
  ! columba: big.csv: cannot sort on disk: disk I/O error; set TMPDIR to a folder with more free space
  [2]

Names that look alike stay apart, with a warning.

  $ { said b cy 1 x; said yard ann 1 x; said ' Yard.' ANN 2 x; } | check - | grep '^!'
  ! columba: -: 'yard' and ' Yard.' look alike, but are different conversations
  ! columba: -: 'ann' and 'ANN' look alike, but are different users

Wrong options.

  $ for option in --column=who=a --dialect=excel --separator=ab --date-order=dym --content-encoding=rot13 --encoding=none; do
  >   check all.csv $option | head -n 1
  > done
  ! columba: --column must be FIELD=NAME, where FIELD is conversation_id, message_id, sender_id, recipient_id, message_type, content, media_url, is_encrypted, status, created_at, reply_to, is_deleted, deleted_at or time_of_day, not 'who=a'
  ! columba: --dialect must be standard, cqlsh, cqlsh-old, dsbulk, postgres-text, mysql, plain or columba, not 'excel'
  ! columba: --separator must be one ASCII character, or tab, not 'ab'
  ! columba: --date-order must be dmy, mdy or ymd, not 'dym'
  ! columba: --content-encoding must be text, hex or base64, not 'rot13'
  ! columba: all.csv: --encoding: unknown encoding 'none'; iconv --list shows the known ones
