// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.models.store.LoadRules;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.placement.Obstacle;
import io.rhizome.scheduler.placement.PlacementPlan;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.Quota;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.scheduler.placers.GuardedPlacer;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PlacementDocumentsTest {
  private static final Map<String, String> EDGE = Map.of("tier", "edge", "region", "eu");
  private static final Map<String, String> HUB = Map.of("tier", "hub", "region", "us");

  private final SortedMap<ResourceKey, Resource> stored = new TreeMap<>();

  private void apply(String kind, String name, String spec) {
    ResourceDocument document =
        ResourceYaml.parse("f.yaml", "kind: %s\nname: %s\nspec: %s".formatted(kind, name, spec))
            .get(0);
    store(document.key(), document.body());
  }

  private void store(ResourceKey key, String body) {
    stored.put(key, new Resource(key, 1, body, "operator", 0));
  }

  private PlacementDocuments read() {
    return PlacementDocuments.read(
        new PolicySnapshot(1, stored),
        Map.of(),
        request -> new RouteRules(List.of("eu"), List.of(), 0).closedFor("night"));
  }

  private PlacementRule rule(String model) {
    return read().enforced().rule(model).orElseThrow();
  }

  @Test
  void reportsARuleThatThisNodeLacksAndKeepsTheLimits() {
    store(
        new ResourceKey("Placement", "p"),
        "{\"model\":\"m\",\"mode\":\"enforce\",\"replicas\":{\"min\":2},\"rule\":{\"name\":\"mine\"}}");

    assertThat(rule("m").placer()).isSameAs(GuardedPlacer.KEEP);
    assertThat(rule("m").minimum()).isEqualTo(2);
    assertThat(read().ruleProblem().orElseThrow().summary()).contains("'mine' of Placement/p");
  }

  @Test
  void theMostSpecificDocumentsApply() {
    apply("Placement", "all", "{model: '*', replicas: {min: 0}}");
    apply("Placement", "some", "{model: 'm*', replicas: {min: 5}}");
    apply("Placement", "edge", "{model: m, nodes: tier = edge, replicas: {min: 2}}");
    apply("Placement", "hub", "{model: m, nodes: tier = hub}");
    assertThat(rule("x").minimum()).isZero();
    assertThat(rule("mx").minimum()).isEqualTo(5);
    assertThat(rule("m").quotas()).extracting(Quota::min).containsExactly(2, 1);
    assertThat(rule("m").nodes()).accepts(EDGE, HUB).rejects(Map.of());
    assertThat(read().loadRules("x", EDGE).evictable()).isTrue();
    assertThat(read().loadRules("m", EDGE).evictable()).isFalse();
  }

  @Test
  void overridesGiveBoundsDevicesAndEngineParameters() {
    apply(
        "Placement",
        "p",
        "{model: m, overrides: [{tier: edge, parameters: {threads: 2, minReplicas: 3}}, {region: us, parameters: {device: 'gpu:0'}}]}");
    assertThat(rule("m").quotas().get(1).min()).isEqualTo(3);
    assertThat(rule("m").quotas().get(1).nodes()).accepts(EDGE).rejects(HUB);
    assertThat(rule("m").device().apply(HUB)).isEqualTo(PlacementRule.DeviceKind.GPU);
    assertThat(read().loadRules("m", EDGE))
        .isEqualTo(new LoadRules(false, null, Map.of("threads", "2")));
  }

  @Test
  void refusesBadOverrides() {
    assertThatThrownBy(() ->
            apply("Placement", "p", "{model: m, overrides: [{parameters: {minReplicas: many}}]}"))
        .hasMessageContainingAll("f.yaml:3", "minReplicas", "'many'");
    assertThatThrownBy(() ->
            apply(
                "Placement",
                "p",
                "{model: m, replicas: {max: 1}, overrides: [{parameters: {minReplicas: 2}}]}"))
        .hasMessageContaining("at most 1");
    assertThatThrownBy(
            () -> apply("Placement", "p", "{model: m, overrides: [{parameters: {device: tpu}}]}"))
        .hasMessageContaining("tpu");
  }

  @Test
  void aDocumentOfAnEarlierReleaseOnlyPlansUntilItIsAppliedAgain() {
    store(new ResourceKey("Placement", "p"), "{\"model\":\"m\",\"nodes\":\"tier = edge\"}");
    assertThat(read().rule("m")).isPresent();
    assertThat(read().enforced().rule("m")).isEmpty();
    apply("Placement", "p", "{model: m, nodes: tier = edge}");
    assertThat(read().enforced().rule("m")).isPresent();
  }

  @Test
  void placesTheVersionsThatAnAliasSendsTrafficTo() {
    apply(
        "Model",
        "prod",
        "{model: m, versions: [1, 2], traffic: [{version: 1, percent: 100}, {version: 2, percent: 0}]}");
    apply("Placement", "p", "{model: prod}");
    assertThat(rule("m").versions().groups()).containsExactly(List.of(1L));
  }

  @Test
  void onlyCachedModelsOfferTheirMemoryToPlacement() {
    apply("Placement", "c", "{model: cached, replicas: {min: 0}}");
    apply("Placement", "w", "{model: warm}");
    assertThat(List.of("cached", "warm", "by-hand"))
        .filteredOn(read()::isCached)
        .containsExactly("cached");
  }

  @Test
  void statusNamesTheDocumentThatActsInsteadOfAPlanOnlyOne() {
    apply("Placement", "all", "{model: '*'}");
    apply("Placement", "draft", "{model: m, mode: plan}");
    PlacementPlan.Target target =
        new PlacementPlan.Target(new VersionKey("m", 1), 1, 0, 0, Map.of());
    PlacementPlan plan = new PlacementPlan(List.of(), List.of(), List.of(target));
    assertThat(PlacementOverviewBuilder.build(read(), List.of(), plan).getNotesList())
        .anyMatch(note -> note.startsWith("Placement/all still moves"))
        .noneMatch(note -> note.contains("applies to no model"));
  }

  @Test
  void takesResidencyButNotTimeWindowsFromRoutes() {
    apply("Placement", "p", "{model: m}");
    assertThat(rule("m").routes()).isEqualTo(new RouteRules(List.of("eu"), List.of(), 0));
  }

  @Test
  void routesAndDrainsForbidLoadsWithAndWithoutAPlacement() {
    apply("Placement", "p", "{model: m}");
    Place allowed = new Place("", "a", "", "eu", 0);
    for (String model : List.of("m", "by-hand")) {
      assertThat(read().obstacleToLoad(model, allowed, false)).isEmpty();
      assertThat(read().obstacleToLoad(model, allowed, true)).contains(Obstacle.DRAINING);
      assertThat(read().obstacleToLoad(model, new Place("", "b", "", "us", 0), false))
          .contains(Obstacle.ROUTE);
    }
  }

  @Test
  void asksForACopyInTheZoneOfEachAlias() {
    List.of("eu", "us", "open").forEach(name -> apply("Model", name, "{model: m, versions: [1]}"));
    apply("Placement", "p", "{model: '*'}");
    RouteRules eu = new RouteRules(List.of("eu"), List.of(), 0);
    RouteRules us = new RouteRules(List.of("us"), List.of(), 0);
    PlacementRule rule =
        PlacementDocuments.read(
                new PolicySnapshot(1, stored),
                Map.of(),
                request ->
                    Map.of("eu", eu, "us", us).getOrDefault(request.alias(), RouteRules.NONE))
            .rule("m")
            .orElseThrow();
    assertThat(rule.routes()).isEqualTo(RouteRules.NONE);
    assertThat(rule.quotas()).extracting(Quota::routes).containsExactly(RouteRules.NONE, eu, us);
  }
}
