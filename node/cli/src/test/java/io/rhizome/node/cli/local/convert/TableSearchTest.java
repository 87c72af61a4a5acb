// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.client.ModelBundle;
import io.rhizome.client.calls.ModelUpload;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.TensorNumbers;
import io.rhizome.node.executor.example.Example;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.node.executor.trial.LocalTrial;
import io.rhizome.node.serving.api.json.TableFields;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares random pipelines with their libraries, on rows that the push has not seen. {@code
 * RHIZOME_TABLES_PYTHON} names a Python with the packages of {@code tables.txt}, and {@code
 * RHIZOME_TABLES_SEEDS} may give the number of seeds.
 */
@Tag("slow")
class TableSearchTest {
  private static final String EXACT = "exact";
  private static final double TOLERANCE = 0.001;

  @Test
  void aRandomPipelineIsExactOrIsRefusedAtThePush(@TempDir Path folder) throws Exception {
    String python = System.getenv("RHIZOME_TABLES_PYTHON");
    assumeTrue(python != null, "RHIZOME_TABLES_PYTHON is not set");
    int count = Integer.parseInt(System.getenv().getOrDefault("RHIZOME_TABLES_SEEDS", "12"));
    List<String> seeds = IntStream.range(0, count).mapToObj(Integer::toString).toList();
    List<String> command =
        new ArrayList<>(
            List.of(python, "-B", "src/test/python/search_tables.py", folder.toString()));
    command.addAll(seeds);
    Path log = folder.resolve("log");
    int status =
        Programs.loggingTo(log)
            .run(
                command,
                Map.of("PYTHONPATH", "src/main/resources/convert", "OMP_NUM_THREADS", "1"));
    assertThat(status).as(Files.readString(log)).isZero();

    List<String> others = new ArrayList<>();
    for (String seed : seeds) {
      String verdict = judge(folder.resolve(seed));
      if (!verdict.equals(EXACT)) {
        others.add("seed " + seed + " is " + verdict);
      }
    }

    System.out.printf(
        "%d of %d are exact%n%s%n", count - others.size(), count, String.join("\n", others));
    assertThat(others)
        .allMatch(verdict -> verdict.contains(" is refused: "))
        .hasSizeLessThanOrEqualTo(count / 20);
  }

  static String judge(Path folder) throws Exception {
    JsonNode result = read(folder.resolve("result.json"));
    if (!result.path("outcome").asText().equals("converted")) {
      return "refused: " + result.path("message").asText();
    }
    Conversion conversion;
    try (Stream<Path> cases = Files.list(folder.resolve("cases"))) {
      conversion =
          new Conversion(
              folder.resolve("model"),
              cases.sorted().toList(),
              "the library",
              result.path("columns").valueStream().map(JsonNode::asText).toList());
    }
    ModelBundle onnx = ModelBundle.onnx(conversion.folder().resolve("model.onnx"));
    SortedMap<String, Path> files = new TreeMap<>(onnx.files());
    files.put(TableSchema.FILE, conversion.folder().resolve(TableSchema.FILE));
    Map<String, String> parameters =
        TableFields.toParameters(
            TableSchema.read(conversion.folder()), conversion.columns(), onnx.inputs());
    Manifest manifest =
        new Manifest(
            "table",
            1,
            "onnx",
            ModelUpload.describe(files),
            onnx.inputs(),
            onnx.outputs(),
            new TreeMap<>(parameters));
    try {
      files.put(
          Example.FILE,
          ConversionCheck.run(conversion, manifest, files, Files.createTempDirectory(folder, ""))
              .example()
              .orElseThrow());
    } catch (ConfigException e) {
      return "refused: " + e.getMessage();
    }
    try (LocalTrial trial = new LocalTrial()) {
      trial.load(
          manifest.withFiles(ModelUpload.describe(files)),
          files,
          Files.createTempDirectory(folder, ""));
      for (JsonNode truth : read(folder.resolve("truth.json"))) {
        String difference = compare(trial, manifest, truth);
        if (!difference.isEmpty()) {
          return "wrong: " + difference;
        }
      }
    }
    return EXACT;
  }

  private static String compare(LocalTrial trial, Manifest manifest, JsonNode truth)
      throws Exception {
    JsonNode rows = truth.path("instances");
    List<Tensor> outputs;
    try {
      outputs = trial.run(TableCheck.read(manifest, rows));
    } catch (InferenceException e) {
      if (e.detail() == InferenceException.Detail.TIED_NEIGHBOURS) {
        return compareEachRow(trial, manifest, truth);
      }
      return truth.has("predict") || e.code() != Code.INVALID_ARGUMENT ? e.toString() : "";
    }
    if (!truth.has("predict")) {
      return "only the library refuses " + rows;
    }
    for (Tensor output : outputs.subList(0, truth.has("predict_proba") ? 2 : 1)) {
      JsonNode right =
          truth.path(output.name().equals("probabilities") ? "predict_proba" : "predict");
      List<?> given =
          output.datatype() == Datatype.BYTES
              ? ByteStrings.texts(output)
              : IntStream.range(0, right.size()).mapToObj(TensorNumbers.of(output)::get).toList();
      for (int i = 0; i < right.size(); i++) {
        if (!agrees(given.get(i), right.get(i))
            && !(output.name().equals("label") && isTie(truth, i))) {
          return "%s is %s for %s, in %s"
              .formatted(
                  output.name(),
                  given.get(i),
                  right.get(i),
                  rows.get(i * rows.size() / right.size()));
        }
      }
    }
    return "";
  }

  /** A tied row is refused, and the others of its request must still be exact. */
  private static String compareEachRow(LocalTrial trial, Manifest manifest, JsonNode truth)
      throws Exception {
    int rows = truth.path("instances").size();
    String difference = "";
    for (int row = 0; rows > 1 && row < rows && difference.isEmpty(); row++) {
      ObjectNode one = JsonNodeFactory.instance.objectNode();
      for (var field : truth.properties()) {
        long width = field.getValue().size() / rows;
        field
            .getValue()
            .valueStream()
            .skip(row * width)
            .limit(width)
            .forEach(one.putArray(field.getKey())::add);
      }
      difference = compare(trial, manifest, one);
    }
    return difference;
  }

  /** Returns whether the two likeliest classes of a row differ only by rounding to FP32. */
  private static boolean isTie(JsonNode truth, int row) {
    JsonNode all = truth.path("predict_proba");
    int count = all.size() / truth.path("instances").size();
    double[] own = new double[count];
    Arrays.setAll(own, i -> all.get(row * count + i).asDouble());
    Arrays.sort(own);
    return count > 1 && own[count - 1] - own[count - 2] < 1e-7;
  }

  private static boolean agrees(Object given, JsonNode right) {
    return given instanceof Number number
        ? Float.compare(number.floatValue(), (float) right.asDouble()) == 0
            || Math.abs(number.doubleValue() - right.asDouble())
                <= TOLERANCE * Math.max(1, Math.abs(right.asDouble()) / 10)
        : given.equals(right.asText());
  }

  private static JsonNode read(Path file) throws IOException {
    return Json.MAPPER
        .reader()
        .with(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
        .readTree(Files.readString(file));
  }
}
