// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.frigate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.pipelines.steps.Finding;
import io.rhizome.node.pipelines.steps.StepResult;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class FrigateProtocolTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String WIDE_FRAME = "{\"shape\":[1,10,20,3],\"dtype\":\"uint8\"}";

  private final AtomicLong now = new AtomicLong();
  private final FrigateFailures failures = new FrigateFailures(now::get);
  private final List<Finding> findings = new ArrayList<>();
  private final FrigateProtocol protocol =
      new FrigateProtocol(
          jpeg ->
              CompletableFuture.completedFuture(
                  new StepResult(
                      true,
                      findings,
                      JsonNodeFactory.instance.objectNode(),
                      StepResult.Escalated.NONE,
                      "",
                      0,
                      false,
                      List.of("yolo:2"),
                      ModelInferResponse.getDefaultInstance())),
          LabelMap.COCO,
          failures);

  @Test
  void answersWithTheTwentyLikeliestKnownObjectsInSharesOfTheFrame() {
    IntStream.range(0, 30).forEach(i -> findings.add(found("car", 0.5)));
    findings.add(found("unicorn", 0.9));
    findings.add(found("dog", 0.75));

    FloatBuffer table =
        ByteBuffer.wrap(ask(WIDE_FRAME, 600).get(1)).order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();

    assertThat(table.remaining()).isEqualTo(120);
    float[] start = new float[8];
    table.get(start);
    assertThat(start).containsExactly(17, 0.75f, 0.2f, 0.25f, 1, 0.5f, 2, 0.5f);
    assertThat(failures.problems()).isEmpty();
  }

  @Test
  void answersABadFrameWithAnEmptyTableAndAProblemForAMinute() {
    findings.add(new Finding("7", 1, "digits", JSON.createObjectNode(), List.of()));
    Map.of(
            "{",
            "JSON object",
            "",
            "'shape'",
            " ".repeat(2000),
            "1024 bytes",
            "{\"shape\":[10,20,1,3]}",
            "nhwc or nchw",
            "{\"shape\":[1,65536,65536,3]}",
            "1 to 4096",
            "{\"shape\":[1,-10,-20,3]}",
            "1 to 4096",
            WIDE_FRAME.replace("uint8", "int8"),
            "input_dtype",
            WIDE_FRAME.replace("uint8", "float32"),
            "needs 2400",
            WIDE_FRAME,
            "finds no boxes")
        .forEach((header, error) -> {
          List<byte[]> answer = ask(header, 600);
          assertThat(new String(answer.get(0), UTF_8)).contains(error);
          assertThat(answer.get(1)).hasSize(480).containsOnly(0);
          assertThat(failures.problems().get(0).summary()).contains(error);
        });

    now.addAndGet(Duration.ofMinutes(1).toNanos());
    assertThat(failures.problems()).isEmpty();
  }

  @Test
  void readsTheSameColoursFromEachLayoutAndType() throws Exception {
    assertThat(colours("[1,1,2,3]", "uint8", new byte[] {-1, 0, 51, 0, -1, 0}))
        .containsExactly(0xffff0033, 0xff00ff00)
        .isEqualTo(colours("[1,3,1,2]", "float32", floats(1, 0, 0, 1, 0.2f, 0)))
        .isEqualTo(colours("[1,1,2,3]", "float32", floats(255, 0, 51, 0, 255, 0)));
  }

  @Test
  void readsLabelMapsWithAndWithoutNumbers() {
    assertThat(new LabelMap(List.of("0  fox", "7 red deer", "9 red deer")).numberOf("red deer"))
        .contains(7);
    assertThat(new LabelMap(List.of("fox", "2 wheels ")).numberOf("2 wheels")).contains(1);
    assertThat(LabelMap.COCO.numberOf("toothbrush")).contains(89);
  }

  private List<byte[]> ask(String header, int tensorBytes) {
    return protocol.answer(List.of(header.getBytes(UTF_8), new byte[tensorBytes])).join();
  }

  private static Finding found(String label, double score) {
    ObjectNode fields = JSON.createObjectNode();
    fields.putObject("box").put("xmin", 5).put("ymin", 2).put("xmax", 10).put("ymax", 11);
    return new Finding(label, score, "detection", fields, List.of());
  }

  private static int[] colours(String shape, String type, byte[] tensor) throws Exception {
    JsonNode header = JSON.readTree("{\"shape\":%s,\"dtype\":\"%s\"}".formatted(shape, type));
    return FrigateFrame.decode(header, tensor).getRGB(0, 0, 2, 1, null, 0, 2);
  }

  private static byte[] floats(float... values) {
    ByteBuffer bytes =
        ByteBuffer.allocate(values.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    bytes.asFloatBuffer().put(values);
    return bytes.array();
  }
}
