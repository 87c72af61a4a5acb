// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Signs with {@code ca.key} past the product's own checks, and asks clients' verifiers. */
class NameConstraintsTest {
  private static final List<String> INSIDE =
      List.of("k3v7q2o3fhm5a6zd.local", "a.mesh.example", "192.168.1.9", "fd00::9", "203.0.113.7");
  private static final List<String> OUTSIDE =
      List.of("bank.example", "badmesh.example", "203.0.113.8", "2001:db8::1");

  @TempDir Path dir;
  private Identity key;
  private Path root;

  @BeforeEach
  void createAuthority() throws IOException {
    var _ = MeshAuthority.create(dir, NameScope.of(List.of("mesh.example", "203.0.113.7")));
    key = Identity.load(dir.resolve(MeshAuthority.KEY_FILE));
    root = dir.resolve(MeshAuthority.CERTIFICATE_FILE);
  }

  /**
   * Threat model: the holder of the CA key cannot "issue a certificate that clients accept for any
   * other name or address".
   */
  @Test
  void javaEnforcesTheConstraints() throws Exception {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    store.setCertificateEntry("mesh", Pem.certificates(Files.readString(root)).get(0));
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    X509TrustManager java = (X509TrustManager) factory.getTrustManagers()[0];

    check(
        leaf -> {
          try {
            java.checkServerTrusted(new X509Certificate[] {leaf, key.certificate()}, "UNKNOWN");
            return "OK";
          } catch (CertificateException e) {
            return String.valueOf(e.getMessage());
          }
        },
        "name constraints");
  }

  /**
   * Threat model: the holder of the CA key cannot "issue a certificate that clients accept for any
   * other name or address".
   */
  @Test
  void openSslEnforcesTheConstraints() throws Exception {
    assumeTrue(
        Stream.of(System.getenv("PATH").split(File.pathSeparator))
            .anyMatch(place -> Files.isExecutable(Path.of(place, "openssl"))),
        "needs openssl");
    Path issuing =
        Files.writeString(dir.resolve("issuing.pem"), Pem.certificate(key.certificate()));
    Path output = dir.resolve("output");

    check(
        leaf -> {
          Path file = Files.writeString(dir.resolve("leaf.pem"), Pem.certificate(leaf));
          Process verify =
              new ProcessBuilder(
                      "openssl",
                      "verify",
                      "-purpose",
                      "sslserver",
                      "-CAfile",
                      root.toString(),
                      "-untrusted",
                      issuing.toString(),
                      file.toString())
                  .redirectErrorStream(true)
                  .redirectOutput(output.toFile())
                  .start();
          assertThat(verify.waitFor(1, TimeUnit.MINUTES)).isTrue();
          return verify.exitValue() == 0 ? "OK" : Files.readString(output);
        },
        "permitted subtree violation");
  }

  /** Returns "OK", or why a certificate is refused. */
  private interface Verifier {
    String verify(X509Certificate leaf) throws Exception;
  }

  private void check(Verifier verifier, String refusal) throws Exception {
    for (String host : INSIDE) {
      assertThat(verifier.verify(sign(host))).as(host).isEqualTo("OK");
    }
    for (String host : OUTSIDE) {
      assertThat(verifier.verify(sign(host))).as(host).contains(refusal);
    }
  }

  private X509Certificate sign(String host) throws Exception {
    X509Certificate issuer = key.certificate();
    int kind = IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName;
    return new JcaX509CertificateConverter()
        .getCertificate(
            new JcaX509v3CertificateBuilder(
                    issuer,
                    BigInteger.TEN,
                    issuer.getNotBefore(),
                    issuer.getNotAfter(),
                    new X500Principal("O=thief"),
                    Identity.generate().publicKey())
                .addExtension(
                    Extension.subjectAlternativeName,
                    false,
                    new GeneralNames(new GeneralName(kind, host)))
                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(key.privateKey())));
  }

  @Test
  void theConstraintsAreNotCriticalBecauseMbedTlsWouldRefuseThem() throws Exception {
    assertThat(List.of(key.certificate(), Pem.certificates(Files.readString(root)).get(0)))
        .allMatch(
            each -> each.getNonCriticalExtensionOIDs().contains(Extension.nameConstraints.getId()));
  }
}
