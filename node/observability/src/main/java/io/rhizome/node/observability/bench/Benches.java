// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.bench;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.models.support.ModelResponses;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.VersionSuffix;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportQuery;
import io.rhizome.v1.RunBenchRequest;
import io.rhizome.v1.RunBenchResponse;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Runs the tests under load of this node, one at a time. Thread-safe. */
public final class Benches {
  /** An engine's queue has room for about this many requests. */
  private static final int MAX_USERS = 512;

  private static final Duration MAX_TIME = Duration.ofMinutes(30);

  /** Longer than a live query of reports, or the search for a manifest, may take. */
  private static final long SET_UP_SECONDS = 30;

  /** Bounds the queries with which a test watches the real requests. */
  private static final int MAX_WATCHED_SITES = 16;

  private final ThisNode self;
  private final Ingress ingress;
  private final Serving serving;
  private final ServedModels served;
  private final MeshReports reports;
  private final NodeRuntime runtime;
  private final Executor blocking;

  /** Completes with the reason to end the running test; null while none runs. */
  private final AtomicReference<@Nullable CompletableFuture<Status>> running =
      new AtomicReference<>();

  /** Creates the runner. A test holds one thread of {@code blocking} while it lasts. */
  public Benches(
      ThisNode self,
      Ingress ingress,
      Serving serving,
      ServedModels served,
      MeshReports reports,
      NodeRuntime runtime,
      Executor blocking) {
    this.self = self;
    this.ingress = ingress;
    this.serving = serving;
    this.served = served;
    this.reports = reports;
    this.runtime = runtime;
    this.blocking = blocking;
  }

  /** Begins a test, which ends with its call. */
  public void start(RunBenchRequest asked, ServerCallStreamObserver<RunBenchResponse> call) {
    CompletableFuture<Status> end = new CompletableFuture<>();
    String fault = findFault(asked);
    if (fault != null) {
      call.onError(Status.INVALID_ARGUMENT.withDescription(fault).asException());
    } else if (!running.compareAndSet(null, end)) {
      String why = "node %s runs another test; wait for its end".formatted(self.name());
      call.onError(Status.RESOURCE_EXHAUSTED.withDescription(why).asException());
    } else {
      call.setOnCancelHandler(() -> end.complete(Status.CANCELLED));
      try {
        blocking.execute(() -> runAndEnd(asked, call, end));
      } catch (RejectedExecutionException e) {
        running.set(null);
        call.onError(
            Status.UNAVAILABLE.withDescription("the node is busy; try again").asException());
      }
    }
  }

  private static @Nullable String findFault(RunBenchRequest asked) {
    if (asked.getModel().isEmpty()) {
      return "the model is missing; `rhizome model ls` lists them";
    }
    if (asked.getMaxUsers() < 1 || asked.getMaxUsers() > MAX_USERS) {
      return "--max-users must be from 1 to %d, not %d".formatted(MAX_USERS, asked.getMaxUsers());
    }
    if (asked.getMaxMillis() < 1 || asked.getMaxMillis() > MAX_TIME.toMillis()) {
      return "--max-time must be at most %dm, not %d ms"
          .formatted(MAX_TIME.toMinutes(), asked.getMaxMillis());
    }
    return asked.getStepMillis() < 1 || asked.getStepMillis() >= asked.getMaxMillis()
        ? "--step must be shorter than --max-time, not %d ms".formatted(asked.getStepMillis())
        : null;
  }

  private void runAndEnd(
      RunBenchRequest asked,
      ServerCallStreamObserver<RunBenchResponse> call,
      CompletableFuture<Status> end) {
    Throwable failure = null;
    try {
      run(asked, call, end);
    } catch (StatusRuntimeException e) {
      failure = e;
    } catch (MalformedException e) {
      failure = Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException();
    } catch (TimeoutException e) {
      failure =
          Status.UNAVAILABLE
              .withDescription(
                  "the model's holders did not answer; `rhizome status` names the problems")
              .asException();
    } catch (ExecutionException e) {
      failure = ModelResponses.toStatus(Objects.requireNonNullElse(e.getCause(), e));
    } catch (RuntimeException e) {
      failure = ModelResponses.toStatus(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      failure = Status.UNAVAILABLE.withDescription("the node is stopping").asException();
    } finally {
      running.set(null);
    }
    if (failure == null) {
      call.onCompleted();
    } else {
      call.onError(failure);
    }
  }

  private void run(
      RunBenchRequest named,
      ServerCallStreamObserver<RunBenchResponse> call,
      CompletableFuture<Status> end)
      throws MalformedException, InterruptedException, ExecutionException, TimeoutException {
    // An engine's own name for a model, such as llama3.2:3b, has another spelling in the mesh.
    String ofEngine = ModelNaming.meshName(named.getModel());
    RunBenchRequest asked =
        served.isOfEngine(ofEngine) ? named.toBuilder().setModel(ofEngine).build() : named;
    ModelKey name = VersionSuffix.read(served, asked.getModel(), 0);
    Caller operator = new Caller("", self.region(), null);
    ModelMetadataResponse model =
        ingress
            .metadata(name.model(), VersionSuffix.text(name.version()), operator)
            .get(SET_UP_SECONDS, TimeUnit.SECONDS);
    List<Workload> candidates = new Workloads(asked).candidates(model);
    ReportOwners owners = reports.owners();
    String ownName = ingress.ownName(name.model());
    Supplier<CompletableFuture<Report>> watched = watch(owners);
    OtherClients others =
        new OtherClients(
            ownName,
            ingress::ownName,
            watched.get().get(SET_UP_SECONDS, TimeUnit.SECONDS),
            watched,
            runtime.nanos());
    IngressTarget target =
        new IngressTarget(
            ingress,
            asked.getModel(),
            operator,
            meteredHolders(owners, ownName),
            serving.view()::nameOf);
    BenchRun run = new BenchRun(asked, target, others, runtime::nanos);
    var _ = end.thenAccept(run::cancel);
    run.run(candidates, call::onNext);
  }

  /** Returns the holders that the test must leave out, because its load would cost money. */
  private SortedSet<NodeId> meteredHolders(ReportOwners owners, String model) {
    Set<NodeId> holders = serving.holders(model).all(0);
    SortedSet<NodeId> metered =
        holders.stream()
            .flatMap(id -> owners.node(id).stream())
            .filter(node -> owners.isMetered(self.site(), node.site()))
            .map(ReportingNode::id)
            .collect(Collectors.toCollection(TreeSet::new));
    if (!metered.isEmpty() && metered.size() == holders.size()) {
      throw Status.FAILED_PRECONDITION
          .withDescription(
              "all holders of '%s' lie behind metered links, which a test does not load; add --on %s"
                  .formatted(model, serving.view().nameOf(metered.first())))
          .asRuntimeException();
    }
    return metered;
  }

  /** Returns a reader of the sums of the nearest sites, from the last minute on. */
  private Supplier<CompletableFuture<Report>> watch(ReportOwners owners) {
    ReportQuery since =
        ReportQuery.newBuilder()
            .setFromMillis(runtime.wallMillis() - TimeUnit.MINUTES.toMillis(1))
            .setLive(true)
            .build();
    String region = owners.regionOf(self.site());
    List<ReportQuery> queries =
        owners.sites().stream()
            .filter(site -> !owners.isMetered(self.site(), site))
            .filter(site -> owners.nodesAt(site).stream().anyMatch(ReportingNode::present))
            .sorted(
                Comparator.comparing((String site) -> !site.equals(self.site()))
                    .thenComparing(site -> !owners.regionOf(site).equals(region)))
            .limit(MAX_WATCHED_SITES)
            .map(site -> since.toBuilder().setSite(site).build())
            .toList();
    return () -> {
      CompletableFuture<ReportSum> sum = CompletableFuture.completedFuture(new ReportSum());
      for (ReportQuery query : queries) {
        sum = sum.thenCombine(reports.read(query), (all, site) -> all.add(site.getTotal()));
      }
      return sum.thenApply(all -> all.toReport("").build());
    };
  }

  /** Ends the running test, for which a stopping node would otherwise wait. */
  public void drain() {
    CompletableFuture<Status> end = running.get();
    if (end != null) {
      end.complete(Status.UNAVAILABLE.withDescription("the node is stopping"));
    }
  }
}
