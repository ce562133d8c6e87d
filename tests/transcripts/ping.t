`columba ping` tells whether a node answers, and how soon.

  $ . "$TRANSCRIPTS/world.sh"; up

  $ columba ping
  any node: 1 of 1 answered; min <time> ms, mean <time> ms, max <time> ms
  $ columba ping $net.1 --count 3
  127.xxx.xxx.1: 3 of 3 answered; min <time> ms, mean <time> ms, max <time> ms
  $ columba ping --format json --count 2
  {"node":null,"count":2,"lost":0,"min_ms":<time>,"mean_ms":<time>,"max_ms":<time>}

A node that is not there fails it, for people and for programs.

  $ columba ping $net.2
  127.xxx.xxx.2: 0 of 1 answered
  ! columba: ping 127.xxx.xxx.2: NOT_FOUND: the cluster has no node 127.xxx.xxx.2; give its node_name, or its address from columbactl status
  [2]
  $ columba ping $net.2 --format json
  {"node":"127.xxx.xxx.2","count":1,"lost":1,"min_ms":null,"mean_ms":null,"max_ms":null,"error":{"code":"NOT_FOUND","text":"the cluster has no node 127.xxx.xxx.2; give its node_name, or its address from columbactl status","doing":"ping 127.xxx.xxx.2","retryable":false,"outcome_unknown":false,"needed":0,"received":0,"retry_after_ms":0}}
  ! {"program":"columba","message":"ping 127.xxx.xxx.2: NOT_FOUND: the cluster has no node 127.xxx.xxx.2; give its node_name, or its address from columbactl status"}
  [2]
  $ columba ping $net.2 -n 2 | head -n 1; grep -c NOT_FOUND err
  127.xxx.xxx.2: 0 of 2 answered
  2
  $ columba ping --count 0
  ! columba: --count must be a number from 1 to 1000000, not '0'
  ! usage: columba ping [NODE] [--count N]
  !        columba --help lists commands and options
  [1]
