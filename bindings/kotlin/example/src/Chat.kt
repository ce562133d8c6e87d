import columba.Device
import columba.DeviceOptions
import java.io.File

suspend fun main(arguments: Array<String>) {
    val (url, adaToken, benToken) = arguments
    fun options(folder: String, token: String) =
        DeviceOptions(File(folder), url) { token }.apply { passphrase = System.getenv("PASSPHRASE") }

    Device.open(options("ada", adaToken)).use { ada ->
        Device.open(options("ben", benToken)).use { ben ->
            ben.connect() // others can now encrypt for it
            ada.sendDirect("ben", "Noodles?")
            println(ben.receive().text)
        }
    }
}
