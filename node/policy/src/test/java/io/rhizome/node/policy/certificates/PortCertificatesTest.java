// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.HostCertificates;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.NameScope;
import io.rhizome.node.keys.Pem;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.discovery.OwnAddress;
import io.rhizome.node.mesh.discovery.SystemInterfaces;
import io.rhizome.node.mesh.identity.ShownCertificates;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyMachine;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.PolicyExcerpt;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.v1.StatusResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PortCertificatesTest {
  private static final NodeId ID = NodeId.of(new byte[NodeId.BYTES]);

  @TempDir Path dir;

  @AutoClose
  private final OwnAddress ownAddress =
      new OwnAddress(new SystemInterfaces(), false, List.of(), NodeRuntime.system());

  @Test
  void anAddressPinsTheNodeKeyOnlyIfThePortPresentsIt() throws IOException {
    assertThat(address("")).isEqualTo("a.example:8001");
    assertThat(address("api: {plaintext: false}")).isEqualTo("tls://a.example:8001#" + ID);
    assertThat(address("api: {certificate: a.pem}")).isEqualTo("tls://a.example:8001");
  }

  @Test
  void aDamagedCertificateIsWrittenAgainFromPolicy() throws IOException {
    Identity node = Identity.loadOrCreate(dir.resolve("node.key"));
    NodeCertificate issued = issue(dir, node);
    Path file = config("").data().resolve("identity").resolve(NodeCertificate.FILE);
    Files.createDirectories(file.resolveSibling(""));
    Files.writeString(file, "-----BEGIN CERT");

    PortCertificates certificates = certificatesOf(node);
    assertThat(isDue(certificates)).isTrue();

    certificates.refresh(policyWith(issued), Instant.now());

    assertThat(file).hasContent(issued.pem());
    assertThat(isDue(certificates)).isFalse();
  }

  @Test
  void aCertificateOfAReplacedAuthorityIsAProblemUntilItIsRenewed(@TempDir Path newer)
      throws IOException {
    Identity node = Identity.loadOrCreate(dir.resolve("node.key"));
    Identity peer = Identity.loadOrCreate(dir.resolve("peer.key"));
    PortCertificates certificates = certificatesOf(node);
    certificates.install(issue(dir, node));
    var _ = certificates.of(null);
    certificates.refresh(policyWith(issue(dir, peer)), Instant.now());
    assertThat(certificates.problems()).isEmpty();

    PolicySnapshot replaced = policyWith(issue(newer, peer));
    certificates.refresh(replaced, Instant.now());
    assertThat(certificates.problems())
        .singleElement()
        .matches(problem -> problem.is(ProblemKind.CERTIFICATE_AUTHORITY));
    assertThat(certificates.hostsToCertify(replaced)).isPresent();
    assertThat(isDue(certificates)).isTrue();

    certificates.install(issue(newer, node));
    assertThat(certificates.problems()).isEmpty();
    assertThat(certificates.hostsToCertify(replaced)).isEmpty();
    assertThat(isDue(certificates)).isFalse();
  }

  @Test
  void aCertificateIsDueInItsLastDaysOnlyIfAPortShowsIt() throws IOException {
    Identity node = Identity.loadOrCreate(dir.resolve("node.key"));
    Instant issued = Instant.now().minus(Duration.ofDays(800));
    String pem =
        MeshAuthority.loadOrCreate(dir).certify(node.publicKey(), List.of("127.0.0.1"), issued);
    PortCertificates certificates = certificatesOf(node);
    certificates.install(new NodeCertificate(node.nodeId(), pem));
    assertThat(isDue(certificates)).isFalse();

    var _ = certificates.of(null);
    assertThat(isDue(certificates)).isTrue();
  }

  @Test
  void aNodeWithoutACertificateIsDueAtOnceAndAProblemLater() throws IOException {
    AtomicLong nanos = new AtomicLong();
    Identity node = Identity.generate();
    PortCertificates certificates =
        certificatesOf(node, "", new NodeRuntime(nanos::get, Instant::now, Random::new));
    var _ = certificates.of(null);
    assertThat(isDue(certificates)).isTrue();

    nanos.set(Duration.ofMinutes(11).toNanos());
    assertThat(certificates.problems()).as("the mesh may have no CA").isEmpty();
    certificates.refresh(policyWith(issue(dir, Identity.generate())), Instant.now());
    assertThat(certificates.problems())
        .singleElement()
        .matches(problem -> problem.severity() == Severity.WARNING)
        .matches(problem -> problem.text().contains("rhizome node certify"));

    nanos.set(Duration.ofDays(2).toNanos());
    certificates.refresh(PolicySnapshot.EMPTY, Instant.now());
    assertThat(certificates.problems())
        .singleElement()
        .matches(problem -> problem.severity() == Severity.INFO);

    certificates.install(issue(dir, node));
    assertThat(certificates.problems()).isEmpty();
  }

  @Test
  void aHostThatTheAuthorityCannotSignForIsNeitherDueNorAProblem() throws IOException {
    Identity node = Identity.generate();
    PortCertificates certificates =
        certificatesOf(node, "mesh: {advertise: gate.example}", NodeRuntime.system());
    certificates.install(issueWithHostCertificates(node, node, Instant.now()));
    var _ = certificates.of(null);

    assertThat(certificates.describe(StatusResponse.getDefaultInstance()).getUncertifiedHostsList())
        .containsExactly("gate.example");
    assertThat(certificates.problems()).isEmpty();
    assertThat(isDue(certificates)).isFalse();
  }

  @Test
  void theServerNameChoosesAmongTheCertificates() throws IOException {
    Identity node = Identity.generate();
    PortCertificates certificates = certificatesOf(node);
    certificates.install(issueWithHostCertificates(node, node, Instant.now()));
    ShownCertificates shown = certificates.of(null).get();
    String stable = HostNames.stableName(node.nodeId());

    assertThat(includes(shown, "*", "10.0.0.7") && includes(shown, "*", "a.example")).isTrue();
    assertThat(includes(shown, "10.0.0.7", "10.0.0.7")).isTrue();
    assertThat(includes(shown, "a.example", "a.example")).isTrue();
    assertThat(includes(shown, "a.example", "10.0.0.7")).isFalse();
    assertThat(includes(shown, stable, stable)).isTrue();
    assertThat(includes(shown, stable, "a.example")).isFalse();
  }

  private static boolean includes(ShownCertificates shown, String serverName, String host) {
    return HostNames.includes((X509Certificate) shown.forName(serverName).getCertificate(), host);
  }

  /** Threat model: an enrolled node cannot "get a host certificate that is not valid yet". */
  @Test
  void aRenewerReleasesTheHostCertificateOfItsOwnTimeWhateverTheOwnerClaims() throws Exception {
    Identity node = Identity.generate();
    Identity renewer = Identity.generate();
    NodeCertificate issued =
        issueWithHostCertificates(node, renewer, Instant.now().minus(Duration.ofDays(75)));
    PortCertificates renewing = certificatesOf(renewer);
    PortCertificates certificates = certificatesOf(node);
    certificates.install(issued);
    var _ = certificates.of(null);
    assertThat(certificates.problems())
        .singleElement()
        .matches(problem -> problem.is(ProblemKind.CERTIFICATE_EXPIRY));
    assertThat(certificates.wantedHostCertificate().orElseThrow().number()).isEqualTo(1);

    Instant claimed = Instant.now().plus(Duration.ofDays(900));
    assertThat(
            certificates.installHostCertificate(
                renewing.releaseHostCertificate(issued, claimed).orElseThrow()))
        .isTrue();

    assertThat(certificates.wantedHostCertificate()).isEmpty();
    assertThat(certificates.problems()).isEmpty();
  }

  @Test
  void aRenewerWithTheWrongHostCertificateNeitherReplacesTheHeldOneNorEndsTheSearch()
      throws Exception {
    Instant start = Instant.now();
    Identity node = Identity.generate();
    List<Identity> renewers = List.of(Identity.generate(), Identity.generate());
    NodeCertificate issued =
        new NodeCertificate(
            node.nodeId(),
            MeshAuthority.create(dir, NameScope.of(List.of()))
                .certify(
                    node.publicKey(),
                    List.of("10.0.0.7"),
                    renewers.stream().map(Identity::publicKey).toList(),
                    start.minus(Duration.ofDays(130))));
    HostCertificates series = HostCertificates.of(issued.decode()).orElseThrow();
    List<String> hostCertificates = new ArrayList<>();
    for (int hostCertificate = 0; hostCertificate < 4; hostCertificate++) {
      Instant time = start.plus(Duration.ofDays(60L * (hostCertificate - 2)));
      hostCertificates.add(
          series.release(renewers.get(0), node.nodeId(), time).stream()
              .map(Pem::certificate)
              .collect(Collectors.joining()));
    }
    PortCertificates certificates = certificatesOf(node);
    certificates.install(issued);
    var _ = certificates.of(null);
    var wanted = certificates.wantedHostCertificate().orElseThrow();

    assertThat(
            certificates.renewHostCertificate(
                wanted, renewer -> Optional.of(hostCertificates.get(1))))
        .isFalse();
    assertThat(certificates.installHostCertificate(hostCertificates.get(0)))
        .as("an earlier term")
        .isFalse();
    assertThat(certificates.installHostCertificate(hostCertificates.get(3)))
        .as("one that has not begun")
        .isFalse();

    NodeId first = wanted.renewers().get(0);
    assertThat(
            certificates.renewHostCertificate(
                wanted,
                renewer -> Optional.of(hostCertificates.get(renewer.equals(first) ? 0 : 2))))
        .isTrue();
    assertThat(certificates.wantedHostCertificate()).isEmpty();

    PortCertificates clockless =
        certificatesOf(node, "", new NodeRuntime(() -> 0L, () -> Instant.EPOCH, Random::new));
    clockless.install(issued);
    assertThat(clockless.installHostCertificate(hostCertificates.get(1)))
        .as("before the stored term")
        .isFalse();
    assertThat(clockless.installHostCertificate(hostCertificates.get(3))).isTrue();
  }

  private NodeCertificate issueWithHostCertificates(Identity node, Identity renewer, Instant now)
      throws IOException {
    return new NodeCertificate(
        node.nodeId(),
        MeshAuthority.create(dir, NameScope.of(List.of("a.example")))
            .certify(
                node.publicKey(),
                List.of("a.example", "10.0.0.7"),
                List.of(renewer.publicKey()),
                now));
  }

  private static boolean isDue(PortCertificates certificates) {
    StatusResponse.Builder status = StatusResponse.newBuilder();
    certificates.problems().forEach(problem -> status.addProblems(problem.toMessage()));
    return certificates.describe(status.build()).getCertificateDue();
  }

  private static NodeCertificate issue(Path authority, Identity node) throws IOException {
    return new NodeCertificate(
        node.nodeId(),
        MeshAuthority.loadOrCreate(authority)
            .certify(node.publicKey(), List.of("127.0.0.1"), Instant.now()));
  }

  private static PolicySnapshot policyWith(NodeCertificate issued) {
    ResourceKey key = NodeCertificate.key(issued.node());
    return new PolicySnapshot(
        1, new TreeMap<>(Map.of(key, new Resource(key, 1, issued.body(), "test", 0))));
  }

  private PortCertificates certificatesOf(Identity node) throws IOException {
    return certificatesOf(node, "", NodeRuntime.system());
  }

  private PortCertificates certificatesOf(Identity node, String yaml, NodeRuntime runtime)
      throws IOException {
    return new PortCertificates(
        StateDirectory.open(dir),
        node,
        new NodeAdvertisement(config(yaml), ownAddress, new TreeMap<>()),
        DiskSeal.NONE,
        false,
        runtime);
  }

  private NodeConfig config(String yaml) throws IOException {
    return NodeConfig.load(
        Files.writeString(dir.resolve("rhizome.yaml"), yaml), Map.of(), new TreeMap<>());
  }

  private String address(String yaml) throws IOException {
    return PortCertificates.address(config(yaml), new Endpoint("a.example", 8001), ID);
  }

  @Test
  void anExcerptNamesThePresentAuthorityWithoutItsCertificates(@TempDir Path newer)
      throws IOException {
    Identity peer = Identity.loadOrCreate(dir.resolve("peer.key"));
    PolicyExcerpt excerpt =
        new PolicyExcerpt(Identity.loadOrCreate(dir.resolve("node.key")).nodeId());
    NodeCertificate first = issue(dir, peer);
    PolicyMachine leaf =
        new PolicyMachine(excerpt.of(new PolicyImage(policyWith(first), List.of())));
    assertThat(NodeCertificate.authorityIn(leaf.snapshot()))
        .contains(first.decode().getIssuerX500Principal());

    NodeCertificate second = issue(newer, peer);
    Change renewal = Change.put(NodeCertificate.key(peer.nodeId()), second.body(), Change.ANY);
    leaf.replay(excerpt.of(new PolicyRecord(2, new ProposalId(0, 2), "test", 0, List.of(renewal))));
    assertThat(NodeCertificate.authorityIn(leaf.snapshot()))
        .contains(second.decode().getIssuerX500Principal());
    assertThat(leaf.snapshot().list(NodeCertificate.KIND)).isEmpty();
  }

  @Test
  void aCertificateWithoutAnEnrolledRenewerIsAProblemAtOnceAndTheMetricHasItsHostCertificatesEnd()
      throws IOException {
    Identity node = Identity.generate();
    Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    PortCertificates certificates = certificatesOf(node);
    certificates.install(issueWithHostCertificates(node, Identity.generate(), now));
    var _ = certificates.of(null);
    assertThat(certificates.firstExpiry()).contains(now.plus(Duration.ofDays(89)));
    assertThat(certificates.problems()).isEmpty();

    certificates.watchRenewers(renewer -> false);

    assertThat(certificates.problems())
        .singleElement()
        .matches(problem -> problem.summary().contains("cannot be renewed"));
    assertThat(isDue(certificates)).isTrue();
    assertThat(certificates.hostsToCertify(PolicySnapshot.EMPTY)).isPresent();
  }

  @Test
  void underADisputeTheEarliestClockChoosesTheHostCertificateAndAnOverdueOneIsAProblem()
      throws Exception {
    Identity node = Identity.generate();
    NodeCertificate issued =
        issueWithHostCertificates(node, node, Instant.now().minus(Duration.ofDays(75)));
    PortCertificates certificates = certificatesOf(node);
    certificates.install(issued);
    certificates.watchClock(() -> Optional.of(Duration.ofDays(20)));
    var _ = certificates.of(null);
    certificates.installHostCertificate(
        certificates.releaseHostCertificate(issued, Instant.MAX).orElseThrow());
    assertThat(certificates.problems())
        .singleElement()
        .matches(problem -> problem.summary().contains("dispute the date"));

    certificates.watchClock(() -> Optional.of(Duration.ofDays(10)));
    certificates.installHostCertificate(
        certificates.releaseHostCertificate(issued, Instant.MAX).orElseThrow());
    assertThat(certificates.problems()).isEmpty();
  }
}
