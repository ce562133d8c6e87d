import Foundation

/// Writing and changing messages. These calls queue their change on disk, and work offline unless they say otherwise.
extension Device {
    /// Queues a message, and returns its number. `replyTo` is a number too. After `ttl`, the message expires.
    @discardableResult
    public func send(
        _ text: String, to conversation: String, mediaURL: String? = nil, replyTo: Int? = nil,
        mentions: [String]? = nil, mentionsEveryone: Bool = false, ttl: TimeInterval? = nil
    ) async throws -> Int {
        let arguments: Arguments = [
            "to": conversation, "text": text, "mediaUrl": mediaURL, "replyTo": replyTo, "mentions": mentions,
            "mentionsEveryone": mentionsEveryone, "ttlSeconds": ttl?.wholeSeconds,
        ]
        return try await session.call("send", arguments).decode("result", "number")
    }

    /// Queues a message for the direct conversation with a user, which is created if necessary.
    @discardableResult
    public func send(_ text: String, toUser user: String, mediaURL: String? = nil) async throws -> Int {
        try await session.call("send", ["toUser": user, "text": text, "mediaUrl": mediaURL]).decode("result", "number")
    }

    /// Queues JSON in place of a text. `type` is the application's, from 8 to 255. See `Message.data(as:)`.
    @discardableResult
    public func send(
        data: some Encodable & Sendable, type: Int, to conversation: String, mediaURL: String? = nil,
        replyTo: Int? = nil, ttl: TimeInterval? = nil
    ) async throws -> Int {
        guard Message.applicationTypes.contains(type) else {
            throw ColumbaError(.invalid, "type must be in \(Message.applicationTypes), not \(type)")
        }
        let arguments: Arguments = [
            "to": conversation, "messageType": type, "text": try jsonText(of: data), "mediaUrl": mediaURL,
            "replyTo": replyTo, "ttlSeconds": ttl?.wholeSeconds,
        ]
        return try await session.call("send", arguments).decode("result", "number")
    }

    @discardableResult
    public func reply(to message: Message, _ text: String) async throws -> Int {
        try await send(text, to: message.conversation, replyTo: message.number)
    }

    public func edit(_ number: Int, text: String) async throws {
        try await session.call("edit", ["number": number, "text": text])
    }

    public func delete(_ number: Int, onlyForMe: Bool = false) async throws {
        try await session.call("delete", ["number": number, "forMe": onlyForMe])
    }

    /// Sets the user's one reaction to a message. Nil removes it.
    public func react(to number: Int, with reaction: String?) async throws {
        try await session.call("react", ["number": number, "reaction": reaction])
    }

    /// Queues a failed message or change again.
    public func retry(_ number: Int) async throws {
        try await session.call("retry", ["number": number])
    }

    /// Discards a message or change that has failed or not left yet.
    public func cancel(_ number: Int) async throws {
        try await session.call("cancel", ["number": number])
    }

    /// By default, up to the newest message.
    public func markRead(_ conversation: String, upTo messageID: String? = nil) async throws {
        try await session.call("markRead", ["conversation": conversation, "upTo": messageID])
    }

    /// Permanently removes the messages so far, from all devices of this user alone.
    public func clear(_ conversation: String) async throws {
        try await session.call("clear", ["conversation": conversation])
    }

    /// Changes the user's own settings for a conversation. Nil leaves a setting as it is. `.distantPast` unmutes, and
    /// `accepted` accepts a message request.
    public func updateInbox(
        _ conversation: String, archived: Bool? = nil, pinned: Bool? = nil, markedUnread: Bool? = nil,
        mutedUntil: Date? = nil, draft: String? = nil, accepted: Bool? = nil
    ) async throws {
        let arguments: Arguments = [
            "conversation": conversation, "archived": archived, "pinned": pinned, "markedUnread": markedUnread,
            "mutedUntilMs": mutedUntil?.milliseconds, "draft": draft, "accepted": accepted,
        ]
        try await session.call("updateInbox", arguments)
    }

    /// Approves that the user's new device, of which a notice has told, gets this one's messages of the last 14 days.
    public func resend(to user: String) async throws {
        try await session.call("resend", ["user": user])
    }

    /// Lets this device write to a conversation without encryption, as large channels and members without devices
    /// need. Call it before the first `send` there. Throws `notAllowed` if the conversation is already encrypted.
    public func allowPlain(in conversation: String, _ allowed: Bool = true) async throws {
        try await session.call("allowPlain", ["conversation": conversation, "allowed": allowed])
    }

    /// Decides for all members whether messages from now on can be shared with later members. `text` tells them.
    public func allowSharing(in conversation: String, _ allowed: Bool, text: String? = nil) async throws {
        try await session.call("allowSharing", ["conversation": conversation, "allowed": allowed, "text": text])
    }

    /// Tells the group with `text`, and gives the user up to `limit` of the newest shareable messages.
    /// Returns how many.
    @discardableResult
    public func shareHistory(
        of conversation: String, with user: String, limit: Int, text: String? = nil
    ) async throws -> Int {
        let arguments: Arguments = ["conversation": conversation, "user": user, "limit": limit, "text": text]
        return try await session.call("shareHistory", arguments).decode("result", "count")
    }

    /// The name of the direct conversation with a user.
    public func directName(with user: String) async throws -> String {
        try await session.call("directName", ["user": user]).decode("result", "conversation")
    }

    /// The message's text and signature for a later `report`, whatever its sender does meanwhile.
    public func evidence(of message: Message) async throws -> String {
        try await session.call("evidence", ["number": message.number]).decode("result", "evidence")
    }

    /// Reveals this one message to the backend, with proof of its sender. It needs the network.
    public func report(_ message: Message, reason: String = "", evidence kept: String? = nil) async throws {
        let proof = if let kept { kept } else { try await evidence(of: message) }
        let arguments: Arguments = [
            "conversation": message.conversation, "id": message.messageID, "user": message.sender, "reason": reason,
            "evidence": proof,
        ]
        try await session.call("report", arguments)
    }
}
