import Foundation

// Notices can arrive before the application reads them.
private let noticesKept = 1000

/// An open bridge with its calls, watches and events. It supplies tokens, and closes when nothing refers to it.
final class Session: Sendable {
    struct Events: Sendable {
        let statuses = Broadcast<Status>(capacity: 1)
        let notices = Broadcast<Notice>(capacity: noticesKept)
        let membersChanges = Broadcast<MembersChange>(capacity: noticesKept)
        let tokenRequests = Broadcast<Void>(capacity: 1)
        let tokenFailures = Broadcast<any Error>(capacity: 1)

        func send(_ name: String, _ output: Output) throws {
            switch name {
            case "status": statuses.send(try output.decode("status"))
            case "notice": notices.send(try output.decode())
            case "members": membersChanges.send(try output.decode())
            case "token": tokenRequests.send(())
            default: break
            }
        }

        func finish() {
            statuses.finish()
            notices.finish()
            membersChanges.finish()
            tokenRequests.finish()
            tokenFailures.finish()
        }
    }

    let user: String
    let device: String
    let events: Events
    let driver: Driver
    private let supplyingTokens: Task<Void, Never>

    init(_ options: DeviceOptions, device: String?, token: String?, readOnly: Bool) async throws {
        guard options.storeKey?.isEmpty != true else {
            throw ColumbaError(.invalid, "storeKey is empty: give 32 bytes, or nil")
        }
        let settings = try jsonText(arguments: [
            "folder": try options.folder.localPath(),
            "url": options.url.absoluteString,
            "token": token,
            "user": options.user,
            "device": device,
            "passphrase": options.passphrase,
            "plainFiles": options.plainFiles,
            "timeoutMs": options.timeout?.milliseconds,
            "allowModeration": options.allowsModeration,
            "trustPlain": options.trustsPlain,
            "readOnly": readOnly,
        ])
        let events = Events()
        let driver = Driver { name, output in
            do { try events.send(name, output) } catch { assertionFailure("cannot decode an event: \(error)") }
        }
        do {
            let key = try DeviceFolder(url: options.folder).storeKey(options, readOnly: readOnly) ?? Data()
            let owner = try await driver.open(settings: settings, key: key, session: options.urlSession)
            self.user = try owner.decode("result", "user")
            self.device = try owner.decode("result", "device")
        } catch {
            driver.stop()
            await driver.waitUntilStopped()
            throw error
        }
        self.events = events
        self.driver = driver
        self.supplyingTokens = Task { [source = options.token] in
            // The library repeats its request, with backoff, until it has a token.
            for await _ in events.tokenRequests.stream() {
                do {
                    try await driver.call("setToken", ["token": try await source()])
                    events.tokenFailures.forget()
                } catch {
                    events.tokenFailures.send(error)
                }
            }
        }
    }

    deinit {
        stop()
    }

    @discardableResult
    func call(
        _ method: String, _ arguments: Arguments = [:], file: Data = Data(),
        onEvent: (@Sendable (Output) -> Void)? = nil
    ) async throws -> Output {
        defer { withExtendedLifetime(self) {} }
        return try await driver.call(method, arguments, file: file, onEvent: onEvent)
    }

    func close() async {
        stop()
        await driver.waitUntilStopped()
    }

    private func stop() {
        events.finish()
        supplyingTokens.cancel()
        driver.stop()
    }
}

extension Driver {
    /// After a cancellation this still waits for the bridge's response, so a call that has taken effect says so.
    @discardableResult
    func call(
        _ method: String, _ arguments: Arguments, file: Data = Data(), onEvent: (@Sendable (Output) -> Void)? = nil
    ) async throws -> Output {
        try Task.checkCancellation()
        let request = Request(id: nextID(), method: method, arguments: try jsonText(arguments: arguments), file: file)
        do {
            return try await withTaskCancellationHandler {
                try await withCheckedThrowingContinuation { continuation in
                    submit(request, listener: Listener(event: onEvent) { continuation.resume(with: $0) })
                    // The handler below may have run before the bridge knew of the call.
                    if Task.isCancelled { abort(request.id) }
                }
            } onCancel: {
                abort(request.id)
            }
        } catch ColumbaError.Code.cancelled where Task.isCancelled {
            throw CancellationError()
        }
    }
}

extension URL {
    func localPath() throws -> String {
        guard isFileURL else { throw ColumbaError(.invalid, "\(self) is not a file: use URL(fileURLWithPath:)") }
        return path
    }
}
