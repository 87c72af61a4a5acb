// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import java.net.InetSocketAddress;
import java.util.OptionalLong;

/**
 * The kind of account that owns a caller's socket on loopback. A reverse proxy is a system service,
 * whatever headers it sends.
 */
public enum CallerAccount {
  /** A person's account, or the node's own. */
  PERSON,
  ROOT,
  /** Another system account, or a socket that its program has closed and that so has no owner. */
  SERVICE,
  /** The system does not tell, or the connection's addresses were translated on its way. */
  UNKNOWN;

  private static final long FIRST_PERSON = 1000;

  /** systemd's dynamic users begin here, and {@code nobody} ends the range. */
  private static final long FIRST_DYNAMIC = 61_184;

  private static final long LAST_DYNAMIC = 65_535;

  /** Loads the native library, so that the first caller need not wait for it. Blocks. */
  public static void prepare() {
    var _ = SocketOwners.ownUser();
  }

  /** Returns the account at the client's end of a connection. Takes four system calls. */
  public static CallerAccount of(InetSocketAddress client, InetSocketAddress server) {
    OptionalLong user = SocketOwners.find(client, server);
    return user.isEmpty() ? UNKNOWN : of(user.getAsLong(), SocketOwners.ownUser().orElseThrow());
  }

  static CallerAccount of(long user, long ownUser) {
    if (user == ownUser
        || (user >= FIRST_PERSON && (user < FIRST_DYNAMIC || user > LAST_DYNAMIC))) {
      return PERSON;
    }
    return user == 0 ? ROOT : SERVICE;
  }
}
