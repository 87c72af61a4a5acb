// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ApplyWarningsTest {
  private static final String BERLIN = "Site berlin tier: hub, region: eu, residencyZone: eu";

  private static List<String> warnings(String stored, String applied) {
    return ApplyWarnings.of(
        TestFleet.documents(applied), TestFleet.policy(stored), TestFleet.NODES);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Rollout m from: 1, to: 2, waves: [{sites: [berlinn]}] | no node is at the site 'berlinn'; did you mean 'berlin'?
          Rollout m from: 1, to: 2, waves: [{sites: ['5']}] | write `--wave 5%`
          Rollout m from: 1, to: 3                     | no node has version 3 of 'm'
          Rollout m from: 1, to: 2                     | version 2 of 'm' is only on nodes that are away, such as node-2
          Rollout m from: 1, to: 2, approval: manual   | spec.approval has no effect
          Rollout a from: 1, to: 2 & Model a model: m, versions: [1] | the name is an alias
          Rollout m from: 1, to: 2 & Model a model: m, versions: [1] | Model/a does not follow it
          Site bostn tier: hub, region: us             | no node is at the site 'bostn'
          Site paris tier: hub, region: eu, links: [{to: rome}] | there is no site 'rome'
          Placement p model: m, nodes: site != pariss  | no node has the site 'pariss'; did you mean 'paris'?
          Placement p model: m, nodes: rack = a        | selects no node, so copies have nowhere to go
          Placement p model: m, replicas: {min: 4}     | is 4, but only 3 of the nodes may hold a copy
          Placement p model: x*                        | no node has a model 'x*'
          Placement p model: m, overrides: [{region: asia, parameters: {}}] | spec.overrides[0]: no node
          Placement p model: m, nodes: region = us & Route r models: m, tiers: [hub] | Routes forbid a copy on every selected node
          Route r models: m, residencyZones: [us]      | no site has the zone 'us'
          Route r models: m, residencyZones: [us]      | it is only a region
          Route r models: m, residencyZones: [eu]      | forbids the copies of 'm' on node-2, node-3
          Route r models: m, tiers: [edge]             | no site has the tier 'edge'
          Route r models: m, minSecurityLevel: 3       | no node may run 'm'
          Route r models: m, tiers: [edge] & Site paris tier: edge, region: eu & Route s models: m, residencyZones: [eu] | no node may run 'm'
          Tenant t models: [mm]                        | no node has a model 'mm'; did you mean 'm'?
          Pipeline p steps: [{model: mm}]              | no node has a model 'mm'
          Pipeline p steps: [{model: a}], source: {file: a} & Model a model: m, versions: [1] & Route r models: p, residencyZones: [eu] | add the same Route for 'a'
          Pipeline p steps: [{model: q}], source: {file: a} & Pipeline q steps: [{model: m}] & Route r models: p, residencyZones: [eu] | add the same Route for 'q'
          Pipeline p steps: [{model: m}] & Site rome tier: hub, region: eu, residencyZone: it & Route r models: p, residencyZones: [it] | steps, it forbids every loaded copy of 'm'
          Pipeline m steps: [{model: m}]               | hides the model
          Pipeline p steps: [{model: m}], source: {mqtt: "mqtt://b", topic: t, clientId: a} & Pipeline q steps: [{model: m}], source: {mqtt: "mqtt://b", topic: u, clientId: a} | also has the clientId 'a'
          Pipeline p steps: [{model: m}], source: {file: a} | set spec.site
          Pipeline p steps: [{model: m}], source: {file: a}, site: pariss | did you mean 'paris'?
          Pipeline p steps: [{model: m}], source: {file: a}, site: paris, nodes: rack = a | selects no node
          Pipeline p steps: [{model: m}], source: {file: a}, site: paris, tenant: t | there is no tenant 't'
          Pipeline p steps: [{model: m}], source: {file: a}, sinks: [{webhook: "http://a?token=t"}] | name that in urlSecret
          Receiver r url: "https://a/hook?api_key=k"   | spec.url: viewers can read the token
          Silence s site: pariss, until: "2030-01-01T00:00:00Z" | spec.site: no node is at the site 'pariss'; did you mean 'paris'?
          Silence s site: "x*", until: "2030-01-01T00:00:00Z" | no node is at the site 'x*'
          Mesh mesh voters: 5                          | the number of nodes is 3
          """)
  void warnsOfWhatCannotWorkAsMeant(String applied, String warning) {
    assertThat(warnings(BERLIN, applied)).anySatisfy(one -> assertThat(one).contains(warning));
  }

  @Test
  void isSilentAboutDocumentsThatWorkTogetherAndAboutOldFaultsOfOthers() {
    assertThat(
            warnings(
                "Tenant old models: [gone]",
                BERLIN
                    + ", links: [{to: paris}] & Model a model: m, versions: [1] & Tenant t models: [a]"
                    + " & Route r models: m, tenants: [t], residencyZones: [eu]"
                    + " & Placement p model: m, nodes: region = eu, replicas: {min: 2}"))
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"site: paris", "site: 'b*'", "alert: disk-full"})
  void acceptsASilenceOfAnAbsentSiteOfAPatternOrOfAllSites(String scope) {
    assertThat(warnings(BERLIN, "Silence s until: '2030-01-01T00:00:00Z', " + scope)).isEmpty();
  }

  @Test
  void warnsOfAStoredDocumentThatTheChangeBreaks() {
    assertThat(
            warnings(
                BERLIN + " & Route r models: m, residencyZones: [eu]",
                "Site berlin tier: hub, region: eu"))
        .anyMatch(warning -> warning.startsWith("Route/r: no node may run 'm'"));
  }

  @Test
  void warnsOfAnEditThatRepeatsTheTrialsOfARollout() {
    String rollout = "Rollout m from: 1, to: 2";
    assertThat(warnings(rollout, rollout + ", percent: 5"))
        .anyMatch(one -> one.contains("starts it again"));
    assertThat(warnings(rollout, rollout + ", approvedWave: 2"))
        .noneMatch(one -> one.contains("starts it again"));
  }

  @Test
  void warnsOfATenantThatLacksTheRightToAFallback() {
    String name = "Model a model: m, fallback: [b]";
    String tenant = "Tenant t models: [a]";
    String warning = "Tenant/t: spec.models lacks 'b'";

    assertThat(warnings(name, tenant)).anyMatch(one -> one.startsWith(warning));
    assertThat(warnings(tenant, name)).anyMatch(one -> one.startsWith(warning));
    assertThat(warnings(name, "Tenant t models: [a, b]")).noneMatch(one -> one.startsWith(warning));
  }
}
