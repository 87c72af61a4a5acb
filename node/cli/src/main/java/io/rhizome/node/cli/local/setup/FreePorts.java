// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.client.calls.NodeAddress;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Map;

/** Chooses the ports of a paired machine. */
final class FreePorts {
  static final NodeYaml.Ports USUAL =
      new NodeYaml.Ports(NodeAddress.PORT, NodeAddress.REST_PORT, 7700);
  static final int STEP = 10;
  private static final int PORTS_TRIED = 10;

  private FreePorts() {}

  /** Moves each of the usual ports up while it is taken, unless a flag sets that port. */
  static NodeYaml.Ports choose(Map<String, String> flags, NodeYaml.Ports usual) throws IOException {
    return new NodeYaml.Ports(
        port(flags, "api.port", usual.api()),
        port(flags, "http.port", usual.http()),
        port(flags, "mesh.port", usual.mesh()));
  }

  /** Returns the usual port, or a later one if it is taken: vLLM, for example, also uses 8000. */
  private static int port(Map<String, String> flags, String key, int usual) throws IOException {
    for (int i = 0; i < PORTS_TRIED && !flags.containsKey(key); i++) {
      if (isFree(usual + i * STEP)) {
        return usual + i * STEP;
      }
    }
    return usual;
  }

  private static boolean isFree(int port) throws IOException {
    try {
      new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
      // On macOS, loopback can be bound beside a program that listens on all addresses.
      new ServerSocket(port, 1).close();
      return true;
    } catch (BindException taken) {
      return false;
    }
  }
}
