// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.MeshKey;
import io.rhizome.node.policy.ImageFile;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import io.rhizome.node.policy.resources.DefaultPlacement;
import io.rhizome.store.state.UnreadableStateException;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.UncheckedIOException;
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
   * Loads the saved membership. If that is lost, derives it from the copy of policy, which has
   * every revocation too. On the first start, loads the roster.
   *
   * @throws ConfigException if none of them exists
   */
  public static InitialEnrollments load(
      EnrollmentFile file, ImageFile copy, Path roster, Path meshKey, DiskSeal seal)
      throws IOException {
    Optional<Enrollments> kept;
    try {
      kept =
          file.load()
              .map(saved -> addNodesOfExcerpt(saved, file, copy))
              .or(() -> derive(file, copy));
    } catch (UnreadableStateException e) {
      if (e.isNewer()) {
        throw new ConfigException(String.valueOf(e.getMessage()), e);
      }
      // The roster is no way out, because it would enroll the nodes that were revoked since.
      kept =
          Optional.of(
              derive(file, copy)
                  .orElseThrow(() ->
                      new ConfigException(
                          e.getMessage()
                              + ", and so is the copy of policy beside it; restore the directory from a backup, or join in a new one: `rhizome join TOKEN DIR`",
                          e)));
    }
    if (kept.isPresent()) {
      return new InitialEnrollments(kept.get(), null);
    }
    if (!Files.exists(roster)) {
      throw new ConfigException(
          roster
              + ": no such file, and this node belongs to no mesh yet; found one with `rhizome mesh init`,"
              + " or join one with `rhizome join TOKEN DIR`");
    }
    Roster first = Roster.load(roster);
    Founding founding =
        Founding.of(first, MeshKey.load(meshKey, seal))
            .with(DefaultPlacement.foundingChanges(roster))
            .protectedBy(first.operators());
    return new InitialEnrollments(Enrollments.of(founding.policy()), founding);
  }

  /** A leaf does not rewrite its enrollments for each node that joins the fleet. */
  private static Enrollments addNodesOfExcerpt(
      Enrollments saved, EnrollmentFile file, ImageFile copy) {
    PolicySnapshot policy = read(copy);
    if (!policy.isExcerpt() || policy.version() <= saved.policy().version()) {
      return saved;
    }
    Enrollments next = saved.after(policy);
    if (next.nodes().size() == saved.nodes().size() || !next.onlyAddsNodesTo(saved)) {
      return saved; // The running node applies other changes, and tells its listeners.
    }
    file.saveEventually(next);
    return next;
  }

  private static Optional<Enrollments> derive(EnrollmentFile file, ImageFile copy) {
    Optional<Enrollments> derived =
        Optional.of(Enrollments.of(read(copy))).filter(known -> known.mesh().isPresent());
    derived.ifPresent(file::saveEventually);
    return derived;
  }

  private static PolicySnapshot read(ImageFile copy) {
    try {
      return FollowerPolicyStore.savedImage(copy).snapshot();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
