package columba

import kotlinx.coroutines.flow.MutableStateFlow

// A window of fewer rows could not move both ways.
private const val ROWS_MIN = 3

/**
 * The part of a list of messages that a screen shows. It starts with the newest [limit] rows, and grows to [maxRows]
 * as the user scrolls. From then on it slides. The flows that were given this window follow it.
 */
class Window @JvmOverloads constructor(private val limit: Int = 50, private val maxRows: Int = 200) {
    internal data class Place(val limit: Int, val number: Long? = null, val id: String? = null)

    internal val place = MutableStateFlow(Place(limit))

    init {
        require(limit > 0 && maxRows > 0) { "limit and maxRows must be positive, not $limit and $maxRows" }
    }

    /** Centers it on the message with this [number], such as a search result. */
    fun moveTo(number: Long) {
        place.value = Place(limit, number = number)
    }

    /** Centers it on the message with this [id], which is fetched if the device lacks it. */
    fun moveTo(id: String) {
        place.value = Place(limit, id = id)
    }

    fun moveToNewest() {
        place.value = Place(limit)
    }

    /** Shows the messages before [page], the latest one emitted. It does nothing while that is loading. */
    fun older(page: Page<Message>) {
        if (page.hasMore) center(page, page.items.lastOrNull())
    }

    /** The reverse of [older]. At the newest message, the window follows new messages again. */
    fun newer(page: Page<Message>) {
        if (page.hasNewer) center(page, page.items.firstOrNull()) else place.value = Place(place.value.limit)
    }

    private fun center(page: Page<Message>, message: Message?) {
        if (page.loading || message == null) return
        val rows = maxOf(place.value.limit, minOf(2 * page.items.size, maxRows), ROWS_MIN)
        // An id stays a valid place after its message has left the device.
        place.value = if (message.id != null) Place(rows, id = message.id) else Place(rows, number = message.number)
    }
}
