// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.rollup;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.FeedPage;
import io.rhizome.mesh.v1.HistoryRecord;
import io.rhizome.mesh.v1.PullRequest;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.observability.reports.history.FeedSource;
import io.rhizome.node.observability.reports.history.History;
import io.rhizome.node.observability.reports.rollup.FeedPlan.Role;
import io.rhizome.node.protocol.reports.KeyReports;
import io.rhizome.v1.MeshEvent;
import io.rhizome.v1.Report;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * One node's part in the roll-ups, as a state machine. Not thread-safe.
 *
 * <p>Every node keeps its own reports and events in its {@link History}. The owners of a site pull
 * them each minute, and merge them into one report of the site. The keepers of a region pull that.
 * Nothing is pushed or acknowledged: a puller names a cursor, and after a restart or a change of
 * owners the digests of what it holds. An outage is therefore only a longer pause between pulls.
 *
 * <p>A report counts once because it is never added to a sum that has it. A site's report lists its
 * nodes, and a keeper replaces a site's report by one with more nodes.
 */
public final class Rollups {
  private static final int MAX_PULLS_IN_FLIGHT = 32;
  private static final int MAX_PAGE_BYTES = 1 << 20;

  /** An owner waits this long for its slower nodes, so that a minute leaves the site only once. */
  private static final long MERGE_WAIT_MILLIS = 4_000;

  private static final long MAX_WAITING_BYTES = 4 << 20;

  /** Records from further ahead come from a wrong clock, and are not taken. */
  private static final int MAX_MINUTES_AHEAD = 60;

  private final ReportingNode self;
  private final History history;
  private final long run;
  private final long startMinute;
  private final SiteMinutes siteMinutes;
  private final Map<FeedPlan.Key, PulledFeed> feeds = new LinkedHashMap<>();
  private final Map<String, Long> firstMinutes = new HashMap<>();

  /** The reports of nodes that wait to be merged, by minute and id prefix. */
  private final SortedMap<Long, Map<Long, Report>> waiting = new TreeMap<>();

  private ReportOwners owners = new ReportOwners(List.of(), (site, other) -> false);
  private Map<FeedPlan.Key, Role> plan = Map.of();
  private long tickMinute;
  private long waitingSinceMillis;
  private long waitingBytes;
  private Consumer<List<Report>> onNodeReports = reports -> {};

  /** A call to make. Its outcome goes to {@link #onPage} or {@link #onFailure}, exactly once. */
  public static final class Pull {
    private final PulledFeed feed;
    private final PullRequest request;

    private Pull(PulledFeed feed, PullRequest request) {
      this.feed = feed;
      this.request = request;
    }

    public NodeId peer() {
      return feed.key().peer().id();
    }

    public PullRequest request() {
      return request;
    }
  }

  /**
   * Creates the state of one run of a node.
   *
   * @param run a random number that tells this run's cursors from those of others
   */
  public Rollups(ReportingNode self, History history, long run, long nowMillis) {
    this.self = self;
    this.history = history;
    this.run = run;
    this.startMinute = Minutes.of(nowMillis);
    this.tickMinute = startMinute;
    this.siteMinutes = new SiteMinutes(history, self.site());
  }

  /** Returns whether this node has closed a minute, in this run or an earlier one. */
  public boolean hasOwnReport(long minute) {
    return history.nodesIn(new FeedSource.OfNode(self), minute) > 0;
  }

  /** Keeps this node's report of a minute, unless it has one. */
  public void addOwn(Report report) {
    if (!history.isFull() && !hasOwnReport(report.getMinute())) {
      Report.Builder bounded = KeyReports.fit(report.toBuilder(), KeyReports.MINUTE_BYTES);
      history.put(HistoryRecord.newBuilder().setReport(bounded).setOfNode(true).build());
    }
  }

  /** Keeps an event that this node recorded. */
  public void addOwn(MeshEvent event) {
    if (!history.isFull()) {
      history.put(HistoryRecord.newBuilder().setEvent(event).build());
    }
  }

  /** Merges and stores what has arrived, and returns the pulls that are due. Call every second. */
  public List<Pull> tick(long nowMillis, ReportOwners current) {
    follow(current);
    if (Math.abs(Minutes.of(nowMillis) - tickMinute) > MAX_MINUTES_AHEAD) {
      // The clock has jumped. Under the old time, the cursors may have passed refused records.
      feeds.values().forEach(PulledFeed::reset);
    }
    tickMinute = Minutes.of(nowMillis);
    List<Pull> pulls = history.isFull() ? List.of() : beginPulls(nowMillis);
    mergeIfDue(nowMillis);
    history.flush(Minutes.of(nowMillis));
    return pulls;
  }

  @SuppressWarnings("ReferenceEquality") // A view is replaced when it changes.
  private void follow(ReportOwners current) {
    if (current == owners) {
      return;
    }
    owners = current;
    Map<FeedPlan.Key, Role> next =
        owners.node(self.id()).map(me -> FeedPlan.of(me, owners)).orElse(Map.of());
    boolean changed = !next.equals(plan);
    plan = next;
    feeds.keySet().retainAll(plan.keySet());
    plan.forEach((key, role) ->
        feeds
            .computeIfAbsent(key, PulledFeed::new)
            .plan(role, owners.isMetered(self.site(), key.peer().site()), changed));
  }

  private List<Pull> beginPulls(long nowMillis) {
    List<Pull> pulls = new ArrayList<>();
    if (feeds.values().stream().noneMatch(feed -> feed.isDue(nowMillis))) {
      return pulls;
    }
    Set<String> copying = new HashSet<>();
    Set<String> failing = new HashSet<>();
    long room =
        MAX_PULLS_IN_FLIGHT - feeds.values().stream().filter(PulledFeed::isInFlight).count();
    for (PulledFeed feed : feeds.values()) {
      if (feed.role().isCopy() && feed.isCatchingUp()) {
        copying.add(feed.key().site());
      } else if (feed.role() == Role.SITE && feed.isFailing()) {
        failing.add(feed.key().site());
      }
    }
    for (PulledFeed feed : feeds.values()) {
      String site = feed.key().site();
      boolean wanted =
          feed.role().isCopy()
              || (!copying.contains(site)
                  && (feed.role() != Role.STANDBY || failing.contains(site)));
      if (wanted && feed.isDue(nowMillis) && pulls.size() < room) {
        pulls.add(new Pull(feed, feed.begin(history, nowMillis)));
      }
    }
    return pulls;
  }

  /** Answers a pull, which may be this node's own. */
  public FeedPage onPull(NodeId caller, PullRequest request) {
    FeedSource source =
        request.hasSite() ? new FeedSource.OfSite(request.getSite()) : new FeedSource.OfNode(self);
    boolean sameRun = request.getRun() == run;
    if (!sameRun && !request.hasHeld()) {
      return FeedPage.newBuilder().setRun(run).setMore(true).build();
    }
    FeedPage.Builder page =
        history.page(
            source,
            sameRun ? request.getCursor() : 0,
            request.hasHeld() ? request.getHeld() : null,
            Math.max(1, Math.min(request.getMaxBytes(), MAX_PAGE_BYTES)));
    if (!owners.node(caller).map(node -> node.site().equals(self.site())).orElse(false)) {
      page.getRecordsBuilderList().forEach(HistoryRecord.Builder::clearNodes);
    }
    if (owners
        .node(caller)
        .filter(node -> owners.isMetered(self.site(), node.site()))
        .isPresent()) {
      page.getRecordsBuilderList().stream()
          .filter(HistoryRecord.Builder::hasReport)
          .forEach(
              record -> KeyReports.fit(record.getReportBuilder(), KeyReports.METERED_MINUTE_BYTES));
    }
    OptionalLong first = request.hasSite() ? firstMinute(request.getSite()) : firstOwnMinute();
    return page.setRun(run)
        .setFirstMinute(first.orElse(0))
        .setNewestMinute(history.newestMinute(source).orElse(0))
        .build();
  }

  private OptionalLong firstOwnMinute() {
    return OptionalLong.of(
        Math.min(
            startMinute, history.firstMinute(new FeedSource.OfNode(self)).orElse(startMinute)));
  }

  /** The minute since which a site reports, as far as this node knows. */
  public OptionalLong firstMinute(String site) {
    long first =
        Math.min(
            history.firstMinute(new FeedSource.OfSite(site)).orElse(Long.MAX_VALUE),
            firstMinutes.getOrDefault(site, Long.MAX_VALUE));
    if (site.equals(self.site())) {
      first = Math.min(first, firstOwnMinute().orElseThrow());
    }
    return first == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(first);
  }

  /** Takes the answer to a pull. Ignores the records in the name of another site. */
  public void onPage(Pull pull, FeedPage page, long nowMillis) {
    FeedPlan.Key key = pull.feed.key();
    pull.feed.onPage(page, nowMillis);
    if (page.getFirstMinute() > 0) {
      firstMinutes.merge(key.site(), page.getFirstMinute(), Math::min);
      if (key.source() instanceof FeedSource.OfNode) {
        siteMinutes.setFirstMinute(key.peer(), page.getFirstMinute());
      }
    }
    for (HistoryRecord record : page.getRecordsList()) {
      if (!isPlausible(History.minuteOf(record), Minutes.of(nowMillis))) {
        continue;
      }
      if (record.hasEvent()) {
        if (isOfFeed(record.getEvent(), key)) {
          history.put(record);
        }
      } else if (key.source() instanceof FeedSource.OfNode node) {
        await(node, record.getReport(), nowMillis);
      } else if (!record.getOfNode() && record.getReport().getSite().equals(key.site())) {
        offer(record);
      }
    }
    mergeIfDue(nowMillis);
  }

  /**
   * A node's feed has only its own events. A site's feed also has those of nodes that were removed
   * or renamed since, so it may use any name but that of another site's node.
   */
  private boolean isOfFeed(MeshEvent event, FeedPlan.Key key) {
    return event.getObserverSite().equals(key.site())
        && (key.source() instanceof FeedSource.OfNode node
            ? event.getObserver().equals(node.name())
            : !owners.isNameOfOtherSite(event.getObserver(), key.site()));
  }

  private static boolean isPlausible(long minute, long nowMinute) {
    return Minutes.hourOf(minute) >= History.oldestHour(nowMinute)
        && minute <= nowMinute + MAX_MINUTES_AHEAD;
  }

  /** Takes the failure of a pull. */
  public void onFailure(Pull pull, long nowMillis) {
    pull.feed.onFailure(nowMillis);
  }

  private void await(FeedSource.OfNode node, Report report, long nowMillis) {
    if (waiting.isEmpty()) {
      waitingSinceMillis = nowMillis;
    }
    waiting
        .computeIfAbsent(report.getMinute(), first -> new TreeMap<>())
        .put(node.idPrefix(), report);
    waitingBytes += report.getSerializedSize();
  }

  private void mergeIfDue(long nowMillis) {
    if (waiting.isEmpty()) {
      return;
    }
    boolean moreToCome =
        feeds.values().stream()
            .anyMatch(
                feed -> feed.role() == Role.NODE && (feed.isInFlight() || feed.isDue(nowMillis)));
    if (!moreToCome
        || Math.abs(nowMillis - waitingSinceMillis) >= MERGE_WAIT_MILLIS
        || waitingBytes > MAX_WAITING_BYTES) {
      waiting.forEach(this::merge);
      waiting.clear();
      waitingBytes = 0;
    }
  }

  private void merge(long minute, Map<Long, Report> reports) {
    List<Report> added = new ArrayList<>();
    siteMinutes.merge(minute, reports, owners, added::add).ifPresent(history::put);
    onNodeReports.accept(added);
  }

  /** Sets the receiver of the nodes' reports that this owner merges, a minute at a time. */
  public void watchNodes(Consumer<List<Report>> watcher) {
    onNodeReports = watcher;
  }

  /**
   * Keeps another node's version of a site's minute if it has more nodes. An owner also keeps it if
   * it has a node that can no longer be asked, and lacks only nodes that can. The owner then pulls
   * those nodes again, so the two versions end up united.
   */
  private void offer(HistoryRecord offered) {
    Report report = offered.getReport();
    FeedSource site = new FeedSource.OfSite(report.getSite());
    boolean larger = report.getNodeMinutes() > history.nodesIn(site, report.getMinute());
    if (offered.getNodesCount() == 0) {
      if (larger) {
        history.put(offered);
      }
      return;
    }
    Set<Long> held =
        new HashSet<>(
            history
                .report(site, report.getMinute())
                .map(HistoryRecord::getNodesList)
                .orElse(List.of()));
    Set<Long> gained = new HashSet<>(offered.getNodesList());
    gained.removeAll(held);
    if (gained.isEmpty()) {
      return;
    }
    offered.getNodesList().forEach(held::remove);
    Map<Long, PulledFeed> askable =
        feeds.values().stream()
            .filter(feed -> feed.role() == Role.NODE)
            .collect(Collectors.toMap(feed -> feed.key().peer().id().prefix(), feed -> feed));
    if (larger || (askable.keySet().containsAll(held) && !askable.keySet().containsAll(gained))) {
      history.put(offered);
      held.forEach(lost -> Optional.ofNullable(askable.get(lost)).ifPresent(PulledFeed::reset));
    }
  }

  /**
   * Returns the site's report of a minute with reports that its nodes have not handed in yet,
   * without keeping it; empty if none of them is new.
   *
   * @param reports by the id prefix of their node
   */
  public Optional<Report> preview(long minute, Map<Long, Report> reports) {
    return siteMinutes.merge(minute, reports, owners, report -> {}).map(HistoryRecord::getReport);
  }
}
