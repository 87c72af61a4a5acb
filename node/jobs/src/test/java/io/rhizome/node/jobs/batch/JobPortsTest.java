// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.GossipMembers;
import io.rhizome.node.mesh.identity.MeshTls;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The ports of a site's job store, which Ignite opens with these settings of TLS. */
class JobPortsTest {
  @TempDir Path directory;

  @Test
  void acceptsOnlyNodesOfTheSameSite() throws Exception {
    ExecutorService thread = Executors.newSingleThreadExecutor();
    try (GossipMembers nodes = new GossipMembers(directory, 3)) {
      NodeId neighbour = nodes.id(1);
      try (SSLServerSocket server =
          (SSLServerSocket)
              new MeshTls(nodes.identity(0), nodes.enrolled())
                  .among(neighbour::equals)
                  .getServerSocketFactory()
                  .createServerSocket(0, 2, InetAddress.getLoopbackAddress())) {
        server.setNeedClientAuth(true);
        Future<?> serving = thread.submit(() -> greetTwo(server));

        assertThat(greeting(nodes, 1, server.getLocalPort())).isEqualTo(7);
        assertThatThrownBy(() -> greeting(nodes, 2, server.getLocalPort()))
            .as("admitted to the mesh, but of another site")
            .isInstanceOf(IOException.class);
        serving.get();
      }
    } finally {
      thread.shutdownNow();
    }
  }

  private static Void greetTwo(SSLServerSocket server) throws IOException {
    for (int i = 0; i < 2; i++) {
      try (SSLSocket caller = (SSLSocket) server.accept()) {
        caller.getOutputStream().write(7);
      } catch (IOException e) {
        // The caller was refused.
      }
    }
    return null;
  }

  private static int greeting(GossipMembers nodes, int node, int port) throws IOException {
    try (SSLSocket socket =
        (SSLSocket)
            new MeshTls(nodes.identity(node), nodes.enrolled())
                .among(nodes.id(0)::equals)
                .getSocketFactory()
                .createSocket(InetAddress.getLoopbackAddress(), port)) {
      return socket.getInputStream().read();
    }
  }
}
