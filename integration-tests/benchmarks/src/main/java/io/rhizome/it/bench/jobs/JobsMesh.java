// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.wan.WanLink;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.StatusRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * A mesh with jobs enabled, a 1 ms timer model on every node, and a client for each node. Nodes are
 * numbered from 1. Only the clients are thread-safe.
 */
final class JobsMesh implements MeshRow.Workload {
  static final String MODEL = "timer";

  /** The number of workers per node. */
  static final int WORKERS = 4;

  private static final int SERVICE_MILLIS = 1;
  private static final Duration START_LIMIT = Duration.ofMinutes(2);
  private static final Duration BACK_LIMIT = Duration.ofSeconds(60);

  /** An explicit site, because a node without one forms its own. */
  static final List<String> ONE_SITE = List.of("a");

  private static final Pattern SITE_NODES = Pattern.compile("the site's nodes are \\[(.*)]");
  private static final Duration DONE_LIMIT = Duration.ofMinutes(5);
  private static final Duration CALL_LIMIT = Duration.ofSeconds(2);

  /** Each poll reads all slices of a job, so faster polling would slow the job down. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private final LocalMesh mesh;
  private final List<String> sites;
  private final List<JobClient> clients = new ArrayList<>();
  private boolean loaded;

  /** The throughput that {@link JobRateRow} has measured; 0 until then. */
  double itemsPerSecond;

  private JobsMesh(LocalMesh mesh, List<String> sites) {
    this.mesh = mesh;
    this.sites = sites;
    for (NodeProcess node : mesh.nodes()) {
      clients.add(mesh.own(new JobClient(node.apiPort())));
    }
  }

  /** Creates a single-site mesh on loopback, without starting it. */
  static JobsMesh onLoopback(Checkout checkout, int nodes)
      throws IOException, InterruptedException {
    return new JobsMesh(LocalMesh.create(checkout, nodes, ONE_SITE.get(0)), ONE_SITE);
  }

  /**
   * Creates a mesh in network namespaces, without starting it. Cutting a link does not affect the
   * clients.
   *
   * @param sites the sites, assigned to the nodes round-robin
   */
  static JobsMesh onLinks(Checkout checkout, int nodes, List<String> sites)
      throws IOException, InterruptedException {
    LocalMesh mesh = LocalMesh.create(checkout, nodes, sites.toArray(String[]::new));
    mesh.setUp(() -> mesh.addUplinks(WanLink.UNSHAPED));
    return new JobsMesh(mesh, sites);
  }

  int size() {
    return mesh.nodes().size();
  }

  /** Starts the nodes and waits until all accept requests and jobs. */
  void start() throws IOException, InterruptedException {
    launchAll();
    if (!loaded) {
      // The job store opens on first use. Load the model in the meantime.
      List<CompletableFuture<JobInfo>> first = firstJobs();
      load();
      first.forEach(CompletableFuture::join);
      awaitSites();
      loaded = true;
    }
    awaitJobs();
  }

  /** Submits a one-item job to each site. */
  private List<CompletableFuture<JobInfo>> firstJobs() {
    return IntStream.rangeClosed(1, sites.size())
        .mapToObj(i -> client(i).submitting("first", 1, START_LIMIT))
        .toList();
  }

  /** Waits until, in each site, a node logs that all of the site's nodes share the job store. */
  private void awaitSites() {
    for (int i = 1; i <= sites.size(); i++) {
      List<NodeProcess> site = siteOf(i);
      Awaitility.await("the nodes of a site to store its jobs together")
          .atMost(START_LIMIT)
          .until(() -> site.stream().anyMatch(node -> loggedSiteSize(node) == site.size()));
    }
  }

  /** Returns the nodes of the i-th site. Sites are assigned round-robin. */
  private List<NodeProcess> siteOf(int i) {
    return IntStream.iterate(i, j -> j <= size(), j -> j + sites.size())
        .mapToObj(this::node)
        .toList();
  }

  /** Returns the size of the site's job store cluster that the node logged last. */
  private static int loggedSiteSize(NodeProcess node) {
    try {
      return SITE_NODES
          .matcher(Files.readString(node.log()))
          .results()
          .mapToInt(found -> found.group(1).split(",", -1).length)
          .reduce(0, (before, last) -> last);
    } catch (IOException e) {
      throw new UncheckedIOException("the log of " + node.name(), e);
    }
  }

  /** Loads the model on all nodes. They reload it after a restart. */
  private void load() throws IOException, InterruptedException {
    mesh.awaitMembers();
    mesh.pushBuiltInAs(1, MODEL, "timer", "service_millis=" + SERVICE_MILLIS);
    for (int i = 2; i <= size(); i++) {
      mesh.awaitHolders(MODEL, i - 1);
      mesh.load(i, MODEL);
    }
    awaitModel();
  }

  /** Waits until each node knows that all hold the model. */
  void awaitModel() {
    mesh.awaitHolders(MODEL, size());
  }

  /** Starts all nodes, which must be stopped, and waits until they are ready. */
  void launchAll() throws IOException, InterruptedException {
    for (int i = 1; i <= size(); i++) {
      launch(i);
    }
    mesh.awaitReady();
  }

  /**
   * Starts a node without waiting.
   *
   * @param options additional arguments for {@code up}
   */
  void launch(int i, String... options) throws IOException {
    List<String> arguments = new ArrayList<>();
    set(arguments, "executor.workers", WORKERS);
    set(arguments, "jobs.port", mesh.ports().jobs(i));
    set(arguments, "jobs.dataPort", mesh.ports().jobsData(i));
    arguments.addAll(List.of(options));
    node(i).start(arguments.toArray(String[]::new));
  }

  private static void set(List<String> arguments, String key, Object value) {
    arguments.addAll(List.of("--set", key + "=" + value));
  }

  /** Waits until every node can list jobs. */
  private void awaitJobs() {
    awaitEach("every node to have jobs", client -> client.done(CALL_LIMIT) >= 0);
  }

  private void awaitEach(String what, Predicate<JobClient> condition) {
    Awaitility.await(what)
        .atMost(START_LIMIT)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() -> clients.stream().allMatch(condition));
  }

  /** Waits until the node reports at least {@code items} finished items of the job. */
  void awaitDone(int node, String job, int items) {
    Awaitility.await(items + " results of " + job)
        .atMost(DONE_LIMIT)
        .pollInterval(POLL_INTERVAL)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() -> client(node).info(job, CALL_LIMIT).getDone() >= items);
  }

  /** Returns when every item of all jobs of a node's site has a result. */
  void awaitAllDone(int node) {
    Awaitility.await("the end of all jobs")
        .atMost(DONE_LIMIT)
        .pollInterval(POLL_INTERVAL)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() ->
            client(node).list(CALL_LIMIT).stream()
                .allMatch(job -> job.getDone() == job.getItems()));
  }

  /** Waits until another {@code items} items have finished. */
  void awaitMore(ProgressSamples progress, int items) {
    long wanted = progress.last() + items;
    Awaitility.await(items + " results more")
        .atMost(DONE_LIMIT)
        .pollInterval(POLL_INTERVAL)
        .until(() -> progress.last() >= wanted);
  }

  /**
   * Returns the seconds until a recovering node reports at least {@code done} finished items for
   * its site, or NaN after a minute.
   */
  double secondsUntilBack(int node, long done) {
    long from = System.nanoTime();
    try {
      Awaitility.await()
          .atMost(BACK_LIMIT)
          .pollInterval(POLL_INTERVAL)
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .until(() -> client(node).done(CALL_LIMIT) >= done);
      return (System.nanoTime() - from) / 1e9;
    } catch (ConditionTimeoutException e) {
      System.out.println("  node " + node + " did not catch up within " + BACK_LIMIT);
      return Double.NaN;
    }
  }

  /** Returns the number of running and queued requests on a node, including job items. */
  int inFlight(int node) {
    return client(node).admin(CALL_LIMIT).status(StatusRequest.getDefaultInstance()).getInFlight();
  }

  NodeProcess node(int i) {
    return mesh.node(i);
  }

  /** A client of each node, in order. */
  List<JobClient> clients() {
    return List.copyOf(clients);
  }

  JobClient client(int i) {
    return clients.get(i - 1);
  }

  /** Drops all packets between two nodes. */
  void cut(int a, int b) throws IOException, InterruptedException {
    mesh.uplinks().bed().cut(mesh.uplinks().host(a), mesh.uplinks().host(b));
  }

  /** Undoes all cuts. */
  void heal() throws IOException, InterruptedException {
    mesh.uplinks().bed().heal();
  }

  @Override
  public LocalMesh mesh() {
    return mesh;
  }
}
