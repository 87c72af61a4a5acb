// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.conflicts;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.RoundDriver;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.versions.VersionManifests;
import io.rhizome.store.Digest;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one model under each version number. A push cannot take a number that an absent node has.
 * If two manifests share one all the same, a node that serves the overruled one replaces it, and
 * reports a problem for as long as it has its files.
 */
public final class ConflictsFeature implements Feature {
  private static final Logger log = LoggerFactory.getLogger(ConflictsFeature.class);
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  /** The rounds between two attempts to replace a copy. */
  private static final int RETRY_ROUNDS = 15;

  private final Models models;
  private final Membership membership;
  private final RoundDriver thread;
  private volatile List<Problem> problems = List.of();

  public ConflictsFeature(
      Models models,
      Membership membership,
      KnownMembers members,
      NodeRuntime runtime,
      ShutdownSequence shutdown) {
    this.models = models;
    this.membership = membership;
    thread = shutdown.add(runtime.rounds("conflicts", new ConflictRounds()));
    models.setAbsentCopies(
        () -> members.absent().stream().flatMap(member -> member.models().stream()));
  }

  @Override
  public List<Problem> problems() {
    return problems;
  }

  @Override
  public void start() {
    thread.wake();
  }

  @Override
  public void drain() {
    thread.close();
  }

  /** Returns one problem for each model of which a usable member has an overruled manifest. */
  static List<Problem> findProblems(
      MembershipView members, List<Residency> own, VersionManifests manifests) {
    Map<String, Problem> byModel = new TreeMap<>();
    for (Member member : members.members().values()) {
      // A node that has both manifests advertises only one, so it alone knows of the other.
      for (Residency held : member.id().equals(members.self()) ? own : member.state().models()) {
        if (member.status().usable() && manifests.isOverruled(held)) {
          String holder = member.state().labels().getOrDefault("name", member.id().shortName());
          String chosen = manifests.manifest(held.model(), held.version()).orElseThrow();
          byModel.put(held.model(), problem(held, chosen, holder));
        }
      }
    }
    return List.copyOf(byModel.values());
  }

  private static Problem problem(Residency overruled, String chosen, String holder) {
    return ProblemKind.VERSION_CONFLICT.of(
        overruled.model(),
        "",
        "two models are version %d of %s: the mesh serves %s, and not %s"
            .formatted(
                overruled.version(),
                overruled.model(),
                shortName(chosen),
                shortName(overruled.manifest())),
        ("push the right one as a new version, and delete the other with"
                + " `rhizome model rm %s --version %d --on %s`")
            .formatted(overruled.model(), overruled.version(), holder));
  }

  private static String shortName(String manifest) {
    return Digest.parse(manifest).shortName();
  }

  private final class ConflictRounds implements RoundDriver.Rounds {
    /** The latest attempt to replace each overruled manifest. */
    private final Map<String, Attempt> attempts = new HashMap<>();

    /** The overruled copies that this node serves. */
    private List<Residency> overruled = List.of();

    private List<Residency> lastOwn = List.of();
    private long membershipVersion = -1;
    private long round;

    private record Attempt(CompletableFuture<?> result, long round) {}

    @Override
    public boolean hasWork() {
      return true;
    }

    @Override
    public void runRound() {
      round++;
      MembershipView members = membership.get();
      List<Residency> own = models.resident();
      if (members.version() != membershipVersion || !own.equals(lastOwn)) {
        membershipVersion = members.version();
        lastOwn = own;
        find(members, own);
      }
      attempts.keySet().retainAll(overruled.stream().map(Residency::manifest).toList());
      overruled.forEach(this::replace);
    }

    private void find(MembershipView members, List<Residency> own) {
      VersionManifests manifests =
          new VersionManifests(Stream.concat(members.models(), own.stream()));
      overruled =
          own.stream()
              .filter(held -> held.state().isServed() && manifests.isOverruled(held))
              .toList();
      List<Problem> current = findProblems(members, own, manifests);
      current.stream()
          .filter(found -> !problems.contains(found))
          .forEach(found -> log.warn("{}", found.text()));
      problems = current;
    }

    private void replace(Residency held) {
      Attempt last = attempts.get(held.manifest());
      if (last != null && (!last.result().isDone() || round - last.round() < RETRY_ROUNDS)) {
        return;
      }
      CompletableFuture<?> result =
          models
              .replaceOverruled(held.model(), held.version())
              .whenComplete((done, error) -> {
                if (error != null) {
                  log.warn(
                      "cannot replace version {} of {}: {}",
                      held.version(),
                      held.model(),
                      error.getMessage());
                }
              });
      attempts.put(held.manifest(), new Attempt(result, round));
    }

    @Override
    public long intervalNanos() {
      return INTERVAL.toNanos();
    }
  }
}
