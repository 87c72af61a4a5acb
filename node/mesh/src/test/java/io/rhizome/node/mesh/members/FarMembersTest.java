// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.members.FarMembers.Question;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class FarMembersTest implements FarMembers.Directory {
  private static final long SECOND = 1_000_000_000L;
  private static final NodeId SELF = NodeId.ofPublicKey(new byte[] {1});
  private static final NodeId FAR = NodeId.ofPublicKey(new byte[] {2});

  private final List<CompletableFuture<List<Member>>> asked = new ArrayList<>();
  private long now;
  private boolean inUse;
  private final FarMembers far =
      new FarMembers(
          () ->
              MembershipView.ofSorted(
                  SELF,
                  1,
                  List.of(
                      new Member(
                          SELF,
                          Member.Status.ALIVE,
                          1,
                          state(
                              held("near", Residency.State.READY),
                              held("cold", Residency.State.STORED)),
                          0))),
          () -> now);

  @BeforeEach
  void attach() {
    far.attach(this);
  }

  private static Residency held(String model, Residency.State state) {
    return new Residency(model, 1, "0".repeat(64), state);
  }

  private static NodeState state(Residency... models) {
    Endpoint at = new Endpoint("127.0.0.1", 1);
    return new NodeState(at, at, new TreeMap<>(), List.of(models));
  }

  private static Member holder(NodeId id, String model, Residency.State state) {
    return new Member(id, Member.Status.ALIVE, 1, state(held(model, state)), -1);
  }

  @Override
  public boolean isLeaf() {
    return true;
  }

  @Override
  public boolean isFar(NodeId node) {
    return node.equals(FAR);
  }

  @Override
  public CompletableFuture<List<Member>> ask(Question question) {
    CompletableFuture<List<Member>> answer = new CompletableFuture<>();
    asked.add(answer);
    return answer;
  }

  @Override
  public boolean isInUse(NodeId node) {
    return inUse;
  }

  private void answer(String model) {
    asked.get(asked.size() - 1).complete(List.of(holder(FAR, model, Residency.State.READY)));
  }

  @Test
  void aModelOnBoardNeverWaitsForTheDirectory() {
    assertThat(far.findModel("near", 0)).isDone();
    assertThat(asked).isEmpty();
    assertThat(far.findModel("cold", 1)).isDone();
    assertThat(far.findModel("near", 2)).isNotDone();
  }

  @Test
  void onlyAnAnswerShowsThatAModelHasNoOtherHolder() {
    assertThat(far.mayHaveUnknownHolders("near", 1, member -> true)).isFalse();
    var unused = far.findModel("rare", 1);
    asked.get(0).completeExceptionally(new IllegalStateException("no directory is in reach"));
    assertThat(far.mayHaveUnknownHolders("rare", 1, member -> true)).isTrue();

    now += 60_000_000_000L;
    unused = far.findModel("rare", 1);
    asked.get(1).complete(List.of());
    assertThat(far.mayHaveUnknownHolders("rare", 1, member -> true)).isFalse();
  }

  @Test
  void aRequestWaitsIfNoFollowedCopyMayServeIt() {
    assertThat(far.findModel("near", 0, member -> true, false)).isDone();
    assertThat(far.findModel("near", 0, member -> false, true)).isNotDone();
    assertThat(far.findModel("cold", 0, member -> true, true)).isDone();
    assertThat(far.findModel("cold", 0, member -> true, false)).isNotDone();
  }

  @Test
  void requestsShareOneQuestionAndKeepTheAnswerIfItsRenewalFails() {
    CompletableFuture<Void> first = far.findModel("rare", 0);
    assertThat(far.findModel("rare", 0)).isNotDone();
    answer("rare");
    assertThat(first).isDone();
    assertThat(asked).hasSize(1);
    assertThat(far.isUnknown(FAR)).isFalse();
    assertThat(far.isUnlisted(FAR)).isTrue();

    now += 31 * SECOND;
    assertThat(far.findModel("rare", 0)).isDone();
    asked.get(1).completeExceptionally(new IOException("the office is away"));
    assertThat(far.fetched().members()).containsOnlyKeys(FAR);
  }

  @Test
  void forgetsAHolderTenMinutesAfterTheLastRequestUnlessItsAnswerStillRuns() {
    var _ = far.findModel("rare", 0);
    answer("rare");
    now += 600 * SECOND;
    inUse = true;
    far.expire();
    assertThat(far.fetched().members()).containsOnlyKeys(FAR);
    inUse = false;
    far.expire();
    assertThat(far.isUnknown(FAR)).isTrue();
  }

  @Test
  void asksEverMoreRarelyForAModelThatNobodyHas() {
    for (; now < 600 * SECOND; now += SECOND) {
      var _ = far.findModel("typo", 0);
      asked.get(asked.size() - 1).complete(List.of());
    }
    assertThat(asked).hasSizeBetween(10, 15);
  }

  @Test
  void unknownNamesDisplaceNoHolder() {
    var unused = far.findModel("rare", 0);
    answer("rare");
    unused = far.findModel("other", 0);
    answer("other");
    for (int i = 0; i < 2 * FarMembers.MAX_ANSWERS; i++) {
      unused = far.findModel("typo-" + i, 0);
      asked.get(asked.size() - 1).complete(List.of());
    }
    assertThat(far.fetched().members().values())
        .flatExtracting(member -> member.state().models())
        .extracting(Residency::model)
        .containsExactly("other", "rare");
  }

  @Test
  void listsAllNodesForAMinuteAfterAnOperatorAsked() {
    var _ = far.findAll();
    answer("rare");
    assertThat(far.isUnlisted(FAR)).isFalse();
    now += 60 * SECOND;
    far.expire();
    assertThat(far.isUnlisted(FAR)).isTrue();
  }
}
