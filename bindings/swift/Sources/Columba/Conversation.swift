import Foundation

public struct Conversation: Identifiable, Hashable, Decodable, Sendable {
    /// As pushes carry it.
    public let id: String
    public let name: String
    /// Members choose it freely, so show only a direct conversation as a person.
    public let title: String
    public let avatar: String
    public let fields: [String: String]
    public let isDirect: Bool
    /// Who brought the user into the group.
    public let addedBy: String?
    /// The user's own, once it is known.
    public let role: Role?
    public let unread: Int
    /// Who is typing, such as "ann, bob".
    public let typing: String
    public let draft: String
    /// The `messageID` of the user's read position.
    public let readUpTo: String?
    public let newest: Message?
    public let isEncrypted: Bool
    /// Nil if it is not set, or not known yet.
    public let encryption: Encryption?
    /// What is written now can be shared with later members: see `Device.allowSharing(in:_:text:)`.
    public let allowsSharing: Bool
    public let isArchived: Bool
    public let isPinned: Bool
    public let isMarkedUnread: Bool
    public let hasLeft: Bool
    public let isRequest: Bool
    private let activeMs: Int64
    private let mutedUntilMs: Int64

    /// The time of the newest message.
    public var activeAt: Date? { Date(nonzero: activeMs) }
    public var mutedUntil: Date? { Date(nonzero: mutedUntilMs) }

    private enum CodingKeys: String, CodingKey {
        case id, name, title, avatar, fields, addedBy, role, unread, typing, draft, readUpTo, newest, encryption
        case activeMs, mutedUntilMs, allowsSharing
        case isDirect = "direct"
        case isEncrypted = "encrypted"
        case isArchived = "archived"
        case isPinned = "pinned"
        case isMarkedUnread = "markedUnread"
        case hasLeft = "left"
        case isRequest = "request"
    }
}

/// The only kind of message that the nodes accept in a conversation. `encrypted` is permanent.
public enum Encryption: String, Codable, Sendable {
    case plain, encrypted
}

public enum Role: String, Codable, Sendable {
    case member, admin, owner
}

public struct Member: Hashable, Decodable, Sendable {
    public let user: String
    public let role: Role
}

public struct GroupSettings: Hashable, Decodable, Sendable {
    /// `admins` includes owners.
    public enum Who: String, Codable, Sendable {
        case all, admins
    }

    /// Which unencrypted messages a user who is added later can read.
    public enum History: String, Codable, Sendable {
        case all, sinceJoining
    }

    public let maySend: Who
    public let mayAdd: Who
    public let history: History
    /// Nil if it is not set.
    public let encryption: Encryption?
    private let retentionSeconds: TimeInterval
    private let channel: Bool

    /// 0 keeps messages.
    public var retention: TimeInterval { retentionSeconds }
    /// A channel is a large conversation, which has no typing events.
    public var isChannel: Bool { channel }
}

/// It is reported once, and is not stored.
public struct MembersChange: Hashable, Decodable, Sendable {
    /// `left` includes removals and bans. `changed` is a role or a setting.
    public enum Kind: String, Decodable, Sendable {
        case joined, left, changed
    }

    public let conversation: String
    public let change: Kind
    /// At most 100.
    public let users: [String]
    /// Empty if a backend did it.
    public let by: String
}

/// Members who see the same group have the same `digits`.
public struct GroupComparison: Hashable, Decodable, Sendable {
    public let epoch: Int
    public let deviceCount: Int
    public let digits: String
    /// The members who cannot read yet.
    public let waiting: [String]
}
