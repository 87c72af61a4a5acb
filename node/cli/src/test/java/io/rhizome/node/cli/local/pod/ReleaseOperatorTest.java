// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pod;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.keys.Identity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

final class ReleaseOperatorTest {
  @Test
  void findsNoMeshAtAServiceThatRefusesConnections(@TempDir Path keys) throws IOException {
    Identity.loadOrCreate(keys.resolve("operator.key"));
    Identity.loadOrCreate(keys.resolve("ca.key"));
    // A bound socket that does not listen refuses connections, like a Service without pods.
    try (Socket reserved = new Socket()) {
      reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      Endpoint service =
          new Endpoint(reserved.getLocalAddress().getHostAddress(), reserved.getLocalPort());
      try (ReleaseOperator operator =
          ReleaseOperator.open(keys, service, new CommandLine(new PodCommand()))) {
        assertThat(operator.whyNoMesh()).get().asString().contains(service.toString());
      }
    }
  }
}
