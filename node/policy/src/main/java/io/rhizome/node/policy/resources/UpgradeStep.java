// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.hash.Hashing;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.store.release.Release;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The resource {@code UpgradeStep/mesh}, which has the attempt and the verdict of an upgrade. It is
 * apart from the {@code Upgrade}, so that a sign-in to the console can stop and resume, but cannot
 * choose among the releases that an operator has ever signed.
 */
public final class UpgradeStep {
  public static final ResourceKey KEY = new ResourceKey(Kind.UPGRADE_STEP.text(), "mesh");

  /**
   * Ends the field {@code release} of a stopped Upgrade that nodes must undo. Voters of release 0.5
   * would refuse a new field or verdict, and an upgrade from 0.5 must be undone through them.
   */
  public static final String UNDO = "-undo";

  /** The reason why nodes do not go back to release 0.6. */
  public static final String FINISHED =
      "the upgrade cannot be undone, because `rhizome upgrade finish` has ended it: release 0.6 cannot read what nodes have written since";

  private static final ResourceKey UPGRADE = new ResourceKey(Kind.UPGRADE.text(), "mesh");

  private UpgradeStep() {}

  /** Returns the number in the field {@code release}, without the mark of an undo. */
  public static String numberOf(String release) {
    return release.replaceFirst(UNDO + "$", "");
  }

  /** True if an Upgrade asks nodes to go back, and the step in force has not resumed it. */
  public static boolean isUndo(JsonNode upgrade, JsonNode step) {
    return upgrade.path("release").asText().endsWith(UNDO)
        && step.path("verdict").asText().equals("stop")
        && step.path("attempt").asLong() == upgrade.path("attempt").asLong(1);
  }

  /** True if a policy asks nodes to go back. */
  public static boolean isUndo(PolicySnapshot policy) {
    Resource upgrade = policy.resources().get(UPGRADE);
    return upgrade != null
        && isUndo(
            CanonicalJson.read(upgrade.body()), inForce(upgrade, policy.resources().get(KEY)));
  }

  /** True if a release is older than 0.7. {@code 0.7.0-rc1} counts as {@code 0.7.0}. */
  public static boolean isBeforeThisRelease(String version) {
    return Release.isVersion(version)
        && Release.compareVersions(version.split("-", 2)[0], PolicySnapshot.FOUNDING_RELEASE) < 0;
  }

  /** Returns why a policy may still take nodes back to 0.6, with the remedy; else empty. */
  public static Optional<String> obstacleToFinish(PolicySnapshot policy) {
    if (isUndo(policy)) {
      return Optional.of(
          "policy asks nodes to go back; run `rhizome upgrade resume`, or `rhizome policy rm Upgrade/mesh`");
    }
    return Optional.ofNullable(policy.resources().get(UPGRADE))
        .map(upgrade -> numberOf(CanonicalJson.read(upgrade.body()).path("release").asText()))
        .filter(UpgradeStep::isBeforeThisRelease)
        .map(
            "policy has an Upgrade to release %s, which may take nodes back; run `rhizome policy rm Upgrade/mesh`"
                ::formatted);
  }

  /** True if the operator has finished the last upgrade. One that began later can be undone. */
  public static boolean isFinished(PolicySnapshot policy) {
    Resource mark = policy.resources().get(PolicySnapshot.UPGRADE_FINISHED);
    Resource upgrade = policy.resources().get(UPGRADE);
    return mark != null && (upgrade == null || upgrade.version() < mark.version());
  }

  /** True if a change would undo an upgrade that is finished. */
  public static boolean undoesFinished(PolicySnapshot policy, Change change) {
    String body = change.body();
    return body != null
        && change.key().equals(UPGRADE)
        && isFinished(policy)
        && CanonicalJson.read(body).path("release").asText().endsWith(UNDO);
  }

  /** Returns the spec of the step in force: the stored one, unless that is of another upgrade. */
  public static ObjectNode inForce(Resource upgrade, @Nullable Resource step) {
    // An edit of the waves or the times must not end a stop.
    ObjectNode identity = CanonicalJson.read(upgrade.body()).deepCopy();
    identity.retain("releases", "attempt", "verdict");
    String digest =
        Hashing.sha256().hashString(identity.toString(), StandardCharsets.UTF_8).toString();
    JsonNode source = CanonicalJson.read(step == null ? "{}" : step.body());
    if (!source.path("upgrade").asText().equals(digest)) {
      source = CanonicalJson.read(upgrade.body());
    }
    ObjectNode spec = source.deepCopy();
    return spec.retain("verdict")
        .put("upgrade", digest)
        .put("attempt", source.path("attempt").asLong(1));
  }
}
