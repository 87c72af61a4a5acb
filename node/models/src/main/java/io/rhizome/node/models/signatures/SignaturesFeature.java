// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.signatures;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.store.SignedManifest;
import java.time.Duration;
import java.util.List;

/** Finds new signatures for the models of a revoked operator, and reports those that have none. */
public final class SignaturesFeature implements Feature {
  private static final Duration PERIOD = Duration.ofSeconds(2);

  private final NodeRuntime runtime;
  private final ShutdownSequence shutdown;
  private final SignatureRepair repair;

  public SignaturesFeature(NodeRuntime runtime, ShutdownSequence shutdown, SignatureRepair repair) {
    this.runtime = runtime;
    this.shutdown = shutdown;
    this.repair = repair;
  }

  @Override
  public void start() {
    shutdown.add(runtime.every(PERIOD, () -> repair.tick(runtime.nanos())));
  }

  @Override
  public List<Problem> problems() {
    List<SignedManifest> untrusted = repair.untrusted();
    if (untrusted.isEmpty()) {
      return List.of();
    }
    SignedManifest first = untrusted.get(0);
    String more = untrusted.size() == 1 ? "" : " and " + (untrusted.size() - 1) + " more";
    return List.of(
        ProblemKind.MODEL_UNTRUSTED.ofThisNode(
            "a revoked operator signed %s%s, which this node cannot load again"
                .formatted(first, more),
            "remove what you distrust, then run `rhizome model sign --signed-by %s`"
                .formatted(NodeId.of(first.signer()).shortName())));
  }
}
