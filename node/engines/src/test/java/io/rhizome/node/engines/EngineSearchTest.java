// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.engines.probe.EnginePage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class EngineSearchTest {
  private static final String LIST =
      "{\"object\":\"list\",\"data\":[{\"id\":\"m\",\"owned_by\":\"%s\"}]}";

  private final Map<Integer, String> servers = new TreeMap<>();
  private final List<Integer> asked = new ArrayList<>();
  private final EngineSearch search =
      new EngineSearch(
          servers::containsKey,
          port -> {
            asked.add(port);
            return CompletableFuture.completedFuture(
                EnginePage.answered(200, servers.getOrDefault(port, "")).json());
          });

  @Test
  void findsEnginesButNoOtherServers() {
    servers.put(1, LIST.formatted("llamacpp"));
    servers.put(2, "<html>");
    servers.put(3, "");
    servers.put(4, "{\"data\":null}");
    servers.put(5, LIST.formatted("rhizome"));
    servers.put(6, "{\"object\":\"list\",\"data\":null}");

    assertThat(search.find(List.of(1, 2, 3, 4, 5, 6, 7))).containsExactly(1, 6);
  }

  @Test
  void sendsNoRequestToAClosedPortAndFindsAnEngineInTheRoundAfterItsStart() {
    for (int round = 0; round < 100; round++) {
      assertThat(search.find(List.of(1))).isEmpty();
    }
    assertThat(asked).isEmpty();

    servers.put(1, LIST.formatted("library"));

    assertThat(search.find(List.of(1))).containsExactly(1);
  }

  @Test
  void asksAServerWithoutModelsEveryFourthRoundUntilItListsOne() {
    servers.put(1, "loading");
    for (int round = 0; round < 39; round++) {
      assertThat(search.find(List.of(1))).isEmpty();
    }
    assertThat(asked).hasSize(11);

    servers.put(1, LIST.formatted("vllm"));

    assertThat(search.find(List.of(1))).containsExactly(1);
  }
}
