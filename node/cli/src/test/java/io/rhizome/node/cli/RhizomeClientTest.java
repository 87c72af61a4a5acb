// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.ModelBundle;
import io.rhizome.client.Requests;
import io.rhizome.client.Responses;
import io.rhizome.client.RhizomeClient;
import io.rhizome.node.daemon.Node;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.store.TensorSpec;
import io.rhizome.v1.JobResult;
import io.rhizome.v1.JobSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Uses the client library against a whole node in this process, over TLS. The test is in this
 * module because the library cannot depend on the daemon.
 */
@Tag("slow")
class RhizomeClientTest {
  private static final Path MODELS = Path.of("../../deploy/models");
  private static final ModelBundle DIGITS = ModelBundle.onnx(MODELS.resolve("digits.onnx"));
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir static Path dir;
  private static Node node;
  private static String address;
  private static RhizomeClient operator;

  @BeforeAll
  static void startANodeWithAModel() throws Exception {
    node = InProcessNodes.start(dir, Map.of("api.plaintext", "false"));
    address = "tls://" + node.apiEndpoint();
    operator =
        RhizomeClient.to(address)
            .operatorKey(dir.resolve("operator.key"))
            .timeout(PATIENCE)
            .connect();
    await()
        .atMost(PATIENCE)
        .ignoreException(StatusRuntimeException.class)
        .until(() -> operator.push("digits", DIGITS) > 0);
  }

  @AfterAll
  static void stopTheNode() throws Exception {
    operator.close();
    node.close();
  }

  private static ModelInferRequest seven() throws IOException {
    var data =
        new ObjectMapper().readTree(MODELS.resolve("seven.json").toFile()).at("/inputs/0/data");
    return Requests.ofFloats(
        "pixels", new ObjectMapper().treeToValue(data, float[].class), 1, 1, 8, 8);
  }

  private static int digit(ModelInferResponse response) {
    float[] logits = Responses.floats(response, "logits");
    return IntStream.range(0, logits.length)
        .reduce((a, b) -> logits[a] < logits[b] ? b : a)
        .orElseThrow();
  }

  @Test
  void infersWithAPushedModel() throws Exception {
    assertThat(digit(operator.infer("digits", seven()))).isEqualTo(7);
  }

  @Test
  void pushesEachModelAsItsNextVersion() throws Exception {
    assertThat(operator.push("twice", DIGITS)).isEqualTo(1);
    assertThat(operator.push("twice", DIGITS)).isEqualTo(2);
  }

  @Test
  void runsAJobOnceAndReadsItsResultsInOrder() throws Exception {
    List<ModelInferRequest> items = Collections.nCopies(3, seven());

    String id = operator.submit("digits", items).getId();
    assertThat(operator.awaitJob(id).getState()).isEqualTo("DONE");
    operator.submit(JobSpec.newBuilder().setId(id).setModel("digits").build(), items);

    assertThat(operator.job(id).getDone()).isEqualTo(3);
    List<JobResult> results = new ArrayList<>();
    operator.readResults(id, results::add);
    assertThat(results).extracting(JobResult::getItem).containsExactly(0, 1, 2);
    assertThat(results).extracting(result -> digit(result.getAnswer())).containsOnly(7);
    assertThatThrownBy(() -> operator.awaitJob("none"))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageStartingWith("NOT_FOUND");
  }

  @Test
  void sendsAndReadsTexts() throws Exception {
    List<TensorSpec> text = List.of(TensorSpec.parse("text:BYTES[-1]"));
    operator.push("echo", new ModelBundle("echo", new TreeMap<>(), text, text));

    ModelInferResponse response =
        operator.infer("echo", Requests.ofTexts("text", "größer", "", "b"));

    assertThat(Responses.texts(response, "text")).containsExactly("größer", "", "b");
    assertThatThrownBy(() -> Responses.floats(response, "text"))
        .hasMessage("output 'text' is BYTES, not FP32");
    assertThatThrownBy(() -> Responses.texts(response, "label"))
        .hasMessage("the response has no output 'label', only [text]");
  }

  @Test
  void refusesAShapeThatDoesNotFitTheValues() {
    assertThatThrownBy(() -> Requests.ofFloats("x", new float[3], 2, 2))
        .hasMessage("input 'x' has 3 values, but its shape [2, 2] needs 4");
  }

  @Test
  void pushesOnlyWithAnOperatorKey() throws Exception {
    try (RhizomeClient client = RhizomeClient.to(address).connect()) {
      assertThatThrownBy(() -> client.push("digits", DIGITS))
          .hasMessageContaining("operatorKey(FILE)");
    }
  }

  @Test
  void refusesANodeWithAnotherKeyThanThePinnedOne() throws Exception {
    Identity other = Identity.loadOrCreate(dir.resolve("other.key"));
    try (RhizomeClient client = RhizomeClient.to(address + "#" + other.nodeId()).connect()) {
      assertThatThrownBy(() -> client.infer("digits", seven()))
          .hasMessageStartingWith("UNAUTHENTICATED")
          .hasMessageContaining("it is another node");
    }
  }
}
