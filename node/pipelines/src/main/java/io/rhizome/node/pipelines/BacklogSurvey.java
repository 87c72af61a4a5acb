// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.grpc.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.PipelinePeerServiceGrpc;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.pipelines.sinks.SetAsideQueues;
import io.rhizome.node.pipelines.sinks.SinkQueue;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.resources.BacklogLosses;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.v1.Backlog;
import io.rhizome.v1.Backlogs;
import io.rhizome.v1.DiscardBacklogsRequest;
import io.rhizome.v1.ListBacklogsRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Finds the results that wait in queues, here and on other nodes. Thread-safe; does not block. */
final class BacklogSurvey {
  /** A node counts as silent after this time, which ends before a command's call does. */
  private static final Duration LIMIT = Duration.ofSeconds(7);

  private final ThisNode self;
  private final KnownMembers members;
  private final PeerCalls peers;
  private final PolicyStore policy;
  private final OperatorProofs proofs;
  private final NodeRuntime runtime;
  private final PipelineDriver driver;

  BacklogSurvey(
      ThisNode self,
      PipelineDriver driver,
      KnownMembers members,
      PeerCalls peers,
      PolicyStore policy,
      OperatorProofs proofs,
      NodeRuntime runtime) {
    this.self = self;
    this.members = members;
    this.peers = peers;
    this.policy = policy;
    this.proofs = proofs;
    this.runtime = runtime;
    this.driver = driver;
  }

  String nodeName() {
    return self.name();
  }

  Backlogs own() {
    Backlogs.Builder own = Backlogs.newBuilder();
    for (LocalPipeline pipeline : driver.pipelines().values()) {
      for (SinkQueue queue : pipeline.queues()) {
        long results = queue.size();
        if (results > 0) {
          own.addBacklogsBuilder()
              .setPipeline(pipeline.spec.name())
              .setSink(queue.spec().name())
              .setResults(results)
              .setFlowing(pipeline.isFlowing(queue));
        }
      }
      long messages = pipeline.queuedMessages();
      if (messages > 0) {
        own.addBacklogsBuilder()
            .setPipeline(pipeline.spec.name())
            .setSink(BacklogLosses.OWN_MESSAGES)
            .setResults(messages);
      }
    }
    own.addAllBacklogs(driver.setAside().list());
    own.getBacklogsBuilderList().forEach(backlog -> backlog.setNode(nodeName()));
    if (!driver.knowsAllQueues()) {
      own.putSilentNodes(nodeName(), self.site());
    }
    return own.build();
  }

  /** Asks one node or all. A queue may be at any node, because a pipeline's site can change. */
  CompletableFuture<Backlogs> list(ListBacklogsRequest request) {
    String id = request.getNodeId();
    List<CompletableFuture<Backlogs>> parts =
        members.all().stream()
            .filter(member -> id.isEmpty() || id.equals(member.id().toString()))
            .map(member -> ask(member).thenApply(part -> describe(part, member)))
            .toList();
    return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> {
          Backlogs.Builder all = Backlogs.newBuilder();
          parts.forEach(part -> all.mergeFrom(part.join()));
          return all.build();
        });
  }

  private static Backlogs describe(Backlogs part, KnownMember member) {
    Backlogs.Builder described = part.toBuilder();
    for (Backlog.Builder backlog : described.getBacklogsBuilderList()) {
      backlog
          .setContent(BacklogLosses.describeContent(backlog.build()))
          .setNodeId(member.id().toString());
    }
    return described.build();
  }

  private CompletableFuture<Backlogs> ask(KnownMember member) {
    if (member.id().equals(self.id())) {
      return CompletableFuture.completedFuture(own());
    }
    Backlogs silent = Backlogs.newBuilder().putSilentNodes(member.name(), member.site()).build();
    CompletableFuture<Backlogs> answer =
        peers
            .call(
                member.id(),
                PipelinePeerServiceGrpc.getListBacklogsMethod(),
                ListBacklogsRequest.getDefaultInstance(),
                PeerCalls.within(LIMIT))
            .exceptionally(failure -> silent);
    return runtime.completeOnTimeout(answer, silent, LIMIT);
  }

  /**
   * Names the backlogs that a proposal would leave without their sinks. Anybody can send a
   * proposal, so only one that an operator signed causes calls and learns of queues.
   */
  CompletableFuture<List<String>> lossesOf(Proposal proposal) {
    boolean ofPipelines =
        proposal.changes().stream()
            .anyMatch(change -> change.key().kind().equals(Kind.PIPELINE.text()));
    if (ofPipelines && isSignedByOperator(proposal)) {
      BacklogLosses losses = new BacklogLosses(policy.snapshot(), proposal.changes());
      if (losses.arePossible()) {
        return list(ListBacklogsRequest.getDefaultInstance()).thenApply(losses::among);
      }
    }
    return CompletableFuture.completedFuture(List.of());
  }

  private boolean isSignedByOperator(Proposal proposal) {
    if (proposal.proof().by() != Proof.By.OPERATOR) {
      return false;
    }
    NodeId signer = NodeId.parse(proposal.proof().subject());
    return proofs.isSignedByOperator(
        signer.bytes(), proposal.signedBytes().toArray(), proposal.proof().signature().toArray());
  }

  /** Deletes set-aside queues of this node, and returns them. */
  CompletableFuture<Backlogs> discard(DiscardBacklogsRequest request) {
    return driver.thread().submit(() -> discardNow(request));
  }

  private Backlogs discardNow(DiscardBacklogsRequest request) {
    Backlogs.Builder discarded = Backlogs.newBuilder();
    for (Backlog backlog : driver.setAside().list()) {
      if (backlog.getPipeline().equals(request.getPipeline())
          && (request.getSink().isEmpty() || backlog.getSink().equals(request.getSink()))) {
        try {
          if (!request.getDryRun()) {
            driver.setAside().discard(backlog);
          }
        } catch (IOException e) {
          throw Status.INTERNAL.withDescription("cannot delete a queue: " + e).asRuntimeException();
        }
        discarded.addBacklogs(backlog.toBuilder().setNode(nodeName()));
      }
    }
    return discarded.build();
  }

  /** One problem for each queue that is set aside. */
  List<Problem> problems() {
    return driver.setAside().list().stream()
        .map(backlog ->
            ProblemKind.PIPELINE_SINK.of(
                backlog.getPipeline() + "/" + backlog.getSink(),
                self.site(),
                "on " + nodeName() + ", " + SetAsideQueues.describe(backlog),
                "apply the pipeline with %s, which then gets them; or delete them: `rhizome pipeline discard %s --sink %s --on %s --force`"
                    .formatted(
                        BacklogLosses.isOfMessages(backlog.getSink())
                            ? "an MQTT source"
                            : "a sink of that name",
                        backlog.getPipeline(),
                        backlog.getSink(),
                        nodeName())))
        .toList();
  }
}
