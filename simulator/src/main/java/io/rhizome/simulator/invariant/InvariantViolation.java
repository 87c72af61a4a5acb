// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.invariant;

/** A failed check. The message has the violation, its time and the command that replays the run. */
public final class InvariantViolation extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final long seed;

  /** Creates a violation at the given virtual time. */
  public InvariantViolation(String what, long atNanos, Origin origin) {
    super(
        "at %.3f s: %s (seed %d, commit %s; replay with: %s)"
            .formatted(atNanos / 1e9, what, origin.seed(), origin.commit(), origin.replay()));
    this.seed = origin.seed();
  }

  /** The seed of the run. */
  public long seed() {
    return seed;
  }

  /**
   * The inputs needed to replay a run.
   *
   * @param file the scenario
   * @param seed the random seed
   * @param commit the commit of the build, or {@code unknown}
   */
  public record Origin(String file, long seed, String commit) {
    /** Returns the command that replays the run. */
    public String replay() {
      return "rhizome sim run " + file + " --seeds " + seed;
    }
  }
}
