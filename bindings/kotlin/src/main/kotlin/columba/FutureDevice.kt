package columba

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.future.future
import kotlinx.coroutines.runBlocking
import kotlinx.serialization.json.JsonElement
import java.io.File
import java.util.concurrent.CompletableFuture
import java.util.function.Consumer

/**
 * [Device] for Java: each method returns a [CompletableFuture]. Methods that take a listener call it on an I/O
 * thread, one value at a time, until their future is cancelled or fails.
 */
class FutureDevice(val device: Device) : AutoCloseable by device {
    /** Blocks while the files are opened. */
    constructor(options: DeviceOptions) : this(runBlocking { Device.open(options) })

    private val scope = CoroutineScope(SupervisorJob() + Dispatchers.IO)

    fun events(listener: Consumer<Event>) = listen(device.events, listener)

    @JvmOverloads
    fun incoming(allowPlain: Boolean = false, listener: Consumer<Message>) =
        listen(device.incoming(allowPlain), listener)

    fun inbox(limit: Int, listener: Consumer<Page<Conversation>>) = listen(device.inbox(limit), listener)

    fun requests(limit: Int, listener: Consumer<Page<Conversation>>) = listen(device.requests(limit), listener)

    fun messages(conversation: String, limit: Int, listener: Consumer<Page<Message>>) =
        listen(device.messages(conversation, limit), listener)

    fun thread(number: Long, limit: Int, listener: Consumer<Page<Message>>) =
        listen(device.thread(number, limit), listener)

    fun search(text: String, conversation: String?, limit: Int, listener: Consumer<Page<Message>>) =
        listen(device.search(text, conversation, limit), listener)

    fun messages(conversation: String, window: Window, listener: Consumer<Page<Message>>) =
        listen(device.messages(conversation, window), listener)

    fun story(conversation: String, window: Window, listener: Consumer<Page<Message>>) =
        listen(device.story(conversation, window), listener)

    fun thread(number: Long, window: Window, listener: Consumer<Page<Message>>) =
        listen(device.thread(number, window), listener)

    fun search(text: String, conversation: String?, window: Window, listener: Consumer<Page<Message>>) =
        listen(device.search(text, conversation, window), listener)

    fun pinned(conversation: String, listener: Consumer<Page<Message>>) = listen(device.pinned(conversation), listener)

    fun status() = start { device.status() }

    fun connect() = start { device.connect() }

    fun flush() = start { device.flush() }

    @JvmOverloads
    fun send(
        to: String,
        text: String,
        mediaUrl: String? = null,
        replyTo: Long? = null,
        mentions: List<String>? = null,
        ttlSeconds: Int? = null,
    ) = start { device.send(to, text, mediaUrl, replyTo, mentions, ttlSeconds) }

    @JvmOverloads
    fun sendDirect(toUser: String, text: String, mediaUrl: String? = null) =
        start { device.sendDirect(toUser, text, mediaUrl) }

    @JvmOverloads
    fun sendData(
        to: String,
        type: Int,
        data: JsonElement,
        mediaUrl: String? = null,
        replyTo: Long? = null,
        ttlSeconds: Int? = null,
    ) = start { device.sendData(to, type, data, mediaUrl, replyTo, ttlSeconds) }

    @JvmOverloads
    fun allowPlain(conversation: String, allowed: Boolean = true) = start { device.allowPlain(conversation, allowed) }

    fun resend(user: String) = start { device.resend(user) }

    @JvmOverloads
    fun allowSharing(conversation: String, allowed: Boolean, text: String? = null) =
        start { device.allowSharing(conversation, allowed, text) }

    @JvmOverloads
    fun shareHistory(conversation: String, user: String, limit: Int, text: String? = null) =
        start { device.shareHistory(conversation, user, limit, text) }

    fun pin(conversation: String, id: String) = start { device.pin(conversation, id) }

    fun unpin(conversation: String, id: String) = start { device.unpin(conversation, id) }

    fun setContact(user: String, rule: ContactRule) = start { device.setContact(user, rule) }

    fun setStrangers(rule: ContactRule) = start { device.setStrangers(rule) }

    fun contacts() = start { device.contacts() }

    fun directName(user: String) = start { device.directName(user) }

    fun edit(number: Long, text: String) = start { device.edit(number, text) }

    @JvmOverloads
    fun delete(number: Long, forMe: Boolean = false) = start { device.delete(number, forMe) }

    fun react(number: Long, reaction: String?) = start { device.react(number, reaction) }

    fun evidence(message: Message) = start { device.evidence(message) }

    @JvmOverloads
    fun report(message: Message, reason: String = "", evidence: String? = null) =
        start { device.report(message, reason, evidence) }

    @JvmOverloads
    fun reportUser(conversation: String, user: String, reason: String = "") =
        start { device.reportUser(conversation, user, reason) }

    fun retry(number: Long) = start { device.retry(number) }

    fun cancel(number: Long) = start { device.cancel(number) }

    @JvmOverloads
    fun markRead(conversation: String, upTo: String? = null) = start { device.markRead(conversation, upTo) }

    @JvmOverloads
    fun block(user: String, blocked: Boolean = true) = start { device.block(user, blocked) }

    @JvmOverloads
    fun createConversation(
        conversation: String,
        members: List<String>,
        title: String? = null,
        avatar: String? = null,
        fields: Map<String, String>? = null,
    ) = start { device.createConversation(conversation, members, title, avatar, fields) }

    @JvmOverloads
    fun updateConversation(
        conversation: String,
        title: String? = null,
        retentionSeconds: Int? = null,
        avatar: String? = null,
        fields: Map<String, String>? = null,
    ) = start { device.updateConversation(conversation, title, retentionSeconds, avatar, fields) }

    fun settings(conversation: String) = start { device.settings(conversation) }

    @JvmOverloads
    fun updateSettings(conversation: String, maySend: Who? = null, mayAdd: Who? = null, history: History? = null) =
        start { device.updateSettings(conversation, maySend, mayAdd, history) }

    @JvmOverloads
    fun createConversation(conversation: String, encryption: Encryption, members: List<String>, title: String? = null) =
        start { device.createConversation(conversation, encryption, members, title) }

    @JvmOverloads
    fun createOrJoinConversation(
        conversation: String,
        members: List<String>,
        encryption: Encryption? = null,
        title: String? = null,
    ) = start { device.createOrJoinConversation(conversation, members, encryption, title) }

    @JvmOverloads
    fun createUnnamedConversation(members: List<String>, encryption: Encryption? = null, title: String? = null) =
        start { device.createUnnamedConversation(members, encryption, title) }

    fun setEncryption(conversation: String, encryption: Encryption) =
        start { device.setEncryption(conversation, encryption) }

    fun leave(conversation: String) = start { device.leave(conversation) }

    fun members(conversation: String) = start { device.members(conversation) }

    fun addMembers(conversation: String, members: List<String>) = start { device.addMembers(conversation, members) }

    fun removeMembers(conversation: String, members: List<String>) = start {
        device.removeMembers(conversation, members)
    }

    fun ban(conversation: String, users: List<String>) = start { device.ban(conversation, users) }

    fun unban(conversation: String, users: List<String>) = start { device.unban(conversation, users) }

    fun bans(conversation: String) = start { device.bans(conversation) }

    fun setRole(conversation: String, members: List<String>, role: Role) = start {
        device.setRole(conversation, members, role)
    }

    fun typing(conversation: String) = start { device.typing(conversation) }

    fun receipts(conversation: String, id: String) = start { device.receipts(conversation, id) }

    @JvmOverloads
    fun setProfile(
        name: String? = null,
        avatar: String? = null,
        fields: Map<String, String>? = null,
        hidePresence: Boolean? = null,
    ) = start { device.setProfile(name, avatar, fields, hidePresence) }

    fun profiles(users: List<String>) = start { device.profiles(users) }

    fun presence(user: String) = start { device.presence(user) }

    fun devices() = start { device.devices() }

    fun setPushToken(token: String?) = start { device.setPushToken(token) }

    @JvmOverloads
    fun person(user: String? = null) = start { device.person(user) }

    fun verify(user: String, digits: String?) = start { device.verify(user, digits) }

    fun compare(conversation: String) = start { device.compare(conversation) }

    fun link(name: String, digits: String) = start { device.link(name, digits) }

    fun linkWithoutArchive(name: String, digits: String) = start { device.linkWithoutArchive(name, digits) }

    fun unlink(name: String) = start { device.unlink(name) }

    fun resetDevices() = start { device.resetDevices() }

    fun createArchive() = start { device.createArchive() }

    fun archiveKey() = start { device.archiveKey() }

    fun forgetArchiveKey() = start { device.forgetArchiveKey() }

    fun syncArchive() = start { device.syncArchive() }

    fun shareArchive(name: String) = start { device.shareArchive(name) }

    @JvmOverloads
    fun joinArchive(recoveryKey: String? = null) = start { device.joinArchive(recoveryKey) }

    @JvmOverloads
    fun deleteArchive(recoveryKey: String? = null) = start { device.deleteArchive(recoveryKey) }

    fun suspend() = start { device.suspend() }

    fun resume() = start { device.resume() }

    fun networkChanged() = start { device.networkChanged() }

    fun reply(message: Message, text: String) = start { device.reply(message, text) }

    fun clear(conversation: String) = start { device.clear(conversation) }

    fun updateInbox(conversation: String, change: InboxChange) = start { device.updateInbox(conversation, change) }

    @JvmOverloads
    fun upload(conversation: String?, name: String, type: String, bytes: ByteArray, ttlSeconds: Int? = null) = start {
        device.upload(conversation, name, type, bytes, ttlSeconds)
    }

    fun files() = start { device.files() }

    fun deleteFile(id: String) = start { device.deleteFile(id) }

    fun download(mediaUrl: String) = start { device.download(mediaUrl) }

    /** Cancelling the future cancels the transfer. */
    @JvmOverloads
    fun uploadFile(
        conversation: String?,
        file: File,
        type: String,
        name: String = file.name,
        ttlSeconds: Int? = null,
        listener: Consumer<TransferProgress>? = null,
    ) = start { device.uploadFile(conversation, file, type, name, ttlSeconds, listener?.suspending()) }

    @JvmOverloads
    fun downloadFile(mediaUrl: String, file: File, listener: Consumer<TransferProgress>? = null) =
        start { device.downloadFile(mediaUrl, file, listener?.suspending()) }

    @JvmOverloads
    fun receive(allowPlain: Boolean = false) = start { device.receive(allowPlain) }

    // Undispatched, so that messages are queued in the order of the calls.
    private fun <T> start(call: suspend () -> T): CompletableFuture<T> =
        scope.future(start = CoroutineStart.UNDISPATCHED) { call() }

    private fun <T> listen(flow: Flow<T>, listener: Consumer<T>): CompletableFuture<Unit> = scope.future {
        flow.collect { listener.accept(it) }
    }

    companion object {
        /** See [Device.readPush]. */
        @JvmStatic
        @JvmOverloads
        fun readPush(options: DeviceOptions, push: Map<String, String>, timeoutMs: Int? = null) =
            CoroutineScope(Dispatchers.IO).future { Device.readPush(options, push, timeoutMs) }
    }
}

private fun Consumer<TransferProgress>.suspending(): ProgressListener = { accept(it) }
