// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.text.InputException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ScenarioReaderTest {
  @Test
  void omittedFieldsHaveDefaults() throws Exception {
    Scenario scenario = read("nodes: 5\nduration: 90s\n");
    assertThat(scenario.duration()).isEqualTo(Duration.ofSeconds(90));
    assertThat(scenario.mode()).isEqualTo(Scenario.Mode.LIVENESS);
    assertThat(scenario.gossip()).isEqualTo(GossipConfig.defaults());
    assertThat(scenario.timeline()).isEmpty();
    assertThat(scenario.host(3)).isEqualTo("n03");
  }

  @Test
  void acceptsEveryUnambiguousSpellingOfNumbersAndBooleans() {
    for (String nodes : List.of("20", "20.0", "2e1", "2_0", "'20'", "' 20 '", "+20")) {
      assertThat(read("nodes: " + nodes + "\nduration: 1 m\n").nodes()).as(nodes).isEqualTo(20);
    }
    for (String sealed : List.of("true", "True", "yes", "on")) {
      assertThat(read("nodes: 5\nduration: 1m\nsealed: " + sealed).sealed()).as(sealed).isTrue();
    }
  }

  @Test
  void gossipSettingsReplaceDefaultsOneByOne() throws Exception {
    GossipConfig config =
        read("""
        nodes: 5
        duration: 1m
        gossip:
          probeIntervalMillis: 2000
          lifeguard: {worstHealth: 3}
        """)
            .gossip();
    assertThat(config.probeIntervalMillis()).isEqualTo(2_000);
    assertThat(config.probeTimeoutMillis()).isEqualTo(GossipConfig.defaults().probeTimeoutMillis());
    assertThat(config.lifeguard().worstHealth()).isEqualTo(3);
    assertThat(config.lifeguard().confirmations())
        .isEqualTo(GossipConfig.defaults().lifeguard().confirmations());
  }

  @Test
  void hostsAreNamesRangesAllOrAny() throws Exception {
    Scenario scenario =
        read(
            """
            nodes: 9
            duration: 1m
            timeline:
              - {at: 1s, crash: [n01, n03..n05]}
              - {at: 500ms, leave: any 2}
              - {at: 20s, restart: {hosts: all, disk: lost}}
            """);
    assertThat(scenario.timeline().get(0).crash())
        .isEqualTo(HostSelector.parse(List.of("n01", "n03..n05")));
    assertThat(scenario.timeline().get(1).leave()).extracting(HostSelector::any).isEqualTo(2);
    assertThat(scenario.timeline().get(2).restart())
        .extracting(ScenarioStep.Restart::disk)
        .isEqualTo(ScenarioStep.Disk.LOST);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "name: x; nodes: 1; duration: 1m|f.yaml:2: nodes must be 2 to 5000, not 1",
        "duration: 1m|f.yaml:1: nodes is missing; write for example nodes: 20",
        "nodes: 5; duration: 1m; network: {slowLinks: {hosts: n01}}|kilobits is missing; write",
        "name: x; nodes: 5; sealed: true|f.yaml:1: duration is missing; write for example",
        "duration: 1m; nodes: five|f.yaml:2: nodes: ",
        "just words|f.yaml:1: ",
        "- nodes: 5|f.yaml:1: ",
        "nodes: 5; duration: 3 minutes|f.yaml:2: duration: '3 minutes' is not a duration; write a",
        "nodes: 5; duration: 1m; noddes: 3|f.yaml:3: unknown key 'noddes'; did you mean 'nodes'?",
        "nodes: 5; duration: 1m; network: {loss: 30}|f.yaml:3: network.loss: a share must be 0 to 1",
        "nodes: 5; duration: 1m; network: {loss: much}|f.yaml:3: network.loss: 'much' is not a share",
        "nodes: 5; duration: 1m; gossip: {probe: 3}|f.yaml:3: unknown key 'gossip.probe'; known here:",
        "nodes: 5; duration: 1m; gossip: {probeIntervalMillis: 0}|must be below",
        "nodes: 5; duration: 1m; timeline: [{at: 1s}]|exactly one action, but has 0; choose one",
        "nodes: 5; timeline:; - crash: n01;   every: 1s; duration: 1m|f.yaml:3: timeline[0]: at is"
            + " missing",
        "nodes: 5; timeline:; - at: 1s;   every: 0s;   crash: n01; duration: 1m|f.yaml:4:"
            + " timeline[0]: every must be",
        "nodes: 5; duration: 1m; timeline: [{at: 1s, crash: bob}]|timeline[0].crash: 'bob' names"
            + " no",
        "timeline:; - {at: 1s, heal: true}; - {at: 1s, crash: n07}; nodes: 5; duration: 1m|f.yaml:3:"
            + " timeline[1]: there is no host n07; of 5 nodes the last",
        "nodes: 5; duration: 1m; timeline: [{at: 1s, crash: n03..n01}]|runs backwards",
        "nodes: 5; duration: 1m; mode: [|f.yaml:3",
        "nodes: 5; duration: 1m; mode: live|f.yaml:3: mode: must be one of safety, liveness, not 'live'",
        "nodes: 5; duration: 1m; sealed: 1|f.yaml:3: sealed: must be true or false, not '1'",
        "nodes: 5; duration: 1m; network: lan|f.yaml:3: network: expected 'key: value' lines",
        "nodes: 5; duration: 1m; sealed: [true]|f.yaml:3: sealed: expected one value",
        "nodes: 5; duration: 1m; mode: [safety]|f.yaml:3: mode: a list does not belong here",
        "nodes: 5; duration: 1m; timeline: [{at: 1s, deaf: {hosts: n01}}]|f.yaml:3: timeline[0].deaf:"
            + " lasts is missing; write for example lasts: 10s",
        "nodes: 5; duration: 1m; timeline: [{at: 1s, loss: 5%}]|f.yaml:3: timeline[0].loss: expected"
            + " 'key: value' lines: share, hosts",
        "nodes: 5; duration: 1m; timeline: [{at: 1s, heal: false}]|timeline[0]: heal can only be true",
        "nodes: 5; duration: 1m; timeline: [{at: 1s, join: 0}]|timeline[0]: join must be at least 1",
        "nodes: 5; duration: 1m; timeline: [{at: 1s, partition: [n01..n02]}]|timeline[0]: partition"
            + " needs two sides or more",
        "nodes: 5; duration: 1m; timeline: [{at: 1s, until: 5s, crash: n01}]|timeline[0]: until requires",
        "nodes: 5; duration: 1m; timeline:; -|f.yaml:4: timeline[0]: expected",
        "nodes: 5; duration: 1m; name: \"a\\e[31m\"|f.yaml:3: name: contains a line break or another",
        "nodes: 010; duration: 1m|f.yaml:1: nodes: '010' is octal for some programs",
        "nodes: {a: 5}; duration: 1m|f.yaml:1: nodes: expected one value",
        "nodes: 5.9; duration: 1m|f.yaml:1: nodes: '5.9' is not a whole number",
        "nodes: 5; duration: 1m; gossip: {gossipFanout: 1.5}|f.yaml:3: gossip.gossipFanout: '1.5' is",
        "nodes: 99999999999; duration: 1m|f.yaml:1: nodes: '99999999999' is not between",
        "nodes: -9223372036854775808; duration: 1m|f.yaml:1: nodes: '-9223372036854775808' is not",
        "nodes: 5; duration: 1m; nodes: 6|f.yaml:3: key 'nodes' appears twice",
        "nodes: 5; duration: 3s; timeline: [{at: 5s, crash: n01}]|f.yaml:3: timeline[0].at: the"
            + " scenario ends before this step",
        "nodes: 5; kind: rooting|f.yaml:2: kind: unknown kind 'rooting'; write mesh, routing or"
            + " gossip"
      })
  void errorsNameTheFieldLineAndRemedy(String yaml, String complaint) {
    assertThatThrownBy(() -> read(yaml.replace("; ", "\n")))
        .isInstanceOf(InputException.class)
        .hasMessageStartingWith("f.yaml")
        .hasMessageContaining(complaint);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "# nothing\n", "---\n", "null"})
  void theErrorForAnEmptyFileListsTheRequiredFields(String yaml) {
    assertThatThrownBy(() -> read(yaml))
        .hasMessage("f.yaml:1: the file is empty; it needs nodes and duration, or kind: routing");
  }

  private static Scenario read(String yaml) {
    return (Scenario) ScenarioReader.read("f.yaml", yaml);
  }
}
