// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.netty.util.NetUtil;
import io.rhizome.gossip.NodeId;
import io.rhizome.store.Digest;
import java.net.IDN;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;

/** The subjectAltNames of a node's certificate. */
public final class HostNames {
  /** The name that all nodes share, for clients that verify one name at several addresses. */
  public static final String COMMON = "mesh.local";

  private static final List<String> LOCAL = List.of("localhost", "127.0.0.1", "::1", COMMON);

  /** These characters of an id are 80 bits, so nobody can make a key for another node's name. */
  private static final int STABLE_CHARACTERS = 16;

  private static final String SITE_PREFIX = "rhizome-at-";

  /** Leaves room for the prefix and a hash within the 63 characters of a DNS label. */
  private static final int MAX_SITE_CHARACTERS = 40;

  private static final int SITE_HASH_BYTES = 5;

  private HostNames() {}

  /**
   * Returns the name that the nodes of a site share, such as {@code rhizome-at-ship-1.local}. A
   * site that DNS cannot spell gets a hash, so that {@code Ship_1} and {@code ship-1} differ.
   *
   * @param labels those of a node; the result is empty if they name no site
   */
  public static Optional<String> siteName(Map<String, String> labels) {
    return Optional.ofNullable(labels.get("site"))
        .filter(site -> !site.isEmpty())
        .map(site -> SITE_PREFIX + dnsLabelOf(site) + ".local");
  }

  private static String dnsLabelOf(String site) {
    String plain =
        site.substring(0, Math.min(site.length(), MAX_SITE_CHARACTERS))
            .toLowerCase(Locale.ROOT)
            .replaceAll("[^a-z0-9]+", "-");
    if (plain.equals(site) && !site.endsWith("-")) {
      return site;
    }
    byte[] hash = Digest.sha256(site.getBytes(StandardCharsets.UTF_8)).bytes();
    return plain + "--" + HexFormat.of().formatHex(hash, 0, SITE_HASH_BYTES);
  }

  /** Returns whether a host is a spelling of the name of any site, present or future. */
  public static boolean isSiteName(String host) {
    return comparable(host)
        .filter(name -> name.startsWith(SITE_PREFIX) && name.endsWith(".local"))
        .isPresent();
  }

  /** Adds the name of a node's site to its hosts. */
  public static List<String> withSiteName(Collection<String> hosts, Map<String, String> labels) {
    return Stream.concat(hosts.stream(), siteName(labels).stream()).toList();
  }

  /**
   * The name that a node keeps at every address. Multicast DNS resolves it in the node's network.
   */
  public static String stableName(NodeId node) {
    return stableLabel(node) + ".local";
  }

  /** The first label of {@link #stableName}. */
  public static String stableLabel(NodeId node) {
    return node.toString().substring(0, STABLE_CHARACTERS);
  }

  /**
   * Returns the hosts, the loopback names, the node id and the stable name. The id lets a client
   * verify a node that it reaches under any other name.
   */
  static GeneralNames of(NodeId node, Collection<String> hosts) {
    Set<String> names = new LinkedHashSet<>(hosts);
    names.addAll(LOCAL);
    names.add(node.toString());
    names.add(stableName(node));
    return exactly(names);
  }

  /** Returns the hosts, the loopback names and the stable name. No scope can permit every id. */
  static Set<String> withinScope(NodeId node, Collection<String> hosts) {
    Set<String> names = new LinkedHashSet<>(hosts);
    names.addAll(LOCAL);
    names.add(stableName(node));
    return names;
  }

  static GeneralNames exactly(Collection<String> names) {
    return new GeneralNames(names.stream().map(HostNames::name).toArray(GeneralName[]::new));
  }

  /** Returns whether a host is an IP address. */
  public static boolean isAddress(String host) {
    return NetUtil.createByteArrayFromIpAddressString(host) != null;
  }

  /**
   * Returns a host as clients compare it: in ASCII and lower case, without a final dot. Empty
   * unless it stands for exactly one host, which a wildcard does not.
   */
  public static Optional<String> comparable(String host) {
    if (isAddress(host)) {
      return Optional.of(host);
    }
    try {
      return Optional.of(IDN.toASCII(host).toLowerCase(Locale.ROOT).replaceFirst("\\.$", ""))
          .filter(name -> name.matches("[a-z0-9_.-]+") && !isAddress(name));
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }

  /** Returns whether a certificate names a host. */
  public static boolean includes(X509Certificate certificate, String host) {
    return namesIn(certificate).contains(name(host));
  }

  /**
   * Returns the hosts of a node's certificate, without the names that every such one has, and that
   * of its site.
   */
  public static Set<String> hostsIn(X509Certificate certificate, NodeId node) {
    List<GeneralName> usual = List.of(of(node, List.of()).getNames());
    Set<String> hosts = new LinkedHashSet<>();
    for (GeneralName each :
        namesIn(
            HostCertificates.of(certificate)
                .map(hostCertificates -> hostCertificates.first().get(0))
                .orElse(certificate))) {
      if (!usual.contains(each)) {
        hosts.add(
            each.getName() instanceof ASN1OctetString address
                ? NetUtil.bytesToIpAddress(address.getOctets())
                : each.getName().toString());
      }
    }
    hosts.removeIf(HostNames::isSiteName);
    return hosts;
  }

  private static List<GeneralName> namesIn(X509Certificate certificate) {
    byte[] extension = certificate.getExtensionValue(Extension.subjectAlternativeName.getId());
    return extension == null
        ? List.of()
        : List.of(
            GeneralNames.getInstance(ASN1OctetString.getInstance(extension).getOctets())
                .getNames());
  }

  private static GeneralName name(String host) {
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    return address == null
        ? new GeneralName(GeneralName.dNSName, IDN.toASCII(host))
        : new GeneralName(GeneralName.iPAddress, new DEROctetString(address));
  }
}
