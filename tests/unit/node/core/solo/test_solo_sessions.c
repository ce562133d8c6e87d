/* The sessions that a node holds: how many, what they follow, and the signals that wait with them.
 */
#include "solo.h"

#include "node/core/coordinator/sync/session_logs.h"
#include "node/core/replica/session/news.h"
#include "node/core/replica/session/signal.h"
#include "node/core/state.h"
#include "proto/happening.h"
#include "node/core/machine/partition.h"

#define ANN user_of("ann")
#define CLUB conversation_of("club")

/* One that has been told everything. NULL: no room. */
static struct session *session_of(struct id user, unsigned device)
{
    const struct id id = id_of_number(device);
    struct session *session = session_create(solo.core, &user, &id, 1);
    if (session != NULL) {
        session->is_complete = true;
    }
    return session;
}

static struct follow *follow(struct session *session, struct id channel, uint64_t version,
                             bool is_in)
{
    assert_true(session_follow(solo.core, session, &channel, version, version, is_in));
    return follow_find(&session->follows, &channel);
}

static void session_end(struct session *session)
{
    session_remove(solo.core, session, ERR_DISPLACED);
}

static void there_are_so_many_sessions_of_a_user_and_of_all(void **state)
{
    (void)state;
    solo.config.sessions_max = SESSIONS_OF_USER_MAX + 1;
    solo_start();
    for (unsigned i = 0; i < SESSIONS_OF_USER_MAX; i++) {
        assert_non_null(session_of(ANN, i));
    }
    assert_null(session_of(ANN, SESSIONS_OF_USER_MAX));
    assert_non_null(session_of(user_of("ben"), 0));
    assert_null(session_of(user_of("cy"), 0));
}

static bool listens(struct id user)
{
    const struct message *answer = peer_asks(MESSAGE(LISTENING, .listening = {.user = user}));
    assert_id_equal(answer->listening.user, user);
    return answer->listening.listens;
}

static void a_device_listens_while_it_waits_and_for_a_moment_after_an_answer(void **state)
{
    (void)state;
    struct message *sync = MESSAGE(SYNC, .sync = {.user = ANN, .device = ANN, .session = 1});
    assert_false(listens(ANN));
    const struct message_sync_events *first = &ask(sync)->sync_events;
    assert_true(listens(ANN));
    solo_wait(SESSION_SILENT_MS);
    assert_false(listens(ANN));
    sync->sync.has_cursor = true;
    sync->sync.positions = first->positions;
    sync->sync.position_count = first->position_count;
    const uint64_t asked = solo_post(NODE_NONE, sync);
    solo_wait(SESSION_SILENT_MS + SECOND_MS);
    assert_null(solo_answer(asked));
    assert_true(listens(ANN));
}

static const struct message *peers_without_events(const struct said *asked)
{
    if (asked->message.type == MESSAGE_LOG_READ) {
        return message_kept(MESSAGE(LOG, .log = {.incarnation = 7}));
    }
    if (asked->message.type != MESSAGE_READ) {
        return message_kept(MESSAGE(WRITTEN, .written = {0}));
    }
    struct said empty = *asked; /* what is stored, without waiting for the commit */
    empty.message.read.flags &= ~(uint32_t)READ_FOLD;
    return peers_alike(&empty);
}

static void a_device_catches_up_without_a_disk_that_hangs_and_does_not_wait_there(void **state)
{
    (void)state;
    struct message *sync = MESSAGE(SYNC, .sync = {.user = ANN, .device = ANN, .session = 1});
    solo_reopen(3, 3);
    solo_start();
    solo.peers = peers_without_events;
    solo.holds_commits = true;
    solo_post(PEER, fanout_of(ANN, HAPPENED_MESSAGE, CLUB, id_at(solo.unix_ms, "ben")));
    uint64_t asked = solo_post(NODE_NONE, sync);
    solo_play();
    solo_wait(SECOND_MS / 2);
    assert_non_null(solo_answer(asked));
    assert_int_equal(error_of(solo_answer(asked)), COLUMBA_OK);
    const struct message_sync_events *first = &solo_answer(asked)->sync_events;
    assert_true(first->is_complete);
    sync->sync.has_cursor = true;
    sync->sync.positions = first->positions;
    sync->sync.position_count = first->position_count;
    asked = solo_post(NODE_NONE, sync);
    solo_play();
    solo_wait(solo.config.read_timeout_ms);
    assert_non_null(solo_answer(asked));
    assert_int_equal(error_of(solo_answer(asked)), ERR_OVERLOADED);
    solo.holds_commits = false;
    solo_play();
}

/* ---- channels ---- */

static void who_must_wait_for_a_channel_has_the_silent_log_of_this_node_read_first(void **state)
{
    (void)state;
    const struct id ann = ANN;
    int position;
    solo_reopen(3, 3);
    solo_start();
    struct session *session = session_create(solo.core, &ann, &ann, 3);
    struct session_log *log = &session->log, *club = &follow(session, CLUB, 5, true)->log;
    log->unread = log->silent = session_log_own_bit(solo.core, log);
    log->covered = (uint16_t)(7u ^ log->unread);
    assert_ptr_equal(session_logs_choose(solo.core, session, &position), club);
    club->failed = 7;
    assert_ptr_equal(session_logs_choose(solo.core, session, &position), log);
    club->covered = 3;
    assert_null(session_logs_choose(solo.core, session, &position));
}

static void a_channel_is_followed_by_the_newest_act(void **state)
{
    (void)state;
    struct session *session = session_of(ANN, 0);
    const struct session_event event = {.conversation = CLUB, .is_of_channel = true};
    assert_null(session_log_of(session, &event));
    struct follow *club = follow(session, CLUB, 5, false);
    assert_null(session_log_of(session, &event));
    club->is_done = true;
    club->log.unread = 0;
    club->log.covered = 1;
    follow(session, CLUB, 5, true);
    assert_null(session_log_of(session, &event));
    follow(session, CLUB, 6, true);
    assert_ptr_equal(session_log_of(session, &event), &club->log);
    assert_false(club->is_done);
    assert_int_equal(club->log.unread, 1);
    assert_int_equal(club->log.covered, 0);
}

static void a_channel_that_is_given_up_makes_room_for_another(void **state)
{
    (void)state;
    solo.config.followed_max = 1;
    solo_start();
    struct session *session = session_of(ANN, 0);
    const struct id club = CLUB, other = conversation_of("other");
    struct follow *first = follow(session, club, 5, true);
    assert_null(follow(session, other, 5, true));
    assert_null(follow(session, other, 6, false));
    assert_true(session->has_unfollowed);
    assert_false(follow(session, club, 6, false)->is_in);
    session_unfollow(solo.core, session, first);
    assert_null(follow_find(&session->follows, &club));
    assert_non_null(follow(session, other, 5, true));
    session_follows_forget(solo.core, session);
    assert_false(session->has_unfollowed);
}

static void news_wake_those_who_are_in_the_channel(void **state)
{
    (void)state;
    const struct list *woken = &solo.core->sessions.signalled;
    struct session *in = session_of(ANN, 0), *out = session_of(user_of("ben"), 0);
    struct follow *follows[] = {follow(in, CLUB, 5, true), follow(out, CLUB, 5, false)};
    follows[0]->log.unread = follows[1]->log.unread = 0;
    struct message_news news = {
        .topology_version = solo.topology->version, .channel = CLUB, .position = 1};
    replica_news(solo.core, &news); /* its log has one replica */
    news.position = 0;
    news.topology_version++;
    replica_news(solo.core, &news);
    assert_true(list_is_empty(woken));
    news.topology_version--;
    replica_news(solo.core, &news);
    replica_news(solo.core, &news);
    assert_int_equal(follows[0]->log.unread, 1);
    assert_int_equal(follows[1]->log.unread, 0);
    assert_ptr_equal(woken->next, &in->signals.link);
    assert_ptr_equal(woken->next->next, woken);
    session_end(in);
    assert_true(list_is_empty(woken));
}

static void what_comes_into_a_channels_log_is_queued_as_of_the_channel(void **state)
{
    (void)state;
    const struct id club = CLUB;
    struct session *session = session_of(ANN, 0);
    const struct follow *followed = follow(session, club, 5, true);
    sessions_note_event(solo.core, &club, &(struct session_event){.conversation = club});
    assert_int_equal(session->queue_count, 1);
    assert_ptr_equal(session_log_of(session, &session->queue[0]), &followed->log);
    /* What may be handed on at once is, whatever comes behind it. */
    sessions_note_event(solo.core, &club, &(struct session_event){.is_on_quorum = true});
    sessions_note_event(solo.core, &club, &(struct session_event){.is_on_quorum = false});
    assert_true(solo.core->sessions.has_news);
    session_end(session);
    assert_true(list_is_empty(&solo.core->sessions.waiting));
}

static void events_from_another_replica_are_read_by_whoever_listens(void **state)
{
    (void)state;
    solo_reopen(2, 1);
    solo_start();
    for (unsigned is_here = 0; is_here <= 1; is_here++) {
        const struct id user = id_placed(PARTITION_USER, is_here, 0);
        const struct id channel = id_placed(PARTITION_USER, is_here, 1);
        struct session *session = session_of(user, 0);
        struct follow *followed = follow(session, channel, 5, true);
        followed->log.unread = 0;
        assert_true(user_log_take(solo.core, &user, letters(LOG_EVENT_BYTES)));
        assert_int_equal(session->log.unread, is_here);
        assert_int_equal(followed->log.unread, 0);
        sessions_reread(solo.core, &channel);
        assert_int_equal(followed->log.unread, is_here);
    }
}

static void what_is_told_of_a_batch_lies_behind_all_before_once_that_is_durable(void **state)
{
    (void)state;
    struct sessions *sessions = &solo.core->sessions;
    session_of(ANN, 0);
    assert_peer_asked(fanout_of(user_of("ben"), HAPPENED_ACT, CLUB, CLUB), COLUMBA_OK);
    assert_int_equal(sessions->durable_sequence, solo.core->user_log.sequence);
}

/* ---- signals ---- */

static void typing_tell(unsigned conversation)
{
    const struct id ann = ANN;
    replica_tell(solo.core, &(struct message_tell){.topology_version = solo.topology->version,
                                                   .kind = HAPPENED_TYPING,
                                                   .conversation = id_of_number(conversation),
                                                   .from = TEXT("ben"),
                                                   .users = &ann,
                                                   .user_count = 1});
}

static void a_signal_by_another_ring_is_not_heard(void **state)
{
    (void)state;
    const struct id ann = ANN;
    struct session *session = session_of(ann, 0);
    replica_tell(solo.core, &(struct message_tell){.topology_version = solo.topology->version + 1,
                                                   .kind = HAPPENED_TYPING,
                                                   .from = TEXT("ben"),
                                                   .users = &ann,
                                                   .user_count = 1});
    assert_false(signals_are_due(solo.core, session));
}

static void the_newest_signals_wait_and_are_taken_as_far_as_there_is_room(void **state)
{
    (void)state;
    struct message_sync_event events[SESSION_SIGNALS_MAX + 1];
    struct session *session = session_of(ANN, 0);
    for (unsigned i = 0; i <= SESSION_SIGNALS_MAX; i++) {
        typing_tell(i);
    }
    assert_int_equal(signals_take(solo.core, session, 1, events), 1);
    assert_id_equal(events[0].conversation, id_of_number(1));
    assert_int_equal(signals_take(solo.core, session, COUNT_OF(events), events),
                     SESSION_SIGNALS_MAX - 1);
    session_end(session);
}

static void signals_that_are_gone_leave_their_room_to_others(void **state)
{
    (void)state;
    struct message_sync_event events[SESSION_SIGNALS_MAX];
    struct session *session = session_of(ANN, 0);
    for (unsigned i = 0; i <= SIGNALS_MAX; i++) {
        typing_tell(i);
    }
    assert_int_equal(signals_take(solo.core, session, COUNT_OF(events), events), COUNT_OF(events));
    assert_id_equal(events[COUNT_OF(events) - 1].conversation, id_of_number(SIGNALS_MAX));
    session_end(session);
}

static void a_device_that_was_told_of_signals_is_left_alone_for_a_moment(void **state)
{
    (void)state;
    struct session *session = session_of(ANN, 0);
    session->signals.told_ms = solo.now_ms;
    typing_tell(1);
    assert_int_equal(signals_next_due_ms(solo.core), solo.now_ms + SIGNAL_PAUSE_MS);
    core_now(solo.core, solo.now_ms += SIGNAL_PAUSE_MS - 1, solo.unix_ms);
    signals_tick(solo.core);
    assert_int_equal(signals_next_due_ms(solo.core), solo.now_ms + 1);
    session_end(session);
    assert_int_equal(signals_next_due_ms(solo.core), UINT64_MAX);
}

static void sessions_of_users_who_share_a_bucket_are_each_their_own(void **state)
{
    (void)state;
    struct id users[3] = {ANN, ANN, ANN};
    const struct id device = id_of_number(0);
    users[1].bytes[ID_BYTES - 1]++;
    users[2].bytes[ID_BYTES - 1]--;
    struct session *first = session_of(users[0], 0), *silent = session_of(users[0], 1);
    struct session *second = session_of(users[1], 0);
    solo.now_ms += SESSION_SILENT_MS;
    silent->asking = 1;
    assert_true(listens(users[0]));
    assert_false(listens(users[1]));
    silent->asking = 0;
    assert_ptr_equal(session_find(&solo.core->sessions, &users[0], &device), first);
    assert_null(session_find(&solo.core->sessions, &users[2], &device));
    session_end(first);
    assert_null(session_find(&solo.core->sessions, &users[0], &device));
    assert_ptr_equal(session_find(&solo.core->sessions, &users[1], &device), second);
}

static void all_who_are_in_a_channel_hear_of_it_and_nobody_of_one_that_shares_its_bucket(
    void **state)
{
    (void)state;
    struct id channels[] = {CLUB, CLUB};
    struct follow *follows[6];
    channels[1].bytes[ID_BYTES - 1]++;
    for (unsigned i = 0; i < COUNT_OF(follows); i++) {
        follows[i] = follow(session_of(ANN, i), channels[i % 2], 5, i != 1);
    }
    for (unsigned by_news = 0; by_news <= 1; by_news++) {
        for (unsigned i = 0; i < COUNT_OF(follows); i++) {
            follows[i]->log.unread = 2; /* what another replica has stays to be read */
        }
        const struct message_news news = {.topology_version = solo.topology->version,
                                          .channel = channels[1]};
        by_news ? replica_news(solo.core, &news) : sessions_reread(solo.core, &channels[1]);
        for (unsigned i = 0; i < COUNT_OF(follows); i++) {
            assert_int_equal(follows[i]->log.unread, i == 3 || i == 5 ? 3 : 2);
        }
    }
    sessions_note_event(solo.core, &channels[1],
                        &(struct session_event){.conversation = channels[1]});
    sessions_reread(solo.core, &follows[0]->session->user);
    for (unsigned i = 0; i < COUNT_OF(follows); i++) {
        assert_int_equal(follows[i]->session->queue_count, i == 3 || i == 5);
        assert_int_equal(follows[i]->session->log.unread, 1);
        session_end(follows[i]->session);
    }
    assert_int_equal(solo.core->sessions.follows.count + solo_counters().sessions, 0);
}

static void what_falls_out_of_the_queue_is_read_from_this_replica_of_the_log_it_came_from(
    void **state)
{
    (void)state;
    solo_reopen(3, 3);
    solo_start();
    for (unsigned nth = 0; nth < 8; nth++) {
        const struct id ann = ANN, channel = id_placed(PARTITION_USER, true, nth);
        struct session *session = session_of(ann, 0);
        struct follow *followed = follow(session, channel, 5, true);
        for (unsigned i = 0; i < SESSION_QUEUE_MAX; i++) {
            sessions_note_event(solo.core, &channel,
                                &(struct session_event){.conversation = channel});
        }
        follow(session, channel, 6, nth > 0)->log.unread = 0;
        sessions_note_event(solo.core, &ann, &(struct session_event){.conversation = channel});
        const struct cluster *cluster = &solo.core->cluster;
        const uint16_t own =
            replicas_bit(cluster, partition_user_replicas(cluster, &channel), SELF);
        assert_int_equal(followed->log.unread, nth > 0 ? own : 0);
        assert_int_equal(session->log.unread, 0);
        followed->log.unread = 0;
        sessions_reread(solo.core, &channel);
        assert_int_equal(followed->log.unread, nth > 0 ? own : 0);
        session_end(session);
    }
}

static void a_channel_that_is_left_or_finds_no_memory_is_not_one_too_many(void **state)
{
    (void)state;
    const struct id club = CLUB;
    solo.config.followed_max = 1;
    solo_start();
    struct session *session = session_of(ANN, 0);
    for (unsigned at = 1; at <= 2; at++) {
        solo.failing_allocation = at;
        assert_false(session_follow(solo.core, session, &club, 5, 5, true));
    }
    session->told = follow(session, club, 5, true);
    assert_null(follow(session, ANN, 5, false));
    assert_false(session->has_unfollowed);
    session_follows_forget(solo.core, session);
    assert_null(session->told);
    assert_non_null(follow(session, ANN, 5, true));
}

static void the_last_events_that_were_told_are_known_again_by_all_that_names_them(void **state)
{
    (void)state;
    struct session *session = session_of(ANN, 0);
    struct session_event events[SESSION_RECENT_MAX + 2];
    for (unsigned i = 0; i < COUNT_OF(events); i++) {
        events[i] = (struct session_event){id_of_number(i % 2), id_of_number(i / 2 % 2),
                                           .kind = (uint8_t)(i / 4)};
        assert_false(session_has_told(solo.core, session, &events[i]));
        session_tells(solo.core, session, &events[i]);
    }
    for (unsigned i = 0; i < COUNT_OF(events); i++) {
        assert_int_equal(session_has_told(solo.core, session, &events[i]), i >= 2);
    }
}

static void signal_tell(uint32_t kind, struct slice from, unsigned message)
{
    const struct id users[] = {user_of("cy"), ANN};
    replica_tell(solo.core, &(struct message_tell){.topology_version = solo.topology->version,
                                                   .kind = kind,
                                                   .conversation = CLUB,
                                                   .message = id_of_number(message),
                                                   .from = from,
                                                   .users = users,
                                                   .user_count = COUNT_OF(users)});
}

static void a_signal_renews_just_its_like_on_each_device_and_old_ones_go(void **state)
{
    (void)state;
    struct message_sync_event events[SESSION_SIGNALS_MAX];
    struct session *const sessions[] = {session_of(ANN, 0), session_of(ANN, 1)};
    signal_tell(HAPPENED_READ, TEXT("ben"), 5);
    signal_tell(HAPPENED_READ, TEXT("dan"), 6);
    signal_tell(HAPPENED_DELIVERED, TEXT("ben"), 7);
    core_now(solo.core, ++solo.now_ms, solo.unix_ms);
    signal_tell(HAPPENED_READ, TEXT("ben"), 4);
    core_now(solo.core, solo.now_ms += SIGNAL_MAX_AGE_MS, solo.unix_ms);
    for (size_t i = 0; i < COUNT_OF(sessions); i++) {
        solo.failing_allocation = 1;
        assert_int_equal(signals_take(solo.core, sessions[i], COUNT_OF(events), events), 0);
        assert_true(signals_are_due(solo.core, sessions[i]));
        assert_int_equal(signals_take(solo.core, sessions[i], COUNT_OF(events), events), 1);
        assert_id_equal(events[0].message, id_of_number(5));
        assert_text(events[0].record, "ben");
        list_remove(&sessions[i]->signals.link); /* as by whoever answers */
    }
    typing_tell(1);
    assert_false(signals_are_due(solo.core, sessions[0]));
    core_now(solo.core, solo.now_ms += SIGNAL_PAUSE_MS, solo.unix_ms);
    signals_tick(solo.core);
    assert_int_equal(signals_next_due_ms(solo.core), UINT64_MAX);
    session_end(sessions[0]);
    session_end(sessions[1]);
    assert_int_equal(solo.core->sessions.signal_count, 0);
}

static void a_signal_that_is_none_or_finds_no_room_is_dropped(void **state)
{
    (void)state;
    struct session *session = session_of(ANN, 0);
    signal_tell(HAPPENED_MESSAGE, TEXT("ben"), 1);
    signal_tell(HAPPENED_READ, letters(NAME_MAX_BYTES + 1), 1);
    solo.failing_allocation = 1;
    typing_tell(1);
    assert_int_equal(session->signals.count + solo.core->sessions.signal_count, 0);
    solo.core->sessions.signal_count = SIGNALS_MAX - 1; /* of other sessions */
    signal_tell(HAPPENED_READ, letters(NAME_MAX_BYTES), 1);
    assert_int_equal(session->signals.count, 1);
    typing_tell(1);
    assert_int_equal(session->signals.count, 1);
    session_end(session);
}

static void of_two_sessions_of_a_device_the_later_one_stays_and_no_other_device_is_touched(
    void **state)
{
    (void)state;
    struct session *session = session_of(ANN, 1);
    session_of(ANN, 2);
    session->number = 5;
    session->is_complete = false;
    typing_tell(1);
    assert_int_equal(session->signals.count, 0); /* it is busy with what was */
    for (uint64_t number = 4; number <= 6; number++) {
        assert_peer_asked(
            MESSAGE(LOG_READ,
                    .log_read = {.user = ANN, .device = id_of_number(1), .session = number}),
            number < 5 ? ERR_DISPLACED : COLUMBA_OK);
        assert_int_equal(solo_counters().sessions, number <= 5 ? 2 : 1);
    }
}

static void what_is_to_be_read_of_this_replica_adds_to_what_is_of_the_others(void **state)
{
    (void)state;
    solo_reopen(3, 3);
    solo_start();
    for (unsigned nth = 0; nth < 12; nth++) {
        const struct id user = id_placed(PARTITION_USER, true, nth);
        const struct cluster *cluster = &solo.core->cluster;
        struct session *session = session_of(user, 0);
        session->log.unread =
            7 ^ replicas_bit(cluster, partition_user_replicas(cluster, &user), SELF);
        for (unsigned i = 0; i <= SESSION_QUEUE_MAX; i++) {
            nth % 2 == 0
                ? sessions_reread(solo.core, &user)
                : sessions_note_event(solo.core, &user, &(struct session_event){.kind = 0});
        }
        assert_int_equal(session->log.unread, 7);
        session_end(session);
    }
}

static void events_are_told_before_they_are_durable_only_all_together_and_of_the_next_batch(
    void **state)
{
    (void)state;
    /* d: durable here; q: on a quorum, and in the next batch; l: in a later one; n: on no quorum.
     */
    const struct {
        const char *queue;
        unsigned ready;
    } cases[] = {{"ddqq", 4}, {"ddqn", 2}, {"dnq", 1}, {"dql", 1}, {"l", 0}, {"dddddd", 6}};
    struct session *session = session_of(ANN, 0);
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        session->queue_count = 0;
        for (const char *is = cases[i].queue; *is != '\0'; is++) {
            session->queue[session->queue_count++] = (struct session_event){
                .batch = solo.core->batch.durable + (*is != 'd') + (*is == 'l'),
                .is_on_quorum = *is == 'q' || *is == 'l'};
        }
        assert_int_equal(session_ready_events(solo.core, session), cases[i].ready);
    }
}

static void a_signal_within_a_pause_waits_for_a_whole_one_and_at_its_end_for_none(void **state)
{
    (void)state;
    for (unsigned is_over = 0; is_over <= 1; is_over++) {
        struct session *session = session_of(ANN, 0);
        session->signals.told_ms = solo.now_ms - SIGNAL_PAUSE_MS + 1 - is_over;
        typing_tell(1);
        assert_int_equal(signals_next_due_ms(solo.core),
                         is_over ? UINT64_MAX : solo.now_ms + SIGNAL_PAUSE_MS);
        session_end(session);
    }
}

static void pauses_end_in_their_order_and_the_longest_name_is_told_whole(void **state)
{
    (void)state;
    struct message_sync_event event;
    struct session *sessions[2];
    for (unsigned i = 0; i < COUNT_OF(sessions); i++) {
        core_now(solo.core, ++solo.now_ms, solo.unix_ms);
        sessions[i] = session_of(ANN, i);
        sessions[i]->signals.told_ms = solo.now_ms;
        signal_tell(HAPPENED_READ, letters(NAME_MAX_BYTES), 1);
    }
    assert_int_equal(signals_next_due_ms(solo.core), solo.now_ms - 1 + SIGNAL_PAUSE_MS);
    assert_int_equal(signals_take(solo.core, sessions[0], 1, &event), 1);
    assert_bytes_equal(event.record, letters(NAME_MAX_BYTES));
}

static void a_channel_is_to_be_read_on_each_of_the_most_replicas(void **state)
{
    (void)state;
    solo_reopen(REPLICAS_MAX, REPLICAS_MAX);
    solo_start();
    assert_int_equal(follow(session_of(ANN, 0), CLUB, 5, true)->log.unread, UINT16_MAX);
}

static void just_the_device_that_is_unlinked_loses_its_session_and_the_others_go_with_the_node(
    void **state)
{
    (void)state;
    const struct id users[] = {{{0, 0, 0, 0, [15] = 1}},
                               {{0xff, 0xff, 0xff, 0xff}}}; /* the first and last bucket */
    const struct id device = id_of_number(1);
    const struct cell unlinked = {.column = COLUMN_POSITION_UNLINKED,
                                  .value = u64_bytes(solo.unix_ms)};
    for (unsigned i = 0; i < 6; i++) {
        session_of(users[i % 2], i / 2);
    }
    assert_peer_asked(
        write_of(PARTITION_USER, users[0], packed_of(TABLE_POSITION, id_bytes(device), unlinked)),
        COLUMBA_OK);
    assert_true(session_find(&solo.core->sessions, &users[0], &device) == NULL &&
                solo_counters().sessions == 5);
}

static void what_the_first_and_the_last_node_have_read_is_forgotten_in_time(void **state)
{
    (void)state;
    struct interest *interest = &solo.core->interest;
    const struct id club = CLUB;
    for (uint64_t turn = 0; turn < 3; turn++) {
        for (uint16_t node = 0; node < interest->node_count; node++) {
            if (turn == 0) {
                interest_note(interest, solo.core->memory, node, &club, solo.now_ms);
            }
            assert_int_equal(
                interest_may_be(interest, node, &club, solo.now_ms + turn * interest->turn_ms),
                turn < 2);
        }
    }
}

int test_solo_sessions(void)
{
    const struct CMUnitTest tests[] = {
        TEST(there_are_so_many_sessions_of_a_user_and_of_all),
        TEST(a_device_listens_while_it_waits_and_for_a_moment_after_an_answer),
        TEST(a_channel_is_followed_by_the_newest_act),
        TEST(a_channel_that_is_given_up_makes_room_for_another),
        TEST(news_wake_those_who_are_in_the_channel),
        TEST(what_comes_into_a_channels_log_is_queued_as_of_the_channel),
        TEST(events_from_another_replica_are_read_by_whoever_listens),
        TEST(what_is_told_of_a_batch_lies_behind_all_before_once_that_is_durable),
        TEST(a_signal_by_another_ring_is_not_heard),
        TEST(the_newest_signals_wait_and_are_taken_as_far_as_there_is_room),
        TEST(signals_that_are_gone_leave_their_room_to_others),
        TEST(a_device_that_was_told_of_signals_is_left_alone_for_a_moment),
        TEST(sessions_of_users_who_share_a_bucket_are_each_their_own),
        TEST(all_who_are_in_a_channel_hear_of_it_and_nobody_of_one_that_shares_its_bucket),
        TEST(what_falls_out_of_the_queue_is_read_from_this_replica_of_the_log_it_came_from),
        TEST(a_channel_that_is_left_or_finds_no_memory_is_not_one_too_many),
        TEST(the_last_events_that_were_told_are_known_again_by_all_that_names_them),
        TEST(a_signal_renews_just_its_like_on_each_device_and_old_ones_go),
        TEST(a_device_catches_up_without_a_disk_that_hangs_and_does_not_wait_there),
        TEST(who_must_wait_for_a_channel_has_the_silent_log_of_this_node_read_first),
        TEST(a_signal_that_is_none_or_finds_no_room_is_dropped),
        TEST(of_two_sessions_of_a_device_the_later_one_stays_and_no_other_device_is_touched),
        TEST(what_is_to_be_read_of_this_replica_adds_to_what_is_of_the_others),
        TEST(events_are_told_before_they_are_durable_only_all_together_and_of_the_next_batch),
        TEST(a_signal_within_a_pause_waits_for_a_whole_one_and_at_its_end_for_none),
        TEST(pauses_end_in_their_order_and_the_longest_name_is_told_whole),
        TEST(a_channel_is_to_be_read_on_each_of_the_most_replicas),
        TEST(just_the_device_that_is_unlinked_loses_its_session_and_the_others_go_with_the_node),
        TEST(what_the_first_and_the_last_node_have_read_is_forgotten_in_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
