// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.node.alerts.rules.AlertReceiver;
import io.rhizome.node.alerts.rules.DeliveryLog;
import io.rhizome.node.outbound.Webhook;
import io.rhizome.node.problem.Severity;
import io.rhizome.node.queue.DiskQueue;
import io.rhizome.v1.AlertInfo;
import io.rhizome.v1.ProblemInfo;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AlertDeliveryTest {
  private final List<List<String>> messages = new ArrayList<>();
  private final AlertOutbox outbox;

  AlertDeliveryTest(@TempDir Path directory) throws IOException {
    outbox =
        new AlertOutbox(
            DiskQueue.open(directory.resolve("queue"), 1 << 20, DiskQueue.WhenFull.DROP_OLDEST),
            new DeliveryLog(),
            (receiver, notices) -> receive(notices),
            notices -> {});
  }

  private int receive(List<AlertNotice> notices) {
    List<String> subjects =
        notices.stream().map(notice -> notice.getAlert().getProblem().getSubject()).toList();
    if (subjects.contains("bad")) {
      return 400;
    }
    messages.add(subjects);
    return 200;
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
    outbox.deliver(receiver(false), 0);
  }

  @Test
  void aRefusedMessageLosesOnlyTheAlertThatIsRefusedAlone() {
    send("a", "bad", "b");
    send("c", "d");

    assertThat(messages).containsExactly(List.of("a"), List.of("b"), List.of("c", "d"));
    assertThat(outbox.lost()).isEqualTo(1);
    assertThat(outbox.waiting()).isZero();
  }

  @Test
  void aRefusalStaysAFailureUntilTheReceiverIsChanged() {
    send("bad");
    outbox.deliver(receiver(false), 60_000);
    assertThat(outbox.failure()).contains("HTTP status 400");

    outbox.deliver(receiver(true), 62_000);
    assertThat(outbox.failure()).isEmpty();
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
