import columba.Device
import columba.DeviceOptions
import java.io.File

suspend fun main(arguments: Array<String>) {
    val (url, adaToken, benToken) = arguments
    Device.open(DeviceOptions(File("ada"), url) { adaToken }).use { ada ->
        Device.open(DeviceOptions(File("ben"), url) { benToken }).use { ben ->
            ben.connect() // others can now encrypt for it
            ada.sendDirect("ben", "Noodles?")
            println(ben.receive().text)
        }
    }
}
