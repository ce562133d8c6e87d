package columba

import com.sun.jna.FunctionMapper
import com.sun.jna.Library
import com.sun.jna.Native
import com.sun.jna.Pointer

/** client/bridge/bridge.h, without the prefix. */
internal interface NativeBridge : Library {
    fun open(json: String, key: ByteArray?, keyBytes: Int): Pointer?

    fun close(bridge: Pointer)

    fun call(bridge: Pointer, id: Int, method: String, json: String, bytes: ByteArray?, byteCount: Int): Int

    fun dispatch(bridge: Pointer, timeoutMs: Int)

    fun wake(bridge: Pointer)

    fun next(bridge: Pointer): String?

    fun bytes(bridge: Pointer): Pointer
}

internal val native: NativeBridge by lazy {
    val options = mapOf(
        Library.OPTION_STRING_ENCODING to "UTF-8",
        Library.OPTION_FUNCTION_MAPPER to FunctionMapper { _, method -> "columba_bridge_${method.name}" },
    )
    Native.load("columba-bridge", NativeBridge::class.java, options)
}
