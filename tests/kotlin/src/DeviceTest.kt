import columba.Attachment
import columba.ConnectionState
import columba.Contact
import columba.ContactRule
import columba.Contacts
import columba.Device
import columba.DeviceOptions
import columba.GroupSettings
import columba.History
import columba.InboxChange
import columba.Member
import columba.MembersChange
import columba.MembersChangeKind
import columba.Message
import columba.MessageState
import columba.Notice
import columba.Profile
import columba.Reaction
import columba.Receipt
import columba.ReceiptStatus
import columba.Role
import columba.Status
import columba.TokenFailure
import columba.TokenSource
import columba.Who
import columba.Window
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.async
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.collect
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.mapNotNull
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import kotlinx.serialization.json.Json
import java.io.File
import java.io.IOException
import java.net.URI
import java.util.concurrent.atomic.AtomicReference
import kotlin.random.Random
import kotlin.test.Test
import kotlin.test.assertContentEquals
import kotlin.test.assertEquals
import kotlin.test.assertFailsWith
import kotlin.test.assertFalse
import kotlin.test.assertTrue

class DeviceTest : Scenarios() {
    private fun backend(method: String, body: String): String {
        val token = ProcessBuilder("columba-gateway", "token", "--backend", "server").start().inputStream
        val url = URI("${System.getenv("COLUMBA_GATEWAY")}/columba.v1.BackendService/$method").toURL()
        return url.openConnection().run {
            doOutput = true
            setRequestProperty("Authorization", "Bearer ${token.reader().readText().trim()}")
            setRequestProperty("Content-Type", "application/json")
            getOutputStream().write(body.toByteArray())
            getInputStream().reader().readText()
        }
    }

    @Test
    fun aReportedMessageIsVerifiedAndRemoved() = scenario {
        val troll = connect("troll")
        val victim = connect("victim")
        troll.sendDirect("victim", "pay me")
        val message = victim.receive()
        val room = message.conversation
        victim.report(message, "first")
        val evidence = victim.evidence(message)
        backend("RemoveMessage", """{"conversation": "$room", "messageId": "${message.id}"}""")
        victim.messages(room).first { page -> page.items.any { it.moderated && it.text == "" } }
        victim.report(message, "second", evidence)
        victim.reportUser(room, "troll", "third")
        assertCode("NOT_A_MEMBER") { victim.reportUser("elsewhere", "troll") }
        val facts = Regex("first|second|third|pay me|verified").findAll(backend("ListReports", "{}"))
        assertEquals(
            "first pay me verified verified second pay me verified verified third",
            facts.joinToString(" ") { it.value },
        )
    }

    @Test
    fun aDeviceNamesItselfIfItsTokenNamesOnlyTheUser() = scenario {
        suspend fun signIn(source: TokenSource): Device {
            val options = DeviceOptions(File("unnamed"), System.getenv("COLUMBA_GATEWAY"), source)
            options.user = "uma"
            options.plainFiles = true
            return Device.open(options).also(opened::add)
        }
        val provider = TokenSource {
            ProcessBuilder("columba-gateway", "token", "uma", "--no-device").start().inputStream.reader().readText()
        }
        val first = signIn(provider).also { it.connect() }
        first.close()
        signIn(offline).use { assertEquals(first.name, it.name) }
        connect("val").sendDirect("uma", "while signed out")
        assertEquals("while signed out", signIn(provider).receive().text)
    }

    @Test
    fun messagesAndTheirChangesReachTheOtherUser() = scenario {
        val ada = connect("ada")
        val ben = connect("ben")
        val chat = ada.directName("ben")
        val text = "Gr\u00fc\u00dfe \"\\\n\uD83D\uDD4A"
        val number = ada.sendDirect("ben", text)
        val received = ben.receive()
        assertEquals(listOf(chat, "ada", text), listOf(received.conversation, received.sender, received.text))
        assertTrue(received.encrypted && !received.own)
        assertEquals(1, ben.inbox().first().items.single().unread)

        ben.markRead(chat, received.id)
        ada.awaitMessage(chat) { it.state == MessageState.READ }
        assertEquals(listOf(Receipt("ben", ReceiptStatus.READ)), ada.receipts(chat, received.id!!))
        ben.reply(received, "yes")
        assertEquals(received.id, ada.receive().replyTo)
        ben.react(received.number, "+")
        ada.react(number, "+")
        ada.awaitMessage(chat) { it.reactions == listOf(Reaction("+", 2, own = true)) }
        ada.edit(number, "herons")
        assertTrue(ben.search("heron").first { it.items.isNotEmpty() }.items.single().edited)
        ada.delete(number)
        ben.awaitMessage(chat) { it.deleted }

        val typist = launch {
            while (true) {
                ada.typing(chat)
                delay(200)
            }
        }
        ben.messages(chat).first { it.conversation?.typing == "ada" }
        typist.cancelAndJoin()
        assertTrue(ben.presence("ada").online)
    }

    @Test
    fun aGroupSharesFilesAndChangesItsMembers() = scenario {
        val (cy, di, ed) = listOf("cy", "di", "ed").map { connect(it) }
        cy.createConversation("garden", listOf("di"), title = "mum")
        for (size in listOf(0, 200_000)) {
            val photo = Random(size).nextBytes(size)
            cy.send("garden", "look", cy.upload("garden", "a.png", "image/png", photo), mentions = listOf("di"))
            val message = di.receive()
            assertTrue(message.mentionsMe)
            assertEquals(Attachment("a.png", "image/png", size.toLong()), message.attachment)
            assertContentEquals(photo, di.download(message.mediaUrl!!))
        }
        assertCode("TOO_LARGE") { cy.upload("garden", "a.mp4", "video/mp4", ByteArray(17 * 1024 * 1024)) }
        val group = di.inbox().mapNotNull { page -> page.items.find { it.title == "mum" && it.role != null } }.first()
        assertFalse(group.direct)
        assertEquals("cy", group.addedBy)
        assertEquals(cy.compare("garden"), di.compare("garden"))

        cy.addMembers("garden", listOf("ed"))
        cy.setRole("garden", listOf("ed"), Role.ADMIN)
        assertCode("NOT_ALLOWED") { di.updateConversation("garden", title = "mine") }
        cy.removeMembers("garden", listOf("di"))
        assertEquals(setOf(Member("cy", Role.OWNER), Member("ed", Role.ADMIN)), ed.members("garden").toSet())
        val rejected = di.send("garden", "still here?")
        assertEquals(1, di.flush().failed)
        di.retry(rejected)
        assertEquals(1, di.flush().failed)
        di.cancel(rejected)
        assertEquals(0, di.status().failed)
    }

    @Test
    fun theQueueSurvivesRestartsAndBadTokens() = scenario {
        val gil = connect("gil")
        open("fay", source = offline).use { fay ->
            fay.sendDirect("gil", "written offline")
            fay.updateInbox(fay.directName("gil"), InboxChange(pinned = true))
            fay.events.first { it is TokenFailure && it.cause is IOException }
            assertCode("IN_USE") { open("fay") }
        }
        assertCode("WRONG_KEY") { open("fay", key = 2) }

        val current = AtomicReference(token("fay").replaceAfterLast('.', "A".repeat(43)))
        val fay = open("fay") { current.get() }
        fay.events.first { it is Status && it.error?.code == "UNTRUSTED" && it.queued == 1 }
        assertTrue(fay.inbox().first().items.single().pinned)
        current.set(token("fay"))

        assertFailsWith<IOException> { gil.incoming().collect { throw IOException("the handler fails") } }
        assertEquals("written offline", gil.receive().text)
        fay.networkChanged()
        fay.sendDirect("gil", "second")
        assertEquals("second", gil.receive().text)
    }

    @Test
    fun aLinkedDeviceRecoversHistoryUntilItIsUnlinked() = scenario {
        val phone = connect("hal")
        val ivy = connect("ivy")
        ivy.sendDirect("hal", "before the laptop")
        val chat = phone.receive().conversation
        ivy.verify("hal", phone.person("ivy").digits)
        assertTrue(ivy.person("hal").verified)
        val key = phone.createArchive()

        val laptop = connect("hal", "laptop")
        assertFalse(laptop.person().linked)
        phone.link("laptop", laptop.person().digits)
        phone.shareArchive("laptop")
        laptop.joinArchive()
        assertFalse(runCatching { phone.archiveKey() }.isSuccess)
        laptop.joinArchive(key)
        laptop.forgetArchiveKey()
        assertFalse(runCatching { laptop.archiveKey() }.isSuccess)
        laptop.awaitMessage(chat) { it.text == "before the laptop" }
        assertEquals(setOf("phone", "laptop"), phone.devices().map { it.name }.toSet())
        assertFalse(ivy.person("hal").verified)
        ivy.events.first { it is Notice && it.user == "hal" }

        phone.unlink("laptop")
        assertCode("UNLINKED") { laptop.incoming().collect() }
        phone.deleteArchive(key)
        assertCode("WRONG_KEY") { phone.joinArchive(key) }
    }

    @Test
    fun aSuspendedDeviceLendsItsFilesAndThenGoesOn() = scenario {
        val jo = connect("jo")
        val kim = connect("kim")
        val watching = async { jo.awaitMessage("direct:jo,kim") { it.text == "two" } }
        jo.suspend()
        assertEquals(ConnectionState.SUSPENDED, jo.status().state)
        open("jo").use { extension ->
            kim.sendDirect("jo", "one")
            assertEquals("one", extension.receive().text)
            assertCode("IN_USE") { jo.resume() }
        }
        kim.sendDirect("jo", "two")
        jo.resume()
        assertEquals(watching.await().number, jo.receive().number)
    }

    @Test
    fun aGroupHasProfilesThreadsAndBans() = scenario {
        val (una, vic) = listOf(connect("una"), connect("vic"))
        val fields = mapOf("city" to "Lima")
        val avatar = una.upload(null, "me.png", "image/png", byteArrayOf(7))
        una.setProfile("Una", avatar, fields)
        una.setProfile(hidePresence = true)
        assertEquals(listOf(Profile("una", "Una", avatar, fields, false)), vic.profiles(listOf("una")))
        assertContentEquals(byteArrayOf(7), vic.download(avatar))
        assertFalse(vic.presence("una").online)

        una.createConversation("tea", listOf("vic", "wes"), "Tea", avatar)
        una.updateConversation("tea", fields = fields)
        vic.inbox().first { page -> page.items.any { it.avatar == avatar && it.fields == fields } }
        una.ban("tea", listOf("wes"))
        vic.events.first { it == MembersChange("tea", MembersChangeKind.LEFT, listOf("wes"), "una") }
        assertEquals(listOf("wes"), una.bans("tea"))
        assertCode("NOT_ALLOWED") { vic.addMembers("tea", listOf("wes")) }
        una.unban("tea", listOf("wes"))
        assertEquals(emptyList(), una.bans("tea"))

        val parent = una.send("tea", "Green?")
        vic.reply(vic.receive(), "Black")
        una.thread(parent).first { it.items.map(Message::text) == listOf("Black") }
        assertEquals(1, una.awaitMessage("tea") { it.number == parent }.replyCount)
        una.clear("tea")
        assertEquals(emptyList(), una.messages("tea").first().items)
    }

    @Test
    fun aWindowScrollsBothWaysWithinItsBound() = scenario {
        val wil = open("wil", source = offline)
        val numbers = (0 until 30).map { wil.send("notes", "$it") }
        val window = Window(limit = 4, maxRows = 8)
        val oldest = wil.messages("notes", window).first { page ->
            assertTrue(page.items.size <= 8)
            window.older(page)
            page.items.last().text == "0"
        }
        assertTrue(oldest.hasNewer)
        wil.messages("notes", window).first { page -> !page.hasNewer.also { window.newer(page) } }
        window.moveTo(numbers[10])
        assertEquals(listOf("12", "11", "10", "9"), wil.messages("notes", window).first().items.map { it.text })
    }

    @Test
    fun aNewcomerGetsSharedHistory() = scenario {
        val (rae, tom) = listOf("rae", "sol", "tom").map { connect(it) }.let { it[0] to it[2] }
        rae.createConversation("team", listOf("sol"))
        rae.allowSharing("team", true, "shareable")
        rae.flush()
        rae.addMembers("team", listOf("tom"))
        assertEquals(1, rae.shareHistory("team", "tom", 5))
        val page = tom.messages("team").first { page -> page.items.any { it.text == "shareable" } }
        assertTrue(page.conversation!!.allowsSharing)
    }

    @Test
    fun aPlainGroupHasDataPinsSettingsAndContactRules() = scenario {
        val pia = connect("pia")
        val quin = connect("quin")
        val poll = Json.parseToJsonElement("""{"options":["tea"]}""")
        pia.allowPlain("open")
        pia.createConversation("open", listOf("quin", "staff"))
        pia.sendData("open", 40, poll)
        val message = quin.receive(allowPlain = true)
        assertEquals(listOf(40, poll, false), listOf(message.type, message.data, message.encrypted))
        quin.pin("open", message.id!!)
        assertTrue(pia.pinned("open").first { it.items.isNotEmpty() }.items.single().pinned)

        pia.updateSettings("open", maySend = Who.ADMINS, history = History.SINCE_JOINING)
        assertEquals(GroupSettings(Who.ADMINS, Who.ALL, History.SINCE_JOINING, 0, false), quin.settings("open"))
        quin.leave("open")
        quin.setContact("pia", ContactRule.BLOCKED)
        quin.setStrangers(ContactRule.ASKS)
        assertEquals(Contacts(listOf(Contact("pia", ContactRule.BLOCKED)), ContactRule.ASKS), quin.contacts())
        assertEquals(setOf("pia", "staff"), pia.members("open").map { it.user }.toSet())
    }

    @Test
    fun cancellingAndClosingLeaveNothingWaiting() = scenario {
        val lu = open("lu", source = offline)
        // More than the bridge has room for, if they were to stay.
        repeat(1100) {
            lu.inbox().first()
            launch(start = CoroutineStart.UNDISPATCHED) { lu.receive() }.cancelAndJoin()
        }
        withContext(Dispatchers.Unconfined) {
            lu.status()
            assertFalse(Thread.currentThread().name.startsWith("columba"))
        }
        assertCode("INVALID") { lu.messages("").first() }
        launch(start = CoroutineStart.UNDISPATCHED) { assertCode("CANCELLED") { lu.receive() } }
        launch { lu.events.collect() }
        assertFailsWith<IllegalStateException> { lu.receive() }
        lu.close()
        assertCode("CANCELLED") { lu.status() }
    }
}
