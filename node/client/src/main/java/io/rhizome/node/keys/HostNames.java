// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.netty.util.NetUtil;
import io.rhizome.gossip.NodeId;
import java.net.IDN;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;

/** The subjectAltNames of a node's certificate. */
public final class HostNames {
  private static final List<String> LOCAL = List.of("localhost", "127.0.0.1", "::1");

  /** These characters of an id are 80 bits, so nobody can make a key for another node's name. */
  private static final int STABLE_CHARACTERS = 16;

  private HostNames() {}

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

  /** Returns the hosts of a node's certificate, without the names that every such one has. */
  public static Set<String> hostsIn(X509Certificate certificate, NodeId node) {
    List<GeneralName> usual = List.of(of(node, List.of()).getNames());
    Set<String> hosts = new LinkedHashSet<>();
    for (GeneralName each :
        namesIn(HostTerms.of(certificate).map(terms -> terms.first().get(0)).orElse(certificate))) {
      if (!usual.contains(each)) {
        hosts.add(
            each.getName() instanceof ASN1OctetString address
                ? NetUtil.bytesToIpAddress(address.getOctets())
                : each.getName().toString());
      }
    }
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
