// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import io.rhizome.node.base.runtime.BackgroundTask;
import io.rhizome.node.policy.enrollment.EnrollmentFile;
import io.rhizome.node.policy.enrollment.Enrollments;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Persists the mesh's enrollments, one write at a time. Thread-safe. */
public final class EnrollmentsWriter {
  private static final Logger log = LoggerFactory.getLogger(EnrollmentsWriter.class);

  private final EnrollmentFile file;
  private final Supplier<Enrollments> newest;
  private final Predicate<Enrollments> mayLag;
  private final BooleanSupplier saveCopy;
  private final BackgroundTask writing;
  private volatile Enrollments saved;
  private volatile boolean failed;

  /** The newest enrollments that are known to add only nodes to the saved ones. */
  private volatile @Nullable Enrollments deferred;

  /**
   * Creates a writer for a file that is currently up to date.
   *
   * @param mayLag tests whether the saved enrollments may lack new nodes, because the next start
   *     finds those in an excerpt of policy. Any other change is always written.
   * @param saveCopy saves the copy of policy, and returns whether it did. It runs before each
   *     write, because a node whose copy is older than its enrollments refuses clients until it
   *     reaches a voter. New nodes therefore wait for the copy, but a revocation or a new key does
   *     not.
   */
  public EnrollmentsWriter(
      EnrollmentFile file,
      Supplier<Enrollments> newest,
      Predicate<Enrollments> mayLag,
      BooleanSupplier saveCopy,
      Executor blocking) {
    this.saveCopy = saveCopy;
    this.mayLag = mayLag;
    this.file = file;
    this.newest = newest;
    this.writing = new BackgroundTask(blocking, this::write);
    this.saved = newest.get();
  }

  /**
   * Writes the latest enrollments if they changed. Does not block. Call periodically to retry
   * failed writes.
   */
  public void update() {
    Enrollments next = newest.get();
    if (saved != next && !(deferred == next && mayLag.test(saved))) {
      writing.start();
    }
  }

  private void write() {
    Enrollments next = newest.get();
    if (!failed && next.policy().equals(saved.policy())) {
      saved = next; // Learned enrollments are not saved.
      return;
    }
    if (!failed && mayLag.test(saved) && next.onlyAddsNodesTo(saved)) {
      deferred = next;
      return;
    }
    if (!saveCopy.getAsBoolean() && next.onlyAddsNodesTo(saved)) {
      return;
    }
    try {
      file.save(next);
      saved = next;
      failed = false;
    } catch (IOException e) {
      if (!failed) {
        log.error("cannot save the mesh's enrollments, will retry: {}", e.getMessage());
      }
      failed = true;
    }
  }
}
