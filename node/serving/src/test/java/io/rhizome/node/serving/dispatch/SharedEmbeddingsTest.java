// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static io.rhizome.node.serving.dispatch.ServingFixture.A;
import static io.rhizome.node.serving.dispatch.ServingFixture.B;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.scheduler.Request;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Sends the parts of a request for an engine's embeddings through {@link Serving}. */
class SharedEmbeddingsTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Weights WEIGHTS = new Weights(Weights.Source.OLLAMA, "1".repeat(16));

  private final ServingFixture mesh = new ServingFixture(null, 1 << 24);
  private final StreamClient client = new StreamClient();
  private final EngineRequest whole;

  SharedEmbeddingsTest() throws IOException {
    Map<String, Object> body =
        Map.of("model", "digits", "input", Collections.nCopies(300, "word ".repeat(200)));
    whole = new EngineRequest("POST", "/v1/embeddings", Map.of(), JSON.writeValueAsBytes(body));
  }

  @BeforeEach
  void attachEnginesAtTwoPeers() {
    mesh.manifest = new CompletableFuture<>();
    EngineModel model = EngineModel.named("digits").withOrigin(ModelOrigin.of(WEIGHTS));
    for (NodeId peer : List.of(A, B)) {
      mesh.holds(peer, Member.Status.ALIVE, EngineResidency.of("digits", "", "at " + peer, model));
    }
    mesh.serving.tick();
  }

  private InboundRequest inbound(Request request) {
    return new InboundRequest(
        new InboundRequest.ForEngine(whole), request, Long.MAX_VALUE, mesh.timers, null);
  }

  /** Sends the request, and answers each attempt with the headers that it is given. */
  private void run(Function<NodeId, Map<String, String>> headers) throws IOException {
    mesh.serving
        .serve(inbound(Request.entering("digits", 0, whole.body().length)), client)
        .request(100);
    for (int i = 0; !client.told.contains("completed"); i++) {
      mesh.passTime(Duration.ofMillis(200));
      ServingFixture.Streamed sent = mesh.streamed.get(i);
      int texts = JSON.readTree(sent.request.body()).path("input").size();
      String rows = String.join(",", Collections.nCopies(texts, "{\"embedding\":[1]}"));
      sent.result.onHead(200, headers.apply(sent.to));
      sent.result.onChunk(("{\"data\":[" + rows + "]}").getBytes(UTF_8));
      sent.result.onCompleted(null);
    }
  }

  private Map<String, String> signed(NodeId node, String weights) {
    return Map.of(
        ResponseListener.SERVED_BY, mesh.view.nameOf(node), ResponseListener.WEIGHTS, weights);
  }

  @Test
  void aPartStaysBoundToItsHolder() {
    Request request = Request.entering("digits", 0, 1);
    Request part = request.withPath(request.path().withOnly(new TreeSet<>(List.of(B))));

    assertThat(ResponseAffinity.apply(inbound(part), mesh.membership(), mesh.engines).path().only())
        .containsExactly(B);
  }

  @Test
  void joinsThePartsOfHoldersWithEqualWeights() throws IOException {
    run(node -> signed(node, WEIGHTS.toString()));

    assertThat(client.headers).containsEntry(ResponseListener.WEIGHTS, WEIGHTS.toString());
    assertThat(client.headers.getOrDefault(ResponseListener.SERVED_BY, "").split(",", -1))
        .containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void runsWholeIfAHolderAnswersWithOtherWeightsThanItAdvertises() throws IOException {
    run(node -> signed(node, "of " + node));

    assertThat(mesh.streamed.get(mesh.streamed.size() - 1).request.body()).isEqualTo(whole.body());
  }

  @Test
  void dropsAPartThatAnotherNodeAnswered() throws IOException {
    run(node ->
        node.equals(A) ? signed(A, "same") : Map.of(ResponseListener.SERVED_BY, "stranger"));

    assertThat(client.headers).containsEntry(ResponseListener.SERVED_BY, "a");
  }
}
