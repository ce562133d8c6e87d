import Foundation

private let randomDigits = 12

/// A device's folder, its key, and the name that a device gives itself if its token names only the user.
struct DeviceFolder {
    let url: URL

    private var nameFile: URL { url.appendingPathComponent("name") }

    private var hasDevice: Bool {
        FileManager.default.fileExists(atPath: url.appendingPathComponent("store.keys").path)
    }

    func create() throws {
        let path = try url.localPath()
        try reporting("create") {
            try FileManager.default.createDirectory(
                atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
            #if canImport(Darwin)
                // A restored copy has outdated keys, and the keychain's key does not move to another phone.
                var (folder, values) = (url, URLResourceValues())
                values.isExcludedFromBackup = true
                try folder.setResourceValues(values)
            #endif
        }
    }

    /// The application's key, or else the keychain's for a new folder and for one that was created with it.
    func storeKey(_ options: DeviceOptions, readOnly: Bool) throws -> Data? {
        guard options.storeKey == nil, options.passphrase == nil else { return options.storeKey }
        let marker = url.appendingPathComponent("keychain")
        guard !hasDevice, !readOnly else {
            guard FileManager.default.fileExists(atPath: marker.path) else { return nil }
            return try Keychain.key(group: options.keychainGroup)
        }
        guard !options.plainFiles, let key = try Keychain.keyCreatedIfMissing(group: options.keychainGroup) else {
            try? FileManager.default.removeItem(at: marker)
            return nil
        }
        try reporting("write to") { try Data().write(to: marker, options: .atomic) }
        return key
    }

    /// The name that `generateName` gave the device.
    func storedName() throws -> String? {
        guard FileManager.default.fileExists(atPath: nameFile.path) else { return nil }
        return try reporting("read the device's name in") {
            try String(contentsOf: nameFile, encoding: .utf8).trimmingCharacters(in: .whitespacesAndNewlines)
        }
    }

    /// Names a new device that its token does not name. The name is on disk before the keys that it is bound to.
    func generateName(token: String) throws -> String? {
        guard !hasDevice, namesOnlyTheUser(token) else { return nil }
        let name = "swift-" + UUID().uuidString.suffix(randomDigits).lowercased()
        let draft = nameFile.appendingPathExtension(name)
        try reporting("store the device's name in") {
            try Data(name.utf8).write(to: draft)
            let handle = try FileHandle(forWritingTo: draft)
            try handle.synchronize()
            try handle.close()
            try FileManager.default.moveItem(at: draft, to: nameFile)
        }
        return name
    }

    private func reporting<Result>(_ action: String, _ body: () throws -> Result) throws -> Result {
        do {
            return try body()
        } catch {
            throw ColumbaError(.io, "cannot \(action) \(url.path): \(error.localizedDescription)")
        }
    }
}

// The library reports a malformed token.
private func namesOnlyTheUser(_ token: String) -> Bool {
    struct Claims: Decodable {
        let did: String?
    }
    guard let part = token.components(separatedBy: ".").dropFirst().first else { return false }
    let digits = part.replacingOccurrences(of: "-", with: "+").replacingOccurrences(of: "_", with: "/")
    let padding = String(repeating: "=", count: (4 - digits.count % 4) % 4)
    guard let json = Data(base64Encoded: digits + padding) else { return false }
    return (try? JSONDecoder().decode(Claims.self, from: json)).map { $0.did == nil } ?? false
}
