import Foundation

#if canImport(FoundationNetworking)
    import FoundationNetworking
#endif

/// Where a device keeps its files, and how it logs in.
public struct DeviceOptions: Sendable {
    /// Holds one device's keys and messages.
    public var folder: URL
    /// The gateway's URL.
    public var url: URL
    /// Fetches a JWT from the application's backend, whenever the device needs a new one.
    public var token: @Sendable () async throws -> String
    /// The token's `sub` claim. If this is set and the device's name is known, the device opens without a token.
    public var user: String?
    /// The token's `did` claim. If the token has none, a new device gets a random name, and keeps it in `folder`.
    public var device: String?
    /// 32 random bytes that encrypt the folder's files. By default, a new device uses a key in the keychain.
    public var storeKey: Data?
    /// Encrypts the files instead of `storeKey`. Deriving its key takes more memory than an extension has.
    public var passphrase: String?
    /// The access group of the default key. Name the App Group, so that an extension can read that key.
    public var keychainGroup: String?
    /// Lets a new device do without a key. Whoever can read `folder` then has its keys and messages.
    public var plainFiles = false
    /// For each request, with its retries.
    public var timeout: TimeInterval?
    /// Lets the server remove encrypted messages from this device, as moderators need to.
    public var allowsModeration = false
    /// Writes without encryption where the nodes report `Encryption.plain`, unless the device knows better.
    public var trustsPlain = false
    /// Opens the WebSocket. Give one of your own to pin certificates or to avoid cellular networks. It must not be a
    /// background session, and must stay valid until the device is closed. On Linux, only the default works.
    public var urlSession: URLSession = WebSocket.defaultSession

    public init(folder: URL, url: URL, token: @escaping @Sendable () async throws -> String) {
        self.folder = folder
        self.url = url
        self.token = token
    }
}
