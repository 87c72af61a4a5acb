// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.certificates;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.config.NodeConfig.PemFiles;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.PeriodicTask;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.HostCertificates;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Pem;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.identity.OwnCertificate;
import io.rhizome.node.mesh.identity.PortCertificate;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Resource;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.StatusResponse;
import io.rhizome.v1.StatusResponseOrBuilder;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The certificates of a node's public ports, which may be renewed while it runs. */
public final class PortCertificates {
  private static final Logger log = LoggerFactory.getLogger(PortCertificates.class);
  private static final Duration PERIOD = Duration.ofSeconds(2);

  private static final Duration REMINDER_PERIOD = Duration.ofDays(1);

  /** The time that an operator has to certify a node that has joined, before that is a problem. */
  private static final Duration UNCERTIFIED_GRACE = Duration.ofMinutes(10);

  /** The same if policy names no CA, since the mesh may have none and its clients may pin keys. */
  private static final Duration GRACE_WITHOUT_AUTHORITY = Duration.ofDays(1);

  private final Identity node;
  private final boolean paired;
  private final long startedNanos;
  private final StateFile<String> hostCertificateFile;

  /** The certificates of the mesh's CA that this node passes on; empty unless it is a pod. */
  private final String authorityChain;

  private final DiskSeal seal;
  private final NodeAdvertisement advertisement;
  private final StateDirectory state;
  private final StateFile<NodeCertificate> file;
  private final OwnCertificate ownSource;
  private final Set<PortCertificate> used = new CopyOnWriteArraySet<>();
  private final NodeRuntime runtime;
  private volatile @Nullable PortCertificate own;
  private volatile Predicate<NodeId> enrolled = renewer -> true;

  /** The body of the last certificate that policy had for this node. */
  private String received = "";

  /** The policy from which {@link #authority} was read. */
  private @Nullable PolicySnapshot lastPolicy;

  private volatile @Nullable X500Principal authority;

  private Instant reminded = Instant.EPOCH;

  /** Reads the stored certificates. A {@code paired} node gets its own without an operator. */
  public PortCertificates(
      StateDirectory state,
      Identity node,
      NodeAdvertisement advertisement,
      DiskSeal seal,
      boolean paired,
      NodeRuntime runtime) {
    this.paired = paired;
    this.startedNanos = runtime.nanos();
    this.state = state;
    this.seal = seal;
    this.node = node;
    this.advertisement = advertisement;
    this.runtime = runtime;
    this.ownSource = new OwnCertificate(node, this::hosts, runtime);
    this.file = NodeCertificate.fileIn(state, node.nodeId());
    this.hostCertificateFile =
        state.in("identity").file("host-term.pem", StateFormat.fetched(StateFormat.Codec.TEXT));
    this.authorityChain = NodeCertificate.chainFileIn(state).read().orElse("");
    file.read().ifPresent(this::takeWithStoredHostCertificate);
  }

  private void takeWithStoredHostCertificate(NodeCertificate issued) {
    ownSource.install(issued.decode());
    hostCertificateFile
        .read()
        .map(PortCertificates::certificatesIn)
        .ifPresent(ownSource::restoreHostCertificate);
  }

  private static List<X509Certificate> certificatesIn(String pem) {
    try {
      return Pem.certificates(pem);
    } catch (CertificateException damaged) {
      return List.of();
    }
  }

  /** See {@link OwnCertificate#watchClock}. */
  public void watchClock(Supplier<Optional<Duration>> disputedLead) {
    ownSource.watchClock(disputedLead);
  }

  /** Sets the test of whether a renewer is still a member. */
  public void watchRenewers(Predicate<NodeId> isEnrolled) {
    enrolled = isEnrolled;
  }

  /** Returns the name that the nodes of this site share, if this node's certificate has it. */
  public Optional<String> siteName() {
    return HostNames.siteName(advertisement.labels()).filter(ownSource::isCertified);
  }

  /**
   * Adds the names of the node's own certificate to a status, if a port shows it, and whether the
   * node needs a new one.
   */
  public StatusResponse describe(StatusResponse status) {
    StatusResponse.Builder described = status.toBuilder().setAuthorityChain(authorityChain);
    ownSource.issuedSerial().ifPresent(described::setCertificateSerial);
    if (own != null) {
      described
          .setStableName(ownSource.stableName().orElse(""))
          .addAllUncertifiedHosts(
              ownSource.uncertifiedHosts().stream()
                  .filter(host -> !advertisement.otherHosts().contains(host))
                  .toList());
      siteName().ifPresent(described::setSiteName);
      if (!paired) {
        ownSource.renewers().forEach(id -> described.addCertificateRenewers(id.toString()));
      }
    }
    return described.setCertificateDue(isDue(described)).build();
  }

  /** An operator's own certificate is never due, because the mesh's CA cannot renew it. */
  private boolean isDue(StatusResponseOrBuilder status) {
    PortCertificate shown = own;
    return status.getUncertifiedHostsList().stream().anyMatch(ownSource::isCertifiable)
        || (!paired && isSelfSigned())
        || hostCertificateProblem().isPresent()
        || (shown != null && shown.expiryProblem(runtime.wall().instant()).isPresent())
        || state.lostFiles().stream().anyMatch(lost -> lost.file().equals(file.path()))
        || status.getProblemsList().stream()
            .anyMatch(
                problem -> problem.getKind().equals(ProblemKind.CERTIFICATE_AUTHORITY.label()));
  }

  /**
   * Formats the gRPC address for CLI commands: {@code HOST:PORT} for plaintext, {@code
   * tls://HOST:PORT#ID} if the port presents the node's own key, else {@code tls://HOST:PORT}.
   */
  public static String address(NodeConfig config, Endpoint api, NodeId id) {
    if (config.apiTrustsLoopback()) {
      return "127.0.0.1:" + config.api().port();
    }
    if (config.apiPlaintext()) {
      return api.toString();
    }
    return "tls://" + api + (config.apiCertificate() == null ? "#" + id : "");
  }

  /** Returns a port's certificate from the files, or the node's own if {@code files} is null. */
  public PortCertificate of(@Nullable PemFiles files) throws IOException {
    PortCertificate certificate =
        files == null ? own() : PortCertificate.ofFiles(files.certificate(), files.key(), seal);
    used.add(certificate);
    return certificate;
  }

  private PortCertificate own() throws IOException {
    PortCertificate made = own;
    if (made == null) {
      made = PortCertificate.ofNode(ownSource);
      own = made;
    }
    return made;
  }

  /** Returns whether this node advertises a host name, or has a certificate for it. */
  public boolean isOwnName(String host) {
    String name = HostNames.comparable(host).orElse(null);
    if (name == null) {
      return false;
    }
    String wildcard = name.replaceFirst("^[^.]*", "*");
    return hosts().stream().anyMatch(name::equalsIgnoreCase)
        || ownSource.isCertified(name)
        || used.stream()
            .map(shown -> (X509Certificate) shown.get().forName(name).getCertificate())
            .anyMatch(
                shown -> HostNames.includes(shown, name) || HostNames.includes(shown, wildcard));
  }

  private List<String> hosts() {
    return Stream.concat(
            Stream.of(advertisement.api().host(), advertisement.mesh().host()),
            advertisement.otherHosts().stream())
        .distinct()
        .toList();
  }

  /**
   * Starts saving the certificates that the mesh's authority issues, and reloading changed files.
   */
  public PeriodicTask startRenewal(PolicyStore policy) {
    return runtime.every(PERIOD, () -> refresh(policy.snapshot(), runtime.wall().instant()));
  }

  /** Saves a new certificate from policy, reloads changed files, and logs the problems daily. */
  synchronized void refresh(PolicySnapshot policy, Instant now) {
    policy
        .get(NodeCertificate.KIND, node.nodeId().toString())
        .map(Resource::body)
        .filter(body -> !body.equals(received))
        .ifPresent(this::save);
    if (own != null && !Objects.equals(policy, lastPolicy)) {
      lastPolicy = policy;
      authority = NodeCertificate.authorityIn(policy).orElse(null);
    }
    used.forEach(PortCertificate::refresh);
    if (Duration.between(reminded, now).abs().compareTo(REMINDER_PERIOD) >= 0) {
      for (Problem problem : problems()) {
        log.warn("{}", problem.text());
        reminded = now;
      }
    }
  }

  /**
   * Returns the node's hosts if a port shows its own certificate, and the mesh's present CA has not
   * certified all of them. A certificate in policy is an operator's choice, and stays.
   */
  public Optional<List<String>> hostsToCertify(PolicySnapshot policy) {
    boolean lacking =
        !ownSource.isIssued()
            || ownSource.uncertifiedHosts().stream().anyMatch(ownSource::isCertifiable)
            || ownSource.isEnding()
            || ownSource.renewerProblem(enrolled).isPresent()
            || authorityProblem().isPresent();
    return own != null
            && lacking
            && policy.get(NodeCertificate.KIND, node.nodeId().toString()).isEmpty()
        ? Optional.of(hosts())
        : Optional.empty();
  }

  /**
   * Saves a certificate, which the ports show within seconds. Throws {@link ConfigException} if it
   * is damaged. Blocks.
   */
  public synchronized void install(NodeCertificate issued) {
    takeWithStoredHostCertificate(issued);
    if (!file.read().equals(Optional.of(issued))) {
      file.writeEventually(issued);
    }
  }

  /** Returns the host certificate that a port needs, if any. */
  public Optional<OwnCertificate.WantedCertificate> wantedHostCertificate() {
    return own == null ? Optional.empty() : ownSource.wantedHostCertificate();
  }

  /**
   * Asks one renewer after another until this node has the wanted host certificate, and returns
   * whether it has. A node that does not know the time asks all, and keeps the latest host
   * certificate. Blocks.
   *
   * @param ask returns the host certificate that a renewer releases, as PEM
   */
  public boolean renewHostCertificate(
      OwnCertificate.WantedCertificate wanted, Function<NodeId, Optional<String>> ask) {
    boolean taken = false;
    for (NodeId renewer : wanted.renewers()) {
      taken |= ask.apply(renewer).map(this::installHostCertificate).orElse(false);
      if (wantedHostCertificate().isEmpty()) {
        return true;
      }
    }
    return taken && wanted.number() < 0;
  }

  /**
   * Saves a host certificate, as PEM, unless {@link OwnCertificate#installHostCertificate} refuses
   * it. Blocks.
   */
  synchronized boolean installHostCertificate(String pem) {
    boolean taken = ownSource.installHostCertificate(certificatesIn(pem));
    if (taken && !hostCertificateFile.read().equals(Optional.of(pem))) {
      hostCertificateFile.writeEventually(pem);
    }
    return taken;
  }

  /**
   * Releases the present host certificate of a node, as PEM; empty if this node's clock is unset or
   * has just jumped. If peers dispute it, the earliest of the clocks counts. Blocks.
   *
   * @param ownersTime an earlier time, if the owner wants the host certificate for that
   * @throws GeneralSecurityException if this node does not renew that certificate for that owner
   */
  public Optional<String> releaseHostCertificate(NodeCertificate issued, Instant ownersTime)
      throws GeneralSecurityException {
    HostCertificates series =
        HostCertificates.of(issued.decode())
            .orElseThrow(() -> new GeneralSecurityException("it carries no terms"));
    Instant now = ownSource.earliestTime().orElse(null);
    if (now == null) {
      return Optional.empty();
    }
    List<X509Certificate> hostCertificate =
        series.release(node, issued.node(), ownersTime.isBefore(now) ? ownersTime : now);
    return Optional.of(
        hostCertificate.stream().map(Pem::certificate).collect(Collectors.joining()));
  }

  private void save(String body) {
    received = body;
    try {
      install(NodeCertificate.parse(node.nodeId(), body));
    } catch (ConfigException | IllegalArgumentException e) {
      log.error("this node's certificate in policy cannot be used: {}", e.getMessage());
    }
  }

  /** The time when the first of the certificates expires; empty if no port speaks TLS. */
  public Optional<Instant> firstExpiry() {
    return used.stream().map(PortCertificate::shownUntil).min(Comparator.naturalOrder());
  }

  /** Returns whether a port shows a self-signed certificate. */
  public boolean isSelfSigned() {
    return own != null && !ownSource.isIssued();
  }

  private Optional<Problem> authorityProblem() {
    return Optional.ofNullable(authority).flatMap(ownSource::authorityProblem);
  }

  private Optional<Problem> hostCertificateProblem() {
    return own == null
        ? Optional.empty()
        : ownSource.renewerProblem(enrolled).or(ownSource::hostCertificateProblem);
  }

  /** A paired node has a problem of its own, once its requests for a certificate keep failing. */
  private Optional<Problem> uncertifiedProblem() {
    boolean known = authority != null;
    Duration grace = known ? UNCERTIFIED_GRACE : GRACE_WITHOUT_AUTHORITY;
    if (paired || !isSelfSigned() || runtime.nanos() - startedNanos < grace.toNanos()) {
      return Optional.empty();
    }
    return Optional.of(
        ProblemKind.CERTIFICATE_AUTHORITY
            .ofThisNode(
                "the certificate that clients see is self-signed, so clients with ca.pem refuse it",
                ownSource.remedy())
            .withSeverity(known ? Severity.WARNING : Severity.INFO));
  }

  /** The certificates that expire soon, have expired, name old addresses, or lack the mesh's CA. */
  public List<Problem> problems() {
    Instant now = runtime.wall().instant();
    Optional<Problem> ofHosts =
        own == null
            ? Optional.empty()
            : ownSource.hostProblem(advertisement.machine(), advertisement.otherHosts());
    Optional<Problem> ofHostCertificate =
        own == null ? Optional.empty() : hostCertificateProblem().or(ownSource::clockProblem);
    return Stream.concat(
            used.stream().map(certificate -> certificate.expiryProblem(now)),
            Stream.of(ofHosts, ofHostCertificate, authorityProblem(), uncertifiedProblem()))
        .flatMap(Optional::stream)
        .distinct()
        .toList();
  }
}
