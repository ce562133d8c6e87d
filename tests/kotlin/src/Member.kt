import columba.ColumbaException
import columba.Device
import columba.DeviceOptions
import columba.Message
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import java.io.File
import java.io.PrintStream
import java.security.MessageDigest
import kotlin.io.path.Path
import kotlin.io.path.createTempDirectory

private const val ATTEMPTS = 20

/** Transfers are not queued, so they fail while a gateway is down. */
private suspend fun <T> retrying(transfer: suspend () -> T): T {
    repeat(ATTEMPTS - 1) {
        try {
            return transfer()
        } catch (error: ColumbaException) {
            if (!error.failure.retryable) throw error
            delay(500)
        }
    }
    return transfer()
}

private val output = PrintStream(System.out, true, "UTF-8")

private fun sha256(bytes: ByteArray) = MessageDigest.getInstance("SHA-256").digest(bytes).toHexString()

private suspend fun Device.describe(message: Message): String {
    val hash = message.mediaUrl?.let { url ->
        val file = createTempDirectory(Path("."), "download").resolve("file").toFile()
        retrying { downloadFile(url, file) }
        sha256(file.readBytes())
    }
    return "${message.sender}\t${message.text}\t${hash.orEmpty()}"
}

private suspend fun Device.obey(conversation: String, line: String) {
    val argument = line.substringAfter(' ')
    when (line.substringBefore(' ')) {
        "/file" -> {
            val url = retrying { uploadFile(conversation, File(argument.substringBefore('\t')), "image/png") }
            send(conversation, argument.substringAfter('\t', ""), url)
        }

        "/echo" -> output.println("# $argument")

        "/network" -> {
            networkChanged()
            connect()
            output.println("# connected")
        }

        "/archive" -> {
            val key = createArchive()
            forgetArchiveKey()
            syncArchive()
            output.println("# key $key")
        }

        "/recover" -> {
            joinArchive(argument)
            resetDevices()
            syncArchive()
            output.println("# recovered")
        }

        "/history" -> {
            val page = messages(conversation, limit = 200).first { it.items.size >= argument.toInt() }
            page.items.asReversed().forEach { output.println("# message ${describe(it)}") }
            output.println("# end")
        }

        else -> send(conversation, line)
    }
}

/** A group member for tests with other clients. tests/cluster/web/phone.py describes its input and output. */
fun main(arguments: Array<String>): Unit = runBlocking(Dispatchers.IO) {
    val (url, user, token, folder, conversation) = arguments
    val options = DeviceOptions(File(folder), url) { token }
    options.plainFiles = true
    options.user = user
    options.caFile = arguments.getOrNull(5)?.let(::File)
    Device.open(options).use { device ->
        launch { device.events.collect { System.err.println(it) } }
        device.connect()
        output.println("ready")
        val printing = launch { device.incoming().collect { output.println(device.describe(it)) } }
        for (line in System.`in`.bufferedReader().lineSequence()) device.obey(conversation, line)
        check(device.flush().failed == 0) { "a message has failed" }
        printing.cancelAndJoin()
    }
}
