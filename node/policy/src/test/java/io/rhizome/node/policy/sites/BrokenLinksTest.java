// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import static io.rhizome.node.mesh.transport.RelayViews.id;
import static io.rhizome.node.mesh.transport.RelayViews.member;
import static io.rhizome.node.mesh.transport.RelayViews.view;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.Reachability;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.mesh.paths.PathFault;
import io.rhizome.node.mesh.paths.PathReport;
import io.rhizome.node.mesh.paths.PeerPath;
import io.rhizome.node.mesh.transport.RelayViews;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BrokenLinksTest {
  private final Member one = member(1, "a");
  private final Member two = member(2, "b");

  private static List<Problem> problems(Member self, Member peer, int seconds) {
    return problems(
        self, peer, new PeerPath(peer.id(), id(3), null), PathReport.State.DETOUR, seconds);
  }

  private static List<Problem> problems(
      Member self, Member peer, PeerPath path, PathReport.State state, int seconds) {
    PathReport report =
        new PathReport(
            path, state, direct(peer), PathFault.UNREACHABLE, TimeUnit.SECONDS.toNanos(seconds));
    return BrokenLinks.problems(view(self, peer, member(3, "c")), List.of(report));
  }

  private static PeerPath direct(Member peer) {
    return PeerPath.direct(peer.id(), peer.state().mesh());
  }

  @Test
  void aPeerThatGossipsAndTakesNoCallsIsAProblemUnlessItIsAbsent() {
    assertThat(problems(one, two, direct(two), PathReport.State.BLOCKED, 29)).isEmpty();
    Problem problem = problems(one, two, direct(two), PathReport.State.BLOCKED, 30).get(0);
    assertThat(problem.is(ProblemKind.LINK_BLOCKED)).isTrue();
    assertThat(problem.summary()).contains("host2:7700 does not answer");

    Member absent = RelayViews.with(two, Member.Status.SUSPECT, Reachability.NONE);
    assertThat(problems(one, absent, direct(two), PathReport.State.BLOCKED, 30)).isEmpty();
  }

  @Test
  void aLinkThatStallsCallsNamesTheMtu() {
    assertThat(problems(one, two, direct(two), PathReport.State.STALLED, 1).get(0).text())
        .contains("MTU");
  }

  @Test
  void bothEndsReportALinkThatStaysBrokenAsOneProblem() {
    assertThat(problems(one, two, 29)).isEmpty();

    Problem problem = problems(one, two, 30).get(0);
    assertThat(problem.subject()).contains(id(1).shortName(), id(2).shortName());
    assertThat(problem.summary()).contains("host2:7700", id(3).shortName());
    assertThat(problems(two, one, 30)).extracting(Problem::key).containsExactly(problem.key());
  }

  @Test
  void aNatAtThisEndIsNoProblem() {
    Member hidden = member(2, "b", id(3));

    assertThat(problems(hidden, one, 30)).isEmpty();
  }
}
