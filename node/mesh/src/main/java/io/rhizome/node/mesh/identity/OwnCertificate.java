// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.CertificateExpiry;
import io.rhizome.node.keys.HostCertificates;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.NameScope;
import io.rhizome.node.keys.Renewals;
import io.rhizome.node.keys.SelfSigned;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The source of the certificates that ports show for the node's own key. It prefers a renewal of
 * the CA's certificate, then that certificate itself, and last a self-signed one for the node's
 * current hosts. If the CA has signed host certificates, the renewal serves only the stable name.
 * Thread-safe.
 */
public final class OwnCertificate implements PortCertificate.Source {
  private static final Logger log = LoggerFactory.getLogger(OwnCertificate.class);

  private final Identity node;
  private final Supplier<List<String>> hosts;
  private final NodeRuntime runtime;
  private volatile Supplier<Optional<Duration>> disputedLead = Optional::empty;
  private volatile @Nullable X509Certificate issued;
  private @Nullable RenewalSelector renewals;
  private volatile @Nullable CurrentCertificate held;
  private volatile @Nullable NameScope scope;
  private volatile @Nullable Instant lastDay;

  /** The clock was in doubt when the ports last asked for their certificates. */
  private volatile boolean clockDoubted;

  /** The certificates from the CA that the ports show. */
  private record Certified(X509Certificate farAhead, @Nullable CurrentCertificate held) {}

  /** Starts with a self-signed certificate. {@code hosts} gives the node's names and addresses. */
  public OwnCertificate(Identity node, Supplier<List<String>> hosts, NodeRuntime runtime) {
    this.node = node;
    this.hosts = hosts;
    this.runtime = runtime;
  }

  /** Sets the source of how far the clock may be ahead, which is empty unless peers dispute it. */
  public void watchClock(Supplier<Optional<Duration>> lead) {
    disputedLead = lead;
  }

  /** Takes a certificate from the mesh's CA, unless it is for another key. */
  public synchronized void install(X509Certificate certificate) {
    if (!certificate.getPublicKey().equals(node.publicKey())) {
      log.warn("the stored certificate is for another key, and not used; {}", remedy());
      return;
    }
    if (certificate.equals(issued)) {
      return;
    }
    Optional<HostCertificates> series = HostCertificates.of(certificate);
    held = series.map(CurrentCertificate::firstOf).orElse(null);
    scope = series.map(HostCertificates::authority).flatMap(NameScope::in).orElse(null);
    lastDay = CertificateExpiry.lastDay(certificate);
    issued = certificate;
    renewals =
        Renewals.of(certificate)
            .map(renewals -> new RenewalSelector(renewals, runtime.wall().instant()))
            .orElse(null);
  }

  /** Takes the host certificate that this node had stored, whatever its clock says now. */
  public synchronized void restoreHostCertificate(List<X509Certificate> stored) {
    Optional.ofNullable(held)
        .flatMap(hostCertificate -> hostCertificate.replacedBy(stored))
        .ifPresent(hostCertificate -> held = hostCertificate);
  }

  /**
   * Takes a host certificate that a renewer has released. Returns false if it is not one of this
   * node's, or further from the wanted host certificate than the held one.
   */
  public synchronized boolean installHostCertificate(List<X509Certificate> released) {
    Optional<CurrentCertificate> next =
        Optional.ofNullable(held)
            .flatMap(hostCertificate ->
                hostCertificate
                    .replacedBy(released)
                    .filter(offered ->
                        offered.mayReplace(hostCertificate, wantedNumber(hostCertificate))));
    next.ifPresent(hostCertificate -> held = hostCertificate);
    return next.isPresent();
  }

  private int wantedNumber(CurrentCertificate hostCertificate) {
    return trustedTime().map(hostCertificate.series()::numberAt).orElse(-1);
  }

  private synchronized @Nullable Certified certified(boolean disputed) {
    X509Certificate farAhead = issued;
    if (renewals != null) {
      farAhead = renewals.choose(runtime.wall().instant(), runtime.nanos(), disputed);
    }
    clockDoubted = renewals != null && farAhead != null && renewals.isTimeless(farAhead);
    return farAhead == null ? null : new Certified(farAhead, held);
  }

  @Override
  public Object state() {
    Certified certified = certified(issued != null && disputedLead.get().isPresent());
    return certified == null ? hosts.get() : certified;
  }

  @Override
  public ShownCertificates load() {
    if (!(state() instanceof Certified certified)) {
      return ShownCertificates.of(chain(SelfSigned.certificate(node, hosts.get())));
    }
    CurrentCertificate hostCertificate = certified.held();
    if (hostCertificate == null) {
      return ShownCertificates.of(chain(certified.farAhead()));
    }
    X509Certificate authority = hostCertificate.series().authority();
    return new ShownCertificates(
        chain(hostCertificate.forAll(), authority),
        chain(hostCertificate.forNames(), authority),
        Map.of(HostNames.stableName(node.nodeId()), chain(certified.farAhead(), authority)));
  }

  private PrivateKeyEntry chain(X509Certificate... certificates) {
    return new PrivateKeyEntry(node.privateKey(), certificates);
  }

  /** Returns the earliest time that it may be; empty if the clock is unset or has just jumped. */
  public Optional<Instant> earliestTime() {
    Duration lead = disputedLead.get().orElse(Duration.ZERO);
    return steadyTime().map(now -> now.minus(lead));
  }

  private synchronized Optional<Instant> steadyTime() {
    Instant now = runtime.wall().instant();
    boolean jumped =
        renewals != null && renewals.isTimeless(renewals.choose(now, runtime.nanos(), false));
    return jumped || !Renewals.isPlausible(now) ? Optional.empty() : Optional.of(now);
  }

  /**
   * Returns the time, unless the clock was unset, had jumped or was disputed at the ports' last
   * refresh.
   */
  private Optional<Instant> trustedTime() {
    return Optional.of(runtime.wall().instant())
        .filter(now -> !clockDoubted && Renewals.isPlausible(now));
  }

  /**
   * A node's need for another host certificate.
   *
   * @param issued the certificate that carries the host certificates
   * @param number the wanted host certificate; -1 if the node does not know the time
   */
  public record WantedCertificate(X509Certificate issued, List<NodeId> renewers, int number) {}

  /** Returns the host certificate that this node should have, unless it is known to have it. */
  public synchronized Optional<WantedCertificate> wantedHostCertificate() {
    CurrentCertificate hostCertificate = held;
    if (issued == null
        || hostCertificate == null
        || hostCertificate.series().renewers().isEmpty()) {
      return Optional.empty();
    }
    int number = wantedNumber(hostCertificate);
    return number == hostCertificate.number()
        ? Optional.empty()
        : Optional.of(new WantedCertificate(issued, hostCertificate.series().renewers(), number));
  }

  /** The nodes that release this node's host certificates. */
  public List<NodeId> renewers() {
    CurrentCertificate hostCertificate = held;
    return hostCertificate == null ? List.of() : hostCertificate.series().renewers();
  }

  /** Returns a problem if the host certificate is overdue for renewal, or has not begun. */
  public Optional<Problem> hostCertificateProblem() {
    CurrentCertificate hostCertificate = held;
    Instant now = trustedTime().orElse(null);
    if (hostCertificate == null || now == null || !hostCertificate.isLapsing(now)) {
      return Optional.empty();
    }
    String state =
        now.isBefore(hostCertificate.from())
            ? "is not valid before " + hostCertificate.from()
            : (hostCertificate.isValid(now) ? "expires at " : "expired at ")
                + hostCertificate.until();
    String waiting =
        hostCertificate.series().numberAt(now) == hostCertificate.number()
            ? "check the clocks of this node and of the machine with ca.key; then"
            : "the node renews it as soon as it reaches one of %s; if they are gone,"
                .formatted(
                    renewers().stream().map(NodeId::shortName).collect(Collectors.joining(", ")));
    return Optional.of(
        ProblemKind.CERTIFICATE_EXPIRY
            .ofThisNode(
                "the certificate for this node's addresses and host names %s; its stable name %s stays valid"
                    .formatted(state, HostNames.stableName(node.nodeId())),
                waiting + " run `rhizome node certify --due`")
            .withSeverity(hostCertificate.isValid(now) ? Severity.WARNING : Severity.CRITICAL));
  }

  /**
   * Returns a problem if the host certificate seems overdue, and a dispute about the date may be
   * the cause.
   */
  public Optional<Problem> clockProblem() {
    CurrentCertificate hostCertificate = held;
    if (hostCertificate == null || !clockDoubted) {
      return Optional.empty();
    }
    return steadyTime()
        .filter(hostCertificate::isLapsing)
        .map(now ->
            ProblemKind.CERTIFICATE_EXPIRY.ofThisNode(
                "the certificate for this node's addresses and host names lasts from %s to %s, and is not renewed while its peers dispute the date"
                    .formatted(hostCertificate.from(), hostCertificate.until()),
                "set the clock that the problem clock-wrong names"));
  }

  /** Returns a problem if none of the node's renewers is still enrolled. */
  public Optional<Problem> renewerProblem(Predicate<NodeId> enrolled) {
    CurrentCertificate hostCertificate = held;
    if (hostCertificate == null || renewers().isEmpty() || renewers().stream().anyMatch(enrolled)) {
      return Optional.empty();
    }
    boolean valid = trustedTime().map(hostCertificate::isValid).orElse(true);
    return Optional.of(
        ProblemKind.CERTIFICATE_EXPIRY
            .ofThisNode(
                "the certificate for this node's addresses and host names ends at %s, and cannot be renewed, because all its renewers have left the mesh"
                    .formatted(hostCertificate.until()),
                "run `rhizome node certify --due`; if ca.key is lost, run `rhizome mesh replace-ca`")
            .withSeverity(valid ? Severity.WARNING : Severity.CRITICAL));
  }

  /** Returns whether only a new certificate, or a renewer, keeps the hosts valid. */
  public boolean isEnding() {
    Instant last = lastDay;
    return hostCertificateProblem().isPresent()
        || (held != null
            && last != null
            && trustedTime()
                .filter(now -> now.isAfter(last.minus(CertificateExpiry.WARNED_BEFORE)))
                .isPresent());
  }

  @Override
  public Instant until(X509Certificate shown) {
    return Objects.requireNonNullElse(lastDay, shown.getNotAfter().toInstant());
  }

  @Override
  public String remedy() {
    return "an operator makes a new one with: `rhizome node certify %s`"
        .formatted(node.nodeId().shortName());
  }

  /** Returns whether the node has a certificate from the mesh's CA. */
  public boolean isIssued() {
    return issued != null;
  }

  /** Returns a problem if the certificate is from another CA than the mesh's present one. */
  public Optional<Problem> authorityProblem(X500Principal present) {
    return Optional.ofNullable(issued)
        .filter(certificate -> !certificate.getIssuerX500Principal().equals(present))
        .map(certificate ->
            ProblemKind.CERTIFICATE_AUTHORITY.ofThisNode(
                "the certificate that clients see is from a CA that has been replaced, so"
                    + " clients with the new ca.pem refuse it",
                remedy()));
  }

  /** The serial number of the certificate that the CA issued, in hexadecimal. */
  public Optional<String> issuedSerial() {
    return Optional.ofNullable(issued)
        .map(certificate -> certificate.getSerialNumber().toString(16));
  }

  /** The node's hosts that the CA's certificate does not name. */
  public List<String> uncertifiedHosts() {
    return isIssued()
        ? hosts.get().stream().filter(host -> !isCertified(host)).toList()
        : List.of();
  }

  /** Returns whether the CA's certificate names a host. */
  public boolean isCertified(String host) {
    CurrentCertificate hostCertificate = held;
    X509Certificate certificate = hostCertificate == null ? issued : hostCertificate.forAll();
    return certificate != null && HostNames.includes(certificate, host);
  }

  /** Returns whether the CA may sign for a host. At the others, clients use the stable name. */
  public boolean isCertifiable(String host) {
    NameScope permitted = scope;
    return HostNames.comparable(host).isPresent() && (permitted == null || permitted.permits(host));
  }

  /** The node's stable name; empty if its certificate lacks that, as those of 0.3 do. */
  public Optional<String> stableName() {
    X509Certificate certificate = issued;
    return Optional.of(HostNames.stableName(node.nodeId()))
        .filter(name -> certificate == null || HostNames.includes(certificate, name));
  }

  /**
   * A problem if the certificate lacks a host. An address that the machine merely has at present
   * does not count if clients can use the stable name, and its further addresses never do.
   */
  public Optional<Problem> hostProblem(String machine, List<String> others) {
    return uncertifiedHosts().stream()
        .filter(host -> !others.contains(host) && isCertifiable(host))
        .filter(host -> !host.equals(machine) || stableName().isEmpty())
        .findFirst()
        .map(host ->
            ProblemKind.CERTIFICATE_ADDRESS.ofThisNode(
                "the certificate that clients see does not name this node's address " + host,
                remedy()));
  }
}
