// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.identity;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.SelfSigned;
import io.rhizome.store.platform.FileModes;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A public port's certificate chain and key. {@link #refresh} reloads changed files. Thread-safe.
 */
public final class PortCertificate implements Supplier<PrivateKeyEntry> {
  /** The command in the remedy for a certificate that the mesh's CA can renew. */
  public static final String RENEWAL_COMMAND = "rhizome node certify";

  private static final Logger log = LoggerFactory.getLogger(PortCertificate.class);
  private static final Duration WARNED_BEFORE = Duration.ofDays(60);

  private final Source source;
  private volatile PrivateKeyEntry current;
  private Object read;
  private Object seen;

  /** The source of a certificate. */
  private interface Source {
    /** A value that stays equal as long as {@link #load} would return the same. */
    Object state() throws IOException;

    PrivateKeyEntry load() throws IOException;

    /** Returns renewal instructions for messages. */
    String remedy();

    /** The hosts that the certificate should name; none if only its owner knows them. */
    default Collection<String> hosts() {
      return List.of();
    }
  }

  private PortCertificate(Source source) throws IOException {
    this.source = source;
    this.read = source.state();
    this.seen = read;
    this.current = source.load();
  }

  /** The chain and the key of these PEM files; {@link ConfigException} if they do not fit. */
  public static PortCertificate ofFiles(Path certificate, Path key, DiskSeal seal)
      throws IOException {
    return new PortCertificate(
        new Source() {
          @Override
          public Object state() throws IOException {
            return List.of(stamp(certificate), stamp(key));
          }

          @Override
          public PrivateKeyEntry load() throws IOException {
            return PemPair.read(certificate, key, seal);
          }

          @Override
          public String remedy() {
            return "renew " + certificate;
          }
        });
  }

  /**
   * Uses the node's key with its certificate from the mesh CA, or else with a self-signed
   * certificate for its current hosts.
   *
   * @param certificate the file of the CA-issued certificate, which may be absent
   * @param hosts the names and addresses by which clients reach the node
   */
  public static PortCertificate ofNode(
      Identity node, Path certificate, Supplier<? extends Collection<String>> hosts)
      throws IOException {
    return new PortCertificate(
        new Source() {
          @Override
          public Object state() throws IOException {
            return List.of(stamp(certificate), List.copyOf(hosts.get()));
          }

          @Override
          public PrivateKeyEntry load() throws IOException {
            return new PrivateKeyEntry(
                node.privateKey(), new X509Certificate[] {certified().orElseGet(this::selfSigned)});
          }

          private Optional<X509Certificate> certified() throws IOException {
            Optional<X509Certificate> issued = NodeCertificate.read(certificate);
            if (issued.isPresent() && !issued.get().getPublicKey().equals(node.publicKey())) {
              log.warn("{} is for another key, and not used; {}", certificate, remedy());
              return Optional.empty();
            }
            return issued;
          }

          @Override
          public Collection<String> hosts() {
            return hosts.get();
          }

          private X509Certificate selfSigned() {
            return SelfSigned.certificate(node, hosts.get());
          }

          @Override
          public String remedy() {
            return "an operator makes a new one with: "
                + RENEWAL_COMMAND
                + " "
                + node.nodeId().shortName();
          }
        });
  }

  /** Returns attributes that change if the file is written, replaced or made readable. */
  private static Map<String, Object> stamp(Path file) throws IOException {
    String attributes = FileModes.isPosix(file) ? "unix:ino,ctime," : "basic:creationTime,";
    return Files.exists(file)
        ? Files.readAttributes(file, attributes + "lastModifiedTime,size")
        : Map.of();
  }

  @Override
  public PrivateKeyEntry get() {
    return current;
  }

  /**
   * Reads the files again if they have changed and stayed the same since the last call, so that no
   * half-written pair is read. The port keeps its certificate if the new one cannot be used.
   * Blocks.
   */
  public synchronized void refresh() {
    try {
      Object found = source.state();
      boolean settled = found.equals(seen);
      seen = found;
      if (settled && !found.equals(read)) {
        read = found;
        current = source.load();
        log.info("clients see a new certificate, valid until {}", until());
      }
    } catch (IOException | ConfigException e) {
      log.warn("keeping the current certificate: {}", e.getMessage());
    }
  }

  /** Returns whether a certificate expires within 60 days, or has expired. */
  public static boolean isDue(X509Certificate certificate, Instant time) {
    return !time.isBefore(certificate.getNotAfter().toInstant().minus(WARNED_BEFORE));
  }

  /** The time when the current certificate expires. */
  public Instant until() {
    return ((X509Certificate) current.getCertificate()).getNotAfter().toInstant();
  }

  /** A problem if the mesh's CA issued the certificate for an address that has changed since. */
  public Optional<Problem> hostProblem() {
    X509Certificate shown = (X509Certificate) current.getCertificate();
    if (shown.getIssuerX500Principal().equals(shown.getSubjectX500Principal())) {
      return Optional.empty();
    }
    return source.hosts().stream()
        .filter(host -> !HostNames.includes(shown, host))
        .findFirst()
        .map(
            host ->
                ProblemKind.CERTIFICATE_ADDRESS.ofThisNode(
                    "the certificate that clients see does not name this node's address " + host,
                    source.remedy()));
  }

  /** A problem if the certificate expires soon or has expired. */
  public Optional<Problem> expiryProblem(Instant time) {
    Instant until = until();
    if (!isDue((X509Certificate) current.getCertificate(), time)) {
      return Optional.empty();
    }
    boolean valid = time.isBefore(until);
    String summary =
        "the certificate that clients see %s at %s".formatted(valid ? "expires" : "expired", until);
    return Optional.of(
        ProblemKind.CERTIFICATE_EXPIRY
            .ofThisNode(summary, source.remedy())
            .withSeverity(valid ? Severity.WARNING : Severity.CRITICAL));
  }
}
