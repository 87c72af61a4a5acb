// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.cluster;

import io.rhizome.gossip.MembershipView;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.mesh.paths.PeerPaths;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Notices that another process runs with this node's key. The two keep raising their boot epochs
 * above each other's, while a restored node raises its own once or twice. Calls and reports fail
 * between such twins and their peers, so the finding travels as a label in gossip. Thread-safe;
 * does not block.
 */
public final class DuplicateKeyDetector {
  public static final String LABEL = "rhizome.cloned";

  /** Covers several rounds of gossip across a metered link. */
  public static final Duration WINDOW = Duration.ofMinutes(10);

  private static final int RAISES_OF_A_CLONE = 3;

  /** A whole fleet may be made from a few images. */
  private static final int MAX_REPORTED = 64;

  private final Consumer<String> label;
  private final Executor afterWindow;
  private int recentRaises;

  /** Takes the setter of the label's value, and an executor that delays by {@link #WINDOW}. */
  public DuplicateKeyDetector(Consumer<String> label, Executor afterWindow) {
    this.label = label;
    this.afterWindow = afterWindow;
  }

  /** Gossip raises the epoch at most every 5 s, which bounds the waiting tasks. */
  public void onEpochRaised() {
    count(1);
    afterWindow.execute(() -> count(-1));
  }

  private synchronized void count(int raises) {
    recentRaises += raises;
    label.accept(recentRaises >= RAISES_OF_A_CLONE ? "true" : "");
  }

  /** Returns a problem for each running member that has noticed a twin. */
  public static List<Problem> problems(MembershipView view) {
    return view.members().values().stream()
        .filter(member -> member.status().usable() && member.state().labels().containsKey(LABEL))
        .limit(MAX_REPORTED)
        .map(member -> problem(PeerPaths.nameOf(view, member.id()), PeerPaths.siteOf(member)))
        .toList();
  }

  private static Problem problem(String name, String site) {
    return ProblemKind.NODE_CLONED.of(
        name,
        site,
        "two machines run with the key of node %s, as after a disk was copied".formatted(name),
        "stop the copy, and let it join in an empty directory; if you know of no copy, run `rhizome node revoke %s`"
            .formatted(name));
  }
}
