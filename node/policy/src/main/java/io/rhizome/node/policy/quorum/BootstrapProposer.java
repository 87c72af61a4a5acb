// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.PolicyStatus.Role;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.Founding;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes the initial policy, built from the initial nodes' files, once this node is the leader.
 * Runs on one thread.
 */
public final class BootstrapProposer {
  private static final Logger log = LoggerFactory.getLogger(BootstrapProposer.class);
  private static final long TICK_MILLIS = 100;

  private final Founding founding;
  private final Identity self;
  private final PolicyStore store;
  private final PolicyEnrolledMembers enrolled;
  private final ScheduledExecutorService thread;
  private final NodeRuntime runtime;
  private boolean proposing;

  public BootstrapProposer(
      Founding founding,
      Identity self,
      PolicyStore store,
      PolicyEnrolledMembers enrolled,
      ScheduledExecutorService thread,
      NodeRuntime runtime) {
    this.founding = founding;
    this.self = self;
    this.store = store;
    this.enrolled = enrolled;
    this.thread = thread;
    this.runtime = runtime;
  }

  /** Schedules the next check for a missing initial policy. */
  public void start() {
    var _ = thread.schedule(this::tick, TICK_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void tick() {
    if (enrolled.current().policy().version() > 0) {
      return;
    }
    start(); // Reschedule first, so that an exception below does not stop the checks.
    if (proposing || store.status().role() != Role.LEADER) {
      return;
    }
    CompletionStage<Long> proposed =
        store.propose(founding.proposal(self, store.snapshot().version(), runtime.entropy()));
    proposing = true;
    var _ =
        proposed.whenComplete((version, failure) -> {
          if (failure == null) {
            log.info("the mesh {} is founded", founding.mesh());
          } else {
            log.warn("the mesh is not founded yet: {}", failure.getMessage());
          }
          thread.execute(() -> proposing = false);
        });
  }
}
