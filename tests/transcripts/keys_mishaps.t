Keys and identities where something is amiss.

  $ . "$TRANSCRIPTS/ctl.sh"; trusted; cd keys; key=$(printf '%064d' 7)

A line that somebody has written into the list of the revoked by hand stays a line of its own.

  $ echo -n 'user eve 5' >cluster.revoked; quietly columbactl keys revoke operator local; steady <cluster.revoked
  user eve 5
  operator local <now_ms>
