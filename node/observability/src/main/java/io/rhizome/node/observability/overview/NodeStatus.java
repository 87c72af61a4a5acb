// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.ProcessMemory;
import io.rhizome.node.base.runtime.Version;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.paths.PeerPaths;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.dispatch.forward.GpuMessages;
import io.rhizome.scheduler.Load;
import io.rhizome.v1.StatusResponse;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The status that a node reports to operators. Thread-safe. */
public final class NodeStatus {
  private final long startedNanos;
  private final NodeId id;
  private final NodeAdvertisement advertisement;
  private final Membership membership;
  private final KnownMembers members;
  private final Predicate<NodeId> isOutOfReach;
  private final Serving serving;
  private final LocalExecutor executor;
  private final Supplier<List<Problem>> problems;
  private final Supplier<String> httpUrl;
  private final LongSupplier nanoClock;

  public NodeStatus(
      NodeId id,
      NodeAdvertisement advertisement,
      Membership membership,
      KnownMembers members,
      Predicate<NodeId> isOutOfReach,
      Serving serving,
      LocalExecutor executor,
      Supplier<List<Problem>> problems,
      Supplier<String> httpUrl,
      LongSupplier nanoClock) {
    this.id = id;
    this.advertisement = advertisement;
    this.membership = membership;
    this.members = members;
    this.isOutOfReach = isOutOfReach;
    this.serving = serving;
    this.executor = executor;
    this.problems = problems;
    this.httpUrl = httpUrl;
    this.nanoClock = nanoClock;
    startedNanos = nanoClock.getAsLong();
  }

  public StatusResponse now() {
    List<Problem> faults = problems.get();
    Load load = serving.load();
    MembershipView view = membership.get();
    long usable =
        view.members().values().stream()
            .filter(member -> member.status().usable() && !members.far().isUnlisted(member.id()))
            .filter(member -> !isOutOfReach.test(member.id()))
            .count();
    return StatusResponse.newBuilder()
        .setNodeId(id.toString())
        .setName(advertisement.labels().getOrDefault("name", id.shortName()))
        .setVersion(Version.NUMBER)
        .setUptimeMillis(TimeUnit.NANOSECONDS.toMillis(nanoClock.getAsLong() - startedNanos))
        .setMeshAddress(advertisement.mesh().toString())
        .setApiAddress(advertisement.api().toString())
        .setHttpUrl(httpUrl.get())
        .addAllRelays(PeerPaths.relayNames(view, id))
        .setMembersUsable((int) usable)
        .setMembersKnown(members.all().size())
        .setOperators(members.countOperators())
        .setInFlight(load.inFlight())
        .setLimit(load.limit())
        .setQueueMicros(TimeUnit.NANOSECONDS.toMicros(load.queueNanos()))
        .setServiceMicros(TimeUnit.NANOSECONDS.toMicros(load.serviceNanos()))
        .setRssBytes(ProcessMemory.rssBytes())
        .setServed(serving.counters().served())
        .setForwarded(serving.counters().forwarded())
        .setFailed(serving.counters().failed())
        .setRetries(serving.counters().retries())
        .addAllEngines(executor.backends())
        .setCores(Runtime.getRuntime().availableProcessors())
        .addAllGpus(GpuMessages.toMessages(executor.gpus()))
        .addAllWarnings(faults.stream().map(Problem::text).toList())
        .addAllProblems(faults.stream().map(Problem::toMessage).toList())
        .build();
  }
}
