package columba

import kotlinx.serialization.json.jsonObject
import java.io.File
import java.io.FileOutputStream
import java.nio.file.Files
import java.nio.file.StandardCopyOption
import java.util.Base64
import java.util.UUID

private const val NAME_FILE = "name"
private const val RANDOM_DIGITS = 12

/** The name that [generatedName] gave the device in this folder. */
internal fun storedName(folder: File): String? = File(folder, NAME_FILE).takeIf(File::exists)?.readText()?.trim()

// The native library reports a malformed token.
private fun namesOnlyTheUser(token: String): Boolean = runCatching {
    val claims = Base64.getUrlDecoder().decode(token.split('.')[1]).decodeToString()
    "did" !in json.parseToJsonElement(claims).jsonObject
}.getOrDefault(false)

/** Names a new device that its token does not name. The name is stored before the keys that it is bound to. */
internal fun generatedName(folder: File, token: String): String? {
    if (!namesOnlyTheUser(token) || File(folder, "store.keys").exists()) return null
    val name = "kotlin-" + UUID.randomUUID().toString().takeLast(RANDOM_DIGITS)
    val draft = File(folder, "$NAME_FILE.$name")
    FileOutputStream(draft).use {
        it.write(name.toByteArray())
        it.fd.sync()
    }
    Files.move(draft.toPath(), File(folder, NAME_FILE).toPath(), StandardCopyOption.ATOMIC_MOVE)
    return name
}
