// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobPlacement.Objective;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.site.OtherSites.Offer;
import io.rhizome.node.mesh.transport.RelayRule;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Lists the sites that may run a job's items: those with a reachable node that holds the model,
 * loaded or on disk, and that policy allows. Also decides whether this node may store the items.
 * Thread-safe. Does not block.
 */
final class EligibleSites implements Function<Job, List<Offer>> {
  private static final long ITEM_BYTES = 1_000;

  private final Supplier<ClusterView> view;
  private final ModelNames names;
  private final String site;
  private final String region;
  private final BooleanSupplier siteEncrypted;
  private final NodeRuntime runtime;

  /**
   * Creates a source of offers from this node's view.
   *
   * @param site this node's site
   * @param region the origin of jobs that name none
   * @param siteEncrypted true if all nodes of the site, which share its jobs, have encrypted
   *     devices
   */
  EligibleSites(
      Supplier<ClusterView> view,
      ModelNames names,
      String site,
      String region,
      BooleanSupplier siteEncrypted,
      NodeRuntime runtime) {
    this.siteEncrypted = siteEncrypted;
    this.view = view;
    this.names = names;
    this.site = site;
    this.region = region;
    this.runtime = runtime;
  }

  @Override
  public List<Offer> apply(Job job) {
    JobSpec spec = job.spec();
    return target(spec).map(found -> offers(view.get(), request(spec, found))).orElse(List.of());
  }

  /**
   * Returns the policy rule that forbids this node to store a job's items, if any. The rules are
   * those for relaying a request for the model. Time windows are ignored, because items can wait.
   */
  Optional<String> denialReason(JobSpec spec) {
    ClusterView now = view.get();
    return target(spec)
        .map(found -> now.rules(request(spec, found)).closedFor(""))
        .flatMap(rules ->
            rules.encrypted() && !siteEncrypted.getAsBoolean()
                ? Optional.of(
                    "residencyZones require an encrypted device on every node of the site, which all store its jobs")
                : now.node(now.self()).map(here -> rules.checkTransit(here.place())));
  }

  /** Returns the rule for the relays that a job's items and results may pass through. */
  RelayRule relayRule(JobSpec spec) {
    return relay -> {
      ClusterView now = view.get();
      Target target = target(spec).orElseGet(() -> new Target(spec.model(), spec.version()));
      return now.rules(request(spec, target)).closedFor("").checkTransit(now, relay.id());
    };
  }

  /**
   * Returns the holders that the job's objective excludes: those with a higher price or energy
   * weight than the best eligible node that serves the newest version.
   */
  SortedSet<NodeId> avoided(JobSpec spec, Request request) {
    SortedSet<NodeId> avoided = new TreeSet<>();
    Objective objective = spec.placement().objective();
    if (objective == Objective.LATENCY) {
      return avoided;
    }
    ClusterView now = view.get();
    RouteRules rules = now.rules(request);
    Holders holders = now.holders(request.model());
    OptionalDouble best =
        holders.serving().entrySet().stream()
            .filter(entry -> request.version() == 0 || request.version() == entry.getKey())
            .map(entry ->
                entry.getValue().stream()
                    .flatMap(id -> now.node(id).stream())
                    .filter(node -> mayRun(now, rules, node))
                    .mapToDouble(node -> weight(objective, node))
                    .min())
            .flatMapToDouble(OptionalDouble::stream)
            .findFirst();
    if (best.isPresent()) {
      for (NodeId id : holders.all(request.version())) {
        now.node(id)
            .filter(node -> weight(objective, node) > best.getAsDouble())
            .ifPresent(node -> avoided.add(id));
      }
    }
    return avoided;
  }

  private static double weight(Objective objective, NodeView node) {
    return objective.weight(node.place().pricePerGb(), node.place().energyWeight());
  }

  static boolean mayRun(ClusterView now, RouteRules rules, NodeView node) {
    return !(node.reachability() instanceof Reachability.None)
        && rules.checkRun(node.place()) == null
        && rules.checkRelays(now, node.id()) == null;
  }

  /**
   * Returns the request that stands for the job's items; empty if policy gives its name no model.
   */
  Optional<Request> request(JobSpec spec) {
    return target(spec).map(found -> request(spec, found));
  }

  private Optional<Target> target(JobSpec spec) {
    return names.resolve(spec.model(), spec.version(), runtime.random());
  }

  private Request request(JobSpec spec, Target target) {
    String origin = spec.source().region().isEmpty() ? region : spec.source().region();
    return target.entering(ITEM_BYTES).withClient(new Request.Client(spec.tenant(), origin, ""));
  }

  private List<Offer> offers(ClusterView now, Request request) {
    RouteRules rules = now.rules(request);
    SortedMap<String, Offer> offers = new TreeMap<>();
    Set<String> avoided = new HashSet<>();
    for (NodeId id : now.holders(request.model()).all(request.version())) {
      NodeView node = now.node(id).orElse(null);
      if (node != null && mayRun(now, rules, node)) {
        Place place = node.place();
        boolean own = id.equals(now.self()) || place.site().equals(site);
        if (own || !place.site().isEmpty()) {
          String name = own ? "" : place.site();
          if (place.link() != LinkState.OPEN) {
            avoided.add(name);
          }
          offers.merge(
              name,
              new Offer(name, 1, place.pricePerGb(), place.energyWeight()),
              (one, other) ->
                  new Offer(name, one.nodes() + 1, one.pricePerGb(), one.energyWeight()));
        }
      }
    }
    // Sites behind a link that is not open are the last resort.
    if (avoided.size() < offers.size()) {
      offers.keySet().removeAll(avoided);
    }
    return List.copyOf(offers.values());
  }
}
