package columba

import kotlinx.serialization.SerialName
import kotlinx.serialization.Serializable
import kotlinx.serialization.json.JsonElement

internal const val APPLICATION_TYPE_MIN = 8

/** [code] is a name from Columba's error reference, such as `NOT_A_MEMBER`. */
@Serializable
data class Failure(val code: String, val message: String, val retryable: Boolean = false)

class ColumbaException(val failure: Failure) : RuntimeException("${failure.code}: ${failure.message}") {
    val code: String get() = failure.code
}

/** What [Device.events] reports. */
sealed interface Event

/** A device that is [STOPPED] can still be read; [Status.error] says why it has stopped. */
@Serializable
enum class ConnectionState {
    OFFLINE,

    @SerialName("catchingUp")
    CATCHING_UP,
    LIVE,
    STOPPED,
    SUSPENDED,

    /** Nobody encrypts for this device. Link it from another one, or reset the user's devices if all are lost. */
    @SerialName("needsLink")
    NEEDS_LINK,
}

/** [queued] and [failed] count outgoing messages and changes. */
@Serializable
data class Status(
    val state: ConnectionState,
    val queued: Int,
    val failed: Int,
    val archive: ArchiveStatus,
    val error: Failure? = null,
) : Event

/** A user's devices have changed or, if [problem] is set, something was rejected. Show it. */
@Serializable
data class Notice(val user: String, val text: String, val problem: Boolean) : Event

/** [LEFT] includes removals and bans. [CHANGED] is a role or a setting. */
enum class MembersChangeKind { JOINED, LEFT, CHANGED }

/** It is reported once, and is not stored. */
@Serializable
data class MembersChange(
    val conversation: String,
    val change: MembersChangeKind,
    /** At most 100. */
    val users: List<String>,
    /** Empty if a backend did it. */
    val by: String,
) : Event

/** The [TokenSource] has thrown, or returned an unusable token. It will be called again. */
data class TokenFailure(val cause: Throwable) : Event

/** [loaded] and [unsaved] count messages. */
@Serializable
data class ArchiveStatus(
    val exists: Boolean,
    val loading: Boolean,
    val loaded: Long,
    val unsaved: Long,
    val error: Failure? = null,
    /** The recovery key restores everything that this device has, or is sent. */
    val current: Boolean = false,
    /** [Device.archiveKey] has yet to return the recovery key. */
    val keepsKey: Boolean = false,
    /** Until the recovery ends, this device keeps a key that reads as much as the recovery key. */
    val recovering: Boolean = false,
    /** A device was removed that may have kept the recovery key. If it was stolen, replace the key. */
    val keyExposed: Boolean = false,
)

/** Other users' messages are [RECEIVED]. [DELIVERED] and [READ] mean by all other members. */
enum class MessageState { RECEIVED, QUEUED, SENDING, STORED, DELIVERED, READ, FAILED }

@Serializable
data class Message(
    /** Names the message on this device, and never changes. */
    val number: Long,
    /** Names it on all devices; null until it leaves the queue. */
    val id: String? = null,
    val conversation: String,
    val sender: String,
    val own: Boolean,
    val text: String,
    val createdAtMs: Long,
    val expiresAtMs: Long? = null,
    /** The [id] of the message that it answers. */
    val replyTo: String? = null,
    /** The messages in its thread that are on this device. */
    val replyCount: Int,
    val state: MessageState,
    /** The state of the user's pending edit, deletion or reaction. */
    val change: MessageState? = null,
    /** Why it has failed, or has not left yet. */
    val failure: Failure? = null,
    /** If false, a node could have read or forged it. */
    val encrypted: Boolean,
    val edited: Boolean,
    val deleted: Boolean,
    /** Messages just before this one may be missing from the device. */
    val gapBefore: Boolean,
    val mentionsMe: Boolean,
    /** Why it cannot be read. */
    val problem: Failure? = null,
    val mediaUrl: String? = null,
    val attachment: Attachment? = null,
    val reactions: List<Reaction>,
    /** 1 text, 2 image, 3 file, 4 audio, 5 video, 6 system, or one of the application's from 8 to 255. */
    val type: Int = 1,
    val pinned: Boolean = false,
    /** It was deleted by a backend or an admin, and not by its sender. */
    val moderated: Boolean = false,
) {
    /** The [Conversation.id] of its [conversation]. */
    var conversationId: String = ""
        internal set

    /** The device could not decrypt its text or, without a [problem], its last edit, and has asked the sender. */
    var resend: Resend? = null
        internal set

    /** Set for a row of [Device.story] that is no message. [sender] did it. */
    var story: Story? = null
        internal set

    /** [text], parsed, if the type is the application's and the text is JSON. Any member can send any value. */
    val data: JsonElement?
        get() = if (type < APPLICATION_TYPE_MIN) null else runCatching { json.parseToJsonElement(text) }.getOrNull()
}

enum class Resend { WAITING, FAILED }

/** [EARLIER] stands for encrypted messages from before the user or this device joined. */
enum class StoryKind { CREATED, JOINED, LEFT, RENAMED, ENCRYPTED, EARLIER }

/** [users] names up to 100 of the [total] affected. [title] is the new one, if it is known. */
@Serializable
data class Story(val kind: StoryKind, val users: List<String>, val total: Int, val title: String)

/** The only kind of message that the nodes accept in a conversation. [ENCRYPTED] is permanent. */
enum class Encryption { PLAIN, ENCRYPTED }

/** As the sender states it: do not use [name] as a path. */
@Serializable
data class Attachment(val name: String, val type: String, val bytes: Long)

@Serializable
data class Reaction(val text: String, val count: Long, val own: Boolean)

@Serializable
data class Conversation(
    val name: String,
    /** Members choose it freely, so show only a [direct] conversation as a person. */
    val title: String,
    val avatar: String,
    val fields: Map<String, String>,
    val direct: Boolean,
    /** Who brought the user into the group. */
    val addedBy: String? = null,
    /** The user's own, once it is known. */
    val role: Role? = null,
    val unread: Long,
    /** Who is typing, such as "ann, bob". */
    val typing: String,
    val draft: String,
    val activeMs: Long,
    val mutedUntilMs: Long,
    val readUpTo: String? = null,
    val newest: Message? = null,
    val encrypted: Boolean,
    val archived: Boolean,
    val pinned: Boolean,
    val markedUnread: Boolean,
    val left: Boolean,
    val request: Boolean,
) {
    /** Names it in pushes. Once the device knows the conversation, methods accept this in place of the [name]. */
    var id: String = ""
        internal set

    /** Null if it is not set, or not known yet. */
    var encryption: Encryption? = null
        internal set

    /** What is written now can be shared with later members: see [Device.allowSharing]. */
    var allowsSharing: Boolean = false
        internal set
}

/** Newest first. A page of [Device.messages] has its [conversation]. */
@Serializable
data class Page<T>(
    val items: List<T>,
    /** Whether there may be older rows. */
    val hasMore: Boolean,
    val conversation: Conversation? = null,
    val hasNewer: Boolean = false,
    /** Whether rows that the device lacks are being fetched. */
    val loading: Boolean = false,
)

/** [ADMINS] includes owners. */
enum class Who { ALL, ADMINS }

/** Which unencrypted messages a user who is added later can read. */
@Serializable
enum class History {
    ALL,

    @SerialName("sinceJoining")
    SINCE_JOINING,
}

/** A retention of 0 keeps messages. A [channel] is a large conversation, which has no typing events. */
@Serializable
data class GroupSettings(
    val maySend: Who,
    val mayAdd: Who,
    val history: History,
    val retentionSeconds: Long,
    val channel: Boolean,
) {
    /** Null if it is not set. */
    var encryption: Encryption? = null
        internal set
}

/** With [ASKS], the other user's conversations arrive as message requests. [UNSET] leaves it to the rule for strangers. */
enum class ContactRule { UNSET, ALLOWED, ASKS, BLOCKED }

@Serializable
data class Contact(val user: String, val rule: ContactRule)

@Serializable
data class Contacts(val contacts: List<Contact>, val strangers: ContactRule)

/** The user's own settings for a conversation. Those that are null stay as they are. */
class InboxChange(
    var archived: Boolean? = null,
    var pinned: Boolean? = null,
    var markedUnread: Boolean? = null,
    var mutedUntilMs: Long? = null,
    var draft: String? = null,
    /** Accepts a message request. */
    var accepted: Boolean? = null,
)

/** Empty if the user has set nothing, or has blocked this one. Profiles are not encrypted. */
@Serializable
data class Profile(
    val user: String,
    /** For display. It is not unique. */
    val name: String,
    /** Any line of text that the user chose, such as a URL or the `mediaUrl` of an upload. */
    val avatar: String,
    val fields: Map<String, String>,
    /** Reported only to that user. */
    val hidePresence: Boolean,
)

enum class Role { MEMBER, ADMIN, OWNER }

@Serializable
data class Member(val user: String, val role: Role)

enum class ReceiptStatus { SENT, DELIVERED, READ }

@Serializable
data class Receipt(val user: String, val status: ReceiptStatus)

@Serializable
data class Presence(val online: Boolean, val lastSeenMs: Long)

@Serializable
data class KnownDevice(val name: String, val online: Boolean, val lastSeenMs: Long)

@Serializable
data class LinkedDevice(val name: String, val sinceMs: Long)

@Serializable
data class Person(
    val user: String,
    val devices: List<LinkedDevice>,
    /** The safety number; for the device's own user, the digits that link this device. */
    val digits: String,
    val verified: Boolean,
    /** Whether this device is one of its own user's. */
    val linked: Boolean,
    /** Why the device list that the nodes show was rejected. */
    val problem: String? = null,
)

/** Members who see the same group have the same [digits]. Those [waiting] cannot read yet. */
@Serializable
data class Group(val epoch: Long, val deviceCount: Int, val digits: String, val waiting: List<String>)
