// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.loading.LoadTracker;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class OllamaModelsTest {
  private static boolean mayStop(String tenant, String model) {
    return OllamaModels.mayStop(
        new NodeRights(NodeRights.Vote.NO, List.of(tenant), List.of(model)), "m");
  }

  private static Holder holder(String name, Weights.Source source, long createdSeconds) {
    return new Holder(
        LayerReaderTest.holder(name).member(),
        "m",
        new ModelOrigin(Weights.ofDescription(source, name), createdSeconds, ""));
  }

  @Test
  void comparesOllamasReleasesByNumber() {
    assertThat(List.of("0.9.6", "0.24.0", "0.39.1-rc0"))
        .allMatch(each -> OllamaApi.isBefore(40, each));
    assertThat(List.of("0.40.4", "0.100.0", "1.2.0", ""))
        .noneMatch(each -> OllamaApi.isBefore(40, each));
  }

  @Test
  void copiesTheNewestWeightsForThisMachinesRunner() {
    List<Holder> holders =
        List.of(
            holder("old-mac", Weights.Source.OLLAMA_MLX, 1),
            holder("old-pc", Weights.Source.OLLAMA, 2),
            holder("pc", Weights.Source.OLLAMA, 3),
            holder("mac", Weights.Source.OLLAMA_MLX, 4));

    assertThat(PeerCopies.bestFirst(holders, false)).map(Holder::name).startsWith("pc", "old-pc");
    assertThat(PeerCopies.bestFirst(holders, true)).map(Holder::name).startsWith("mac", "old-mac");
  }

  @Test
  void cancellingAnArrivalStopsItsWorkAndTellsEachCaller() throws InterruptedException {
    CountDownLatch stopped = new CountDownLatch(1);
    Arrivals.Work endless =
        progress -> {
          try {
            new CountDownLatch(1).await();
          } finally {
            stopped.countDown();
          }
        };
    try (Arrivals arrivals = new Arrivals(NodeRuntime.system(), new LoadTracker(() -> 0)::begin)) {
      List<CompletableFuture<Void>> callers =
          List.of(arrivals.await("m", endless, now -> {}), arrivals.await("m", endless, now -> {}));

      assertThat(arrivals.cancel("other")).isFalse();
      assertThat(arrivals.cancel("m")).isTrue();

      for (CompletableFuture<Void> caller : callers) {
        assertThat(caller.exceptionNow()).hasMessageContaining("cancelled the download of 'm'");
      }
      assertThat(arrivals.cancel("m")).isFalse();
      stopped.await();
    }
  }

  @Test
  void aPeerStopsOnlyWhatOneOfItsClientsCouldStop() {
    assertThat(mayStop("*", "*")).isTrue();
    assertThat(mayStop("default", "m")).isTrue();
    assertThat(mayStop(NodeRights.NO_TENANT, "m")).isTrue();
    assertThat(mayStop("bridge", "m")).isFalse();
    assertThat(mayStop("*", "other")).isFalse();
  }
}
