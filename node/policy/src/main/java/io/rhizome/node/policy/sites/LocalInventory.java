// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import com.sun.management.OperatingSystemMXBean;
import io.rhizome.gossip.MembershipView;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.v1.NodeInventory;
import java.io.File;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The resources and links of this node. Thread-safe. Only the constructor and {@link #measure}
 * block.
 */
public final class LocalInventory implements Supplier<NodeInventory> {
  private final OperatingSystemMXBean system =
      (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
  private final File directory;
  private final LocalExecutor executor;
  private final SiteAccounts accounts;
  private final Supplier<MembershipView> membership;
  private final PowerMeter power;
  private volatile NodeInventory machine = NodeInventory.getDefaultInstance();
  private volatile double wattsPerCore;

  public LocalInventory(
      Path directory,
      NodeConfig.Power rated,
      LocalExecutor executor,
      SiteAccounts accounts,
      Supplier<MembershipView> membership,
      LongSupplier nanoClock) {
    this.directory = directory.toFile();
    this.executor = executor;
    this.accounts = accounts;
    this.membership = membership;
    this.power = new PowerMeter(Path.of("/sys/class"), rated, this::utilisation);
    measure(nanoClock.getAsLong());
  }

  synchronized void measure(long nowNanos) {
    int cores = system.getAvailableProcessors();
    long totalBytes = system.getTotalMemorySize();
    long freeBytes = executor.freeMemory(Device.CPU);
    PowerMeter.Draw draw = power.read(nowNanos, cores);
    wattsPerCore = draw.wattsPerCore();
    machine =
        NodeInventory.newBuilder()
            .setCores(cores)
            .setMemoryTotalBytes(totalBytes)
            .setMemoryFreeBytes(freeBytes <= totalBytes ? freeBytes : system.getFreeMemorySize())
            .setDiskTotalBytes(directory.getTotalSpace())
            .setDiskFreeBytes(directory.getUsableSpace())
            .setWatts(draw.watts())
            .setPowerSource(draw.source().name())
            .build();
  }

  /** The utilisation of the processors or of the GPUs, whichever is higher. */
  private double utilisation() {
    double gpus =
        executor.gpus().stream().mapToInt(gpu -> Math.max(0, gpu.busyPercent())).average().orElse(0)
            / 100;
    double processors = system.getCpuLoad();
    return Double.isNaN(processors) ? gpus : Math.max(processors, gpus);
  }

  @Override
  public NodeInventory get() {
    return machine.toBuilder()
        .setPricePerHour(accounts.ownFacts().pricePerHour())
        .addAllLinks(accounts.links(membership.get()))
        .build();
  }

  /** The machine's power draw; 0 if unknown. */
  public double watts() {
    return machine.getWatts();
  }

  /** The draw that one more busy core adds; 0 if unknown. */
  public double wattsPerCore() {
    return wattsPerCore;
  }

  /** The limits of the site that need an operator's attention. */
  List<Problem> problems(String siteName) {
    SiteFacts site = accounts.ownFacts();
    List<Problem> problems = new ArrayList<>();
    if (Double.isFinite(site.powerBudgetWatts())
        && machine.getPowerSource().equals(PowerMeter.Source.UNKNOWN.name())) {
      problems.add(
          ProblemKind.POWER_UNKNOWN.ofThisNode(
              "the site's powerBudgetWatts does not count this node, which has no readable power sensor",
              "set power.idleWatts and power.maxWatts"));
    }
    site.links()
        .forEach((to, link) -> {
          if (link.remainingBytes() == 0) {
            problems.add(
                ProblemKind.LINK_CAP.of(
                    to,
                    siteName,
                    "the link to site " + to + " has spent its monthlyCapGb",
                    "requests and placement avoid it until the month ends or the cap is raised"));
          }
        });
    if (site.uplink().remainingBytes() == 0) {
      problems.add(
          ProblemKind.LINK_CAP.of(
              siteName,
              siteName,
              "the uplink of site " + siteName + " has spent its monthlyCapGb",
              "requests and placement avoid it until the month ends or the cap is raised"));
    }
    accounts.limitProblem().ifPresent(problems::add);
    accounts.budgetProblem().ifPresent(problems::add);
    return problems;
  }
}
