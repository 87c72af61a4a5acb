// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.protocol.MalformedException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class JsonRequestBodyTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  private static JsonRequestBody read(String body) throws MalformedException {
    return JsonRequestBody.read(body.getBytes(StandardCharsets.UTF_8));
  }

  private static String text(byte[] body) {
    return new String(body, StandardCharsets.UTF_8);
  }

  @Test
  void refusesToBuildAHugeModelName() {
    byte[] body = ("{\"model\":\"" + "m".repeat(1 << 20) + "\"}").getBytes(StandardCharsets.UTF_8);

    assertThatThrownBy(() -> JsonRequestBody.read(body))
        .hasMessageContaining("'model' is too long");
  }

  @Test
  void replacesTheNameOfTheModelAndNothingElse() throws Exception {
    String body =
        """
        \ufeff { "tools":[{"model":"no"}], "temperature":1.0e0,
        "\\u006dodel" : "l\\u00e4ma\\n" ,"messages":[{"content":"\\/ é 🦙"}]}\r
        """;

    JsonRequestBody read = read(body);

    assertThat(read.model()).contains("läma\n");
    assertThat(text(read.withModel("hf.co/\"q\":7b")))
        .isEqualTo(body.replace("\"l\\u00e4ma\\n\"", "\"hf.co/\\\"q\\\":7b\""));
  }

  @Test
  void asksForUsageWhereverTheClientLeftItOut() throws Exception {
    String options = "\"stream_options\":{\"include_usage\":true}";
    assertThat(text(read("{}").withUsage())).isEqualTo("{" + options + "}");
    assertThat(text(read("{ \"model\":\"m\"}").withUsage()))
        .isEqualTo("{" + options + ", \"model\":\"m\"}");
    for (String without :
        new String[] {
          "null", "{}", "{\"include_usage\":false}", "{\"include_usage\":{\"a\":[]}}"
        }) {
      JsonRequestBody read = read("{\"stream_options\":" + without + "}");
      assertThat(read.wantsUsage()).isFalse();
      assertThat(text(read.withUsage())).isEqualTo("{" + options + "}");
    }
    assertThat(text(read("{\"stream_options\":{ \"other\":1}}").withUsage()))
        .isEqualTo("{\"stream_options\":{\"include_usage\":true, \"other\":1}}");
  }

  @Test
  void leavesOptionsThatAskForUsageOrCannotBeRead() throws Exception {
    for (String options : new String[] {"{\"a\":0, \"include_usage\" : true}", "[1]", "\"yes\""}) {
      String body = "{\"stream_options\":" + options + "}";
      assertThat(text(read(body).withUsage())).isEqualTo(body);
    }
    assertThat(read("{\"stream_options\":{\"include_usage\":true}}").wantsUsage()).isTrue();
  }

  @Test
  void tellsWhetherTheAnswerIsStreamed() throws Exception {
    assertThat(read("{\"stream\":true}").isStreamed(false)).isTrue();
    assertThat(read("{\"stream\":false}").isStreamed(true)).isFalse();
    assertThat(read("{\"a\":{\"stream\":false}}").isStreamed(true)).isTrue();
  }

  @Test
  void refusesBodiesThatAnEngineMayReadInAnotherWay() {
    for (String[] bad :
        new String[][] {
          {"{\"model\":\"a\",\"model\":\"b\"}", "field 'model' is given twice"},
          {"{\"model\":\"a\",\"Model\":\"b\"}", "field 'Model' must be written 'model'"},
          {"{\"stream\":true,\"stream\":false}", "field 'stream' is given twice"},
          {"{\"model\":7}", "field 'model' must be a string"},
          {"{\"model\":\"a\"} {\"model\":\"b\"}", "more than one JSON value"},
          {"[\"model\"]", "must be a JSON object"},
          {"", "must be a JSON object"},
          {"{\"model\":\"a\"", "not valid JSON"},
          {"{'model':\"a\"}", "not valid JSON"},
        }) {
      assertThatThrownBy(() -> read(bad[0]))
          .isInstanceOf(MalformedException.class)
          .hasMessageContaining(bad[1]);
    }
    byte[] wide = "{\"model\":\"a\"}".getBytes(StandardCharsets.UTF_16LE);
    assertThatThrownBy(() -> JsonRequestBody.read(wide))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining("UTF-8");
  }

  @Test
  void findsTheModelBehindAPromptOfManyMegabytes() throws Exception {
    String body = "{\"prompt\":\"" + "0123456789".repeat(3 << 20) + "\",\"model\":\"m\"}";
    assertThat(read(body).withModel("other")).hasSize(body.length() + 4);
  }

  @Test
  void agreesWithAJsonParserOnAnyObject() throws Exception {
    for (int seed = 0; seed < 2_000; seed++) {
      Random random = new Random(seed);
      ObjectNode object = object(random);
      byte[] body =
          random.nextBoolean()
              ? JSON.writeValueAsBytes(object)
              : JSON.writer(new DefaultPrettyPrinter()).writeValueAsBytes(object);

      JsonRequestBody read = JsonRequestBody.read(body);

      assertThat(read.isStreamed(false)).as("seed %d", seed).isEqualTo(isTrue(object, "stream"));
      assertThat(read.model().orElse(null))
          .as("seed %d", seed)
          .isEqualTo(object.path("model").textValue());
      JsonNode expected = object.deepCopy();
      if (read.model().isPresent()) {
        ((ObjectNode) expected).put("model", "other");
        assertThat(JSON.readTree(read.withModel("other"))).as("seed %d", seed).isEqualTo(expected);
      }
      JsonNode options = JSON.readTree(read.withUsage()).path("stream_options");
      assertThat(isTrue(options, "include_usage")).as("seed %d", seed).isTrue();
    }
  }

  private static boolean isTrue(JsonNode object, String field) {
    return object.path(field).asBoolean();
  }

  private static ObjectNode object(Random random) throws IOException {
    List<String> members =
        new ArrayList<>(List.of("\"model\":" + string(random), "\"stream\":true"));
    members.add("\"stream_options\":" + options(random));
    for (int i = random.nextInt(5); i > 0; i--) {
      members.add("\"f" + i + "\":" + value(random, 3));
    }
    Collections.shuffle(members, random);
    String body = String.join(",", members.subList(0, random.nextInt(members.size() + 1)));
    return (ObjectNode) JSON.readTree("{" + body + "}");
  }

  private static String options(Random random) {
    return switch (random.nextInt(4)) {
      case 0 -> "null";
      case 1 -> "{}";
      case 2 -> "{\"include_usage\":" + value(random, 1) + "}";
      default -> "{\"x\":" + value(random, 1) + ",\"include_usage\":" + random.nextBoolean() + "}";
    };
  }

  private static String value(Random random, int depth) {
    return switch (random.nextInt(depth == 0 ? 3 : 5)) {
      case 0 -> string(random);
      case 1 -> Double.toString(random.nextGaussian());
      case 2 -> random.nextBoolean() ? "null" : "false";
      case 3 -> "[" + value(random, depth - 1) + "," + value(random, depth - 1) + "]";
      default -> "{\"model\":" + value(random, depth - 1) + ",\"stream\":true}";
    };
  }

  private static String string(Random random) {
    String[] parts = {"a", "\\\"", "\\\\", "é", "🦙", "{", "}", "\\u0000", "\\n", ":", " "};
    StringBuilder text = new StringBuilder("\"");
    for (int i = random.nextInt(12); i > 0; i--) {
      text.append(parts[random.nextInt(parts.length)]);
    }
    return text.append('"').toString();
  }
}
