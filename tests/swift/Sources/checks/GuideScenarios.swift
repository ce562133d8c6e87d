import Columba
import Foundation

/// These run the code of docs/how-to/ios.md, which the script `build` adds to this program.
let guideScenarios: [(name: String, Scenario)] = [
    ("guide-chat", theGuideChatsSendsAPhotoAndLinksATablet),
    ("guide-push", theGuideSuspendsAndShowsAPushInAnotherProcess),
    ("guide-resume", theGuideResumesOnceAnotherProcessHasLetGo),
]

private func guideOptions(_ user: String) throws -> DeviceOptions {
    let usual = try options(user)
    var guide = chatOptions(folder: usual.folder, gateway: usual.url, user: user, token: usual.token)
    guide.storeKey = usual.storeKey  // Linux has no keychain
    return guide
}

@Sendable private func theGuideChatsSendsAPhotoAndLinksATablet() async throws {
    let (mia, noa) = try await (Device(guideOptions("mia")), connected("noa"))
    let screen = LunchScreen()
    let showing = Task { try await screen.run(on: noa) }
    try await proposeLunch(on: mia, to: ["noa"])
    try await eventually { await screen.messages.first?.text == "Noodles at two?" }
    showing.cancel()
    try await showing.value
    try expect(await rename("lunch", to: "Supper", on: mia), is: "Renamed.")
    try expect(await rename("lunch", to: "Mine", on: noa), is: "Only admins can rename this group.")

    let photo = URL(fileURLWithPath: "heron.jpg")
    try noise(count: 100_000).write(to: photo)
    try await sendPhoto(photo, to: "lunch", on: mia)
    let message = try await noa.messages(in: "lunch").row { $0.attachment?.name == "heron.jpg" }
    let fraction = Shared(0.0)
    let saved = try await savePhoto(of: message, in: URL(fileURLWithPath: "."), on: noa) { fraction.value = $0 }
    try expect(Data(contentsOf: require(saved)) == Data(contentsOf: photo) && fraction.value == 1)

    let tablet = try await connected("mia", "tablet")
    try expect(await !link(tablet, to: mia).isEmpty)
    try await tablet.messages(in: "lunch").row { $0.text == "Noodles at two?" }
    try await mia.unlink("tablet")
    try await expect(.unlinked) { for try await _ in tablet.incoming() {} }
}

@Sendable private func theGuideSuspendsAndShowsAPushInAnotherProcess() async throws {
    let (oda, per) = try await (Device(guideOptions("oda")), connected("per"))
    try await oda.connect()
    try await oda.setPushToken(apns: Data([0x5a, 0, 15, 16, 255]), sandbox: true)
    try await per.createConversation("hike", members: ["oda"], title: "Hike")
    try await per.setProfile(name: "Per")

    let (stream, events) = AsyncStream.makeStream(of: AppEvent.self)
    let following = Task { await follow(stream, on: oda) { say("follow: \($0)") } }
    try await oda.send("leaving", to: "hike")
    await withCheckedContinuation { done in events.yield(.background { done.resume() }) }
    try expect(await oda.status().state, is: .suspended)
    try expect(await per.receive().text, is: "leaving")

    func send(_ text: String) async throws -> Message {
        try await per.send(text, to: "hike")
        return try await per.messages(in: "hike").row { $0.text == text && $0.state != .queued && $0.state != .sending }
    }
    func shownAlert(_ payload: String) async throws -> String {
        try await output(of: variable("LAUNCH"), variable("COLUMBA_BUILD_DIR"), "alert", "oda", payload)
    }
    let first = try await send("while suspended")
    let payload = try await delivered(first, to: "5a000f10ff")
    try expect(await shownAlert(payload), is: "per in Hike|while suspended|\(first.conversationID)|1")
    func payloadNaming(_ messageID: String?) throws -> String {
        try payload.replacingOccurrences(of: require(first.messageID), with: require(messageID))
    }

    events.yield(.networkChanged)
    events.yield(.foreground)
    events.yield(.networkChanged)
    try await oda.connect()
    events.finish()
    await following.value
    try expect(await oda.messages(in: first.conversationID).current.items.first?.text, is: "while suspended")
    let second = try await send("while running")
    // A connected device confirms a message at once, so the nodes send no push for it.
    let unsent = try payloadNaming(second.messageID)
    try expect(await shownAlert(unsent), is: "per in Hike|while running|\(first.conversationID)|1")

    let reader = try await PushReader(guideOptions("oda"))
    let pushed = try await reader.notification(for: push(unsent))
    let countedMs = Int64((try require(pushed.badgeCountedAt).timeIntervalSince1970 * 1000).rounded())
    try expect(payload.contains(#""badge_ms": "\#(countedMs)""#), "\(countedMs) is not in \(payload)")
    try await per.send(data: ["vote": 1], type: 8, to: "hike")
    let vote = try await oda.messages(in: "hike").row { $0.type == 8 }
    let voted = try await alert(for: push(payloadNaming(vote.messageID)), options: guideOptions("oda"))
    try expect(voted?.body, is: "New message")
    try expect(await reader.profiles(of: [pushed.sender]).map(\.name), is: ["Per"])
    try await expect(.invalid) { try await reader.notification(for: Push(["aps": ["alert": "Sale"]])) }
    await reader.close()

    // The guide's options name no device, and the backend is out of reach.
    var (unreachable, signedOut) = try (guideOptions("oda"), guideOptions("nobody"))
    (unreachable.token, signedOut.token) = (offline, offline)
    let stored = try push(payload)
    try await oda.inbox().row { $0.title == "Hike" }
    try expect(await Device.notification(for: stored, options: unreachable).text, is: "while suspended")
    try await expect(.notFound) { try await PushReader(signedOut) }

    // The backend never responds. The scenario's own limit ends a call that waits for it.
    unreachable.token = {
        try await Task.sleep(nanoseconds: 3_600_000_000_000)
        throw NoNetwork()
    }
    let unknown = try push(payloadNaming("00000000-0000-7000-8000-000000000001"))
    do {
        _ = try await Device.notification(for: unknown, options: unreachable, timeout: 0.2)
        throw Failure("a push was read without a token")
    } catch let error as ColumbaError {
        try expect([.timeout, .noNode].contains(error.code), "\(error)")
    }
}

@Sendable private func theGuideResumesOnceAnotherProcessHasLetGo() async throws {
    let rae = try await Device(options("rae", token: offline))
    let (stream, events) = AsyncStream.makeStream(of: AppEvent.self)
    let failure = Shared<ColumbaError?>(nil)
    let following = Task { await follow(stream, on: rae) { failure.value = $0 as? ColumbaError } }
    func enterBackground() async throws {
        await withCheckedContinuation { done in events.yield(.background { done.resume() }) }
        try expect(await rae.status().state, is: .suspended)
    }
    func failToResume() async throws {
        failure.value = nil
        events.yield(.foreground)
        try await eventually { failure.value?.code == .inUse }
    }
    try await enterBackground()
    let other = try await Device(options("rae", token: offline))
    try await failToResume()
    try await failToResume()
    try await enterBackground()
    try await failToResume()
    await other.close()
    try await eventually { try await rae.status().state != .suspended }
    try await enterBackground()
    events.finish()
    await following.value
}

/// Waits for the JSON that the relay sends to the mock of APNs.
private func delivered(_ message: Message, to token: String) async throws -> String {
    let path = try "\(variable("PUSHES"))/\(token)/\(require(message.messageID))"
    try await eventually { FileManager.default.fileExists(atPath: path) }
    return try String(contentsOfFile: path, encoding: .utf8)
}

/// As iOS turns a payload into `userInfo`.
private func push(_ payload: String) throws -> Push {
    Push(try require(JSONSerialization.jsonObject(with: Data(payload.utf8)) as? [String: Any]))
}

/// The notification extension. The arguments are USER PAYLOAD.
func printAlert(_ arguments: [String]) async throws {
    let shown = try require(await alert(for: push(arguments[1]), options: guideOptions(arguments[0])))
    say("\(shown.title)|\(shown.body)|\(shown.conversationID)|\(shown.badge ?? 0)")
}
