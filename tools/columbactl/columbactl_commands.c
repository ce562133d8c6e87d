/* The commands of `columbactl`, with their help. */
#include "tools/columbactl/columbactl_commands.h"

#include "tools/columbactl/columbactl_each.h"
#include "tools/columbactl/columbactl_keys.h"
#include "tools/columbactl/init/init.h"
#include "tools/columbactl/columbactl_keyspace.h"
#include "tools/columbactl/columbactl_upgrade.h"
#include "tools/columbactl/operations.h"

const struct tool_command ctl_command_table[] = {
    {
        .heading = "Cluster state",
        .name = "status",
        .run = ctl_run,
        .summary = "show each node's state, load and ownership",
        .usage = "[--watch] [--node NODE]",
        .text = "Lists the nodes as one node sees them: up or down, state, data size and share of "
                "the ring.",
        .examples = "columbactl status",
    },
    {
        .name = "doctor",
        .run = doctor_command,
        .summary = "say what is wrong with the cluster, and what to do",
        .usage = "[--timeout MS]",
        .text = "Asks every node, and checks quorums, links, disks, clocks, certificates, hints, "
                "repair, backups and upgrades. The exit code is 2 if there is a critical finding "
                "or a warning.",
        .examples = "columbactl doctor",
    },
    {
        .name = "ok-to-stop",
        .run = ok_to_stop_command,
        .summary = "check that nodes can stop without losing a quorum",
        .usage = "NODE...",
        .text = "Exits with 0 if, without the named nodes, every range of every keyspace can meet "
                "QUORUM and the keyspace's default levels. Otherwise it says why not, and exits "
                "with 2.",
        .examples = "columbactl ok-to-stop node2",
    },
    {
        .name = "describecluster",
        .run = ctl_run,
        .summary = "show the cluster's name, versions and keyspaces",
        .usage = "[--node NODE]",
        .text = "Shows the cluster's name, topology version, data centres and keyspaces.",
        .examples = "columbactl describecluster",
    },
    {
        .name = "ring",
        .run = ctl_run,
        .summary = "list all tokens in ring order",
        .usage = "[--watch] [--node NODE]",
        .text = "Lists every token of the ring with the node that owns it.",
        .examples = "columbactl ring",
    },
    {
        .name = "describering",
        .run = ctl_run,
        .summary = "list the token ranges and their replicas",
        .usage = "[--node NODE]",
        .text = "Lists each token range, from its start (exclusive) to its end (inclusive), with "
                "its replicas.",
        .examples = "columbactl describering",
    },
    {
        .name = "getendpoints",
        .run = ctl_run,
        .summary = "show the replicas of a conversation, user or partition",
        .usage = "conversation|user NAME [--node NODE]\n"
                 "partition TABLE KEY [--node NODE]\n"
                 "partition-hex TABLE HEX [--node NODE]",
        .text = "Shows which nodes store a conversation, a user's data, or a partition of rows. "
                "A KEY of 0x and hexadecimal digits is a binary key, as 'columba table "
                "partitions' prints it. 'partition-hex' takes any key in hexadecimal.",
        .examples = "columbactl getendpoints conversation garden",
    },
    {
        .name = "gossipinfo",
        .run = ctl_run,
        .summary = "show the gossip state of each node",
        .usage = "[--node NODE]",
        .text = "Shows what one node has learned about every node through gossip.",
        .examples = "columbactl gossipinfo",
    },
    {
        .heading = "Monitoring a node",
        .name = "info",
        .run = ctl_run,
        .summary = "show a node's memory, CPU, latencies and counters",
        .usage = "[--node NODE]",
        .text = "Shows a node's resource use, storage statistics, request latencies and counters.",
        .examples = "columbactl info --node node1",
    },
    {
        .name = "metrics",
        .run = ctl_run,
        .summary = "print a node's metrics for Prometheus",
        .usage = "[--node NODE]",
        .text = "Prints the figures of 'columbactl info' in the Prometheus text format.",
        .examples = "columbactl metrics --node node1",
    },
    {
        .name = "top",
        .run = ctl_run,
        .summary = "show the busiest conversations, users, tables and partitions",
        .usage = "[--watch] [--node NODE]",
        .text = "Lists the conversations and users with the most requests in the last seconds, "
                "over all nodes that the contacted node can reach.",
        .examples = "columbactl top",
    },
    {
        .name = "console",
        .run = ctl_run,
        .summary = "print the link to a node's web console",
        .usage = "[--node NODE]",
        .text = "Prints the address of a node's web console, with the token that reveals the names "
                "of conversations and users. The token is valid until the node restarts.",
        .examples = "columbactl console --node node1",
    },
    {
        .name = "netstats",
        .run = ctl_run,
        .summary = "show streaming and hint traffic",
        .usage = "[--watch] [--node NODE]",
        .text = "Shows the ranges being streamed to a node, the hints that it holds for others, "
                "and its pending repair work.",
        .examples = "columbactl netstats --node node1",
    },
    {
        .name = "tasks",
        .run = ctl_run,
        .summary = "list, wait for or abort long-running tasks",
        .usage = "list [--node NODE]\n"
                 "show|wait|abort ID [--node NODE]",
        .text = "Shows the progress of long-running tasks such as repair, rebuild and compaction, "
                "waits for one, or aborts it. A wait ends at --timeout, if that is given; the task "
                "continues.",
        .examples = "columbactl tasks list --node node1",
    },
    {
        .name = "version",
        .run = ctl_run,
        .summary = "show a node's version",
        .usage = "[--node NODE]",
        .text = "Shows a node's release and the protocol versions that it speaks.",
        .examples = "columbactl version --node node1",
    },
    {
        .heading = "Topology and keyspaces",
        .name = "topology",
        .run = ctl_run,
        .summary = "show, wait for or abort a ring change",
        .usage = "show|history|wait [--watch] [--node NODE]\n"
                 "abort [NAME...] [--dry-run] [--node NODE]",
        .text = "'show' lists the ring's nodes and the progress of the current change. 'history' "
                "lists past changes. 'wait' returns when the ring is stable. 'abort' undoes the "
                "current change, or only the part of the named nodes.",
        .examples = "columbactl topology show",
    },
    {
        .name = "decommission",
        .run = ctl_run,
        .summary = "remove live nodes, streaming their data away first",
        .usage = "[NAME...] [--dry-run] [--node NODE]",
        .text = "Makes the contacted node, or the named nodes, leave the cluster. Their data is "
                "streamed to the new replicas, then they delete their stores and shut down.",
        .examples = "columbactl decommission node4 --dry-run",
    },
    {
        .name = "removenode",
        .run = ctl_run,
        .summary = "remove nodes that are permanently down",
        .usage = "NAME... [--accept-data-loss] [--dry-run] [--node NODE]",
        .text = "Removes dead nodes from the ring; the remaining replicas restore the replication "
                "factor. Name all dead nodes in one command.",
        .examples = "columbactl removenode node4 --dry-run",
    },
    {
        .name = "move",
        .run = ctl_run,
        .summary = "change a node's share of the data",
        .usage = "NAME TOKENS [--dry-run] [--node NODE]",
        .text = "Sets the number of tokens that a node owns. A node with 32 tokens stores twice as "
                "much as one with 16.",
        .examples = "columbactl move node1 32 --dry-run",
    },
    {
        .name = "alter",
        .run = ctl_run,
        .summary = "change the replication factor or default consistency",
        .usage = "replication DC=N[,...] [--dry-run] [--node NODE]\n"
                 "consistency read|write=LEVEL[,...] [--dry-run] [--node NODE]",
        .text = "'replication' sets the number of replicas in each named data centre; other data "
                "centres keep theirs. 'consistency' sets the level for reads or writes that "
                "specify none.",
        .examples = "columbactl alter replication dc1=2 --dry-run\n"
                    "columbactl alter consistency read=LOCAL_QUORUM,write=LOCAL_QUORUM",
    },
    {
        .name = "keyspace",
        .run = keyspace_run,
        .summary = "list, create, alter or drop keyspaces",
        .usage = "list\n"
                 "describe NAME\n"
                 "create|alter NAME [--retention TIME] [--replication DC=N[,...]] [--consistency "
                 "LEVEL] [--dry-run]\n"
                 "drop NAME --yes-drop NAME [--dry-run]",
        .text = "A keyspace has its own users, conversations and rows, and its own retention, "
                "replication and default consistency level. Clients select one with --keyspace.",
        .examples = "columbactl keyspace create staging --retention 30d\n"
                    "columbactl keyspace list",
    },
    {
        .heading = "Repair and maintenance",
        .name = "repair",
        .run = ctl_run,
        .summary = "run anti-entropy repair now, or show its status",
        .usage =
            "[--range AFTER:UP_TO | --keyspace NAME] [--table NAMES] [--detach] [--node NODE]\n"
            "status [--node NODE]",
        .text = "Compares a node's rows with the other replicas, repairs the differences, and "
                "waits until that is finished. With several contacts and no --node, it repairs "
                "every node. 'status' shows the time up to which each range is repaired.",
        .examples = "columbactl repair --node node1\n"
                    "columbactl repair status --node node1",
    },
    {
        .name = "hints",
        .run = ctl_run,
        .summary = "list, pause, resume or drop hinted handoff",
        .usage = "list|pause|resume|truncate [--node NODE]",
        .text = "Manages the hints that a node stores for replicas that missed writes. 'pause' and "
                "'resume' control their delivery. 'truncate' drops them, which leaves those writes "
                "to repair.",
        .examples = "columbactl hints list --node node1",
    },
    {
        .name = "verify",
        .run = each_verify,
        .summary = "check stored data for corruption",
        .usage = "[--node NODE]",
        .text = "Reads all data on every node, or on one, verifies the checksums, and reports "
                "corrupt ranges.",
        .examples = "columbactl verify",
    },
    {
        .name = "flush",
        .run = ctl_run,
        .summary = "write a node's memtables to disk",
        .usage = "[--node NODE]",
        .text = "Writes a node's memtables to SST files.",
        .examples = "columbactl flush --node node1",
    },
    {
        .name = "compact",
        .run = ctl_run,
        .summary = "compact all of a node's data files",
        .usage = "[--node NODE]",
        .text = "Merges all of a node's SST files. With encryption at rest, the new files use the "
                "newest data key.",
        .examples = "columbactl compact --node node1",
    },
    {
        .name = "erase",
        .run = erase_command,
        .summary = "erase a user or a conversation permanently",
        .usage = "user NAME [--messages] [--background] [--allow-unknown] --yes\n"
                 "conversation NAME [--background] [--allow-unknown] --yes\n"
                 "status user NAME [--messages]\n"
                 "status conversation NAME\n"
                 "sweep",
        .text = "Erases a user's memberships, inbox, devices, contact rules and reactions, or a "
                "conversation with its messages, and prints counts. Each node in turn scans the "
                "keyspace and compacts its files. Restoring an older backup repeats the erasure.\n"
                "Exit code 2 means that the erasure is incomplete, for example because a node is "
                "down. Repeat the command until it succeeds.\n"
                "With --background, the command hides the data and returns. After erasure_delay, "
                "one sweep completes all such erasures. 'status' prints none, pending or complete "
                "for one of them. 'sweep' starts the sweep now, and waits for it.",
        .examples = "columbactl erase user mallory --messages --yes",
    },
    {
        .name = "directories",
        .run = ctl_run,
        .summary = "show the data directory recorded for each peer",
        .usage = "[--node NODE]",
        .text = "Shows which data directory a node has recorded for each other node. Nodes use "
                "this record to detect a peer that restarts with lost or old data.",
        .examples = "columbactl directories --node node1",
    },
    {
        .name = "forgetdirectory",
        .run = ctl_run,
        .summary = "accept a peer's next data directory, even if stale",
        .usage = "NAME [--node NODE]",
        .text =
            "Makes a node forget the data directory that it recorded for node NAME. It then "
            "accepts the next directory that NAME starts with, even if data is missing from it.",
        .examples = "columbactl forgetdirectory node2 --node node1",
    },
    {
        .name = "reload",
        .run = each_reload,
        .summary = "apply changes to the nodes' configuration files",
        .usage = "[--node NODE]",
        .text = "Makes every node, or one, read its configuration file again, as SIGHUP does. It "
                "applies the log level, limits, rates and timeouts, and names the changed keys "
                "that need a restart. A file with an error changes nothing.",
        .examples = "columbactl reload",
    },
    {
        .name = "drain",
        .run = ctl_run,
        .summary = "prepare a node for shutdown",
        .usage = "[--node NODE]",
        .text = "Makes a node reject new requests, finish those in flight, and flush. The node can "
                "then be stopped.",
        .examples = "columbactl drain --node node3",
    },
    {
        .name = "upgrade",
        .run = upgrade_command,
        .summary = "show or finalize a rolling upgrade",
        .usage = "status | finalize",
        .text = "status shows each node's release and formats, and what remains to be done. "
                "finalize switches the cluster to the new format once all nodes run the new "
                "release. After that no node can go back to the old release.",
        .examples = "columbactl upgrade status\ncolumbactl upgrade finalize",
    },
    {
        .heading = "Backups",
        .name = "snapshot",
        .run = each_snapshot,
        .summary = "create, list or delete local snapshots",
        .usage = "create [NAME] [--node NODE]\n"
                 "list [--node NODE]\n"
                 "delete NAME [--node NODE]",
        .text = "Manages snapshots, which each node keeps on its own disk. Applies to every node "
                "unless you pass --node.",
        .examples = "columbactl snapshot create before-upgrade",
    },
    {
        .name = "backup",
        .run = each_backup,
        .summary = "back up the nodes' data; list or verify backups",
        .usage = "[--to DIR] [--label LABEL] [--keep N] [OPTION...]\n"
                 "--snapshot NAME [--node NODE]\n"
                 "list|verify [DIR] [--node NODE]",
        .text = "Makes each node copy its data to DIR, which is a path on the node. 'verify' "
                "checks all backups in DIR; 'list' shows them without reading their data.",
        .examples = "columbactl backup --keep-days 7\n"
                    "columbactl backup verify",
    },
    {
        .heading = "Keys and shell set-up",
        .name = "init",
        .run = init_run,
        .summary = "write keys, configuration and units for a new cluster",
        .usage = "[OPTION...] HOST...",
        .text = "Creates a folder with the cluster's keys and, for each HOST, the files for its "
                "/etc/columba, with hourly backups and revocation enabled. A HOST is a host name "
                "or an IP address; none is contacted. Prints the commands that start the cluster.\n"
                "Options add gateways, the push relay, the web chat and a proxy with TLS, with all "
                "their secrets. Their hosts need not run a node.",
        .examples = "columbactl init db1.example db2.example db3.example\n"
                    "columbactl init --out large --cores 16 --memory 64GiB db1 db2 db3\n"
                    "columbactl init --out chat --web-host db1 --relay-host db1 db1 db2 db3",
    },
    {
        .name = "keys",
        .run = keys_run,
        .summary = "create, list, rotate or revoke keys and identities",
        .usage = "init|list [--in DIR]\n"
                 "node|operator|service|user|issuer|monitor|backup NAME [OPTION...]\n"
                 "revoke|rotate node|operator|service|user|issuer|monitor|backup NAME [OPTION...]\n"
                 "rotate [--overlap N] [--in DIR]\n"
                 "data [--in DIR]\n"
                 "rotate data [--in DIR]",
        .text = "Works on key files in a local folder; no node is contacted. 'init' creates the "
                "cluster key. A kind and a name create an identity signed by it. A 'monitor' "
                "can only look, and 'backup' can also make backups. A service, user or issuer is "
                "valid in the default keyspace, or in the one that --keyspace names. 'revoke' adds "
                "an identity to the revocation list. 'rotate' "
                "replaces an identity's key or, without a name, the cluster key.\n"
                "'data' creates a key for encryption at rest (data_key_file); 'rotate data' adds a "
                "new one.",
        .examples = "columbactl keys init --in .\n"
                    "columbactl keys user ann --days 365 --in .",
    },
    {
        .name = "datakeys",
        .run = ctl_run,
        .summary = "show which data keys are still in use",
        .usage = "[--node NODE]",
        .text = "Shows which keys encrypt the nodes' files, snapshots and backups, and which keys "
                "are no longer needed.",
        .examples = "columbactl datakeys",
    },
    TOOL_COMPLETION_ROW("columbactl"),
    {.name = NULL},
};
