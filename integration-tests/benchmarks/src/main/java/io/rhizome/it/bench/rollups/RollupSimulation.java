// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.rollups;

import com.google.protobuf.MessageLite;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.FeedPage;
import io.rhizome.mesh.v1.HistoryQuery;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.observability.reports.query.HistoryQueries;
import io.rhizome.node.observability.reports.query.ReportReader;
import io.rhizome.node.observability.reports.rollup.Rollups;
import io.rhizome.node.protocol.reports.OpenMinute;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportQuery;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * A mesh whose nodes roll up reports under virtual time. Nodes are named {@code SITE-N}. Gossip is
 * not simulated: all nodes learn of a failure ten seconds after it, and calls fail meanwhile.
 */
public final class RollupSimulation {
  /** The time at which a simulation starts: ten minutes before a full hour. */
  public static final long START_MILLIS = 1_800_000_000_000L - 600_000;

  private static final long DETECTION_MILLIS = 10_000;
  private static final long ONE_WAY_MILLIS = 40;
  private static final long TIMEOUT_MILLIS = 10_000;

  /** The headers of a call's message: gRPC, HTTP/2 and TLS. */
  private static final int FRAMING_BYTES = 100;

  /** The headers of IPv4 and TCP, of a segment and of its acknowledgement. */
  private static final int SEGMENT_BYTES = 104;

  private static final int MAX_SEGMENT_BYTES = 1_448;

  private final VirtualTime time = new VirtualTime();
  private final EventQueue queue = new EventQueue(time);
  private final SplittableRandom random;
  private final Map<String, SimReportingNode> nodes = new LinkedHashMap<>();
  private final Map<NodeId, String> names = new HashMap<>();
  private final Set<String> stopped = new HashSet<>();
  private final Set<String> cutSites = new HashSet<>();
  private final Set<String> pricedSites = new HashSet<>();
  private final Map<String, Long> siteBytes = new HashMap<>();

  /** The views of the cut sites by their name, and the view of all others by the empty name. */
  private final Map<String, ReportOwners> views = new HashMap<>();

  private BiConsumer<ReportingNode, OpenMinute> load = (node, minute) -> {};
  private double lossShare;
  private long allBytes;

  public RollupSimulation(long seed) {
    random = new SplittableRandom(seed);
  }

  /** Starts further nodes at a site. */
  public void addNodes(String site, String region, int count) {
    long known = nodes.values().stream().filter(node -> node.self.site().equals(site)).count();
    for (int i = 1; i <= count; i++) {
      byte[] id = new byte[NodeId.BYTES];
      random.nextBytes(id);
      String name = site + "-" + (known + i);
      names.put(NodeId.of(id), name);
      boot(new ReportingNode(NodeId.of(id), name, site, region, true, false), new MemoryDisk());
    }
    updateViews();
  }

  /** Sets the source of each node's requests, which is called at the end of each minute. */
  public void setLoad(BiConsumer<ReportingNode, OpenMinute> load) {
    this.load = load;
  }

  /** Gives all links of a site a price. */
  public void setPriced(String site) {
    pricedSites.add(site);
    updateViews();
  }

  /** Sets the share of answers that are lost after the peer has sent them. */
  public void setLoss(double share) {
    lossShare = share;
  }

  /** Cuts a site off from all others, or connects it again. */
  public void setCut(String site, boolean cut) {
    var _ = cut ? cutSites.add(site) : cutSites.remove(site);
    after(DETECTION_MILLIS, this::updateViews);
  }

  public void setDiskFull(String name, boolean full) {
    node(name).disk.setFull(full);
  }

  /** Kills a node, which loses all that it has not written. */
  public void kill(String name) {
    stopped.add(name);
    after(DETECTION_MILLIS, this::updateViews);
  }

  /** Starts a killed node again, with its disk. */
  public void restart(String name) {
    stopped.remove(name);
    boot(node(name).self, node(name).disk);
    updateViews();
  }

  /** Lets a node record an event about its site. */
  public void record(String name, String kind, String text) {
    node(name).record(nowMillis(), kind, name, node(name).self.site(), text);
  }

  public void run(Duration duration) {
    queue.runUntil(time.nowNanos() + duration.toNanos());
  }

  public long nowMillis() {
    return START_MILLIS + TimeUnit.NANOSECONDS.toMillis(time.nowNanos());
  }

  /** The IP bytes of all calls so far. */
  public long bytes() {
    return allBytes;
  }

  /** The IP bytes that crossed the border of a site so far, in both directions. */
  public long bytesAcross(String site) {
    return siteBytes.getOrDefault(site, 0L);
  }

  /** The owners as a node sees them. */
  public ReportOwners ownersAt(String name) {
    return views.getOrDefault(node(name).self.site(), Objects.requireNonNull(views.get("")));
  }

  public ReportAnswer read(String name, ReportQuery query) {
    return readerAt(name).read(query).join();
  }

  public EventAnswer read(String name, EventQuery query) {
    return readerAt(name).events(query).join();
  }

  private SimReportingNode node(String name) {
    return Objects.requireNonNull(nodes.get(name), name);
  }

  private SimReportingNode node(NodeId id) {
    return node(Objects.requireNonNull(names.get(id)));
  }

  private void updateViews() {
    Set<String> priced = Set.copyOf(pricedSites);
    Set<String> sides = new HashSet<>(cutSites);
    sides.add("");
    views.clear();
    for (String side : sides) {
      List<ReportingNode> seen =
          nodes.values().stream().map(node -> seenFrom(side, node.self)).toList();
      views.put(
          side,
          new ReportOwners(seen, (site, other) -> priced.contains(site) || priced.contains(other)));
    }
  }

  private ReportingNode seenFrom(String side, ReportingNode node) {
    boolean present = !stopped.contains(node.name()) && sideOf(node).equals(side);
    return new ReportingNode(node.id(), node.name(), node.site(), node.region(), present, false);
  }

  private String sideOf(ReportingNode node) {
    return cutSites.contains(node.site()) ? node.site() : "";
  }

  private boolean reaches(SimReportingNode from, SimReportingNode to) {
    return isRunning(from) && isRunning(to) && sideOf(from.self).equals(sideOf(to.self));
  }

  private boolean isRunning(SimReportingNode node) {
    return !stopped.contains(node.self.name()) && node.equals(nodes.get(node.self.name()));
  }

  private void after(long millis, Runnable action) {
    queue.at(time.nowNanos() + TimeUnit.MILLISECONDS.toNanos(millis), action);
  }

  private void boot(ReportingNode self, MemoryDisk disk) {
    SimReportingNode node = new SimReportingNode(self, disk, random.split(), nowMillis());
    nodes.put(self.name(), node);
    after(1 + random.nextInt(1_000), () -> tick(node));
  }

  private void tick(SimReportingNode node) {
    if (isRunning(node)) {
      node.tick(nowMillis(), ownersAt(node.self.name()), minute -> load.accept(node.self, minute))
          .forEach(pull -> after(ONE_WAY_MILLIS, () -> deliver(node, pull)));
      after(1_000, () -> tick(node));
    }
  }

  private void deliver(SimReportingNode caller, Rollups.Pull pull) {
    SimReportingNode peer = node(pull.peer());
    if (reaches(caller, peer)) {
      FeedPage page = peer.rollups.onPull(caller.self.id(), pull.request());
      count(caller.self, peer.self, pull.request());
      count(peer.self, caller.self, page);
      if (random.nextDouble() >= lossShare) {
        after(ONE_WAY_MILLIS, () -> caller.rollups.onPage(pull, page, nowMillis()));
        return;
      }
    }
    after(TIMEOUT_MILLIS, () -> caller.rollups.onFailure(pull, nowMillis()));
  }

  private void count(ReportingNode from, ReportingNode to, MessageLite message) {
    int size = message.getSerializedSize() + FRAMING_BYTES;
    long bytes = from.equals(to) ? 0 : size + (1L + size / MAX_SEGMENT_BYTES) * SEGMENT_BYTES;
    allBytes += bytes;
    if (!from.site().equals(to.site())) {
      siteBytes.merge(from.site(), bytes, Long::sum);
      siteBytes.merge(to.site(), bytes, Long::sum);
    }
  }

  private ReportReader readerAt(String name) {
    ReportReader.Holders holders =
        new ReportReader.Holders() {
          @Override
          public CompletableFuture<ReportAnswer> reports(NodeId holder, HistoryQuery query) {
            return ask(name, holder, answers -> answers.reports(query, Map.of()));
          }

          @Override
          public CompletableFuture<EventAnswer> events(NodeId holder, EventQuery query) {
            return ask(name, holder, answers -> answers.events(query));
          }

          @Override
          public CompletableFuture<?> whenDoneOrSlow(CompletableFuture<?> call) {
            return call;
          }
        };
    return new ReportReader(
        node(name).self.id(), ownersAt(name), holders, nowMillis(), Runnable::run);
  }

  private <T> CompletableFuture<T> ask(String name, NodeId id, Function<HistoryQueries, T> query) {
    SimReportingNode holder = node(id);
    return reaches(node(name), holder)
        ? CompletableFuture.completedFuture(
            query.apply(holder.answers(ownersAt(holder.self.name()))))
        : CompletableFuture.failedFuture(new IOException(holder.self.name() + " is not reachable"));
  }
}
