// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.bench.serve.OnnxWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The requests of a storm, and their right answers. */
final class Answers {
  /** FP32 holds three times a number below this exactly. */
  private static final int INPUTS = 1 << 20;

  /** An odd step visits all inputs. One near the golden section spreads them evenly. */
  private static final long STEP = 648_055;

  private Answers() {}

  /** Returns a different input for each number. They do not grow, which would count as drift. */
  static int input(int number) {
    return (int) (number * STEP % INPUTS) + 1;
  }

  /** Returns the right output: twice the input for version 1, and three times for version 2. */
  static double output(int input, int version) {
    return input * (version + 1.0);
  }

  /** Writes the ONNX model that computes {@link #output}. */
  static void writeModel(Path file, int version) throws IOException {
    OnnxWriter model = new OnnxWriter(1);
    String sum = OnnxWriter.INPUT;
    for (int i = 0; i < version; i++) {
      sum = model.layer("Add", new String[] {sum, OnnxWriter.INPUT});
    }
    model.write(file, sum, 1);
  }

  static String tensorRequest(int input) {
    return "{\"inputs\":[{\"name\":\"%s\",\"datatype\":\"FP32\",\"shape\":[1,1],\"data\":[%d]}]}"
        .formatted(OnnxWriter.INPUT, input);
  }

  /** Returns whether a response is that of the version which it names, and that version exists. */
  static boolean isRightTensor(JsonNode response, String model, int input) {
    int version = response.path("model_version").asInt();
    return response.path("model_name").asText().equals(model)
        && (version == 1 || (version == 2 && model.equals(Layout.PLACED_MODEL)))
        && response.at("/outputs/0/data/0").asDouble() == output(input, version);
  }

  static String chatRequest(String model, int tokens, boolean stream) {
    return "{\"model\":\"%s\",\"max_tokens\":%d,\"stream\":%b,\"messages\":[{\"role\":\"user\",\"content\":\"count\"}]}"
        .formatted(model, tokens, stream);
  }

  /** Returns the text that a mock engine generates. */
  static String chatText(int tokens) {
    return IntStream.range(0, tokens).mapToObj(i -> i + " ").collect(Collectors.joining());
  }
}
