import Foundation

/// Managing conversations. These calls need the network.
extension Device {
    /// The user becomes its owner. A name that exists fails with `alreadyExists`, except for that of the user's own
    /// direct conversation. The nodes can read the title, avatar and fields.
    public func createConversation(
        _ name: String, members: [String], encryption: Encryption? = nil, title: String? = nil,
        avatar: String? = nil, fields: [String: String]? = nil
    ) async throws {
        let arguments: Arguments = [
            "conversation": name, "members": members, "encryption": encryption, "title": title, "avatar": avatar,
            "fields": fields,
        ]
        try await session.call("createConversation", arguments)
    }

    /// If the name exists and the user is a member, adds the missing members, whoever owns it. Returns the name.
    @discardableResult
    public func createOrJoinConversation(
        _ name: String, members: [String], encryption: Encryption? = nil, title: String? = nil
    ) async throws -> String {
        let arguments: Arguments = ["conversation": name, "members": members, "encryption": encryption, "title": title]
        return try await session.call("createOrJoinConversation", arguments).decode("result", "conversation")
    }

    /// Creates a conversation under a generated name, and returns that name.
    public func createUnnamedConversation(
        members: [String], encryption: Encryption? = nil, title: String? = nil
    ) async throws -> String {
        let arguments: Arguments = ["members": members, "encryption": encryption, "title": title]
        return try await session.call("createUnnamedConversation", arguments).decode("result", "conversation")
    }

    /// Nil leaves a setting as it is. A `retention` of 0 keeps messages. `fields` replaces all fields.
    public func updateConversation(
        _ conversation: String, title: String? = nil, avatar: String? = nil, fields: [String: String]? = nil,
        encryption: Encryption? = nil, retention: TimeInterval? = nil, maySend: GroupSettings.Who? = nil,
        mayAdd: GroupSettings.Who? = nil, history: GroupSettings.History? = nil
    ) async throws {
        let arguments: Arguments = [
            "conversation": conversation, "title": title, "avatar": avatar, "fields": fields,
            "encryption": encryption, "retentionSeconds": retention?.wholeSeconds, "maySend": maySend,
            "mayAdd": mayAdd, "history": history,
        ]
        try await session.call("updateConversation", arguments)
    }

    public func settings(of conversation: String) async throws -> GroupSettings {
        try await session.call("settings", ["conversation": conversation]).decode("result")
    }

    public func leave(_ conversation: String) async throws {
        try await session.call("leave", ["conversation": conversation])
    }

    public func members(of conversation: String) async throws -> [Member] {
        try await session.call("members", ["conversation": conversation]).decode("result", "members")
    }

    /// They can read what is sent from now on.
    public func addMembers(_ users: [String], to conversation: String) async throws {
        try await session.call("addMembers", ["conversation": conversation, "members": users])
    }

    public func removeMembers(_ users: [String], from conversation: String) async throws {
        try await session.call("removeMembers", ["conversation": conversation, "members": users])
    }

    public func setRole(_ role: Role, of users: [String], in conversation: String) async throws {
        try await session.call("setRole", ["conversation": conversation, "members": users, "role": role])
    }

    /// Removes users, members or not, so that nobody can add them. Bans are for admins and owners.
    public func ban(_ users: [String], from conversation: String) async throws {
        try await session.call("ban", ["conversation": conversation, "members": users])
    }

    /// Adds nobody back.
    public func unban(_ users: [String], from conversation: String) async throws {
        try await session.call("unban", ["conversation": conversation, "members": users])
    }

    public func bans(in conversation: String) async throws -> [String] {
        try await session.call("bans", ["conversation": conversation]).decode("result", "users")
    }

    /// For all members, up to 50 messages. The nodes see which ones are pinned.
    public func pin(_ messageID: String, in conversation: String) async throws {
        try await session.call("pin", ["conversation": conversation, "id": messageID])
    }

    public func unpin(_ messageID: String, in conversation: String) async throws {
        try await session.call("unpin", ["conversation": conversation, "id": messageID])
    }

    /// Shows the user as typing. Repeat it every five seconds.
    public func typing(in conversation: String) async throws {
        try await session.call("typing", ["conversation": conversation])
    }

    public func receipts(of messageID: String, in conversation: String) async throws -> [Receipt] {
        try await session.call("receipts", ["conversation": conversation, "id": messageID]).decode("result", "receipts")
    }
}
