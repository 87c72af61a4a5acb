// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.paths.RelayPath;
import io.rhizome.gossip.transport.GossipLoop;
import io.rhizome.node.base.config.HeapShares;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.memory.MemoryReclaimer;
import io.rhizome.node.base.outbound.Authorities;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.queue.DiskQueue;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.base.runtime.PeriodicTask;
import io.rhizome.node.base.runtime.ProcessMemory;
import io.rhizome.node.base.runtime.RoundDriver;
import io.rhizome.node.base.runtime.Version;
import io.rhizome.node.engines.EngineRegistry;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.RelayRule;
import io.rhizome.node.models.AbsentHolders;
import io.rhizome.node.models.ManifestResolver;
import io.rhizome.node.models.MissingModels;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.download.ModelPorts;
import io.rhizome.node.models.download.ModelSource;
import io.rhizome.node.models.loading.SlowedVersions;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.support.ModelsConfig;
import io.rhizome.node.models.transfer.GrpcModelSource;
import io.rhizome.node.observability.telemetry.Metrics;
import io.rhizome.node.observability.telemetry.OtlpTracing;
import io.rhizome.node.observability.telemetry.StatsdExport;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.dispatch.AdmissionDriver;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.dispatch.forward.GrpcForwarder;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.scheduler.admission.AdmissionConfig;
import io.rhizome.store.Manifest;
import io.rhizome.store.release.Release;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Wires the request path: models, attached engines, routing and tracing. */
final class ServingWiring {
  private static final Duration IDLE_TICK = Duration.ofSeconds(1);
  private static final Duration BUSY_TICK = Duration.ofMillis(250);

  /** The models of this node, with the parts that fetch and run them. */
  record LocalModels(
      LocalExecutor executor, AdmissionDriver admission, ModelSource source, Models models) {
    boolean hasRequestOnGpu() {
      return models.resident().stream()
          .flatMap(held -> models.ready(held.model(), held.version()).stream())
          .anyMatch(
              ready -> executor.device(ready.id()).isGpu() && !models.use(ready.id()).isIdle());
    }
  }

  final LocalModels local;
  final EngineRegistry engines;
  final InFlightBytes inFlight;
  final GrpcForwarder forwarder;
  final PolicyRouting routing;

  final Serving serving;
  final ModelNames names;
  final ManifestResolver manifests;
  final ServedModels served;
  final Ingress ingress;
  final Metrics metrics;
  private final @Nullable OtlpTracing tracing;

  ServingWiring(
      ClusterWiring cluster,
      PolicyWiring policy,
      LocalModels local,
      GossipLoop gossip,
      List<Feature> features)
      throws IOException {
    this.local = local;
    inFlight =
        new InFlightBytes(
            HeapShares.forRequests(Runtime.getRuntime().maxMemory()), cluster.runtime::nanos);
    tracing = startTracing(cluster);
    forwarder = new GrpcForwarder(cluster.channels, inFlight);
    routing = policy.routing;
    engines = openEngines(cluster, local, routing);
    RoundDriver ticks = cluster.shutdown.add(cluster.runtime.rounds("serving", new Ticks()));

    serving =
        new Serving(
            new Serving.Dependencies(
                cluster.id,
                cluster.membership,
                new MissingModels(
                    cluster.membership,
                    new AbsentHolders(cluster.members.sightings()),
                    cluster.membership.far()),
                this::manifestOf,
                new ParserThreads(cluster.loops, cluster.blocking)::execute,
                local.models(),
                local.executor(),
                forwarder,
                peer -> {
                  cluster.membership.doubt(peer);
                  ticks.hasten();
                },
                engines,
                cluster.config.request().streamIdleTimeout(),
                () -> cluster.enrolled.current().meshKey().orElse(Bytes.EMPTY),
                tracing),
            policy.access::requireModel,
            routing,
            local.admission(),
            inFlight,
            cluster.runtime);
    engines.onUse(ticks::hasten);
    cluster.membership.onChange(view -> ticks.hasten());
    ticks.wake();
    manifests =
        new ManifestResolver(
            local.models(), local.source(), cluster.signing, cluster.membership, serving.missing());

    serving.missing().watch(policy.store());
    names = ModelNames.watching(policy.store(), serving::holders);
    served =
        new ServedModels(
            local.models(),
            manifests,
            names,
            cluster.membership,
            serving.counters(),
            Version.NUMBER);
    ingress =
        new Ingress(
            new Ingress.Dependencies(
                policy.access,
                serving,
                served,
                new ParserThreads(cluster.loops, cluster.blocking),
                cluster.config.request().defaultTimeout().toNanos(),
                cluster.config.request().streamIdleTimeout().toNanos(),
                cluster.config.request().maxBytes()));
    metrics =
        new Metrics(
            new Metrics.Sources(
                serving.counters(),
                serving::load,
                gossip::stats,
                ProcessMemory::rssBytes,
                local.executor()::gpus,
                registry -> features.forEach(feature -> feature.addMetrics(registry)),
                tracing));
  }

  private CompletableFuture<Manifest> manifestOf(String model, long version) {
    return served.manifestOf(new Target(model, version));
  }

  /** Ticks the request path, more often while requests or probes need it. */
  private final class Ticks implements RoundDriver.Rounds {
    @Override
    public boolean hasWork() {
      return true;
    }

    @Override
    public void runRound() {
      serving.tick();
      engines.tick();
    }

    @Override
    public long intervalNanos() {
      boolean busy = engines.isBusy() || serving.hasWorkWithin(IDLE_TICK.toNanos());
      return (busy ? BUSY_TICK : IDLE_TICK).toNanos();
    }

    /** A custom router is promised a tick a second. */
    @Override
    public boolean canSleep() {
      return engines.isUnused()
          && !routing.hasCustomRouters()
          && !serving.engineNames().awaitsAnswers()
          && !serving.hasWorkWithin(RoundDriver.SLEEP_ROUNDS * IDLE_TICK.toNanos());
    }
  }

  /** Starts the export to StatsD, if one is configured. All features must exist by now. */
  void startStatsd(ClusterWiring cluster) {
    NodeConfig.Telemetry settings = cluster.config.telemetry();
    Endpoint server = settings.statsd();
    if (server != null) {
      StatsdExport export =
          cluster.shutdown.add(
              new StatsdExport(
                  server, settings.statsdFlavor(), cluster.self.name(), StatsdExport.PERIOD));
      cluster.shutdown.add(
          cluster.runtime.every(StatsdExport.PERIOD, () -> export.mirror(metrics.scrape())));
    }
  }

  PeriodicTask startReclaimer(NodeRuntime runtime) {
    RequestCounters counters = serving.counters();
    return MemoryReclaimer.start(
        runtime,
        inFlight,
        serving::activeRequests,
        () -> counters.served() + counters.forwarded() + counters.failed());
  }

  static LocalModels openModels(
      ClusterWiring cluster, PolicyRouting routing, LocalExecutor executor) throws IOException {
    NodeConfig config = cluster.config;
    ExecutorConfig capacity = config.executorConfig();
    AdmissionDriver admission =
        new AdmissionDriver(
            AdmissionConfig.of(capacity.workers(), capacity.queueCapacity()),
            cluster.runtime::nanos);
    Function<String, RelayRule> relayRules =
        model -> relay -> model.equals(Release.NAME) ? null : routing.checkRelay(model, relay);
    ModelSource source = new GrpcModelSource(cluster.peers, cluster.blocking, relayRules);
    Models models =
        cluster.shutdown.add(
            Models.open(
                cluster.state.in("models"),
                ModelsConfig.DEFAULT
                    .withMaxBytesPerSecond(config.transfer().maxRate())
                    .withDevice(config.executor().device()),
                new ModelPorts(
                    executor,
                    new GrpcModelSource(
                        cluster.channels.calls(Lane.BULK), cluster.blocking, relayRules),
                    cluster.signing,
                    cluster.membership,
                    cluster.membership.far(),
                    cluster.advertisement::setModels,
                    admission::requestsWait,
                    cluster.runtime)));
    models.setRelayPaths((peer, model) -> {
      MembershipView view = cluster.membership.get();
      RelayRule rule = relayRules.apply(model);
      Predicate<NodeId> mayRelay = relay -> view.member(relay).map(rule::check).isEmpty();
      RelayPath relayPath =
          cluster
              .channels
              .paths()
              .relayPaths()
              .choose(cluster.runtime.nanos(), view, peer, mayRelay);
      return relayPath == null ? List.of() : relayPath.relays();
    });
    models.reportSlowedVersions(
        value -> cluster.advertisement.setMeasured(SlowedVersions.LABEL, value));
    return new LocalModels(executor, admission, source, models);
  }

  private static EngineRegistry openEngines(
      ClusterWiring cluster, LocalModels local, PolicyRouting routing) throws IOException {
    return cluster.shutdown.add(
        EngineRegistry.open(
            cluster.config.engines(),
            cluster.state,
            new EngineRegistry.Dependencies(
                new ParserThreads(cluster.loops, cluster.blocking),
                cluster.membership,
                new AbsentHolders(cluster.members.sightings())::all,
                cluster.decisions,
                node -> cluster.enrolled.current().revoked(node).isPresent(),
                () -> cluster.advertisement.mesh().host(),
                cluster.advertisement::setEngineModels,
                local.executor()::gpus,
                local::hasRequestOnGpu,
                routing::hasLocationRules,
                () -> cluster.enrolled.current().meshKey().orElseThrow(),
                cluster.runtime::nanos)));
  }

  /** The problems of the export of traces. */
  List<Problem> problems() {
    return tracing == null ? List.of() : tracing.problems();
  }

  private static @Nullable OtlpTracing startTracing(ClusterWiring cluster) throws IOException {
    String collector = cluster.config.telemetry().otlp();
    return collector.isEmpty()
        ? null
        : cluster.shutdown.add(
            OtlpTracing.to(
                URI.create(collector),
                Authorities.readCa("telemetry.otlpCa", cluster.config.telemetry().otlpCa()),
                System.getenv(OtlpTracing.HEADERS_VARIABLE),
                DiskQueue.open(
                    cluster.config.data().resolve("spans"),
                    OtlpTracing.QUEUE_BYTES,
                    DiskQueue.WhenFull.DROP_OLDEST),
                cluster.id.toString(),
                cluster.self.name(),
                cluster.outbound,
                cluster.runtime));
  }
}
