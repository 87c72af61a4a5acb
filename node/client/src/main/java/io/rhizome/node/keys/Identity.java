// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.rhizome.gossip.NodeId;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Optional;
import javax.crypto.KeyAgreement;
import org.bouncycastle.crypto.ec.CustomNamedCurves;
import org.bouncycastle.math.ec.FixedPointCombMultiplier;

/**
 * The ECDSA P-256 key pair of a node or operator. Immutable.
 *
 * <p>Stored as a PEM file with mode 0600: the PKCS#8 private key, then a self-signed certificate
 * with the public key. A new key gives a node a new id.
 */
public final class Identity {
  private static final String KEY = "PRIVATE KEY";
  private static final String CERTIFICATE = "CERTIFICATE";
  private static final int P256_BITS = 256;

  /** The length of a seed. Its 64 spare bits make all keys about equally likely. */
  static final int SEED_BYTES = 40;

  private final PrivateKey privateKey;
  private final X509Certificate certificate;
  private final NodeId id;

  private Identity(PrivateKey privateKey, X509Certificate certificate) {
    this.privateKey = privateKey;
    this.certificate = certificate;
    this.id = NodeId.ofPublicKey(certificate.getPublicKey().getEncoded());
  }

  /**
   * Reads the key file, or makes a new key pair and writes it, forced to disk, if there is none.
   */
  public static Identity loadOrCreate(Path file) throws IOException {
    return loadOrCreate(file, DiskSeal.NONE);
  }

  /** Reads or creates a key file that is sealed if the seal has a key. */
  public static Identity loadOrCreate(Path file, DiskSeal seal) throws IOException {
    if (Files.exists(file)) {
      return load(file, seal);
    }
    Identity created = generate();
    String pem =
        Pem.block(KEY, created.privateKey.getEncoded()) + Pem.certificate(created.certificate);
    seal.write(file, pem.getBytes(StandardCharsets.US_ASCII));
    return created;
  }

  /**
   * Reads a key file, regenerating a missing certificate.
   *
   * @throws ConfigException if the file is missing, is not a P-256 key, or is accessible to other
   *     users
   */
  public static Identity load(Path file) throws IOException {
    return load(file, DiskSeal.NONE);
  }

  /** Reads a key file that may be sealed. */
  public static Identity load(Path file, DiskSeal seal) throws IOException {
    return parse(file.toString(), SecretFile.read(file, seal));
  }

  /** Reads the text of a key file; errors begin with {@code origin}. */
  public static Identity parse(String origin, String text) {
    try {
      byte[] der =
          Pem.find(KEY, text)
              .orElseThrow(() ->
                  new ConfigException(
                      origin + ": no PKCS#8 PEM block 'PRIVATE KEY' of an EC P-256 key in it"));
      PrivateKey key = KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(der));
      if (!(key instanceof ECPrivateKey ec) || ec.getParams().getOrder().bitLength() != P256_BITS) {
        throw new ConfigException(origin + ": not an EC P-256 key");
      }
      ECPublicKey publicKey = publicKeyOf(ec);
      Optional<byte[]> stored = Pem.find(CERTIFICATE, text);
      if (stored.isEmpty()) {
        return new Identity(key, SelfSigned.certificate(key, publicKey));
      }
      X509Certificate certificate = SelfSigned.read(stored.get());
      if (!publicKey.equals(certificate.getPublicKey())) {
        throw new ConfigException(origin + ": the certificate in it is not for the key in it");
      }
      return new Identity(key, certificate);
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new ConfigException(origin + ": damaged key file: " + e.getMessage(), e);
    }
  }

  /** Makes a new key pair, in memory only. */
  public static Identity generate() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      KeyPair pair = generator.generateKeyPair();
      return new Identity(
          pair.getPrivate(), SelfSigned.certificate(pair.getPrivate(), pair.getPublic()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has P-256", e);
    }
  }

  /** Derives a key from a secret seed, as in FIPS 186-4, B.4.1. */
  static Identity derive(byte[] seed) {
    try {
      AlgorithmParameters named = AlgorithmParameters.getInstance("EC");
      named.init(new ECGenParameterSpec("secp256r1"));
      ECParameterSpec curve = named.getParameterSpec(ECParameterSpec.class);
      BigInteger scalar =
          new BigInteger(1, seed)
              .mod(curve.getOrder().subtract(BigInteger.ONE))
              .add(BigInteger.ONE);
      ECPrivateKey key =
          (ECPrivateKey)
              KeyFactory.getInstance("EC").generatePrivate(new ECPrivateKeySpec(scalar, curve));
      return new Identity(key, SelfSigned.certificate(key, publicKeyOf(key)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has P-256", e);
    }
  }

  /** Does the one-time work of reading a key and signing: providers, classes and curve tables. */
  public static void preload() {
    try {
      var unusedKeys = KeyFactory.getInstance("EC");
      var unusedPoint = multiplyGenerator(BigInteger.ONE);
      var unusedCertificates = CertificateFactory.getInstance("X.509");
      var unusedProvider = Signature.getInstance("SHA256withECDSA").getProvider();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has P-256", e);
    }
  }

  private static org.bouncycastle.math.ec.ECPoint multiplyGenerator(BigInteger scalar) {
    var curve = CustomNamedCurves.getByName("P-256");
    return new FixedPointCombMultiplier().multiply(curve.getG(), scalar).normalize();
  }

  private static ECPublicKey publicKeyOf(ECPrivateKey key) throws GeneralSecurityException {
    // The JDK reads a private key without its public half, so it is computed: d * G.
    var point = multiplyGenerator(key.getS());
    BigInteger x = point.getAffineXCoord().toBigInteger();
    BigInteger y = point.getAffineYCoord().toBigInteger();
    ECPublicKeySpec spec = new ECPublicKeySpec(new ECPoint(x, y), key.getParams());
    return (ECPublicKey) KeyFactory.getInstance("EC").generatePublic(spec);
  }

  /** Returns the node or operator id, the SHA-256 of the public key. */
  public NodeId nodeId() {
    return id;
  }

  /** The public key; {@code getEncoded()} is its SubjectPublicKeyInfo in DER. */
  public PublicKey publicKey() {
    return certificate.getPublicKey();
  }

  /** ECDSA with SHA-256 over this message, DER-encoded: at most 72 bytes. */
  public byte[] sign(byte[] message) {
    try {
      Signature signature = Signature.getInstance("SHA256withECDSA");
      signature.initSign(privateKey);
      signature.update(message);
      return signature.sign();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot sign with this node's key", e);
    }
  }

  /**
   * Returns the ECDH secret of this key and another, from which keys must be derived before use.
   * Empty if the other is not a point of P-256.
   */
  public Optional<byte[]> sharedSecret(PublicKey other) {
    try {
      KeyAgreement agreement = KeyAgreement.getInstance("ECDH");
      agreement.init(privateKey);
      agreement.doPhase(other, true);
      return Optional.of(agreement.generateSecret());
    } catch (InvalidKeyException e) {
      return Optional.empty();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has ECDH", e);
    }
  }

  /** Returns the self-signed certificate, whose validity dates are ignored. */
  public X509Certificate certificate() {
    return certificate;
  }

  /** Returns the private key, for TLS handshakes. */
  public PrivateKey privateKey() {
    return privateKey;
  }
}
