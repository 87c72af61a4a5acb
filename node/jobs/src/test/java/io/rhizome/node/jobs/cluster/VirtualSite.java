// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.site.MemoryJobStore;
import io.rhizome.node.jobs.site.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@link IgniteSite} of each node of a site, in virtual time and on one thread. All members
 * that run form one cluster over one store in memory. A report takes one step to reach the peers.
 */
final class VirtualSite {
  static final Duration GONE = Duration.ofMinutes(5);
  static final Duration STEP = Duration.ofMillis(500);

  /** The nodes that neither reach others nor are reached. */
  final Set<String> cut = new TreeSet<>();

  /** The nodes that use the store at every step. */
  final Set<String> busy = new TreeSet<>();

  final Set<String> revoked = new TreeSet<>();
  final MemoryJobStore store = new MemoryJobStore();
  int starts;
  boolean rebalancing;
  boolean portTaken;

  /** The address of all nodes. No other can be bound. */
  String host = "192.0.2.1";

  private final Path directory;
  private final SortedMap<String, IgniteSite> nodes = new TreeMap<>();
  private final Map<String, SitePeer.Part> reports = new TreeMap<>();
  private final SortedSet<String> members = new TreeSet<>();

  /** The baseline that each node saw last. */
  private final Map<String, SortedSet<String>> baselines = new TreeMap<>();

  private SortedSet<String> baseline = new TreeSet<>();
  private boolean active;
  private long nowNanos;

  VirtualSite(Path directory) {
    this.directory = directory;
  }

  void start(String... names) throws IOException {
    for (String name : names) {
      SiteNode node =
          new SiteNode(
              name,
              directory.resolve(name),
              () -> host,
              1,
              2,
              () -> neighbours(name),
              null,
              false,
              GONE,
              revoked::contains,
              job -> false,
              TestNode.EMBEDDERS);
      nodes.put(name, new IgniteSite(node, () -> Member::new, () -> nowNanos, (delay, task) -> {}));
    }
  }

  void crash(String name) {
    nodes.remove(name);
    members.remove(name);
    reports.remove(name);
  }

  IgniteSite node(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }

  SortedSet<String> names() {
    return new TreeSet<>(nodes.keySet());
  }

  SortedSet<String> baseline() {
    return baseline;
  }

  Path summaryFile(String name) {
    return directory.resolve(name).resolve("ignite/summary");
  }

  List<StorePhase> phases() {
    return nodes.values().stream().map(node -> node.part().phase()).toList();
  }

  boolean isClosed() {
    return members.isEmpty() && nodes.values().stream().allMatch(IgniteSite::isClosed);
  }

  private Collection<SitePeer> neighbours(String self) {
    return nodes.keySet().stream()
        .filter(name -> !name.equals(self) && !cut.contains(name) && !cut.contains(self))
        .map(name -> new SitePeer(name, Optional.ofNullable(reports.get(name))))
        .toList();
  }

  void pass(Duration time) throws IOException {
    for (long i = 0; i < time.dividedBy(STEP); i++) {
      step();
    }
  }

  void passUntil(BooleanSupplier condition) throws IOException {
    for (long i = 0; !condition.getAsBoolean(); i++) {
      if (i == Duration.ofMinutes(30).dividedBy(STEP)) {
        throw new AssertionError("the nodes " + names() + " stay " + phases());
      }
      step();
    }
  }

  /** Lets each node tick, and check its jobs as its reconciler would. */
  void step() throws IOException {
    nowNanos += STEP.toNanos();
    nodes.forEach((name, node) -> reports.put(name, node.part()));
    for (Map.Entry<String, IgniteSite> each : nodes.entrySet()) {
      IgniteSite node = each.getValue();
      node.tick();
      if (storeAt(each.getKey()).isPresent()) {
        if (busy.contains(each.getKey())
            || store.jobs().stream().anyMatch(job -> !job.cancelled())) {
          node.use();
        } else {
          node.onIdle();
        }
      }
    }
  }

  /** Returns the store if the node hands it out. */
  Optional<JobStore> storeAt(String name) {
    try {
      return Optional.of(node(name).current());
    } catch (JobException e) {
      return Optional.empty();
    }
  }

  JobStore open(String name) throws IOException {
    node(name).use();
    passUntil(() -> storeAt(name).isPresent());
    return store;
  }

  private final class Member implements Cluster {
    private final String name;

    Member(SiteNode node, Path files, boolean alone) {
      if (portTaken) {
        throw new IllegalStateException("Address already in use");
      }
      if (!node.host().get().equals(host)) {
        throw new IllegalStateException("Cannot assign requested address");
      }
      name = node.name();
      active &= !members.isEmpty();
      members.add(name);
      starts++;
      try {
        Files.createDirectories(files.resolve("db"));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public ClusterStatus status() {
      SortedSet<String> present = new TreeSet<>(members);
      present.removeIf(other -> !other.equals(name) && (cut.contains(name) || cut.contains(other)));
      if (cut.contains(name)) {
        return new ClusterStatus(
            false, false, name, present, baselines.getOrDefault(name, baseline));
      }
      baselines.put(name, baseline);
      return new ClusterStatus(active, false, present.first(), present, baseline);
    }

    @Override
    public void activate() {
      active = true;
      if (baseline.isEmpty()) {
        setBaseline(status().present());
      }
    }

    @Override
    public void deactivate() {
      active &= cut.contains(name);
    }

    @Override
    public void setBaseline(SortedSet<String> names) {
      baseline = names;
      store.setBaseline(names);
    }

    @Override
    public JobStore store(Supplier<Site> site) {
      return store;
    }

    @Override
    public boolean isRebalancing() {
      return rebalancing;
    }

    @Override
    public void close() {
      members.remove(name);
    }

    @Override
    public @Nullable String failure() {
      return null;
    }

    @Override
    public long baselineChanges() {
      return 0;
    }

    @Override
    public void acceptLosses() {}

    @Override
    public void checkpoint() {}
  }
}
