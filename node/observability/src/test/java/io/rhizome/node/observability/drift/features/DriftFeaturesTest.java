// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift.features;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rhizome.node.observability.reports.drift.DriftDetector;
import io.rhizome.node.observability.reports.drift.FeatureSums;
import io.rhizome.node.observability.reports.drift.SampleOutbox;
import io.rhizome.node.observability.reports.drift.SiteDrift;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.v1.DriftSubject;
import io.rhizome.v1.Report;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Random;
import java.util.function.IntToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Each kind of data is steady on its own, and drifts after a change that is typical of it. */
final class DriftFeaturesTest {
  private final Random random = new Random(1);

  private interface Source {
    void add(boolean changed, FeatureSums sums) throws Exception;
  }

  /** Returns the name of the feature that moved most. */
  private static String moved(Source source) throws Exception {
    SampleOutbox node = new SampleOutbox();
    SiteDrift site = new SiteDrift("s");
    for (boolean changed : List.of(false, false, true)) {
      for (int i = 0; i < 400; i++) {
        source.add(changed, node.addRequest(DriftSubject.getDefaultInstance(), false, 0));
      }
      Report report = Report.newBuilder().addAllDriftSamples(node.take()).build();
      assertThat(report.toString()).doesNotContain("invoice", "refund");
      site.onReports(List.of(report), 0);
      assertThat(site.statuses(0).get(0).getState().equals(DriftDetector.DRIFTING))
          .isEqualTo(changed);
    }
    return site.statuses(0).get(0).getFeatures(0).getName();
  }

  private void addOutput(String name, int width, IntToDoubleFunction element, FeatureSums sums)
      throws MalformedException {
    ByteBuffer data = ByteBuffer.allocate(width * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    IntStream.range(0, width).forEach(i -> data.putFloat((float) element.applyAsDouble(i)));
    ModelInferResponse.Builder response =
        ModelInferResponse.newBuilder().addRawOutputContents(ByteString.copyFrom(data.flip()));
    response.addOutputsBuilder().setName(name).setDatatype("FP32").addShape(1).addShape(width);
    new TensorFeatures(sums, random).addOutputs(response.build());
  }

  private String words(String... vocabulary) {
    return random
        .ints(3 + random.nextInt(9), 0, vocabulary.length)
        .mapToObj(i -> vocabulary[i])
        .collect(Collectors.joining(" "));
  }

  @Test
  void namesTheOneColumnOfAHundredThatMoved() throws Exception {
    assertThat(
            moved((changed, sums) ->
                addOutput(
                    "x", 100, i -> random.nextGaussian() + (changed && i == 37 ? 1 : 0), sums)))
        .isEqualTo("x[37]");
  }

  @Test
  void findsEmbeddingsThatPointElsewhere() throws Exception {
    double[] topic = random.doubles(384, -1, 1).toArray();
    assertThat(
            moved((changed, sums) ->
                addOutput(
                    "embedding",
                    384,
                    i -> random.nextGaussian() + (changed && i % 4 == 0 ? -topic[i] : topic[i]),
                    sums)))
        .startsWith("embedding direction");
  }

  @Test
  void findsValuesThatAreNoNumbers() throws Exception {
    assertThat(
            moved((changed, sums) ->
                addOutput(
                    "x",
                    1,
                    i -> changed && random.nextBoolean() ? Double.NaN : random.nextGaussian(),
                    sums)))
        .isEqualTo("x not finite");
  }

  @Test
  void findsAnotherTopicInChatsWithoutKeepingAWord() throws Exception {

    assertThat(
            moved((changed, sums) ->
                EngineFeatures.addRequest(
                    "{\"messages\": [{\"content\": \"be brief\"}, {\"content\": [{\"type\": \"text\", \"text\": \"%s\"}]}]}"
                        .formatted(
                            words("the", "my", "where", "is", changed ? "refunds" : "invoice"))
                        .getBytes(UTF_8),
                    sums)))
        .startsWith("text_input vocabulary");
  }

  @Test
  void readsAStreamedAnswerLikeAWholeOne() throws Exception {
    FeatureSums whole = new FeatureSums();
    EngineFeatures.addAnswer(
        "{\"choices\": [{\"message\": {\"content\": \"Good day\"}}]}".getBytes(UTF_8), whole);
    String event = "data: {\"choices\": [{\"delta\": {\"content\": \"%s\"}}]}\n\n";
    FeatureSums streamed = new FeatureSums();
    EngineFeatures.addAnswer(
        (event.formatted("Good") + event.formatted(" day") + "data: [DONE]\n\n").getBytes(UTF_8),
        streamed);
    assertThat(streamed.toSummary()).isEqualTo(whole.toSummary());
    assertThat(whole.toSummary().getNumbers(0).getMean()).isBetween(3.0, 3.2);
  }
}
