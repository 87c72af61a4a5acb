// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.migration;

import io.rhizome.node.jobs.migration.StoredEnvironment;
import io.rhizome.store.Housekeeping;
import io.rhizome.store.state.Seal;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;

/**
 * Brings a node's directory into the present formats. Blocks on disk.
 *
 * <p>Every start runs every step, because an earlier release may have run in between. A step keeps
 * these rules:
 *
 * <ul>
 *   <li>It finds its work by the files' content, and changes nothing if there is none. So the next
 *       start completes what a crash has interrupted.
 *   <li>It deletes a file only when its replacement is on disk.
 *   <li>It lets the node start on a full disk. A new value then waits in memory.
 *   <li>It writes only what the last release reads, because the mesh may go back.
 * </ul>
 *
 * <p>{@link PlainUpSettings} runs before these steps, because the settings name the directory. Two
 * conversions wait until their data is used, because they take long. The job store is rebuilt at
 * its opening if it has a {@link StoredEnvironment}, and the model store makes a chunk index again
 * if that lacks its prefix digests.
 */
public final class Migrations {
  private Migrations() {}

  /** Runs all steps. The caller holds the directory's lock, and has not read a state file yet. */
  public static void run(StateDirectory state, Seal seal) throws IOException {
    // A file in an old format must not count as damaged, so the steps read without repairs.
    StateDirectory found = StateDirectory.inspect(state.path(), seal);

    // Releases up to 0.3. This step comes first, because it decides which copy the others read.
    StaleCheckedCopies.delete(found);

    // Release 0.1.
    FirstPolicyFiles.addFormatToVote(state);
    FirstPolicyFiles.addFormatToEpoch(found, state);
    FirstPolicyFiles.numberRecoveryImage(found, state);

    // Releases 0.1 and 0.2.
    Housekeeping.attempt(() -> StoredEnvironment.deleteFromStoresAside(state.in("jobs").path()));

    // Release 0.3.
    AlertDebts.add(found, state);
  }
}
