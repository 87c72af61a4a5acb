// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostCertificatesTest {
  private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");
  private static final Instant LATER = NOW.plus(Duration.ofDays(3 * 365));
  private static final Identity NODE = Identity.generate();
  private static final Identity RENEWER = Identity.generate();
  private static final Identity SECOND = Identity.generate();

  private static MeshAuthority authority;
  private static X509Certificate issued;
  private static HostCertificates hostCertificates;

  @BeforeAll
  static void certify(@TempDir Path dir) throws Exception {
    authority = MeshAuthority.create(dir, NameScope.of(List.of("a.example")));
    String pem =
        authority.certify(
            NODE.publicKey(),
            List.of("a.example", "10.0.0.7"),
            List.of(RENEWER.publicKey(), SECOND.publicKey()),
            NOW);
    issued = Pem.certificates(pem).get(0);
    hostCertificates = HostCertificates.of(issued).orElseThrow();
  }

  private static List<String> names(X509Certificate certificate) throws Exception {
    return certificate.getSubjectAlternativeNames().stream()
        .map(name -> name.get(1).toString())
        .toList();
  }

  /**
   * Threat model: a revoked node cannot "show a valid certificate for its addresses and host names
   * after 90 days".
   */
  @Test
  void aNodeAloneHasOnlyItsStableNameBeyondItsHostCertificate() throws Exception {
    Renewals renewals = Renewals.of(issued).orElseThrow();
    for (X509Certificate farAhead : List.of(issued, renewals.at(LATER), renewals.timeless())) {
      farAhead.verify(hostCertificates.authority().getPublicKey());
      assertThat(names(farAhead)).containsExactly(HostNames.stableName(NODE.nodeId()));
    }
    assertThat(hostCertificates.first())
        .allMatch(hostCertificate ->
            hostCertificate.getNotAfter().toInstant().isBefore(NOW.plus(Duration.ofDays(90))));
    assertThatThrownBy(() -> hostCertificates.release(NODE, NODE.nodeId(), LATER))
        .hasMessageContaining("sealed for other nodes");
  }

  @Test
  void eachRenewerReleasesAHostCertificateThatLastsFourMoreWeeksAtAnyTime() throws Exception {
    for (int day = 0; day < 9 * 365; day += 179) {
      Instant time = NOW.plus(Duration.ofDays(day));
      List<X509Certificate> hostCertificate =
          hostCertificates.release(day % 2 == 0 ? RENEWER : SECOND, NODE.nodeId(), time);

      assertThat(hostCertificates.numberOf(hostCertificate))
          .contains(hostCertificates.numberAt(time));
      hostCertificate.get(0).checkValidity(Date.from(time.minus(Duration.ofDays(1))));
      hostCertificate.get(0).checkValidity(Date.from(time.plus(Duration.ofDays(28))));
      assertThat(hostCertificate.get(0).getNotAfter()).isBefore(time.plus(Duration.ofDays(90)));
      assertThat(names(hostCertificate.get(0))).contains("a.example", "10.0.0.7");
      assertThat(names(hostCertificate.get(1)))
          .contains("a.example")
          .noneMatch(HostNames::isAddress);
    }
  }

  /** Threat model: an enrolled node cannot "get a host certificate of another node". */
  @Test
  void aRenewerReleasesNoHostCertificateToAnotherNode() {
    assertThatThrownBy(() -> hostCertificates.release(RENEWER, SECOND.nodeId(), LATER))
        .hasMessageContaining("another node");
  }

  /** Threat model: an enrolled node cannot "get a host certificate that is not valid yet". */
  @Test
  void aNodeThatBackdatesItsFirstHostCertificateGetsNoLaterOne() throws Exception {
    ASN1Sequence parts =
        ASN1Sequence.getInstance(
            Reissue.holder(issued).getExtension(Reissue.HOST_TERMS).getParsedValue());
    Reissue backdated =
        new Reissue(
            Reissue.holder(hostCertificates.first().get(0)),
            0,
            NOW.minus(Duration.ofDays(900)),
            NOW);
    ASN1Encodable[] changed = parts.toArray();
    changed[1] =
        new DERSequence(
            Reissue.holder(backdated.withSignature(backdated.sign(NODE.privateKey())))
                .toASN1Structure());
    X509Certificate forged =
        SelfSigned.sign(
            new X509v3CertificateBuilder(Reissue.holder(issued))
                .replaceExtension(Reissue.HOST_TERMS, false, new DERSequence(changed)),
            NODE.privateKey());

    assertThatThrownBy(
            () -> HostCertificates.of(forged).orElseThrow().release(RENEWER, NODE.nodeId(), NOW))
        .isInstanceOf(GeneralSecurityException.class);
  }

  @Test
  void aHostCertificateOfAnotherSeriesOrSignerIsNotTaken() throws Exception {
    Reissue next = new Reissue(Reissue.holder(hostCertificates.first().get(0)), 0, NOW, LATER);
    X509Certificate forged = next.withSignature(next.sign(RENEWER.privateKey()));
    String other = authority.certify(NODE.publicKey(), List.of("a.example"), NOW);

    assertThat(hostCertificates.numberOf(List.of(forged, hostCertificates.first().get(1))))
        .isEmpty();
    assertThat(
            hostCertificates.numberOf(
                HostCertificates.of(Pem.certificates(other).get(0)).orElseThrow().first()))
        .isEmpty();
    assertThat(hostCertificates.numberOf(List.of())).isEmpty();
  }

  @Test
  void aHostOutsideTheScopeIsRefusedWithTheStableNameAsTheRemedy() {
    assertThatThrownBy(() -> authority.certify(NODE.publicKey(), List.of("bank.example"), NOW))
        .hasMessageContainingAll(
            "'bank.example'", "a.example", HostNames.stableName(NODE.nodeId()));
  }

  @Test
  void anAuthorityOfAnEarlierReleaseSignsAllHostsFarAhead(@TempDir Path dir) throws Exception {
    String pem =
        MeshAuthority.loadOrCreate(dir)
            .certify(NODE.publicKey(), List.of("any.example"), List.of(RENEWER.publicKey()), NOW);
    X509Certificate certificate = Pem.certificates(pem).get(0);

    assertThat(HostCertificates.of(certificate)).isEmpty();
    assertThat(names(Renewals.of(certificate).orElseThrow().at(LATER)))
        .contains("any.example", NODE.nodeId().toString());
  }
}
