// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.base.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JoinBindingTest {
  @TempDir Path dir;

  @ParameterizedTest
  @CsvSource({
    "'', 127.0.0.1, false, 127.0.0.1, 127.0.0.1",
    "'', localhost, true, 127.0.0.1, 127.0.0.1",
    "'', a.example, false, 0.0.0.0, 0.0.0.0",
    "'', 2001:db8::1, false, ::, ::",
    "'', 198.18.0.1, true, 0.0.0.0, 127.0.0.1",
    "b.example, 198.18.0.1, true, 0.0.0.0, 0.0.0.0"
  })
  void clientPortsLeaveLoopbackOnlyWithTlsAndWithKeysOrOnRequest(
      String host, String seedHost, boolean open, String mesh, String clients) throws IOException {
    Endpoint seed = new Endpoint(seedHost, 7700);
    JoinBinding binding = JoinBinding.choose(host, seed, open);
    NodeYaml yaml =
        new NodeYaml(
            "n",
            "",
            "",
            binding.mesh(),
            binding.clients(),
            host,
            new NodeYaml.Ports(8001, 8000, 7700),
            List.of(seed),
            false);
    Path file = Files.writeString(dir.resolve(NodeConfig.FILE), yaml.text());

    NodeConfig config = NodeConfig.load(file, Map.of(), new TreeMap<>());

    assertThat(config.mesh().bind()).isEqualTo(mesh);
    assertThat(config.http().trustsProxies()).isFalse();
    assertThat(config.allowUpgrades()).isFalse();
    assertThat(List.of(config.api().bind(), config.http().bind())).containsOnly(clients);
    assertThat(List.of(config.apiPlaintext(), config.http().plaintext()))
        .containsOnly(clients.equals("127.0.0.1"));
  }
}
