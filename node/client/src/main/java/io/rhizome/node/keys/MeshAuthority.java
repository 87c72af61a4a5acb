// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.rhizome.gossip.NodeId;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.platform.FileModes;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.jspecify.annotations.Nullable;

/**
 * A mesh's certificate authority. Clients that trust it can verify public ports by host name. Nodes
 * verify each other by key instead. Immutable.
 *
 * <p>The CA key is stored next to the operator's key. A node reads it only on the machine that
 * founded its mesh with a plain {@code rhizome up}.
 *
 * <p>A CA that {@link #create} makes has a {@link NameScope}. Java and Android ignore the
 * constraints of a certificate that they trust directly. So the certificate for clients is that of
 * a root, whose key signs the CA key with the constraints and is then discarded. The key file holds
 * both certificates. A bare key is its own root and may sign for any name, as in earlier releases,
 * unless it gets an {@link AuthorityChain}.
 */
public final class MeshAuthority {
  /** The file name of the CA's private key. */
  public static final String KEY_FILE = "ca.key";

  /** The file name of the CA certificate for clients. */
  public static final String CERTIFICATE_FILE = "ca.pem";

  /** The file name of the text of {@link #newChain}, in a node's {@code identity} directory. */
  public static final String CHAIN_FILE = "ca-chain.pem";

  private static final Date FIRST_DAY = Date.from(Renewals.FIRST_DAY);
  private static final Date LAST_DAY = Date.from(Renewals.LAST_DAY);
  private static final int SERIAL_BITS = 127;
  private static final String DURING_CHANGE = "OU=change of CA";

  /** Apple's clients accept at most 825 days, of which one is backdated for clock skew. */
  private static final Duration LIFE = Duration.ofDays(824);

  private static final Duration SLOW_CLOCKS = Duration.ofDays(1);

  private static final Part SIGNS_CERTIFICATES =
      new Part(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
  private static final Part FOR_SERVERS =
      new Part(
          Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth));

  private final Identity key;
  private final X500Name name;

  /** Null if the CA is its own root. */
  private final @Nullable X509Certificate root;

  private final @Nullable NameScope scope;

  private final boolean besideAnother;

  private MeshAuthority(Identity key, @Nullable X509Certificate root) {
    this(key, root, false);
  }

  private MeshAuthority(Identity key, @Nullable X509Certificate root, boolean besideAnother) {
    this.besideAnother = besideAnother;
    this.key = key;
    this.name = new X500Name("CN=Rhizome mesh " + key.nodeId().shortName());
    this.root = root;
    this.scope = root == null ? null : NameScope.in(key.certificate()).orElse(null);
  }

  /** Makes a CA that signs only within a scope, in place of any in that directory. */
  public static MeshAuthority create(Path directory, NameScope scope) throws IOException {
    Identity key = Identity.generate();
    AuthorityChain chain = signChain(key, scope);
    // The key comes last, so that a crash leaves no key beside another CA's certificate.
    Files.createDirectories(directory);
    writeCertificate(directory, chain.root());
    DurableFiles.replacePrivate(directory.resolve(KEY_FILE), keyFileText(key, chain));
    return load(directory.resolve(KEY_FILE));
  }

  private static AuthorityChain signChain(Identity key, NameScope scope) {
    Identity rootKey = Identity.generate();
    X500Name name = new MeshAuthority(key, null).name;
    X500Name rootName = rootNameOf(name);
    Signer signer = new Signer(rootName, rootKey);
    // Mbed TLS refuses a CA whose constraints are marked critical. Verifiers that know them enforce
    // them without the mark.
    Part constraints = new Part(Extension.nameConstraints, false, scope.toExtension());
    X509Certificate root =
        signer.sign(
            BigInteger.ONE,
            FIRST_DAY,
            LAST_DAY,
            rootName,
            rootKey.publicKey(),
            new Part(Extension.basicConstraints, true, new BasicConstraints(1)),
            SIGNS_CERTIFICATES,
            constraints);
    X509Certificate issuing =
        signer.sign(
            BigInteger.TWO,
            FIRST_DAY,
            LAST_DAY,
            name,
            key.publicKey(),
            new Part(Extension.basicConstraints, true, new BasicConstraints(0)),
            SIGNS_CERTIFICATES,
            FOR_SERVERS,
            constraints);
    return new AuthorityChain(issuing, root);
  }

  private static X500Name rootNameOf(X500Name issuer) {
    return new X500Name(issuer + " root");
  }

  private static String keyFileText(Identity key, AuthorityChain chain) {
    return Pem.block("PRIVATE KEY", key.privateKey().getEncoded()) + chain.pem();
  }

  /**
   * Makes a new root that limits this CA's key to a scope. Returns the text for {@link #withChain}.
   */
  public String newChain(NameScope limit) {
    return signChain(key, limit).signedBy(key);
  }

  /** Returns the text for {@link #withChain} under this CA's own root; empty for a bare key. */
  public Optional<String> signedChain() {
    return Optional.ofNullable(root)
        .map(trusted -> new AuthorityChain(key.certificate(), trusted).signedBy(key));
  }

  /**
   * Returns this CA under the root of {@link #newChain}; empty if this key did not make the text.
   */
  public Optional<MeshAuthority> withChain(String text) {
    return AuthorityChain.read(text, key)
        .map(chain ->
            new MeshAuthority(Identity.parse(CHAIN_FILE, keyFileText(key, chain)), chain.root()));
  }

  /**
   * Reads the key in that directory, or makes one that may sign for any name. Writes the
   * certificate if that is missing.
   */
  public static MeshAuthority loadOrCreate(Path directory) throws IOException {
    return loadOrCreate(directory, () -> "");
  }

  /**
   * Like {@link #loadOrCreate(Path)}, but a bare key takes its chain, if there is one.
   *
   * @param chain gives the text for {@link #withChain}
   * @throws ConfigException if the certificate shows that the key has a chain, and none is given
   */
  public static MeshAuthority loadOrCreate(Path directory, Supplier<String> chain)
      throws IOException {
    Path key = directory.resolve(KEY_FILE);
    boolean current = Files.exists(key) && Files.exists(directory.resolve(CERTIFICATE_FILE));
    var _ = Identity.loadOrCreate(key);
    MeshAuthority authority = load(key);
    if (authority.root == null) {
      authority = authority.withChain(chain.get()).orElse(authority);
    }
    if (!current) {
      writeCertificate(directory, authority.certificate());
    } else if (authority.root == null && authority.isBelowRootIn(directory)) {
      throw new ConfigException(
          "%s lacks the certificate that links it to %s, and the node did not send that; give --node a pod of the Helm release that founded the mesh"
              .formatted(key, CERTIFICATE_FILE));
    }
    return authority;
  }

  private boolean isBelowRootIn(Path directory) throws IOException {
    X500Principal rootName = new X500Principal(rootNameOf(name).toString());
    return certificateIn(directory)
        .filter(trusted -> trusted.getSubjectX500Principal().equals(rootName))
        .isPresent();
  }

  /** Reads the certificate for clients in a directory; empty if it is missing or damaged. */
  public static Optional<X509Certificate> certificateIn(Path directory) throws IOException {
    Path file = directory.resolve(CERTIFICATE_FILE);
    try {
      return Files.exists(file)
          ? Pem.certificates(Files.readString(file, StandardCharsets.ISO_8859_1)).stream()
              .findFirst()
          : Optional.empty();
    } catch (CertificateException damaged) {
      return Optional.empty();
    }
  }

  /** Writes the file for clients, which then trust each of these CAs. */
  public static void writeCertificate(Path directory, X509Certificate... roots) throws IOException {
    Path file = directory.resolve(CERTIFICATE_FILE);
    DurableFiles.replacePrivate(
        file, Stream.of(roots).map(Pem::certificate).collect(Collectors.joining()));
    FileModes.set(file, "rw-r--r--");
  }

  /** Reads the key in that file. */
  public static MeshAuthority load(Path file) throws IOException {
    String text = SecretFile.read(file, DiskSeal.NONE);
    Identity key = Identity.parse(file.toString(), text);
    try {
      List<X509Certificate> chain = Pem.certificates(text);
      return new MeshAuthority(key, chain.size() > 1 ? chain.get(1) : null);
    } catch (CertificateException e) {
      throw new ConfigException(file + ": damaged key file: " + e.getMessage(), e);
    }
  }

  /**
   * Returns this CA for the time in which the mesh has two. Nodes take the issuer of the newest
   * certificate for the mesh's only CA, unless that certificate has the mark that this one adds.
   */
  public MeshAuthority besideAnother() {
    return new MeshAuthority(key, root, true);
  }

  /** Returns whether a certificate has the mark of {@link #besideAnother}. */
  public static boolean isIssuedDuringChange(X509Certificate certificate) {
    return certificate.getSubjectX500Principal().getName().contains(DURING_CHANGE);
  }

  /** Returns the hosts that this CA may sign for; empty if it may sign for any. */
  public Optional<NameScope> scope() {
    return Optional.ofNullable(scope);
  }

  /** Returns whether this CA may sign for a host. */
  public boolean permits(String host) {
    return scope == null || scope.permits(host);
  }

  /** Says that a host lies outside the scope, and what clients use instead. */
  public String refusal(NodeId node, String host) {
    return "the mesh's CA cannot sign for '%s', only for %s; clients reach the node there by its stable name %s"
        .formatted(host, scope, HostNames.stableName(node));
  }

  /** Returns the name that this CA's certificates give as their issuer. */
  public X500Principal name() {
    return new X500Principal(name.toString());
  }

  /** Returns the certificate that clients trust. */
  public X509Certificate certificate() {
    return root != null
        ? root
        : new Signer(name, key)
            .sign(
                BigInteger.ONE,
                FIRST_DAY,
                LAST_DAY,
                name,
                key.publicKey(),
                new Part(Extension.basicConstraints, true, new BasicConstraints(0)),
                SIGNS_CERTIFICATES);
  }

  /**
   * Returns a certificate, as PEM, for the public ports of the node with that key. It ends after
   * 825 days.
   *
   * @param hosts names and addresses by which clients reach the node
   * @throws ConfigException if a host lies outside the scope
   */
  public String certify(PublicKey node, Collection<String> hosts, Instant now) {
    return certify(node, hosts, List.of(), now);
  }

  /**
   * Like {@link #certify(PublicKey, Collection, Instant)}, but the certificate carries its {@link
   * Renewals} and, under a scope, its later {@link HostCertificates}.
   *
   * @param renewers see {@link Renewers}; none for a certificate that is not renewed
   */
  public String certify(
      PublicKey node, Collection<String> hosts, List<PublicKey> renewers, Instant now) {
    NodeId id = NodeId.ofPublicKey(node.getEncoded());
    for (String host : hosts) {
      if (!permits(host)) {
        throw new ConfigException(refusal(id, host));
      }
    }
    GeneralNames farAhead =
        scope == null
            ? HostNames.of(id, hosts)
            : HostNames.exactly(List.of(HostNames.stableName(id)));
    X509Certificate issued = issue(node, farAhead, now, LIFE);
    if (!renewers.isEmpty()) {
      issued = Renewals.addTo(issued, key.privateKey());
    }
    if (scope != null) {
      Duration life = renewers.isEmpty() ? LIFE : HostCertificates.TERM.minus(SLOW_CLOCKS);
      issued =
          HostCertificates.addTo(
              issued, firstHostCertificate(node, hosts, now, life), renewers, key);
    }
    return Pem.certificate(issued);
  }

  private List<X509Certificate> firstHostCertificate(
      PublicKey node, Collection<String> hosts, Instant now, Duration life) {
    Set<String> all = HostNames.withinScope(NodeId.ofPublicKey(node.getEncoded()), hosts);
    List<String> names = all.stream().filter(host -> !HostNames.isAddress(host)).toList();
    X509Certificate forAll = issue(node, HostNames.exactly(all), now, life);
    return List.of(forAll, issue(node, HostNames.exactly(names), now, life));
  }

  private X509Certificate issue(PublicKey node, GeneralNames names, Instant now, Duration life) {
    return new Signer(name, key)
        .sign(
            new BigInteger(SERIAL_BITS, new SecureRandom()),
            Date.from(now.minus(SLOW_CLOCKS)),
            Date.from(now.plus(life)),
            new X500Name(
                (besideAnother ? DURING_CHANGE + ",CN=" : "CN=")
                    + NodeId.ofPublicKey(node.getEncoded()).shortName()),
            node,
            new Part(Extension.basicConstraints, true, new BasicConstraints(false)),
            new Part(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature)),
            FOR_SERVERS,
            new Part(Extension.subjectAlternativeName, false, names));
  }

  /** An X.509 extension. */
  private record Part(ASN1ObjectIdentifier kind, boolean critical, ASN1Encodable value) {}

  /** The issuer of a certificate. */
  private record Signer(X500Name name, Identity key) {
    X509Certificate sign(
        BigInteger serial,
        Date from,
        Date until,
        X500Name subject,
        PublicKey subjectKey,
        Part... parts) {
      X509v3CertificateBuilder builder =
          new X509v3CertificateBuilder(
              name,
              serial,
              from,
              until,
              subject,
              SubjectPublicKeyInfo.getInstance(subjectKey.getEncoded()));
      try {
        JcaX509ExtensionUtils ids = new JcaX509ExtensionUtils();
        builder.addExtension(
            Extension.subjectKeyIdentifier, false, ids.createSubjectKeyIdentifier(subjectKey));
        builder.addExtension(
            Extension.authorityKeyIdentifier,
            false,
            ids.createAuthorityKeyIdentifier(key.publicKey()));
        for (Part part : parts) {
          builder.addExtension(part.kind(), part.critical(), part.value());
        }
      } catch (GeneralSecurityException | IOException e) {
        throw new IllegalStateException("extensions can be encoded", e);
      }
      return SelfSigned.sign(builder, key.privateKey());
    }
  }
}
