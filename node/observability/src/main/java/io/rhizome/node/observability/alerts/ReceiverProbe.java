// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import io.grpc.Status;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.observability.alerts.rules.AlertPolicy;
import io.rhizome.node.observability.alerts.rules.AlertReceiver;
import io.rhizome.v1.AlertInfo;
import io.rhizome.v1.TestReceiverResponse;
import java.io.IOException;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Sends an operator's test alert, past queue and silences. Its resolution goes through the queue.
 *
 * @param queue adds a notice to the outbox of the named receiver
 */
record ReceiverProbe(
    AlertOutbox.Sender sender, BiConsumer<String, AlertNotice> queue, String nodeName) {
  /** The test stays open for this long, which also holds back the alerts that are queued later. */
  private static final long OPEN_MILLIS = 5_000;

  /** Blocks. Throws a gRPC status with the reason if the receiver does not take the alert. */
  TestReceiverResponse send(AlertPolicy policy, String name, long nowMillis) {
    AlertReceiver receiver =
        policy
            .receiver(name)
            .orElseThrow(() ->
                Status.NOT_FOUND
                    .withDescription(
                        "there is no such receiver; policy has "
                            + policy.receivers().stream().map(AlertReceiver::name).toList())
                    .asRuntimeException());
    Problem test =
        new Problem(
            "test",
            nodeName,
            "",
            Severity.INFO,
            "an operator tests the receiver " + name,
            "nothing is wrong",
            0);
    AlertInfo.Builder alert =
        AlertInfo.newBuilder()
            .setRule("test")
            .setProblem(test.toMessage())
            .setSinceMillis(nowMillis);
    AlertNotice firing = AlertNotice.newBuilder().setAlert(alert).setTimeMillis(nowMillis).build();
    String failure;
    try {
      int status = sender.send(receiver, List.of(firing)).status();
      if (status / 100 == 2) {
        // Alertmanager ends the test by itself, and would tell no one of a test that ends at once.
        if (!receiver.alertmanager()) {
          queue.accept(
              name, firing.toBuilder().setResolved(true).setDelayMillis(OPEN_MILLIS).build());
        }
        return TestReceiverResponse.newBuilder().setSender(nodeName).build();
      }
      failure = "HTTP status " + status;
    } catch (IOException e) {
      failure = e.getMessage();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      failure = "the node stops";
    }
    throw Status.FAILED_PRECONDITION
        .withDescription(
            "receiver %s did not take the test from %s: %s".formatted(name, nodeName, failure))
        .asRuntimeException();
  }
}
