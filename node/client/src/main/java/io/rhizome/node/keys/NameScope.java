// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.netty.util.NetUtil;
import io.rhizome.text.ConfigException;
import java.math.BigInteger;
import java.net.IDN;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.NameConstraints;

/**
 * The hosts that a CA may sign for: its name constraints of RFC 5280. A name includes those below
 * it, so {@code example.org} permits {@code a.example.org}. Immutable.
 */
public final class NameScope {
  /** Each certificate carries the list, so it is bounded. */
  public static final int MAX_NAMED = 100;

  /**
   * Stands for no constraint on addresses of either family. BoringSSL refuses every certificate
   * with an address if its CA has such a constraint, however wide.
   */
  private static final String ANY_ADDRESS = "0.0.0.0/0";

  /** The domain of the stable names, loopback, and the ranges that the Internet does not route. */
  private static final List<String> USUAL =
      List.of(
          "local",
          "localhost",
          "10.0.0.0/8",
          "100.64.0.0/10",
          "127.0.0.0/8",
          "169.254.0.0/16",
          "172.16.0.0/12",
          "192.168.0.0/16",
          "198.18.0.0/15",
          "::1/128",
          "fc00::/7",
          "fe80::/10");

  private static final Pattern LABEL = Pattern.compile("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?");
  private static final int MAX_NAME_CHARACTERS = 253;

  /** Domains in lower case, and ranges such as {@code 10.0.0.0/8}. */
  private final List<String> entries;

  private NameScope(List<String> entries) {
    this.entries = List.copyOf(entries);
  }

  /**
   * Returns the usual scope, with these hosts, domains and ranges added.
   *
   * @throws ConfigException if one is malformed, or there are too many
   */
  public static NameScope of(Collection<String> named) {
    NameScope scope = new NameScope(USUAL);
    for (String text : named) {
      scope =
          scope.with(
              canonical(text)
                  .orElseThrow(() ->
                      new ConfigException(
                          "'%s' is not a host, domain or address range; write them as in example.org,203.0.113.7,203.0.113.0/24"
                              .formatted(text))));
    }
    if (scope.named().size() > MAX_NAMED) {
      throw new ConfigException(
          "a CA takes at most %d hosts, domains and ranges, not %d; name their domains and ranges with --names"
              .formatted(MAX_NAMED, scope.named().size()));
    }
    return scope;
  }

  /** Reads the scope of a CA's certificate; empty if that may sign for any name. */
  public static Optional<NameScope> in(X509Certificate authority) {
    byte[] extension = authority.getExtensionValue(Extension.nameConstraints.getId());
    if (extension == null) {
      return Optional.empty();
    }
    GeneralSubtree[] permitted =
        NameConstraints.getInstance(ASN1OctetString.getInstance(extension).getOctets())
            .getPermittedSubtrees();
    if (permitted == null) {
      return Optional.empty();
    }
    List<String> entries = new ArrayList<>();
    for (GeneralSubtree subtree : permitted) {
      if (subtree.getBase().getName() instanceof ASN1OctetString range) {
        byte[] both = range.getOctets();
        int half = both.length / 2;
        entries.add(
            NetUtil.bytesToIpAddress(both, 0, half)
                + "/"
                + new BigInteger(1, both, half, half).bitCount());
      } else {
        entries.add(subtree.getBase().getName().toString());
      }
    }
    if (entries.stream().noneMatch(NameScope::isRange)) {
      entries.add(ANY_ADDRESS);
    }
    return Optional.of(new NameScope(entries));
  }

  /** Returns this scope with a host added, unless that is malformed or there is no room. */
  public NameScope withIfPossible(String host) {
    return canonical(host)
        .filter(entry -> !isRange(host) && named().size() < MAX_NAMED)
        .map(this::with)
        .orElse(this);
  }

  private NameScope with(String entry) {
    if (covers(entry)) {
      return this;
    }
    List<String> wider = new ArrayList<>(entries);
    wider.removeIf(other -> !USUAL.contains(other) && covers(entry, other));
    wider.add(entry);
    return new NameScope(wider);
  }

  /** Returns whether a certificate may name a host. */
  public boolean permits(String host) {
    return !isRange(host)
        && canonical(host.replaceFirst("^\\*\\.", "")).filter(this::covers).isPresent();
  }

  /** Returns what this scope has beyond the usual one. */
  public List<String> named() {
    return entries.stream().filter(entry -> !USUAL.contains(entry)).toList();
  }

  /** Describes the scope for a message. */
  @Override
  public String toString() {
    List<String> parts = new ArrayList<>(List.of("*.local", "private addresses"));
    named().forEach(entry -> parts.add(entry.replaceFirst("(\\.\\d+)/32$|/128$", "$1")));
    return String.join(", ", parts);
  }

  NameConstraints toExtension() {
    boolean anyAddress = entries.contains(ANY_ADDRESS);
    return new NameConstraints(
        entries.stream()
            .filter(entry -> !(anyAddress && isRange(entry)))
            .map(entry -> new GeneralSubtree(generalName(entry)))
            .toArray(GeneralSubtree[]::new),
        null);
  }

  private static GeneralName generalName(String entry) {
    if (!isRange(entry)) {
      return new GeneralName(GeneralName.dNSName, entry);
    }
    byte[] address = address(entry);
    byte[] ones = new byte[address.length];
    Arrays.fill(ones, (byte) -1);
    byte[] both = Arrays.copyOf(address, 2 * address.length);
    System.arraycopy(masked(ones, bits(entry)), 0, both, address.length, address.length);
    return new GeneralName(GeneralName.iPAddress, new DEROctetString(both));
  }

  private boolean covers(String entry) {
    return entries.stream().anyMatch(outer -> covers(outer, entry));
  }

  private static boolean covers(String outer, String inner) {
    if (!isRange(outer) || !isRange(inner)) {
      return !isRange(inner) && (inner.equals(outer) || inner.endsWith("." + outer));
    }
    return outer.equals(ANY_ADDRESS)
        || (bits(outer) <= bits(inner)
            && Arrays.equals(address(outer), masked(address(inner), bits(outer))));
  }

  private static Optional<String> canonical(String text) {
    String[] parts = text.split("/", -1);
    byte[] address = NetUtil.createByteArrayFromIpAddressString(parts[0]);
    if (address == null) {
      return canonicalName(text);
    }
    if (parts.length > 2 || (parts.length == 2 && !parts[1].matches("[0-9]{1,3}"))) {
      return Optional.empty();
    }
    int all = address.length * Byte.SIZE;
    int bits = parts.length == 1 ? all : Integer.parseInt(parts[1]);
    return bits > all
        ? Optional.empty()
        : Optional.of(NetUtil.bytesToIpAddress(masked(address, bits)) + "/" + bits);
  }

  private static Optional<String> canonicalName(String text) {
    try {
      return Optional.of(IDN.toASCII(text).toLowerCase(Locale.ROOT))
          .filter(name -> name.length() <= MAX_NAME_CHARACTERS)
          .filter(name -> Arrays.stream(name.split("\\.", -1)).allMatch(LABEL.asMatchPredicate()));
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }

  private static boolean isRange(String entry) {
    return entry.contains("/");
  }

  private static byte[] address(String range) {
    return NetUtil.createByteArrayFromIpAddressString(range.substring(0, range.indexOf('/')));
  }

  private static int bits(String range) {
    return Integer.parseInt(range.substring(range.indexOf('/') + 1));
  }

  private static byte[] masked(byte[] address, int bits) {
    byte[] masked = new byte[address.length];
    for (int i = 0; i < address.length; i++) {
      int kept = Math.max(0, Math.min(Byte.SIZE, bits - i * Byte.SIZE));
      masked[i] = (byte) (address[i] & (0xff00 >> kept));
    }
    return masked;
  }
}
