# Help, suggestions and completion for columba-cluster, all made from one table.
# shellcheck shell=bash

# Rows are separated by blank lines. "# " starts a group. A row's first line is the command and its
# summary, "> " gives its arguments, "$ " an example; the other lines are its own help.
command_table() {
    cat <<'TABLE'
# Cluster
up create a cluster if there is none, and start it
> [N] [--rf R] [--delay MS] [--loss PERCENT] [--gateway]
Creates a cluster of N nodes (default 3), or starts the existing one. Returns
when every node sees all others. N as 3+3 creates data centres dc1 and dc2 with
three nodes each, and makes LOCAL_QUORUM the default consistency level.
.
Options:
  --rf R          replicas per data centre (default 3, at most N)
  --delay MS      round-trip time between data centres
  --loss PERCENT  packet loss between data centres
  --gateway       also run the HTTP gateway, from now on. Its port is the nodes'
                  plus 69 (7480), or COLUMBA_CLUSTER_GATEWAY_PORT
.
--delay and --loss need root and python3. They last until 'down', or until
another 'up' sets one of them.
$ columba-cluster up 3
$ columba-cluster up 3+3 --rf 2

status show the node processes and the cluster's state
Lists the node processes, then the cluster as one running node sees it.
$ columba-cluster status

env print the shell variables for using the cluster
Prints exports that put the programs on PATH and set COLUMBA_CONTACT and
COLUMBA_IDENTITY. The identity is an operator's and has all permissions.
With a gateway, they also set COLUMBA_GATEWAY (its URL) and COLUMBA_JWT_KEY.
$ eval "$(columba-cluster env)"

token print a user's login token for the gateway
> USER [DEVICE]
Prints a JWT that is valid for an hour. The default device is cli.
$ columba-cluster token romeo

logs print the nodes' logs
> [I] [-f]
Prints the end of the log of node I, or of all nodes. -f follows the logs.
$ columba-cluster logs 2

down stop all nodes and keep their data
Shuts all nodes down gracefully. 'up' starts them again with their data.
$ columba-cluster down

destroy stop all nodes and delete their data
Kills all nodes and deletes their data and keys. Backups are kept.
$ columba-cluster destroy

# Nodes
start start a stopped node
> I
Starts node I and waits until the running nodes see each other.
$ columba-cluster start 2

stop shut a node down gracefully
> I
Sends SIGTERM to node I and waits until it exits.
$ columba-cluster stop 2

add add nodes to the running cluster
> [--dc D] [--rack R] [--count N]
Starts new nodes, which join the ring and stream their share of the data. A node
in a new data centre gets no data until you run 'columbactl alter replication'.
.
Options:
  --dc D     data centre of the new nodes (default dc1)
  --rack R   rack of the new nodes
  --count N  number of nodes to add (default 1)
$ columba-cluster add --count 2

remove remove a node from the cluster
> I
A running node is decommissioned: it streams its data to the others and exits.
A stopped node is treated as permanently lost, and the others re-create its
replicas.
$ columba-cluster remove 4

replace replace a dead node with a new one
> I [--accept-data-loss]
Starts a new node that takes over the tokens of node I, which must be stopped.
--accept-data-loss proceeds even if some data has no other replica.
$ columba-cluster replace 3

rebuild wipe a stopped node and rebuild it from other replicas
> I
Deletes the data of node I, which must be stopped, and starts it with --rebuild.
$ columba-cluster rebuild 2

# Fault injection
kill kill a node with SIGKILL
> I
Ends node I immediately, as a crash would.
$ columba-cluster kill 2

pause freeze a node with SIGSTOP
> I
Freezes node I until 'resume'. Its connections stay open.
$ columba-cluster pause 2

resume let a paused node continue
> I
Sends SIGCONT to node I and waits until the running nodes see each other.
$ columba-cluster resume 2

partition cut the network between two sets of nodes
> 'A|B'
Drops all packets between the nodes in list A and those in list B, until 'heal'.
Needs root. Clients that were already connected are on the side of node 1.
$ columba-cluster partition '1|2,3'

clock skew a node's wall clock
> I OFFSET
Shifts the wall clock of node I by OFFSET, such as -10m or +30 (seconds), until
'heal'. Needs faketime. The first use restarts the node.
$ columba-cluster clock 2 -10m

disk-full make a node treat its disk as full
> I
Restarts node I with a disk reserve above the free space, until 'heal'.
$ columba-cluster disk-full 2

heal undo partitions, clock skew and full disks
Undoes 'partition', 'clock' and 'disk-full' on all nodes.
$ columba-cluster heal

# Other
completion print a completion script for bash or zsh
> bash|zsh
Prints a script that completes commands and options.
$ columba-cluster completion bash >columba-cluster.bash
TABLE
}

command_names() { command_table | awk -v RS= '{ sub(/^# [^\n]*\n/, ""); print $1 }'; }

# command_row NAME: its lines after the first; fails if there is no such command.
command_row() {
    command_table | name=$1 awk -v RS= '
        { sub(/^# [^\n]*\n/, "") }
        $1 == ENVIRON["name"] { sub(/^[^\n]*\n/, ""); print; found = 1 }
        END { exit !found }'
}

help_program() {
    echo "usage: columba-cluster COMMAND [ARGUMENT...]"
    echo "       columba-cluster --version"
    command_table | awk -v RS= -F '\n' '{
        row = $1
        if (row ~ /^# /) { printf "\n%s:\n", substr(row, 3); row = $2 }
        space = index(row, " ")
        printf "  %-17s%s\n", substr(row, 1, space - 1), substr(row, space + 1)
    }'
    cat <<'HELP'

Environment:
  COLUMBA_CLUSTER_DIR    folder of the cluster; each folder is its own cluster
  COLUMBA_CLUSTER_PORT   port of all nodes (default 7411); one per cluster.
                         With another port, consoles use free ports, not 7410
  COLUMBA_CLUSTER_EXTRA  file appended to the configuration of each new node
  COLUMBA_CLUSTER_WAIT   seconds to wait for a change of the ring (default 600)
  COLUMBA_BUILD_DIR      build folder, if the programs are not next to this
                         script (default: build/ in the source tree)

'columba-cluster COMMAND --help' shows a command's options and examples.
Exit codes: 0 success, 1 usage error, 2 failure.
HELP
}

help_command() {
    local row arguments
    row=$(command_row "$1")
    arguments=$(sed -n 's/^> / /p' <<<"$row")
    printf 'usage: columba-cluster %s%s\n\n' "$1" "$arguments"
    sed '/^[>$] /d; s/^\.$//' <<<"$row"
    printf '\nExamples:\n'
    sed -n 's/^\$ /  /p' <<<"$row"
}

# The text of the manual page.
help_all() {
    local name
    help_program
    for name in $(command_names); do
        echo
        help_command "$name"
    done
}

# nearest_command WORD: the rule of cli/suggestion.c. Prints nothing if none is near.
nearest_command() {
    command_names | typed=$1 LC_ALL=C awk '
        function least(a, b) { return a < b ? a : b }
        function distance(a, b,    i, j, cost) {
            for (i = 0; i <= length(a); i++) for (j = 0; j <= length(b); j++) {
                if (i == 0 || j == 0) { cost[i, j] = i + j; continue }
                cost[i, j] = least(least(cost[i - 1, j], cost[i, j - 1]) + 1,
                    cost[i - 1, j - 1] + (substr(a, i, 1) != substr(b, j, 1)))
                if (i > 1 && j > 1 && substr(a, i - 1, 2) == substr(b, j, 1) substr(b, j - 1, 1))
                    cost[i, j] = least(cost[i, j], cost[i - 2, j - 2] + 1)
            }
            return cost[length(a), length(b)]
        }
        BEGIN { typed = substr(ENVIRON["typed"], 1, 32); best = 3 }
        {
            edits = distance(typed, $0)
            if (edits > least(2, int((length(typed) + 1) / 3)))
                edits = length(typed) >= 3 && index($0, typed) == 1 ? 2 : 3
            if (edits < best) { best = edits; name = $0 }
        }
        END { printf "%s", name }'
}

# The single-quoted text is the script that is printed, not expanded here.
# shellcheck disable=SC2016
command_completion() {
    local name options
    case ${1:-} in
    bash) echo '_columba-cluster() {
    local command=${COMP_WORDS[1]} position=$COMP_CWORD offer' ;;
    zsh) echo '#compdef columba-cluster
_columba-cluster() {
    local command=${words[2]} position=$((CURRENT - 1)) offer' ;;
    *) wrong_usage "completion: unknown shell '${1:-}': use bash or zsh" ;;
    esac
    echo '    case $position:$command in'
    echo "    1:*) offer='$(command_names | xargs)' ;;"
    echo "    2:completion) offer='bash zsh' ;;"
    for name in $(command_names); do
        options=$(command_row "$name" | sed -n 's/^> //p' | grep -oE -- '--?[a-z][a-z-]*' | xargs) ||
            continue
        echo "    *:$name) offer='$options' ;;"
    done
    echo '    esac'
    case $1 in
    bash) echo '    mapfile -t COMPREPLY < <(compgen -W "$offer" -- "$2")
}
complete -F _columba-cluster columba-cluster' ;;
    zsh) echo '    compadd -- ${=offer}
}
if [[ ${funcstack[1]} == _columba-cluster ]]; then
    _columba-cluster
else
    compdef _columba-cluster columba-cluster
fi' ;;
    esac
}
