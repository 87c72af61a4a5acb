// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.base.text.Glob;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.node.policy.resources.RouterSpec;
import io.rhizome.node.policy.sites.SiteSpecs;
import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.scheduler.routers.Routers;
import io.rhizome.simulator.mesh.NodePolicy;
import io.rhizome.simulator.mesh.SimulatedPolicy;
import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import io.rhizome.text.Suggestions;
import java.time.LocalTime;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.ToLongFunction;

/** The policy of a simulated mesh. All nodes have it from their start, and it never changes. */
final class FixedPolicy implements SimulatedPolicy {
  private static final JsonMapper JSON = new JsonMapper();

  private final PolicySnapshot snapshot;
  private final SiteSpecs terms;
  private final List<ResourceDocument> documents;

  FixedPolicy(PolicySnapshot snapshot, List<ResourceDocument> documents) {
    this.documents = documents;
    this.snapshot = snapshot;
    this.terms = SiteSpecs.of(snapshot);
  }

  @Override
  public SiteFacts site(String name, LocalTime now, ToLongFunction<String> linkBytes) {
    return terms.facts(name, now, linkBytes);
  }

  @Override
  public Map<String, LinkState> avoidedLinks(
      String site, LocalTime now, ToLongFunction<String> linkBytes) {
    return terms.avoidedLinks(site, now, linkBytes);
  }

  @Override
  public void check(Routers routers) {
    for (Resource route : snapshot.list(Kind.ROUTE.text()).values()) {
      try {
        RouterSpec router = RouterSpec.of(JSON.readTree(route.body()));
        if (!router.name().isEmpty()) {
          var _ = routers.create(router.name(), router.parameters());
        }
      } catch (JsonProcessingException | IllegalArgumentException e) {
        throw new InputException(route.key() + ": " + e.getMessage(), e);
      }
    }
  }

  @Override
  public void checkNames(List<String> sites, List<String> models) {
    for (ResourceDocument document : documents) {
      String kind = document.key().kind();
      JsonNode spec = spec(document);
      if (kind.equals(Kind.SITE.text())) {
        requireMatch(document, "site", spec.path("sites").asText(document.key().name()), sites);
        spec.path("links")
            .forEach(link -> requireMatch(document, "site", link.path("to").asText(), sites));
      } else if (kind.equals(Kind.ROUTE.text())) {
        requireMatch(document, "model", spec.path("models").asText(), models);
      } else if (kind.equals(Kind.PLACEMENT.text())) {
        requireMatch(document, "model", spec.path("model").asText(), models);
      }
    }
  }

  private static JsonNode spec(ResourceDocument document) {
    try {
      return JSON.readTree(document.body());
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("the body of a checked document is JSON", e);
    }
  }

  private static void requireMatch(
      ResourceDocument document, String what, String pattern, List<String> names) {
    if (!Glob.matchesAny(Glob.compile(pattern), names)) {
      throw new InputException(
          "%s%s: the scenario has no %s %s; %s"
              .formatted(
                  document.where(),
                  document.key(),
                  what,
                  Excerpt.of(pattern),
                  Suggestions.of(pattern, names)
                      .map(near -> "did you mean " + Excerpt.of(near) + "?")
                      .orElse("add it, or remove the document")));
    }
  }

  @Override
  public NodePolicy open(Routers routers, NodePolicy.Host host) {
    return new DaemonRules(new ReadOnlyStore(snapshot), routers, host);
  }

  private record ReadOnlyStore(PolicySnapshot snapshot) implements PolicyStore {
    @Override
    public CompletionStage<Long> propose(Proposal proposal) {
      throw new UnsupportedOperationException("simulated policy does not change");
    }

    @Override
    public PolicyImage image() {
      return new PolicyImage(snapshot, List.of());
    }

    @Override
    public Runnable watch(long after, PolicyWatcher watcher) {
      watcher.onSnapshot(snapshot);
      return () -> {};
    }

    @Override
    public PolicyStatus status() {
      throw new UnsupportedOperationException("simulated policy has no voters");
    }

    @Override
    public void close() {}
  }
}
