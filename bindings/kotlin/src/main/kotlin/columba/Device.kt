package columba

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.cancel
import kotlinx.coroutines.channels.BufferOverflow
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.MutableSharedFlow
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.channelFlow
import kotlinx.coroutines.flow.collectLatest
import kotlinx.coroutines.flow.conflate
import kotlinx.coroutines.flow.filterNotNull
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.flowOn
import kotlinx.coroutines.flow.map
import kotlinx.coroutines.flow.merge
import kotlinx.coroutines.job
import kotlinx.coroutines.launch
import kotlinx.coroutines.runInterruptible
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.withContext
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.JsonObject
import java.io.File
import java.nio.file.Files

// Notices can arrive before the application collects them.
private const val NOTICES_KEPT = 1000

/**
 * One end-to-end encrypted device of a user, with its messages and its outgoing queue on disk.
 *
 * Any thread may call it. Failures are [ColumbaException]s. A cancelled call may still take effect.
 * Java programs use [FutureDevice].
 */
class Device private constructor(
    options: DeviceOptions,
    deviceName: String?,
    firstToken: String?,
    storeKey: ByteArray?,
    readOnly: Boolean,
) : AutoCloseable {
    lateinit var user: String
        private set
    lateinit var name: String
        private set

    private val scope = CoroutineScope(Dispatchers.IO)
    private val tokenRequests = Channel<Unit>(Channel.CONFLATED)
    private val tokenFailure = MutableStateFlow<TokenFailure?>(null)
    private val lastStatus = MutableStateFlow<Status?>(null)
    private val notices = MutableSharedFlow<Notice>(NOTICES_KEPT, onBufferOverflow = BufferOverflow.DROP_OLDEST)
    private val changes = MutableSharedFlow<MembersChange>(NOTICES_KEPT, onBufferOverflow = BufferOverflow.DROP_OLDEST)
    private val receiving = Mutex()
    private val driver = Driver(
        encode(
            "folder" to options.folder,
            "url" to options.url,
            "token" to firstToken,
            "user" to options.user,
            "device" to deviceName,
            "passphrase" to options.passphrase,
            "plainFiles" to options.plainFiles,
            "caFile" to options.caFile,
            "timeoutMs" to options.timeoutMs,
            "allowModeration" to options.allowModeration,
            "trustPlain" to options.trustPlain,
            "readOnly" to readOnly,
        ),
        storeKey,
        options.httpClient,
        ::onEvent,
    )

    /** The current [Status] and the [Notice]s and [MembersChange]s since opening, then each new event, until [close]. */
    val events: Flow<Event> = channelFlow {
        val all = merge(lastStatus, notices, changes, tokenFailure).filterNotNull()
        val forwarding = launch { all.collect(channel::send) }
        scope.coroutineContext.job.join()
        forwarding.cancel()
    }.flowOn(Dispatchers.IO)

    /**
     * Other users' new messages, for one collector at a time. A message is acknowledged when the collector
     * returns, so after a crash or an exception it comes again. Buffering the flow gives up that guarantee.
     *
     * It skips unreadable messages and, without [allowPlain], unencrypted ones, which a node could forge.
     */
    fun incoming(allowPlain: Boolean = false): Flow<Message> = flow {
        while (true) handleNext(allowPlain) { emit(it) }
    }

    /** The next message of [incoming], already acknowledged. */
    suspend fun receive(allowPlain: Boolean = false): Message = handleNext(allowPlain) {}

    /** The conversations: at once from disk, and again after each change. */
    fun inbox(limit: Int = 100): Flow<Page<Conversation>> = watch("inbox", limit)

    /** As [inbox], for message requests. */
    fun requests(limit: Int = 100): Flow<Page<Conversation>> = watch("requests", limit)

    /** The newest messages, again after each change. Missing history is fetched while it is collected. */
    fun messages(conversation: String, limit: Int = 50): Flow<Page<Message>> = watch(
        "messages",
        limit,
        "conversation" to conversation,
    )

    /** As [messages], for the direct replies to the message with this [number]. */
    fun thread(number: Long, limit: Int = 50): Flow<Page<Message>> = watch("thread", limit, "number" to number)

    /** The messages on this device that contain all words of [text]. */
    fun search(text: String, conversation: String? = null, limit: Int = 50): Flow<Page<Message>> = watch(
        "search",
        limit,
        "text" to text,
        "conversation" to conversation,
    )

    /** As [messages], for a screen that scrolls or jumps to a message. */
    fun messages(conversation: String, window: Window): Flow<Page<Message>> =
        watch("messages", window, "conversation" to conversation)

    /** As [messages], with rows that say who joined, left or renamed the conversation: see [Message.story]. */
    fun story(conversation: String, window: Window = Window()): Flow<Page<Message>> =
        watch("messages", window, "conversation" to conversation, "withStory" to true)

    fun thread(number: Long, window: Window): Flow<Page<Message>> = watch("thread", window, "number" to number)

    fun search(text: String, conversation: String?, window: Window): Flow<Page<Message>> =
        watch("search", window, "text" to text, "conversation" to conversation)

    /** The nodes say which messages are pinned. Until one has answered, the page is empty and [Page.hasMore]. */
    fun pinned(conversation: String): Flow<Page<Message>> = watch("pinned", 0, "conversation" to conversation)

    suspend fun status(): Status = call("status").decode()

    /** Waits until the device has caught up. From then on, others can encrypt for it. See [events] if it does not. */
    suspend fun connect(): Status = call("connect").decode()

    /** Waits until the queue is empty. Check [Status.failed] in the result. */
    suspend fun flush(): Status = call("flush").decode()

    /** Queues a message for the conversation [to] on disk, and returns its number. [replyTo] is a number too. */
    suspend fun send(
        to: String,
        text: String,
        mediaUrl: String? = null,
        replyTo: Long? = null,
        mentions: List<String>? = null,
        ttlSeconds: Int? = null,
    ): Long = call(
        "send",
        "to" to to,
        "text" to text,
        "mediaUrl" to mediaUrl,
        "replyTo" to replyTo,
        "mentions" to mentions,
        "ttlSeconds" to ttlSeconds,
    ).field("number")

    /** As [send], with JSON in place of a text. [type] is the application's, from 8 to 255. See [Message.data]. */
    suspend fun sendData(
        to: String,
        type: Int,
        data: JsonElement,
        mediaUrl: String? = null,
        replyTo: Long? = null,
        ttlSeconds: Int? = null,
    ): Long {
        require(type >= APPLICATION_TYPE_MIN) { "type must be from $APPLICATION_TYPE_MIN to 255, not $type" }
        return call(
            "send",
            "to" to to,
            "messageType" to type,
            "text" to data.toString(),
            "mediaUrl" to mediaUrl,
            "replyTo" to replyTo,
            "ttlSeconds" to ttlSeconds,
        ).field("number")
    }

    /**
     * Lets this device write to a conversation without encryption, as large channels and members without devices need.
     * Call it before the first [send] there. Throws `NOT_ALLOWED` if the conversation is already encrypted.
     */
    suspend fun allowPlain(conversation: String, allowed: Boolean = true) =
        perform("allowPlain", "conversation" to conversation, "allowed" to allowed)

    /** Approves that the new device of [user], of which a notice has told, gets this one's messages of 14 days. */
    suspend fun resend(user: String) = perform("resend", "user" to user)

    /** Decides for all members whether messages from now on can be shared with later members. [text] tells them. */
    suspend fun allowSharing(conversation: String, allowed: Boolean, text: String? = null) =
        perform("allowSharing", "conversation" to conversation, "allowed" to allowed, "text" to text)

    /** Tells the group with [text], and gives [user] up to [limit] of the newest shareable messages. Returns how many. */
    suspend fun shareHistory(conversation: String, user: String, limit: Int, text: String? = null): Int =
        call("shareHistory", "conversation" to conversation, "user" to user, "limit" to limit, "text" to text)
            .field("count")

    /** For all members, up to 50 messages. The nodes see which ones are pinned. */
    suspend fun pin(conversation: String, id: String) = perform("pin", "conversation" to conversation, "id" to id)

    suspend fun unpin(conversation: String, id: String) = perform("unpin", "conversation" to conversation, "id" to id)

    /** As [send], to the direct conversation with a user, which is created if necessary. */
    suspend fun sendDirect(toUser: String, text: String, mediaUrl: String? = null): Long = call(
        "send",
        "toUser" to toUser,
        "text" to text,
        "mediaUrl" to mediaUrl,
    ).field("number")

    suspend fun reply(message: Message, text: String): Long = send(message.conversation, text, replyTo = message.number)

    /**
     * Stores an encrypted file of up to 16 MiB, and returns a secret `mediaUrl` for [send]. The file expires with
     * the messages of [conversation]; pass null for an avatar. With a conversation it works offline: the file then
     * waits in the queue with its message.
     */
    suspend fun upload(conversation: String?, name: String, type: String, bytes: ByteArray): String =
        upload(conversation, name, type, bytes, null)

    /** With [ttlSeconds], the file expires after that time even if messages refer to it. */
    suspend fun upload(conversation: String?, name: String, type: String, bytes: ByteArray, ttlSeconds: Int?): String {
        val arguments =
            encode("conversation" to conversation, "name" to name, "type" to type, "ttlSeconds" to ttlSeconds)
        return driver.call("upload", arguments, bytes).result.field("mediaUrl")
    }

    /** As [upload], from a file, in constant memory. The file must not change until this returns. */
    suspend fun uploadFile(
        conversation: String?,
        file: File,
        type: String,
        name: String = file.name,
        ttlSeconds: Int? = null,
        onProgress: ProgressListener? = null,
    ): String {
        val arguments = encode(
            "conversation" to conversation,
            "path" to file,
            "type" to type,
            "name" to name,
            "ttlSeconds" to ttlSeconds,
            "progress" to (onProgress != null),
        )
        return driver.call("upload", arguments, onProgress = onProgress).result.field("mediaUrl")
    }

    /** The files that count toward the user's quota, encrypted or not. */
    suspend fun files(): StoredFiles = call("files").decode()

    /** Removes one of [files] and frees its space, even if messages refer to it. */
    suspend fun deleteFile(id: String) = perform("deleteFile", "id" to id)

    suspend fun download(mediaUrl: String): ByteArray =
        checkNotNull(driver.call("download", encode("mediaUrl" to mediaUrl)).bytes)

    /**
     * As [download], to a new file in an existing folder, in constant memory. The file appears only whole and verified.
     * After a crash, a network error or [suspend], the same call continues the download. Cancelling discards it.
     */
    suspend fun downloadFile(mediaUrl: String, file: File, onProgress: ProgressListener? = null): Attachment {
        val arguments = encode("mediaUrl" to mediaUrl, "path" to file, "progress" to (onProgress != null))
        return driver.call("download", arguments, onProgress = onProgress).result.decode()
    }

    /** The name of the direct conversation with [user]. */
    suspend fun directName(user: String): String = call("directName", "user" to user).field("conversation")

    suspend fun edit(number: Long, text: String) = perform("edit", "number" to number, "text" to text)

    suspend fun delete(number: Long, forMe: Boolean = false) = perform("delete", "number" to number, "forMe" to forMe)

    /** Sets the user's one reaction to a message. Null removes it. */
    suspend fun react(number: Long, reaction: String?) = perform("react", "number" to number, "reaction" to reaction)

    /** The message's text and signature for a later [report], whatever its sender does meanwhile. */
    suspend fun evidence(message: Message): String = call("evidence", "number" to message.number).field("evidence")

    /** Reveals this one message to the backend, with proof of its sender. It is not queued. */
    suspend fun report(message: Message, reason: String = "", evidence: String? = null) = perform(
        "report",
        "conversation" to message.conversation,
        "id" to message.id,
        "user" to message.sender,
        "reason" to reason,
        "evidence" to (evidence ?: evidence(message)),
    )

    /** Reports a user to the backend, as a current or former member of the conversation. */
    suspend fun reportUser(conversation: String, user: String, reason: String = "") =
        perform("report", "conversation" to conversation, "user" to user, "reason" to reason)

    /** Queues a failed message or change again. */
    suspend fun retry(number: Long) = perform("retry", "number" to number)

    /** Discards a message or change that has failed or not left yet. */
    suspend fun cancel(number: Long) = perform("cancel", "number" to number)

    /** [upTo] is a message's id; the default is the newest. */
    suspend fun markRead(conversation: String, upTo: String? = null) = perform(
        "markRead",
        "conversation" to conversation,
        "upTo" to upTo,
    )

    /** Permanently removes the messages so far, from all devices of this user alone. */
    suspend fun clear(conversation: String) = perform("clear", "conversation" to conversation)

    suspend fun updateInbox(conversation: String, change: InboxChange) = perform(
        "updateInbox",
        "conversation" to conversation,
        "archived" to change.archived,
        "pinned" to change.pinned,
        "markedUnread" to change.markedUnread,
        "mutedUntilMs" to change.mutedUntilMs,
        "draft" to change.draft,
        "accepted" to change.accepted,
    )

    suspend fun block(user: String, blocked: Boolean = true) = perform("block", "user" to user, "blocked" to blocked)

    suspend fun setContact(user: String, rule: ContactRule) =
        perform("setContact", "user" to user, "rule" to rule.name.lowercase())

    /** The rule for all users who have none of their own. [ContactRule.UNSET] allows them. */
    suspend fun setStrangers(rule: ContactRule) = perform("setStrangers", "rule" to rule.name.lowercase())

    suspend fun contacts(): Contacts = call("contacts").decode()

    /** The user becomes its owner. A name that exists fails with `ALREADY_EXISTS`, unless it is a direct one. */
    suspend fun createConversation(
        conversation: String,
        members: List<String>,
        title: String? = null,
        avatar: String? = null,
        fields: Map<String, String>? = null,
    ) = perform(
        "createConversation",
        "conversation" to conversation,
        "members" to members,
        "title" to title,
        "avatar" to avatar,
        "fields" to fields,
    )

    /** The same, for one kind of message only. */
    suspend fun createConversation(
        conversation: String,
        encryption: Encryption,
        members: List<String>,
        title: String? = null,
    ) = perform(
        "createConversation",
        "conversation" to conversation,
        "encryption" to encryption.name.lowercase(),
        "members" to members,
        "title" to title,
    )

    /** If the name exists and the user is a member, adds the missing members, whoever owns it. Returns the name. */
    suspend fun createOrJoinConversation(
        conversation: String,
        members: List<String>,
        encryption: Encryption? = null,
        title: String? = null,
    ): String = call(
        "createOrJoinConversation",
        "conversation" to conversation,
        "members" to members,
        "encryption" to encryption?.name?.lowercase(),
        "title" to title,
    ).field("conversation")

    /** Creates a conversation under a generated name, and returns that name. */
    suspend fun createUnnamedConversation(
        members: List<String>,
        encryption: Encryption? = null,
        title: String? = null,
    ): String = call(
        "createUnnamedConversation",
        "members" to members,
        "encryption" to encryption?.name?.lowercase(),
        "title" to title,
    ).field("conversation")

    suspend fun setEncryption(conversation: String, encryption: Encryption) =
        perform("updateConversation", "conversation" to conversation, "encryption" to encryption.name.lowercase())

    /** Null leaves a setting as it is. A retention of 0 keeps messages. [fields] replaces all fields. */
    suspend fun updateConversation(
        conversation: String,
        title: String? = null,
        retentionSeconds: Int? = null,
        avatar: String? = null,
        fields: Map<String, String>? = null,
    ) = perform(
        "updateConversation",
        "conversation" to conversation,
        "title" to title,
        "retentionSeconds" to retentionSeconds,
        "avatar" to avatar,
        "fields" to fields,
    )

    suspend fun settings(conversation: String): GroupSettings =
        call("settings", "conversation" to conversation).decode()

    /** Null leaves a setting as it is. [updateConversation] sets the retention. */
    suspend fun updateSettings(
        conversation: String,
        maySend: Who? = null,
        mayAdd: Who? = null,
        history: History? = null,
    ) = perform(
        "updateConversation",
        "conversation" to conversation,
        "maySend" to maySend?.name?.lowercase(),
        "mayAdd" to mayAdd?.name?.lowercase(),
        "history" to history?.let { if (it == History.ALL) "all" else "sinceJoining" },
    )

    suspend fun leave(conversation: String) = perform("leave", "conversation" to conversation)

    suspend fun members(conversation: String): List<Member> =
        call("members", "conversation" to conversation).field("members")

    /** They can read what is sent from now on. */
    suspend fun addMembers(conversation: String, members: List<String>) = perform(
        "addMembers",
        "conversation" to conversation,
        "members" to members,
    )

    suspend fun removeMembers(conversation: String, members: List<String>) = perform(
        "removeMembers",
        "conversation" to conversation,
        "members" to members,
    )

    /** Removes users, members or not, so that nobody can add them. Bans are for admins and owners. */
    suspend fun ban(conversation: String, users: List<String>) = perform(
        "ban",
        "conversation" to conversation,
        "members" to users,
    )

    /** Adds nobody back. */
    suspend fun unban(conversation: String, users: List<String>) = perform(
        "unban",
        "conversation" to conversation,
        "members" to users,
    )

    suspend fun bans(conversation: String): List<String> = call("bans", "conversation" to conversation).field("users")

    suspend fun setRole(conversation: String, members: List<String>, role: Role) = perform(
        "setRole",
        "conversation" to conversation,
        "members" to members,
        "role" to role.name.lowercase(),
    )

    /** Shows the user as typing. Repeat it every five seconds. */
    suspend fun typing(conversation: String) = perform("typing", "conversation" to conversation)

    suspend fun receipts(conversation: String, id: String): List<Receipt> = call(
        "receipts",
        "conversation" to conversation,
        "id" to id,
    ).field("receipts")

    /** Null leaves a part of the user's [Profile] as it is, and "" removes it. [fields] replaces all fields. */
    suspend fun setProfile(
        name: String? = null,
        avatar: String? = null,
        fields: Map<String, String>? = null,
        hidePresence: Boolean? = null,
    ) = perform("setProfile", "name" to name, "avatar" to avatar, "fields" to fields, "hidePresence" to hidePresence)

    /** Of up to 100 users, in their order. The device does not store them. */
    suspend fun profiles(users: List<String>): List<Profile> = call("profiles", "users" to users).field("profiles")

    suspend fun presence(user: String): Presence = call("presence", "user" to user).decode()

    /** The user's devices that the cluster knows, linked or not. */
    suspend fun devices(): List<KnownDevice> = call("devices").field("devices")

    /** Null ends push notifications for this device. */
    suspend fun setPushToken(token: String?) = perform("setPushToken", "token" to token)

    /** A user's linked devices and safety number; by default, those of the device's own user. */
    suspend fun person(user: String? = null): Person = call("person", "user" to user).decode()

    /** Records the safety number that [user] reported, or throws `WRONG_KEY`. Null undoes it. */
    suspend fun verify(user: String, digits: String?) = perform("verify", "user" to user, "digits" to digits)

    suspend fun compare(conversation: String): Group = call("compare", "conversation" to conversation).decode()

    /** Admits another device of the user, by the digits of its [person]. It joins this device's archive by itself. */
    suspend fun link(device: String, digits: String) = perform("link", "device" to device, "digits" to digits)

    /** As [link], but that device gets no history, and saves nothing to the archive. */
    suspend fun linkWithoutArchive(device: String, digits: String) =
        perform("link", "device" to device, "digits" to digits, "withoutArchive" to true)

    /** Removes one of the user's devices permanently. */
    suspend fun unlink(device: String) = perform("unlink", "device" to device)

    /** Makes this the user's only device, after the others were lost. Contacts are notified. */
    suspend fun resetDevices() = perform("resetDevices")

    /** Saves the encrypted history on the nodes from now on, and returns its recovery key, which it does not keep. */
    suspend fun createArchive(): String = call("createArchive").field("recoveryKey")

    /** Returns, once, a key that [createArchive] could not return or that an earlier release has stored. */
    suspend fun archiveKey(): String = call("archiveKey").field("recoveryKey")

    /** Erases the key of [archiveKey] unread. */
    suspend fun forgetArchiveKey() = perform("forgetArchiveKey")

    /** Waits until all history is saved. */
    suspend fun syncArchive() = perform("syncArchive")

    /** Lets a linked device call [joinArchive] without the key. */
    suspend fun shareArchive(device: String) = perform("shareArchive", "device" to device)

    /** Loads the history that another device has saved. */
    suspend fun joinArchive(recoveryKey: String? = null) = perform("joinArchive", "recoveryKey" to recoveryKey)

    suspend fun deleteArchive(recoveryKey: String? = null) = perform("deleteArchive", "recoveryKey" to recoveryKey)

    /** Disconnects and releases the files. Until [resume], flows wait and calls fail. */
    suspend fun suspend() = perform("suspend")

    /** Throws `IN_USE` while another process has the files. */
    suspend fun resume() = perform("resume")

    /** Reconnects at once. [connect] then waits until the device has caught up again. */
    suspend fun networkChanged() = perform("networkChanged")

    /** Calls and lists fail with `CANCELLED`. Queued messages go out after the next [open], unless you [flush]. */
    override fun close() {
        scope.cancel()
        driver.close()
    }

    private suspend fun call(method: String, vararg arguments: Argument) =
        driver.call(method, encode(*arguments)).result

    private suspend fun perform(method: String, vararg arguments: Argument) {
        call(method, *arguments)
    }

    private inline fun <reified T> watch(kind: String, limit: Int, vararg arguments: Argument): Flow<T> =
        driver.watch(encode("kind" to kind, "limit" to limit, *arguments)).map {
            it.decode<T>()
        }

    private fun watch(kind: String, window: Window, vararg arguments: Argument): Flow<Page<Message>> = channelFlow {
        window.place.collectLatest { (limit, number, id) ->
            watch<Page<Message>>(kind, limit, "around" to number, "aroundId" to id, *arguments).collect(channel::send)
        }
    }.conflate()

    private suspend fun handleNext(allowPlain: Boolean, handle: suspend (Message) -> Unit): Message {
        check(receiving.tryLock()) { "another caller is already receiving this device's messages" }
        try {
            val message: Message = call("receive", "allowPlain" to allowPlain).decode()
            handle(message)
            withContext(NonCancellable) { perform("acknowledge", "number" to message.number) }
            return message
        } finally {
            receiving.unlock()
        }
    }

    private fun onEvent(event: JsonObject) {
        when (event.field<String>("event")) {
            "status" -> lastStatus.value = event.field<Status>("status")
            "notice" -> notices.tryEmit(event.decode())
            "members" -> changes.tryEmit(event.decode())
            "token" -> tokenRequests.trySend(Unit)
        }
    }

    private suspend fun start(source: TokenSource) {
        val owner = driver.open().result
        user = owner.field("user")
        name = owner.field("device")
        scope.launch {
            // The library repeats its request, with backoff, until it has a token.
            for (request in tokenRequests) {
                val outcome = runCatching { perform("setToken", "token" to runInterruptible { source.fetch() }) }
                tokenFailure.value = outcome.exceptionOrNull()?.let(::TokenFailure)
            }
        }
    }

    companion object {
        /** Opens or creates the device, which then connects in the background. */
        suspend fun open(options: DeviceOptions): Device = create(options, readOnly = false)

        /**
         * Turns the fields of a push, such as FCM's `RemoteMessage.data`, into what to show. It writes nothing, and
         * works whether the device of [options] is open, suspended or closed. The message stays unread.
         *
         * Throws `NOT_FOUND` if there is nothing to show, and `INVALID` if the push is not Columba's. After any other
         * failure, show a notification without the text. [timeoutMs] includes fetching a token, and defaults to 10 s.
         */
        suspend fun readPush(
            options: DeviceOptions,
            push: Map<String, String>,
            timeoutMs: Int? = null,
        ): PushNotification = withContext(Dispatchers.IO) {
            create(options, readOnly = true).use {
                it.call("notification", "push" to push, "timeoutMs" to timeoutMs).decode()
            }
        }

        private suspend fun create(options: DeviceOptions, readOnly: Boolean): Device {
            require(options.storeKey?.size != 0) { "storeKey is empty: give 32 bytes, or null" }
            val (name, token) = runInterruptible(Dispatchers.IO) {
                // A reader finds its names in the folder. It asks for a token later, within its timeout.
                if (readOnly) return@runInterruptible options.device to null
                Files.createDirectories(options.folder.toPath())
                val known = options.device ?: storedName(options.folder)
                val token = if (options.user == null || known == null) options.token.fetch() else null
                (known ?: token?.let { generatedName(options.folder, it) }) to token
            }
            val storeKey = runInterruptible(Dispatchers.IO) { storeKeyOf(options, readOnly) }
            val device = Device(options, name, token, storeKey, readOnly)
            try {
                device.start(options.token)
            } catch (failure: Throwable) {
                device.close()
                throw failure
            }
            return device
        }
    }
}
