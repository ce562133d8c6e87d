package android.security.keystore

import java.io.InputStream
import java.io.OutputStream
import java.security.Key
import java.security.KeyStoreSpi
import java.security.Provider
import java.security.SecureRandom
import java.security.cert.Certificate
import java.security.spec.AlgorithmParameterSpec
import javax.crypto.KeyGenerator
import javax.crypto.KeyGeneratorSpi
import javax.crypto.SecretKey

/** Stands in for Android's class, with the members that the package calls. */
class KeyGenParameterSpec(val alias: String) : AlgorithmParameterSpec {
    class Builder(private val alias: String, purposes: Int) {
        private val settings = mutableListOf("$purposes")

        fun setBlockModes(vararg modes: String) = apply { settings += modes }

        fun setEncryptionPaddings(vararg paddings: String) = apply { settings += paddings }

        fun build() = KeyGenParameterSpec(alias).also { check(settings == listOf("3", "GCM", "NoPadding")) }
    }
}

/** The Android Keystore, in memory. */
class FakeKeystore : Provider("AndroidKeyStore", "1", "") {
    private val aliases = mutableMapOf<String, SecretKey>()

    init {
        offer("KeyStore", name, ::Store)
        offer("KeyGenerator", "AES", ::Generator)
    }

    fun loseKeys() = aliases.clear()

    private fun offer(type: String, algorithm: String, create: () -> Any) {
        val service = object : Service(this@FakeKeystore, type, algorithm, type, null, null) {
            override fun newInstance(parameter: Any?) = create()
        }
        putService(service)
    }

    private inner class Generator : KeyGeneratorSpi() {
        private lateinit var alias: String

        override fun engineInit(spec: AlgorithmParameterSpec, random: SecureRandom?) {
            alias = (spec as KeyGenParameterSpec).alias
        }

        override fun engineGenerateKey(): SecretKey =
            KeyGenerator.getInstance("AES", "SunJCE").generateKey().also { aliases[alias] = it }

        override fun engineInit(random: SecureRandom?) = unused()

        override fun engineInit(bits: Int, random: SecureRandom?) = unused()
    }

    private inner class Store : KeyStoreSpi() {
        override fun engineLoad(stream: InputStream?, password: CharArray?) = Unit

        override fun engineGetKey(alias: String, password: CharArray?) = aliases[alias]

        override fun engineGetCertificateChain(alias: String) = unused()

        override fun engineGetCertificate(alias: String) = unused()

        override fun engineGetCreationDate(alias: String) = unused()

        override fun engineSetKeyEntry(alias: String, key: Key, word: CharArray, chain: Array<Certificate>) = unused()

        override fun engineSetKeyEntry(alias: String, key: ByteArray, chain: Array<Certificate>) = unused()

        override fun engineSetCertificateEntry(alias: String, certificate: Certificate) = unused()

        override fun engineDeleteEntry(alias: String) = unused()

        override fun engineAliases() = unused()

        override fun engineContainsAlias(alias: String) = unused()

        override fun engineSize() = unused()

        override fun engineIsKeyEntry(alias: String) = unused()

        override fun engineIsCertificateEntry(alias: String) = unused()

        override fun engineGetCertificateAlias(certificate: Certificate) = unused()

        override fun engineStore(stream: OutputStream, password: CharArray) = unused()
    }
}

private fun unused(): Nothing = throw UnsupportedOperationException()
