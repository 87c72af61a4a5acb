// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import com.google.protobuf.TextFormat;
import io.grpc.netty.NettyChannelBuilder;
import io.rhizome.gossip.NodeId;
import io.rhizome.it.Checkout;
import io.rhizome.it.KeyFile;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.OperatorKey;
import io.rhizome.it.PinnedTls;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.v1.PolicyStatusResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * Runs voters and optional followers as processes on loopback. Subscribes to each node's feed with
 * the identity of an extra node that never starts. Voters that are down are not replaced. Only
 * {@link #nodes} and its result are thread-safe.
 */
final class PolicyMesh implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final Duration POLL = Duration.ofMillis(20);
  private static final String KEEP_VOTES = "policy.replaceVoterAfter=3600s";

  private final LocalMesh mesh;
  private final int voters;
  private final int maxSize;
  private int size;
  private PolicyClients nodes;
  private final OperatorKey operator;
  private final ObservedRecords observed = new ObservedRecords();
  private final Acks acks = new Acks();
  private final List<FeedChecker> feeds = new ArrayList<>();
  private final List<NodeId> ids = new ArrayList<>();
  private final ScheduledExecutorService retries = Executors.newSingleThreadScheduledExecutor();
  private final ProposalSigner author;

  /** A hook that runs before the nodes start. */
  @FunctionalInterface
  interface Preparation {
    /** Configures the mesh. */
    void prepare(LocalMesh mesh) throws IOException, InterruptedException;
  }

  private PolicyMesh(LocalMesh mesh, int voters, int followers)
      throws IOException, InterruptedException {
    this.mesh = mesh;

    this.voters = voters;
    this.maxSize = voters + followers;
    this.operator = OperatorKey.read(mesh.operatorKey());
    this.nodes = new PolicyClients(List.of());
    grow(voters);
    awaitVoters();
    this.author = new ProposalSigner(operator, nodes.status(1).orElseThrow().getMesh());
  }

  private void grow(int to) throws IOException, InterruptedException {
    List<Integer> more = IntStream.rangeClosed(size + 1, to).boxed().toList();
    size = to;
    nodes = new PolicyClients(all().stream().map(mesh::client).toList());
    start(more);
    KeyFile watcher = mesh.node(maxSize + 1).key();
    for (int i : more) {
      NodeId id = mesh.node(i).key().id();
      ids.add(id);
      feeds.add(feed(i, id, watcher));
    }
  }

  /** See {@link LocalMesh#useQuickJit}. */
  void useQuickJit() {
    mesh.useQuickJit();
  }

  /** Starts the non-voting nodes. */
  void startFollowers() throws IOException, InterruptedException {
    grow(maxSize);
  }

  /**
   * Creates the mesh and waits until all voters have joined.
   *
   * @param followers the number of nodes that {@link #startFollowers} starts later
   */
  static PolicyMesh create(Checkout checkout, int voters, int followers, Preparation preparation)
      throws IOException, InterruptedException {
    LocalMesh mesh = LocalMesh.create(checkout, voters + followers + 1);
    return mesh.setUp(() -> {
      preparation.prepare(mesh);
      return new PolicyMesh(mesh, voters, followers);
    });
  }

  private FeedChecker feed(int i, NodeId id, KeyFile watcher) throws IOException {
    return new FeedChecker(
        name(i),
        NettyChannelBuilder.forAddress("127.0.0.1", mesh.ports().mesh(i))
            .sslContext(PinnedTls.client(id, watcher))
            .build(),
        observed,
        retries);
  }

  private int countVoters() {
    return nodes.status(1).map(PolicyStatusResponse::getVotersCount).orElse(0);
  }

  /** Returns the clients of the started nodes. */
  PolicyClients nodes() {
    return nodes;
  }

  /** Returns the number of voters, which initially are the lowest-numbered nodes. */
  int voters() {
    return voters;
  }

  /** Returns the number of started nodes. */
  int size() {
    return size;
  }

  /** Returns each node's feed. A feed delivers records only while its node is a voter. */
  List<FeedChecker> feeds() {
    return List.copyOf(feeds);
  }

  ObservedRecords observed() {
    return observed;
  }

  Acks acks() {
    return acks;
  }

  ProposalSigner author() {
    return author;
  }

  NodeProcess node(int i) {
    return mesh.node(i);
  }

  static String name(int i) {
    return "node " + i;
  }

  /** Returns the full policy image of node i. */
  PolicyImage image(int i) {
    return nodes.image(i, operator);
  }

  private void launch(int i) throws IOException {
    mesh.node(i).start("--set", KEEP_VOTES);
  }

  private void awaitReady(int i) throws InterruptedException {
    mesh.node(i).awaitReady(LIMIT);
  }

  /** All nodes' numbers. */
  List<Integer> all() {
    return IntStream.rangeClosed(1, size).boxed().toList();
  }

  /** Starts stopped nodes and waits until they are ready. */
  void start(List<Integer> which) throws IOException, InterruptedException {
    for (int i : which) {
      launch(i);
    }
    for (int i : which) {
      awaitReady(i);
    }
  }

  /** Sends SIGKILL to the nodes in parallel and waits until they exit. */
  void kill(List<Integer> which) throws InterruptedException {
    List<Thread> killers = new ArrayList<>();
    for (int i : which) {
      Thread killer = new Thread(mesh.node(i)::kill);
      killer.start();
      killers.add(killer);
    }
    for (Thread killer : killers) {
      killer.join();
    }
  }

  /** Waits for a leader and returns the node that claims leadership in the highest term. */
  int leader() {
    await("a leader", () -> findLeader().isPresent());
    return findLeader().orElseGet(this::leader);
  }

  private Optional<Integer> findLeader() {
    int leader = 0;
    long term = -1;
    for (int i = 1; i <= size; i++) {
      Optional<PolicyStatusResponse> status = nodes.status(i);
      if (status.isPresent()
          && status.get().getRole().equals("LEADER")
          && status.get().getTerm() > term) {
        leader = i;
        term = status.get().getTerm();
      }
    }
    return leader == 0 ? Optional.empty() : Optional.of(leader);
  }

  /** Waits until node i has the version and, if it is listed as a voter, acts as one. */
  void awaitVersion(int i, long version) {
    await(
        "%s at version %d".formatted(name(i), version),
        () ->
            nodes
                .status(i)
                .filter(status -> status.getVersion() >= version)
                .filter(status ->
                    votes(status) || !status.getVotersList().contains(ids.get(i - 1).toString()))
                .isPresent());
  }

  /** Waits until the initial number of voters is reached. */
  void awaitVoters() {
    await(voters + " voters", () -> countVoters() == voters);
  }

  /** Returns true if node i is currently a voter. */
  boolean votes(int i) {
    return nodes.status(i).filter(PolicyMesh::votes).isPresent();
  }

  private static boolean votes(PolicyStatusResponse status) {
    return !status.getRole().equals("FOLLOWER");
  }

  /** Waits for the condition. On timeout, prints each node's log tail and status, and throws. */
  void await(String what, BooleanSupplier condition) {
    try {
      Awaitility.await(what).atMost(LIMIT).pollInterval(POLL).until(condition::getAsBoolean);
    } catch (RuntimeException e) {
      System.out.println(mesh.logTails());
      for (int i = 1; i <= size; i++) {
        System.out.println(
            name(i)
                + " status: "
                + nodes.status(i).map(TextFormat::shortDebugString).orElse("no response"));
      }
      throw e;
    }
  }

  @Override
  public void close() {
    feeds.forEach(FeedChecker::close);
    retries.shutdownNow();
    mesh.close();
  }
}
