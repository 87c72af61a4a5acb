// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.client.calls.NodeAddress;
import io.rhizome.gossip.Endpoint;
import java.util.List;

/**
 * The addresses on which a joining node listens.
 *
 * @param mesh for the mesh port
 * @param clients for the gRPC and HTTP ports, which require TLS and keys off loopback
 */
record JoinBinding(String mesh, String clients) {
  private static final String LOOPBACK = "127.0.0.1";

  /**
   * Stays on loopback beside a seed on loopback, and otherwise listens on all interfaces.
   *
   * @param host the value of {@code --host}; empty if there is none
   * @param seed the seed that enrolled the node
   * @param clientsOpen true if policy enrolls clients without keys; their ports then leave loopback
   *     only on request
   */
  static JoinBinding choose(String host, Endpoint seed, boolean clientsOpen) {
    if (host.isEmpty() && NodeAddress.isLoopback(seed.host())) {
      return new JoinBinding(LOOPBACK, LOOPBACK);
    }
    String any = (host + seed.host()).contains(":") ? "::" : "0.0.0.0";
    return new JoinBinding(any, host.isEmpty() && clientsOpen ? LOOPBACK : any);
  }

  /** Tells the user what clients of the node need. */
  List<String> advice(String name) {
    if (mesh.equals(LOOPBACK)) {
      return List.of();
    }
    if (clients.equals(LOOPBACK)) {
      return List.of(
          "only this machine reaches its client ports, because the mesh lets in clients without"
              + " keys; to open them, set api.bind and http.bind to "
              + mesh);
    }
    return List.of(
        "it listens on all interfaces; its client ports speak TLS, and need the mesh's API keys"
            + " unless policy opens them",
        "clients verify it with ca.pem once it runs and is certified, which `rhizome site add` does by itself; after another token, have an operator run: rhizome node certify "
            + name);
  }
}
