A file goes with an encrypted message, and is saved by the URL that only its readers see.

  $ . "$TRANSCRIPTS/world.sh"; up
  $ quietly columba conversation create garden --by ann --member bob
  $ eventually says garden columba inbox bob; quietly columba sync bob --secure
  $ has_come() { command columba sync bob --secure "${@:2}" | grep "file:$1" >came; url=$(grep -o "columba-file:[^'\"]*" came); }
  $ mkdir sent far; echo 'a grey heron' >sent/heron.jpg

  $ columba secure send ann garden look --attach sent/heron.jpg --type image/jpeg
  <id1>
  $ eventually has_come nodes; steady came
  <now>  garden  ann: look  [heron.jpg, 13 bytes: columba secure save USER 'columba-file:nodes/<id2>?key=<key1>&hash=<key2>&bytes=13&owner=ann&name=heron.jpg&type=image%2Fjpeg']
  $ columba secure save bob "$url"; cat heron.jpg
  ./heron.jpg
  a grey heron
  $ columba secure save bob "$url" copy --format json; cat copy
  {"path":"copy","name":"heron.jpg","type":"image/jpeg","bytes":13}
  a grey heron
  $ columba secure save bob https://a.example/b
  ! columba: saving the file: INVALID: the message's file: it is not an encrypted attachment (columba-file:…)
  [2]
  $ columba secure send ann garden look --attach nothing
  ! columba: uploading nothing: NOT_FOUND: nothing: No such file or directory
  [2]

Its name steers no terminal.

  $ odd=sent/$'odd\U000e0041'; echo odd >$odd
  $ quietly columba secure send ann garden odd --attach $odd
  $ eventually has_come nodes; grep -o '\[[^ ]*' came; columba secure save bob "$url"
  [odd\u{e0041},
  ./odd\u{e0041}

It may lie in a directory, where it cannot be read either.

  $ quietly columba secure send ann garden far --attach sent/heron.jpg --directory far
  $ eventually has_come directory --format json; steady came; grep -rc heron far | cut -d : -f 2
  {"event":"message","conversation":"garden","conversation_id":"<id3>","id":"<id4>","own":false,"sender":"ann","ts_ms":<now_ms>,"text":"far","deleted":false,"encrypted":true,"media_url":"columba-file:directory/<id5>?key=<key3>&hash=<key2>&bytes=13&owner=ann&name=heron.jpg&type=application%2Foctet-stream","media_bytes":13,"media_hash":"<key2>"}
  0
  $ columba secure save bob "$url" second
  ! columba: saving the file: INVALID: the file is stored in a directory: give that directory
  [2]
  $ columba secure save bob "$url" second --directory far; cat second
  second
  a grey heron

Or at a server, which gets the authorization from the environment.

  $ perl -MIO::Socket::INET -e '$| = 1; $server = IO::Socket::INET->new(LocalAddr => "127.0.0.1", Listen => 1);
  >   print $server->sockport, "\n";
  >   while ($asker = $server->accept) {
  >     while (<$asker>) { last if /^\r/; print if s/\r// && /^Auth/ }
  >     print $asker "HTTP/1.1 401 No\r\nContent-Length: 0\r\n\r\n" }' >asked & node_pids[9]=$!
  $ eventually test -s asked; port=$(<asked); export no_proxy='*' COLUMBA_ENDPOINT_AUTHORIZATION='Bearer sesame'
  $ columba secure send ann garden x --attach copy --endpoint http://127.0.0.1:$port/files | sed "s/$port/PORT/"
  ! columba: uploading copy: FORBIDDEN: HTTP 401 for http://127.0.0.1:PORT/files/<id6>.0: the endpoint rejected the authorization
  $ tail -n +2 asked | steady
  Authorization: Bearer sesame
  $ columba secure save bob "${url/directory/endpoint}" third --endpoint http://127.0.0.1:$port/files | grep -o 'HTTP 401'
  HTTP 401
  $ columba secure send ann garden x --attach copy --endpoint https://127.0.0.1:$port --endpoint-ca nothing | grep -o "CA cert"
  CA cert
