// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Lets operators attach, detach and watch the engines that the request path calls. Searches for
 * those of this machine, and reports faults.
 */
public final class EnginesFeature implements Feature {
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  /** A crash loses the speeds of this long. A node that stops saves them all. */
  private static final Duration SAVE_INTERVAL = Duration.ofSeconds(30);

  private final EnginesContext node;
  private final EngineRegistry engines;
  private volatile List<Problem> outages = List.of();

  public EnginesFeature(EnginesContext node, EngineRegistry engines) {
    this.node = node;
    this.engines = engines;
  }

  @Override
  public void start() {
    Map<String, String> labels = node.advertisement().labels();
    EngineOutages watch =
        new EngineOutages(
            labels.getOrDefault("name", node.id().shortName()),
            labels.getOrDefault("site", ""),
            node.events());
    node.every(
        INTERVAL,
        () -> outages = watch.update(node.runtime().nanos(), engines.faults(), engines.urls()));
    node.every(SAVE_INTERVAL, engines::saveSpeeds);
    startSearch(node.config());
  }

  /** Searches once before the node is ready, so that it then lists the models of its machine. */
  private void startSearch(NodeConfig config) {
    List<Integer> own = List.of(config.http().port(), config.api().port(), config.mesh().port());
    List<Integer> ports =
        config.engineSearch().ports().stream().filter(port -> !own.contains(port)).toList();
    engines.search(ports);
    if (!ports.isEmpty() && config.engineSearch().repeat()) {
      node.every(EngineSearch.INTERVAL, () -> engines.search(ports));
    }
  }

  @Override
  public List<Problem> problems() {
    return Stream.concat(outages.stream(), engines.weightsProblems().stream()).toList();
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(new EngineService(engines), EngineService.PERMISSIONS)
            .blockingOn(node.blocking()));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    new EngineEndpoints(routes).add();
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    new EngineMetrics(engines::list).bindTo(registry);
  }
}
