import Columba
import Foundation

/// A group member for tests with other clients. It speaks the line protocol of tests/kotlin/src/Member.kt.
struct GroupMember: Sendable {
    let device: Device
    let conversation: String

    /// The arguments are URL USER JWT FOLDER CONVERSATION.
    static func run(_ arguments: [String]) async throws {
        var options = DeviceOptions(
            folder: URL(fileURLWithPath: arguments[3]), url: try require(URL(string: arguments[0]))
        ) {
            arguments[2]
        }
        options.user = arguments[1]
        options.plainFiles = true
        let device = try await Device(options)
        let member = GroupMember(device: device, conversation: arguments[4])
        try await withThrowingTaskGroup(of: Void.self) { group in
            Task { for await status in device.statuses { say("\(status)", to: .standardError) } }
            Task { for await notice in device.notices { say("\(notice)", to: .standardError) } }
            try await device.connect()
            say("ready")
            group.addTask {
                for try await message in device.incoming() { say(try await member.describe(message)) }
            }
            group.addTask {
                for await line in inputLines() { try await member.handle(line) }
                try expect(await device.flush().failed, is: 0)
            }
            try await group.next()
            group.cancelAll()
        }
        await device.close()
    }

    private func handle(_ line: String) async throws {
        let parts = line.split(separator: " ", maxSplits: 1).map(String.init)
        let rest = parts.count > 1 ? parts[1] : ""
        switch parts.first {
        case "/file":
            let fields = rest.components(separatedBy: "\t")
            let mediaURL = try await retrying {
                try await device.upload(file: URL(fileURLWithPath: fields[0]), type: "image/png", for: conversation)
            }
            try await device.send(fields.dropFirst().first ?? "", to: conversation, mediaURL: mediaURL)
        case "/echo":
            say("# \(rest)")
        case "/network":
            try await device.networkChanged()
            try await device.connect()
            say("# connected")
        case "/archive":
            let key = try await device.createArchive()
            try await device.forgetArchiveKey()
            try await device.syncArchive()
            say("# key \(key)")
        case "/recover":
            try await device.joinArchive(recoveryKey: rest)
            try await device.resetDevices()
            try await device.syncArchive()
            say("# recovered")
        case "/history":
            let count = try require(Int(rest))
            let pages = device.messages(in: conversation, window: MessageWindow(limit: 200))
            for message in try require(await pages.first { $0.items.count >= count }).items.reversed() {
                say("# message \(try await describe(message))")
            }
            say("# end")
        default:
            try await device.send(line, to: conversation)
        }
    }

    private func describe(_ message: Message) async throws -> String {
        guard let mediaURL = message.mediaURL else { return "\(message.sender)\t\(message.text)\t" }
        let file = URL(fileURLWithPath: "download-\(UUID())")
        defer { try? FileManager.default.removeItem(at: file) }
        _ = try await retrying { try await device.download(mediaURL, to: file) }
        return "\(message.sender)\t\(message.text)\t\(try await output(of: "sha256sum", file.path).prefix(64))"
    }
}

/// Transfers are not queued, so they fail while a gateway is down.
private func retrying<Value>(_ transfer: () async throws -> Value) async throws -> Value {
    for _ in 1..<20 {
        do {
            return try await transfer()
        } catch let error as ColumbaError where error.isRetryable {
            try await Task.sleep(nanoseconds: 500_000_000)
        }
    }
    return try await transfer()
}

private func inputLines() -> AsyncStream<String> {
    AsyncStream { lines in
        Thread.detachNewThread {
            while let line = readLine() { lines.yield(line) }
            lines.finish()
        }
    }
}
