// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift;

import io.grpc.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.DatedReferenceChange;
import io.rhizome.mesh.v1.DetectorState;
import io.rhizome.mesh.v1.DetectorStates;
import io.rhizome.mesh.v1.DriftPeerServiceGrpc;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.RoundDriver;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.observability.reports.drift.SiteDrift;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.v1.DriftAnswer;
import io.rhizome.v1.DriftQuery;
import io.rhizome.v1.DriftStatus;
import io.rhizome.v1.DriftSubject;
import io.rhizome.v1.ReferenceChange;
import io.rhizome.v1.Report;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link SiteDrift} of this node on a thread, keeps it on disk, and copies it from the
 * site's other and former owners. Thread-safe; does not block.
 */
final class DriftKeeper implements RoundDriver.Rounds, AutoCloseable {
  static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
  private static final Logger log = LoggerFactory.getLogger(DriftKeeper.class);

  /** The two owners, and the two nodes that new owners have displaced. */
  private static final int NODES_ASKED = 4;

  private static final int MAX_WAITING_MINUTES = 256;

  final RoundDriver thread;
  private final Semaphore waitingMinutes = new Semaphore(MAX_WAITING_MINUTES);
  private final ThisNode self;

  private final PeerCalls samplePeers;
  private final PolicyRouting routing;
  private final NodeRuntime runtime;
  private final MeshReports reports;
  private final String site;
  private final DriftRights rights;
  private final SiteDrift drift;
  private final DetectorFiles files;
  private final Set<DriftSubject> unsaved = new LinkedHashSet<>();
  private volatile List<DriftStatus> statuses = List.of();

  DriftKeeper(
      ThisNode self,
      MeshReports reports,
      StateDirectory state,
      PolicyEnrolledMembers enrolled,
      PeerCalls samplePeers,
      PolicyRouting routing,
      NodeRuntime runtime)
      throws IOException {
    this.self = self;

    this.samplePeers = samplePeers;
    this.routing = routing;
    this.runtime = runtime;
    this.reports = reports;
    thread = runtime.rounds("drift", this);
    site = self.site();
    rights = new DriftRights(self.id(), enrolled);
    drift = new SiteDrift(site);
    files = new DetectorFiles(state.in("drift"));
    files.readAll().forEach(this::adopt);
    var _ = drift.takeChanged();
  }

  /** Takes the reports of the site's nodes for one minute. */
  void onReports(List<Report> ofNodes) {
    if (ofNodes.stream().anyMatch(report -> report.getDriftSamplesCount() > 0)
        && waitingMinutes.tryAcquire()) {
      thread.execute(() -> {
        waitingMinutes.release();
        drift.onReports(ofNodes, runtime.wallMillis());
        publish();
      });
    }
  }

  @Override
  public boolean hasWork() {
    return true;
  }

  @Override
  public long intervalNanos() {
    return TimeUnit.SECONDS.toNanos(30);
  }

  @Override
  public void runRound() {
    publish();
    ReportOwners owners = reports.owners();
    if (owners.rankAtSite(self.id(), site) != ReportOwners.Rank.NONE) {
      owners.siteOrder(site).stream()
          .limit(NODES_ASKED)
          .map(ReportingNode::id)
          .filter(peer -> !peer.equals(self.id()))
          .forEach(this::copyFrom);
    }
  }

  private void copyFrom(NodeId peer) {
    var _ =
        samplePeers
            .call(
                peer,
                DriftPeerServiceGrpc.getCopyDetectorsMethod(),
                drift.stamps(),
                PeerCalls.within(CALL_TIMEOUT))
            .whenCompleteAsync(
                (newer, failure) -> {
                  if (failure == null) {
                    newer.getStatesList().stream()
                        .filter(state -> rights.mayReplace(peer, state.getSubject().getModel()))
                        .forEach(this::adopt);
                    publish();
                  } else {
                    log.debug(
                        "cannot copy references from {}: {}", peer.shortName(), failure.toString());
                  }
                },
                thread);
  }

  private void adopt(DetectorState state) {
    drift.adopt(state, runtime.wallMillis());
  }

  private void publish() {
    try {
      save();
    } catch (IOException e) {
      log.warn("cannot keep the references for drift on disk; will try again: {}", e.toString());
    }
  }

  private void save() throws IOException {
    statuses = drift.statuses(runtime.wallMillis());
    unsaved.addAll(drift.takeChanged());
    for (DriftSubject subject : List.copyOf(unsaved)) {
      Optional<DetectorState> state = drift.state(subject);
      if (state.isPresent()) {
        files.write(state.get());
      } else {
        files.delete(subject);
      }
      unsaved.remove(subject);
    }
  }

  /**
   * The statuses as a node may see them: those of restricted data have features only at the site.
   */
  List<DriftStatus> statuses(boolean atSite) {
    return statuses.stream()
        .map(status -> {
          boolean withheld =
              !atSite
                  && (status.getWithheld()
                      || routing.hasLocationRules(status.getSubject().getModel()));
          return (withheld ? status.toBuilder().clearFeatures() : status.toBuilder())
              .setWithheld(withheld)
              .build();
        })
        .toList();
  }

  /** The statuses that this node tells the mesh, which are none unless it is the first owner. */
  List<DriftStatus> announced() {
    return statuses.isEmpty()
            || reports.owners().rankAtSite(self.id(), site) != ReportOwners.Rank.FIRST
        ? List.of()
        : statuses(false);
  }

  DriftAnswer list(DriftQuery query, NodeId caller) {
    return DriftAnswer.newBuilder()
        .addAllStatuses(
            statuses(reports.maySeeSamples(caller)).stream()
                .filter(status ->
                    query.getModel().isEmpty()
                        || query.getModel().equals(status.getSubject().getModel()))
                .map(status ->
                    rights.mayRead(caller, status.getSubject().getModel())
                        ? status
                        : status.toBuilder().clearFeatures().setWithheld(true).build())
                .toList())
        .build();
  }

  /** Applies a command that a peer passes on, if its rights allow that. */
  CompletableFuture<DriftAnswer> changeFor(NodeId caller, DatedReferenceChange command) {
    return rights.mayReplace(caller, command.getChange().getModel())
        ? change(command)
        : CompletableFuture.failedFuture(
            Status.PERMISSION_DENIED
                .withDescription(
                    "the rights of the node that you called exclude this site, the model or a tenant; give `--node` a node without limits")
                .asRuntimeException());
  }

  /** Applies an operator's command. Completes once it is on disk. */
  CompletableFuture<DriftAnswer> change(DatedReferenceChange command) {
    return thread.submit(() -> {
      ReferenceChange change = command.getChange();
      // Samples from before a command are ignored, so a future date would end the watch.
      long timeMillis = Math.min(command.getTimeMillis(), runtime.wallMillis());
      List<DriftSubject> replaced =
          drift.change(change, routing.hasLocationRules(change.getModel()), timeMillis);
      try {
        save();
      } catch (IOException e) {
        throw Status.INTERNAL.withDescription(e.getMessage()).withCause(e).asRuntimeException();
      }
      return DriftAnswer.newBuilder()
          .addAllStatuses(
              statuses(false).stream()
                  .filter(status -> replaced.contains(status.getSubject()))
                  .toList())
          .build();
    });
  }

  CompletableFuture<DetectorStates> copyFor(NodeId caller, DetectorStates stamps) {
    return thread.submit(() ->
        reports.maySeeSamples(caller)
            ? drift.superseding(stamps, runtime.wallMillis())
            : DetectorStates.getDefaultInstance());
  }

  @Override
  public void close() {
    thread.close();
  }
}
