// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.engines.http.EngineAddress;
import io.rhizome.node.engines.http.EngineHttp;
import io.rhizome.node.engines.probe.EnginePage;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Drives the {@link EngineSearch}, and attaches what it finds. Not thread-safe; blocks. */
final class EngineDiscovery {
  private static final Logger log = LoggerFactory.getLogger(EngineDiscovery.class);

  private final EngineStore store;
  private final Function<EngineSettings, AttachedEngine> newEngine;
  private final EngineSearch search;

  EngineDiscovery(
      EngineStore store, EngineHttp http, Function<EngineSettings, AttachedEngine> newEngine) {
    this.store = store;
    this.newEngine = newEngine;
    this.search =
        new EngineSearch(
            EngineSearch::listens,
            port -> http.pages(onLoopback(port), "").get("/v1/models").thenApply(EnginePage::json));
  }

  /** Searches these loopback ports once, and runs {@code onAttached} after each new engine. */
  void search(List<Integer> ports, Runnable onAttached) {
    for (int port : search.find(store.searchable(ports))) {
      AttachedEngine engine =
          newEngine.apply(
              new EngineSettings(onLoopback(port), new TreeMap<>(), "", "", EngineScope.DEFAULT));
      engine.probe();
      if (store.addFound(engine)) {
        log.info("found the engine at {}", engine.settings.address());
        onAttached.run();
      }
    }
  }

  private static EngineAddress onLoopback(int port) {
    return new EngineAddress(false, EngineSearch.HOST, port, "");
  }
}
