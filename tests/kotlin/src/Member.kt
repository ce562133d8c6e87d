import columba.ColumbaException
import columba.Device
import columba.DeviceOptions
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.delay
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import java.io.File
import java.io.PrintStream
import java.security.MessageDigest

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

private fun sha256(bytes: ByteArray) = MessageDigest.getInstance("SHA-256").digest(bytes).toHexString()

private suspend fun Device.sendLine(conversation: String, line: String): Long {
    if (!line.startsWith("/file ")) return send(conversation, line)
    val file = File(line.removePrefix("/file "))
    return send(conversation, "", retrying { upload(conversation, file.name, "image/png", file.readBytes()) })
}

/** A group member for tests with other clients: sends its input, and prints sender, text and file hash. */
fun main(arguments: Array<String>): Unit = runBlocking(Dispatchers.IO) {
    val (url, user, token, folder, conversation) = arguments
    val options = DeviceOptions(File(folder), url) { token }
    options.user = user
    options.caFile = arguments.getOrNull(5)?.let(::File)
    val output = PrintStream(System.out, true, "UTF-8")
    Device.open(options).use { device ->
        launch { device.events.collect { System.err.println(it) } }
        device.connect()
        output.println("ready")
        val printing = launch {
            device.incoming().collect { message ->
                val hash = message.mediaUrl?.let { sha256(retrying { device.download(it) }) }
                output.println("${message.sender}\t${message.text}\t${hash.orEmpty()}")
            }
        }
        for (line in System.`in`.bufferedReader().lineSequence()) device.sendLine(conversation, line)
        check(device.flush().failed == 0) { "a message has failed" }
        printing.cancelAndJoin()
    }
}
