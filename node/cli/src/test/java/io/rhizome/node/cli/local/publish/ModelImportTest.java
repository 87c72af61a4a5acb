// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.cli.CliRun;
import io.rhizome.node.cli.FakeNode;
import io.rhizome.node.executor.example.Example;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Pushes the files of other servers and libraries, as far as that needs no Python. */
class ModelImportTest {
  private static final Path MODELS = Path.of("../../deploy/models");
  private static final Path EXTERNAL =
      Path.of("../executor/src/test/resources/models/external.onnx");
  private static final String TENSORS =
      """
      input [ { name: "pixels" data_type: TYPE_FP32 dims: [ 1, 8, 8 ] } ]  # the image
      output { name: 'logits', data_type: TYPE_FP32; dims: 10 }
      """;

  @TempDir Path dir;
  private FakeNode node;

  @BeforeEach
  void startANode() throws Exception {
    node = new FakeNode(dir);
  }

  @AfterEach
  void stopTheNode() throws Exception {
    node.stop();
  }

  private CliRun push(Path model, String... options) {
    List<String> words =
        new ArrayList<>(List.of("model", "push", model.toString(), "--node", node.address));
    words.addAll(List.of("--operator-key", dir.resolve("operator.key").toString()));
    words.addAll(List.of(options));
    return CliRun.of(words.toArray(String[]::new));
  }

  private Path triton(String name, String config, int... versions) throws IOException {
    Path folder = Files.createDirectories(dir.resolve("repository").resolve(name));
    Files.writeString(folder.resolve("config.pbtxt"), config);
    for (int version : versions) {
      Files.copy(
          MODELS.resolve("digits.onnx"),
          Files.createDirectory(folder.resolve("" + version)).resolve("model.onnx"));
    }
    return folder;
  }

  private Path archive(String handler, Path model) throws IOException {

    Map<String, byte[]> entries =
        Map.of(
            "MAR-INF/MANIFEST.json",
                "{\"model\":{\"modelName\":\"net\",\"modelVersion\":\"3.0\",\"serializedFile\":\"m.pt\",\"handler\":\"%s\"}}"
                    .formatted(handler)
                    .getBytes(StandardCharsets.UTF_8),
            "index_to_name.json",
                "{\"0\":[\"n01\",\"cat\"],\"1\":\"dog\"}".getBytes(StandardCharsets.UTF_8),
            "m.pt", Files.readAllBytes(model));
    Path file = dir.resolve("net.mar");
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(file))) {
      for (Map.Entry<String, byte[]> entry : entries.entrySet()) {
        zip.putNextEntry(new ZipEntry(entry.getKey()));
        zip.write(entry.getValue());
      }
    }
    return file;
  }

  @Test
  void eightBitsNeedEnoughSamples() {
    Path model = MODELS.resolve("digits.onnx");

    assertThat(push(model, "--precision=int4").err()).contains("must be int8 or fp32, not 'int4'");
    assertThat(push(model, "--precision=int8").err()).contains("pass --samples");
    assertThat(push(model, "--precision=int8", "--samples=" + MODELS.resolve("seven.png")).err())
        .contains("at least 20 samples, but --samples has 1");
  }

  @Test
  void keepsTheVersionLabelsAndBatchSizeOfATritonModel() throws Exception {
    String config =
        "max_batch_size: 8 instance_group [{count: 2}] dynamic_batching {max_queue_delay_microseconds: 9}\n";
    Path folder =
        triton(
            "digits",
            config + TENSORS.replace("dims: 10", "dims: 10 label_filename: \"names.txt\""),
            2,
            10);
    Files.writeString(folder.resolve("names.txt"), "zero\none\n");

    CliRun run = push(folder);

    assertThat(run.status()).as(run.err()).isZero();
    assertThat(run.err())
        .contains("of the versions [2, 10], its version_policy serves [10]")
        .contains("not applied: instance_group, dynamic_batching.max_queue_delay_microseconds");
    assertThat(node.pushed().name()).isEqualTo("digits");
    assertThat(node.pushed().version()).isEqualTo(10);
    assertThat(node.pushed().inputs()).hasToString("[pixels:FP32[-1,1,8,8]]");
    assertThat(node.pushed().parameters()).containsEntry("max_batch_size", "8");
    assertThat(node.pushed().files())
        .extracting(Manifest.File::name)
        .containsExactly("labels-0.txt", "model.onnx");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void sendsNoLabelsFromOutsideTheModelsFolder() throws Exception {
    Path linked = triton("linked", labelledBy("names.txt"), 1);
    Files.createSymbolicLink(linked.resolve("names.txt"), dir.resolve("operator.key"));
    Path below = triton("below", labelledBy("up/operator.key"), 1);
    Files.createSymbolicLink(below.resolve("up"), dir);

    for (Path folder : List.of(linked, below)) {
      CliRun run = push(folder);

      assertThat(run.status()).isNotZero();
      assertThat(run.err()).contains("operator.key, outside the model's folder");
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void followsNoLinkOutOfTheFolderInAnyFormat() throws Exception {
    Path own = Files.createDirectories(dir.resolve("own/net"));
    Path onnx = Files.copy(MODELS.resolve("digits.onnx"), own.resolve("model.onnx"));
    Path weights = link("weights/external.onnx_data", onnx).resolveSibling("");
    Files.copy(EXTERNAL, weights.resolve("model.onnx"));
    Path gguf = link("gguf/m-00002-of-00002.gguf", onnx).resolveSibling("m-00001-of-00002.gguf");
    Files.writeString(gguf, "GGUF\3\0\0\0");
    Path version = triton("version", "");
    Files.createSymbolicLink(version.resolve("1"), own);
    link("library/net", triton("elsewhere", "", 1));
    link("shard/model.safetensors", onnx);
    link("pieces/spiece.model", onnx);
    link("module/2_Dense", own);
    Files.createDirectory(dir.resolve("index"));
    Files.writeString(dir.resolve("module/modules.json"), "[{\"path\":\"2_Dense\"}]");
    Files.writeString(
        dir.resolve("index/model.safetensors.index.json"),
        "{\"weight_map\":{\"a\":\"../own/net/model.onnx\"}}");
    List<Path> originals =
        Stream.of("shard", "pieces", "module", "index").map(dir::resolve).toList();
    for (Path folder : originals) {
      Files.writeString(folder.resolve("config.json"), "{}");
      Files.writeString(folder.resolve("a.safetensors"), "");
    }
    List<Path> models = new ArrayList<>(originals);
    models.addAll(
        List.of(
            weights,
            gguf,
            version,
            dir.resolve("library"),
            link("folder/onnx", own).resolveSibling(""),
            link("file/model.onnx", onnx).resolveSibling(""),
            link("torch/model.pt", MODELS.resolve("digits.pt").toAbsolutePath()),
            link("pickle/model.pkl", Files.write(own.resolve("p"), new byte[] {-128, 4, -107}))));

    for (Path model : models) {
      CliRun run = push(model);
      assertThat(run.status()).as("%s", model).isNotZero();
      assertThat(run.err()).as("%s", model).contains("outside the model's folder");
    }
    String labels = "--labels=" + link("labels/names.txt", dir.resolve("operator.key"));
    assertThat(push(onnx, "--postprocess=topk(1)", labels).err()).contains("outside the model's");
    assertThat(push(link("mine", own)).status()).as("the user's link to a folder").isZero();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void aFolderNamedOnnxReachesNoWeightsInItsParent() throws Exception {
    Path folder = link("onnx/external.onnx_data", dir.resolve("operator.key")).resolveSibling("");
    Path file = Files.copy(EXTERNAL, folder.resolve("model.onnx"));

    for (Path given : List.of(folder, file)) {
      assertThat(push(given).err()).contains("operator.key, outside the model's folder");
    }
  }

  private Path link(String name, Path target) throws IOException {
    Files.createDirectories(dir.resolve(name).getParent());
    return Files.createSymbolicLink(dir.resolve(name), target);
  }

  @Test
  void refusesToDropTheStepsOfTheVersionBeforeUnlessTheirOptionsAreEmpty() throws Exception {
    Path digits = MODELS.resolve("digits.onnx");
    Path names = Files.writeString(dir.resolve("names.txt"), "a\n".repeat(10));
    String before = "--preprocess=decode(gray) resize(8,8)";
    String after = "--postprocess=softmax topk(1)";
    push(digits, "--model-version=4", before, after, "--labels=" + names);
    node.showLastPush();

    CliRun refused = push(digits);

    assertThat(refused.status()).isNotZero();
    assertThat(refused.err())
        .contains(
            "add: --preprocess 'decode(gray) resize(8,8)' --postprocess 'softmax topk(1)' --labels FILE;",
            "add: --preprocess= --postprocess= --labels=");
    assertThat(push(digits, before, after).err()).contains("to keep them, add: --labels FILE;");
    assertThat(node.pushed().version()).isEqualTo(4);
    assertThat(push(digits, before, after, "--labels=" + names).status()).isZero();
    assertThat(push(digits, "--preprocess=", "--postprocess=", "--labels=").status()).isZero();
    assertThat(node.pushed().preprocess()).isEmpty();
  }

  @Test
  void takesTheWeightsIfTheOnnxFileLacksADenseLayer() throws Exception {
    Path folder = Files.createDirectories(dir.resolve("embedder/onnx")).resolveSibling("");
    Files.copy(MODELS.resolve("digits.onnx"), folder.resolve("onnx/model.onnx"));
    Files.writeString(folder.resolve("config.json"), "{}");
    Files.writeString(folder.resolve("pytorch_model.bin"), "");
    String modules =
        "[{\"type\":\"sentence_transformers.models.Pooling\"},{\"type\":\"sentence_transformers.models.%s\"}]";

    Files.writeString(folder.resolve("modules.json"), modules.formatted("Normalize"));
    assertThat(push(folder).status()).isZero();
    Files.writeString(folder.resolve("modules.json"), modules.formatted("Dense"));
    assertThat(push(folder).err()).contains("pickled weights", "--trust-code");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void sendsNoWeightsFromOutsideATritonFolder() throws Exception {
    Path folder = triton("net", "", 1);
    Files.write(folder.resolve("1/model.onnx"), Files.readAllBytes(EXTERNAL));
    Files.createSymbolicLink(folder.resolve("1/external.onnx_data"), dir.resolve("operator.key"));

    CliRun run = push(folder);

    assertThat(run.status()).isNotZero();
    assertThat(run.err()).contains("operator.key, outside the model's folder");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void namesSettingsFromOutsideTheModelsFolder() throws Exception {
    Path own = Files.writeString(dir.resolve("own.json"), "{}");
    for (String name : List.of("model.onnx", "model.safetensors")) {
      Path folder = Files.createTempDirectory(dir, "net");
      Files.copy(MODELS.resolve("digits.onnx"), folder.resolve(name));
      Files.createSymbolicLink(folder.resolve("config.json"), own);

      assertThat(push(folder).err()).contains("own.json, outside the model's folder");
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void letsTritonsVersionsShareWeights() throws Exception {
    Path folder = triton("net", "", 1);
    Path second = Files.createDirectory(folder.resolve("2"));
    Files.copy(EXTERNAL, second.resolve("model.onnx"));
    Files.createSymbolicLink(
        second.resolve("external.onnx_data"), Files.writeString(folder.resolve("1/data"), "1"));

    assertThat(push(folder).status()).isZero();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void followsLinksWithinTheFolderAndWithinHuggingFacesCache() throws Exception {
    Path folder = triton("models--a--b/snapshots/c", labelledBy("names.txt"), 1);
    Path blobs = Files.createDirectory(dir.resolve("repository/models--a--b/blobs"));
    for (Path target : List.of(folder.resolve("1/names"), blobs.resolve("names"))) {
      Files.deleteIfExists(folder.resolve("names.txt"));
      Files.createSymbolicLink(folder.resolve("names.txt"), Files.writeString(target, "zero"));

      assertThat(push(folder).status()).isZero();
    }
  }

  @Test
  void sendsLabelsAsUtf8() throws Exception {
    Path folder = triton("digits", labelledBy("names.txt"), 1);
    Files.writeString(folder.resolve("names.txt"), "zéro");
    push(folder);
    List<Manifest.File> plain = node.pushed().files();
    Files.writeString(folder.resolve("names.txt"), "zéro", StandardCharsets.UTF_16);

    assertThat(push(folder).status()).isZero();
    assertThat(node.pushed().files()).isEqualTo(plain);
  }

  private static String labelledBy(String file) {
    return TENSORS.replace("dims: 10", "dims: 10 label_filename: '" + file + "'");
  }

  @Test
  void followsTheVersionPolicy() throws Exception {
    assertThat(push(triton("all", "version_policy: { all { } }", 1, 2, 3)).out().lines())
        .hasSize(3);
    assertThat(
            push(triton("two", "version_policy { latest { num_versions: 2 } }", 1, 2, 3))
                .out()
                .lines())
        .hasSize(2);
    assertThat(
            push(triton("one", "version_policy { specific { versions: [2] } }", 1, 2, 3))
                .out()
                .lines())
        .hasSize(1);
    assertThat(node.pushed().version()).isEqualTo(2);
  }

  @Test
  void endsACommentAtAnyLineBreak() throws Exception {
    push(triton("digits", "# for digits\rname: 'other'\r", 1));

    assertThat(node.pushed().name()).isEqualTo("other");
  }

  @Test
  void keepsAReshape() throws Exception {
    push(triton("digits", TENSORS.replace("8, 8 ]", "8, 8 ] reshape { shape: [1, 1, 8, 8] }"), 1));

    assertThat(node.pushed().inputs()).hasToString("[pixels:FP32[1,8,8]]");
    assertThat(node.pushed().parameters())
        .containsEntry("reshape.input.pixels", "1,1,8,8")
        .containsEntry("max_batch_size", "0");
  }

  @Test
  void pushesARepositoryAndNamesTheModelsThatNodesCannotRun() throws Exception {
    triton("a-script", "backend: \"python\"");
    triton("b-stateful", "sequence_batching { }", 1);
    triton("digits", "", 1);

    CliRun run = push(dir.resolve("repository"));

    assertThat(run.status()).isEqualTo(1);
    assertThat(run.err())
        .contains(
            "a-script is not pushed",
            "backend 'python'",
            "uses sequence_batching",
            "rhizome engine add");
    assertThat(node.pushed().name()).isEqualTo("digits");
  }

  @Test
  void namesTheFaultOfAConfiguration() throws Exception {
    Map<String, String> faults =
        Map.of(
            "name: \"a\"\ninput [ {",
            "config.pbtxt:2: expected a field or '}', found the end",
            "name: \"open",
            "config.pbtxt:1: expected a name, a number or a closed text",
            "max_batch_size: many",
            "'max_batch_size' must be a whole number",
            "input: 3",
            "'input' must be a message",
            "a {".repeat(10_000),
            "levels of braces",
            "input { name: \"x\" data_type: TYPE_REAL }",
            "such as TYPE_FP32",
            "default_model_filename: \"../../../operator.key\"",
            "not a file in that folder",
            TENSORS.replace("dims: 10", "dims: 10 label_filename: \"../../operator.key\""),
            "not a file in that folder");
    Path folder = triton("digits", "", 1);
    for (Map.Entry<String, String> fault : faults.entrySet()) {
      Files.writeString(folder.resolve("config.pbtxt"), fault.getKey());

      assertThat(push(folder).err()).contains(fault.getValue());
    }
  }

  @Test
  void givesTorchServesImageClassifierItsStepsAndLabels() throws Exception {
    assertThat(push(archive("image_classifier", MODELS.resolve("digits.pt"))).status()).isZero();

    assertThat(node.pushed().name()).isEqualTo("net");
    assertThat(node.pushed().version()).isEqualTo(3);
    assertThat(node.pushed().preprocess().toString()).contains("resize(256), crop(224,224)");
    assertThat(node.pushed().postprocess()).hasToString("[softmax, topk(2,cat,dog)]");
  }

  @Test
  void saysThatAnotherHandlerIsNotRun() throws Exception {
    Path archive = archive("own.py", MODELS.resolve("digits.pt"));

    assertThat(push(archive).err()).contains("handler 'own.py'", "--input", "rhizome engine add");
    CliRun described =
        push(archive, "--input", "pixels:FP32[-1,1,8,8]", "--output", "logits:FP32[-1,10]");
    assertThat(described.err()).contains("the handler 'own.py' is not run");
    assertThat(node.pushed().engine()).isEqualTo("pytorch");
  }

  @Test
  void runsNoCodeOfAModelWithoutConsent() throws Exception {
    Path pickle = Files.write(dir.resolve("forest.joblib"), new byte[] {(byte) 0x80, 4});
    Path weights = Files.createDirectory(dir.resolve("weights"));
    Files.writeString(weights.resolve("config.json"), "{}");
    Files.createFile(weights.resolve("pytorch_model.bin"));
    Path code = Files.createDirectory(dir.resolve("code"));
    Files.writeString(code.resolve("config.json"), "{\"auto_map\":{\"AutoModel\":\"own.Net\"}}");
    Files.createFile(code.resolve("model.safetensors"));
    Path indexed = Files.createDirectory(dir.resolve("indexed"));
    Files.writeString(indexed.resolve("config.json"), "{}");
    Files.writeString(
        indexed.resolve("model.safetensors.index.json"),
        "{\"weight_map\":{\"a\":\"a.bin\",\"b\":\"b.safetensors\"}}");
    Files.createFile(indexed.resolve("b.safetensors"));

    for (Path model : List.of(pickle, weights, code, indexed)) {
      assertThat(push(model).err()).contains("--trust-code").doesNotContain("to ONNX");
    }
  }

  @Test
  void refusesAModelThatGeneratesTextBeforeItInstallsAnything() throws Exception {
    Files.writeString(dir.resolve("config.json"), "{\"architectures\":[\"LlamaForCausalLM\"]}");

    assertThat(push(dir).err()).contains("generates text", "GGUF", "rhizome engine add");
  }

  @Test
  void signsTheUsersExample() throws Exception {
    CliRun run =
        push(MODELS.resolve("digits.onnx"), "--example", MODELS.resolve("seven.json").toString());

    assertThat(run.status()).as(run.err()).isZero();
    assertThat(node.pushed().files())
        .extracting(Manifest.File::name)
        .containsExactly("example.json", "model.onnx");
  }

  @Test
  void readsTheAnswerOfAnExample() throws Exception {
    String tensor = "[{\"name\":\"x\",\"datatype\":\"INT64\",\"shape\":[1],\"data\":[3]}]";
    Path given =
        Files.writeString(
            dir.resolve("given.json"), "{\"inputs\":%s,\"outputs\":%s}".formatted(tensor, tensor));

    Example example = Example.read(ExampleFile.convert(given, dir));

    assertThat(example.outputs()).hasSize(1).isEqualTo(example.inputs());
  }

  @Test
  void aDryRunTriesTritonsSettingsOnTheModel() throws Exception {
    String config = "max_batch_size: 8 " + TENSORS;

    assertThat(push(triton("digits", config, 3), "--dry-run").out())
        .startsWith("would push digits version 3,");
    assertThat(push(triton("typo", config.replace("pixels", "dots"), 1), "--dry-run").err())
        .contains("typo does not load", "dots");
  }

  @Test
  void aDryRunNeedsNoNode() {
    CliRun run = CliRun.of("model", "push", MODELS.resolve("digits.onnx").toString(), "--dry-run");

    assertThat(run.out()).startsWith("would push digits, which takes [pixels:FP32[-1,1,8,8]]");
  }
}
