// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeAnswer;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.placement.NodeDrain;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.v1.FetchModelRequest;
import io.rhizome.v1.LoadModelRequest;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PauseNodeRequest;
import io.rhizome.v1.PolicyStatusRequest;
import io.rhizome.v1.StatusRequest;
import io.rhizome.v1.StoredJobs;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The steps that free the mesh from a node before it is revoked. Each can be repeated. */
final class Retirement {
  private static final long POLL_MILLIS = 500;

  /** The nodes that are asked to take one copy, before the copy counts as lost. */
  private static final int MAX_HEIRS = 8;

  /** The wait for gossip to spread a change, and for running requests. */
  private static final Duration SETTLE_LIMIT = Duration.ofSeconds(30);

  /** The wait for a vote to move. It covers the replacement of another voter that is away. */
  private static final Duration VOTE_LIMIT = Duration.ofSeconds(90);

  /** The rounds of moves after the last check, each of which another command can undo. */
  private static final int MAX_CONFIRMATIONS = 3;

  private static final String REMEDY_OF_WORK =
      "the jobs or queued results above would be lost; save them and try again, or accept the loss with --force";

  /** The models of a node's engines cannot move. They count as losses, or are ignored. */
  enum Engines {
    COUNT,
    IGNORE
  }

  private final PolicyOption policy;
  private final Engines engines;
  private final NodeOption entry;
  private final Identity operator;
  private final String id;
  private final Duration limit;
  private final Consumer<String> print;
  private @Nullable NodeInfo drained;
  private boolean acceptsFewerCopies;

  Retirement(
      PolicyOption policy, String id, Engines engines, Duration limit, Consumer<String> print)
      throws IOException {
    this.policy = policy;
    this.engines = engines;
    this.entry = policy.node;
    this.operator = entry.operator.load();
    this.id = id;
    this.limit = limit;
    this.print = print;
  }

  /** Lets placed copies go that no other node can take, unless they are a model's last. */
  void acceptFewerCopies() {
    acceptsFewerCopies = true;
  }

  /** True if the node was up, and has been drained. */
  boolean hasDrained() {
    return drained != null;
  }

  /**
   * Takes all steps before the revocation. Returns the remedy if one of them stops it.
   *
   * @param force true to accept losses
   */
  Optional<String> freeMesh(boolean force)
      throws IOException, StatusException, InterruptedException {
    List<String> lostJobs = lostJobs();
    boolean stopsAtJobs = stopsAt(lostJobs, force);
    // An absent node has nothing to move, and its operator must see all that --force would lose.
    if (stopsAtJobs && find(nodes()).filter(NodeChoice::isUp).isPresent()) {
      return Optional.of(REMEDY_OF_WORK);
    }
    List<String> lostModels = moveModels();
    if (stopsAt(lostModels, force)) {
      return remedyOfLoss();
    }
    if (stopsAtJobs) {
      return Optional.of(REMEDY_OF_WORK);
    }
    NodeInfo node = find(nodes()).orElse(null);
    QueueRetirement queues = node == null ? null : new QueueRetirement(policy, node, limit, print);
    boolean freed = false;
    try {
      List<String> lostResults =
          queues == null ? QueueRetirement.ofUnseenNode(policy) : queues.moveResults();
      if (stopsAt(lostResults, force)) {
        return remedyOfLoss();
      }
      if (!moveVote()) {
        return Optional.of("the other voters would have no majority; see `rhizome policy status`");
      }
      pause();
      // Other commands may have run meanwhile. The second look at the queues also stops the node's
      // sources again.
      if ((lostModels.isEmpty() && stopsAt(confirmModels(), force))
          || (lostJobs.isEmpty() && stopsAt(lostJobs(), force))
          || (queues != null
              && stopsAt(
                  queues.moveResults().stream()
                      .filter(loss -> !lostResults.contains(loss))
                      .toList(),
                  force))) {
        resume();
        return remedyOfLoss();
      }
      freed = true;
      return Optional.empty();
    } finally {
      if (queues != null && !freed) {
        queues.cancel();
      }
    }
  }

  /**
   * Replaces {@link #freeMesh} for a node that has no mesh in reach. Lets its sinks deliver, and
   * returns the remedy if work is left.
   */
  Optional<String> finishWork(NodeInfo node, boolean force)
      throws IOException, InterruptedException {
    QueueRetirement queues = new QueueRetirement(policy, node, limit, print);
    List<String> losses = new ArrayList<>(lostJobs());
    losses.addAll(queues.moveResults());
    if (stopsAt(losses, force)) {
      queues.cancel();
      return Optional.of(REMEDY_OF_WORK);
    }
    return Optional.empty();
  }

  private List<String> lostJobs() {
    List<NodeInfo> all = nodes();
    NodeInfo node = find(all).orElse(null);
    if (node == null) {
      return List.of();
    }
    Optional<StoredJobs> stored;
    try {
      stored = JobLosses.ask(entry, operator, node);
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.DEADLINE_EXCEEDED) {
        throw e;
      }
      // A store that hangs must not stop a retirement with --force.
      return List.of(NodeChoice.name(node) + " did not list its jobs in time; see its log");
    }
    if (stored.isEmpty() && JobLosses.sitePeers(node, all).stream().noneMatch(NodeChoice::isUp)) {
      return List.of(
          "%s cannot be asked for its jobs, and no other node of its site is up; jobs and results that only it has would go with it"
              .formatted(NodeChoice.name(node)));
    }
    return stored.map(jobs -> JobLosses.describe(jobs, node, nodes())).orElse(List.of());
  }

  /** Prints losses, and returns whether they stop the retirement. */
  private boolean stopsAt(List<String> losses, boolean force) {
    losses.forEach(print);
    return !losses.isEmpty() && !force;
  }

  private Optional<String> remedyOfLoss() {
    return Optional.of(
        (hasDrained() ? "fix the faults above" : "start it")
            + " and try again, or accept the loss of these models, jobs or queued results with --force");
  }

  /** Drains the node, and gives its last copies to others. Returns what could not be moved. */
  private List<String> moveModels() throws StatusException, InterruptedException {
    Optional<LastCopies> before = lastCopies();
    if (before.isEmpty()) {
      return List.of();
    }
    NodeInfo node = before.get().node();
    List<String> losses = new ArrayList<>();
    if (NodeChoice.isUp(node)) {
      try (NodeClient client = entry.connectTo(node)) {
        List<String> unmoved = new NodeDrain(client, operator, print).run(true, limit).unmoved();
        if (acceptsFewerCopies) {
          unmoved.forEach(print);
        } else {
          losses.addAll(unmoved);
        }
      }
      drained = node;
      lastCopies().ifPresent(copies -> handOverAll(copies, losses));
    } else {
      losses.addAll(RevocationEffects.ofNode(id, before.get().all()));
    }
    return Collections.unmodifiableList(losses);
  }

  /**
   * Checks the last copies again, just before the revocation, and moves those that it finds. Gossip
   * may be late, so the holders are asked themselves. Each command drains its node before it asks;
   * so of two that run at once, at least one sees that the other's node is leaving.
   */
  private List<String> confirmModels() throws IOException {
    List<String> losses = new ArrayList<>();
    for (int round = 0; losses.isEmpty(); round++) {
      LastCopies copies = confirmedCopies().orElse(null);
      if (copies == null
          || (copies.held().isEmpty() && (!hasDrained() || copies.served().isEmpty()))) {
        break;
      }
      if (!hasDrained()) {
        losses.addAll(RevocationEffects.ofNode(id, copies.all()));
      } else if (round == MAX_CONFIRMATIONS) {
        losses.add("the other holders of its models keep changing");
      } else {
        handOverAll(copies, losses);
      }
    }
    return losses;
  }

  /** The node's copies as their holders report them, without silent and revoked holders. */
  private Optional<LastCopies> confirmedCopies() throws IOException {
    LastCopies heard = lastCopies().orElse(null);
    if (heard == null) {
      return Optional.empty();
    }
    List<NodeInfo> asked = new ArrayList<>(heard.otherHolders());
    if (hasDrained()) {
      asked.add(heard.node());
    }
    List<NodeInfo> all = new ArrayList<>(heard.all());
    all.removeAll(asked);
    for (NodeAnswer<List<NodeInfo>> answer :
        NodeAnswer.askEach(entry, asked, (client, node) -> client.nodes())) {
      Objects.requireNonNullElse(answer.value(), List.<NodeInfo>of()).stream()
          .filter(NodeInfo::getSelf)
          .forEach(own -> all.add(own.toBuilder().setSelf(answer.node().getSelf()).build()));
    }
    try (PolicyView view = policy.openExcerpt()) {
      all.removeIf(node -> view.find(EnrollmentKind.REVOKED.key(node.getNodeId())).isPresent());
    }
    NodeInfo self = find(all).orElse(heard.node());
    all.removeIf(node -> node.getNodeId().equals(id));
    all.add(self);
    return Optional.of(copiesOf(self, all));
  }

  private void handOverAll(LastCopies copies, List<String> losses) {
    List<ModelHeld> served = copies.served();
    served.forEach(held -> handOver(held, copies.heirs(held), true, losses));
    copies.held().stream()
        .filter(held -> !served.contains(held))
        .forEach(held -> handOver(held, copies.heirs(held), false, losses));
  }

  /** Has another node fetch a version, and load it if it is served. */
  private void handOver(ModelHeld held, List<NodeInfo> heirs, boolean load, List<String> losses) {
    String what = LastCopies.describe(held);
    if (LastCopies.isOfEngine(held)) {
      losses.add(what + " cannot move: attach an engine that has it to another node");
      return;
    }
    if (operator.nodeId().toString().equals(id)) {
      losses.add(what + " cannot move without an operator's key; pass one with --operator-key");
      return;
    }
    List<String> refusals = new ArrayList<>();
    for (NodeInfo heir : heirs.subList(0, Math.min(heirs.size(), MAX_HEIRS))) {
      print.accept(
          "%s %s on %s".formatted(load ? "loading" : "storing", what, NodeChoice.name(heir)));
      NodeAnswer<String> answer =
          NodeAnswer.ask(
              entry, heir, (client, node) -> load ? load(client, held) : fetch(client, held));
      if (held.getManifestId().equals(answer.value())) {
        await(
            SETTLE_LIMIT,
            () ->
                lastCopies()
                    .filter(now -> (load ? now.served() : now.held()).contains(held))
                    .isEmpty());
        return;
      }
      refusals.add(
          answer.name()
              + ": "
              + (answer.value() == null
                  ? answer.failure()
                  : "it has another model under that number"));
    }
    losses.add(
        what
            + " cannot move: "
            + (refusals.isEmpty() ? "no other node takes copies" : String.join("; ", refusals)));
  }

  private String load(NodeClient client, ModelHeld held) throws StatusException {
    var steps =
        client
            .adminWithProof(operator)
            .loadModel(
                LoadModelRequest.newBuilder()
                    .setName(held.getName())
                    .setVersion(held.getVersion())
                    .build());
    String manifest = "";
    try {
      while (steps.hasNext()) {
        manifest = steps.read().getManifestId();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(e).asException();
    }
    return manifest;
  }

  private String fetch(NodeClient client, ModelHeld held) throws StatusException {
    return client
        .store(operator)
        .fetchModel(
            FetchModelRequest.newBuilder()
                .setName(held.getName())
                .setVersion(held.getVersion())
                .build())
        .getManifestId();
  }

  /**
   * Waits for the leader to move the vote of a drained node. Returns whether policy stays writable
   * without the node.
   */
  private boolean moveVote() {
    if (hasDrained() && voters().contains(id)) {
      Duration wait = Collections.min(List.of(limit, VOTE_LIMIT));
      print.accept(
          "moving its vote; if another voter is away, that may take %d s"
              .formatted(wait.toSeconds()));
      await(wait, () -> !voters().contains(id));
    }
    List<String> voters = voters();
    long others =
        nodes().stream()
            .filter(node ->
                NodeChoice.isUp(node)
                    && !node.getNodeId().equals(id)
                    && voters.contains(node.getNodeId()))
            // If this node keeps its vote to the end, another that retires may do so too.
            .filter(node ->
                !voters.contains(id) || !node.getLabelsOrDefault("drained", "").equals("retiring"))
            .count();
    return others > voters.size() / 2;
  }

  /** Stops requests to the node, and waits for those that run: the revocation cuts them off. */
  private void pause() throws StatusException {
    NodeInfo node = drained;
    if (node == null) {
      return;
    }
    try (NodeClient client = entry.connectTo(node)) {
      client
          .adminWithProof(operator)
          .pauseNode(PauseNodeRequest.newBuilder().setPaused(true).build());
      await(
          SETTLE_LIMIT,
          () ->
              lastCopies().filter(now -> !now.node().containsLabels("paused")).isEmpty()
                  && client.admin().status(StatusRequest.getDefaultInstance()).getInFlight() == 0);
    }
  }

  /** Lets requests reach the node again. */
  private void resume() throws StatusException {
    NodeInfo node = drained;
    if (node != null) {
      try (NodeClient client = entry.connectTo(node)) {
        client.adminWithProof(operator).pauseNode(PauseNodeRequest.getDefaultInstance());
      }
    }
  }

  private Optional<NodeInfo> find(List<NodeInfo> nodes) {
    return nodes.stream().filter(node -> node.getNodeId().equals(id)).findFirst();
  }

  private List<String> voters() {
    try (NodeClient client = entry.connect()) {
      return client
          .policyStatus()
          .policyStatus(PolicyStatusRequest.getDefaultInstance())
          .getVotersList();
    }
  }

  private List<NodeInfo> nodes() {
    try (NodeClient client = entry.connect()) {
      return client.nodes();
    }
  }

  /** The node's copies as the entry node knows them now; empty if the node was never seen. */
  private Optional<LastCopies> lastCopies() {
    List<NodeInfo> all = nodes();
    return find(all).map(node -> copiesOf(node, all));
  }

  private LastCopies copiesOf(NodeInfo node, List<NodeInfo> all) {
    List<ModelHeld> counted =
        node.getModelsList().stream()
            .filter(held -> engines == Engines.COUNT || !LastCopies.isOfEngine(held))
            .toList();
    return new LastCopies(node.toBuilder().clearModels().addAllModels(counted).build(), all);
  }

  /** Waits until a condition holds or the time is up. */
  static void await(Duration most, BooleanSupplier condition) {
    long began = System.nanoTime();
    while (!condition.getAsBoolean()
        && Duration.ofNanos(System.nanoTime() - began).compareTo(most) < 0) {
      try {
        Thread.sleep(POLL_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw Status.CANCELLED.withCause(e).asRuntimeException();
      }
    }
  }
}
