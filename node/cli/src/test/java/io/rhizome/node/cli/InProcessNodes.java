// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.Node;
import io.rhizome.node.base.config.NodeConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/** Starts whole nodes in this process, from the files that {@code rhizome mesh init} writes. */
final class InProcessNodes {
  private InProcessNodes() {}

  /** Founds a mesh of one node in a directory, on free loopback ports, and starts the node. */
  static Node start(Path dir, Map<String, String> settings) throws Exception {
    String[] init;
    try (ServerSocket api = freePort();
        ServerSocket http = freePort();
        ServerSocket mesh = freePort()) {
      init =
          new String[] {
            "init",
            dir.toString(),
            "--nodes=1",
            "--api-port=" + api.getLocalPort(),
            "--http-port=" + http.getLocalPort(),
            "--mesh-port=" + mesh.getLocalPort()
          };
    }
    assertThat(CliRun.of(init).status()).isZero();
    return Node.start(
        NodeConfig.load(
            dir.resolve("node-1").resolve(NodeConfig.FILE),
            new TreeMap<>(),
            new TreeMap<>(settings)));
  }

  private static ServerSocket freePort() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }
}
