`columba import --live` sends a log anew while devices listen, and holds what they were told against
what was sent. Each replay waits two seconds for what comes too often, so these run side by side.

  $ . "$TRANSCRIPTS/world.sh"; . "$TRANSCRIPTS/logs.sh"; up
  $ live() { command columba import $1 --live "${@:2}" >$1.out 2>${errors:-$1.err}; echo "exit $?" >>$1.out; }
  $ told() { steady $1.out $1.err | sed -E 's/in [0-9]{1,2}\.[0-9] s/in <time> s/'; }
  $ for i in $(seq 0 99); do said c$((i % 3)) u$((i % 32)) $i $i; done >crowd
  $ said c0 u0 100 look '"type":"image","media_url":"http://x"' >>crowd
  $ (said p a 1 1; said q b 2 2; said p c 3 3; said q d 4 4; said q e 5 5; said q c 6 6; said p a 7 7) >few
  $ quietly columba import few; quietly columba send --from a --to p unread; eventually says unread columba inbox c
  $ live crowd --format json & replays=$!
  $ live few --devices 2 --rate 20 --format json & replays+=" $!"
  $ (said v eve 1 x; echo nonsense) >bad; live bad & replays+=" $!"

Three others are held up where they say that the devices listen, by a full pipe. Meanwhile somebody
else writes in the conversation of one, the user in that of the next, and the last one's device is
unlinked.

  $ (said r ann 1 x; said r ben 2 y; said r ben 3 z) >noisy; (said s cy 1 x; said s cy 2 y) >lost
  $ said t dan 1 x >own
  $ is_held() { grep -q pipe /proc/$(pgrep -P $1)/wchan; }
  $ mkfifo {noisy,own,lost}.pipe; exec 7<>noisy.pipe 8<>own.pipe 9<>lost.pipe
  $ for log in noisy own lost; do
  >   dd if=/dev/zero of=$log.pipe bs=4096 oflag=nonblock 2>/dev/null
  >   errors=$log.pipe live $log --devices 1 7>&- 8>&- 9>&- & replays+=" $!"
  >   eventually is_held $! >/dev/null # not every kernel tells
  > done
  $ for text in one two three; do quietly columba send --from ben --to r $text; eventually says $text columba inbox ann; done
  $ quietly columba send --from dan --to t mine; eventually says mine columba inbox dan
  $ quietly columba devices cy unlink "$(command columba devices cy | grep -o 'replay [0-9a-f]*')"
  $ exec 4<noisy.pipe 5<own.pipe 6<lost.pipe 7>&- 8>&- 9>&-
  $ tr -d '\0' <&4 >noisy.err & replays+=" $!"
  $ tr -d '\0' <&5 >own.err & replays+=" $!"
  $ tr -d '\0' <&6 >lost.err; wait $replays

Every tenth device goes away for a while, and misses nothing. Some messages are read meanwhile.

  $ head -n 1 crowd.out | gojq -c '.events |= . >= 3232 | del(.seconds, .again)'; told crowd | sed 1d
  {"conversations":3,"departures":4,"devices":32,"events":true,"extra":0,"messages":101,"missing":0,"repeated":0,"unread_wrong":0}
  exit 0
  ! {"program":"columba","message":"32 devices connected; sending"}
  $ command columba export c0 | gojq -c 'select(.text == "look") | del(.id, .ts_ms)'
  {"conversation":"c0","media_url":"http://x","sender":"u0","text":"look","type":"image"}

What was there before does not count. With `--devices` some users listen; `--rate` takes its time.

  $ head -n 1 few.out | gojq -c '.seconds |= . >= 0.35 and . < 60 | del(.events, .again)'; told few | sed 1d
  {"conversations":2,"departures":1,"devices":2,"extra":0,"messages":7,"missing":0,"repeated":0,"seconds":true,"unread_wrong":0}
  exit 0
  ! {"program":"columba","message":"2 devices connected; sending"}
  $ texts p; texts q
  1 3 7 unread 1 3 7
  2 4 5 6 2 4 5 6

No device stays behind.

  $ for user in u0 u31 a d; do columba devices $user; done

What is wrong is counted, and fails it.

  $ told noisy
  3 messages in 1 conversations, delivered to 1 devices in <time> s; 0 missing, 3 unexpected, 0 duplicated; 1 unread counts are wrong
  exit 2
  ! columba: 1 devices connected; sending
  ! columba: ann has (4 unread messages in r, not 2|3 unread messages in r, not 1|2 unread messages in r, not 0) (re)
  $ told bad | grep -e ^exit -e 'bad lines'
  exit 2
  ! columba: skipped 1 bad lines
  $ told own
  1 messages in 1 conversations, delivered to 1 devices in <time> s; 0 missing, 1 unexpected, 0 duplicated; 0 unread counts are wrong
  exit 2
  ! columba: 1 devices connected; sending
  $ told lost
  2 messages in 1 conversations, delivered to 1 devices in <time> s; 2 missing, 0 unexpected, 0 duplicated; 0 unread counts are wrong
  exit 2
  ! columba: 1 devices connected; sending
  ! columba: cy: UNLINKED: the device was permanently unlinked; link it again under another name
