// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PortCertificatesTest {
  private static final NodeId ID = NodeId.of(new byte[NodeId.BYTES]);

  @TempDir Path dir;

  @Test
  void anAddressPinsTheNodeKeyOnlyIfThePortPresentsIt() throws IOException {
    assertThat(address("")).isEqualTo("a.example:8001");
    assertThat(address("api: {plaintext: false}")).isEqualTo("tls://a.example:8001#" + ID);
    assertThat(address("api: {certificate: a.pem}")).isEqualTo("tls://a.example:8001");
  }

  private String address(String yaml) throws IOException {
    Path file = Files.writeString(dir.resolve("rhizome.yaml"), yaml);
    NodeConfig config = NodeConfig.load(file, Map.of(), new TreeMap<>());
    return PortCertificates.address(config, new Endpoint("a.example", 8001), ID);
  }
}
