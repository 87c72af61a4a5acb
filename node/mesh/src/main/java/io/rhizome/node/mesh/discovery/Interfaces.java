// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.discovery;

import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The machine's current network addresses. Thread-safe; blocks only briefly. */
public interface Interfaces {
  /** Returns the source address of the default route; null if there is none. */
  @Nullable InetAddress routed(boolean ipv6);

  /** Returns the source address of the route to another host; null if there is none. */
  @Nullable InetAddress routedTo(InetAddress host);

  /** All addresses of interfaces that are up, in a stable order. */
  List<InetAddress> all();

  /** The kinds of interface, in the order in which peers should prefer their addresses. */
  enum Kind {
    WIRED,
    WIRELESS,
    /** A VPN, such as WireGuard or Tailscale. */
    TUNNEL,
    /** The loopback interface, or a bridge for guests. Many machines have its address. */
    INTERNAL
  }

  /** Returns the kind of the interface that has an address. */
  default Kind kindOf(InetAddress address) {
    return Kind.WIRED;
  }
}
