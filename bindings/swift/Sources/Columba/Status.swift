public struct Status: Hashable, Decodable, Sendable {
    /// A device that has `stopped` can still be read; `error` says why it has stopped.
    public enum State: String, Decodable, Sendable {
        case offline, catchingUp, live, stopped, suspended
    }

    public let state: State
    /// Nobody encrypts for this device, so its `state` is `offline`. Link it from another one, or reset the user's devices if all are lost.
    public let needsLink: Bool
    /// Outgoing messages and changes that are waiting.
    public let queued: Int
    /// Outgoing messages and changes that need `retry` or `cancel`.
    public let failed: Int
    public let error: ColumbaError?
    public let archive: ArchiveStatus

    private enum CodingKeys: String, CodingKey {
        case state, queued, failed, error, archive
    }

    /// A further case of `State` would break every application's exhaustive `switch`.
    public init(from decoder: any Decoder) throws {
        let values = try decoder.container(keyedBy: CodingKeys.self)
        needsLink = try values.decode(String.self, forKey: .state) == "needsLink"
        state = needsLink ? .offline : try values.decode(State.self, forKey: .state)
        queued = try values.decode(Int.self, forKey: .queued)
        failed = try values.decode(Int.self, forKey: .failed)
        error = try values.decodeIfPresent(ColumbaError.self, forKey: .error)
        archive = try values.decode(ArchiveStatus.self, forKey: .archive)
    }
}

public struct ArchiveStatus: Hashable, Decodable, Sendable {
    public let exists: Bool
    /// The recovery key restores everything that this device has, or is sent.
    public let isCurrent: Bool
    /// `Device.archiveKey()` has yet to return the recovery key.
    public let keepsKey: Bool
    /// Until the recovery ends, this device keeps the decryption state of the user's other devices.
    public let isRecovering: Bool
    /// A device was removed that may have kept the recovery key. If it was stolen, replace the key.
    public let isKeyExposed: Bool
    public let isLoading: Bool
    /// Messages that this device has loaded.
    public let loaded: Int
    /// Messages that the archive lacks.
    public let unsaved: Int
    public let error: ColumbaError?

    private enum CodingKeys: String, CodingKey {
        case exists, keepsKey, loaded, unsaved, error
        case isCurrent = "current"
        case isRecovering = "recovering"
        case isKeyExposed = "keyExposed"
        case isLoading = "loading"
    }
}

/// A user's devices have changed or, if `isProblem`, something was rejected.
public struct Notice: Hashable, Decodable, Sendable {
    public let user: String
    public let text: String
    private let problem: Bool

    public var isProblem: Bool { problem }
}
