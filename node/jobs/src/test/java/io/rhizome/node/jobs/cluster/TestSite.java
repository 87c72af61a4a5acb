// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.ignite.IgniteMember;
import io.rhizome.node.jobs.site.TestNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.ignite.Ignite;
import org.apache.ignite.Ignition;
import org.apache.ignite.spi.discovery.tcp.TcpDiscoverySpi;
import org.awaitility.Awaitility;

/** Nodes of a site in this process, each with a store of its own below one directory. */
final class TestSite implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  /** The jobs that have expired by the time of day. */
  final Set<Job> expired = ConcurrentHashMap.newKeySet();

  private final Set<String> revoked = ConcurrentHashMap.newKeySet();
  private final Path directory;
  private final Duration gone;
  private final Map<String, IgniteSite> running = new ConcurrentSkipListMap<>();
  private final Map<String, SiteNode> nodes = new ConcurrentSkipListMap<>();
  private final Set<String> hidden = ConcurrentHashMap.newKeySet();

  private final AtomicLong passedNanos = new AtomicLong();
  private volatile boolean isolated;

  TestSite(Path directory, Duration gone) {
    this.directory = directory;
    this.gone = gone;
  }

  /** Starts or restarts a node, and opens its store. */
  void start(String name) throws IOException {
    startUnused(name).use();
  }

  /** Starts or restarts a node, whose store stays closed if it was. */
  IgniteSite startUnused(String name) throws IOException {
    SiteNode node = nodes.get(name);
    if (node == null) {
      node = node(name, () -> neighbours(name));
      nodes.put(name, node);
    }
    IgniteSite site =
        new IgniteSite(
            node, this::starter, () -> System.nanoTime() + passedNanos.get(), (delay, task) -> {});
    running.put(name, site);
    site.start(() -> {});
    return site;
  }

  private Cluster.Starter starter() {
    return isolated ? new IsolatedIgnite() : IgniteMember::new;
  }

  /** Loads Ignite as a node does. {@link #counting} then does not work. */
  void isolate() {
    isolated = true;
  }

  /**
   * Lets a quiet minute pass, and waits until all stores have closed and their threads have ended.
   */
  void rest() {
    Awaitility.await("the store to close")
        .atMost(LIMIT)
        .until(() -> {
          if (running.values().stream().anyMatch(site -> site.part().phase() == StorePhase.OPEN)) {
            passedNanos.addAndGet(ClosingPlan.QUIET_NANOS);
            running.values().forEach(IgniteSite::onIdle);
          }
          return running.values().stream().allMatch(IgniteSite::isClosed)
              && Thread.getAllStackTraces().keySet().stream()
                  .noneMatch(thread -> thread.getName().equals("jobs-site"));
        });
  }

  /** Uses the store at a node, and lets the others see that. */
  void use(String name) {
    Objects.requireNonNull(running.get(name)).use();
    running.values().forEach(IgniteSite::onPeersChanged);
  }

  private SiteNode node(String name, Supplier<Collection<SitePeer>> neighbours) throws IOException {
    try (ServerSocket one = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ServerSocket two = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return new SiteNode(
          name,
          directory.resolve(name),
          () -> "127.0.0.1",
          one.getLocalPort(),
          two.getLocalPort(),
          neighbours,
          null,
          false,
          gone,
          revoked::contains,
          expired::contains,
          TestNode.EMBEDDERS);
    }
  }

  private Collection<SitePeer> neighbours(String self) {
    List<SitePeer> found = new ArrayList<>();
    running.forEach((name, site) -> {
      if (!name.equals(self) && !hidden.contains(name) && !hidden.contains(self)) {
        found.add(new SitePeer(name, Optional.of(site.part())));
      }
    });
    return found;
  }

  /** Stops a node gracefully. */
  void stop(String name) {
    IgniteSite site = running.remove(name);
    if (site != null) {
      site.close();
    }
  }

  /** Stops and revokes a node, and gives its files to a node of another name. */
  void replaceKey(String name, String next) throws IOException {
    stop(name);
    revoked.add(name);
    Files.move(directory.resolve(name), directory.resolve(next));
  }

  /** Hides a node from discovery in both directions. Existing connections stay. */
  void hide(String name) {
    hidden.add(name);
  }

  void show(String name) {
    hidden.remove(name);
  }

  /** Waits for the node's store to open. */
  JobStore store(String name) {
    return await("the store at " + name, () -> find(name)).orElseThrow();
  }

  private Optional<JobStore> find(String name) {
    IgniteSite site = running.get(name);
    try {
      return site == null ? Optional.empty() : Optional.of(site.current());
    } catch (JobException e) {
      return Optional.empty();
    }
  }

  /** Waits until the node has exactly this baseline and rebalancing is complete. */
  JobStore counting(String name, String... counted) {
    Set<String> wanted = Set.of(counted);
    JobStore store = awaitCounting(name, wanted);
    Awaitility.await("all of " + wanted + " to be complete")
        .atMost(LIMIT)
        .until(() -> wanted.stream().allMatch(TestSite::isComplete));
    return store;
  }

  private static boolean isComplete(String name) {
    Ignite ignite = Ignition.ignite(name);
    return ignite.cacheNames().stream()
        .allMatch(cache -> ignite.cache(cache).localMetrics().getRebalancingPartitionsCount() == 0);
  }

  private JobStore awaitCounting(String name, Set<String> wanted) {
    return await(
            name + " counting " + wanted,
            () ->
                find(name)
                    .filter(store ->
                        store.site().all().equals(wanted)
                            && store.site().present().containsAll(wanted)))
        .orElseThrow();
  }

  private static <T> Optional<T> await(String what, Callable<Optional<T>> found) {
    return Awaitility.await(what).atMost(LIMIT).until(found, Optional::isPresent);
  }

  @Override
  public void close() {
    for (String name : List.copyOf(running.keySet())) {
      stop(name);
    }
  }

  /** Starts a node's Ignite without {@link IgniteSite}, so that the caller decides each step. */
  Cluster startUnmanaged(String name, String... peers) throws IOException {
    List<SitePeer> found = new ArrayList<>();
    for (String peer : peers) {
      var store = new InetSocketAddress(InetAddress.getLoopbackAddress(), discoveryPort(peer));
      found.add(
          new SitePeer(
              peer,
              Optional.of(new SitePeer.Part(store, StorePhase.OPEN, 0, "", Optional.empty()))));
    }
    SiteNode node = node(name, () -> found);
    return new IgniteMember(node, new StoreFiles(node.directory()).ignite(), false);
  }

  private static int discoveryPort(String name) {
    return ((TcpDiscoverySpi) Ignition.ignite(name).configuration().getDiscoverySpi())
        .getLocalPort();
  }
}
