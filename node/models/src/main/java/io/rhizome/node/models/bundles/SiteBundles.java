// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.BundleLedger;
import io.rhizome.mesh.v1.BundlePeerServiceGrpc;
import io.rhizome.mesh.v1.GetBundleRequest;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.ClockReading;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.RoundDriver;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.bundles.BundleOpener.ExcerptAtVoterException;
import io.rhizome.node.models.bundles.format.BundleException;
import io.rhizome.node.models.bundles.format.BundleHead;
import io.rhizome.node.models.support.BoundedWait;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.quorum.DeliveredPolicy;
import io.rhizome.node.policy.revocations.Revocations;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import io.rhizome.v1.BundleHeader;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the bundles that this node has taken, applies them, and exchanges them with the other nodes
 * of its site. A label names the kept bundles, and a peer fetches those that it has not seen.
 *
 * <p>Writing the {@link Ledger} commits a bundle. Rounds finish whatever a crash or a failure has
 * left to do, and stop once nothing is left. Thread-safe.
 */
final class SiteBundles implements RoundDriver.Rounds, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SiteBundles.class);
  private static final String LABEL = "bundles";
  private static final Pattern ID = Pattern.compile("[0-9a-f]{12}");
  private static final Duration CALL_LIMIT = Duration.ofSeconds(10);
  private static final String APPLYING = "policy";

  /** In a small mesh, anti-entropy also repairs a lost update of gossip within this time. */
  private static final Duration COPIES_LIMIT = Duration.ofSeconds(15);

  private static final StateFormat<ByteString> START =
      StateFormat.derived(new StateFormat.Codec<>(ByteString::toByteArray, ByteString::copyFrom));

  private final NodeAdvertisement advertisement;
  private final Membership membership;
  private final PeerCalls peers;
  private final PolicyStore store;
  private final Revocations revocations;
  private final PolicyRouting routing;
  private final NodeRuntime runtime;
  private final OwnSite site;
  private final BundleOpener opener;
  private final DeliveredPolicy policy;
  private final StateDirectory directory;
  private final StateFile<BundleLedger> file;
  private final BundleLoads loads;
  private final Retries retries;
  private final RoundDriver driver;
  private final ConfirmationAge age = new ConfirmationAge();

  /** The present offers that failed verification, as those do that are older than this node. */
  private final Set<Offer> refused = ConcurrentHashMap.newKeySet();

  private final AtomicLong taken = new AtomicLong();
  private volatile Ledger ledger;

  /** While a bundle waits, no other is fetched. Only rounds write it. */
  private volatile @Nullable Waiting waiting;

  /**
   * A verified bundle that waits for the news of the site's copies, which gossip may bring after
   * the offer.
   *
   * @param offered the ids of all bundles that were offered when the wait began
   */
  private record Waiting(
      Offer offer, ByteString start, List<Item> missing, long endNanos, List<String> offered) {}

  /** A bundle that a peer advertises. */
  private record Offer(NodeId peer, String id) {
    String step() {
      return id + " " + peer;
    }
  }

  SiteBundles(
      OwnSite site,
      BundleOpener opener,
      DeliveredPolicy policy,
      BundleLoads loads,
      StateDirectory state,
      NodeAdvertisement advertisement,
      Membership membership,
      PeerCalls peers,
      PolicyStore store,
      Revocations revocations,
      PolicyRouting routing,
      NodeRuntime runtime) {
    this.advertisement = advertisement;
    this.membership = membership;
    this.peers = peers;
    this.store = store;
    this.revocations = revocations;
    this.routing = routing;
    this.runtime = runtime;
    this.site = site;
    this.opener = opener;
    this.policy = policy;
    directory = state.in("bundles");
    file =
        directory.file(
            "ledger",
            StateFormat.fetched(
                new StateFormat.Codec<>(BundleLedger::toByteArray, BundleLedger::parseFrom)));
    ledger = file.read().map(Ledger::new).orElse(Ledger.EMPTY);
    this.loads = loads;
    retries = new Retries(runtime::nanos);
    driver = runtime.rounds("bundles", this);
  }

  void start() {
    advertise();
    membership.onChange(view -> wake());
    wake();
  }

  private void wake() {
    if (!driver.wake()) {
      driver.onEvent();
    }
  }

  private void advertise() {
    advertisement.setMeasured(LABEL, String.join(",", ledger.keptIds()));
  }

  ItemChoice choose(OpenedBundle bundle) {
    return new ItemChoice(
        store.snapshot(), revocations, routing, runtime.wallMillis(), site, ledger, bundle);
  }

  boolean hasSeen(OpenedBundle bundle) {
    return ledger.hasSeen(bundle.head().id());
  }

  /** Returns whether a bundle shows that this node's policy was the newest later than is known. */
  boolean confirms(OpenedBundle bundle) {
    return bundle.version() == store.snapshot().version()
        && !policy.isSuperseded(bundle.epoch())
        && ledger.takesConfirmation(
            bundle.version(), bundle.head().header().getConfirmedMillis(), runtime.wallMillis());
  }

  /**
   * Commits a bundle. Blocks.
   *
   * @param items its wanted items, which the site holds
   * @param imported true at the node that took in the files
   */
  synchronized void record(OpenedBundle bundle, List<Item> items, boolean imported)
      throws IOException {
    BundleHeader header = bundle.head().header();
    String id = bundle.head().id();
    long newVersion = bundle.notNewer() == null ? bundle.version() : 0;
    Ledger next =
        ledger
            .with(
                BundleLedger.Kept.newBuilder()
                    .setId(id)
                    .setWrittenMillis(bundle.writtenMillis())
                    .setPolicyVersion(versionToKeep(bundle))
                    .build())
            .withBrought(items.stream().map(Item::id).toList())
            .withLoads(
                items.stream()
                    .filter(item -> !item.isRelease())
                    .map(item -> load(item, imported, newVersion))
                    .toList());
    if (!policy.isSuperseded(bundle.epoch())) {
      next =
          next.withConfirmation(
              bundle.version(), header.getConfirmedMillis(), runtime.wallMillis());
    }
    try {
      directory.file(id, START).write(bundle.start());
      file.write(next.stored());
      ledger = next;
    } finally {
      deleteUnkept();
    }
    age.reset();
    taken.incrementAndGet();
    log.info(
        "took bundle {}, with policy version {} and {} items", id, bundle.version(), items.size());
    advertise();
  }

  /**
   * Returns the version that rounds restore from a bundle; 0 if none. A version that the node has
   * already counts too, because a leaf saves no blank versions, and loses them in a power cut.
   */
  private long versionToKeep(OpenedBundle bundle) {
    boolean reached =
        bundle.version() <= store.snapshot().version() && !policy.isSuperseded(bundle.epoch());
    return bundle.notNewer() == null || reached ? bundle.version() : 0;
  }

  private BundleLedger.Load load(Item item, boolean imported, long policyVersion) {
    return BundleLedger.Load.newBuilder()
        .setModel(item.model())
        .setVersion(item.version())
        .setManifest(item.id())
        .setFirst(
            imported
                && site.copies(item.model(), true).stream()
                    .noneMatch(held -> held.state().isServed()))
        .setPolicyVersion(policyVersion)
        .build();
  }

  private void deleteUnkept() {
    try {
      for (String name : directory.names()) {
        if (ID.matcher(name).matches() && !ledger.keptIds().contains(name)) {
          directory.file(name, START).delete();
        }
      }
    } catch (IOException e) {
      log.warn("an old bundle stays until the next one comes: {}", e.getMessage());
    }
  }

  /**
   * Applies the policy and revocations of a recorded bundle, and begins its loads. Rounds retry a
   * failure. Blocks.
   */
  void apply(OpenedBundle bundle) throws PolicyException {
    try {
      if (bundle.notNewer() == null) {
        policy.adopt(bundle.policy(), bundle.epoch());
      }
    } finally {
      // These come second, because policy may have enrolled their signers.
      int _ = revocations.merge(newRevocations(bundle).stream().map(PolicyCodec::encode).toList());
      wake();
    }
  }

  /** Returns the bundle's revocations that this node lacks. */
  List<Origin> newRevocations(OpenedBundle bundle) {
    return bundle.revocations().stream().filter(revocations.current()::lacks).toList();
  }

  /** Returns the start of a kept bundle for a node of this site. Blocks. */
  Optional<ByteString> startFor(NodeId peer, String id) {
    return site.contains(peer) && ledger.keptIds().contains(id)
        ? directory.file(id, START).read()
        : Optional.empty();
  }

  /**
   * Returns the time since a bundle's writer knew that this node's policy was the newest; {@link
   * Long#MAX_VALUE} if none did.
   */
  long policyAgeNanos() {
    BundleLedger known = ledger.stored();
    if (known.getConfirmedMillis() == 0
        || store.snapshot().version() < known.getConfirmedVersion()) {
      return Long.MAX_VALUE;
    }
    return age.nanos(known.getConfirmedMillis(), ClockReading.of(runtime));
  }

  void addMetrics(MeterRegistry registry) {
    FunctionCounter.builder("rhizome.bundles.taken", taken, AtomicLong::doubleValue)
        .description("Bundles that this node took, from a file or from its site")
        .register(registry);
    Gauge.builder(
            "rhizome.bundle.written.timestamp.seconds",
            () ->
                ledger.stored().getKeptList().stream()
                        .mapToLong(BundleLedger.Kept::getWrittenMillis)
                        .max()
                        .orElse(0)
                    / 1e3)
        .description("When the newest bundle here was written; 0 for none")
        .register(registry);
    Gauge.builder("rhizome.bundle.loads.waiting", () -> ledger.stored().getLoadsCount())
        .description("Models from bundles that have yet to be loaded")
        .register(registry);
  }

  List<Problem> problems() {
    return driver.isRunning() ? retries.problem().or(loads::problem).stream().toList() : List.of();
  }

  private List<Offer> offers() {
    List<Offer> offers = new ArrayList<>();
    for (Member peer : membership.get().members().values()) {
      String label = peer.state().labels().get(LABEL);
      if (label != null
          && peer.status().usable()
          && !peer.id().equals(site.self())
          && site.contains(peer.id())) {
        Stream.of(label.split(",", -1))
            .limit(Ledger.MAX_KEPT)
            .filter(id -> ID.matcher(id).matches() && !ledger.hasSeen(id))
            .forEach(id -> offers.add(new Offer(peer.id(), id)));
      }
    }
    return offers;
  }

  private Optional<BundleLedger.Kept> unapplied() {
    return ledger.aheadOf(store.snapshot().version());
  }

  @Override
  public boolean hasWork() {
    return ledger.stored().getLoadsCount() > 0
        || waiting != null
        || unapplied().isPresent()
        || !refused.containsAll(offers());
  }

  @Override
  public long intervalNanos() {
    return TimeUnit.SECONDS.toNanos(1);
  }

  @Override
  public boolean canSleep() {
    return waiting == null && retries.problem().or(loads::problem).isPresent();
  }

  @Override
  public void runRound() {
    List<Offer> offers = offers();
    Optional<BundleLedger.Kept> unapplied = unapplied();
    refused.retainAll(offers);
    retries.retain(
        Stream.concat(offers.stream().map(Offer::step), unapplied.map(kept -> APPLYING).stream())
            .toList());
    if (unapplied.isPresent() && retries.isDue(APPLYING)) {
      applyAgain(unapplied.get());
    }
    List<String> waitedLongEnough = endWaitIfDue();
    for (Offer offer : offers) {
      if (waiting == null
          && !ledger.hasSeen(offer.id())
          && !refused.contains(offer)
          && retries.isDue(offer.step())) {
        take(offer, null, !waitedLongEnough.contains(offer.id()));
      }
    }
    loads.advance(ledger.stored().getLoadsList()).forEach(load -> update(now -> now.without(load)));
  }

  private synchronized void update(UnaryOperator<Ledger> change) {
    ledger = change.apply(ledger);
    file.writeEventually(ledger.stored());
  }

  private void applyAgain(BundleLedger.Kept kept) {
    try {
      OpenedBundle bundle =
          opener.open(
              directory
                  .file(kept.getId(), START)
                  .read()
                  .orElseThrow(() -> new BundleException("its file is lost")));
      if (bundle.notNewer() != null && bundle.version() > store.snapshot().version()) {
        throw new BundleException(bundle.notNewer());
      }
      apply(bundle);
    } catch (BundleException | PolicyException e) {
      retries.onFailure(
          APPLYING,
          "a bundle brought policy version %d, which the node has not applied: %s"
              .formatted(kept.getPolicyVersion(), e.getMessage()),
          "write a new bundle, and run `rhizome bundle import FILE` at the site");
    }
  }

  /**
   * Takes the waiting bundle if its copies show or its time is up. Returns the ids of the bundles
   * that have waited for the whole time with it.
   */
  private List<String> endWaitIfDue() {
    Waiting first = waiting;
    if (first == null) {
      return List.of();
    }
    boolean shown =
        first.missing().stream().allMatch(item -> site.holds(item.model(), item.id(), false));
    if (!shown && runtime.nanos() - first.endNanos() < 0) {
      return List.of();
    }
    waiting = null;
    if (!ledger.hasSeen(first.offer().id())) {
      take(first.offer(), first.start(), false);
    }
    return shown ? List.of() : first.offered();
  }

  /** Takes an offered bundle, or lets it wait. Downloads its start if {@code known} is null. */
  private void take(Offer offer, @Nullable ByteString known, boolean mayWait) {
    try {
      OpenedBundle bundle = opener.open(known == null ? download(offer) : known);
      if (!bundle.head().id().equals(offer.id())) {
        throw new BundleException("the node sent another bundle");
      }
      ItemChoice choice = choose(bundle);
      List<Item> wanted =
          bundle.items().stream().filter(item -> choice.denialReason(item).isEmpty()).toList();
      List<Item> held = wanted.stream().filter(choice::isAtSite).toList();
      List<Item> missing =
          wanted.stream().filter(item -> !item.isRelease() && !held.contains(item)).toList();
      if (mayWait && !missing.isEmpty()) {
        long end = runtime.nanos() + COPIES_LIMIT.toNanos();
        waiting =
            new Waiting(
                offer, bundle.start(), missing, end, offers().stream().map(Offer::id).toList());
        return;
      }
      record(bundle, held, false);
      for (Item item : missing) {
        log.warn(
            "{} version {} of bundle {} is not taken, because no node of the site has it; if it is"
                + " needed, write a new bundle with it",
            item.model(),
            item.version(),
            offer.id());
      }
      apply(bundle);
    } catch (ExcerptAtVoterException e) {
      retries.onFailure(
          offer.step(), ExcerptAtVoterException.CAUSE, ExcerptAtVoterException.REMEDY);
    } catch (BundleException e) {
      refused.add(offer);
      log.warn(
          "bundle {} of node {} is not taken: {}",
          offer.id(),
          offer.peer().shortName(),
          e.getMessage());
    } catch (IOException | PolicyException e) {
      retries.onFailure(
          offer.step(),
          "the node cannot take bundle %s from node %s: %s"
              .formatted(
                  offer.id(),
                  site.enrolled().name(offer.peer()).orElse(offer.peer().shortName()),
                  e.getMessage()),
          "remove the cause, or run `rhizome bundle import FILE` on the node's machine");
    }
  }

  private ByteString download(Offer offer) throws IOException {
    try {
      return peers
          .call(
              offer.peer(),
              BundlePeerServiceGrpc.getGetBundleMethod(),
              GetBundleRequest.newBuilder().setId(offer.id()).build(),
              PeerCalls.within(CALL_LIMIT)
                  .withMaxInboundMessageSize(
                      BundleHead.MAX_CONTENTS_BYTES + 2 * BundleHead.PIECE_BYTES))
          .get()
          .getStart();
    } catch (ExecutionException e) {
      throw new IOException(BoundedWait.cause(e).getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("this node is stopping", e);
    }
  }

  @Override
  public void close() {
    driver.close();
  }
}
