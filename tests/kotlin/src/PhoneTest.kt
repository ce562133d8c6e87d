import android.security.keystore.FakeKeystore
import columba.Attachment
import columba.ColumbaException
import columba.ConnectionState
import columba.Device
import columba.DeviceOptions
import columba.PushConversation
import columba.Status
import columba.TokenSource
import columba.TransferProgress
import kotlinx.coroutines.async
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.mapNotNull
import kotlinx.coroutines.launch
import kotlinx.serialization.json.Json
import java.io.File
import java.io.IOException
import java.security.Security
import java.util.concurrent.Semaphore
import kotlin.random.Random
import kotlin.test.Test
import kotlin.test.assertContains
import kotlin.test.assertContentEquals
import kotlin.test.assertEquals
import kotlin.test.assertFailsWith
import kotlin.test.assertFalse
import kotlin.test.assertNotEquals
import kotlin.test.assertTrue

/** What an application on a phone needs. Both builds of the library offer it. */
class PhoneTest : Scenarios() {
    private fun through(proxy: TlsProxy, user: String, caFile: String? = "proxy.crt") =
        options(user, url = proxy.url).also { it.caFile = caFile?.let(::File) }

    private suspend fun failureOf(options: DeviceOptions) = open(options).use { device ->
        device.events.mapNotNull { (it as? Status)?.error }.first().message
    }

    /** What the relay has sent to the mock of FCM, as `RemoteMessage.data`. */
    private suspend fun delivered(token: String, messageId: String): Map<String, String> {
        val file = File(System.getenv("PUSHES"), "$token/$messageId")
        eventually(file::exists)
        return Json.decodeFromString(file.readText())
    }

    @Test
    fun onAndroidANewDeviceMakesItsOwnKey() = scenario {
        fun keyless(user: String) = options(user, source = offline).apply { storeKey = null }
        suspend fun refusal(user: String) = assertFailsWith<ColumbaException> { open(keyless(user)) }.code
        assertEquals("INVALID", refusal("kay"))
        open(keyless("old").apply { plainFiles = true }).close()

        val keystore = FakeKeystore().also(Security::addProvider)
        try {
            repeat(2) { open(keyless("kay")).close() }
            open(keyless("old")).close()
            keystore.loseKeys()
            assertEquals("WRONG_KEY", refusal("kay"))
        } finally {
            Security.removeProvider(keystore.name)
        }
    }

    @Test
    fun aPushIsReadWhateverTheDeviceIsDoing() = scenario {
        val abe = connect("abe")
        val bea = connect("bea")
        abe.createConversation("hike", listOf("bea"), title = "Hike")
        bea.setPushToken("fcm:bea")
        bea.suspend()
        abe.send("hike", "Boots?")
        abe.flush()
        val sent = abe.awaitMessage("hike") { it.id != null }
        val push = delivered("bea", sent.id!!) + ("x" to "y")

        val shown = Device.readPush(options("bea"), push, timeoutMs = 60_000)
        assertEquals(listOf<Any?>("abe", "Boots?", 1L), listOf(shown.sender, shown.text, shown.badge))
        assertEquals(push.getValue("badge_ms").toLong(), shown.badgeMs)
        assertEquals(PushConversation(sent.conversationId, "hike", "Hike", direct = false), shown.conversation)
        assertTrue(shown.message.encrypted)
        bea.resume()
        assertEquals(sent.id, bea.receive().id)
        // The store gets the conversation's title after the message, and a reader needs both.
        var stored: String? = null
        while (stored == null) {
            try {
                stored = Device.readPush(options("bea", source = offline), push, timeoutMs = 200).text
            } catch (failure: ColumbaException) {
                assertContains(setOf("TIMEOUT", "NO_NODE"), failure.code)
            }
        }
        assertEquals("Boots?", stored)
        assertEquals(sent.conversationId, bea.inbox().first().items.single().id)
        bea.send(shown.conversation.id, "Yes")
        assertEquals("hike", abe.receive().conversation)
        bea.close()
        assertEquals("Boots?", Device.readPush(options("bea"), push).text)

        assertCode("INVALID") { Device.readPush(options("bea"), mapOf("offer" to "shoes")) }
        assertCode("NOT_FOUND") { Device.readPush(options("gone"), push) }
        assertFalse(options("gone").folder.exists())
    }

    @Test
    fun aPushDoesNotWaitForATokenBeyondItsTimeout() = scenario {
        val fay = connect("push-fay")
        connect("push-gus").sendDirect("push-fay", "Stored")
        val sent = fay.receive()
        val stored = mapOf("conversation" to sent.conversationId, "message" to sent.id!!)
        val unknown = stored + ("message" to "00000000-0000-7000-8000-000000000001")
        // As a socket's read, it ignores an interrupt.
        val backend = Semaphore(0)
        val stuck = TokenSource { "late".also { backend.acquireUninterruptibly() } }

        for (source in listOf(offline, stuck)) {
            val unnamed = options("push-fay", source = source).apply { device = null }
            val failure = assertFailsWith<ColumbaException> { Device.readPush(unnamed, unknown, timeoutMs = 200) }
            assertContains(setOf("TIMEOUT", "NO_NODE"), failure.code)
            assertCode("NOT_FOUND") { Device.readPush(options("gone", source = source).apply { user = null }, stored) }
        }
        backend.release(Int.MAX_VALUE)
        val unnamed = options("push-fay").apply { user = null }.apply { device = null }
        assertEquals("Stored", Device.readPush(unnamed, stored, timeoutMs = 60_000).text)
    }

    @Test
    fun filesGoFromAndToPaths() = scenario {
        val proxy = TlsProxy()
        val cal = open(through(proxy, "cal"))
        val content = Random(1).nextBytes(3 shl 20)
        val size = content.size.toLong()
        val steps = mutableListOf<TransferProgress>()
        fun assertStepsRoseToTheEnd() {
            assertEquals(TransferProgress(size, size), steps.last())
            assertEquals(steps.sortedBy { it.bytes }, steps)
            steps.clear()
        }
        val source = File("clip.mp4").apply { writeBytes(content) }
        cal.connect()
        val url = cal.uploadFile(null, source, "video/mp4") { steps.add(it) }
        assertStepsRoseToTheEnd()
        assertFailsWith<IOException> { cal.uploadFile(null, source, "video/mp4") { throw IOException("listener") } }
        assertCode("NOT_FOUND") { cal.uploadFile(null, File("missing"), "video/mp4") }

        // The uploading device would read the file from its cache, without the network.
        val tablet = open(options("cal", "tablet", url = proxy.url).also { it.caFile = File("proxy.crt") })
        tablet.connect()
        val folder = File("downloads").apply { mkdir() }
        val target = File(folder, "saved")
        proxy.isStalled = true
        val download = launch { tablet.downloadFile(url, target) }
        eventually { folder.list()!!.isNotEmpty() }
        download.cancelAndJoin()
        eventually { folder.list()!!.isEmpty() }

        proxy.isStalled = false
        assertEquals(Attachment("clip.mp4", "video/mp4", size), tablet.downloadFile(url, target) { steps.add(it) })
        assertStepsRoseToTheEnd()
        assertContentEquals(content, target.readBytes())
        assertCode("INVALID") { tablet.downloadFile(url, target) }
        proxy.close()
    }

    @Test
    fun connectWaitsUntilTheDeviceHasCaughtUpAfterANetworkChange() = scenario {
        TlsProxy().use { proxy ->
            val dot = open(through(proxy, "dot")).also { it.connect() }
            proxy.isStalled = true
            dot.networkChanged()
            assertNotEquals(ConnectionState.LIVE, dot.status().state)
            val connected = async { dot.connect() }
            val eli = connect("eli")
            eli.sendDirect("dot", "meanwhile")
            eli.flush()
            assertFalse(connected.isCompleted)
            proxy.isStalled = false
            assertEquals(ConnectionState.LIVE, connected.await().state)
            assertEquals("meanwhile", dot.receive().text)
        }
    }

    @Test
    fun onlyTheCertificatesOfTheCaFileAreTrusted() = scenario {
        TlsProxy().use { proxy ->
            assertContains(failureOf(through(proxy, "flo", caFile = null)), "cert", ignoreCase = true)
            assertContains(failureOf(through(proxy, "flo", "other.crt")), "cert", ignoreCase = true)
            assertCode("INVALID") { open(through(proxy, "flo", "missing.crt")) }
            assertContains(failureOf(through(proxy, "flo", "proxy.key")), "proxy.key")
            val both = "# ours\n" + File("other.crt").readText() + File("proxy.crt").readText()
            File("both.crt").writeText("\uFEFF" + both.replace("\n", "\r\n"))
            open(through(proxy, "flo", "both.crt")).connect()
        }
    }
}
