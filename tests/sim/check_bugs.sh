#!/bin/sh
# Checks the checker: builds columba-sim once for each historical bug and demands that the simulator
# find it within so many seeds. Where it takes one order of a few messages to hurt, the test that tries
# all orders has to find it, or the scene that plays this one; where it takes what the simulator has not
# (days, one certain token, RocksDB), a unit test.
#
#     check_bugs.sh SOURCE_DIR BUILD_DIR [BUG …]
set -eu

# As xargs calls it, for one that was built: run PROGRAMS BUG FINDER….
if [ "$1" = run ]; then
    program=$2/$3
    code=0
    found=2
    case $4 in
    race)
        found=1
        "$program" 1 6000 >"$program.out" 2>&1 || code=$?
        ;;
    unit | rocksdb)
        "$program" >"$program.out" 2>&1 || code=$?
        if grep -q -F '[  FAILED  ]' "$program.out"; then
            echo "$3: found, $(sed -n 's/^\[  FAILED  \] //p' "$program.out" | head -n 1)"
            exit 0
        fi
        ;;
    scene) "$program" "$5" >"$program.out" 2>&1 || code=$? ;;
    with) "$program" --seed 1 --seeds 1500 --with "$5" --stop >"$program.out" 2>&1 || code=$? ;;
    *) "$program" --seed 1 --seeds "$4" --nodes "$5" --stop >"$program.out" 2>&1 || code=$? ;;
    esac
    if [ "$code" -eq "$found" ]; then
        echo "$3: found, $(grep -m 1 -E 'seed|expected' "$program.out")"
    elif [ "$code" -eq 134 ] || [ "$code" -eq 139 ]; then # not what another process has killed
        echo "$3: found, it crashes"
    else
        echo "$3: NOT found by $4 $5 (exit code $code)"
        exit 1
    fi
    exit 0
fi

source_dir=$1
build_dir=$2
shift 2
wanted=" $* "
programs=$build_dir/programs
failed=0

# build BUG FINDER…: a bug is known to few files, so one build folder serves all.
build() {
    finder="$2 $3"
    rocksdb=OFF
    case $2 in
    race | unit) target=test_$3 ;;
    rocksdb)
        target=test_$3
        rocksdb=ON
        ;;
    scene)
        target=columba-golden
        finder="scene $source_dir/tests/golden/scenes/$3.txt"
        ;;
    *) target=columba-sim ;;
    esac
    if cmake -S "$source_dir" -B "$build_dir" -G Ninja -DCMAKE_BUILD_TYPE=RelWithDebInfo \
        -DCOLUMBA_ROCKSDB="$rocksdb" -DCOLUMBA_BUG="$1" >"$build_dir.log" 2>&1 &&
        cmake --build "$build_dir" --target "$target" >>"$build_dir.log" 2>&1; then
        cp "$build_dir/bin/$target" "$programs/$1"
        echo "$programs $1 $finder" >>"$programs/list"
    else
        echo "$1: does not build, see $build_dir.log" >&2
        failed=1
    fi
}

mkdir -p "$programs"
: >"$programs/list"
# The bug, the seeds within which it must be found and the nodes of the cluster (0: the seed decides), or
# the extra (with), race, unit test (unit, rocksdb) or scene (tests/golden) that finds it, and what it is.
while read -r name finder which _; do
    if [ "$wanted" = "  " ] || [ "${wanted#* "$name" }" != "$wanted" ]; then
        build "$name" "$finder" "$which"
    fi
done <<'BUGS'
ack_before_commit 50 0 a replica acknowledges before its commit is durable
repair_after_answer 200 0 a read answers before what it found is written back
no_takeover 10 0 nobody takes over the fan-out of a coordinator that died
takeover_before_commit scene takeover_slow_disk … or somebody does before the message can be read
outbox_forgotten 10 0 a replica does not go through its outbox at start
tail_forgotten 20 0 a replica does not read back at start what is not folded yet
fanout_to_one 200 0 a fan-out is done when one replica of each member has it
counter_counts_retry 10 0 a retry counts as another unread message
marker_goes_back 10 0 the last read marker to arrive wins
stale_members 30 0 a fan-out trusts the cached members whatever the replicas say
weak_send_trusts_version scene unavailable … or believes a single replica about the members
digest_without_more 200 0 equal pages agree although one replica has more behind
pages_without_horizon 100 0 a page of an inbox goes on where a replica's ended
denial_at_one 200 0 a replica that is behind denies a conversation
half_done_is_refused 30 0 a definite failure after the first of two writes
taken_without_a_look 100 0 a replica takes another body under a known id
horizon_by_clock scene id_bound … or one whose id lies behind what the clock at the start tells
failed_commit_is_refused 200 0 a failed sync counts as if nothing was written
durable_is_refused 200 1 a durable write is refused when its membership version cannot be read
peers_are_believed 20 0 a peer's page is not held against the question
any_answer_is_success 20 0 an answer of another type counts as one of success
foreign_rows_are_taken 20 0 a replica stores what belongs to others
device_clock_rules 30 0 a client goes by the device's clock after it has heard the nodes'
no_speculation 200 0 a read waits for a silent replica and never asks another
enough_is_not_enough 200 0 a read that has whole rows of a quorum waits for a silent replica
ballot_promised_twice 200 0 a register's replica gives a ballot to two coordinators
promise_is_forgotten 200 0 … or takes a state below what it has promised
change_done_twice 200 0 a change of a register is not known again when it is repeated
late_deadlines 20 0 everything times out ten times as late
act_without_outbox 100 0 members of a channel are told by its coordinator alone, who may die
channel_gets_nothing 200 0 what was sent to a group is dropped when it has become a channel
channel_without_log 200 0 a message to a channel is taken as told when it is stored
joined_ten_seconds_ago 200 0 who comes into a channel has what was sent a moment before as unread
left_by_the_clock scene channel_leave_ahead … or who has left what was sent after, by an act whose version was ahead
mentioned_follower_is_not_told 100 0 whom a channel's message mentions hears of it as the others do
channel_log_without_devices 200 0 a channel's log is trimmed as that of a user who has no devices
wiped_are_counted 200 0 a node with an empty directory is counted as the replica it was
full_disks_take_events 50 0 a replica whose disk is full takes what is fanned out to it
edit_beats_delete scene late_edit an edit that is stamped above a deletion brings its message back
deleted_is_unread 200 0 a deleted message still counts as unread
edit_stamped_by_clock 200 0 an edit is stamped by the clock, below what its coordinator saw
told_before_durable 100 0 a device is told of an event that is on no disk yet
log_read_before_durable 100 0 … or of what was just folded
confirmed_by_sending 100 0 a device is taken to have what was sent to it
cursor_by_clock 200 0 a device is told of nothing that is older than what it has
log_read_before_listening 100 0 … or of nothing that came while its log was read
lone_clock_is_believed 4000 1 a node that is alone dates its logs by a clock that was set back while it was down
queue_is_told_whatever_its_size 100 0 a device gets more events than it has asked for, which the library refuses
open_rows_are_told race devices a device is told the newest place of a log, of which it has not got all
choice_stamped_by_clock 200 0 what a user chooses is stamped by the clock, below what was chosen before
choice_is_not_told 30 0 a user's other devices do not hear what was chosen on one
repair_without_places 200 0 a repaired inbox row is not noted among the newest
later_end_is_taken scene new_device a device that was new while a log could not be read skips what is there later
placed_without_row scene new_device_busy … or gets positions before its row is written, and hears of a gap elsewhere
session_is_taken_up_as_it_was unit devices a node to which a device comes back goes on as if it had been nowhere else
brought_place_is_ignored 400 0 … or tells again what it has got of a channel there
places_compared_by_rows 400 0 … or what it has got of a row of the channel's log
passed_over_is_told unit coordinator what a channel's log has passed over is not told from the user's either
group_follows_from_the_change unit coordinator … or passes over what was first sent to the group, and repeated to the channel
lives_by_arrival 200 0 lifetimes stand in an inbox row in the order in which they came
expired_is_shown 20 0 a message is shown when its lifetime is over
hidden_is_shown 50 0 a message is shown to who has deleted it for themselves
removed_members_send 60 0 a replica takes what was judged by older members
version_read_in_commit scene version_in_commit … or remembers the version that it read while a newer one waited for the disk
stamped_by_cached_members scene removal_ahead … or takes, having missed a removal, a message that is stamped before it
acts_on_old_members race removed_member an act that was held up undoes what was done since
held_up_request_is_new race act_turns … and so does a request that lay in front of a node that stood still
removed_members_read 60 0 a reader is shown what was sent while it was no member
retention_is_forgotten 50 0 a message is shown when its conversation's retention is over
refused_retention_is_told scene retention … or stops being unread by a retention that had been switched off
last_version_is_taken 100 0 a replica takes the last version that the members can have
kept_as_another_body 100 0 a message is kept as long as another body that was sent under its id
over_for_one_is_over 200 0 a message is over because another body that was sent under its id is
takeover_tells_newcomers scene takeover_newcomer a late fan-out shows a message to who came since and may not read it
unread_is_gone scene takeover_unread a take-over that cannot read its own replica tells of a message as of one that is over
takeover_seeks_no_heir scene owners_takeover a conversation stays without an owner when the coordinator of a leaving one dies
silence_keeps_stamp scene change_again_silent a change that is judged anew stays before the act, because a replica was silent
retry_is_of_channel scene channel what is repeated in a channel is told as if it was sent there first
retry_mentions_newcomer scene channel_mention_newcomer … or mentions who came after its first attempt
done_is_known race removed_member who repeats an act that came through late is told so, and nobody else
takeover_mentions_nobody 200 0 whoever takes a fan-out over does not tell who is mentioned
signals_wait_for_news 200 0 a receipt is told with the next message only
dead_run_stays 200 0 a page jumps over a message that was written among deleted ones
expired_is_unread 50 0 a message whose lifetime is over still counts as unread
hint_gone_when_sent 200 0 what a node missed is forgotten when it is sent, not when the node has it
hints_forgotten 200 0 … or when its coordinator starts anew
hint_is_an_acknowledgement 50 0 … or counts as if the node had it
keyspaces_meet 20 0 what a client asks for is looked for in the default keyspace, whichever it named
deletions_are_collected 100 0 what says that a message is deleted goes, as if no copy could come any more
deletions_are_not_compared 200 0 replicas that are compared look at the keys of their rows alone
limit_ends_comparison 200 0 … or only at what fits the first answer
late_put_returns 100 0 what was put into a row before it was removed comes back when it comes late
removed_rows_end_a_scan 200 0 a scan ends where a page has only removed rows
retried_put_is_new 50 0 a put that is repeated wins over what was put since
block_without_version with pests who is blocked writes on through nodes that remember the members
request_wakes with pests a message request wakes devices
unread_contact_allows scene block a user whose contacts cannot be read is added unasked
no_key_is_skipped with secure a copy of a device that lacks one text, whose count was lost, uses its key again
old_copy_is_believed with secure a device that was put back from a backup goes on with the keys that it has
members_stay_settled with secure who was put out without a commit reads on
late_add_stays with secure who is added to the group after being removed from the members reads on
lost_commit_is_taken with secure a device goes on with its own commit, though another one has won
undecided_stays with secure a text that came while nobody knew which of its ciphertexts stays is never read
short_visit_has_no_gap with short-logs a device that was never there for long comes back after the retention, and hears of no gap
device_given_up_early scene clocks_leap what was kept for a device goes as soon as one clock says that it was away for too long
unlinked_comes_back with unlinking a device that was unlinked while it was away is linked again by its next session
anybody_relays with impostors a node acknowledges a write for another one, which it was not asked to hand it to
anybody_answers with impostors an answer counts though its node was not asked, or has answered before
restored_counts_at_once with healing a replica that was restored or salvaged counts before it was compared
streams_by_one_word race streaming a replica that is rebuilt takes one of two bodies from whoever sends the rows
disputes_are_left race streaming what one giver has and another has not is not streamed, and counts as compared
quorum_of_the_cluster with own-replicas a keyspace with replicas of its own has the quorums of the cluster
torn_commit_is_applied with healing what has arrived of a commit when the power goes counts
damaged_rows_are_none 50 0 rows that fail their checksum are taken as rows that are not there
old_removal_wins 200 0 a removal that comes late takes what was put since
collected_before_repair unit garbage what says that something is gone goes before all replicas have it
outlived_hint_is_sent unit garbage … or before the last hint that would bring it back
partial_merge_drops_deletion rocksdb engine … or in a merge of some versions, while an older table has the text
torn_hint_holds_up unit hints a torn hint is tried again for ever, and none behind it is sent
slow_observer_accuses unit gossip a node that was held up itself blames the others for their silence
who_left_is_heard unit gossip_trust a host that is no part of the ring any more goes round in gossip
wrap_is_one_short unit placement the range that wraps lacks token 0
vote_before_commit race registers a register's replica votes before its disk has it, and forgets that in a crash
wiped_one_votes unit acceptors … or though it has lost its disk
decided_is_overlooked race row_changes a row is judged without the change that was decided and not written yet
decided_reaches_one race row_changes a change of a row is done when one replica has it
decided_by_own_clock race row_changes a change of a row is stamped below the one before, by a clock that is behind
ahead_is_passed_over scene channel_come_ahead a device passes over a channel's log until the time at which its user came by a wrong clock
registers_stay_behind unit acceptors a range moves without its registers
second_driver_wins race taken_back of two that propose the next version of the ring both succeed
dead_driver_drives unit keeper only the first node ends a change, though it is dead
turn_of_the_hung unit keeper a node that hangs is waited for without end
joiner_is_needed unit ring_change a write waits for a node that joins, though that is dead
leaves_with_hints unit moved a node leaves with what it has kept for others
old_version_is_taken unit replica_write a coordinator that has missed a change is answered by the old replicas
cleans_while_moving with ring a node cleans up while ranges move, and removes what it is being given
moved_rows_stay with ring … or never, and has rows that come back with their range when their deletion is gone
one_of_two_has_it race ring_factors where three replicas become two, what a quorum had may stay on one of them
join_without_data with ring a node takes ranges over before it has their rows
old_quorum_while_moving with ring a range that moves has one replica more, and the quorum that it had
silent_joiner_is_done with ring a change ends without a node that gossip has lost sight of
leaves_with_outbox with ring a node leaves before its outbox is worked off
former_takes_newer race cluster_view a former replica takes a write of a version that it does not know, by which it is one again
former_keeps_its_rows race moved … or gives up telling of an act that only it took, though a read may have copied some of it
weak_write_is_cleaned_up with ring a write is acknowledged only by replicas that give its range up
joiner_goes_at_once with ring,several a node that does not join after all goes with the pushes that it has noted
leavers_away_are_gone race ring_gather several that leave, and are away at the same time, are done without
BUGS
xargs -r -P "$(nproc)" -L 1 "$0" run <"$programs/list" || failed=1
exit $((failed * 2))
