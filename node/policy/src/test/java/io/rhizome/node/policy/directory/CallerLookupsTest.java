// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.Enrollments;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class CallerLookupsTest {
  private static final Enrollments LEAF =
      Enrollments.of(
          PolicySnapshot.EMPTY.with(
              PolicySnapshot.FLEET, new Resource(PolicySnapshot.FLEET, 1, "{}", "", 0)));

  private final List<CompletableFuture<Void>> questions = new ArrayList<>();
  private long nowNanos;

  private CallerLookups lookupsAt(Enrollments known) {
    return new CallerLookups(
        () -> known,
        Set::of,
        caller -> {
          questions.add(new CompletableFuture<>());
          return questions.get(questions.size() - 1);
        },
        () -> nowNanos);
  }

  private static NodeId node(int number) {
    return NodeId.of(ByteBuffer.allocate(NodeId.BYTES).putInt(number).array());
  }

  @Test
  void theConnectionsOfOneCallerWaitForOneQuestionEvenIfThatFails() {
    CallerLookups lookups = lookupsAt(LEAF);

    List<CompletableFuture<Void>> waiting = List.of(lookups.find(node(1)), lookups.find(node(1)));

    assertThat(waiting).noneMatch(CompletableFuture::isDone);
    assertThat(questions).hasSize(1);
    questions.get(0).completeExceptionally(new IOException("away"));
    waiting.forEach(result -> assertThat(result).isCompleted());
  }

  @Test
  void strangersCauseABoundedNumberOfQuestions() {
    CallerLookups lookups = lookupsAt(LEAF);

    for (int stranger = 0; stranger < 200; stranger++) {
      var _ = lookups.find(node(stranger));
      questions.forEach(question -> question.complete(null));
    }

    assertThat(questions).hasSize(CallerLookups.MAX_MISSES);
    nowNanos += TimeUnit.MINUTES.toNanos(10);
    assertThat(lookups.find(node(0))).isNotDone();
  }

  @Test
  void aNodeWithAllEnrollmentsAsksNobody() {
    assertThat(lookupsAt(Enrollments.NONE).find(node(1))).isCompleted();
    assertThat(questions).isEmpty();
  }
}
