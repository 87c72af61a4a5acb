// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeAnswer;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.resources.BacklogLosses;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.v1.Backlog;
import io.rhizome.v1.Backlogs;
import io.rhizome.v1.HandOverRequest;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Empties the pipelines' queues of a node that retires. Each step can be repeated. */
final class QueueRetirement {
  private static final long POLL_MILLIS = 500;

  /** Results that cannot move get this many polls without progress to reach their sinks. */
  private static final int IDLE_POLLS = 16;

  private final PolicyOption policy;
  private final NodeInfo node;
  private final Duration limit;
  private final Consumer<String> print;
  private final Set<String> printed = new HashSet<>();

  QueueRetirement(PolicyOption policy, NodeInfo node, Duration limit, Consumer<String> print) {
    this.policy = policy;
    this.node = node;
    this.limit = limit;
    this.print = print;
  }

  /** Stops the node's sources, and waits while its queues shrink. Returns what would be lost. */
  List<String> moveResults() throws IOException, InterruptedException {
    if (!NodeChoice.isUp(node)) {
      try (PolicyView view = policy.openExcerpt()) {
        return unknownQueues(view, node);
      }
    }
    long began = System.nanoTime();
    long fewest = Long.MAX_VALUE;
    int idlePolls = 0;
    try (NodeClient client = policy.node.connectTo(node)) {
      while (true) {
        Backlogs answer = handOver(client);
        if (answer.getSilentNodesCount() > 0) {
          return List.of(NodeChoice.name(node) + " cannot count its sink queues; see its log");
        }
        List<Backlog> left = answer.getBacklogsList();
        long results = left.stream().mapToLong(Backlog::getResults).sum();
        boolean blocked = left.stream().noneMatch(backlog -> backlog.getObstacle().isEmpty());
        idlePolls = blocked && results >= fewest ? idlePolls + 1 : 0;
        fewest = Math.min(fewest, results);
        if (left.isEmpty()
            || idlePolls >= IDLE_POLLS
            || Duration.ofNanos(System.nanoTime() - began).compareTo(limit) >= 0) {
          return left.stream().map(QueueRetirement::describeLoss).toList();
        }
        for (Backlog backlog : left) {
          printOnce(
              BacklogLosses.isOfMessages(backlog.getSink())
                  ? "moving the queued messages of pipeline " + backlog.getPipeline()
                  : "delivering or moving the results for sink %s of pipeline %s"
                      .formatted(backlog.getSink(), backlog.getPipeline()));
        }
        Thread.sleep(POLL_MILLIS);
      }
    }
  }

  private static String describeLoss(Backlog backlog) {
    return BacklogLosses.describe(backlog)
        + (backlog.getObstacle().isEmpty()
            ? ", which have not moved yet"
            : ", which cannot move: " + backlog.getObstacle());
  }

  private Backlogs handOver(NodeClient client) throws IOException {
    Backlogs left =
        client
            .pipelinesWithProof(policy.node.operator.load())
            .handOver(HandOverRequest.getDefaultInstance());
    for (String pipeline : left.getStrandedPipelinesList()) {
      printOnce("warning: no other node that is up may run pipeline " + pipeline);
    }
    return left;
  }

  /** Lets the node run pipelines again. If the call fails, it does so after a minute. */
  void cancel() throws IOException {
    if (NodeChoice.isUp(node)) {
      Identity operator = policy.node.operator.load();
      HandOverRequest cancel = HandOverRequest.newBuilder().setCancel(true).build();
      var _ =
          NodeAnswer.ask(
              policy.node,
              node,
              (client, asked) -> client.pipelinesWithProof(operator).handOver(cancel));
    }
  }

  static List<Backlog> onNode(Backlogs found, NodeInfo node) {
    return found.getBacklogsList().stream()
        .filter(backlog -> backlog.getNode().equals(NodeChoice.name(node)))
        .toList();
  }

  /** Names the pipelines of which a node that cannot be asked may have results. */
  static List<String> unknownQueues(PolicyView view, NodeInfo node) {
    return pipelinesWithQueues(view, node).stream()
        .map(pipeline ->
            "%s does not answer, and may have queued results of pipeline %s"
                .formatted(NodeChoice.name(node), pipeline))
        .toList();
  }

  /** Names all pipelines with queues, because the site of a node that was never seen is unknown. */
  static List<String> ofUnseenNode(PolicyOption policy) throws IOException {
    try (PolicyView view = policy.openExcerpt()) {
      return pipelinesWithQueues(view)
          .map(spec ->
              "the called node has never seen it, and it may have queued results of pipeline "
                  + spec.name())
          .toList();
    }
  }

  private static Stream<PipelineSpec> pipelinesWithQueues(PolicyView view) {
    return view.snapshot().list(Kind.PIPELINE.text()).values().stream()
        .flatMap(pipeline -> BacklogLosses.parse(pipeline.key().name(), pipeline.body()).stream())
        .filter(spec -> !spec.sinks().isEmpty() || spec.readsBroker());
  }

  private static List<String> pipelinesWithQueues(PolicyView view, NodeInfo node) {
    return pipelinesWithQueues(view)
        .filter(spec -> spec.site().equals(node.getLabelsOrDefault("site", "")))
        .map(PipelineSpec::name)
        .toList();
  }

  private void printOnce(String line) {
    if (printed.add(line)) {
      print.accept(line);
    }
  }
}
