import Foundation

public struct Message: Identifiable, Hashable, Decodable, Sendable {
    /// Other users' messages are `received`. `delivered` and `read` mean by all other members.
    public enum State: String, Decodable, Sendable {
        case received, queued, sending, stored, delivered, read, failed
    }

    static let applicationTypes = 8...255

    /// Names the message on this device, and never changes.
    public let number: Int
    /// Names it on all devices; nil until it leaves the queue.
    public let messageID: String?
    public let conversation: String
    public let conversationID: String
    public let sender: String
    public let isOwn: Bool
    /// 1 text, 2 image, 3 file, 4 audio, 5 video, 6 system, or one of the application's from 8 to 255.
    public let type: Int
    public let text: String
    /// The `messageID` of the message that it answers.
    public let replyTo: String?
    /// The messages in its thread that are on this device.
    public let replyCount: Int
    public let state: State
    /// The state of the user's pending edit, deletion or reaction.
    public let change: State?
    /// Why it has failed, or has not left yet.
    public let failure: ColumbaError?
    /// Why it cannot be read.
    public let problem: ColumbaError?
    /// The device could not decrypt its text or, without a `problem`, its last edit, and has asked the sender for it.
    public let resend: Resend?
    /// If false, a node could have read or forged it.
    public let isEncrypted: Bool
    public let isEdited: Bool
    public let isDeleted: Bool
    /// It was deleted by a backend or an admin, and not by its sender.
    public let isModerated: Bool
    public let isPinned: Bool
    /// Messages just before this one may be missing from the device.
    public let hasGapBefore: Bool
    public let mentionsMe: Bool
    public let mediaURL: String?
    public let attachment: Attachment?
    public let reactions: [Reaction]
    /// Set for a row of `Device.story(of:window:)` that is no message. `sender` did it.
    public let story: Story?
    private let createdAtMs: Int64
    private let expiresAtMs: Int64?

    /// The `number`, so that a row keeps its identity when its message leaves the queue.
    public var id: Int { number }
    public var createdAt: Date { Date(milliseconds: createdAtMs) }
    public var expiresAt: Date? { expiresAtMs.map(Date.init(milliseconds:)) }

    /// What `Device.send(data:type:to:)` sent, or nil if it is no such value. Any member can send any value.
    public func data<Value: Decodable>(as valueType: Value.Type) -> Value? {
        Self.applicationTypes.contains(type) ? try? JSONDecoder().decode(valueType, from: Data(text.utf8)) : nil
    }

    private enum CodingKeys: String, CodingKey {
        case number, conversation, sender, type, text, replyTo, replyCount, state, change, failure, problem
        case mentionsMe, attachment, reactions, story, resend, createdAtMs, expiresAtMs
        case messageID = "id"
        case conversationID = "conversationId"
        case isOwn = "own"
        case isEncrypted = "encrypted"
        case isEdited = "edited"
        case isDeleted = "deleted"
        case isModerated = "moderated"
        case isPinned = "pinned"
        case hasGapBefore = "gapBefore"
        case mediaURL = "mediaUrl"
    }
}

public enum Resend: String, Decodable, Sendable {
    case waiting, failed
}

public struct Reaction: Hashable, Decodable, Sendable {
    public let text: String
    public let count: Int
    private let own: Bool

    public var isOwn: Bool { own }
}

public struct Story: Hashable, Decodable, Sendable {
    /// `earlier` stands for encrypted messages from before the user or this device joined.
    public enum Kind: String, Decodable, Sendable {
        case created, joined, left, renamed, encrypted, earlier
    }

    public let kind: Kind
    /// Up to 100 of the `total` affected.
    public let users: [String]
    public let total: Int
    /// The new title, if it is known.
    public let title: String
}

public struct Receipt: Hashable, Decodable, Sendable {
    public enum Status: String, Decodable, Sendable {
        case sent, delivered, read
    }

    public let user: String
    public let status: Status
}
