// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.node.jobs.JobException;

/** The reason why this node has no job store to offer. */
public record StoreFault(Kind kind, String message) {
  static final StoreFault STARTING =
      new StoreFault(Kind.STARTING, String.valueOf(JobException.storeStarting().getMessage()));

  private static final String WAIT =
      "wait a minute; if it lasts, open jobs.port and jobs.dataPort between the site's nodes";

  /** The causes, each with its remedy. */
  public enum Kind {
    STARTING(WAIT),
    REJOINING(WAIT),
    NO_MAJORITY(
        "jobs wait until a majority of the site's nodes can reach each other; start the absent ones, and open jobs.port and jobs.dataPort between them; if they are gone for good, see 'Rebuilding the store' in docs/reference/job-store.md"),
    DISK_FULL("free space on the disk of the node's directory; the store then opens by itself"),
    UNWRITABLE("make the node's directory writable; the store then opens by itself"),
    PORT_TAKEN(
        "stop the program that has the port, or choose free ones with the settings jobs.port and jobs.dataPort and restart the node"),
    OTHER_VERSION("upgrade all nodes of the site to one release"),
    OTHER("the node tries again by itself; its log has the details in the lines with 'jobs:'");

    private final String remedy;

    Kind(String remedy) {
      this.remedy = remedy;
    }
  }

  static StoreFault tooFewNodes(int here, int counted) {
    return new StoreFault(
        Kind.NO_MAJORITY,
        "the job store waits for more of its nodes: %d of %d are here".formatted(here, counted));
  }

  /** Returns the fault for an error of Ignite or of the operating system. */
  static StoreFault of(String what, Throwable error) {
    return new StoreFault(StartFailure.kindOf(error), what + ": " + StartFailure.reason(error));
  }

  /** Returns the fault for the operating system's answer to a write. */
  static StoreFault unwritable(String answer) {
    return new StoreFault(
        StartFailure.isFull(answer) ? Kind.DISK_FULL : Kind.UNWRITABLE,
        "the job store cannot be written: " + answer);
  }

  public String remedy() {
    return kind.remedy;
  }

  JobException toException() {
    return switch (kind) {
      case STARTING -> JobException.storeStarting();
      case DISK_FULL -> new JobException(JobException.Code.FULL, message);
      default -> new JobException(JobException.Code.UNAVAILABLE, message);
    };
  }
}
