The three tables read alike, however people and spreadsheets have saved them.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ table=t; scan() { command columba --format json row scan "$@" | gojq -r '.rows[] | "\(.row): \(.columns | map("\(.name)=\(.text)") | join(" "))|"'; }
  $ rows() { table+=t; printf '%s\n' "$@" | columba import - --table $table --partition-key user_id --row-key device $options; scan $table 7; }
  $ chat=c; inbox() {
  >   chat+=c; printf '%s\n' chat,from,to,text,ts $chat,${from:-1},2,x,2024-06-{01T10:00:00,02T10:00:30,15T10:00:00}Z >m.csv
  >   printf '%s\n' "$@" | sed s/CHAT/$chat/ >i.csv; columba import m.csv --inbox i.csv --timezone UTC | grep '^!' | cut -d: -f3-
  >   for user in $(command columba --format json conversation members $chat 2>/dev/null | gojq -r '.members[]?.name' | sort); do
  >     echo $user=$(command columba --format json inbox $user | gojq --arg chat $chat '.conversations[] | select(.conversation == $chat).unread')
  >   done | xargs -r
  > }
  $ messages() { chat+=c; printf '%s\n' "$@" | columba import - --conversation $chat --timezone UTC $options | grep '^!'; texts $chat; }
  $ texts() { command columba export $1 2>/dev/null | gojq -c 'select(.text) | [.sender, .text]'; }

Case and punctuation of names do not matter, and an ignored column is named.

  $ rows 'User ID;DEVICE;Größe' '7;a;x'
  1 rows, 1 written; 0 bad lines
  a: DEVICE=a Größe=x User ID=7|
  $ rows userid,user_id,device 8,7,a
  1 rows, 1 written; 0 bad lines
  a: device=a user_id=7 userid=8|
  $ rows 'User ID,userid,device' 8,7,a
  ! columba: -: columns 1 and 2 could both be user_id: rename one that is not user_id; the file's columns are User ID, userid, device
  $ inbox $'User\u00a0ID,Chat,Last Message Time,Unread Count,Muted' 2,CHAT,2024-06-02T10:00:30Z,0,no
   --inbox i.csv: these columns are not imported: Muted
  1=0 2=1
  $ messages ,from,ts,text 0,a,2024-06-01,x
  ! columba: -: these columns are not imported (see --column): one without a name
  ["a","x"]

A header is no row: not under --header, not after a title, and not where files were joined.

  $ options='--header user_id,device,model'; rows 'User ID,Device,Model' 7,a,x; rows User,Device,Model 7,a,x
  1 rows, 1 written; 0 bad lines
  a: device=a model=x user_id=7|
  1 rows, 1 written; 0 bad lines
  a: device=a model=x user_id=7|
  $ rows Owner,Phone,Model 7,a,x; options=
  ! columba: -: line 1 may be a header, because it has a name of --header: omit the option, and put the right names into line 1
  $ rows Devices, user_id,device -------,------ 7,a $'\ufeffUser ID,Device' 7,b
  2 rows, 2 written; 0 bad lines
  ! columba: -: the rows above the header in line 2 were skipped
  ! columba: -: a repeated header was skipped 1 times, first in line 5
  a: device=a user_id=7|
  b: device=b user_id=7|
  $ rows user_id,device 7,a device,user_id b,7; rows user_id,device,model 7,a,x user_id,device,colour 7,b,red
  ! columba: -: line 3 looks like a header with other columns, or another order: split the file there, and import the folder with both parts
  ! columba: -: line 3 looks like a header with other columns, or another order: split the file there, and import the folder with both parts
  $ inbox user_id,conversation_id,unread_count 1,CHAT,0 user_id,conversation_id,unread_count 2,CHAT,2
   --inbox i.csv: a repeated header was skipped 1 times, first in line 3
  1=0 2=2
  $ messages from,ts,text a,2024-06-01,x from,ts,text a,2024-06-02,y
  ! columba: -: a repeated header was skipped 1 times, first in line 3
  ["a","x"]
  ["a","y"]

A column whose name is padded is aligned. Other spaces may be part of a row.

  $ rows 'user_id ,device ,   model' '7       ,a      ,       x' '7       ,b      ,    " y"'
  2 rows, 2 written; 0 bad lines
  a: device=a model=x user_id=7|
  b: device=b model= y user_id=7|
  $ rows '"user_id", "device"' '"7", "a, b"'
  1 rows, 1 written; 0 bad lines
  a, b: device=a, b user_id=7|
  $ rows user_id,device '"7 ",a'; rows user_id,device,model '7,a, x'
  ! columba: -: line 2: user_id '7 ' has spaces around it: remove them, or pass --verbatim to store them
  ! columba: -: line 2: model ' x' has spaces around it: remove them, or pass --verbatim to store them
  $ for options in --verbatim '--dialect cqlsh'; do rows user_id,device,model '7,1.0, x'; done; options=
  1 rows, 1 written; 0 bad lines
  1.0: device=1.0 model= x user_id=7|
  1 rows, 1 written; 0 bad lines
  1.0: device=1.0 model= x user_id=7|
  $ messages 'from ,text  ,ts' $'a\u00a0   ,x     ,2024-06-01'
  ["a","x"]

Ids that a spreadsheet has changed.

  $ for id in 7.0 1.2E+17 '"7,001"' '#NAME?'; do rows user_id,device "$id,a" | cut -c -100; done
  ! columba: -: line 2: user_id '7.0' may be an integer that was saved as a float: export the column a
  ! columba: -: line 2: user_id '1.2E+17' looks like an id that a spreadsheet has rounded or reformatt
  ! columba: -: line 2: user_id '7,001' looks like an id that a spreadsheet has rounded or reformatted
  ! columba: -: line 2: user_id '#NAME?' looks like an id that a spreadsheet has rounded or reformatte
  $ rows user_id,device 7,1.0 7,1.1
  2 rows, 2 written; 0 bad lines
  1.0: device=1.0 user_id=7|
  1.1: device=1.1 user_id=7|
  $ inbox 'user_id;conversation_id;unread_count' '2,0;CHAT;2,0' 'ann;CHAT;1e0'
  1=0 2=2 ann=1
  $ inbox user_id,conversation_id,unread_count 1.2E+17,CHAT,1; inbox user_id,conversation_id,unread_count 2,CHAT,1.000
   --inbox i.csv: line 2: user_id '1.2E+17' looks like an id that a spreadsheet has rounded or reformatted: export the column as text, or pass --verbatim if the id is right
   --inbox i.csv: line 2: unread_count '1.000' is not a whole number: correct the row
  $ messages from,ts,text 7.00,2024-06-01,x '"7,001",2024-06-01,y' | cut -c -60
  ! columba: -: line 3: '7,001' looks like an id that a spread
  ["7","x"]
  $ chat=d; options=--verbatim messages from,ts,text 7.0,2024-06-01,x
  ["7.0","x"]

A date with one reading is read. A time without seconds covers its minute.

  $ for time in '02.06.2024 10:00:30' '6/15/2024 10:00' '2024-06-02 10:00' '02/06/2024 10:00'; do
  >   inbox user_id,conversation_id,unread_count,last_message_time "2,CHAT,0,$time"
  > done
  1=0 2=1
  1=0 2=0
  1=0 2=1
   --inbox i.csv: cannot tell whether dates start with the day, the month or the year: pass --date-order dmy, mdy or ymd

No time of day decides what backslashes mean.

  $ rows user_id,device,seen '7,a\\nb,at 2024-06-01 10:00:00' | cut -c -70
  ! columba: -: cannot tell what the backslashes mean, first in line 2: 

What --format csv writes comes back as it was.

  $ values=(-12.05 +1555 =A1 "'=A1" "'tis" ' @x ' $'\ta' $'a\r\nb\033' 'C:\new\x41\u{41}\\' $'\u202e"' 0xcafe 7.0 '')
  $ for value in "${values[@]}"; do quietly columba row put -- old 7 "k$value" user=7 ROW=mine "@v=$value"; done
  $ quietly columba row put --hex old 37 ff user=37 blob=00cafe
  $ command columba row scan old 7 --format csv >old.csv; columba import old.csv --table new --partition-key user --row-key ROW
  14 rows, 14 written; 0 bad lines
  $ whole() { command columba --format json row scan $1 7 | gojq -c '.rows[] | del(.columns[].put_ts_ms)'; }; diff <(whole old) <(whole new)
  $ quietly columba conversation create talk --member +1555 --member b
  $ for value in "${values[@]:0:12}"; do quietly columba send --from +1555 --to talk -- "$value"; done
  $ command columba history talk --format csv | quietly columba import - --conversation copy; diff <(texts talk) <(texts copy); texts copy | wc -l
  12

A spreadsheet that saves such a file again drops the quotes by which it is recognised.

  $ rows user_id,device,phone "7,a,'+1555"; options='--dialect columba' rows user_id,device,phone "7,a,'+1555"
  ! columba: -: line 2: phone ''+1555' has an apostrophe that may only keep a spreadsheet from running it: pass --dialect columba to remove such apostrophes, or --verbatim to keep them
  1 rows, 1 written; 0 bad lines
  a: device=a phone=+1555 user_id=7|
