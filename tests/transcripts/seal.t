`columba seal` encrypts a device's files: without a name those of `chat` and of `secure`.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ here() { columba "$@" | sed -E 's/terminal%20of%20[^.: "]*/<chat>/g'; return "${PIPESTATUS[0]}"; }
  $ printf 'thirty-two bytes, one of them \0.' >raw; od -An -v -tx1 raw >hex; printf '%064d\t\r\n' 7 >other
  $ here seal ann --new-store-key-file raw; test ! -e share
  ! columba: this device of ann has no files yet: pass --store-key-file or --passphrase-file when they are created to encrypt them

A new device needs a secret, or the word that it has none. Its files then open without that word.

  $ unset COLUMBA_PLAIN_FILES
  $ for words in 'secure refused' 'archive create' 'sync --secure'; do here $words ann </dev/null; done; find share -type f
  ! columba: a new device needs a secret for its files: pass --store-key-file FILE or --passphrase-file FILE, or --plain-files to leave them unencrypted
  ! columba: a new device needs a secret for its files: pass --store-key-file FILE or --passphrase-file FILE, or --plain-files to leave them unencrypted
  ! columba: a new device needs a secret for its files: pass --store-key-file FILE or --passphrase-file FILE, or --plain-files to leave them unencrypted
  $ quietly columba secure refused ann --plain-files; quietly columba archive create ann --plain-files
  $ quietly columba secure refused ann; export COLUMBA_PLAIN_FILES=1
  $ here seal ann </dev/null
  ! columba: the new key is missing: pass --new-store-key-file FILE or --new-passphrase-file FILE
  [2]
  $ here seal ann --new-store-key-file raw
  encrypted ~/share/columba/ann/<chat>
  encrypted ~/share/columba/ann/<chat>.keys
  encrypted ~/share/columba/ann/secure%20terminal.keys

From then on they need the key, as bytes or as digits, by an option or else by a variable.

  $ here search ann word </dev/null
  ! columba: opening the store: WRONG_KEY: ~/share/columba/ann/<chat>: it is encrypted: give its store key
  [2]
  $ here secure devices ann --store-key-file other
  ! columba: opening this device's keys: WRONG_KEY: ~/share/columba/ann/secure%20terminal.keys: wrong store key: give the one it was encrypted with
  [2]
  $ here secure devices ann --store-key-file hex
  secure terminal  since <now>
  $ COLUMBA_STORE_KEY_FILE=hex here search ann word
  $ COLUMBA_STORE_KEY_FILE=other COLUMBA_PASSPHRASE_FILE=other here search ann word --store-key-file raw
  $ quietly columba archive sync ann --store-key-file <(cat raw)

Only who has it can change it.

  $ here seal ann --new-store-key-file other --format json </dev/null
  {"error":{"code":"WRONG_KEY","text":"~/share/columba/ann/<chat>: it is encrypted: give its store key","doing":"sealing","retryable":false,"outcome_unknown":false,"needed":0,"received":0,"retry_after_ms":0}}
  ! {"program":"columba","message":"sealing: WRONG_KEY: ~/share/columba/ann/<chat>: it is encrypted: give its store key"}
  [2]
  $ here seal ann --store-key-file raw --new-store-key-file other --device 'secure terminal' --format json
  {"sealed":["~/share/columba/ann/secure%20terminal.keys"]}
  $ here secure devices ann --store-key-file other
  secure terminal  since <now>

It has failed if one file is left as it was.

  $ here seal ann --store-key-file raw --new-store-key-file raw --format json | cut -c-60
  {"error":{"code":"WRONG_KEY","text":"~/share/columba/ann/sec
  ! {"program":"columba","message":"sealing: WRONG_KEY: ~/shar

A file that is found unsealed, though a key is given, may have been replaced. That is told.

  $ quietly columba secure refused bob --keys bob.keys
  $ here seal bob --store bob --store-key-file raw --new-store-key-file other
  encrypted bob.keys
  ! columba: bob.keys was not encrypted before

A passphrase is typed twice, unseen, and asked for where a file needs it.

  $ typed() { # COMMAND LINE…
  >   local asked=0 line; : >seen
  >   for line in "${@:2}"; do asked=$((asked + 1)); eventually is_asked; echo "$line"; done | script -qec "$1" /dev/null >seen
  >   tr -d '\r' <seen | sed 's/ $//'
  > }
  $ long=$(printf 'sesame %01016d' 0)
  $ is_asked() { (($(grep -cE '(phrase|device|key): ' seen) >= asked)); }
  $ typed 'columba seal bob --store bob --store-key-file other' sesam sesame
  New passphrase:
  Repeat the passphrase:
  columba: the passphrases differ: nothing was changed
  $ typed 'columba seal bob --store bob --store-key-file other' ''
  New passphrase:
  columba: the new key is missing: pass --new-store-key-file FILE or --new-passphrase-file FILE
  $ typed 'columba seal bob --store bob --store-key-file other' "$long" "$long"
  New passphrase:
  Repeat the passphrase:
  encrypted bob.keys
  $ typed 'columba secure refused bob --keys bob.keys --format json' "$long"
  Passphrase of this device:
  {"rosters":0,"packages":0,"commits":0,"replays":0,"splits":0,"forgeries":0,"welcomes":0,"withheld":0,"last_ms":null}
  $ typed 'columba archive recover ann --store-key-file raw' mistyped
  Recovery key:
  columba: loading the archive: INVALID: not a recovery key: expected 64 digits, 0-9 and a-f
  $ echo -n "$long" >phrase; COLUMBA_PASSPHRASE_FILE=phrase here seal bob --store bob --new-store-key-file raw
  encrypted bob.keys
  $ typed 'columba secure refused bob --keys bob.keys --store-key-file other'
  columba: opening this device's keys: WRONG_KEY: ./bob.keys: wrong store key: give the one it was encrypted with

It is asked for once, and only where it could help.

  $ for words in 'search ann word' 'seal ann --new-store-key-file raw'; do typed "columba $words" wrong | grep -v ^encrypted | cut -d : -f 1-3; done
  Passphrase of this device:
  columba: opening the store: WRONG_KEY
  Passphrase of this device:
  columba: sealing: WRONG_KEY
  $ typed 'columba search zoe word' | cut -d '(' -f 1 | xargs
  columba: this device has no store for zoe
  $ quietly columba secure refused eve --keys eve.keys
  $ COLUMBA_STORE_KEY_FILE=other here seal eve --store eve --passphrase-file phrase --new-store-key-file raw
  encrypted eve.keys
  ! columba: eve.keys was not encrypted before

What is no key or no passphrase is refused.

  $ with() { columba search ann word "$@"; }
  $ with --store-key-file raw --passphrase-file phrase
  ! columba: pass a store key or a passphrase, not both
  [2]
  $ with --store-key-file nothing
  ! columba: nothing: No such file or directory
  [2]
  $ : >bad; with --passphrase-file bad
  ! columba: bad: a key or passphrase must have 1 to 1023 bytes
  [2]
  $ printf %01024d 0 >bad; with --store-key-file bad
  ! columba: bad: a key or passphrase must have 1 to 1023 bytes
  [2]
  $ printf %-1023s "$(<other)" >padded; here secure devices ann --store-key-file padded
  secure terminal  since <now>
  $ for text in %062d %066d %063dg; do printf $text 0 >bad; with --store-key-file bad; done
  ! columba: bad: a key must be 64 hexadecimal digits or 32 raw bytes
  ! columba: bad: a key must be 64 hexadecimal digits or 32 raw bytes
  ! columba: bad: a key must be 64 hexadecimal digits or 32 raw bytes
  [2]
  $ with --passphrase-file raw
  ! columba: raw: the file must contain one line of text
  [2]
  $ here seal ann --new-passphrase-file raw
  ! columba: raw: the file must contain one line of text
  [2]

Each keyspace, user and device has a place of its own in the data folder, whatever it is called.

  $ place() { command columba search "$@" word 2>&1 | grep -o '(/[^ ]*/' | steady; }
  $ place 'azAZ09-_@[`{/:..é'
  (~/share/columba/azAZ09-_%40%5B%60%7B%2F%3A%2E%2E%C3%A9/
  $ place cid --keyspace ../second
  (~/share/columba/@%2E%2E%2Fsecond/cid/
  $ XDG_DATA_HOME=relative place cid
  (~/.local/share/columba/cid/
  $ (unset XDG_DATA_HOME; place cid; unset HOME; command columba secure devices cid)
  (~/.local/share/columba/cid/
  columba: no folder for this device's keys: pass --keys FILE
  [2]
  $ XDG_DATA_HOME=$PWD/raw columba secure devices cid
  ! columba: no folder for this device's keys: pass --keys FILE
  [2]
