// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.MeshConvergence;
import io.rhizome.it.NativeLibrary;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.resources.JitActivity;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import io.rhizome.v1.ListNodesRequest;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.StatusRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A mesh of two or three nodes. Node 1 is the entry node and holds no model. The others hold a
 * timer model. Not thread-safe.
 */
final class FaultMesh implements MeshRow.Workload {
  static final int ENTRY = 1;
  static final List<Integer> HOLDERS = List.of(2, 3);

  static final String MODEL = "timer";

  private static final int CLIENTS = 8;
  private static final int SMALL_BYTES = 4;
  private static final Duration WARM_UP = Duration.ofSeconds(5);
  private static final Duration START_LIMIT = Duration.ofMinutes(2);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(20);
  private static final Duration SETTLE_LIMIT = Duration.ofSeconds(30);
  private static final Duration CALL_LIMIT = Duration.ofSeconds(2);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final double FAIR_SHARE = 0.1;

  private final MeshEnvironment environment;
  private final LocalMesh mesh;
  private final @Nullable SlowRuns slowRuns;

  private FaultMesh(MeshEnvironment environment, LocalMesh mesh)
      throws IOException, InterruptedException {
    this.environment = environment;
    this.mesh = mesh;
    if (environment.hasNamespaces()) {
      mesh.addUplinks(WanLink.UNSHAPED);
    }
    if (environment == MeshEnvironment.PAIR) {
      mesh.node(HOLDERS.get(0)).setEnvironment("RHIZOME_MESH_BIND", "0.0.0.0");
    }
    slowRuns =
        environment == MeshEnvironment.PLAIN && NativeLibrary.isCompilerAvailable()
            ? SlowRuns.build(mesh.checkout(), mesh.directory())
            : null;
    for (int i = 1; i <= names().size(); i++) {
      if (slowRuns != null && i != ENTRY) {
        slowRuns.prepare(mesh.node(i));
      }
      launch(i);
    }
    mesh.awaitReady();
    mesh.awaitMembers();
    hold(MODEL, environment.serviceMillis());
    warmUp();
  }

  /** Starts the mesh and waits until the entry node knows both holders. */
  static FaultMesh create(Checkout checkout, MeshEnvironment environment)
      throws IOException, InterruptedException {
    LocalMesh mesh = LocalMesh.create(checkout, 1 + environment.holders().size());
    return mesh.setUp(() -> new FaultMesh(environment, mesh));
  }

  /**
   * Time-outs follow the p95 of recent latencies. Without a warm-up, the slow first requests of
   * cold JVMs would set the time-out for the first fault.
   */
  private void warmUp() throws InterruptedException {
    try (ClosedLoop load = load(new ErrorCounts())) {
      Thread.sleep(WARM_UP.toMillis());
      var _ = load.stop();
    }
  }

  private void launch(int i) throws IOException {
    mesh.node(i).start("--set", "executor.workers=" + environment.workers());
  }

  /** Loads an additional timer model on both holders. */
  void hold(String model, int serviceMillis) throws IOException, InterruptedException {
    mesh.pushBuiltInAs(HOLDERS.get(0), model, "timer", "service_millis=" + serviceMillis);
    awaitHolders(model, 1);
    if (environment.holders().size() > 1) {
      mesh.load(HOLDERS.get(1), model);
      awaitHolders(model, HOLDERS.size());
    }
  }

  /** Waits until the entry knows both holders. Sends no request for the model. */
  void awaitHolders() {
    awaitHolders(MODEL, environment.holders().size());
  }

  private void awaitHolders(String model, int holders) {
    MeshConvergence.awaitHolders(List.of(mesh.client(ENTRY)), model, holders);
  }

  /**
   * Returns the path that the entry's calls to a holder take, as {@code node ls --links} shows it.
   */
  String pathTo(int holder) {
    return mesh
        .client(ENTRY)
        .admin(CALL_LIMIT)
        .listNodes(ListNodesRequest.getDefaultInstance())
        .getNodesList()
        .stream()
        .filter(info -> info.getLabelsOrDefault("name", "").equals(node(holder).name()))
        .map(NodeInfo::getPath)
        .findFirst()
        .orElse("");
  }

  /** The nodes, for an operator's commands. */
  LocalMesh nodes() {
    return mesh;
  }

  private int members() {
    return mesh.client(ENTRY)
        .admin(CALL_LIMIT)
        .status(StatusRequest.getDefaultInstance())
        .getMembersUsable();
  }

  MeshEnvironment environment() {
    return environment;
  }

  /** The entry's public port. */
  int entryPort() {
    return mesh.node(ENTRY).apiPort();
  }

  /** All nodes' names, in order. */
  List<String> names() {
    return mesh.names();
  }

  NodeProcess node(int i) {
    return mesh.node(i);
  }

  /** The mesh port of a node. */
  int meshPort(int i) {
    return mesh.ports().mesh(i);
  }

  /** The network that the nodes are on. */
  WanBed network() {
    return mesh.uplinks().bed();
  }

  /** The host of a node in that network. */
  WanHost host(int i) {
    return mesh.uplinks().host(i);
  }

  /** Returns the slowdown injector, or empty if this mesh does not support one. */
  Optional<SlowRuns> slowRuns() {
    return Optional.ofNullable(slowRuns);
  }

  /** Starts eight clients that send small standard-class requests to the entry node. */
  ClosedLoop load(ErrorCounts errors) {
    return load(CLIENTS, SMALL_BYTES, errors);
  }

  /** Starts clients that send standard-class requests to the entry node. */
  ClosedLoop load(int clients, int requestBytes, ErrorCounts errors) {
    byte[] request = TimerRequest.encode(MODEL, requestBytes);
    return new ClosedLoop(entryPort(), names(), clients, request, "standard", errors);
  }

  /** Returns the holder that serves more of the running load during the next {@code period}. */
  int busier(ClosedLoop load, Duration period) throws InterruptedException {
    long[] before = HOLDERS.stream().mapToLong(load::answeredBy).toArray();
    Thread.sleep(period.toMillis());
    long first = load.answeredBy(HOLDERS.get(0)) - before[0];
    long second = load.answeredBy(HOLDERS.get(1)) - before[1];
    return first >= second ? HOLDERS.get(0) : HOLDERS.get(1);
  }

  /**
   * Waits until the entry node uses all nodes and each holder serves over a tenth of the running
   * load. Prints diagnostics and returns after 30 s otherwise.
   */
  void settle(ClosedLoop load) throws IOException, InterruptedException {
    long[] before = HOLDERS.stream().mapToLong(load::answeredBy).toArray();
    try {
      Awaitility.await()
          .atMost(SETTLE_LIMIT)
          .pollDelay(POLL_INTERVAL)
          .pollInterval(POLL_INTERVAL)
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .until(() -> bothAnswer(load, before) && members() == names().size());
    } catch (ConditionTimeoutException e) {
      System.out.println(
          "  (after " + SETTLE_LIMIT.toSeconds() + " s, the mesh has not recovered)");
      System.out.println(
          mesh.rhizome("model", "explain", MODEL, "--node", mesh.node(ENTRY).address()).out());
    }
  }

  private static boolean bothAnswer(ClosedLoop load, long[] before) {
    long[] more = new long[before.length];
    long all = 0;
    for (int i = 0; i < before.length; i++) {
      long now = load.answeredBy(HOLDERS.get(i));
      more[i] = now - before[i];
      before[i] = now;
      all += more[i];
    }
    for (long one : more) {
      if (one <= all * FAIR_SHARE) {
        return false;
      }
    }
    return true;
  }

  /** Restarts a stopped node and waits until it is ready. */
  void restart(int i) throws IOException, InterruptedException {
    launch(i);
    mesh.node(i).awaitReady(START_LIMIT);
  }

  /** Sends SIGTERM and waits a bounded time for the node to drain and exit. */
  void drain(int i) throws InterruptedException {
    mesh.node(i).terminate();
    mesh.node(i).awaitExit(STOP_LIMIT);
  }

  /** Returns the number of running and queued requests that a node reports. */
  int inFlight(int i) {
    return mesh.client(i)
        .admin(CALL_LIMIT)
        .status(StatusRequest.getDefaultInstance())
        .getInFlight();
  }

  /** Reads the counters of the entry node. */
  EntryCounters counters() throws IOException, InterruptedException {
    return EntryCounters.read(mesh.node(ENTRY).httpPort());
  }

  /** Starts tracking the JIT compilers of all nodes and of this process. */
  JitActivity compilers() throws IOException {
    return new JitActivity(mesh.pids());
  }

  @Override
  public LocalMesh mesh() {
    return mesh;
  }
}
