package columba

import okhttp3.OkHttpClient
import java.io.File

/** Fetches a JWT from the application's backend. It runs on an I/O thread, and may block or throw. */
fun interface TokenSource {
    @Throws(Exception::class)
    fun fetch(): String
}

/** [folder] holds one device's keys and messages. [url] is the gateway's. */
class DeviceOptions(val folder: File, val url: String, val token: TokenSource) {
    /** The token's `sub` claim. If this is set and the device's name is known, the device opens without a token. */
    var user: String? = null

    /** The token's `did` claim. If the token has none, a new device gets a random name, and keeps it in [folder]. */
    var device: String? = null

    /** 32 random bytes that encrypt the folder's files. On Android, a new device makes its own by default. */
    var storeKey: ByteArray? = null

    /** Encrypts the files instead of [storeKey]. */
    var passphrase: String? = null

    /** Lets a new device do without [storeKey] and [passphrase]. Whoever can read [folder] then has its contents. */
    var plainFiles: Boolean = false

    /** PEM certificates to trust for the gateway, instead of the system's. */
    var caFile: File? = null

    /** For each request, with its retries. */
    var timeoutMs: Int? = null

    /** Lets the server remove encrypted messages from this device, as moderators need to. */
    var allowModeration: Boolean = false

    /** Writes without encryption where the nodes report [Encryption.PLAIN], unless the device knows better. */
    var trustPlain: Boolean = false

    /**
     * Supplies the proxy, resolver, TLS settings and interceptors on Android. The device keeps its own threads and
     * connections. The jar's Linux library connects by itself, and rejects this option.
     */
    var httpClient: OkHttpClient? = null
}
