// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.rhizome.mesh.v1.RolloutCounts;
import io.rhizome.mesh.v1.RolloutState;
import io.rhizome.mesh.v1.RolloutTrial;
import io.rhizome.scheduler.rollout.Agreement;
import io.rhizome.scheduler.rollout.Rollout;
import io.rhizome.scheduler.rollout.RolloutProgress;
import io.rhizome.scheduler.rollout.TrialSample;
import io.rhizome.scheduler.rollout.VersionSample;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Converts summaries to and from protobuf. */
final class RolloutMessages {
  private RolloutMessages() {}

  static RolloutState encode(RolloutDocument.Id id, Rollout.Summary summary) {
    RolloutProgress progress = summary.progress();
    RolloutState.Builder state =
        RolloutState.newBuilder()
            .setModel(id.model())
            .setRevision(id.revision())
            .setStampMillis(id.stampMillis())
            .setPhase(progress.phase().name())
            .setPassed(progress.passed())
            .setWave(progress.wave())
            .setReason(progress.reason())
            .addAllHostSites(progress.hostSites())
            .putAllOutcomes(progress.outcomes());
    summary
        .samples()
        .forEach((key, sample) ->
            state.putSamples(
                key,
                RolloutTrial.newBuilder()
                    .setNanos(sample.nanos())
                    .setBaseline(encode(sample.baseline()))
                    .setCanary(encode(sample.canary()))
                    .setComparable(sample.agreement().comparable())
                    .setCompared(sample.agreement().compared())
                    .setDifferent(sample.agreement().different())
                    .build()));
    return state.build();
  }

  private static RolloutCounts encode(VersionSample sample) {
    return RolloutCounts.newBuilder()
        .setFailed(sample.failed())
        .putAllLatencies(sample.latencies())
        .build();
  }

  /** Throws {@link IllegalArgumentException} for a malformed state. */
  static Rollout.Summary decode(RolloutState state) {
    SortedMap<Long, TrialSample> samples = new TreeMap<>();
    state
        .getSamplesMap()
        .forEach((key, trial) ->
            samples.put(
                key,
                new TrialSample(
                    trial.getNanos(),
                    decode(trial.getBaseline()),
                    decode(trial.getCanary()),
                    new Agreement(
                        trial.getComparable(), trial.getCompared(), trial.getDifferent()))));
    return new Rollout.Summary(
        new RolloutProgress(
            RolloutProgress.Phase.valueOf(state.getPhase()),
            state.getPassed(),
            state.getWave(),
            state.getReason(),
            new TreeSet<>(state.getHostSitesList()),
            new TreeMap<>(state.getOutcomesMap())),
        samples);
  }

  private static VersionSample decode(RolloutCounts counts) {
    return new VersionSample(counts.getFailed(), new TreeMap<>(counts.getLatenciesMap()));
  }
}
