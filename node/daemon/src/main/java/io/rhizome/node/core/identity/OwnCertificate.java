// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.identity;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Renewals;
import io.rhizome.node.keys.SelfSigned;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate for a node's own key: a renewal of the one that the mesh's CA issued, that one
 * itself if it has none, or else a self-signed one for the node's current hosts. Thread-safe.
 */
public final class OwnCertificate implements PortCertificate.Source {
  private static final Logger log = LoggerFactory.getLogger(OwnCertificate.class);

  private final Identity node;
  private final Supplier<List<String>> hosts;
  private final NodeRuntime runtime;
  private volatile BooleanSupplier clockDisputed = () -> false;
  private volatile @Nullable X509Certificate issued;
  private @Nullable TermChoice terms;

  /** Starts with a self-signed certificate. {@code hosts} gives the node's names and addresses. */
  public OwnCertificate(Identity node, Supplier<List<String>> hosts, NodeRuntime runtime) {
    this.node = node;
    this.hosts = hosts;
    this.runtime = runtime;
  }

  /** Sets the test of whether peers dispute this node's clock. */
  public void watchClock(BooleanSupplier disputed) {
    clockDisputed = disputed;
  }

  /** Takes a certificate from the mesh's CA, unless it is for another key. */
  public synchronized void install(X509Certificate certificate) {
    if (!certificate.getPublicKey().equals(node.publicKey())) {
      log.warn("the stored certificate is for another key, and not used; {}", remedy());
      return;
    }
    issued = certificate;
    terms =
        Renewals.of(certificate)
            .map(renewals -> new TermChoice(renewals, runtime.wall().instant()))
            .orElse(null);
  }

  private synchronized @Nullable X509Certificate certified(boolean disputed) {
    return terms == null
        ? issued
        : terms.choose(runtime.wall().instant(), runtime.nanos(), disputed);
  }

  @Override
  public Object state() {
    X509Certificate certified = certified(issued != null && clockDisputed.getAsBoolean());
    return certified == null ? hosts.get() : certified;
  }

  @Override
  public PrivateKeyEntry load() {
    X509Certificate shown =
        state() instanceof X509Certificate certified
            ? certified
            : SelfSigned.certificate(node, hosts.get());
    return new PrivateKeyEntry(node.privateKey(), new X509Certificate[] {shown});
  }

  @Override
  public Instant until(X509Certificate shown) {
    return PortCertificate.lastDay(Objects.requireNonNullElse(issued, shown));
  }

  @Override
  public String remedy() {
    return "an operator makes a new one with: rhizome node certify " + node.nodeId().shortName();
  }

  /** Returns whether the node has a certificate from the mesh's CA. */
  public boolean isIssued() {
    return issued != null;
  }

  /** Returns a problem if the certificate is from another CA than the mesh's present one. */
  public Optional<Problem> authorityProblem(X500Principal present) {
    return Optional.ofNullable(issued)
        .filter(certificate -> !certificate.getIssuerX500Principal().equals(present))
        .map(
            certificate ->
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
    X509Certificate certificate = issued;
    return certificate == null
        ? List.of()
        : hosts.get().stream().filter(host -> !HostNames.includes(certificate, host)).toList();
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
        .filter(host -> !others.contains(host))
        .filter(host -> !host.equals(machine) || stableName().isEmpty())
        .findFirst()
        .map(
            host ->
                ProblemKind.CERTIFICATE_ADDRESS.ofThisNode(
                    "the certificate that clients see does not name this node's address " + host,
                    remedy()));
  }
}
