// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyException.Code;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Words the failure of a write that found no majority, for the person who asked. It names voters by
 * name, says whether anything was changed, and advises a recovery only after a lasting outage.
 */
final class WriteErrors {
  /** A recovery can lose changes, so it is no remedy for an election or a restart. */
  private static final long LASTING_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Function<NodeId, Optional<String>> names;
  private final LongSupplier nanoTime;
  private final long startNanos;

  WriteErrors(Function<NodeId, Optional<String>> names, LongSupplier nanoTime) {
    this.names = names;
    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong();
  }

  /** Returns the failure to report. Those with other causes stay as they are. */
  Throwable explain(Throwable failure, PolicyStatus status) {
    Throwable cause = PolicyException.cause(failure);
    if (!(cause instanceof PolicyException failed)
        || (failed.code() != Code.NO_QUORUM && failed.code() != Code.UNKNOWN)) {
      return cause;
    }
    String text = String.valueOf(failed.getMessage());
    for (NodeId voter : status.voters()) {
      String name = names.apply(voter).filter(known -> !known.isEmpty()).orElse(voter.shortName());
      text = text.replace(voter.toString(), voter.shortName()).replace(voter.shortName(), name);
    }
    if (failed.code() == Code.NO_QUORUM) {
      text += PolicyException.NOTHING_CHANGED;
    }
    long outageNanos = Math.min(status.overdueNanos(), nanoTime.getAsLong() - startNanos);
    if (outageNanos >= LASTING_NANOS) {
      text +=
          PolicyException.LASTING_OUTAGE
              + " for %d s: bring the voters back, and see in `rhizome status` whether their disks take writes; only if they are lost for good, run: `rhizome policy recover --from NODE`"
                  .formatted(TimeUnit.NANOSECONDS.toSeconds(outageNanos));
    } else if (!text.contains("try again")) {
      text += PolicyException.TRY_AGAIN;
    }
    return new PolicyException(failed.code(), text, failed);
  }
}
