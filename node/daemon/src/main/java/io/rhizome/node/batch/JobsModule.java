// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.batch;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.config.NodeConfig;
import io.rhizome.node.identity.MeshTls;
import io.rhizome.node.ingress.Ingress;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobContext;
import io.rhizome.node.jobs.JobRunner;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.JobsDirectory;
import io.rhizome.node.jobs.Journal;
import io.rhizome.node.jobs.JournalReconciler;
import io.rhizome.node.jobs.NoJobs;
import io.rhizome.node.jobs.Offloader;
import io.rhizome.node.jobs.PlacementConditions;
import io.rhizome.node.jobs.SiteClock;
import io.rhizome.node.jobs.SiteJobs;
import io.rhizome.node.jobs.ignite.IgniteSite;
import io.rhizome.node.jobs.ignite.SiteNode;
import io.rhizome.node.memory.InFlightBytes;
import io.rhizome.node.mesh.MeshChannels;
import io.rhizome.node.runtime.EventLoops;
import io.rhizome.node.serving.ModelNames;
import io.rhizome.scheduler.ClusterView;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Wires this node's batch job components. Create, start and close it on one thread. */
public final class JobsModule implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(JobsModule.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /** While the site has no jobs, peers are polled only once in this many ticks. */
  private static final int IDLE_POLL_TICKS = 4;

  private static final Duration ITEM_TIMEOUT = Duration.ofSeconds(30);
  private static final long JOB_BYTES = 1L << 30;

  private final boolean enabled;
  private final GrpcSitePeers peers;
  private final EventLoops loops;
  private final IgniteSite site;
  private final SiteClock clock;
  private final JobRunner runner;
  private final JournalReconciler reconciler;
  private final Offloader offloader;
  private final SiteJobService service;
  private final JobExchangeService exchange;
  private final Jobs jobs;
  private int ticks;

  /**
   * The module's dependencies.
   *
   * @param host the address at which peers reach this node's store
   * @param labels this node's labels; {@code site} names its site, and {@code region} is the origin
   *     of jobs that name none
   * @param ingress runs items
   * @param memory counts the items that are being encoded
   * @param view the current routing view
   * @param names resolves the model names that clients use
   * @param copying a bounded executor for blocking calls to peers
   */
  public record Ports(
      NodeId self,
      String host,
      SortedMap<String, String> labels,
      MeshTls tls,
      MeshChannels channels,
      Supplier<MembershipView> membership,
      Ingress ingress,
      InFlightBytes memory,
      Supplier<ClusterView> view,
      ModelNames names,
      EventLoops loops,
      Executor copying) {}

  /** Loads the journal. Nothing runs before {@link #start}. */
  public JobsModule(NodeConfig config, Ports ports) throws IOException {
    NodeConfig.Jobs limits = config.jobs();
    String self = ports.self().toString();
    String name = ports.labels().getOrDefault("site", "");
    Path directory = config.data().resolve("jobs");
    JobsDirectory.open(directory, warning -> log.warn("jobs: {}", warning));
    this.enabled = limits.enabled();
    this.peers = new GrpcSitePeers(ports.channels(), ports.membership(), name);
    this.loops = ports.loops();
    Journal journal =
        Journal.open(directory.resolve("journal"), limits.maxBytes(), System::nanoTime, log::warn);
    this.site =
        new IgniteSite(
            new SiteNode(
                self,
                directory,
                ports.host(),
                free(limits.port()),
                free(limits.dataPort()),
                peers::neighbours,
                ports.tls().among(node -> node.equals(ports.self()) || peers.isOfSite(node)),
                limits.forced(),
                limits.forgetNodeAfter()));
    this.clock = new SiteClock(System::currentTimeMillis, System::nanoTime, peers::clocks);
    this.service =
        new SiteJobService(
            journal,
            site::part,
            System::currentTimeMillis,
            node -> enabled && peers.isOfSite(node));
    String region = ports.labels().getOrDefault("region", "");
    EligibleSites offers = new EligibleSites(ports.view(), ports.names(), name, region);
    InferenceItemRunner items =
        new InferenceItemRunner(
            ports.ingress(),
            ports.memory(),
            offers::avoided,
            region,
            ITEM_TIMEOUT.toNanos(),
            config.request().maxBytes());
    JobContext context = new JobContext(self, site, journal, peers, clock, ports.copying());
    this.offloader =
        new Offloader(
            context,
            name,
            region,
            new GrpcOtherSites(ports.channels(), ports.membership(), offers));
    PlacementConditions conditions =
        new PlacementConditions(
            ports.labels().getOrDefault("name", ports.self().shortName()),
            InstantSource.system(),
            new MainsPower(MainsPower.SUPPLIES, System::nanoTime));
    this.runner = new JobRunner(context, items, conditions.and(offloader));
    this.reconciler = new JournalReconciler(context, runner);
    SiteJobs.Limits most = new SiteJobs.Limits(config.request().maxBytes(), JOB_BYTES);
    this.jobs =
        enabled
            ? new SiteJobs(context, most, offers::objection, this::waiting, runner::wake)
            : new NoJobs();
    this.exchange = new JobExchangeService(jobs, ports.membership());
  }

  private List<String> waiting(Job job) {
    List<String> reasons = new ArrayList<>(offloader.waiting(job));
    reasons.addAll(runner.waiting(job));
    return reasons;
  }

  private static int free(int port) throws IOException {
    if (port != 0) {
      return port;
    }
    try (ServerSocket any = new ServerSocket(0)) {
      return any.getLocalPort();
    }
  }

  /** Returns the service for other nodes of this site. */
  public SiteJobService service() {
    return service;
  }

  /** Returns the service for other sites. */
  public JobExchangeService exchange() {
    return exchange;
  }

  /** Returns the interface for clients. */
  public Jobs jobs() {
    return jobs;
  }

  /** Returns current faults and their remedies, for the operator. Thread-safe. Does not block. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    if (enabled) {
      clock.warning().ifPresent(warnings::add);
      site.warning().ifPresent(warnings::add);
    }
    return warnings;
  }

  /** Starts the background threads. */
  public void start() {
    if (!enabled) {
      return;
    }
    loops.every(POLL_INTERVAL, this::pollPeers);
    site.start();
    runner.start();
    reconciler.start();
    offloader.start();
  }

  /** Always runs on the same event loop. */
  private void pollPeers() {
    if (site.isUsed() || ticks++ % IDLE_POLL_TICKS == 0) {
      peers.pollPeers();
    }
  }

  @Override
  public void close() {
    offloader.close();
    reconciler.close();
    runner.close();
    site.close();
  }
}
