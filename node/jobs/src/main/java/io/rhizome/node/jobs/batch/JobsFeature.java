// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.executor.example.VectorProbe;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobTimer;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.NoJobs;
import io.rhizome.node.jobs.block.BlockLimit;
import io.rhizome.node.jobs.cluster.IgniteSite;
import io.rhizome.node.jobs.cluster.IsolatedIgnite;
import io.rhizome.node.jobs.cluster.SiteNode;
import io.rhizome.node.jobs.cluster.SitePeer;
import io.rhizome.node.jobs.cluster.StoreFault;
import io.rhizome.node.jobs.journal.JobsDirectory;
import io.rhizome.node.jobs.journal.Journal;
import io.rhizome.node.jobs.previous.PreviousExpiry;
import io.rhizome.node.jobs.site.JobContext;
import io.rhizome.node.jobs.site.JobRunner;
import io.rhizome.node.jobs.site.JournalReconciler;
import io.rhizome.node.jobs.site.Offloader;
import io.rhizome.node.jobs.site.PlacementConditions;
import io.rhizome.node.jobs.site.SiteClock;
import io.rhizome.node.jobs.site.SiteJobs;
import io.rhizome.node.jobs.site.StartConditions;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.members.Places;
import io.rhizome.node.mesh.paths.PeerPaths;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.mesh.transport.RelayRule;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.placement.JobCopies;
import io.rhizome.node.models.vectors.VectorsFeature;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.policy.sites.SiteAccounts;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.openai.LanguageModels;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.node.serving.ports.rest.ClientRoutes;
import io.rhizome.node.serving.ports.rest.RestRoutes;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts, stores and runs batch jobs. Create, start and close it on one thread.
 *
 * <p>Job calls have their own pool, because a slow site or client can hold a thread for minutes.
 * Calls within a site have a second pool: a submission holds a job thread while it waits for them,
 * so two nodes with a shared pool could deadlock.
 */
public final class JobsFeature implements Feature, ClientRoutes {
  private static final Logger log = LoggerFactory.getLogger(JobsFeature.class);
  private static final Duration ITEM_TIMEOUT = Duration.ofSeconds(30);

  private static final int MAX_NAMED_NODES = 3;
  private static final long JOB_BYTES = 1L << 30;

  private final boolean enabled;
  private final GrpcSitePeers peers;
  private final Membership membership;
  private final SitePolls polls;
  private final IgniteSite site;
  private final JobRunner runner;
  private final JournalReconciler reconciler;
  private final Offloader offloader;
  private final SiteBoundJobs kept;
  private final Supplier<Optional<Problem>> lateJobs;
  private final Supplier<Optional<Problem>> unwrittenSummary;
  private final BooleanSupplier survivesStepBack;
  private final QuoteService quoteService;
  private final SiteJobService service;
  private final JobExchangeService exchange;
  private final TenantJobs tenantJobs;
  private final JobService publicService;
  private final JobStoreService storeService;
  private final Executor jobThreads;
  private final Executor siteThreads;

  private boolean closed;

  /**
   * Loads the journal. Nothing runs before {@link #start}. Peers reach its store at {@code host}.
   */
  public JobsFeature(
      ThisNode node,
      NodeConfig config,
      Path directory,
      StateDirectory state,
      Membership membership,
      KnownMembers members,
      PolicyEnrolledMembers enrolled,
      MeshTls tls,
      MeshChannels channels,
      Access access,
      PolicyRouting routing,
      Serving serving,
      ServedModels served,
      Ingress ingress,
      SiteAccounts accounts,
      Supplier<String> host,
      JobCopies copies,
      VectorsFeature vectors,
      EventLoops loops,
      ShutdownSequence shutdown)
      throws IOException {
    NodeRuntime runtime = loops.runtime();
    this.jobThreads = runtime.blockingPool(shutdown, "jobs-calls");
    this.siteThreads = runtime.blockingPool(shutdown, "jobs-peers");
    Executor copying = runtime.blockingPool(shutdown, "jobs-copies");
    NodeConfig.Jobs limits = config.jobs();
    String self = node.id().toString();
    String name = node.site();

    JobsDirectory.open(directory, warning -> log.warn("jobs: {}", warning));
    this.enabled = limits.enabled();
    this.peers =
        new GrpcSitePeers(
            channels, membership, name, relaysOfSite(membership, routing), runtime::nanos);
    this.membership = membership;
    JobTimer timer = (delay, task) -> runtime.delayed(delay).execute(task);
    this.polls = new SitePolls(new PolledSite(), timer, runtime::nanos);
    Journal journal =
        Journal.open(directory.resolve("journal"), limits.maxBytes(), runtime::nanos, log::warn);
    this.survivesStepBack =
        () -> PreviousExpiry.keepsAll(journal, Instant.ofEpochMilli(runtime.wallMillis()));
    SiteClock clock = new SiteClock(runtime::wallMillis, runtime::nanos, peers::clocks);
    AnswerEmbedders embedders = new AnswerEmbedders(vectors::fingerprintOf, vectors::isExempt);
    this.site =
        new IgniteSite(
            new SiteNode(
                self,
                directory,
                host,
                free(limits.port()),
                free(limits.dataPort()),
                peers::neighbours,
                tls.among(peer -> peer.equals(node.id()) || peers.isOfSite(peer)),
                limits.forced(),
                limits.forgetNodeAfter(),
                peer -> enrolled.current().revoked(NodeId.parse(peer)).isPresent(),
                clock::isPast,
                embedders),
            IsolatedIgnite::new,
            runtime::nanos,
            timer);
    JobRights rights =
        new JobRights(enrolled::current, model -> served.names().current(model, 0).model());
    Function<JobSpec, Optional<String>> beyondRights =
        spec -> rights.checkThisNode(node.id(), name, spec);
    this.service =
        new SiteJobService(
            journal,
            rights,
            this::reportTo,
            runtime::wallMillis,
            peer -> enabled && peers.isOfSite(peer),
            runtime::nanos);
    String region = node.region();
    EligibleSites offers =
        new EligibleSites(
            () -> serving.view().current(runtime.nanos()),
            served.names(),
            name,
            region,
            () ->
                members.all().stream()
                    .filter(member -> member.site().equals(node.site()))
                    .allMatch(member -> Places.isEncrypted(member.labels())),
            runtime);
    InferenceItemRunner items =
        new InferenceItemRunner(
            ingress,
            serving.inFlightBytes(),
            (spec, request) ->
                kept()
                    .avoided(spec, request, serving.view(request))
                    .orElseGet(() -> offers.avoided(spec, request)),
            region,
            ITEM_TIMEOUT.toNanos(),
            config.request().maxBytes());
    RunSamples samples = new RunSamples();
    this.quoteService =
        new QuoteService(
            serving, copies, samples, name, config.executorConfig().workers(), this::refusal);
    MeshMarket market =
        new MeshMarket(
            node.id(),
            membership,
            members,
            channels.calls(Lane.CONTROL),
            serving,
            served.names(),
            runtime::nanos,
            name,
            accounts,
            offers,
            rights,
            copies,
            samples,
            quoteService,
            items);
    JobContext context =
        new JobContext(self, site, journal, peers, clock, copying, market, embedders);
    this.lateJobs = () -> LateJobs.problem(name, context.schedulers().late());
    this.unwrittenSummary =
        () ->
            site.summaryFault()
                .filter(fault -> state.failure().isEmpty())
                .map(fault -> summaryProblem(node, fault));
    this.offloader =
        new Offloader(
            context,
            name,
            region,
            new GrpcOtherSites(
                channels, membership, offers, offers::relayRule, rights, runtime::nanos));
    PlacementConditions conditions =
        new PlacementConditions(
            node.name(), runtime.wall(), new MainsPower(MainsPower.SUPPLIES, runtime::nanos));
    this.kept = new SiteBoundJobs(offloader, market, copies);
    StartConditions withinRights = job -> beyondRights.apply(job.spec());
    this.runner =
        new JobRunner(context, market::run, withinRights.and(conditions).and(offloader).and(kept));
    this.reconciler = new JournalReconciler(context, runner, timer);
    SiteJobs.Limits most =
        new SiteJobs.Limits(
            config.request().maxBytes(),
            JOB_BYTES,
            // Release 0.6 cannot read a job in blocks.
            spec -> enrolled.isUpgradeFinished() ? BlockLimit.of(served, spec) : BlockLimit.SINGLE);
    Jobs jobs =
        enabled
            ? new SiteJobs(
                context,
                most,
                spec -> beyondRights.apply(spec).or(() -> offers.denialReason(spec)),
                this::waiting,
                runner::wake)
            : new NoJobs();
    this.exchange = new JobExchangeService(jobs, rights, membership, runtime::nanos);
    LanguageModels languageModels =
        new LanguageModels(served, access, serving.engineNames(), serving.engineDetails());
    this.tenantJobs =
        new TenantJobs(
            jobs,
            access,
            served.names(),
            languageModels::meshName,
            model -> embedderVersion(served, model),
            runtime);
    this.publicService = new JobService(tenantJobs, loops::timers, jobThreads);
    this.storeService = new JobStoreService(jobs, journal, site);
    shutdown.add(this::close);
  }

  /** Returns a name's current version if that is known to be a stored embedder, else 0. Blocks. */
  private static long embedderVersion(ServedModels served, String name) {
    Target current = served.names().current(name, 0);
    if (current.version() == 0 || served.isOfEngine(current.model())) {
      return 0;
    }
    return served
        .manifestOf(current)
        .thenApply(manifest -> VectorProbe.embeds(manifest) ? current.version() : 0)
        .exceptionally(notServed -> 0L)
        .join();
  }

  /** True if release 0.6 would let all jobs of this node run to their end. Does not block. */
  public boolean survivesStepBack() {
    return !enabled || survivesStepBack.getAsBoolean();
  }

  /** Lets the constructor refer to the field before it is set. */
  private SiteBoundJobs kept() {
    return kept;
  }

  /** Returns why this node accepts no part of another site's job; empty if it does. */
  private String refusal() {
    return enabled
        ? site.warning()
            .filter(fault -> fault.kind() != StoreFault.Kind.STARTING)
            .map(StoreFault::message)
            .orElse("")
        : "jobs are off there";
  }

  private List<String> waiting(Job job) {
    List<String> reasons = new ArrayList<>(offloader.waiting(job));
    reasons.addAll(runner.waiting(job));
    return reasons;
  }

  private static int free(int port) throws IOException {
    if (port != 0) {
      return port;
    }
    try (ServerSocket any = new ServerSocket(0)) {
      return any.getLocalPort();
    }
  }

  /** Allows the relays that every job of this site may pass, whatever its route is. */
  private static RelayRule relaysOfSite(Membership membership, PolicyRouting routing) {
    return relay -> {
      MembershipView view = membership.get();
      Member self = view.members().get(view.self());
      return self != null && routing.mayCarry(self, relay)
          ? null
          : "a site's jobs stay within its residencyZone and securityLevel";
    };
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(
        PeerService.of(service).with(SiteJobService.blockingOn(siteThreads)),
        PeerService.of(exchange).blockingOn(jobThreads),
        PeerService.of(quoteService));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(publicService::definition, JobService.PERMISSIONS).blockingOn(jobThreads),
        PublicService.of(storeService, MethodPermissions.forOperators()).blockingOn(jobThreads));
  }

  @Override
  public void addClientRoutes(RestRoutes routes) {
    new JobEndpoints(routes, tenantJobs, jobThreads).add();
  }

  @Override
  public boolean isBusy() {
    return enabled && site.isBusy();
  }

  @Override
  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>();
    if (enabled) {
      site.warning()
          .ifPresent(fault -> problems.add(storeProblem(fault, membership.get(), peers::isOfSite)));
      unwrittenSummary.get().ifPresent(problems::add);
      lateJobs.get().ifPresent(problems::add);
    }
    return problems;
  }

  /** Ignite has connections of its own, which pass no relay. */
  static Problem storeProblem(StoreFault fault, MembershipView view, Predicate<NodeId> isOfSite) {
    List<NodeId> relayed =
        view.members().values().stream()
            .filter(member -> member.reachability() instanceof Reachability.Via)
            .map(Member::id)
            .filter(isOfSite)
            .limit(MAX_NAMED_NODES)
            .toList();
    return relayed.isEmpty()
        ? ProblemKind.JOBS_UNAVAILABLE.ofThisNode(fault.message(), fault.remedy())
        : ProblemKind.JOBS_UNAVAILABLE.ofThisNode(
            fault.message()
                + "; the store needs direct links, and only relays lead to "
                + PeerPaths.namesOf(view, relayed),
            "link all nodes of the site directly, or give each group that is linked a site of its own; otherwise "
                + fault.remedy());
  }

  private static Problem summaryProblem(ThisNode node, String fault) {
    String name = node.name();
    return ProblemKind.DISK_FULL.of(
        name + " jobs",
        node.site(),
        "the site's job store stays open, because node %s cannot write its summary: %s"
            .formatted(name, fault),
        "free space on the disk of the node's directory, or make jobs/ignite in it writable; the store then closes by itself");
  }

  @Override
  public void start() {
    if (!enabled) {
      return;
    }
    site.start(this::onOpening);
    membership.onChange(view -> polls.onMembership());
    polls.start();
    runner.start();
    reconciler.start();
    offloader.start();
  }

  private void onOpening() {
    polls.wake();
    runner.wake();
    reconciler.wake();
    offloader.wake();
  }

  private SitePeer.Part reportTo(NodeId peer) {
    polls.onPolledBy(peer);
    return site.part();
  }

  private final class PolledSite implements SitePolls.Subject {
    @Override
    public Set<NodeId> livePeers() {
      return peers.livePeers();
    }

    @Override
    public CompletableFuture<Boolean> poll(NodeId peer) {
      return peers.poll(peer);
    }

    @Override
    public boolean isClosed() {
      return site.isClosed();
    }

    @Override
    public void onPeersChanged() {
      site.onPeersChanged();
    }

    @Override
    public void onRound() {
      kept.reportDemand();
    }
  }

  @Override
  public void drain() {
    publicService.endWatches();
  }

  @Override
  public void stopWork() {
    drain();
    close();
  }

  private synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    polls.stop();
    offloader.close();
    reconciler.close();
    runner.close();
    site.close();
  }
}
