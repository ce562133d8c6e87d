package columba

import java.io.File
import java.io.FileOutputStream
import java.nio.file.Files
import java.nio.file.StandardCopyOption
import java.security.KeyStore
import java.security.SecureRandom
import java.security.Security
import java.security.spec.AlgorithmParameterSpec
import javax.crypto.AEADBadTagException
import javax.crypto.Cipher
import javax.crypto.KeyGenerator
import javax.crypto.spec.GCMParameterSpec

// The Android Keystore exports no key. It therefore encrypts a random one, which is stored in the device's folder.
private const val KEYSTORE = "AndroidKeyStore"
private const val ALIAS = "columba.store"
private const val KEY_FILE = "key"
private const val CIPHER = "AES/GCM/NoPadding"
private const val KEY_BYTES = 32
private const val NONCE_BYTES = 12
private const val TAG_BITS = 128
private const val ENCRYPT_AND_DECRYPT = 3 // KeyProperties.PURPOSE_ENCRYPT or PURPOSE_DECRYPT

/** The application's key, or else the folder's own. On Android, a new device gets one. */
@Synchronized
internal fun storeKeyOf(options: DeviceOptions, readOnly: Boolean): ByteArray? {
    val hasSecret = options.storeKey != null || options.passphrase != null
    if (hasSecret || Security.getProvider(KEYSTORE) == null) return options.storeKey
    val file = File(options.folder, KEY_FILE)
    val isNew = File(options.folder, "store.keys").length() == 0L
    return when {
        file.exists() -> readKey(file)
        isNew && !readOnly && !options.plainFiles -> createKey(file)
        else -> null
    }
}

private fun wrappingKey() = KeyStore.getInstance(KEYSTORE).apply { load(null) }.getKey(ALIAS, null)

// By reflection, because the same classes run on the JVM.
private fun wrappingKeySpec(): AlgorithmParameterSpec {
    val type = Class.forName("android.security.keystore.KeyGenParameterSpec\$Builder")
    val builder = type.getConstructor(String::class.java, Int::class.java).newInstance(ALIAS, ENCRYPT_AND_DECRYPT)
    for ((setter, value) in listOf("setBlockModes" to "GCM", "setEncryptionPaddings" to "NoPadding")) {
        type.getMethod(setter, Array<String>::class.java).invoke(builder, arrayOf(value))
    }
    return type.getMethod("build").invoke(builder) as AlgorithmParameterSpec
}

private fun createKey(file: File): ByteArray {
    val wrapping =
        wrappingKey() ?: KeyGenerator.getInstance("AES", KEYSTORE).apply { init(wrappingKeySpec()) }.generateKey()
    val cipher = Cipher.getInstance(CIPHER).apply { init(Cipher.ENCRYPT_MODE, wrapping) }
    val key = ByteArray(KEY_BYTES).also(SecureRandom()::nextBytes)
    val draft = File.createTempFile(KEY_FILE, null, file.parentFile)
    FileOutputStream(draft).use {
        it.write(cipher.iv + cipher.doFinal(key))
        it.fd.sync()
    }
    Files.move(draft.toPath(), file.toPath(), StandardCopyOption.ATOMIC_MOVE)
    return key
}

/** Null if the Keystore has lost its key, as in a folder from another phone. Opening then fails with `WRONG_KEY`. */
private fun readKey(file: File): ByteArray? {
    val saved = file.readBytes()
    val cipher = Cipher.getInstance(CIPHER)
    cipher.init(Cipher.DECRYPT_MODE, wrappingKey() ?: return null, GCMParameterSpec(TAG_BITS, saved, 0, NONCE_BYTES))
    return try {
        cipher.doFinal(saved, NONCE_BYTES, saved.size - NONCE_BYTES)
    } catch (_: AEADBadTagException) {
        null
    }
}
