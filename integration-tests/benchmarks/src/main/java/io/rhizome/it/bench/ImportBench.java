// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import ai.onnxruntime.OrtEnvironment;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.PortPlan;
import io.rhizome.it.ReportTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Counts the models that one command serves, and their answers that differ from the library's. */
final class ImportBench implements Benchmark {
  private static final Duration LIMIT = Duration.ofHours(1);
  private static final ObjectMapper JSON = new ObjectMapper();

  /** A conversion uses one core, waits for downloads, and takes about 2 GB of memory. */
  private static final int MAX_COMMANDS_AT_ONCE = 4;

  /** A quick run takes only the first. */
  private static final List<Row> OF_THE_HUB =
      List.of(
          new Row("timm", "timm/resnet18.a1_in1k"),
          new Row("minilm", "sentence-transformers/all-MiniLM-L6-v2"),
          new Row("reranker", "cross-encoder/ms-marco-MiniLM-L6-v2"),
          new Row("sentiment", "distilbert/distilbert-base-uncased-finetuned-sst-2-english"),
          new Row("ner", "dslim/bert-base-NER"),
          new Row("qa", "distilbert/distilbert-base-cased-distilled-squad"),
          new Row("wav2vec2", "facebook/wav2vec2-base-960h"),
          new Row("vit", "google/vit-base-patch16-224"),
          new Row("detr", "facebook/detr-resnet-50"),
          new Row("kokoro", "onnx-community/Kokoro-82M-v1.0-ONNX"));

  private static final List<Row> OF_FILES =
      List.of(
          new Row("pt2", "pt2.pt2"),
          new Row("triton", "triton"),
          new Row("forest", "forest.joblib"),
          new Row("lightgbm", "lightgbm.txt"),
          new Row("xgboost", "xgboost.json"),
          new Row("pipeline", "pipeline.joblib"));

  /** A model's name, and its repository or file. */
  private record Row(String name, String source) {}

  private final boolean quick;

  ImportBench(boolean quick) {
    this.quick = quick;
  }

  @Override
  public String name() {
    return "import";
  }

  @Override
  public List<String> method() {
    return """
    One node runs on loopback, and the command line starts with an empty cache. Each model gets
    one `model pull` or `model push`, with --trust-code if its file is a pickle or a .pt2.
    one_command: the models for which that command succeeds.
    wrong: the answers over REST that differ from the library's by more than 0.001, or 0.01 for an
    image's score. The inputs are other ones than those of the conversion's own check.
    The library of an ONNX file is ONNX Runtime for Python, in the release that nodes have.
    """
        .lines()
        .toList();
  }

  @Override
  public Result run(Checkout checkout) throws IOException, InterruptedException {
    List<Row> pulled = quick ? OF_THE_HUB.subList(0, 1) : OF_THE_HUB;
    List<String> served = new ArrayList<>();
    String runtimeVersion = OrtEnvironment.getEnvironment().getVersion();
    List<String> compared;
    ExecutorService pool = Executors.newFixedThreadPool(MAX_COMMANDS_AT_ONCE);
    try (LocalMesh mesh =
        LocalMesh.create(checkout, 1, List.of(), PortPlan.free(1, new Random()))) {
      mesh.startAll();
      Map<String, Future<Boolean>> published = new LinkedHashMap<>();
      for (Row row : pulled) {
        published.put(
            row.name() + "=" + row.source(),
            pool.submit(() -> publish(checkout, mesh, row, "pull", "hf://" + row.source())));
      }
      // The first conversion installs uv.
      published.values().iterator().next().get();
      String python = installLibraries(checkout, mesh, runtimeVersion);
      String script = checkout.root().resolve("deploy/models/import_models.py").toString();
      run(mesh, List.of(python, script, "make", ".")).orThrow();
      for (Row row : OF_FILES) {
        published.put(
            row.name(), pool.submit(() -> publish(checkout, mesh, row, "push", row.source())));
      }
      for (Map.Entry<String, Future<Boolean>> row : published.entrySet()) {
        if (row.getValue().get()) {
          served.add(row.getKey());
        }
      }
      String url = "http://127.0.0.1:" + mesh.node(1).httpPort();
      compared = compare(mesh, List.of(python, script, "compare", ".", url), served, pool);
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    } finally {
      pool.shutdownNow();
    }
    ReportTable table = new ReportTable("model", "answers", "wrong", "largest difference");
    List<Map<String, Object>> rows = new ArrayList<>();
    long wrong = 0;
    for (String line : compared) {
      JsonNode row = JSON.readTree(line);
      table.row(
          row.path("model").asText(), row.path("answers"), row.path("wrong"), row.path("worst"));
      rows.add(JSON.convertValue(row, new TypeReference<Map<String, Object>>() {}));
      wrong += row.path("wrong").asLong();
    }
    System.out.print(table);
    int models = pulled.size() + OF_FILES.size();
    List<Figure> figures =
        List.of(
            Figure.counted("models", models),
            Figure.requiredAtLeast("one_command", served.size(), models).counted(),
            Figure.none("wrong", rows.size() == served.size() ? (double) wrong : Double.NaN));
    return new Result(name(), method(), quick, 0, figures, rows);
  }

  /** Shares the models among a few commands, and returns a line of JSON for each model. */
  private static List<String> compare(
      LocalMesh mesh, List<String> command, List<String> models, ExecutorService pool)
      throws ExecutionException, InterruptedException {
    List<Future<Command>> shares = new ArrayList<>();
    int size = (models.size() + MAX_COMMANDS_AT_ONCE - 1) / MAX_COMMANDS_AT_ONCE;
    for (int first = 0; first < models.size(); first += size) {
      List<String> words = new ArrayList<>(command);
      words.addAll(models.subList(first, Math.min(models.size(), first + size)));
      shares.add(pool.submit(() -> run(mesh, words)));
    }
    List<String> lines = new ArrayList<>();
    for (Future<Command> share : shares) {
      Command done = share.get().orThrow();
      System.out.print(done.err());
      done.out().lines().filter(line -> line.startsWith("{")).forEach(lines::add);
    }
    return lines;
  }

  private static boolean publish(
      Checkout checkout, LocalMesh mesh, Row row, String verb, String source)
      throws IOException, InterruptedException {
    List<String> words =
        new ArrayList<>(
            List.of(checkout.launcher().toString(), "model", verb, source, "--name", row.name()));
    words.addAll(
        List.of("--node", mesh.node(1).address(), "--operator-key", mesh.operatorKey().toString()));
    if (source.matches(".*\\.(pt2|joblib)")) {
      words.add("--trust-code");
    }
    Command command = run(mesh, words);
    System.out.print(command.err() + command.out());
    return command.exit() == 0;
  }

  /** Makes an environment with all libraries for the originals, and returns its interpreter. */
  private static String installLibraries(Checkout checkout, LocalMesh mesh, String runtimeVersion)
      throws IOException, InterruptedException {
    Path cached = mesh.directory().resolve("cache/rhizome/python/uv/bin/uv");
    String uv = Files.exists(cached) ? cached.toString() : "uv";
    Path lists = checkout.root().resolve("node/cli/src/main/resources/convert");
    String python = mesh.directory().resolve("libraries/bin/python").toString();
    String version = Files.readString(checkout.root().resolve(".python-version")).strip();
    run(mesh, List.of(uv, "venv", "--no-project", "--python", version, "libraries")).orThrow();
    run(
            mesh,
            List.of(
                uv,
                "pip",
                "install",
                "--python",
                python,
                "-r",
                lists + "/networks.txt",
                "-r",
                lists + "/tables.txt",
                // Kokoro's sound differs between the releases of ONNX Runtime.
                "onnxruntime==" + runtimeVersion))
        .orThrow();
    return python;
  }

  private static Command run(LocalMesh mesh, List<String> command)
      throws IOException, InterruptedException {
    List<String> words =
        new ArrayList<>(List.of("env", "XDG_CACHE_HOME=" + mesh.directory().resolve("cache")));
    words.addAll(command);
    return Command.run(mesh.directory(), LIMIT, words);
  }
}
