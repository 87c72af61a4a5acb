// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.fleet.WaveSites;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.ResourceRules;
import io.rhizome.node.policy.resources.UpgradeStep;
import io.rhizome.node.policy.routing.TimeWindow;
import io.rhizome.store.Digest;
import io.rhizome.text.Durations;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The parsed resource {@code Upgrade/mesh}, with its {@link UpgradeStep}.
 *
 * @param step the spec of the step in force
 * @param stepRevision the version of the stored step; 0 if there is none
 * @param attempt a hash of the releases and the attempt's number; a verdict does not change it
 * @param releases the ids of the manifests, by platform
 * @param verdict "stop", "complete" or empty
 * @param isUndo true if the upgrade is stopped, and the nodes that run its release must go back
 * @param window the daily time in which nodes may switch; null for any time
 */
record UpgradeDocument(
    String spec,
    long revision,
    String step,
    long stepRevision,
    String attempt,
    String version,
    SortedMap<String, Digest> releases,
    List<Set<String>> waves,
    Duration trial,
    Duration skipAfter,
    String verdict,
    boolean isUndo,
    @Nullable TimeWindow window) {
  static final String NAME = "mesh";

  /** Parses a resource. An exception means that another release wrote it. */
  static UpgradeDocument parse(Resource resource, PolicySnapshot policy) throws PolicyException {
    new ResourceRules().check(Change.put(resource.key(), resource.body(), Change.ANY));
    JsonNode spec = CanonicalJson.read(resource.body());
    SortedMap<String, Digest> releases = new TreeMap<>();
    for (JsonNode release : spec.path("releases")) {
      releases.put(
          release.path("platform").asText(), Digest.parse(release.path("manifest").asText()));
    }
    Resource stored = policy.resources().get(UpgradeStep.KEY);
    JsonNode step = UpgradeStep.inForce(resource, stored);
    String identity = releases + "/" + step.path("attempt").asLong();
    return new UpgradeDocument(
        resource.body(),
        resource.version(),
        step.toString(),
        stored == null ? Change.ABSENT : stored.version(),
        Digest.sha256(identity.getBytes(StandardCharsets.UTF_8)).toString().substring(0, 8),
        UpgradeStep.numberOf(spec.path("release").asText()),
        releases,
        WaveSites.of(resource, policy).waves(),
        Durations.parse(spec.path("trial").asText("5m")).orElseThrow(),
        Durations.parse(spec.path("skipAfter").asText("30m")).orElseThrow(),
        step.path("verdict").asText(),
        UpgradeStep.isUndo(spec, step),
        spec.has("window") ? TimeWindow.of(spec.path("window")) : null);
  }

  /** The time for which the nodes of a wave serve with the release before the next wave begins. */
  Duration proofTime() {
    return trial.multipliedBy(2);
  }

  /** True if nodes may switch at this time. The way back is always open. */
  boolean isWindowOpen(long wallMillis) {
    return window == null
        || isUndo
        || window.contains(LocalTime.ofInstant(Instant.ofEpochMilli(wallMillis), ZoneOffset.UTC));
  }

  boolean isStopped() {
    return verdict.equals("stop");
  }

  /** True if an operator has let all waves begin. */
  boolean isForced() {
    return verdict.equals("complete");
  }

  /** The release for this machine. */
  Optional<Digest> ownRelease() {
    return Optional.ofNullable(releases.get(Program.platform()));
  }

  /** The index of this machine's platform in {@link UpgradeProgress#proven}. */
  int ownPlatform() {
    return releases.headMap(Program.platform()).size();
  }
}
