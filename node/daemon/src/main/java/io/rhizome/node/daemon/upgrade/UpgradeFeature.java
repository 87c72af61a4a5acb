// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.models.Models;
import io.rhizome.scheduler.upgrade.Stage;
import io.rhizome.v1.UpgradeStatus;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Moves this node to the release that the {@code Upgrade} of policy asks for, if its owner allows
 * it.
 */
public final class UpgradeFeature implements Feature {
  private final UpgradeDriver driver;
  private final Models models;
  private final Executor blocking;

  /** Creates the feature. It must start right after the models. */
  public UpgradeFeature(UpgradeDriver driver, Models models, Executor blocking) {
    this.driver = driver;
    this.models = models;
    this.blocking = blocking;
  }

  /** The upgrade as this node knows it. */
  public CompletableFuture<UpgradeStatus> status() {
    return driver.status();
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(new UpgradePeerService(driver)));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(new UpgradeService(models.releases(), driver), UpgradeService.PERMISSIONS)
            .blockingOn(blocking));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    UpgradeEndpoint.add(routes, driver::status);
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    for (Stage stage : Stage.values()) {
      Gauge.builder(
              "rhizome.upgrade.stage",
              () -> driver.label().filter(label -> label.stage() == stage).isPresent() ? 1 : 0)
          .description("1 for this node's stage in the upgrade; all are 0 without one")
          .tags("stage", stage.name().toLowerCase(Locale.ROOT))
          .register(registry);
    }
    Gauge.builder(
            "rhizome.upgrade.failed",
            () -> driver.label().filter(label -> label.progress().halted()).isPresent() ? 1 : 0)
        .description("1 if the upgrade has stopped, because any node went back")
        .register(registry);
    Gauge.builder("rhizome.upgrade.crashes", driver::crashes)
        .description("Crashes of a release that is in its first six hours here")
        .register(registry);
  }

  @Override
  public List<Problem> problems() {
    return driver.problems();
  }

  @Override
  public void start() {
    driver.start();
  }

  @Override
  public void drain() {
    driver.close();
  }
}
