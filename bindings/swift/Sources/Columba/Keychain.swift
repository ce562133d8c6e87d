import Foundation

#if canImport(Security)
    import Security

    /// The application's one store key. Each file derives its own key from it, with a random salt.
    enum Keychain {
        private static let keyBytes = 32

        /// Nil if there is none, as on another phone.
        static func key(group: String?) throws -> Data? {
            var query = item(group: group)
            query[kSecReturnData] = true
            var found: CFTypeRef?
            let status = SecItemCopyMatching(query as CFDictionary, &found)
            guard status == errSecSuccess || status == errSecItemNotFound else { throw failure(status) }
            return found as? Data
        }

        static func keyCreatedIfMissing(group: String?) throws -> Data? {
            if let key = try key(group: group) { return key }
            var new = item(group: group)
            // Pushes arrive while the phone is locked.
            new[kSecAttrAccessible] = kSecAttrAccessibleAfterFirstUnlockThisDeviceOnly
            new[kSecValueData] = Data((0..<keyBytes).map { _ in UInt8.random(in: .min ... .max) })
            let status = SecItemAdd(new as CFDictionary, nil)
            guard status == errSecSuccess || status == errSecDuplicateItem else { throw failure(status) }
            return try key(group: group)
        }

        private static func item(group: String?) -> [CFString: Any] {
            var item: [CFString: Any] = [
                kSecClass: kSecClassGenericPassword, kSecAttrService: "columba", kSecAttrAccount: "store-key",
            ]
            item[kSecAttrAccessGroup] = group
            return item
        }

        private static func failure(_ status: OSStatus) -> ColumbaError {
            ColumbaError(.io, "cannot use the keychain: status \(status)")
        }
    }
#else
    /// Without a keychain, a new device needs the application's secret.
    enum Keychain {
        static func key(group: String?) throws -> Data? { nil }
        static func keyCreatedIfMissing(group: String?) throws -> Data? { nil }
    }
#endif
