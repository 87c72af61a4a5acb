// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.discovery;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Recognizes the addresses of this machine's containers, by the bridges that Docker and Podman
 * create. No other machine can open a connection from such an address, because the answers go to
 * the bridge. Thread-safe; blocks only briefly.
 */
public final class ContainerNetworks implements Predicate<InetAddress> {
  /** Other names, such as {@code br0} and {@code br-lan}, may be bridges to the LAN. */
  private static final Pattern BRIDGE =
      Pattern.compile("docker0|br-[0-9a-f]{12}|(cni-)?podman\\d+");

  /** Compose creates a bridge just before its containers call. */
  private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final LongSupplier nanoClock;
  private List<InterfaceAddress> networks;
  private long readNanos;

  public ContainerNetworks(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    networks = read();
    readNanos = nanoClock.getAsLong();
  }

  @Override
  public synchronized boolean test(InetAddress address) {
    if (nanoClock.getAsLong() - readNanos >= FRESH_NANOS) {
      networks = read();
      readNanos = nanoClock.getAsLong();
    }
    return networks.stream().anyMatch(network -> contains(network, address));
  }

  private static boolean contains(InterfaceAddress network, InetAddress address) {
    byte[] own = network.getAddress().getAddress();
    byte[] other = address.getAddress();
    int hostBits = own.length * Byte.SIZE - network.getNetworkPrefixLength();
    return own.length == other.length
        && new BigInteger(1, own).xor(new BigInteger(1, other)).bitLength() <= hostBits;
  }

  private static List<InterfaceAddress> read() {
    try {
      return NetworkInterface.networkInterfaces()
          .filter(found -> BRIDGE.matcher(found.getName()).matches())
          .flatMap(found -> found.getInterfaceAddresses().stream())
          // Every interface has the same link-local network, also the LAN's.
          .filter(network -> !network.getAddress().isLinkLocalAddress())
          .toList();
    } catch (SocketException e) {
      return List.of();
    }
  }
}
