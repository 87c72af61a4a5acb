// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.BundleLedger;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.models.Models;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.store.Digest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongSupplier;

/**
 * Lets this node serve the versions that bundles have brought to its site. A node that serves an
 * older version loads the new one, so that it becomes the current version. If a Rollout or a Model
 * decides instead, the files only wait for it. Call {@link #advance} from one thread.
 */
final class BundleLoads {
  private final PolicyStore store;
  private final PolicyRouting routing;
  private final Models models;
  private final OwnSite site;
  private final Retries retries;
  private final Map<String, CompletableFuture<?>> running = new HashMap<>();

  BundleLoads(
      OwnSite site,
      PolicyStore store,
      PolicyRouting routing,
      Models models,
      LongSupplier nanoClock) {
    this.store = store;
    this.routing = routing;
    this.models = models;
    this.site = site;
    retries = new Retries(nanoClock);
  }

  /** Begins the loads that are due, and returns those that are done or no longer wanted. */
  List<BundleLedger.Load> advance(List<BundleLedger.Load> loads) {
    List<String> steps = loads.stream().map(BundleLedger.Load::getManifest).toList();
    retries.retain(steps);
    running.keySet().retainAll(steps);
    List<BundleLedger.Load> ended = new ArrayList<>();
    for (BundleLedger.Load load : loads) {
      if (store.snapshot().version() >= load.getPolicyVersion() && advance(load)) {
        ended.add(load);
      }
    }
    return ended;
  }

  private boolean advance(BundleLedger.Load load) {
    CompletableFuture<?> attempt = running.get(load.getManifest());
    if (attempt != null) {
      return attempt.isDone() && onEnd(load, attempt);
    }
    if (!isWanted(load)) {
      return true;
    }
    // Without a holder at the site, the files would cross its link.
    if (retries.isDue(load.getManifest()) && isHeld(load, true)) {
      running.put(load.getManifest(), models.serveDelivered(load.getModel(), load.getVersion()));
    }
    return false;
  }

  private boolean onEnd(BundleLedger.Load load, CompletableFuture<?> attempt) {
    running.remove(load.getManifest());
    try {
      attempt.join();
      return true;
    } catch (CompletionException e) {
      retries.onFailure(
          load.getManifest(),
          "version %d of '%s' came by a bundle, and does not load: %s"
              .formatted(load.getVersion(), load.getModel(), PolicyException.cause(e).getMessage()),
          "remove the cause, after which the node tries again; or bring a later version, or apply a Model that lists the versions to use");
      return false;
    }
  }

  /** A copy that placement has loaded first still needs its pin. */
  private boolean isWanted(BundleLedger.Load load) {
    String model = load.getModel();
    VersionDocuments documents = new VersionDocuments(store.snapshot());
    List<Residency> served =
        models.resident().stream()
            .filter(held -> held.model().equals(model) && held.state().isServed())
            .toList();
    return (load.getFirst() || (!served.isEmpty() && !documents.hasRollout(model)))
        && served.stream().allMatch(held -> held.version() <= load.getVersion())
        && !documents.excludes(model, load.getVersion())
        && routing.checkHolder(model, site.self(), site.labels()) == null
        && isHeld(load, false);
  }

  private boolean isHeld(BundleLedger.Load load, boolean onlyPresent) {
    return models.manifest(Digest.parse(load.getManifest())).isPresent()
        || site.holds(load.getModel(), load.getManifest(), onlyPresent);
  }

  Optional<Problem> problem() {
    return retries.problem();
  }
}
