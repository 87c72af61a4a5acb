// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.doctor;

import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodesChoice;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.keys.Identity;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.RestartRequest;
import io.rhizome.v1.StatusRequest;
import io.rhizome.v1.StatusResponse;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome node restart}: restarts nodes without a login on their machines. */
@Command(
    name = "restart",
    description = {
      "Drain a node, start it again, and wait until it serves. It reads its settings again.",
      "Several nodes restart one at a time, until one fails."
    })
public final class RestartCommand implements Callable<Integer> {
  private static final Duration LIMIT = Duration.ofMinutes(10);
  private static final Duration CALL_LIMIT = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofSeconds(1);

  @Spec CommandSpec spec = CommandSpec.create();

  @Mixin NodesChoice target = new NodesChoice();

  /** True from the beginning of a restart until its node serves. */
  private boolean unfinished;

  private boolean anyRestarted;

  @Override
  public Integer call() throws Exception {
    Identity operator = target.node.operator.load();
    return target.onEach(
        spec.commandLine().getErr(), (client, prefix) -> restart(client, operator));
  }

  private synchronized int restart(NodeClient client, Identity operator)
      throws InterruptedException {
    if (unfinished) {
      throw new ConfigException("not restarted, because the node before it failed");
    }
    unfinished = true;
    // The node before may have been the way to this one.
    StatusResponse before =
        anyRestarted
            ? awaitStatus(client, LIMIT, any -> true)
            : client.admin().status(StatusRequest.getDefaultInstance());
    long askedNanos = System.nanoTime();
    var _ =
        client
            .support(operator)
            .withDeadlineAfter(CALL_LIMIT.toSeconds(), TimeUnit.SECONDS)
            .restart(RestartRequest.newBuilder().setNodeId(before.getNodeId()).build());
    spec.commandLine().getErr().println("waiting for " + before.getName());
    // Only a node that is ready tells its URL.
    StatusResponse after =
        awaitStatus(
            client,
            LIMIT,
            now ->
                !now.getHttpUrl().isEmpty()
                    && now.getUptimeMillis()
                        < TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - askedNanos));
    spec.commandLine().getOut().println("restarted " + after.getName());
    unfinished = false;
    anyRestarted = true;
    return 0;
  }

  private static StatusResponse awaitStatus(
      NodeClient client, Duration limit, Predicate<StatusResponse> wanted)
      throws InterruptedException {
    long endNanos = System.nanoTime() + limit.toNanos();
    while (true) {
      String state = "it is not ready";
      try {
        StatusResponse status = client.admin().status(StatusRequest.getDefaultInstance());
        if (wanted.test(status)) {
          return status;
        }
      } catch (StatusRuntimeException e) {
        state = ErrorText.of(e);
      }
      if (System.nanoTime() - endNanos >= 0) {
        throw new ConfigException(
            "the node does not serve after %d s: %s; see `rhizome status`"
                .formatted(limit.toSeconds(), state));
      }
      Thread.sleep(POLL.toMillis());
    }
  }
}
