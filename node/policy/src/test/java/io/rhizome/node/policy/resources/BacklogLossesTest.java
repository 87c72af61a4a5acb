// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.v1.Backlog;
import io.rhizome.v1.Backlogs;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class BacklogLossesTest {
  private static final ResourceKey DOOR = new ResourceKey("Pipeline", "door");
  private static final String UNNAMED = "{'webhook':'http://a/'}";
  private static final String NAMED = "{'name':'a','webhook':'http://a/'}";
  private static final String OTHER = "{'name':'b','webhook':'http://b/'}";

  private static String pipeline(String... sinks) {
    return "{'site':'plant','source':{'file':'a.mkv'},'steps':[{'model':'m'}],'sinks':[%s]}"
        .formatted(String.join(",", sinks))
        .replace('\'', '"');
  }

  private static BacklogLosses ofChangeTo(@Nullable String body) {
    Resource old = new Resource(DOOR, 1, pipeline(UNNAMED), "operator:a", 0);
    return new BacklogLosses(
        new PolicySnapshot(1, new TreeMap<>(Map.of(DOOR, old))),
        List.of(new Change(DOOR, body, 1)));
  }

  private static Backlogs queued() {
    return Backlogs.newBuilder()
        .addBacklogs(
            Backlog.newBuilder().setNode("n").setPipeline("door").setSink("sink").setResults(20))
        .build();
  }

  @Test
  void namesTheResultsOfADeletedPipelineAndOfAReplacedSink() {
    for (BacklogLosses losses : List.of(ofChangeTo(null), ofChangeTo(pipeline(OTHER)))) {
      assertThat(losses.among(queued()))
          .singleElement()
          .asString()
          .contains("n has 20 queued result(s) for sink sink of pipeline door", "sets them aside");
      assertThat(losses.among(Backlogs.getDefaultInstance())).isEmpty();
    }
  }

  @Test
  void namesTheResultsOfASinkWhoseNameGoesToAnotherDestination() {
    BacklogLosses swap = ofChangeTo(pipeline(NAMED, "{'name':'sink','webhook':'http://b/'}"));

    assertThat(swap.arePossible()).isTrue();
    assertThat(swap.among(queued())).singleElement().asString().contains("new destination");
    assertThat(ofChangeTo(pipeline("{'webhook':'http://corrected/'}")).arePossible()).isFalse();
  }

  @Test
  void aRenameLosesNoResults() {
    BacklogLosses rename = ofChangeTo(pipeline(NAMED, OTHER));

    assertThat(rename.among(queued())).isEmpty();
  }

  @Test
  void resultsOnTheirWayToAWorkingSinkAreNoLoss() {
    Backlogs.Builder flowing = queued().toBuilder();
    flowing.getBacklogsBuilder(0).setFlowing(true);

    assertThat(ofChangeTo(null).among(flowing.build())).isEmpty();
  }

  @Test
  void aNewAddressNeedsNoSurvey() {
    assertThat(ofChangeTo(pipeline("{'webhook':'http://b/'}")).arePossible()).isFalse();
  }

  @Test
  void doubtsOnlyTheSilentNodesOfThePipelinesSite() {
    Backlogs silent =
        Backlogs.newBuilder().putSilentNodes("n", "plant").putSilentNodes("far", "ship").build();

    assertThat(ofChangeTo(null).unknown(silent)).singleElement().asString().startsWith("n does");
  }

  @Test
  void doubtsASilentNodeWhenOnlyTheSubscriptionIsRemoved() {
    String subscribed =
        pipeline(UNNAMED)
            .replace("\"file\":\"a.mkv\"", "\"mqtt\":\"mqtt://broker\",\"topic\":\"in\"");
    Resource old = new Resource(DOOR, 1, subscribed, "operator:a", 0);
    BacklogLosses losses =
        new BacklogLosses(
            new PolicySnapshot(1, new TreeMap<>(Map.of(DOOR, old))),
            List.of(new Change(DOOR, pipeline(UNNAMED), 1)));
    Backlogs silent =
        Backlogs.newBuilder().putSilentNodes("n", "plant").putSilentNodes("far", "ship").build();

    assertThat(losses.unknown(silent))
        .containsExactly("n does not answer, and may have messages of pipeline door");
  }
}
