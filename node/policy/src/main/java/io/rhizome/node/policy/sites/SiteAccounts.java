// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import static io.rhizome.scheduler.placement.SiteFacts.ALL_SITES;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.UsageCounts;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.link.BackgroundTraffic;
import io.rhizome.node.mesh.link.ClosedLinks;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.link.SitePrices;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.policy.ParsedResources;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.SitePatterns;
import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.v1.SiteDetails;
import io.rhizome.v1.SiteLink;
import java.time.InstantSource;
import java.time.LocalTime;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies the prices and limits of sites to the measured traffic. Thread-safe. Only the
 * constructor, {@link #sample} and {@link #save} block.
 */
public final class SiteAccounts implements SitePrices {
  private static final double NANOS_PER_SECOND = 1e9;

  private final NodeId self;
  private final String site;
  private final LinkProfiles profiles;
  private final LinkTraffic traffic;
  private final UsageFiles files;
  private final InstantSource clock;
  private final Map<String, Sample> samples = new ConcurrentHashMap<>();
  private final Map<String, BackgroundRates> background = new ConcurrentHashMap<>();
  private final SiteBudget budget;
  private final PolicyStore policy;

  /**
   * Voters must follow each other to hand over their votes, so their sites are no leaves until
   * then.
   */
  private volatile Set<String> voterSites;

  private final ParsedResources<SiteSpecs.Site> sites =
      new ParsedResources<>(Kind.SITE.text(), SiteSpecs::parse);
  private volatile Enrollments members = Enrollments.NONE;
  private volatile SiteSpecs terms;
  private volatile MonthlyUsage usage;

  /** The traffic of this node on one link, as of the last sample. Rates are bytes per second. */
  private record Sample(long bytes, double cost, long rate, long peakRate) {
    static final Sample NONE = new Sample(0, 0, 0, 0);
  }

  /** Restores the month's usage from a directory, and follows the policy from then on. */
  public SiteAccounts(
      NodeId self,
      LinkProfiles profiles,
      PolicyStore policy,
      StateDirectory directory,
      InstantSource clock) {
    this.self = self;
    this.profiles = profiles;
    this.traffic = profiles.traffic();
    this.site = traffic.site();
    this.files = new UsageFiles(directory);
    this.clock = clock;
    this.policy = policy;
    voterSites = findVoterSites();
    this.budget = new SiteBudget(self);

    this.terms = SiteSpecs.of(policy.snapshot(), sites);
    this.usage = restoreMonth();
    var _ = PolicyWatcher.ofKinds(policy, SitePatterns::dependsOn, now -> readTerms());
  }

  /** Finds the terms of the far nodes' sites that a leaf has learned. */
  void onEnrollments(Enrollments now) {
    members = now;
    if (now.policy().lacksFarNodes()) {
      readTerms();
    }
  }

  private void readTerms() {
    synchronized (sites) {
      terms = SiteSpecs.of(members.addFarNodesTo(policy.snapshot()), sites);
    }
  }

  private MonthlyUsage restoreMonth() {
    MonthlyUsage restored = new MonthlyUsage(month(), site, self);
    files.restore(restored);
    return restored;
  }

  @Override
  public boolean isPriced(String from, String to) {
    return terms.isPriced(from, to);
  }

  @Override
  public boolean isPricedSite(String name) {
    return terms.isPricedSite(name);
  }

  @Override
  public boolean isLeaf(String name) {
    return terms.isLeaf(name) && !voterSites.contains(name);
  }

  @Override
  public boolean takesExcerpt(String name) {
    return isLeaf(name) && terms.takesExcerpt(name);
  }

  @Override
  public boolean isInFleet(String name) {
    return terms.isLeaf(name);
  }

  private Set<String> findVoterSites() {
    return policy.status().voters().stream().map(traffic::siteOf).collect(Collectors.toSet());
  }

  /** Accounts for the traffic since the last call, which was so long ago. */
  synchronized void sample(long elapsedNanos) {
    voterSites = findVoterSites();
    if (!usage.month().equals(month())) {
      save();
      usage = restoreMonth();
    }
    traffic.bySite().forEach((to, counters) -> sampleLink(to, counters, elapsedNanos));
    budget.pass(elapsedNanos);
  }

  private void sampleLink(String to, LinkTraffic.Counters counters, long elapsedNanos) {
    Sample last = samples.getOrDefault(to, Sample.NONE);
    LinkSpec link = terms.link(site, to);
    long bytes = counters.sentBytes().sum() + counters.receivedBytes().sum();
    long added = bytes - last.bytes();
    // A shorter interval would report a burst into socket buffers as the speed of the link.
    long rate = Math.round(added / Math.max(1, elapsedNanos / NANOS_PER_SECOND));
    samples.put(
        to,
        new Sample(bytes, last.cost() + link.cost(added), rate, Math.max(rate, last.peakRate())));
    Map<BackgroundTraffic.Kind, Long> unasked =
        background
            .computeIfAbsent(to, first -> new BackgroundRates())
            .sample(elapsedNanos, counters.background().totals());
    if (terms.paysForTraffic(site) && isPriced(site, to)) {
      budget.add(unasked);
    }
    if (terms.isCounted(site, to)) {
      usage.add(to, added);
    }
    if (terms.uplink(site).isMetered()) {
      usage.add(ALL_SITES, added);
    }
  }

  synchronized void save() {
    files.save(usage);
  }

  /**
   * The counts that a peer needs. Other sites need only the sums of links with a cap. A leaf sends
   * and gets only those of its own links, and gets those of the sites that are no leaves.
   */
  public UsageCounts countsFor(NodeId peer) {
    if (isInSite(peer)) {
      return usage.allCounts().toBuilder().addAllBackground(budget.ownRates()).build();
    }
    String there = traffic.siteOf(peer);
    Predicate<String> matters =
        name ->
            !isLeaf(name)
                || !(isLeaf(there) || isLeaf(site))
                || name.equals(there)
                || name.equals(site);
    return usage.siteSums(
        (from, to) -> terms.link(from, to).hasCap() && matters.test(from) && matters.test(to));
  }

  /**
   * True if this node may start an exchange with a peer of another site. A leaf calls for itself.
   */
  boolean mayCall(NodeId peer) {
    return !isLeaf(traffic.siteOf(peer));
  }

  /** The whole percent of its link's cap that each count has reached. */
  List<Long> percentsOfCaps(UsageCounts counts) {
    return counts.getCountsList().stream()
        .map(count -> {
          long capBytes = terms.link(count.getSite(), count.getTo()).capBytes();
          return Math.min(100, 100 * count.getBytes() / Math.max(1, capBytes));
        })
        .toList();
  }

  /**
   * Merges the counts that a peer may report. Only a node of this site reports those of single
   * nodes, and a leaf only those of its own links, so that it cannot spend the caps of others.
   */
  public void merge(NodeId peer, UsageCounts counts) {
    if (isInSite(peer)) {
      usage.merge(counts);
      counts.getBackgroundList().stream()
          .filter(rate -> rate.getNode().equals(peer.toString()))
          .forEach(budget::merge);
      return;
    }
    String there = traffic.siteOf(peer);
    boolean leaf = isLeaf(there);
    UsageCounts.Builder allowed = UsageCounts.newBuilder().setMonth(counts.getMonth());
    counts.getCountsList().stream()
        .filter(count -> count.getNode().isEmpty())
        .filter(count -> !leaf || count.getSite().equals(there) || count.getTo().equals(there))
        .forEach(allowed::addCounts);
    usage.merge(allowed.build());
  }

  boolean isOwnSiteLeaf() {
    return isLeaf(site);
  }

  boolean isInSite(NodeId peer) {
    return traffic.siteOf(peer).equals(site);
  }

  /** The prices and limits that policy declares. */
  public SiteSpecs terms() {
    return terms;
  }

  /** The current prices and limits of any site. */
  public SiteFacts facts(String name) {
    return terms.facts(name, timeOfDay(), to -> monthBytes(name, to));
  }

  /** The terms of the traffic between this site and another. */
  public SiteFacts.Link linkTo(String other) {
    return SiteFacts.between(site, ownFacts(), other, facts(other));
  }

  /** Adds a site's traffic of this month and its cap, as far as this site knows them. */
  public void addUsageTo(SiteDetails.Builder details, String name) {
    boolean uplink = terms.uplink(name).isMetered();
    LinkSpec link = uplink ? terms.uplink(name) : terms.link(name, site);
    boolean counted = uplink || (!name.equals(site) && terms.isCounted(site, name));
    details
        .setMonthBytes(counted ? monthBytes(name, ALL_SITES) : -1)
        .setMonthlyCapBytes(link.hasCap() ? link.capBytes() : -1);
  }

  /** The uplink of another site has carried at least what this site has counted. */
  private long monthBytes(String name, String to) {
    return Math.max(usage.bytes(name, to), to.equals(ALL_SITES) ? usage.bytes(name, site) : 0);
  }

  /** The problem of a site whose background traffic exceeds its budget. */
  Optional<Problem> budgetProblem() {
    return terms.paysForTraffic(site) ? budget.problem(site) : Optional.empty();
  }

  Optional<Problem> limitProblem() {
    return usage.limitProblem();
  }

  SiteFacts ownFacts() {
    return facts(site);
  }

  /** The links of this site that are not open, by the other site. */
  Map<String, LinkState> avoidedLinks() {
    LocalTime now = timeOfDay();
    Map<String, LinkState> avoided = terms.avoidedLinks(site, now, to -> monthBytes(site, to));
    for (String other : terms.sitesWithUplinks()) {
      LinkState state = uplinkState(other, now);
      if (state != LinkState.OPEN && !other.equals(site)) {
        avoided.putIfAbsent(other, state);
      }
    }
    return avoided;
  }

  /** The links of the members' sites that are not open. A path may pass any of them. */
  ClosedLinks closedLinks(MembershipView view) {
    LocalTime now = timeOfDay();
    Map<String, Map<String, LinkState>> bySite = new HashMap<>();
    for (NodeId member : view.members().keySet()) {
      bySite.computeIfAbsent(
          traffic.siteOf(member),
          name -> terms.avoidedLinks(name, now, to -> monthBytes(name, to)));
    }
    bySite.values().removeIf(Map::isEmpty);
    return new ClosedLinks(bySite);
  }

  private LinkState uplinkState(String name, LocalTime now) {
    return terms.uplink(name).state(now, monthBytes(name, ALL_SITES));
  }

  /**
   * Describes the links of this site that carried traffic or that policy describes, and its uplink.
   */
  List<SiteLink> links(MembershipView view) {
    Map<String, List<Long>> rtts = new HashMap<>();
    for (Member peer : view.members().values()) {
      if (peer.status().usable() && peer.rttNanos() >= 0) {
        rtts.computeIfAbsent(traffic.siteOf(peer.id()), name -> new ArrayList<>())
            .add(TimeUnit.NANOSECONDS.toMicros(peer.rttNanos()));
      }
    }
    SortedMap<String, LinkTraffic.Counters> known = traffic.bySite();
    terms.links(site).keySet().forEach(to -> known.putIfAbsent(to, new LinkTraffic.Counters()));
    if (terms.sitesWithUplinks().contains(site)) {
      known.put(ALL_SITES, new LinkTraffic.Counters());
    }
    List<SiteLink> links = new ArrayList<>();
    known.forEach(
        (to, counters) -> links.add(describe(to, counters, rtts.getOrDefault(to, List.of()))));
    return links;
  }

  private SiteLink describe(String to, LinkTraffic.Counters counters, List<Long> rttsMicros) {
    LinkSpec link = terms.link(site, to);
    Sample sample = samples.getOrDefault(to, Sample.NONE);
    long monthBytes = usage.bytes(site, to);
    LocalTime now = timeOfDay();
    LinkState state =
        Stream.of(link.state(now, monthBytes), uplinkState(site, now), uplinkState(to, now))
            .filter(each -> each != LinkState.OPEN)
            .findFirst()
            .orElse(LinkState.OPEN);
    return SiteLink.newBuilder()
        .setTo(to)
        .setRttMicros(
            rttsMicros.stream().sorted().skip(rttsMicros.size() / 2).findFirst().orElse(-1L))
        .setSentBytes(counters.sentBytes().sum())
        .setReceivedBytes(counters.receivedBytes().sum())
        .setRequests(counters.requests().sum())
        .setCost(sample.cost())
        .setBytesPerSecond(sample.rate())
        .setPeakBytesPerSecond(sample.peakRate())
        .setMonthBytes(terms.isCounted(site, to) ? monthBytes : -1)
        .setMonthCost(link.cost(monthBytes))
        .setMonthlyCapBytes(link.hasCap() ? link.capBytes() : -1)
        .setState(state.name())
        .setLinkClass(className(isPriced(site, to), profiles.isThin(site, to)))
        .addAllBackground(background.getOrDefault(to, new BackgroundRates()).describe())
        .build();
  }

  private static String className(boolean priced, boolean thin) {
    if (priced) {
      return thin ? "PRICED_AND_THIN" : "PRICED";
    }
    return thin ? "THIN" : "WIDE";
  }

  private YearMonth month() {
    return YearMonth.from(clock.instant().atOffset(ZoneOffset.UTC));
  }

  private LocalTime timeOfDay() {
    return LocalTime.ofInstant(clock.instant(), ZoneOffset.UTC);
  }
}
