// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.v1.NodeActivity;
import io.rhizome.v1.NodeOverview;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ActivitySurveyTest {
  private static final NodeActivity REPORT =
      NodeActivity.newBuilder().setServedPerSecond(7).build();

  private final AtomicLong now = new AtomicLong();
  private final List<NodeId> asked = new ArrayList<>();
  private final Queue<CompletableFuture<NodeActivity>> pending = new ArrayDeque<>();
  private boolean metered;
  private final ActivitySurvey survey = new ActivitySurvey(this::ask, node -> metered, now::get);

  @Test
  void asksNodesBehindMeteredLinksRarelyUnlessAllAreWanted() {
    metered = true;
    for (int second = 0; second < 30; second++) {
      var unused = survey.refresh(view(1), false);
      answerAll();
      now.addAndGet(1_000_000_000);
    }
    assertThat(asked).hasSize(2);

    for (int second = 0; second < 3; second++) {
      var unused = survey.refresh(view(1), true);
      answerAll();
      now.addAndGet(1_000_000_000);
    }
    assertThat(asked).hasSize(5);
  }

  @Test
  void viewersShareARunningOrRecentRound() {
    CompletableFuture<Void> first = survey.refresh(view(3), false);
    answerAll();
    assertThat(first).isCompleted();
    assertThat(survey.refresh(view(3), false)).isCompleted();
    assertThat(asked).hasSize(3);

    // A viewer that stops waiting does not end the round.
    nextRound(3).complete(null);
    assertThat(nextRound(3)).isNotDone();
    assertThat(asked).hasSize(6);
  }

  @Test
  void asksALargeMeshInBoundedRounds() {
    CompletableFuture<Void> first = nextRound(300);
    assertThat(pending).hasSize(ActivitySurvey.MAX_CONCURRENT_REQUESTS);
    answerAll();
    assertThat(first).isCompleted();
    assertThat(asked).hasSize(ActivitySurvey.MAX_NODES_PER_ROUND);

    assertThat(nextRound(300)).isNotDone();
    answerAll();
    assertThat(Set.copyOf(asked)).hasSize(300);
  }

  @Test
  void keepsTheLastReportAfterAFailureUntilTheNodeIsDead() {
    assertThat(nextRound(1)).isNotDone();
    answerAll();
    CompletableFuture<Void> second = nextRound(1);
    pending.remove().completeExceptionally(Status.UNIMPLEMENTED.asRuntimeException());

    assertThat(second).isCompleted();
    NodeOverview.Builder node = survey.describe(member(0, Member.Status.SUSPECT));
    assertThat(node.getReport()).isEqualTo(REPORT);
    assertThat(node.getReportAgeMillis()).isEqualTo(900);
    assertThat(node.getReportError()).contains("older release");
    assertThat(survey.describe(member(0, Member.Status.DEAD)).getReportAgeMillis()).isEqualTo(-1);
  }

  private CompletableFuture<NodeActivity> ask(NodeId node) {
    CompletableFuture<NodeActivity> answer = new CompletableFuture<>();
    asked.add(node);
    pending.add(answer);
    return answer;
  }

  private void answerAll() {
    while (!pending.isEmpty()) {
      pending.remove().complete(REPORT);
    }
  }

  private CompletableFuture<Void> nextRound(int nodes) {
    now.addAndGet(ActivitySurvey.MIN_INTERVAL_NANOS);
    return survey.refresh(view(nodes), false);
  }

  private static MembershipView view(int nodes) {
    SortedMap<NodeId, Member> members = new TreeMap<>();
    IntStream.range(0, nodes)
        .mapToObj(i -> member(i, Member.Status.ALIVE))
        .forEach(member -> members.put(member.id(), member));
    return new MembershipView(members.firstKey(), 1, members);
  }

  private static Member member(int i, Member.Status status) {
    Endpoint address = new Endpoint("127.0.0.1", 1);
    return new Member(
        NodeId.ofPublicKey(new byte[i]),
        status,
        1,
        new NodeState(address, address, "", new TreeMap<>(), List.of()),
        0);
  }
}
