// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.node.cli.output.ProgressBar;
import io.rhizome.node.cli.output.Terminal;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.MeshKeyBody;
import io.rhizome.node.policy.enrollment.ProtectionBody;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/** Lets an operator review all policy and signs it, after which every node verifies it. */
public final class Protection {
  /** Voters refuse a proposal whose basis has left their history, so a pass reads policy again. */
  private static final int PROPOSALS_PER_PASS = PolicyLimits.MAX_RECORDS / 2;

  /** Enough for the largest policy, and for a few passes that sign what has changed meanwhile. */
  private static final int MAX_PASSES = PolicyLimits.MAX_RESOURCES / PROPOSALS_PER_PASS + 6;

  private final PolicyOption policy;
  private final PrintWriter out;
  private final PrintWriter err;
  private final boolean yes;

  /** The version of each resource that has been signed. */
  private final Map<ResourceKey, Long> signed = new TreeMap<>();

  /** The version of each resource that the operator has agreed to sign. */
  private final Map<ResourceKey, Long> reviewed = new TreeMap<>();

  /**
   * Creates one attempt.
   *
   * @param out gets the list for the review
   * @param yes true to sign without asking
   */
  Protection(PolicyOption policy, PrintWriter out, PrintWriter err, boolean yes) {
    this.policy = policy;
    this.out = out;
    this.err = err;
    this.yes = yes;
  }

  /** Protects the mesh on the way of another command, which ends if the operator does not agree. */
  public static void require(PolicyOption policy, PrintWriter err, boolean yes) throws IOException {
    try (PolicyView view = policy.openExcerpt()) {
      if (view.snapshot().isProtected()) {
        return;
      }
    }
    err.println("this mesh is not protected yet, so a stolen voter could forge its policy");
    err.println("protected policy in version " + new Protection(policy, err, err, yes).run());
  }

  /** Signs all policy, and returns the version from which it is protected. */
  long run() throws IOException {
    for (int pass = 0; pass < MAX_PASSES; pass++) {
      try (PolicyView view = policy.openWithMakers(false)) {
        List<Resource> open = missingIn(signed, view.snapshot());
        review(view, missingIn(reviewed, view.snapshot()));
        OptionalLong version = endorse(view, open) ? finish(view) : OptionalLong.empty();
        if (version.isPresent()) {
          return version.getAsLong();
        }
      }
    }
    throw new ConfigException(
        "policy kept changing while it was signed; run this again while nobody changes it");
  }

  /** Leaves out the mesh key, which no operator can read. The last commit replaces it. */
  private static List<Resource> missingIn(Map<ResourceKey, Long> done, PolicySnapshot now) {
    return now.resources().values().stream()
        .filter(resource -> !resource.key().equals(EnrollmentKind.MESH_KEY.only()))
        .filter(resource -> done.getOrDefault(resource.key(), Change.ABSENT) != resource.version())
        .toList();
  }

  private void review(PolicyView view, List<Resource> resources) {
    if (resources.isEmpty()) {
      return;
    }
    PolicyNames names = new PolicyNames(view);
    out.println(
        reviewed.isEmpty() ? "your signature will vouch for:" : "these have changed meanwhile:");
    for (Resource resource : resources) {
      ResourceKey key = resource.key();
      reviewed.put(key, resource.version());
      String name = names.name(key);
      out.println(
          "  "
              + key
              + (name.equals(key.name()) ? "" : " (" + name + ")")
              + noteRevival(view, resource));
    }
    out.flush();
    if (!yes && !Terminal.confirms("sign them?")) {
      throw new ConfigException(
          "nothing is protected yet; revoke the nodes, operators, keys and tokens that you do not recognize, then confirm at a terminal or pass --yes");
    }
  }

  private static String noteRevival(PolicyView view, Resource resource) {
    return resource.key().kind().equals(EnrollmentKind.TOKEN.text()) && view.hasEnded(resource)
        ? ", which ended with its operator, and would work again"
        : "";
  }

  /** Returns false if some are left for the next pass. */
  private boolean endorse(PolicyView view, List<Resource> resources) {
    List<List<Change>> needed = Endorsements.of(resources);
    List<List<Change>> proposals = needed.stream().limit(PROPOSALS_PER_PASS).toList();
    ProgressBar progress = ProgressBar.on(err);
    long total = proposals.stream().mapToLong(RestorePlan::bytes).sum();
    long done = 0;
    boolean all = proposals.size() == needed.size();
    for (List<Change> changes : proposals) {
      if (commit(view, changes).isPresent()) {
        changes.forEach(change -> signed.put(change.key(), change.expected()));
      } else {
        all = false;
      }
      done += RestorePlan.bytes(changes);
      progress.show(done, total, " signed");
    }
    return all;
  }

  private static OptionalLong finish(PolicyView view) {
    List<Change> changes = new ArrayList<>();
    changes.add(Change.put(EnrollmentKind.MESH_KEY.only(), MeshKeyBody.random(), Change.ANY));
    if (!view.snapshot().isProtected()) {
      String body = ProtectionBody.of(Enrollments.of(view.snapshot()).operators()).text();
      changes.add(Change.put(PolicySnapshot.PROTECTION, body, Change.ABSENT));
    }
    return commit(view, changes);
  }

  private static OptionalLong commit(PolicyView view, List<Change> changes) {
    try {
      return OptionalLong.of(view.propose(changes));
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.ABORTED) {
        throw e;
      }
      return OptionalLong.empty();
    }
  }
}
