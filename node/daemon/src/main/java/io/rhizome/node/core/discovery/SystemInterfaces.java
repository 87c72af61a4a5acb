// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.discovery;

import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the addresses from the operating system. */
public final class SystemInterfaces implements Interfaces {
  // Documentation addresses (RFC 5737, RFC 3849), which match only the default route. Connecting a
  // datagram socket selects a route without sending anything.
  private static final String ANYWHERE_IPV4 = "192.0.2.1";
  private static final String ANYWHERE_IPV6 = "2001:db8::1";
  private static final int ANY_PORT = 9;

  @Override
  public @Nullable InetAddress routed(boolean ipv6) {
    return source(new InetSocketAddress(ipv6 ? ANYWHERE_IPV6 : ANYWHERE_IPV4, ANY_PORT));
  }

  @Override
  public @Nullable InetAddress routedTo(InetAddress host) {
    return source(new InetSocketAddress(host, ANY_PORT));
  }

  private static @Nullable InetAddress source(InetSocketAddress destination) {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(destination);
      InetAddress local = socket.getLocalAddress();
      return local.isAnyLocalAddress() || local.isLoopbackAddress() ? null : local;
    } catch (SocketException | UncheckedIOException e) {
      return null;
    }
  }

  @Override
  public List<InetAddress> all() {
    List<InetAddress> addresses = new ArrayList<>();
    try {
      NetworkInterface.networkInterfaces()
          .filter(SystemInterfaces::isUp)
          .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
          .forEach(found -> found.inetAddresses().forEach(addresses::add));
    } catch (SocketException e) {
      return List.of();
    }
    return addresses;
  }

  private static boolean isUp(NetworkInterface found) {
    try {
      return found.isUp();
    } catch (SocketException e) {
      return false;
    }
  }
}
