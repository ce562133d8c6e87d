`columbactl keys` makes a cluster's key and the identities that it certifies. No node is asked.

  $ . "$TRANSCRIPTS/ctl.sh"; mkdir k; cd k
  $ holds() { for f; do echo "$(stat -c '%a %n' "$f"):" $(grep -v '^#' "$f" | cut -d' ' -f1); done; }

Nothing goes without the cluster's key, which is made once.

  $ briefly columbactl keys node n1
  [2] columbactl: ./cluster.key: No such file or directory (create the cluster key with 'keys init')
  $ briefly columbactl keys list
  [2] columbactl: ./cluster.identity: No such file or directory (create the cluster key with 'keys init')
  $ columbactl keys init; cp cluster.key ../first
  ./cluster.key
  $ briefly columbactl keys init; cmp cluster.key ../first
  [2] columbactl: ./cluster.identity: File exists: the file may be in use; move it away first, or replace it with 'keys rotate'

Each kind has what it needs, and what is secret only its owner can read. With --key the secret
stays on a device. An issuer signs for users, and for nobody else.

  $ key=$(printf '%064d' 7); umask 0
  $ columbactl keys node n1; columbactl keys operator ops --days 36500
  ./n1.node
  ./ops.operator
  $ columbactl keys service app --days 1 --format json; columbactl keys issuer web
  {"file":"./app.service"}
  ./web.issuer
  $ columbactl keys user 'Ada L.' --key $key --days 90; grep -c "^certificate .*$key" Ada*
  ./Ada L..user
  1
  $ mkdir ../public; columbactl keys user bob --signer web.issuer --in ../public; mv ../public/bob.user .
  ../public/bob.user
  $ holds *
  644 Ada L..user: cluster certificate
  600 app.service: cluster certificate key
  600 bob.user: cluster certificate issuer key
  644 cluster.identity: cluster
  600 cluster.key: cluster signing
  600 n1.node: cluster certificate key gossip
  600 ops.operator: cluster certificate key
  600 web.issuer: cluster certificate signing
  $ head -qn1 cluster.* n1.node Ada*
  # The key that clients of this Columba cluster trust. Not secret.
  # The key of a Columba cluster. Anyone who has this file can create any identity: keep it secret, and off the nodes.
  # The node n1 of a Columba cluster. Keep it secret: anyone who has this file can use this identity.
  # The user Ada L. of a Columba cluster. Not secret: it is valid only with the device's own `key` line.
  $ briefly columbactl keys service more --signer web.issuer
  [2] columbactl: that key cannot sign for a service: the cluster key (cluster.key) signs any identity, an issuer only users
  $ briefly columbactl keys user eve --signer ops.operator
  [2] columbactl: that key cannot sign for a user: the cluster key (cluster.key) signs any identity, an issuer only users
  $ briefly columbactl keys user eve --signer nothing
  [2] columbactl: nothing: No such file or directory

`keys list` shows who has which, and what is wrong with a file. Other files are not looked at.

  $ echo nonsense >bad.user; cp ops.operator copy.operator; touch .user notes notes.txt
  $ mkdir ../other; quietly columbactl keys init --in ../other; quietly columbactl keys node far --in ../other
  $ cp ../other/far.node .
  $ command columbactl keys list | ahead
  Kind     Name   ID                                   Valid until          Signed by
  user     Ada L. cdd8c70d-0000-d682-cce5-7edf4b22620d <in 2160 h> the cluster's key
  service  app    34c95fa3-0000-becf-1fd4-68f3e77c6ec4 <in 24 h> the cluster's key
  user     bad    cc9fdbb1-0000-575d-3d85-5bc85563eb4d                      ./bad.user: line 1: unknown line; an identity has: cluster, signer, before, certificate, issuer, authority, key, gossip, gossiped, signing
  user     bob    b95dd7f3-0000-8325-27ee-c0c967b8cfed no expiry            an issuer
  operator copy   91b5afb4-0000-ba10-20d4-9ba2bcf18afc <in 876000 h> the cluster's key
  node     far    20fe7880-97e1-45a8-8160-3bfb7916f6d5                      the certificate was not signed for this cluster, or was altered
  node     n1     7a3d6901-6a2f-4a2b-efde-441cb87f2cab no expiry            the cluster's key
  operator ops    91b5afb4-0000-ba10-20d4-9ba2bcf18afc <in 876000 h> the cluster's key
  issuer   web    b0c94da0-0000-7748-6ad2-3bb4fdf24f23 no expiry            the cluster's key
  $ command columbactl keys list --in ../k --format json | gojq -r '.identities[] | [.kind, .name, .id[:8],
  >   .signed_by, (.issued_ms | values |= (. / 1000 - now | fabs < 600)), has("expires_ms"),
  >   (select(.expires_ms) | (.expires_ms - .issued_ms) / 60000 | round), .problem] | tojson'
  ["user","Ada L.","cdd8c70d","cluster",true,true,129600,null]
  ["service","app","34c95fa3","cluster",true,true,1440,null]
  ["user","bad","cc9fdbb1",null,null,false,"../k/bad.user: line 1: unknown line; an identity has: cluster, signer, before, certificate, issuer, authority, key, gossip, gossiped, signing"]
  ["user","bob","b95dd7f3","issuer",true,true,null]
  ["operator","copy","91b5afb4","cluster",true,true,52560000,null]
  ["node","far","20fe7880",null,null,false,"the certificate was not signed for this cluster, or was altered"]
  ["node","n1","7a3d6901","cluster",true,true,null]
  ["operator","ops","91b5afb4","cluster",true,true,52560000,null]
  ["issuer","web","b0c94da0","cluster",true,true,null]

An identity that is there may be in use: only `keys rotate` replaces it, in one step.

  $ cp n1.node ../before; briefly columbactl keys node n1; cmp n1.node ../before
  [2] columbactl: ./n1.node: File exists: the file may be in use; move it away first, or replace it with 'keys rotate'
  $ touch n1.node.new; traced columbactl keys rotate node n1; cat ../out; holds n1.*
  32 random bytes
  sync n1.node.new
  rename to ./n1.node
  sync k
  ./n1.node
  600 n1.node: cluster certificate key gossip
  $ grep -Fxf ../before n1.node | cut -d' ' -f1 | xargs
  # cluster gossip
  $ briefly columbactl keys rotate node n2
  [2] columbactl: ./n2.node: No such file or directory: create it first with 'keys node n2'
  $ mkdir -m 700 ../fresh; traced columbactl keys init --in ../fresh
  32 random bytes
  sync cluster.identity
  sync fresh
  sync cluster.key
  sync fresh

The new file is whose the old one was: root changes the keys of a node that is not root.

  $ chown 1:2 n1.node 2>/dev/null; owner=$(stat -c %u:%g n1.node)
  $ quietly columbactl keys rotate node n1; test $owner = $(stat -c %u:%g n1.node)
  $ failing fchown 1 columbactl keys rotate node n1
  [2] columbactl: ./n1.node: Input/output error

Where the disk fails, nothing is left of the new one, and the old one stays.

  $ cp n1.node ../before; failing fsync 1 columbactl keys rotate node n1
  [2] columbactl: ./n1.node: Input/output error
  $ failing write 1 columbactl keys node n2; cmp n1.node ../before; ls n[12]*
  [2] columbactl: ./n2.node: Input/output error
  n1.node
  $ failing rename,renameat,renameat2 1 columbactl keys rotate node n1; cmp n1.node ../before
  [2] columbactl: ./n1.node: Input/output error
  $ failing getdents64 1 columbactl keys list; failing getdents64 1 columbactl keys list --in ../k
  [2] columbactl: .: Input/output error
  [2] columbactl: ../k: Input/output error
  $ briefly columbactl keys init --in nowhere
  [2] columbactl: nowhere/cluster.identity: No such file or directory

What is refused:

  $ for name in '' .n a/b 'a b' $'a\tb'; do briefly columbactl keys node "$name"; done | uniq -c
        1 [1] columbactl: argument 2 is empty: give it a value
        4 [1] columbactl: expected one NAME without spaces or / that does not start with a dot
  $ for words in node 'node a b' 'rotate user' 'revoke user'; do briefly columbactl keys $words; done | uniq -c
        4 [1] columbactl: expected one NAME without spaces or / that does not start with a dot
  $ briefly columbactl keys user $'a\nb'; briefly columbactl keys user k/../../a
  [1] columbactl: expected one NAME without spaces or / that does not start with a dot
  [1] columbactl: expected one NAME without spaces or / that does not start with a dot
  $ for words in 'init x' 'list x' 'data x' 'revoke data' 'rotate x y'; do briefly columbactl keys $words; done | cut -c-50
  [1] columbactl: 'init' is neither a kind of identi
  [1] columbactl: 'list' is neither a kind of identi
  [1] columbactl: 'data' is neither a kind of identi
  [1] columbactl: 'data' is neither a kind of identi
  [1] columbactl: 'x' is neither a kind of identity 
  $ briefly columbactl keys revoke
  [1] columbactl: expected: keys revoke node|operator|service|user|issuer|monitor|backup NAME
  $ briefly columbactl keys user eve --days 0; briefly columbactl keys user eve --days 36501
  [1] columbactl: --days must be a number from 1 to 36500, not '0'
  [1] columbactl: --days must be a number from 1 to 36500, not '36501'
  $ for digits in ${key%??} ${key}00 ${key}x; do briefly columbactl keys user eve --key $digits; done | uniq -c
        3 [1] columbactl: --key must be the 64 hexadecimal digits that 'columba enrol FILE' prints
  $ briefly columbactl keys node n2 --key $key; briefly columbactl keys issuer i --key $key
  [1] columbactl: --key does not apply: the node's key is always generated here
  [1] columbactl: --key does not apply: the issuer's key is always generated here
  $ long=$(printf './%.0s' {1..2045})
  $ for words in init list data rotate 'node n' 'revoke node n'; do briefly columbactl keys $words --in $long | cut -c-20; done | uniq -c
        6 [2] columbactl: ././

A user can be revoked under any name that a token accepts, though no file could have it.

  $ mkdir -m 700 names; quietly columbactl keys init --in names
  $ for name in acme/ann .ann "$(printf 'n%.0s' {1..511})/"; do quietly columbactl keys revoke user "$name" --in names; cat "$HOME/err"; done
  $ awk '{ print $1, length($2), substr($2, 1, 8) }' names/cluster.revoked
  user 8 acme/ann
  user 4 .ann
  user 512 nnnnnnnn
  $ briefly columbactl keys revoke user $'a/\nnode b' --in names
  [1] columbactl: expected one NAME without spaces or / that does not start with a dot

COLUMBA_KEYSPACE limits a new identity as --keyspace does. It leaves a rotation and other kinds alone.

  $ COLUMBA_KEYSPACE=shop columbactl keys issuer login --in names
  names/login.issuer
  ! columbactl: limiting the identity to keyspace shop, which COLUMBA_KEYSPACE names
  $ COLUMBA_KEYSPACE=other columbactl keys rotate issuer login --in names
  names/login.issuer
  $ for keyspace in shop other; do briefly columbactl keys user $keyspace --keyspace $keyspace --signer names/login.issuer --in names | cut -c-36; done
  [0] names/shop.user
  [2] columbactl: that key cannot sign
  $ COLUMBA_KEYSPACE=shop columbactl keys operator ops --in names
  names/ops.operator
  $ briefly columbactl keys service app --keyspace '' --in names
  [1] columbactl: --keyspace is empty: give it a value, or omit it
