// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.InMemoryPolicyStore;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.scheduler.Holders;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PreviewActionRequest;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ActionPreviewsTest {
  private static final String LAST = "No other node has the files of solo version 1.";

  private final PolicyStore store =
      new InMemoryPolicyStore(NodeId.of(new byte[32]), (policy, proposal) -> {}, () -> 0);
  private final ActionPreviews previews =
      new ActionPreviews(
          ModelNames.watching(store, model -> Holders.NONE),
          (model, version) -> CompletableFuture.completedFuture(List.of()));

  @Test
  void aDeletionOnSeveralNodesWarnsAtTheLastCopy() {
    assertThat(warnings(deletionOf("solo"), keeper("a"), keeper("b"))).isEmpty();
    assertThat(warnings(deletionOf("solo").addDoneNodeIds("b"), keeper("a"), keeper("b")))
        .containsExactly(LAST);
  }

  @Test
  void aDeletionByAnAliasWarnsOfTheVersionsThatItLists() {
    Change alias =
        Change.put(
            new ResourceKey("Model", "prod"), "{\"model\":\"solo\",\"versions\":[1]}", Change.ANY);
    Proof proof = new Proof(Proof.By.OPERATOR, "op", Bytes.EMPTY, Bytes.EMPTY);
    store
        .propose(
            new Proposal(
                ProposalId.random(new Random(1)),
                "mesh",
                store.snapshot().version(),
                List.of(alias),
                proof))
        .toCompletableFuture()
        .join();

    assertThat(warnings(deletionOf("prod"), keeper("a"))).containsExactly(LAST);
  }

  private static PreviewActionRequest.Builder deletionOf(String model) {
    return PreviewActionRequest.newBuilder().setAction("delete").setNodeId("a").addModels(model);
  }

  private static NodeInfo keeper(String id) {
    return NodeInfo.newBuilder()
        .setNodeId(id)
        .setStatus("ALIVE")
        .addModels(ModelHeld.newBuilder().setName("solo").setVersion(1).setState("STORED"))
        .build();
  }

  private List<String> warnings(PreviewActionRequest.Builder request, NodeInfo... nodes) {
    return previews.of(request.build(), List.of(nodes)).join().getWarningsList();
  }
}
