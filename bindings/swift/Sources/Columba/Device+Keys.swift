/// The user's devices, safety numbers and the archive of encrypted history.
extension Device {
    /// The user's devices that the cluster knows, linked or not.
    public func devices() async throws -> [KnownDevice] {
        try await session.call("devices").decode("result", "devices")
    }

    /// A user's linked devices and safety number; by default, those of the device's own user.
    public func person(_ user: String? = nil) async throws -> Person {
        try await session.call("person", ["user": user]).decode("result")
    }

    /// Records the safety number that a user reported, or throws `wrongKey`. Nil undoes it.
    public func verify(_ user: String, digits: String?) async throws {
        try await session.call("verify", ["user": user, "digits": digits])
    }

    public func compare(_ conversation: String) async throws -> GroupComparison {
        try await session.call("compare", ["conversation": conversation]).decode("result")
    }

    /// Admits another device of the user, by the digits of its `person()`. It joins this device's archive by itself.
    public func link(_ device: String, digits: String) async throws {
        try await session.call("link", ["device": device, "digits": digits])
    }

    /// As `link`, but that device gets no history, and saves nothing to the archive.
    public func linkWithoutArchive(_ device: String, digits: String) async throws {
        try await session.call("link", ["device": device, "digits": digits, "withoutArchive": true])
    }

    /// Removes one of the user's devices permanently.
    public func unlink(_ device: String) async throws {
        try await session.call("unlink", ["device": device])
    }

    /// Makes this the user's only device, after the others were lost. Contacts are notified.
    public func resetDevices() async throws {
        try await session.call("resetDevices")
    }

    /// Saves the encrypted history on the nodes from now on, and returns its recovery key, which it does not keep.
    public func createArchive() async throws -> String {
        try await session.call("createArchive").decode("result", "recoveryKey")
    }

    /// Returns, once, a key that `createArchive` could not return or that an earlier release has stored.
    public func archiveKey() async throws -> String {
        try await session.call("archiveKey").decode("result", "recoveryKey")
    }

    /// Erases the key of `archiveKey` unread.
    public func forgetArchiveKey() async throws {
        try await session.call("forgetArchiveKey")
    }

    /// Waits until all history is saved.
    public func syncArchive() async throws {
        try await session.call("syncArchive")
    }

    /// Lets a linked device call `joinArchive` without the key.
    public func shareArchive(with device: String) async throws {
        try await session.call("shareArchive", ["device": device])
    }

    /// Loads the history that another device has saved.
    public func joinArchive(recoveryKey: String? = nil) async throws {
        try await session.call("joinArchive", ["recoveryKey": recoveryKey])
    }

    public func deleteArchive(recoveryKey: String? = nil) async throws {
        try await session.call("deleteArchive", ["recoveryKey": recoveryKey])
    }
}
