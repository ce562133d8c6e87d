import Columba
import Foundation

let chatScenarios: [(name: String, Scenario)] = [
    ("messages", messagesAndTheirChangesReachTheOtherUser),
    ("group", aGroupChangesItsMembers),
    ("plain", aPlainGroupHasDataPinsSettingsAndContactRules),
    ("sharing", aNewcomerGetsSharedHistory),
    ("window", aWindowScrollsBothWaysWithinItsBound),
    ("devices", aLostDeviceIsReplacedWithItsHistory),
]

@Sendable private func messagesAndTheirChangesReachTheOtherUser() async throws {
    let (ada, ben) = try await (connected("ada"), connected("ben"))
    let chat = try await ada.directName(with: "ben")
    let text = "Grüße \"\\/\n🕊"
    let number = try await ada.send(text, toUser: "ben")
    let received = try await ben.receive()
    let id = try require(received.messageID)
    try expect([received.conversation, received.sender, received.text], is: [chat, "ada", text])
    try expect(received.isEncrypted && !received.isOwn && abs(received.createdAt.timeIntervalSinceNow) < 600)
    let entry = try await ben.inbox().row { $0.unread == 1 }
    try expect(entry.isDirect && entry.id == received.conversationID && entry.mutedUntil == nil)
    try await expect(.invalid) { try await ada.send("a\0b", to: chat) }
    try await expect(.invalid) { try await ada.send("never", to: chat, ttl: .infinity) }

    try await ben.markRead(entry.id, upTo: id)
    try await ada.messages(in: chat).row { $0.state == .read }
    try expect(await ada.receipts(of: id, in: chat).map(\.status), is: [.read])
    try await ben.reply(to: received, "yes")
    try expect(await ada.receive().replyTo, is: id)
    try await ada.thread(of: number).row { $0.text == "yes" }
    try await ben.react(to: received.number, with: "+")
    try await ada.react(to: number, with: "+")
    try await ada.messages(in: chat).row { $0.reactions.contains { $0.text == "+" && $0.count == 2 && $0.isOwn } }
    try await ada.edit(number, text: "herons")
    let edited = try await ben.search("heron").row { $0.isEdited }
    try await ben.report(edited, reason: "birds")
    try await ben.report(user: "ada", in: chat)
    try await expect(.notAMember) { try await ben.report(user: "ada", in: "elsewhere") }
    try await ada.delete(number)
    try await ben.messages(in: chat).row { $0.isDeleted }

    try await ada.send("brief", to: chat, ttl: 3600)
    let brief = try await ben.receive()
    try expect(abs(try require(brief.expiresAt).timeIntervalSince(brief.createdAt) - 3600) < 60)
    let until = Date(timeIntervalSince1970: 4_000_000_000)
    try await ben.updateInbox(chat, pinned: true, mutedUntil: until, draft: "well")
    try await ben.inbox().row { $0.isPinned && $0.mutedUntil == until && $0.draft == "well" }
    try await ben.updateInbox(chat, mutedUntil: .distantPast)
    try await ben.inbox().row { $0.isPinned && $0.mutedUntil == nil }
    try await eventually {
        try await ada.typing(in: chat)
        return try await ben.messages(in: chat).current.conversation?.typing == "ada"
    }
    try expect(await ben.presence(of: "ada").isOnline)
    try await ada.clear(chat)
    try expect(await ada.messages(in: chat).current.items, is: [])
}

@Sendable private func aGroupChangesItsMembers() async throws {
    let (cy, di) = try await (connected("cy"), connected("di"))
    let fields = ["city": "Lima"]
    try await cy.setProfile(name: "Cy", fields: fields)
    try await cy.setProfile(hidesPresence: true)
    let profile = try require(await di.profiles(of: ["cy"]).first)
    try expect(profile.name == "Cy" && profile.fields == fields && !profile.hidesPresence)
    try expect(await !di.presence(of: "cy").isOnline)

    try await cy.createConversation("garden", members: ["di"], title: "Garden", avatar: "rose", fields: fields)
    try await cy.send("look", to: "garden", mentions: ["di"])
    try expect(await di.receive().mentionsMe)
    let group = try await di.inbox().row { $0.title == "Garden" && $0.role == .member }
    try expect(!group.isDirect && group.addedBy == "cy" && group.avatar == "rose" && group.fields == fields)
    try expect(await cy.compare("garden"), is: await di.compare("garden"))

    try await cy.addMembers(["ed", "wes"], to: "garden")
    try await cy.setRole(.admin, of: ["ed"], in: "garden")
    try await cy.ban(["wes"], from: "garden")
    let change = await di.membersChanges.first { $0.change == .left }
    try expect(change?.users == ["wes"] && change?.by == "cy")
    try await di.story(of: "garden").row { $0.story?.kind == .left && $0.story?.users == ["wes"] }
    try expect(await cy.bans(in: "garden"), is: ["wes"])
    try await cy.unban(["wes"], from: "garden")
    try expect(await cy.bans(in: "garden"), is: [])
    try await cy.removeMembers(["di"], from: "garden")
    try expect(await cy.members(of: "garden").map { "\($0.user) \($0.role)" }.sorted(), is: ["cy owner", "ed admin"])

    let rejected = try await di.send("still here?", to: "garden")
    try expect(await di.flush().failed, is: 1)
    try await di.retry(rejected)
    try expect(await di.flush().failed, is: 1)
    try await di.cancel(rejected)
    try expect(await di.status().failed, is: 0)
}

@Sendable private func aNewcomerGetsSharedHistory() async throws {
    let (rae, sol, tom) = try await (connected("rae"), connected("sol"), connected("tom"))
    try await rae.createConversation("team", members: ["sol"])
    try await rae.allowSharing(in: "team", true, text: "shareable")
    _ = try await sol.receive()
    try await rae.addMembers(["tom"], to: "team")
    try expect(await rae.shareHistory(of: "team", with: "tom", limit: 5), is: 1)
    try await tom.messages(in: "team").row { $0.text == "shareable" }
    try await tom.inbox().row { $0.allowsSharing }
}

@Sendable private func aPlainGroupHasDataPinsSettingsAndContactRules() async throws {
    let (pia, quin) = try await (connected("pia"), connected("quin"))
    let poll = ["options": ["tea"]]
    try await pia.createConversation("open", members: ["quin", "staff"], encryption: .plain)
    try await pia.allowPlain(in: "open")
    try await expect(.invalid) { try await pia.send(data: poll, type: 1, to: "open") }
    try await pia.send(data: poll, type: 40, to: "open")
    let message = try await quin.receive(allowPlain: true)
    try expect(message.type == 40 && !message.isEncrypted && message.data(as: Int.self) == nil)
    try expect(message.data(as: [String: [String]].self), is: poll)
    try await quin.pin(require(message.messageID), in: "open")
    try await pia.pinned(in: "open").row { $0.isPinned }
    try await quin.unpin(require(message.messageID), in: "open")
    try await pia.messages(in: "open").row { $0.type == 40 && !$0.isPinned }

    try await pia.updateConversation("open", retention: 86400, maySend: .admins, history: .sinceJoining)
    let settings = try await quin.settings(of: "open")
    try expect(settings.maySend == .admins && settings.mayAdd == .all && settings.history == .sinceJoining)
    try expect(settings.retention == 86400 && settings.encryption == .plain && !settings.isChannel)
    try await quin.leave("open")
    try expect(await pia.members(of: "open").map(\.user).sorted(), is: ["pia", "staff"])

    try await quin.setStrangers(rule: .asks)
    try await pia.send("may I?", toUser: "quin")
    try await quin.requests().row { $0.isRequest }
    try await quin.setContact("staff", rule: .allowed)
    try await quin.block("pia")
    try await eventually { try await quin.contacts().contacts.count == 2 }
    let contacts = try await quin.contacts()
    try expect(contacts.contacts.map { "\($0.user) \($0.rule)" }.sorted(), is: ["pia blocked", "staff allowed"])
    try expect(contacts.strangers, is: .asks)
}

@Sendable private func aWindowScrollsBothWaysWithinItsBound() async throws {
    let wil = try await Device(options("wil", token: offline))
    var numbers: [Int] = []
    for index in 0..<30 { numbers.append(try await wil.send("\(index)", to: "notes")) }
    let window = MessageWindow(limit: 4, maxRows: 8)
    let pages = wil.messages(in: "notes", window: window)
    let oldest = try await pages.first { page in
        try expect(page.items.count <= 8)
        window.showOlder(than: page)
        return page.items.last?.text == "0"
    }
    try expect(oldest?.hasNewer, is: true)
    _ = try await pages.first { page in
        window.showNewer(than: page)
        return !page.hasNewer
    }
    window.move(to: numbers[10])
    try expect(await pages.current.items.map(\.text), is: ["12", "11", "10", "9"])
    window.moveToNewest()
    try expect(await pages.current.items.map(\.text), is: ["29", "28", "27", "26"])
}

@Sendable private func aLostDeviceIsReplacedWithItsHistory() async throws {
    let (phone, ivy) = try await (connected("hal"), connected("ivy"))
    try await ivy.send("before the laptop", toUser: "hal")
    let chat = try await phone.receive().conversation
    try await ivy.verify("hal", digits: phone.person("ivy").digits)
    try expect(await ivy.person("hal").isVerified)
    let key = try await phone.createArchive()
    try await phone.syncArchive()
    try expect(await !phone.status().archive.keepsKey)

    let laptop = try await connected("hal", "laptop")
    try expect(await !laptop.person().isLinked)
    try expect(await laptop.devices().map(\.name).sorted(), is: ["laptop", "phone"])
    try await laptop.joinArchive(recoveryKey: key)
    try await laptop.resetDevices()
    try await laptop.messages(in: chat).row { $0.text == "before the laptop" }
    try expect(await ivy.person("hal").devices.map(\.name), is: ["laptop"])
    try expect(await ivy.notices.contains { $0.user == "hal" })
    try await laptop.deleteArchive(recoveryKey: key)
    try await expect(.wrongKey) { try await laptop.joinArchive(recoveryKey: key) }
}
