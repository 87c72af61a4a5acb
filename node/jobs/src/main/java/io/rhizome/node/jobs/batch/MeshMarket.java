// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.GetQuoteRequest;
import io.rhizome.mesh.v1.GetQuoteResponse;
import io.rhizome.mesh.v1.JobQuoteServiceGrpc;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.block.Block;
import io.rhizome.node.jobs.plan.Tariff;
import io.rhizome.node.jobs.site.ItemRunner;
import io.rhizome.node.jobs.site.ItemRunner.Answered;
import io.rhizome.node.jobs.site.ItemRunner.Outcome;
import io.rhizome.node.jobs.site.Market;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.placement.JobCopies;
import io.rhizome.node.policy.sites.SiteAccounts;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.scheduler.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/** The {@link Market} of the mesh: prices from policy, and quotes from the sites. Thread-safe. */
final class MeshMarket implements Market {
  private static final double BYTES_PER_GB = 1e9;
  private static final Duration CALL_TIME = Duration.ofSeconds(5);

  /** A dry run measures no further item after this time. */
  private static final long MEASURE_NANOS = TimeUnit.SECONDS.toNanos(20);

  /** The time for which a survey is reused, since each item and each claim reads one. */
  private static final long SURVEY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final Membership membership;
  private final KnownMembers members;
  private final PeerCalls peers;
  private final Serving serving;
  private final ModelNames names;
  private final LongSupplier nanoClock;
  private final String home;
  private final SiteAccounts accounts;
  private final EligibleSites eligible;
  private final JobRights rights;
  private final RunSamples samples;
  private final ItemRunner items;
  private final SiteQuotes quotes;
  private final ItemMeter meter;
  private final Map<List<Object>, SiteSurvey> surveys = new HashMap<>();
  private final IdentityHashMap<SiteSurvey, Set<String>> pools = new IdentityHashMap<>();
  private long surveyedNanos;

  /**
   * Creates the market.
   *
   * @param own answers for this node
   * @param items runs items without measuring them
   */
  MeshMarket(
      NodeId self,
      Membership membership,
      KnownMembers members,
      PeerCalls peers,
      Serving serving,
      ModelNames names,
      LongSupplier nanoClock,
      String home,
      SiteAccounts accounts,
      EligibleSites eligible,
      JobRights rights,
      JobCopies copies,
      RunSamples samples,
      QuoteService own,
      ItemRunner items) {
    this.membership = membership;
    this.members = members;
    this.peers = peers;
    this.serving = serving;
    this.names = names;
    this.nanoClock = nanoClock;
    this.home = home;
    this.accounts = accounts;
    this.eligible = eligible;
    this.rights = rights;
    this.samples = samples;
    this.items = items;
    QuoteCache answers =
        new QuoteCache(
            (id, request) -> id.equals(self) ? own.quote(request) : ask(id, request), nanoClock);
    this.quotes = new SiteQuotes(home, answers, samples, accounts::facts, copies::denialReason);
    this.meter = new ItemMeter(membership, this::survey, home);
    this.surveyedNanos = nanoClock.getAsLong();
  }

  private CompletableFuture<GetQuoteResponse> ask(NodeId peer, GetQuoteRequest request) {
    return peers.call(
        peer, JobQuoteServiceGrpc.getGetQuoteMethod(), request, PeerCalls.within(CALL_TIME));
  }

  static double cost(double pricePerGb, double bytes) {
    return pricePerGb * bytes / BYTES_PER_GB;
  }

  /** Returns a recent survey for a job. */
  synchronized SiteSurvey survey(JobSpec spec) {
    if (nanoClock.getAsLong() - surveyedNanos >= SURVEY_NANOS) {
      surveys.clear();
      pools.clear();
      surveyedNanos = nanoClock.getAsLong();
    }
    return surveys.computeIfAbsent(
        List.of(spec.model(), spec.version(), spec.tenant(), spec.source().region()),
        first -> {
          Request request =
              eligible
                  .request(spec)
                  .orElseGet(() -> Request.entering(spec.model(), spec.version(), 0));
          return SiteSurvey.of(
              serving.view(request),
              membership.get().members().keySet(),
              request,
              names.current(spec.model(), 0).version(),
              at -> rights.checkSite(at, spec));
        });
  }

  @Override
  public Optional<List<Quote>> quotes(JobSpec spec) {
    return quotes.of(survey(spec), members.all().stream().map(KnownMember::site).toList());
  }

  /** An engine has slots for each model. All other models share the executors of their holders. */
  @Override
  public synchronized Set<String> pool(JobSpec spec) {
    return pools.computeIfAbsent(
        survey(spec), survey -> survey.pool(home, serving.isOfEngines(survey.key().model())));
  }

  @Override
  public String home() {
    return home;
  }

  @Override
  public boolean hasPrices() {
    return accounts.terms().hasPrices();
  }

  @Override
  public Tariff tariff(String site) {
    return new Tariff(accounts.terms().dailyPrices(site));
  }

  @Override
  public double transferCost(String site, double bytes) {
    return cost(accounts.terms().pricePerGb(home, site), bytes);
  }

  /** Runs an item, and measures it if its job is metered. */
  CompletableFuture<Outcome> run(Job job, byte[] item, int tries) {
    return meters(job.spec()) ? runMeasured(job, item, tries) : items.run(job, item, tries);
  }

  private CompletableFuture<Outcome> runMeasured(Job job, byte[] item, int tries) {
    long begun = nanoClock.getAsLong();
    int itemBytes = item.length;
    int count = Block.sizeOf(item);
    return items
        .run(job, item, tries)
        .thenApply(outcome -> {
          if (!(outcome instanceof Answered plain)) {
            return outcome;
          }
          Answered answered = meter.measure(job.spec(), plain, nanoClock.getAsLong() - begun);
          samples.add(
              survey(job.spec()).key().model(),
              answered.site(),
              ItemMeter.sample(answered, itemBytes).scaledTo(itemBytes / count));
          return answered;
        });
  }

  @Override
  public void measure(Job job, List<byte[]> drawn, long meanBytes) throws InterruptedException {
    long endNanos = nanoClock.getAsLong() + MEASURE_NANOS;
    IdentityHashMap<byte[], CompletableFuture<Outcome>> runs = new IdentityHashMap<>();
    Map<String, List<Sample>> bySite = new HashMap<>();
    for (byte[] item : drawn) {
      try {
        if (runs.computeIfAbsent(item, first -> runMeasured(job, item, 0))
                .get(endNanos - nanoClock.getAsLong(), TimeUnit.NANOSECONDS)
            instanceof Answered answered) {
          if (bySite.isEmpty()) {
            // The first run is often slow, so it stands for no other draw.
            runs.clear();
          }
          bySite
              .computeIfAbsent(answered.site(), first -> new ArrayList<>())
              .add(ItemMeter.sample(answered, item.length));
        }
      } catch (ExecutionException | TimeoutException e) {
        // The estimate then rests on the items so far, or on what the sites have measured before.
        break;
      }
    }
    String model = survey(job.spec()).key().model();
    bySite.forEach((site, some) -> samples.set(model, site, Sample.ofMeanItem(some, meanBytes)));
  }
}
