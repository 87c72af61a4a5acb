// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.keys.CertificateExpiry;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.store.platform.FileModes;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A public port's certificate chain and key. {@link #refresh} reloads changed files. Thread-safe.
 */
public final class PortCertificate implements Supplier<ShownCertificates> {
  private static final Logger log = LoggerFactory.getLogger(PortCertificate.class);

  private final Source source;
  private volatile ShownCertificates current;
  private Object read;
  private Object seen;

  /** The source of a certificate. */
  interface Source {
    /** A value that stays equal as long as {@link #load} would return the same. */
    Object state() throws IOException;

    ShownCertificates load() throws IOException;

    /** Returns renewal instructions for messages. */
    String remedy();

    /** The time after which nothing valid can be loaded without an operator. */
    default Instant until(X509Certificate shown) {
      return shown.getNotAfter().toInstant();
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
          public ShownCertificates load() throws IOException {
            return ShownCertificates.of(PemPair.read(certificate, key, seal));
          }

          @Override
          public String remedy() {
            return "renew " + certificate;
          }
        });
  }

  /** Uses the node's own key. */
  public static PortCertificate ofNode(OwnCertificate own) throws IOException {
    return new PortCertificate(own);
  }

  /** Returns attributes that change if the file is written, replaced or made readable. */
  private static Map<String, Object> stamp(Path file) throws IOException {
    String attributes = FileModes.isPosix(file) ? "unix:ino,ctime," : "basic:creationTime,";
    return Files.exists(file)
        ? Files.readAttributes(file, attributes + "lastModifiedTime,size")
        : Map.of();
  }

  @Override
  public ShownCertificates get() {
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
        log.info("clients see a new certificate, valid until {}", shownUntil());
      }
    } catch (IOException | ConfigException e) {
      log.warn("keeping the current certificate: {}", e.getMessage());
    }
  }

  /** The time when the certificate expires that a client sees at the node's address. */
  public Instant shownUntil() {
    return ((X509Certificate) current.usual().getCertificate()).getNotAfter().toInstant();
  }

  /** The time when the current certificate expires, or its last renewal. */
  public Instant until() {
    return source.until((X509Certificate) current.usual().getCertificate());
  }

  /** A problem if the certificate expires soon or has expired. */
  public Optional<Problem> expiryProblem(Instant time) {
    Instant until = until();
    if (time.isBefore(until.minus(CertificateExpiry.WARNED_BEFORE))) {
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
