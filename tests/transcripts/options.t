What all commands of `columba` share: options, help, exit codes.

  $ . "$TRANSCRIPTS/world.sh"; trusted; up

The help lists each command with what it does, and then the options of all.

  $ columba --version; columba ping --version
  columba *.*.* (glob)
  columba *.*.* (glob)
  $ command columba --help >help; head -n 9 help | grep .; tail -n 14 help | grep .
  usage: columba [OPTION…] COMMAND [ARGUMENT…]
  commands
    import FILE [--format FORMAT] [--dry-run] [--live]
          bring the messages of a chat log into the cluster; - is standard input. May be run
          again: what is there already stays. FILE may be gzip; its format is jsonl (an object
          a line: conversation, sender, ts_ms, text), slack (a folder), telegram (result.json),
          whatsapp or irc. Import files that overlap one after the other, not at once.
    verify FILE [--format FORMAT]
  options of every command
    --contact HOST[:PORT],…  nodes to ask (COLUMBA_CONTACT, else 127.0.0.1)
    --keyspace NAME          where users, conversations and rows are (COLUMBA_KEYSPACE)
    --consistency LEVEL      ONE, TWO, THREE, QUORUM, ALL, LOCAL_ONE, LOCAL_QUORUM, EACH_QUORUM
    --key-file FILE          seal and open bodies with the key in FILE (32 bytes, or 64 hexadecimal digits)
    --identity FILE          whom to trust, and who asks (COLUMBA_IDENTITY); without one: plain connections
    --format text|json       json: one object on standard output
    --timeout MS             time for one call, retries included (10000)
    --version                print the version
    --help                   print this help
  columba COMMAND --help lists the options of a command.
  Exit codes: 0 done, 1 usage, 2 failed.
  $ command columba -h | cmp - help
  $ columba listen --help
  usage: columba listen USER [--device DEVICE] [--secure]
    --device DEVICE          the device's name; each gets everything (columba)
    --secure                 open what is encrypted for this device (secure terminal)
    --keys FILE              the file with its keys
    --store-key-file FILE    the key of this device's files (COLUMBA_STORE_KEY_FILE)
    --passphrase-file FILE   or their passphrase (COLUMBA_PASSPHRASE_FILE, else the terminal)
  options of every command: columba --help
  $ columba push-token -h
  usage: columba push-token USER DEVICE [TOKEN]
  options of every command: columba --help

The manual page is made of the same tables, and roff finds nothing wrong with it.

  $ command columba --manual >page; groff -k -man -ww -z page; head -n 10 page | sed 's/[0-9.]\{5,\}/V/'
  .\" Made by columba --manual.
  .TH columba 1 "" "Columba V" "Columba"
  .SH NAME
  columba \- the client of Columba on the command line
  .SH SYNOPSIS
  .B columba
  [\fIOPTION\fR]... \fICOMMAND\fR [\fIARGUMENT\fR]...
  .SH DESCRIPTION
  Sends and reads messages of a Columba cluster, and brings chat logs into it and out of it. Names of users and conversations are UTF\-8. Text that begins with a dash comes after \-\-.
  .SH COMMANDS
  $ sed -n '/^.SS "seal/,/^.SS/p' page | head -n 8; grep -A 1 '^.SS "import' page
  .SS "seal USER [\-\-device DEVICE] [\-\-store FILE]"
  encrypt this device's keys and store with a passphrase or a store key, or change that.
  .TP
  \fB\-\-device\fR \fIDEVICE\fR
  the device's name
  .TP
  \fB\-\-store\fR \fIFILE\fR
  seal this store or file of keys, and FILE.keys
  .SS "import FILE [\-\-format FORMAT] [\-\-dry\-run] [\-\-live]"
  bring the messages of a chat log into the cluster; \- is standard input. May be run again: what is there already stays. FILE may be gzip; its format is jsonl (an object a line: conversation, sender, ts_ms, text), slack (a folder), telegram (result.json), whatsapp or irc. Import files that overlap one after the other, not at once.
  $ grep -A 1 '^.SS "row' page | tail -c 22; grep -A 4 '^.SH "OPT' page; grep -B 4 '^.SH "FORM' page
   columns, or the row.
  .SH "OPTIONS OF EVERY COMMAND"
  .TP
  \fB\-\-contact\fR \fIHOST[:PORT],…\fR
  nodes to ask (COLUMBA_CONTACT, else 127.0.0.1)
  .TP
  print the version
  .TP
  \fB\-\-help\fR \fI\fR
  print this help
  .SH "FORMATS OF CHAT LOGS"
  $ grep '^.SH' page | xargs; sed -n '/^.SH ENV/,$p' page | grep -v '^.TP'
  .SH NAME .SH SYNOPSIS .SH DESCRIPTION .SH COMMANDS .SH OPTIONS OF EVERY COMMAND .SH FORMATS OF CHAT LOGS .SH THE TERMINAL CHAT .SH EXAMPLES .SH ENVIRONMENT .SH EXIT STATUS
  .SH ENVIRONMENT
  .B COLUMBA_CONTACT
  Nodes to ask where \-\-contact is not given.
  .B COLUMBA_KEYSPACE
  Where users and conversations are, where \-\-keyspace is not given; else the cluster\(aqs default keyspace.
  .B COLUMBA_IDENTITY
  The file of whom to trust and who asks, where \-\-identity is not given.
  .SH "EXIT STATUS"
  0: done. 1: wrong usage. 2: failed; a message on standard error says what, to which thing, and what to do.
  $ diff <(sed -n 's/\\-/-/g; s/^.SS "\([a-z-]*\) .*/\1/p' page) <(sed -n 's/^  \([a-z][a-z-]*\) .*/\1/p' help)

Wrong usage ends with 1, and says what would be right.

  $ columba
  ! columba: which command?
  !        columba --help lists commands and options
  [1]
  $ columba pin-g
  ! columba: there is no command 'pin-g': import, verify, export, *, enrol, token, ping (glob)
  !        columba --help lists commands and options
  [1]
  $ columba --nonsense ping
  ! columba: --nonsense: unknown option
  !        columba --help lists commands and options
  [1]
  $ columba presence -ann
  ! columba: -ann: there is no such option (what is no option but begins with a dash comes after --)
  ! usage: columba presence USER
  !        columba --help lists commands and options
  [1]
  $ columba presence -- -ann
  never seen
  $ columba presence ann --timeout
  ! columba: --timeout: missing argument
  ! usage: columba presence USER
  !        columba --help lists commands and options
  [1]
  $ columba presence
  ! columba: an argument is missing
  ! usage: columba presence USER
  !        columba --help lists commands and options
  [1]
  $ columba devices ann unlink my phone
  ! columba: 'phone' is one argument too many (a text with spaces stands in quotes)
  ! usage: columba devices USER [unlink DEVICE]
  !        columba --help lists commands and options
  [1]
  $ columba --format yaml ping
  ! columba: --format is text or json, not 'yaml'
  !        columba --help lists commands and options
  [1]

Programs get that as JSON too, wherever they ask for it. The last --format counts.

  $ columba --nonsense --format json
  {"error":{"code":"USAGE","text":"--nonsense: unknown option"}}
  ! {"program":"columba","message":"--nonsense: unknown option"}
  [1]
  $ columba presence --nonsense --format=json
  {"error":{"code":"USAGE","text":"--nonsense: there is no such option (what is no option but begins with a dash comes after --)"}}
  ! {"program":"columba","message":"--nonsense: there is no such option (what is no option but begins with a dash comes after --)"}
  [1]
  $ columba --format json presence ann --format text
  never seen
  $ columba --format text presence ann --format json
  {"user":"ann","online":false,"last_seen_ms":null}
  $ refusal() { shown "$@" | head -n 1; return "${PIPESTATUS[0]}"; }
  $ refusal columba presence --nonsense json
  ! columba: --nonsense: there is no such option (what is no option but begins with a dash comes after --)
  [1]
  $ refusal columba presence --nonsense -- --format=json
  ! columba: --nonsense: there is no such option (what is no option but begins with a dash comes after --)
  [1]

A wrong value is named by where it comes from. An option goes before its variable, and an empty
variable is none.

  $ refusal columba --contact here:there ping
  ! columba: --contact: contacts "here:there": a contact is HOST or HOST:PORT, contacts are separated by commas
  [1]
  $ COLUMBA_CONTACT=here:there refusal columba ping
  ! columba: COLUMBA_CONTACT: contacts "here:there": a contact is HOST or HOST:PORT, contacts are separated by commas
  [1]
  $ for words in 'archive key a' 'chat a' 'devices a' 'presence a' 'push-token a b' 'search a b' 'secure reset a' 'sync a'
  > do command columba $words --contact here:there 2>&1 | grep -c ^columba:; done | xargs
  1 1 1 1 1 1 1 1
  $ (unset COLUMBA_CONTACT; quietly columba search ann word)
  ! columba: nothing is kept here for ann * (glob)
  $ COLUMBA_CONTACT=here:there columba presence ann --contact $net.1
  never seen
  $ COLUMBA_CONTACT= refusal columba --consistency MOST ping
  ! columba: --consistency: there is no level 'MOST'
  [1]
  $ long=$(printf %065d 0); refusal columba --keyspace $long ping
  ! columba: --keyspace: a keyspace's name has at most 64 bytes
  [1]
  $ COLUMBA_KEYSPACE=$long refusal columba ping
  ! columba: COLUMBA_KEYSPACE: a keyspace's name has at most 64 bytes
  [1]
  $ COLUMBA_KEYSPACE=$long columba presence ann --keyspace chat
  never seen
  $ COLUMBA_KEYSPACE= columba presence ann --timeout 09999
  never seen
  $ columba presence ann --keyspace other
  ! columba: is ann there: UNKNOWN_KEYSPACE: 127.xxx.xxx.1:7411: the cluster has no such keyspace: there is no keyspace "other": there is only "chat"
  [2]

A level, a time, an identity and a key are those of all that the command asks.

  $ quietly columba conversation create garden --member ann
  $ eventually says '2 replicas needed' columba history garden --consistency TWO --timeout 100
  $ kill -STOP ${node_pids[1]}; timeout 9 columba presence ann --timeout 1 2>err; echo $?; kill -CONT ${node_pids[1]}
  2
  $ COLUMBA_IDENTITY= columba presence ann --identity keys/local.operator
  never seen
  $ columba presence ann --identity nowhere
  ! columba: --identity: IO: nowhere: No such file or directory
  [2]
  $ COLUMBA_IDENTITY=nowhere columba presence ann
  ! columba: starting: IO: COLUMBA_IDENTITY: nowhere: No such file or directory
  [2]
  $ printf %032d 1 >key; quietly columba send --from ann --to garden 'Grüße' --key-file key
  $ command columba history garden | grep -c Grüße
  0
  [1]
  $ LC_ALL=C columba history garden --key-file key
  <now>  <id1>  ann: Grüße
  $ columba history garden --key-file nowhere
  ! columba: --key-file: IO: key file nowhere: No such file or directory
  [2]

Tables show letters in every locale.

  $ quietly columba conversation create Gemüse --member bob
  $ quietly columba send --from bob --to Gemüse hello; eventually says Gem columba inbox bob
  $ LC_ALL=C command columba inbox bob | grep -o 'Gem[^ ]*'
  Gemüse

What `columbactl` does is about the whole cluster, unless the command is one of a keyspace.

  $ refusal columbactl status --keyspace chat
  ! columbactl: --keyspace: this is about the whole cluster
  [1]
  $ COLUMBA_KEYSPACE=$long quietly columbactl status
  $ quietly columbactl ring --keyspace chat

Output that is lost is a failure, however much it was.

  $ command columba --version >/dev/full
  columba: standard output cannot be written
  [2]
  $ command columba --manual >/dev/full
  columba: standard output cannot be written
  [2]
