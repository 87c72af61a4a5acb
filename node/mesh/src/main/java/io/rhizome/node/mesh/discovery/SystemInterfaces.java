// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.discovery;

import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the addresses from the operating system. */
public final class SystemInterfaces implements Interfaces {
  // Documentation addresses (RFC 5737, RFC 3849), which match only the default route. Connecting a
  // datagram socket selects a route without sending anything.
  private static final String ANYWHERE_IPV4 = "192.0.2.1";
  private static final String ANYWHERE_IPV6 = "2001:db8::1";
  private static final int ANY_PORT = 9;

  // The names that Linux, macOS and the JDK on Windows give to interfaces.
  private static final Pattern INTERNAL =
      Pattern.compile(
          "(docker|podman|br-|virbr|lx[cd]br|incusbr|veth|cni|flannel|cali|cilium|kube-|vboxnet|vmnet|bridge1).*|lo0?(:.*)?");
  private static final Pattern TUNNEL =
      Pattern.compile("(u?tun|tap|wg|tailscale|zt|nordlynx|proton|ipsec|ppp).*");
  private static final Pattern WIRELESS = Pattern.compile("(wl|ww|wireless).*");

  // On Windows, virtual adapters have names such as eth3 too, and only their descriptions differ.
  private static final Pattern HOST_ONLY_ADAPTER =
      Pattern.compile("VirtualBox Host-Only|VMware Virtual Ethernet|KM-TEST");
  private static final Pattern TUNNEL_ADAPTER =
      Pattern.compile("Tunnel|Wintun|TAP-|OpenVPN|ZeroTier");

  /** The adapter of WSL and Docker, but also that of a real network card which Hyper-V shares. */
  private static final String HYPER_V_ADAPTER = "Hyper-V Virtual Ethernet";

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
    return Collections.unmodifiableList(addresses);
  }

  @Override
  public Kind kindOf(InetAddress address) {
    try {
      NetworkInterface found = NetworkInterface.getByInetAddress(address);
      if (found == null) {
        return Kind.WIRED;
      }
      return kindOfWindowsAdapter(String.valueOf(found.getDisplayName()), isGateway(found))
          .orElse(kindOf(found.getName(), found.isPointToPoint()));
    } catch (SocketException e) {
      return Kind.WIRED;
    }
  }

  /**
   * Windows routes for its guests, so it has the first address of their network, as in 172.24.16.1.
   */
  private static boolean isGateway(NetworkInterface found) {
    return found.inetAddresses().anyMatch(address -> address.getHostAddress().endsWith(".1"));
  }

  /** Returns the kind of a virtual adapter of Windows; empty for any other description. */
  static Optional<Kind> kindOfWindowsAdapter(String description, boolean isGateway) {
    if (HOST_ONLY_ADAPTER.matcher(description).find()
        || (description.startsWith(HYPER_V_ADAPTER) && isGateway)) {
      return Optional.of(Kind.INTERNAL);
    }
    return TUNNEL_ADAPTER.matcher(description).find() ? Optional.of(Kind.TUNNEL) : Optional.empty();
  }

  static Kind kindOf(String name, boolean pointToPoint) {
    if (INTERNAL.matcher(name).matches()) {
      return Kind.INTERNAL;
    }
    if (WIRELESS.matcher(name).matches()) {
      return Kind.WIRELESS;
    }
    return pointToPoint || TUNNEL.matcher(name).matches() ? Kind.TUNNEL : Kind.WIRED;
  }

  private static boolean isUp(NetworkInterface found) {
    try {
      return found.isUp();
    } catch (SocketException e) {
      return false;
    }
  }
}
