// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.sites;

import static io.rhizome.node.core.mesh.RelayViews.id;
import static io.rhizome.node.core.mesh.RelayViews.member;
import static io.rhizome.node.core.mesh.RelayViews.view;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.core.mesh.Detour;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BrokenLinksTest {
  private final Member one = member(1, "a");
  private final Member two = member(2, "b");

  private static List<Problem> problems(Member self, Member peer, int seconds) {
    Detour detour = new Detour(peer.id(), id(3), TimeUnit.SECONDS.toNanos(seconds));
    return BrokenLinks.problems(view(self, peer, member(3, "c")), List.of(detour));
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
  void aNatAtEitherEndIsNoProblem() {
    Member hidden = member(2, "b", id(3));
    assertThat(problems(one, hidden, 30)).isEmpty();
    assertThat(problems(hidden, one, 30)).isEmpty();
  }
}
