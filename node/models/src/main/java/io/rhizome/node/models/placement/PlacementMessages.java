// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.PlacementAttempt;
import io.rhizome.mesh.v1.PlacementIntent;
import io.rhizome.mesh.v1.PlacementProfile;
import io.rhizome.mesh.v1.PlacementReport;
import io.rhizome.mesh.v1.ReportShardsResponse;
import io.rhizome.scheduler.placement.LoadHistory;
import io.rhizome.scheduler.placement.ModelProfile;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.MovingRates;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.NodeResources;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.scheduler.placement.protocol.ShardOwner;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Converts reports and intents to and from protobuf. Decoding throws {@link
 * IllegalArgumentException} for a message that is too large or has an invalid value.
 */
final class PlacementMessages {
  static final int MAX_BYTES = 1 << 20;

  static final int MAX_JOBS = 256;
  private static final int MAX_REPLICAS = 1_024;
  private static final int MAX_FAILURE_CHARS = 300;
  private static final double MAX_AMOUNT = 1e15;

  private PlacementMessages() {}

  static PlacementReport encode(NodeReport report) {
    NodeResources has = report.resources();
    PlacementReport.Builder message =
        PlacementReport.newBuilder()
            .setDraining(report.draining())
            .setCopies(report.copies())
            .setBootEpoch(report.history().bootEpoch())
            .addAllAttempts(encode(report.history().attempts()))
            .setBusyCores(report.busyCores());
    message
        .getResourcesBuilder()
        .setCores(has.cores())
        .setFreeMemoryBytes(has.freeMemoryBytes())
        .setEvictableBytes(has.evictableBytes())
        .setFreeGpuBytes(has.freeGpuBytes())
        .setFreeDiskBytes(has.freeDiskBytes())
        .setFreeSlots(has.freeSlots())
        .addAllEngines(has.engines())
        .setWatts(has.watts())
        .setWattsPerCopy(has.wattsPerCopy());
    for (Replica replica : report.replicas()) {
      String failure = replica.failure();
      message
          .addReplicasBuilder()
          .setModel(replica.key().model())
          .setVersion(replica.key().version())
          .setState(replica.state().name())
          .setPinned(replica.pinned())
          .setProfile(encode(replica.profile()))
          .setServiceSeconds(replica.serviceSeconds())
          .setBusyCores(replica.busyCores())
          .setFailure(failure.substring(0, Math.min(failure.length(), MAX_FAILURE_CHARS)));
    }
    report
        .demand()
        .forEach((key, rate) ->
            message
                .addDemandBuilder()
                .setModel(key.model())
                .setVersion(key.version())
                .setRequestsPerSecond(rate));
    report
        .jobs()
        .forEach(key -> message.addJobsBuilder().setModel(key.model()).setVersion(key.version()));
    return message.build();
  }

  static ReportShardsResponse encode(ShardOwner.Answer answer) {
    Map<Boolean, List<PlacementIntent>> intents =
        answer.intents().stream()
            .collect(
                Collectors.partitioningBy(
                    move -> move.action() == Move.Action.FETCH,
                    Collectors.mapping(PlacementMessages::encode, Collectors.toList())));
    return ReportShardsResponse.newBuilder()
        .addAllIntents(intents.getOrDefault(false, List.of()))
        .addAllFetches(intents.getOrDefault(true, List.of()))
        .addAllAttempts(encode(answer.attempts()))
        .setStanding(answer.standing())
        .build();
  }

  private static List<PlacementAttempt> encode(List<LoadHistory.Attempt> attempts) {
    return attempts.stream()
        .map(attempt ->
            PlacementAttempt.newBuilder()
                .setModel(attempt.key().model())
                .setVersion(attempt.key().version())
                .setNode(attempt.node().toString())
                .setBootEpoch(attempt.bootEpoch())
                .setCrashed(attempt.crashed())
                .build())
        .toList();
  }

  private static PlacementIntent encode(Move move) {
    return PlacementIntent.newBuilder()
        .setAction(move.action().name())
        .setModel(move.key().model())
        .setVersion(move.key().version())
        .setReason(move.reason().name())
        .setProfile(encode(move.profile()))
        .setOnGpu(move.onGpu())
        .setAssumedCopies(move.assumedCopies())
        .build();
  }

  static PlacementProfile encode(ModelProfile profile) {
    return PlacementProfile.newBuilder()
        .setEngine(profile.engine())
        .setFileBytes(profile.fileBytes())
        .setMemoryBytes(profile.memoryBytes())
        .setTrusted(profile.trusted())
        .build();
  }

  static NodeReport decode(PlacementReport message) {
    requireAtMost("the size in bytes", message.getSerializedSize(), MAX_BYTES);
    requireAtMost("the number of replicas", message.getReplicasCount(), MAX_REPLICAS);
    requireAtMost("the number of demands", message.getDemandCount(), MovingRates.MAX_KEYS);
    requireAtMost("the number of jobs", message.getJobsCount(), MAX_JOBS);
    requireAtMost("copies", message.getCopies(), MAX_REPLICAS);
    PlacementReport.Resources has = message.getResources();
    NodeResources resources =
        new NodeResources(
            has.getCores(),
            has.getFreeMemoryBytes(),
            has.getEvictableBytes(),
            has.getFreeGpuBytes(),
            has.getFreeDiskBytes(),
            has.getFreeSlots(),
            has.getEnginesList(),
            amount("watts", has.getWatts()),
            amount("watts_per_copy", has.getWattsPerCopy()));
    Map<VersionKey, Double> demand = new LinkedHashMap<>();
    for (PlacementReport.Demand asked : message.getDemandList()) {
      demand.put(
          new VersionKey(asked.getModel(), asked.getVersion()),
          amount("requests_per_second", asked.getRequestsPerSecond()));
    }
    return new NodeReport(
        resources,
        message.getDraining(),
        message.getCopies(),
        amount("busy_cores", message.getBusyCores()),
        message.getReplicasList().stream().map(PlacementMessages::decode).toList(),
        demand,
        new LoadHistory(message.getBootEpoch(), decode(message.getAttemptsList())),
        message.getJobsList().stream().map(job -> key(job.getModel(), job.getVersion())).toList());
  }

  static ShardOwner.Answer decode(ReportShardsResponse message, NodeId node) {
    return new ShardOwner.Answer(
        Stream.concat(message.getIntentsList().stream(), message.getFetchesList().stream())
            .map(intent -> decode(intent, node))
            .toList(),
        decode(message.getAttemptsList()),
        message.getStanding());
  }

  private static List<LoadHistory.Attempt> decode(List<PlacementAttempt> messages) {
    requireAtMost("the number of attempts", messages.size(), LoadHistory.MAX_ATTEMPTS);
    return messages.stream()
        .map(message ->
            new LoadHistory.Attempt(
                key(message.getModel(), message.getVersion()),
                NodeId.parse(message.getNode()),
                message.getBootEpoch(),
                message.getCrashed()))
        .toList();
  }

  private static Move decode(PlacementIntent message, NodeId node) {
    return new Move(
        Move.Action.valueOf(message.getAction()),
        key(message.getModel(), message.getVersion()),
        node,
        Move.Reason.valueOf(message.getReason()),
        decode(message.getProfile()),
        message.getOnGpu(),
        message.getAssumedCopies());
  }

  private static Replica decode(PlacementReport.Copy message) {
    return new Replica(
        key(message.getModel(), message.getVersion()),
        Replica.State.valueOf(message.getState()),
        message.getPinned(),
        decode(message.getProfile()),
        amount("service_seconds", message.getServiceSeconds()),
        amount("busy_cores", message.getBusyCores()),
        message.getFailure());
  }

  static ModelProfile decode(PlacementProfile message) {
    return new ModelProfile(
        message.getEngine(),
        message.getFileBytes(),
        message.getMemoryBytes(),
        message.getTrusted());
  }

  private static VersionKey key(String model, long version) {
    if (version < 1) {
      throw new IllegalArgumentException("version must be at least 1, not " + version);
    }
    return new VersionKey(model, version);
  }

  private static double amount(String field, double value) {
    requireAtMost(field, value, MAX_AMOUNT);
    return value;
  }

  private static void requireAtMost(String field, double value, double most) {
    if (!(value >= 0 && value <= most)) {
      throw new IllegalArgumentException(
          "%s must be from 0 to %.0f, not %s".formatted(field, most, value));
    }
  }
}
