// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Set;
import java.util.stream.Collectors;

/** Reads this machine's addresses. */
final class LocalAddresses {
  private LocalAddresses() {}

  /** Leaves out link-local addresses, which come and go with every container. */
  static Set<InetAddress> read() {
    try {
      return NetworkInterface.networkInterfaces()
          .flatMap(NetworkInterface::inetAddresses)
          .filter(address -> !address.isLinkLocalAddress())
          .collect(Collectors.toUnmodifiableSet());
    } catch (SocketException e) {
      return Set.of();
    }
  }
}
