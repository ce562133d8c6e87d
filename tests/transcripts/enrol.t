`columba enrol` makes an identity whose key never leaves the device.

  $ . "$TRANSCRIPTS/ctl.sh"; trusted; up; quietly columbactl keys issuer web --in keys
  $ holds() { echo "$(stat -c '%a %n' "$1"*):" $(grep -v '^#' "$1" | cut -d' ' -f1); }
  $ who() { briefly columba inbox "$2" --identity "$1" | cut -c-60; }

It is begun with a key, whose public half is certified, and finished with the certificate.

  $ traced columba enrol ada.user; public=$(cat out); steady <out; holds ada.user
  32 random bytes
  sync ada.user
  sync enrol.t
  <key1>
  600 ada.user: key
  $ briefly columba enrol ada.user
  [2] columba: ada.user: File exists: the key may be in use; to add its certificate, run: enrol FILE CERTIFIED
  $ quietly columbactl keys user ada --key $public --in keys
  $ touch ada.user.new; traced columba enrol ada.user keys/ada.user; cat out; holds ada.user
  sync ada.user.new
  rename to ada.user
  sync enrol.t
  ada.user
  600 ada.user: cluster certificate key
  $ briefly columba inbox bob --identity ada.user | grep -o '; name this user.*--user'
  ; name this user with --by, --from or --user
  $ who ada.user ada; who ada.user bob
  [0] 
  [2] columba: reading the inbox of bob: FORBIDDEN: this is a 
  $ for act in create leave; do quietly columba conversation $act notes --by ada --identity ada.user; done

A newer certificate takes the place of the one before. It may come from standard input.

  $ quietly columbactl keys rotate user ada --key $public --in keys --days 9
  $ head -c -1 keys/ada.user | columba enrol ada.user - --format json; holds ada.user
  {"file":"ada.user"}
  600 ada.user: cluster certificate key
  $ grep -vFxf ada.user keys/ada.user; who ada.user ada
  [0] 

What does not fit, and a disk that fails, leave the file as it was, and no copy of its key.

  $ columba enrol bob.user --format json; cp ada.user before
  {"file":"bob.user","public_key":"<key2>"}
  $ quietly columbactl keys user bob --key $(gojq -r .public_key out) --in keys
  $ briefly columba enrol ada.user keys/bob.user --format json
  [2] {"error":{"code":"FAILED","text":"the key and the certificate do not form a valid identity: the certificate is for another key"}}
  {"program":"columba","message":"the key and the certificate do not form a valid identity: the certificate is for another key"}
  $ briefly columba enrol keys/bob.user keys/bob.user
  [2] columba: keys/bob.user: the file contains no key: create one with 'enrol keys/bob.user'
  $ briefly columba enrol ada.user nothing; briefly columba enrol nothing keys/ada.user
  [2] columba: nothing: No such file or directory
  [2] columba: nothing: No such file or directory
  $ padded() { cat keys/ada.user; yes '#' | head -c $(($1 - $(wc -c <keys/ada.user))); }
  $ padded 5000 | briefly columba enrol ada.user -; printf 'a\0b' | briefly columba enrol ada.user -
  [2] columba: -: not an identity file, or too long for one
  [2] columba: -: not an identity file, or too long for one
  $ failing fsync 1 columba enrol ada.user keys/ada.user; failing write 1 columba enrol ada.user keys/ada.user
  [2] columba: ada.user.new: Input/output error
  [2] columba: ada.user.new: Input/output error
  $ ASAN_OPTIONS=detect_leaks=0 briefly strace -o calls -e inject=write:retval=1:when=1 columba enrol ada.user keys/ada.user | cut -d : -f 1-2
  [2] columba: ada.user.new
  $ failing rename,renameat,renameat2 1 columba enrol ada.user keys/ada.user; cmp ada.user before; ls ada.*
  [2] columba: ada.user: Input/output error
  ada.user
  $ padded 4000 | briefly columba enrol ada.user -
  [0] ada.user
  $ briefly columba enrol nowhere/eve.user --format json
  [2] {"error":{"code":"FAILED","text":"nowhere/eve.user: No such file or directory"}}
  {"program":"columba","message":"nowhere/eve.user: No such file or directory"}

Who cannot send a key gets a token. It is good once, and is not used up by a mistake.

  $ quietly columba token dora --issuer keys/web.issuer; token=$(cat out); cut -c-14 out
  columba-token-
  $ briefly columba enrol ada.user --token $token | cut -c-60
  [2] columba: ada.user: File exists: the key may be in use; t
  $ briefly columba enrol dora.user --token $token --user eve --format json | tail -1; test ! -e dora.user
  {"program":"columba","message":"redeeming the token: INVALID: the token is for another user"}
  $ briefly columba enrol dora.user --token $token --timeout 50 --contact $net.9 | cut -c-50
  [2] columba: redeeming the token: NO_NODE: 127.xxx
  $ briefly columba enrol dora.user --token $token --consistency SOME
  [1] columba: --consistency: there is no level 'SOME'; --help lists the levels
  $ env -u COLUMBA_IDENTITY columba enrol dora.user --token $token --user dora; holds dora.user; who dora.user dora
  dora.user
  600 dora.user: cluster certificate issuer key
  [0] 
  $ briefly columba enrol again.user --token $token; test ! -e again.user
  [2] columba: redeeming the token: NOT_FOUND: the token was already used: request a new token

For programs, with a time for the token and one for the identity, whose key is named beforehand.

  $ quietly columba token eve --issuer - --minutes 1440 --days 300 --format json <keys/web.issuer; cp out made
  $ gojq -c '.token |= .[:14]' made | steady
  {"public_key":"<key3>","token":"columba-token-","user":"eve"}
  $ gojq -r .token made | columba enrol keys/eve.user --token - --format json
  {"file":"keys/eve.user"}
  $ grep -c "^certificate .*$(gojq -r .public_key made)" keys/eve.user
  1
  $ cp dora.user keys; command columbactl keys list --in keys | ahead | grep ^user.*issuer
  user     dora  1d320c68-0000-c369-ee37-2367c95dc6d4 no expiry            an issuer
  user     eve   ce8827fa-0000-a917-2cbc-fbe65f13b7cf <in 7200 h> an issuer

An identity that could not be kept is a failure.

  $ traced columba enrol gus.user --token $(command columba token gus --issuer keys/web.issuer) | grep sync | tail -n 2
  sync gus.user
  sync enrol.t
  $ failing fsync 2 columba enrol fay.user --token $(command columba token fay --issuer keys/web.issuer)
  [2] columba: fay.user: Input/output error

A token can be used for 15 minutes, or as long as was said: the end is in its certificate.

  $ minutes() { perl -MMIME::Base64=decode_base64url -ne '$_ = decode_base64url(substr $_, 14);
  >     for $at (0 .. length() - 16) { ($from, $to) = unpack "x$at Q>2";
  >     printf "%.0f\n", ($to - $from) / 60000 and last if abs($from / 1000 - time) < 600 }'; }
  $ echo $token | minutes; gojq -r .token made | minutes
  15
  1440

What is refused:

  $ briefly columba token eve; briefly columba token eve --issuer nothing
  [1] columba: --issuer FILE is missing
  [2] columba: nothing: No such file or directory
  $ briefly columba token eve --issuer dora.user --format json | tail -1
  {"program":"columba","message":"creating a token: INVALID: not an issuer identity: create one with `columbactl keys issuer`"}
  $ briefly columba token eve --issuer keys/web.issuer --consistency SOME
  [1] columba: --consistency: there is no level 'SOME'; --help lists the levels
  $ for option in minutes={0,1441} days={0,36501}; do briefly columba token eve --issuer keys/web.issuer --$option; done
  [1] columba: --minutes must be a number from 1 to 1440, not '0'
  [1] columba: --minutes must be a number from 1 to 1440, not '1441'
  [1] columba: --days must be a number from 1 to 36500, not '0'
  [1] columba: --days must be a number from 1 to 36500, not '36501'
  $ briefly columba enrol x keys/ada.user --token $token
  [1] columba: pass CERTIFIED or --token, not both
  $ briefly columba enrol x --token abc; briefly columba enrol x --token ${token%????}
  [1] columba: --token: a token begins with columba-token-
  [1] columba: --token: the token cannot be read: it is incomplete
  $ padded 5000 | briefly columba enrol x --token -; test ! -e x
  [2] columba: -: not an identity file, or too long for one
