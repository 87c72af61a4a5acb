// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.cli.CliRun;
import io.rhizome.node.cli.FakeNode;
import io.rhizome.node.cli.output.Json;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests pushing image models and sending images to them. */
class ImageCommandsTest {
  private static final byte[] PNG = {(byte) 0x89, 'P', 'N', 'G', 1, 2, 3};
  private static final byte[] JPEG = {(byte) 0xff, (byte) 0xd8, (byte) 0xff, 1, 2};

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

  @Test
  void inferSendsAnImageAsItIsAndPrintsItsClasses() throws Exception {
    CliRun run = infer("photos", image("seven.png", PNG));

    assertThat(run.err()).startsWith("took ").hasLineCount(1);
    assertThat(run.out()).isEqualTo("0 of 7 (0.998), 1 (0.001)\n");
  }

  @Test
  void inferSendsSeveralImagesAtOnceAndNamesThem() throws Exception {
    String first = image("a.png", PNG);
    String second = image("b.jpg", JPEG);

    assertThat(infer("photos", first, second).out())
        .isEqualTo(
            "%s: 0 of 7 (0.998), 1 (0.001)%n%s: 1 of 5 (0.998), 1 (0.001)%n"
                .formatted(first, second));
  }

  @Test
  void inferSendsARecordingAsItIs() throws Exception {
    String file = image("a.wav", "RIFF....WAVEfmt ".getBytes(StandardCharsets.US_ASCII));

    assertThat(run("infer", "photos", "--audio", file).out())
        .isEqualTo("0 of 16 (0.998), 1 (0.001)\n");
  }

  @Test
  void inferPrintsTheClassesAsJson() throws Exception {
    CliRun run = run("infer", "photos", "--json", "--input", image("a.png", PNG));

    assertThat(Json.MAPPER.readTree(run.out()).at("/outputs/0/data/1").asText())
        .isEqualTo("0.001000:1");
  }

  @Test
  void rejectsAnImageForATensorModelWithARemedy() throws Exception {
    assertThat(infer("digits", image("a.png", PNG)).err())
        .isEqualTo(
            "rhizome: model 'digits' does not accept encoded files: pass a request as FILE.json, or"
                + " push the model with --preprocess\n");
  }

  @Test
  void rejectsAFileThatIsNeitherImageNorRequest() throws Exception {
    String text = Files.writeString(dir.resolve("a.txt"), "seven").toString();

    assertThat(infer("photos", text).err())
        .startsWith("rhizome: " + text + ": ")
        .contains("neither a JSON object nor an image or recording");
    assertThat(infer("photos", text, text).err())
        .contains("can be repeated only for images and recordings");
    assertThat(infer("photos", "none.png").err()).isEqualTo("rhizome: none.png: no such file\n");
  }

  @Test
  void pushDeclaresStepsAndLabels() throws Exception {
    Path labels = Files.writeString(dir.resolve("labels.txt"), "cat \ndog, brown\nfish (red)\n");

    CliRun run =
        push(
            "--preprocess",
            "decode(rgb) resize(2, 3)  scale(1/255)",
            "--postprocess",
            "softmax topk(2)",
            "--labels",
            labels.toString());

    assertThat(run.err()).isEmpty();
    assertThat(node.pushed().preprocess()).hasToString("[decode(rgb), resize(2,3), scale(1/255)]");
    assertThat(node.pushed().postprocess())
        .hasToString("[softmax, topk(2,cat,dog, brown,fish (red))]");
    assertThat(node.pushed().clientInputs()).hasToString("[x:BYTES[-1]]");
    assertThat(node.pushed().clientOutputs())
        .hasToString("[y:FP32[-1,3], classification:BYTES[-1,-1]]");
  }

  @Test
  void labelsAreReadAsEditorsSaveThem() throws Exception {
    for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE)) {
      Path labels =
          Files.write(dir.resolve("labels.txt"), "\ufeffcat\r\nÄffin\r\n\r\n".getBytes(charset));
      push("--postprocess", "topk(2)", "--labels", labels.toString());

      assertThat(node.pushed().postprocess()).hasToString("[topk(2,cat,Äffin)]");
    }
  }

  @Test
  void stepsThatCannotBeReadNameTheOptionOrFile() throws Exception {
    assertThat(push("--preprocess", "decode(gray").err())
        .isEqualTo(
            "rhizome: --preprocess: expected steps such as 'decode(gray) resize(8,8)', got"
                + " 'decode(gray'\n");
    assertThat(push("--postprocess", "topk(1,,)").err())
        .contains("--postprocess: step 'topk': an argument has 1 to 256 characters");
    String blank = Files.writeString(dir.resolve("labels.txt"), "cat\n\ndog\n").toString();
    assertThat(push("--labels", blank).err()).contains("--labels are for topk");
    assertThat(push("--postprocess", "topk(1)", "--labels", blank).err())
        .startsWith("rhizome: " + blank + ":2: blank");
    String empty = Files.writeString(dir.resolve("empty.txt"), "\n").toString();
    assertThat(push("--postprocess", "topk(1)", "--labels", empty).err())
        .startsWith("rhizome: " + empty + ": has no labels");
    String latin = Files.write(dir.resolve("latin.txt"), new byte[] {(byte) 0xe9}).toString();
    assertThat(push("--postprocess", "topk(1)", "--labels", latin).err())
        .startsWith("rhizome: " + latin + ":1: is not text in UTF-8 at column 1");
  }

  private String image(String name, byte[] bytes) throws Exception {
    return Files.write(dir.resolve(name), bytes).toString();
  }

  private CliRun infer(String model, String... files) {
    List<String> words = new ArrayList<>(List.of("infer", model));
    for (String file : files) {
      words.addAll(List.of("--input", file));
    }
    return run(words.toArray(String[]::new));
  }

  private CliRun push(String... options) {
    List<String> words = new ArrayList<>(List.of("model", "push", "--engine", "echo"));
    words.addAll(List.of("--name", "photos", "--input", "x:FP32[-1]", "--output", "y:FP32[-1,3]"));
    words.addAll(List.of("--operator-key", dir.resolve("operator.key").toString()));
    words.addAll(List.of(options));
    return run(words.toArray(String[]::new));
  }

  private CliRun run(String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(List.of("--node", node.address));
    return CliRun.of(all.toArray(String[]::new));
  }
}
