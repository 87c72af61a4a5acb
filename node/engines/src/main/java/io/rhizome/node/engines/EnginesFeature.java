// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/**
 * Lets operators attach, detach and watch the engines that the request path calls. Searches for
 * those of this machine, and reports faults.
 */
public final class EnginesFeature implements Feature {
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  /** A crash loses the speeds of this long. A node that stops saves them all. */
  private static final Duration SAVE_INTERVAL = Duration.ofSeconds(30);

  private final ThisNode self;
  private final NodeConfig config;
  private final EventSink events;
  private final NodeRuntime runtime;
  private final ShutdownSequence shutdown;
  private final Executor blocking;
  private final EngineRegistry engines;
  private volatile List<Problem> outages = List.of();

  public EnginesFeature(
      ThisNode self,
      NodeConfig config,
      EngineRegistry engines,
      EventSink events,
      NodeRuntime runtime,
      ShutdownSequence shutdown,
      Executor blocking) {
    this.self = self;
    this.config = config;
    this.events = events;
    this.runtime = runtime;
    this.shutdown = shutdown;
    this.blocking = blocking;
    this.engines = engines;
  }

  @Override
  public void start() {

    EngineOutages watch = new EngineOutages(self.name(), self.site(), events);
    shutdown.add(
        runtime.every(
            INTERVAL,
            () -> outages = watch.update(runtime.nanos(), engines.faults(), engines.urls())));
    shutdown.add(runtime.every(SAVE_INTERVAL, engines::saveSpeeds));
    startSearch();
  }

  /** Searches once before the node is ready, so that it then lists the models of its machine. */
  private void startSearch() {
    List<Integer> own = List.of(config.http().port(), config.api().port(), config.mesh().port());
    List<Integer> ports =
        config.engineSearch().ports().stream().filter(port -> !own.contains(port)).toList();
    engines.search(ports);
    if (!ports.isEmpty() && config.engineSearch().repeat()) {
      shutdown.add(runtime.every(EngineSearch.INTERVAL, () -> engines.search(ports)));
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
            .blockingOn(blocking));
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
