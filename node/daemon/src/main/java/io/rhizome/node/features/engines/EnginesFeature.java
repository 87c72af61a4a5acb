// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.features.Feature;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.request.ports.grpc.PublicService;
import java.util.List;

/** Lets operators attach, detach and watch the engines that the request path calls. */
public final class EnginesFeature implements Feature {
  private final FeatureContext node;
  private final EngineRegistry engines;

  public EnginesFeature(FeatureContext node, EngineRegistry engines) {
    this.node = node;
    this.engines = engines;
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(new EngineService(engines), EngineService.PERMISSIONS)
            .blockingOn(node.blocking()));
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    new EngineMetrics(engines::list).bindTo(registry);
  }
}
