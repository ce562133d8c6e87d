package columba

import kotlinx.serialization.json.Json
import kotlinx.serialization.json.JsonArray
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.JsonObject
import kotlinx.serialization.json.JsonPrimitive
import kotlinx.serialization.json.decodeFromJsonElement

internal typealias Argument = Pair<String, Any?>

internal val json = Json {
    ignoreUnknownKeys = true
    decodeEnumsCaseInsensitive = true
}

private fun elementOf(value: Any?): JsonElement = when (value) {
    is Boolean -> JsonPrimitive(value)
    is Number -> JsonPrimitive(value)
    is Collection<*> -> JsonArray(value.map(::elementOf))
    is Map<*, *> -> JsonObject(value.entries.associate { it.key.toString() to elementOf(it.value) })
    else -> JsonPrimitive(value?.toString())
}

internal fun encode(vararg arguments: Argument): String = JsonObject(
    arguments.associate { (key, value) ->
        key to
            elementOf(value)
    },
).toString()

internal inline fun <reified T> JsonElement.decode(): T = json.decodeFromJsonElement(this)

internal inline fun <reified T> JsonObject.field(key: String): T = getValue(key).decode()
