// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.identity.enrollment;

import io.rhizome.node.core.identity.MeshKey;
import io.rhizome.node.core.resources.DefaultPlacement;
import io.rhizome.node.keys.Roster;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The membership that a node starts with.
 *
 * @param known the known members
 * @param founding the bootstrap proposal, if this is an initial node that has not seen it committed
 */
public record InitialEnrollments(Enrollments known, @Nullable Founding founding) {
  /**
   * Loads the saved membership, or the roster on the first start.
   *
   * @throws ConfigException if neither exists
   */
  public static InitialEnrollments load(EnrollmentFile file, Path roster, Path meshKey)
      throws IOException {
    Optional<Enrollments> kept = file.load();
    if (kept.isPresent()) {
      return new InitialEnrollments(kept.get(), null);
    }
    if (!Files.exists(roster)) {
      throw new ConfigException(
          roster
              + ": no such file, and this node belongs to no mesh yet; found one with `rhizome mesh init`,"
              + " or join one with `rhizome join TOKEN DIR`");
    }
    Founding founding =
        Founding.of(Roster.load(roster), MeshKey.load(meshKey, file.seal()))
            .with(DefaultPlacement.foundingChanges(roster));
    return new InitialEnrollments(Enrollments.of(founding.policy()), founding);
  }
}
