// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Pem;
import io.rhizome.node.keys.Renewals;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

final class PortCertificateTest {
  private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");

  private static final String ENCRYPTED =
      """
      -----BEGIN RSA PRIVATE KEY-----
      Proc-Type: 4,ENCRYPTED
      DEK-Info: AES-128-CBC,00112233445566778899AABBCCDDEEFF

      AAAA
      -----END RSA PRIVATE KEY-----
      """;

  @TempDir Path dir;

  private MeshAuthority authority() throws IOException {
    return MeshAuthority.loadOrCreate(dir);
  }

  private Identity node(String name) throws IOException {
    return Identity.loadOrCreate(dir.resolve(name));
  }

  /** Writes a certificate and key as an operator would, and makes the change visible. */
  private void install(Identity node, PrivateKey key, int second) throws IOException {
    Path certificate = dir.resolve("server.pem");
    Path keyFile = dir.resolve("server.key");
    Files.writeString(certificate, certificate(node));
    Files.writeString(keyFile, Pem.block("PRIVATE KEY", key.getEncoded()));
    Files.setLastModifiedTime(certificate, FileTime.from(NOW.plusSeconds(second)));
    Files.setLastModifiedTime(keyFile, FileTime.from(NOW.plusSeconds(second)));
  }

  private String certificate(Identity node) throws IOException {
    return authority().certify(node.publicKey(), List.of("a.example"), NOW);
  }

  private PortCertificate open() throws IOException {
    return PortCertificate.ofFiles(
        dir.resolve("server.pem"), dir.resolve("server.key"), DiskSeal.NONE);
  }

  /** Opens a port whose certificate file was replaced by that of a new node, but not its key. */
  private PortCertificate openWithoutTheNewKey(Identity replacement) throws IOException {
    Identity first = node("first.key");
    install(first, first.privateKey(), 0);
    PortCertificate shown = open();
    install(replacement, first.privateKey(), 1);
    assertThat(refreshed(shown)).isEqualTo(first.publicKey());
    return shown;
  }

  /** Returns the key that the port shows once it has seen the files stay the same. */
  private static PublicKey refreshed(PortCertificate shown) {
    shown.refresh();
    shown.refresh();
    return shown.get().usual().getCertificate().getPublicKey();
  }

  @Test
  void reloadsChangedFilesOnceTheyAreStable() throws Exception {
    Identity first = node("first.key");
    Identity second = node("second.key");
    install(first, first.privateKey(), 0);
    PortCertificate shown = open();

    install(second, second.privateKey(), 1);
    shown.refresh();
    assertThat(shown.get().usual().getCertificate().getPublicKey()).isEqualTo(first.publicKey());
    shown.refresh();
    assertThat(shown.get().usual().getCertificate().getPublicKey()).isEqualTo(second.publicKey());
    assertThat(shown.get().usual().getPrivateKey()).isEqualTo(second.privateKey());
  }

  @Test
  void keepsTheCertificateWhileTheFilesDoNotMatch() throws Exception {
    Identity second = node("second.key");
    PortCertificate shown = openWithoutTheNewKey(second);

    install(second, second.privateKey(), 2);

    assertThat(refreshed(shown)).isEqualTo(second.publicKey());
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs inode numbers")
  void seesAFileReplacedByOneOfTheSameAgeAndSize() throws Exception {
    Identity second = node("second.key");
    PortCertificate shown = openWithoutTheNewKey(second);

    Path right = dir.resolve("right.key");
    Files.writeString(right, Pem.block("PRIVATE KEY", second.privateKey().getEncoded()));
    Files.setLastModifiedTime(right, FileTime.from(NOW.plusSeconds(1)));
    Files.move(right, dir.resolve("server.key"), StandardCopyOption.REPLACE_EXISTING);

    assertThat(refreshed(shown)).isEqualTo(second.publicKey());
  }

  @Test
  void readsKeysAsOtherToolsWriteThem() throws Exception {
    Identity node = node("node.key");
    Files.writeString(dir.resolve("server.pem"), certificate(node));
    String pkcs8 = Pem.block("PRIVATE KEY", node.privateKey().getEncoded());
    // As `openssl ecparam -genkey` writes it.
    String sec1 =
        Pem.block(
            "EC PRIVATE KEY",
            new org.bouncycastle.asn1.sec.ECPrivateKey(
                    256, ((ECPrivateKey) node.privateKey()).getS(), SECObjectIdentifiers.secp256r1)
                .getEncoded());

    for (String key : List.of(sec1, pkcs8, "Bag Attributes: ä\n" + pkcs8)) {
      Files.writeString(dir.resolve("server.key"), key);
      assertThat(((ECPrivateKey) open().get().usual().getPrivateKey()).getS())
          .as(key)
          .isEqualTo(((ECPrivateKey) node.privateKey()).getS());
    }
  }

  @Test
  void namesTheProblemAndRemedyForAnInvalidFile() throws Exception {
    Identity node = node("node.key");
    install(node, node.privateKey(), 0);

    Files.writeString(dir.resolve("server.key"), ENCRYPTED);
    refused("server.key: the key in it is encrypted", "openssl pkey");
    Files.writeString(dir.resolve("server.key"), certificate(node));
    refused("server.key: no private key in PEM form");
    Files.writeString(
        dir.resolve("server.key"),
        Pem.block(
            "EC PRIVATE KEY",
            new org.bouncycastle.asn1.sec.ECPrivateKey(256, BigInteger.TEN).getEncoded()));
    refused("server.key: unusable key");
    Files.delete(dir.resolve("server.key"));
    refused("server.key: no such file");
    install(node, node("other.key").privateKey(), 0);
    refused("the first certificate in it is not for the key in", "server.key");
  }

  private void refused(String... words) {
    assertThatThrownBy(this::open)
        .isInstanceOf(ConfigException.class)
        .message()
        .contains(List.of(words));
  }

  @Test
  void aNodeWithoutACertificateShowsASelfSignedOneForItsPresentHosts() throws Exception {
    Identity node = node("node.key");
    List<String> hosts = new ArrayList<>(List.of("10.0.0.1"));
    OwnCertificate own = new OwnCertificate(node, () -> List.copyOf(hosts), NodeRuntime.system());
    PortCertificate shown = PortCertificate.ofNode(own);
    assertThat(names(shown))
        .contains("10.0.0.1", "localhost", "127.0.0.1", node.nodeId().toString());

    hosts.set(0, "b.example");
    shown.refresh();
    shown.refresh();
    assertThat(names(shown)).contains("b.example").doesNotContain("10.0.0.1");

    own.install(
        new NodeCertificate(
                node.nodeId(), authority().certify(node.publicKey(), List.of("c.example"), NOW))
            .decode());
    shown.refresh();
    shown.refresh();
    assertThat(names(shown)).contains("c.example").doesNotContain("b.example");
    assertThat(own.hostProblem("10.0.0.1", List.of()).orElseThrow().text())
        .contains("b.example", "rhizome node certify");
    hosts.set(0, "10.0.0.1");
    assertThat(own.uncertifiedHosts()).containsExactly("10.0.0.1");
    assertThat(own.hostProblem("10.0.0.1", List.of()))
        .as("the stable name covers a move")
        .isEmpty();
    hosts.set(0, "c.example");
    assertThat(own.hostProblem("10.0.0.1", List.of())).isEmpty();
  }

  @Test
  void certifiesScopedAddressesAndNamesWithUmlauts() throws Exception {
    List<String> hosts = List.of("2001:db8::1%eth0", "büro.example");
    PortCertificate shown =
        PortCertificate.ofNode(
            new OwnCertificate(node("node.key"), () -> hosts, NodeRuntime.system()));

    assertThat(names(shown)).contains("2001:db8:0:0:0:0:0:1", "xn--bro-hoa.example");
  }

  private static List<String> names(PortCertificate shown) throws Exception {
    return ((X509Certificate) shown.get().usual().getCertificate())
        .getSubjectAlternativeNames().stream().map(name -> name.get(1).toString()).toList();
  }

  @Test
  void warnsBeforeItExpires() throws Exception {
    Identity node = node("node.key");
    install(node, node.privateKey(), 0);
    PortCertificate shown = open();

    assertThat(shown.expiryProblem(NOW)).isEmpty();
    assertThat(shown.expiryProblem(NOW.plus(Duration.ofDays(800))).orElseThrow().text())
        .contains("expires at")
        .contains("renew");
    assertThat(shown.expiryProblem(NOW.plus(Duration.ofDays(900))).orElseThrow().text())
        .contains("expired at");
  }

  private Renewals renewals() throws IOException {
    Identity node = node("node.key");
    // The operator's clock does not matter.
    String pem =
        authority()
            .certify(
                node.publicKey(), List.of("a.example"), List.of(node.publicKey()), Instant.EPOCH);
    return Renewals.of(new NodeCertificate(node.nodeId(), pem).decode()).orElseThrow();
  }

  @Test
  void theAuthorityHasSignedARenewalForEveryMonthOfItsLife() throws Exception {
    Renewals renewals = renewals();
    PublicKey authority = node(MeshAuthority.KEY_FILE).publicKey();
    renewals.timeless().verify(authority);
    for (Instant time = NOW;
        time.isBefore(renewals.until().minus(Duration.ofDays(138)));
        time = time.plus(Duration.ofDays(30))) {
      X509Certificate hostCertificate = renewals.at(time);
      hostCertificate.verify(authority);
      hostCertificate.checkValidity(Date.from(time.minus(Duration.ofDays(137))));
      hostCertificate.checkValidity(Date.from(time.plus(Duration.ofDays(137))));
      assertThat(
              Duration.between(
                      hostCertificate.getNotBefore().toInstant(),
                      hostCertificate.getNotAfter().toInstant())
                  .toDays())
          .isLessThan(825);
    }
  }

  @Test
  void aClockThatIsUnsetDisputedOrHasJumpedGetsTheRenewalWithoutAHostCertificate()
      throws Exception {
    Renewals renewals = renewals();
    RenewalSelector choice = new RenewalSelector(renewals, NOW);
    Instant later = NOW.plus(Duration.ofDays(3 * 365));

    assertThat(renewals.at(Instant.EPOCH)).isEqualTo(renewals.timeless());
    assertThat(choice.choose(NOW, 0, false)).isEqualTo(renewals.at(NOW));
    assertThat(choice.choose(NOW, 0, true)).isEqualTo(renewals.timeless());
    assertThat(choice.choose(later, 0, false)).isEqualTo(renewals.timeless());
    assertThat(choice.choose(later, RenewalSelector.DOUBT_NANOS, false))
        .isEqualTo(renewals.at(later));
  }
}
