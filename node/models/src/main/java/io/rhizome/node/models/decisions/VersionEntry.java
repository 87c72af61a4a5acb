// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A decision on a version, whose value is written as in {@code "2 AT_ONCE 0"}.
 *
 * @param version 0 if there is no decision, or it is malformed
 * @param oldCopies for a push, the copies of the version that it replaces
 */
record VersionEntry(long era, long step, long version, Mark mark, long oldCopies) {
  static final VersionEntry NONE = new VersionEntry(0, 0, 0, Mark.PLAIN, 0);

  private static final Pattern VALUE =
      Pattern.compile("(\\d{1,19}) (PLAIN|AT_ONCE|WITHDRAWN) (\\d{1,9})");

  enum Mark {
    PLAIN,
    /** No site waits for a copy of its own. */
    AT_ONCE,
    /** An operator took the version out of service, and no other was served. */
    WITHDRAWN
  }

  static VersionEntry of(@Nullable Decision decision) {
    if (decision == null) {
      return NONE;
    }
    Matcher parts = VALUE.matcher(decision.value());
    return parts.matches()
        ? new VersionEntry(
            decision.era(),
            decision.step(),
            Math.max(0, Long.parseUnsignedLong(parts.group(1))),
            Mark.valueOf(parts.group(2)),
            Long.parseLong(parts.group(3)))
        : new VersionEntry(decision.era(), decision.step(), 0, Mark.PLAIN, 0);
  }

  Decision as(Decision.Kind kind, String model) {
    return new Decision(
        new Decision.Key(kind, model), era, step, version + " " + mark + " " + oldCopies);
  }

  /** True if this entry was decided after the other. */
  boolean isLaterThan(VersionEntry other) {
    return era != other.era ? era > other.era : step > other.step;
  }

  /**
   * Returns the entry that follows this one. A version that was never pushed begins an era, at step
   * 1. Other entries skip that step, because their node may only have inferred the push.
   */
  VersionEntry next(long chosen, Mark how, long replacedCopies) {
    return chosen > era
        ? new VersionEntry(chosen, 1, chosen, how, replacedCopies)
        : new VersionEntry(era, Math.max(step, 1) + 1, chosen, how, replacedCopies);
  }
}
