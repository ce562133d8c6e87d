package columba

import com.sun.jna.Pointer
import kotlinx.coroutines.CancellationException
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.withContext
import kotlinx.serialization.json.JsonObject
import kotlinx.serialization.json.jsonObject
import java.util.concurrent.ConcurrentHashMap
import java.util.concurrent.ConcurrentLinkedQueue
import java.util.concurrent.atomic.AtomicInteger

// What C programs get on Linux. A JVM's default is an eighth of it.
private const val STACK_BYTES = 8L shl 20

internal class Output(val json: JsonObject, val bytes: ByteArray? = null) {
    val result: JsonObject get() = json.getValue("result").jsonObject

    fun orThrow(): Output = if ("error" in json) throw ColumbaException(json.field("error")) else this
}

/** Owns a bridge and the thread that uses it. No code of the application runs on that thread. */
internal class Driver(
    private val settings: String,
    private val key: ByteArray?,
    private val onEvent: (JsonObject) -> Unit,
) {
    private class Request(val id: Int, val method: String, val arguments: String, val bytes: ByteArray?)

    private val thread = Thread(null, ::run, "columba", STACK_BYTES).apply { isDaemon = true }
    private val requests = ConcurrentLinkedQueue<Request>()
    private val lastId = AtomicInteger()

    // By call id. Each holds only the newest output, so a slow watcher skips pages.
    private val mailboxes = ConcurrentHashMap<Int, Channel<Output>>()

    // The lock keeps other threads from waking a bridge that is being freed.
    private val lock = Any()
    private var bridge: Pointer? = null

    @Volatile private var ended: Throwable? = null

    suspend fun open(): Output {
        val mailbox = mailboxFor(0)
        thread.start()
        return receive(mailbox)
    }

    /** The call is queued before this suspends, so calls keep their order. */
    suspend fun call(method: String, arguments: String, bytes: ByteArray? = null): Output {
        val id = nextId()
        try {
            return receive(submit(Request(id, method, arguments, bytes)))
        } catch (cancelled: CancellationException) {
            abort(id)
            throw cancelled
        } finally {
            mailboxes.remove(id)
        }
    }

    fun watch(arguments: String): Flow<JsonObject> = flow {
        val id = nextId()
        try {
            val mailbox = submit(Request(id, "watch", arguments, null))
            while (true) receive(mailbox).json["page"]?.let { emit(it.jsonObject) }
        } finally {
            mailboxes.remove(id)
            abort(id)
        }
    }

    /** Returns when the files are closed. */
    fun close() {
        end(ColumbaException(Failure("CANCELLED", "the device is closed")))
        thread.join()
    }

    private fun nextId() = lastId.updateAndGet { it % Int.MAX_VALUE + 1 }

    private fun mailboxFor(id: Int) = Channel<Output>(Channel.CONFLATED).also { mailboxes[id] = it }

    // A caller without a dispatcher would otherwise continue on the bridge's thread.
    private suspend fun receive(mailbox: Channel<Output>) = withContext(Dispatchers.IO) { mailbox.receive().orThrow() }

    private fun submit(request: Request): Channel<Output> = synchronized(lock) {
        ended?.let { throw it }
        mailboxFor(request.id).also { enqueue(request) }
    }

    private fun abort(id: Int) = enqueue(Request(nextId(), "abort", encode("call" to id), null))

    private fun enqueue(request: Request) {
        synchronized(lock) {
            val open = bridge ?: return
            requests.add(request)
            native.wake(open)
        }
    }

    private fun end(reason: Throwable) {
        synchronized(lock) {
            ended = ended ?: reason
            bridge?.let { native.wake(it) }
        }
    }

    private fun run() {
        try {
            val opened = native.open(settings, key, key?.size ?: 0) ?: throw OutOfMemoryError("opening a device")
            synchronized(lock) { bridge = opened }
            deliver(Output(parse(checkNotNull(native.next(opened)))).orThrow())
            serve(opened)
        } catch (failure: Throwable) {
            end(failure)
        }
        synchronized(lock) {
            bridge?.let { native.close(it) }
            bridge = null
            requests.clear()
        }
        mailboxes.values.forEach { it.close(ended) }
    }

    private fun serve(bridge: Pointer) {
        while (ended == null) {
            requests.poll()?.let { begin(bridge, it) }
            while (true) {
                val output = parse(native.next(bridge) ?: break)
                deliver(Output(output, output["bytes"]?.let { native.bytes(bridge).getByteArray(0, it.decode()) }))
            }
            native.dispatch(bridge, if (requests.isEmpty()) -1 else 0)
        }
    }

    private fun begin(bridge: Pointer, request: Request) = with(request) {
        if (native.call(bridge, id, method, arguments, bytes, bytes?.size ?: 0) != 0) {
            val failure = Failure("OVERLOADED", "no room for another call: wait for some to end", retryable = true)
            mailboxes[id]?.close(ColumbaException(failure))
        }
    }

    private fun parse(text: String) = json.parseToJsonElement(text).jsonObject

    private fun deliver(output: Output) {
        val id = output.json["id"] ?: output.json["watch"] ?: return onEvent(output.json)
        mailboxes[id.decode<Int>()]?.trySend(output)
    }
}
