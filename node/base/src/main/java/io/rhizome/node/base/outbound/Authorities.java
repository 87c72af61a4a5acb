// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.rhizome.node.base.outbound.OutboundException.Reason;
import io.rhizome.text.ConfigException;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The certificate authorities that servers outside the mesh are verified with.
 *
 * <p>A {@code ca} replaces this machine's authorities. These are Java's, the system's bundle, and
 * those in {@code SSL_CERT_FILE} and {@code SSL_CERT_DIR}. Java's alone do not suffice, because a
 * packaged runtime has its own list. A changed bundle or directory is read again, so {@code
 * update-ca-certificates} needs no restart. Thread-safe; blocks.
 */
public final class Authorities {
  /** The bundles of Debian, Red Hat, SUSE, and of Alpine and macOS. */
  private static final List<String> SYSTEM_BUNDLES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem",
          "/etc/ssl/cert.pem");

  /** Debian's bundle has 220 KB. */
  private static final long MAX_FILE_BYTES = 4 << 20;

  private static final int MAX_FILES = 4096;
  private static final Pattern PEM_BLOCK =
      Pattern.compile("-----BEGIN [\\w ]+-----[^-]*-----END [\\w ]+-----");

  // A user who gives Java a trust store has chosen not to trust the system's authorities.
  private static final Authorities SHARED =
      new Authorities(
          System.getenv(),
          System.getProperty("javax.net.ssl.trustStore") == null ? SYSTEM_BUNDLES : List.of());

  private final List<File> sources;
  private List<Long> versionsRead = List.of();
  private @Nullable List<X509Certificate> ofMachine;

  Authorities(Map<String, String> environment, List<String> bundles) {
    sources =
        Stream.of(
                bundles.stream(),
                Stream.of(environment.getOrDefault("SSL_CERT_FILE", "")),
                Arrays.stream(
                    environment.getOrDefault("SSL_CERT_DIR", "").split(File.pathSeparator)))
            .flatMap(names -> names)
            .filter(name -> !name.isBlank())
            .map(File::new)
            .toList();
  }

  /** Returns the authorities of this process's environment. */
  public static Authorities shared() {
    return SHARED;
  }

  /** Returns the authorities of another environment. */
  static Authorities of(Map<String, String> environment) {
    return environment.equals(System.getenv())
        ? SHARED
        : new Authorities(environment, SYSTEM_BUNDLES);
  }

  /** Tests whether a text can be a {@code ca}: it has PEM certificates, and nothing else in PEM. */
  public static boolean isCa(String pem) {
    return !pem.contains("PRIVATE KEY")
        && !parse(pem).isEmpty()
        && blocks(pem).noneMatch(block -> parseBlock(block).isEmpty());
  }

  /**
   * Returns the {@code ca} in the file that a setting or flag names; empty if there is no file.
   *
   * @throws ConfigException if the file is unusable
   */
  public static String readCa(String setting, @Nullable Path file) {
    String pem = file == null ? "" : read(file.toFile());
    if (file != null && !isCa(pem)) {
      throw new ConfigException(
          "%s: %s must be a readable file of PEM certificates, without a private key"
              .formatted(setting, file));
    }
    return pem;
  }

  /** Returns trust in the PEM certificates of {@code ca}, or in this machine's if it is empty. */
  public TrustManagerFactory trustManagers(String ca) throws IOException {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate certificate : certificates(ca)) {
        store.setCertificateEntry("ca-" + store.size(), certificate);
      }
      return trustManagers(store);
    } catch (GeneralSecurityException e) {
      throw new IOException("the trusted certificates are unusable: " + e.getMessage(), e);
    }
  }

  private static TrustManagerFactory trustManagers(@Nullable KeyStore store)
      throws GeneralSecurityException {
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return factory;
  }

  /** Returns the PEM certificates of {@code ca}, or this machine's if it is empty. Never none. */
  public List<X509Certificate> certificates(String ca) throws OutboundException {
    List<X509Certificate> certificates = ca.isEmpty() ? ofMachine() : parse(ca);
    if (certificates.isEmpty()) {
      throw new OutboundException(
          Reason.MISCONFIGURED,
          ca.isEmpty()
              ? "this machine trusts no certificate authority; install ca-certificates, or set SSL_CERT_FILE"
              : "the ca must be the text of PEM certificates");
    }
    return certificates;
  }

  private synchronized List<X509Certificate> ofMachine() throws OutboundException {
    List<Long> versions =
        sources.stream().flatMap(file -> Stream.of(file.lastModified(), file.length())).toList();
    if (ofMachine == null || !versions.equals(versionsRead)) {
      Set<X509Certificate> all = new LinkedHashSet<>(ofJava());
      sources.stream()
          .flatMap(Authorities::files)
          .limit(MAX_FILES)
          .forEach(file -> all.addAll(parse(read(file))));
      ofMachine = List.copyOf(all);
      versionsRead = versions;
    }
    return ofMachine;
  }

  private static List<X509Certificate> ofJava() throws OutboundException {
    List<X509Certificate> certificates = new ArrayList<>();
    try {
      for (TrustManager manager : trustManagers((KeyStore) null).getTrustManagers()) {
        if (manager instanceof X509TrustManager x509) {
          certificates.addAll(List.of(x509.getAcceptedIssuers()));
        }
      }
    } catch (GeneralSecurityException e) {
      throw new OutboundException(
          Reason.MISCONFIGURED,
          "cannot read Java's trust store: " + e.getMessage() + "; check javax.net.ssl.trustStore");
    }
    return certificates;
  }

  private static Stream<File> files(File source) {
    File[] entries = source.listFiles();
    return entries == null ? Stream.of(source) : Arrays.stream(entries);
  }

  /** Returns no text for a file that is missing or unreadable, which OpenSSL skips too. */
  private static String read(File file) {
    try {
      return file.isFile() && file.length() <= MAX_FILE_BYTES
          ? Files.readString(file.toPath(), ISO_8859_1)
          : "";
    } catch (IOException unreadable) {
      return "";
    }
  }

  /** Parses each block alone, so that one damaged entry does not void a bundle. */
  private static List<X509Certificate> parse(String pem) {
    return blocks(pem).flatMap(block -> parseBlock(block).stream()).toList();
  }

  private static Stream<String> blocks(String pem) {
    return PEM_BLOCK.matcher(pem).results().map(MatchResult::group);
  }

  private static List<X509Certificate> parseBlock(String block) {
    try {
      return CertificateFactory.getInstance("X.509")
          .generateCertificates(new ByteArrayInputStream(block.getBytes(ISO_8859_1)))
          .stream()
          .map(X509Certificate.class::cast)
          .toList();
    } catch (CertificateException damaged) {
      return List.of();
    }
  }
}
