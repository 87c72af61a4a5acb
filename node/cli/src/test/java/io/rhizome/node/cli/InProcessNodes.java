// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.daemon.Node;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Starts whole nodes in this process, from the files that {@code rhizome mesh init} writes. */
public final class InProcessNodes {
  private InProcessNodes() {}

  /** Founds a mesh of one node in a directory, on free loopback ports, and starts the node. */
  static Node start(Path dir, Map<String, String> settings) throws Exception {
    return start(dir, 1, settings);
  }

  private static Node start(Path dir, int nodes, Map<String, String> settings) throws Exception {
    String[] init;
    try (ServerSocket api = freePort();
        ServerSocket http = freePort();
        ServerSocket mesh = freePort()) {
      init =
          new String[] {
            "mesh",
            "init",
            dir.toString(),
            "--nodes=" + nodes,
            "--api-port=" + api.getLocalPort(),
            "--http-port=" + http.getLocalPort(),
            "--mesh-port=" + mesh.getLocalPort()
          };
    }
    assertThat(CliRun.of(init).status()).isZero();
    return startNode(dir.resolve("node-1"), settings);
  }

  /** Founds a mesh of two nodes, and attaches engines to the second. The caller closes both. */
  public static List<Node> startPair(Path dir, List<String> engines) throws Exception {
    Node first = start(dir, 2, Map.of());
    try {
      return List.of(
          first, startNode(dir.resolve("node-2"), Map.of("engines", String.join(",", engines))));
    } catch (Exception e) {
      first.close();
      throw e;
    }
  }

  private static Node startNode(Path home, Map<String, String> settings) throws Exception {
    return Node.start(
        NodeConfig.load(home.resolve(NodeConfig.FILE), new TreeMap<>(), new TreeMap<>(settings)));
  }

  /** Takes a free port, such that the second node's port, which is ten higher, is free too. */
  private static ServerSocket freePort() throws IOException {
    while (true) {
      ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
      try {
        new ServerSocket(socket.getLocalPort() + 10, 1, socket.getInetAddress()).close();
        return socket;
      } catch (BindException taken) {
        socket.close();
      }
    }
  }
}
