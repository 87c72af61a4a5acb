// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.models.decisions.Copies;
import io.rhizome.node.models.decisions.DecisionRegister;
import io.rhizome.node.models.decisions.NameVersions;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.names.TrialRequest;
import io.rhizome.node.models.names.VersionSteering;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.InMemoryPolicyStore;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.FallbackSpec;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.rollout.VersionSplit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ModelNamesTest {
  private final PolicyStore store =
      new InMemoryPolicyStore(NodeId.of(new byte[32]), (policy, proposal) -> {}, () -> 0);
  private final Random random = new Random(1);
  private Holders holders = Holders.NONE;
  private final ModelNames names = ModelNames.watching(store, model -> holders);

  private static SortedMap<Long, List<NodeId>> nodes(Long... versions) {
    SortedMap<Long, List<NodeId>> nodes = new TreeMap<>();
    List.of(versions).forEach(version -> nodes.put(version, List.of(NodeId.of(new byte[32]))));
    return nodes;
  }

  private void put(String name, String body) {
    store
        .propose(
            new Proposal(
                ProposalId.random(random),
                "mesh",
                store.snapshot().version(),
                List.of(Change.put(new ResourceKey("Model", name), body, Change.ANY)),
                new Proof(Proof.By.OPERATOR, "op", Bytes.EMPTY, Bytes.EMPTY)))
        .toCompletableFuture()
        .join();
  }

  @Test
  void aNameWithoutAnAliasResolvesToItself() {
    assertThat(names.resolve("digits", 0, random)).contains(new Target("digits", 0));
    assertThat(names.resolve("digits", 7, random)).contains(new Target("digits", 7));
  }

  @Test
  void anAliasResolvesToItsNewestVersionByDefault() {
    put("prod", "{\"model\":\"digits\",\"versions\":[2,3]}");
    assertThat(names.resolve("prod", 0, random)).contains(new Target("digits", 3, "prod"));
    assertThat(names.resolve("prod", 2, random)).contains(new Target("digits", 2, "prod"));
    assertThat(names.resolve("prod", 4, random)).isEmpty();

    put("prod", "{\"model\":\"digits\",\"versions\":[4]}");
    assertThat(names.resolve("prod", 0, random)).contains(new Target("digits", 4, "prod"));
  }

  @Test
  void anAliasWithoutVersionsFollowsTheOwnNameOfItsModel() {
    put("prod", "{\"model\":\"digits\"}");
    assertThat(names.resolve("prod", 0, random)).contains(new Target("digits", 0, "prod"));
    assertThat(names.current("prod", 7)).isEqualTo(new Target("digits", 7, "prod"));

    put("digits", "{\"versions\":[4]}");
    assertThat(names.resolve("prod", 0, random)).contains(new Target("digits", 4, "prod"));
  }

  @Test
  void aFallbackHasOnlyOwnNamesAndIsNotInherited() {
    put("small", "{\"fallback\":[\"tiny\"]}");
    put("nickname", "{\"model\":\"small\"}");
    put("large", "{\"fallback\":[\"nickname\",\"small\"],\"fallbackAfter\":\"3s\"}");

    assertThat(names.fallback("large"))
        .isEqualTo(new FallbackSpec(List.of("small"), Duration.ofSeconds(3)));
    assertThat(names.fallback("nickname")).isEqualTo(FallbackSpec.NONE);
  }

  /** Lets a rollout steer digits from version 1 to 2, and returns the outcomes that it gets. */
  private List<String> steer(int percent) {
    List<String> outcomes = new ArrayList<>();
    holders = new Holders(nodes(1L, 2L, 3L));
    names.steerBy(
        Map.of(
            "digits",
            new VersionSteering() {
              @Override
              public long nowNanos() {
                return 0;
              }

              @Override
              public VersionSplit split() {
                return new VersionSplit(1, 2, percent, 1);
              }

              @Override
              public void record(long version, boolean answered, long nanos) {
                outcomes.add(version + " " + answered);
              }
            }));
    return outcomes;
  }

  @Test
  void aRolloutSteersUnversionedRequestsOfNamesThatListBothVersions() {
    put("prod", "{\"model\":\"digits\",\"versions\":[1,2]}");
    put("beta", "{\"model\":\"digits\",\"versions\":[2]}");
    steer(0);
    assertThat(names.resolve("digits", 0, random)).contains(new Target("digits", 1));
    assertThat(names.resolve("digits", 3, random)).contains(new Target("digits", 3));
    assertThat(names.described("prod", 0)).isEqualTo(new Target("digits", 1, "prod"));
    assertThat(names.resolve("beta", 0, random)).contains(new Target("digits", 2, "beta"));

    assertThat(names.namesOutside("digits", new VersionSplit(1, 2, 0, 1))).containsOnlyKeys("beta");
  }

  @Test
  void aTrialCountsOnlyTheFirstOutcomeOfARequest() {
    List<String> outcomes = steer(50);
    TrialRequest trial = names.beginTrial(new Target("digits", 2));
    trial.end(false);
    trial.end(true);

    assertThat(outcomes).containsExactly("2 false");
  }

  @Test
  void aNameKeepsItsDecidedVersionWhateverCopiesAreInReach() {
    NameVersions versions = NameVersions.none();
    names.decideBy(versions, () -> CompletableFuture.completedFuture(null));
    versions.onPushed("digits", 2);
    put("prod", "{\"model\":\"digits\",\"versions\":[1,2]}");
    holders = new Holders(nodes(1L));

    assertThat(versions("digits")).containsOnly(2L);
    assertThat(versions("prod")).containsOnly(2L);
    assertThat(names.described("digits", 0)).isEqualTo(new Target("digits", 2));
  }

  @Test
  void aNameKeepsItsVersionWhileOnlyAnAbsentNodeHasAnOldOne() {
    Copies away =
        new Copies(
            List.of(new Copies.Copy(1, Copies.Use.ACTIVE, Copies.Where.OWN_SITE, false, false)));
    NameVersions versions =
        new NameVersions(
            new DecisionRegister(List.of(), change -> {}), () -> Map.of("digits", away), () -> 0);
    names.decideBy(versions, () -> CompletableFuture.completedFuture(null));
    versions.switchAtOnce("digits", 2);

    assertThat(versions("digits")).containsOnly(2L);
  }

  @Test
  void aRolloutOutsideItsTrialGivesNoRequestToAnotherVersion() {
    steer(0);
    holders = new Holders(nodes(2L, 3L));

    assertThat(versions("digits")).containsOnly(1L);
  }

  @Test
  void trafficIsSplitAsPolicySays() {
    put(
        "digits",
        "{\"traffic\":[{\"percent\":90,\"version\":1},{\"percent\":10,\"version\":2}],"
            + "\"versions\":[1,2]}");
    int second = 0;
    for (int i = 0; i < 10_000; i++) {
      second += names.resolve("digits", 0, random).orElseThrow().version() == 2 ? 1 : 0;
    }
    assertThat(second).isBetween(850, 1_150);
  }

  @Test
  void theShareOfAVersionThatNobodyHasLoadedGoesToTheOthers() {
    put(
        "prod",
        "{\"model\":\"digits\",\"traffic\":[{\"percent\":90,\"version\":1},{\"percent\":10,\"version\":2}],"
            + "\"versions\":[1,2,3]}");
    holders = new Holders(nodes(1L), nodes(2L));
    assertThat(versions("prod")).containsOnly(1L);
    holders = new Holders(nodes(), nodes(2L));
    assertThat(versions("prod")).as("on disk only: a request may have it loaded").containsOnly(2L);
    holders = new Holders(nodes(3L), nodes());
    assertThat(versions("prod")).as("neither").containsOnly(1L, 2L);

    put("prod", "{\"model\":\"digits\",\"versions\":[1,2]}");
    holders = new Holders(nodes(1L), nodes(2L));
    assertThat(versions("prod")).containsOnly(1L);
    assertThat(names.current("prod", 0)).isEqualTo(new Target("digits", 1, "prod"));
  }

  @Test
  void anAliasIsLoadedAndUnloadedByItsVersions() {
    put("prod", "{\"model\":\"digits\",\"versions\":[1,2]}");
    put("digits", "{\"versions\":[1]}");
    holders = new Holders(nodes(), nodes(1L, 2L, 3L));

    assertThat(names.operands("prod", 0))
        .containsExactly(new Target("digits", 2, "prod"), new Target("digits", 1, "prod"));
    assertThat(names.operands("prod", 1)).containsExactly(new Target("digits", 1, "prod"));
    assertThat(names.operands("prod", 3)).containsExactly(new Target("prod", 3));
    assertThat(names.operands("digits", 0)).containsExactly(new Target("digits", 0));
  }

  private Set<Long> versions(String name) {
    return Stream.generate(() -> names.resolve(name, 0, random).orElseThrow().version())
        .limit(200)
        .collect(Collectors.toSet());
  }

  @Test
  void aRenamedRequestIsTheSameButForModelAndVersion() throws Exception {
    ModelInferRequest request =
        ModelInferRequest.newBuilder()
            .setModelName("prod")
            .setId("id")
            .addRawInputContents(ByteString.copyFromUtf8("tensor"))
            .build();
    byte[] renamed = ModelNames.renamed(request.toByteArray(), new Target("digits", 12));

    assertThat(RequestHead.scan(renamed)).isEqualTo(new RequestHead("digits", "12", "id"));
    assertThat(ModelInferRequest.parseFrom(renamed))
        .isEqualTo(request.toBuilder().setModelName("digits").setModelVersion("12").build());
  }
}
