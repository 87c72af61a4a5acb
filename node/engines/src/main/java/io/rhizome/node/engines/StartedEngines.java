// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.engines.http.EngineAddress;
import io.rhizome.node.engines.http.EngineHttp;
import io.rhizome.node.executor.ModelServer;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.scheduler.Load;
import io.rhizome.store.Digest;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Sends requests to the servers that the executor started, and measures them like attached engines.
 * Thread-safe; does not block.
 */
final class StartedEngines {
  private final EngineHttp http;
  private final LongSupplier clock;
  private final Map<ModelServer.Instance, Started> byInstance = new ConcurrentHashMap<>();

  private record Started(ModelServer server, AttachedEngine engine, EngineModel model) {
    Offer offer() {
      return new Offer(engine, model, engine.load(model), 0);
    }
  }

  StartedEngines(EngineHttp http, LongSupplier clock) {
    this.http = http;
    this.clock = clock;
  }

  /** Returns the offer of a server's running process. */
  Offer offer(String model, Digest manifest, ModelServer server, ModelServer.Instance instance) {
    return byInstance
        .computeIfAbsent(instance, first -> connect(model, manifest, server, first))
        .offer();
  }

  private Started connect(
      String model, Digest manifest, ModelServer server, ModelServer.Instance instance) {
    EngineSettings settings =
        new EngineSettings(
            EngineAddress.parse(instance.url()),
            new TreeMap<>(),
            "",
            instance.key(),
            EngineScope.DEFAULT);
    return new Started(
        server,
        new AttachedEngine(
            settings,
            http,
            new EngineForecaster(EngineForecaster.Learned.NOTHING, clock, () -> 0),
            clock),
        new EngineModel(model, true, instance.contextTokens(), false, true, instance.slots())
            .withOrigin(
                ModelOrigin.of(
                    Weights.ofDigest(Weights.Source.STORED, manifest.toString()).orElseThrow())));
  }

  /** Returns the load of a model's busiest version. */
  Load load(String model) {
    return byInstance.values().stream()
        .filter(started -> started.model().ownName().equals(model))
        .map(started -> started.offer().load())
        .max(Offer.SOONEST)
        .orElse(Load.UNKNOWN);
  }

  boolean hasRequests() {
    return byInstance.values().stream().anyMatch(started -> started.engine().running() > 0);
  }

  boolean isEmpty() {
    return byInstance.isEmpty();
  }

  /** Frees the slots of stalled requests, and forgets the processes that have ended. */
  void tick() {
    byInstance.values().forEach(started -> started.engine().tickQueues());
    byInstance
        .entrySet()
        .removeIf(
            entry -> !entry.getValue().server().instance().equals(Optional.of(entry.getKey())));
  }
}
