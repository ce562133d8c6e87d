Keys are revoked and replaced.

  $ . "$TRANSCRIPTS/ctl.sh"; trusted; cd keys; key=$(printf '%064d' 7)
  $ quietly columbactl keys issuer web; quietly columbactl keys user ada --signer web.issuer
  $ quietly columbactl keys user zoe --key $key --days 2

`keys revoke` adds a line to the list for the nodes: all of a name until now, or one device.

  $ columbactl keys revoke user zoe --key $key
  ./cluster.revoked
  $ columbactl keys revoke service 'ada' --format json
  {"file":"./cluster.revoked"}
  ! {"program":"columbactl","message":"./ada.service does not exist: check the name. It was revoked anyway"}
  $ steady <cluster.revoked
  user zoe <now_ms>:<key1>
  service ada <now_ms>

A list in a folder without keys would reach no node.

  $ mkdir ../elsewhere; (cd ../elsewhere; briefly columbactl keys revoke user zoe; ls)
  [1] columbactl: this folder has no cluster.key or cluster.revoked: name the folder of the keys with --in

Nodes take 10000 lines. What is not in the list is not said to be revoked.

  $ yes '#' | head -9999 >cluster.revoked; briefly columbactl keys revoke user ada
  [0] ./cluster.revoked
  $ briefly columbactl keys revoke user ada; truncate -s -1 cluster.revoked
  [2] columbactl: ./cluster.revoked has 10000 lines, the most that nodes accept: delete entries whose certificates have expired, or revoke an issuer instead of its users
  $ briefly columbactl keys revoke user ada | cut -c-60; grep -c '' cluster.revoked; rm cluster.revoked
  [2] columbactl: ./cluster.revoked has 10000 lines, the most 
  10000
  $ traced columbactl keys revoke user ada; failing fsync 1 columbactl keys revoke user ada; rm cluster.revoked
  sync cluster.revoked
  sync keys
  [2] columbactl: ./cluster.revoked: Input/output error
  $ traced columbactl keys revoke user ada >/dev/null; grep -oE '^(write|fsync)' ../calls | head -2; rm cluster.revoked
  write
  fsync
  $ failing write 1 columbactl keys revoke user ada
  [2] columbactl: ./cluster.revoked: Input/output error
  $ briefly columbactl keys revoke user ada --in nowhere
  [2] columbactl: nowhere/cluster.revoked: No such file or directory
  $ briefly columbactl keys revoke user ada --key 07; briefly columbactl keys revoke issuer web --key $key
  [1] columbactl: --key must be the 64 hexadecimal digits that 'columba enrol FILE' prints
  [1] columbactl: --key does not apply: the issuer's key is always generated here

`keys rotate` gives the cluster a new key, and all in the folder new certificates for their own
keys. What is not of this cluster is left as it is, and then the command ends with 2.

  $ mkdir ../other; briefly columbactl keys rotate --in ../other; quietly columbactl keys init --in ../other
  [2] columbactl: ../other/cluster.key: No such file or directory (create the cluster key with 'keys init')
  $ quietly columbactl keys node far --in ../other; cp ../other/far.node .; echo nonsense >bad.user
  $ up; cp -r . ../before; rm node1.node
  $ briefly columbactl keys rotate | ahead
  [2] ./ada.user
  ./local.operator
  ./web.issuer
  ./zoe.user
  ./cluster.identity
  columbactl: unchanged: ./bad.user: line 1: unknown line; an identity has: cluster, signer, before, certificate, issuer, authority, key, gossip, gossiped, signing
  columbactl: unchanged: ./far.node: not signed by the cluster key
  columbactl: Give the nodes their new files, then everyone else. Identities signed by the previous key are valid until <in 720 h>
  columbactl: the key was rotated, but 2 files are unchanged: re-create each with 'keys rotate KIND NAME'
  $ rm bad.user far.node; stat -c '%a %n' *.user cluster.[ik]*; grep -Fxf ../before/local.operator local.operator | cut -d' ' -f1 | xargs
  600 ada.user
  644 zoe.user
  644 cluster.identity
  600 cluster.key
  # cluster key
  $ cp ../before/zoe.user old.user; command columbactl keys list | ahead
  Kind     Name  ID                                   Valid until          Signed by
  user     ada   fc96a9d7-0000-1251-e63e-c4735625b2f6 no expiry            an issuer
  operator local 0f5200eb-0000-12d3-6b0e-440de4c188fc no expiry            the cluster's key
  user     old   1e14d38b-0000-e0aa-9a99-448ec425ffaa <in 48 h> the key before
  issuer   web   b0c94da0-0000-7748-6ad2-3bb4fdf24f23 no expiry            the cluster's key
  user     zoe   1e14d38b-0000-e0aa-9a99-448ec425ffaa <in 48 h> the cluster's key
  $ command columbactl keys list --format json | gojq -c '[.identities[].signed_by]'
  ["issuer","cluster","before","cluster","cluster"]

A node that has its old file lets in who has a new one.

  $ columbactl version --identity local.operator | head -1 | cut -d' ' -f1
  ReleaseVersion:

While the key before counts there is no next one, unless it was stolen: then none of them counts.

  $ briefly columbactl keys rotate --overlap 1 | ahead
  [2] columbactl: the key was rotated recently and the previous key is valid until <in 720 h>: rotate again after that. If a key was stolen, use --overlap 0, which invalidates both
  $ briefly columbactl keys rotate --overlap 36501
  [1] columbactl: --overlap must be a number from 0 to 36500, not '36501'
  $ rm old.user; columbactl keys rotate --overlap 0 --format json
  {"files":["./ada.user","./local.operator","./web.issuer","./zoe.user","./cluster.identity"],"both_until_ms":null}
  ! {"program":"columbactl","message":"The old identity files are no longer valid: give all nodes their new files now, at the same time, then everyone else"}
  $ cp ../before/zoe.user old.user; command columbactl keys list | ahead | grep -e old -e zoe; rm *.user
  user     old   a9c08aaf-0000-26ee-b0dd-b13570607748                      the certificate was not signed for this cluster, or was altered
  user     zoe   1e14d38b-0000-e0aa-9a99-448ec425ffaa <in 48 h> the cluster's key
  $ traced columbactl keys rotate --overlap 50 --in ../keys --format json
  32 random bytes
  sync local.operator.new
  rename to ../keys/local.operator
  sync keys
  sync web.issuer.new
  rename to ../keys/web.issuer
  sync keys
  sync cluster.identity.new
  rename to ../keys/cluster.identity
  sync keys
  sync cluster.key.new
  rename to ../keys/cluster.key
  sync keys
  $ gojq -c '.both_until_ms |= ((. / 1000 - now) / 3600 | round)' ../out
  {"both_until_ms":1200,"files":["../keys/local.operator","../keys/web.issuer","../keys/cluster.identity"]}

`keys data` makes the key of the nodes' files. `keys rotate data` adds one, and keeps all before it.

  $ briefly columbactl keys rotate data
  [2] columbactl: ./data.keys: No such file or directory: create the first key with 'keys data'
  $ traced columbactl keys data; cat ../out; briefly columbactl keys data
  32 random bytes
  sync data.keys
  sync keys
  ./data.keys
  [2] columbactl: ./data.keys: File exists: the file may be in use; move it away first, or replace it with 'keys rotate'
  $ quietly columbactl keys rotate data --format json; id=$(gojq -r .key ../out)
  $ sed "s/$id/<new>/" ../out data.keys | sed -E 's/Key [0-9a-f]{16},/Key <old>,/' | steady; stat -c %a data.keys
  {"file":"./data.keys","key":"<new>"}
  # Data keys of Columba nodes (data_key_file). The last key encrypts new files; the others only
  # decrypt. Data and backups are unreadable without these keys: keep a copy somewhere else.
  
  # Key <old>, created <now>
  <key2>
  
  # Key <new>, created <now>
  <key3>
  600

A file that no node would take, or that cannot be read, is left as it is.

  $ echo 0123 >>data.keys; cp data.keys ../before; briefly columbactl keys rotate data --format json; cmp data.keys ../before/data.keys
  [2] {"error":{"code":"FAILED","text":"./data.keys: line 9 is not a key: expected 64 hexadecimal digits"}}
  {"program":"columbactl","message":"./data.keys: line 9 is not a key: expected 64 hexadecimal digits"}
  $ yes '#' | head -40000 >data.keys; briefly columbactl keys rotate data; wc -l <data.keys
  [2] columbactl: ./data.keys: it is too long for a list of keys
  40000
  $ rm data.keys; mkdir data.keys; briefly columbactl keys rotate data
  [2] columbactl: ./data.keys: Is a directory
