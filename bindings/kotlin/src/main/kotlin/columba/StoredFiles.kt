package columba

import kotlinx.serialization.Serializable

/** Only its messages know its name and type. */
@Serializable
data class StoredFile(
    val id: String,
    val bytes: Long,
    /** What it counts toward the quota. */
    val quotaBytes: Long,
    val uploadedAtMs: Long,
    /** The one that its upload named, or empty. */
    val conversation: String,
)

/** [quotaBytes] is the gateway's limit for all of them, or 0. */
@Serializable
data class StoredFiles(val files: List<StoredFile>, val quotaBytes: Long)
