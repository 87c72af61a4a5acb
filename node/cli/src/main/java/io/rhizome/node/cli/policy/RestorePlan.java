// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.cli.policy.MissingCredentials.Cause;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.ExcerptIndex;
import io.rhizome.node.policy.resources.Kind;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The changes that restore policy from a backup.
 *
 * <p>User-declared resources are restored exactly. Internal resources, such as enrollments, are
 * never changed or deleted. They are recreated only if they come from the same mesh, and were lost
 * rather than deleted. The mesh key and the founding record are never restored. The upgrade stays
 * as it is, because an old one could replace the program of every node.
 *
 * @param steps the change for each resource
 * @param same the number of unchanged resources
 * @param withheld the credentials that stay missing, with the cause
 * @param reenrolled the nodes and operators that the backup has revoked, and today's policy enrolls
 */
record RestorePlan(
    SortedMap<ResourceKey, Step> steps,
    int same,
    SortedMap<ResourceKey, Cause> withheld,
    List<ResourceKey> reenrolled) {
  /** The size budget for a proposal's changes, which leaves space for its proof. */
  private static final int COMMIT_BYTES = 44 << 10;

  private static final int NAME_BYTES = 200;

  /**
   * The change to one resource.
   *
   * @param effect "created", "changed" or "deleted"
   */
  record Step(String effect, Change change) {}

  /**
   * Plans a restore.
   *
   * @param ofUnknownCause true to recreate the credentials that may have been lost or deleted
   */
  static RestorePlan of(
      PolicySnapshot backup, PolicyImage image, boolean sameMesh, boolean ofUnknownCause) {
    PolicySnapshot now = image.snapshot();
    MissingCredentials missing = new MissingCredentials(backup, image);
    SortedMap<ResourceKey, Cause> withheld = new TreeMap<>();
    SortedMap<ResourceKey, Step> steps = new TreeMap<>();
    int same = 0;
    for (Resource old : backup.resources().values()) {
      if (isUpgrade(old.key())) {
        continue;
      }
      Resource present = now.resources().get(old.key());
      if (!declared(old.key()) && (present != null || !sameMesh || barred(old, now))) {
        continue;
      }
      if (isCredential(old.key())) {
        Cause cause = missing.cause(old);
        if (cause == Cause.DELETED || (cause == Cause.UNKNOWN && !ofUnknownCause)) {
          withheld.put(old.key(), cause);
          continue;
        }
      }
      if (present == null) {
        steps.put(old.key(), new Step("created", Change.put(old.key(), old.body(), Change.ABSENT)));
      } else if (present.body().equals(old.body())) {
        same++;
      } else {
        steps.put(
            old.key(), new Step("changed", Change.put(old.key(), old.body(), present.version())));
      }
    }
    for (Resource present : now.resources().values()) {
      if (declared(present.key())
          && !isUpgrade(present.key())
          && !backup.resources().containsKey(present.key())) {
        steps.put(
            present.key(), new Step("deleted", Change.delete(present.key(), present.version())));
      }
    }
    return new RestorePlan(steps, same, withheld, sameMesh ? reenrolled(backup, now) : List.of());
  }

  /** Returns this plan without the credentials that the node knows as deleted, by KIND/NAME. */
  RestorePlan without(Set<String> deleted) {
    SortedMap<ResourceKey, Step> kept = new TreeMap<>(steps);
    SortedMap<ResourceKey, Cause> left = new TreeMap<>(withheld);
    Stream.concat(steps.keySet().stream(), withheld.keySet().stream())
        .filter(key -> deleted.contains(key.toString()))
        .forEach(key -> {
          kept.remove(key);
          left.put(key, Cause.DELETED);
        });
    return new RestorePlan(kept, same, left, reenrolled);
  }

  private static List<ResourceKey> reenrolled(PolicySnapshot backup, PolicySnapshot now) {
    return backup.list(EnrollmentKind.REVOKED.text()).keySet().stream()
        .map(ResourceKey::name)
        .flatMap(id -> Stream.of(EnrollmentKind.NODE.key(id), EnrollmentKind.OPERATOR.key(id)))
        .filter(key -> now.resources().containsKey(key))
        .toList();
  }

  /** Returns whether a resource lets somebody in. */
  static boolean isCredential(ResourceKey key) {
    return !declared(key) && !key.kind().equals(EnrollmentKind.REVOKED.text());
  }

  /** Returns whether the current policy forbids recreating the resource. */
  private static boolean barred(Resource old, PolicySnapshot now) {
    Optional<EnrollmentKind> kind = EnrollmentKind.of(old.key().kind());
    if (kind.isEmpty()) {
      return false;
    }
    String id = old.key().name();
    return switch (kind.get()) {
      case NODE, OPERATOR ->
          now.resources().containsKey(EnrollmentKind.REVOKED.key(id))
              || now.list(old.key().kind()).values().stream()
                  .anyMatch(present -> name(present).equals(name(old)));
      case REVOKED ->
          now.resources().containsKey(EnrollmentKind.NODE.key(id))
              || now.resources().containsKey(EnrollmentKind.OPERATOR.key(id));
      case TOKEN -> false;
      case MESH_KEY, FOUNDING, PROTECTION -> true;
    };
  }

  private static String name(Resource entry) {
    return EntryBody.parse(entry.key(), entry.body()).name();
  }

  private static boolean declared(ResourceKey key) {
    return Kind.of(key.kind()).isPresent() || key.kind().equals(ApplySet.KIND);
  }

  private static boolean isUpgrade(ResourceKey key) {
    return key.kind().equals(Kind.UPGRADE.text()) || key.kind().equals(Kind.UPGRADE_STEP.text());
  }

  /** Returns the number of existing resources that would be changed or deleted. */
  long replaced() {
    return steps.values().stream().filter(step -> !step.effect().equals("created")).count();
  }

  /**
   * Splits the changes into commits within the size limits. Deletions come first, to free capacity.
   * Enrollments come last, in small commits of their own, so that leaves need not keep them.
   */
  List<List<Change>> commits() {
    List<Change> ordered = new ArrayList<>();
    steps.values().stream()
        .map(Step::change)
        .filter(change -> change.body() == null)
        .forEach(ordered::add);
    steps.values().stream()
        .map(Step::change)
        .filter(change -> change.body() != null && !ExcerptIndex.putsEnrollment(change))
        .forEach(ordered::add);
    List<List<Change>> commits = new ArrayList<>();
    List<Change> commit = new ArrayList<>();
    int bytes = 0;
    for (Change change : ordered) {
      int size = size(change);
      if (!commit.isEmpty()
          && (commit.size() == PolicyLimits.MAX_CHANGES || bytes + size > COMMIT_BYTES)) {
        commits.add(commit);
        commit = new ArrayList<>();
        bytes = 0;
      }
      commit.add(change);
      bytes += size;
    }
    if (!commit.isEmpty()) {
      commits.add(commit);
    }
    commits.addAll(
        ExcerptIndex.splitEnrollments(
            steps.values().stream()
                .map(Step::change)
                .filter(ExcerptIndex::putsEnrollment)
                .toList()));
    return commits;
  }

  /** Estimates the size of a commit. */
  static long bytes(List<Change> commit) {
    return commit.stream().mapToLong(RestorePlan::size).sum();
  }

  private static int size(Change change) {
    String body = change.body();
    return NAME_BYTES + (body == null ? 0 : body.getBytes(StandardCharsets.UTF_8).length);
  }
}
