// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.mesh.v1.AlertState;
import io.rhizome.node.base.outbound.PostResponse;
import io.rhizome.node.base.outbound.Webhook;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.base.queue.DiskQueue;
import io.rhizome.node.observability.alerts.rules.AlertReceiver;
import io.rhizome.node.observability.alerts.rules.DeliveryLog;
import io.rhizome.v1.AlertInfo;
import io.rhizome.v1.ProblemInfo;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AlertDeliveryTest {
  private final List<List<String>> messages = new ArrayList<>();
  private final AlertOutbox outbox;
  private PostResponse answer = PostResponse.of(200);
  private long nowMillis;

  AlertDeliveryTest(@TempDir Path directory) throws IOException {
    outbox =
        new AlertOutbox(
            DiskQueue.open(directory.resolve("queue"), 1 << 20, DiskQueue.WhenFull.DROP_OLDEST),
            new DeliveryLog(NodeId.of(new byte[NodeId.BYTES]), AlertState.getDefaultInstance()),
            (receiver, notices) -> receive(notices),
            notices -> {},
            () -> {},
            () -> nowMillis);
  }

  private PostResponse receive(List<AlertNotice> notices) {
    List<String> subjects =
        notices.stream().map(notice -> notice.getAlert().getProblem().getSubject()).toList();
    if (subjects.contains("bad")) {
      return PostResponse.of(400);
    }
    if (answer.accepted()) {
      messages.add(subjects);
    }
    return answer;
  }

  private static AlertReceiver receiver(boolean alertmanager) {
    return new AlertReceiver(
        "eu", alertmanager, Webhook.at("http://eu.example"), List.of(), Severity.INFO);
  }

  private void send(String... subjects) {
    outbox.add(
        Stream.of(subjects)
            .map(subject -> ProblemInfo.newBuilder().setSubject(subject))
            .map(problem -> AlertInfo.newBuilder().setProblem(problem))
            .map(alert -> AlertNotice.newBuilder().setAlert(alert).build())
            .toList());
    outbox.deliver(receiver(true));
  }

  @Test
  void aRefusedMessageLosesOnlyTheAlertThatIsRefusedAlone() {
    send("a", "bad", "b");
    send("c", "d");

    assertThat(messages).containsExactly(List.of("a"), List.of("b"), List.of("c", "d"));
    assertThat(outbox.lost()).isEqualTo(1);
    assertThat(outbox.waiting()).isZero();
    assertThat(outbox.failure())
        .contains("lost 1 alerts that the receiver refused (HTTP status 400)");
  }

  @Test
  void aReceiverThatRefusesEverythingLosesNothingOnceItIsChanged() {
    answer = PostResponse.of(400);
    send("a", "b", "c");
    assertThat(outbox.failure()).contains("HTTP status 400");

    answer = PostResponse.of(200);
    outbox.deliver(receiver(false));
    assertThat(messages).containsExactly(List.of("a"), List.of("b"), List.of("c"));
    assertThat(outbox.lost()).isZero();
    assertThat(outbox.failure()).isEmpty();
  }

  @Test
  void aRefusedAlertDoesNotHoldBackTheRemindersOfOthers() {
    send("bad");

    assertThat(outbox.waiting()).isEqualTo(1);
    assertThat(outbox.hasBacklog()).isFalse();
  }

  @Test
  void waitsAsLongAsRetryAfterSays() {
    answer = new PostResponse(429, Duration.ofSeconds(40), new byte[0]);
    send("a");
    answer = PostResponse.of(200);
    nowMillis = 39_000;
    send("b");
    assertThat(messages).isEmpty();
    assertThat(outbox.hasBacklog()).isTrue();

    nowMillis = 40_000;
    send();
    assertThat(messages).containsExactly(List.of("a", "b"));
  }

  @Test
  void theUrlOfAlertsKeepsTheHostAndTheQueryOfTheBase() {
    assertThat(
            Stream.of(
                    "http://am.example:9093",
                    "http://am.example/api/v2/alerts/",
                    "https://am.example//other",
                    "https://[::1]/a%20b/?tenant=x")
                .map(base -> ReceiverClient.alertsUrl(URI.create(base)).toString()))
        .containsExactly(
            "http://am.example:9093/api/v2/alerts",
            "http://am.example/api/v2/alerts",
            "https://am.example//other/api/v2/alerts",
            "https://[::1]/a%20b/api/v2/alerts?tenant=x");
  }
}
