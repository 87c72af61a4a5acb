// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.SelfSigned;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMException;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;

/** Reads a certificate chain and its private key as any tool writes them: PKCS#8, PKCS#1, SEC 1. */
public final class PemPair {
  private static final long MAX_BYTES = 1 << 20;
  private static final String EC = "EC";

  /**
   * A text in PEM form. It prints as its origin, such as a file's name, and never as its content.
   */
  public record Text(String origin, String content) {
    @Override
    public String toString() {
      return origin;
    }
  }

  private PemPair() {}

  /**
   * Reads both; they may be one file.
   *
   * @throws ConfigException naming the file, what is wrong with it and the remedy
   */
  static PrivateKeyEntry read(Path certificateFile, Path keyFile, DiskSeal seal)
      throws IOException {
    return parse(readText(certificateFile, seal), readText(keyFile, seal));
  }

  /** Like {@link #read}, for the contents of the files. */
  public static PrivateKeyEntry parse(Text certificateFile, Text keyFile) throws IOException {
    List<X509Certificate> chain = new ArrayList<>();
    for (Object block : blocks(certificateFile)) {
      if (block instanceof X509CertificateHolder holder) {
        chain.add(certificate(certificateFile, holder));
      }
    }
    if (chain.isEmpty()) {
      throw new ConfigException(certificateFile + ": no certificate in PEM form in it");
    }
    PrivateKey key = key(keyFile);
    X509Certificate own = chain.get(0);
    if (!isPair(own, key)) {
      throw new ConfigException(
          "%s: the first certificate in it is not for the key in %s; the key's own certificate comes first, then those of its issuers"
              .formatted(certificateFile, keyFile));
    }
    return new PrivateKeyEntry(key, chain.toArray(X509Certificate[]::new));
  }

  private static X509Certificate certificate(Text file, X509CertificateHolder holder)
      throws IOException {
    try {
      return SelfSigned.read(holder.getEncoded());
    } catch (GeneralSecurityException e) {
      throw new ConfigException(file + ": damaged certificate: " + e.getMessage(), e);
    }
  }

  private static PrivateKey key(Text file) {
    for (Object block : blocks(file)) {
      if (block instanceof PEMEncryptedKeyPair || block instanceof PKCS8EncryptedPrivateKeyInfo) {
        throw new ConfigException(
            "%s: the key in it is encrypted, and a node cannot prompt for the password; write it without one: openssl pkey -in %s -out NEW_FILE"
                .formatted(file, file));
      }
      PrivateKeyInfo found =
          block instanceof PEMKeyPair pair
              ? pair.getPrivateKeyInfo()
              : block instanceof PrivateKeyInfo info ? info : null;
      if (found != null) {
        PrivateKey key = convert(file, found);
        if (!List.of(EC, "RSA").contains(key.getAlgorithm())) {
          throw new ConfigException(
              "%s: keys must be EC or RSA, not %s".formatted(file, key.getAlgorithm()));
        }
        return key;
      }
    }
    throw new ConfigException(file + ": no private key in PEM form in it");
  }

  private static PrivateKey convert(Text file, PrivateKeyInfo key) {
    try {
      return new JcaPEMKeyConverter().getPrivateKey(key);
    } catch (PEMException e) {
      throw new ConfigException(file + ": unusable key: " + e.getMessage(), e);
    }
  }

  private static Text readText(Path file, DiskSeal seal) throws IOException {
    try {
      if (Files.size(file) > MAX_BYTES) {
        throw new ConfigException(file + ": too large for a PEM file");
      }
      // Latin-1 decodes any byte, so text between the blocks cannot cause an error.
      return new Text(file.toString(), new String(seal.read(file), StandardCharsets.ISO_8859_1));
    } catch (NoSuchFileException e) {
      throw new ConfigException(file + ": no such file", e);
    }
  }

  private static List<Object> blocks(Text file) {
    List<Object> blocks = new ArrayList<>();
    try (PEMParser parser = new PEMParser(new StringReader(file.content()))) {
      for (Object block = parser.readObject(); block != null; block = parser.readObject()) {
        blocks.add(block);
      }
    } catch (IOException | RuntimeException e) {
      throw new ConfigException(file + ": damaged PEM file: " + e.getMessage(), e);
    }
    return blocks;
  }

  private static boolean isPair(X509Certificate certificate, PrivateKey key) {
    byte[] message = {1};
    try {
      Signature signature =
          Signature.getInstance(
              key.getAlgorithm().equals(EC) ? "SHA256withECDSA" : "SHA256withRSA");
      signature.initSign(key);
      signature.update(message);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(message);
      return signature.verify(signed);
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}
