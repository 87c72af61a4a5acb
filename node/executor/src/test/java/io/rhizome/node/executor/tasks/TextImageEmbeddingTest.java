// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.image.MediaFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests CLIP's task with a model that gives (3, 4) for a text, and (0, 2) for an image. */
class TextImageEmbeddingTest {
  private static final Path RESOURCES = Path.of("src/test/resources");
  private static final String PIXELS = " pixel_values:FP32[-1,3,-1,-1]";
  private static final float[] OF_TEXT = {3, 4};
  private static final float[] OF_IMAGE = {0, 2};

  @TempDir Path folder;

  /** The shapes of the inputs of each call. */
  private final List<String> calls = new ArrayList<>();

  private TestRepository model(String architecture, String inputs, String outputs)
      throws IOException {
    return new TestRepository(folder, inputs, outputs)
        .with(
            "tokenizer.json", Files.readString(RESOURCES.resolve("tasks/embedding/tokenizer.json")))
        .with(
            "preprocessor_config.json",
            "{'image_processor_type':'SiglipImageProcessor','size':{'height':4,'width':4}}")
        .with(
            "config.json",
            "{'architectures':['%s'],'vision_config':{},'text_config':{'max_position_embeddings':5}}"
                .formatted(architecture));
  }

  private static byte[] photo() throws IOException {
    return Files.readAllBytes(RESOURCES.resolve("images/large.png"));
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private List<Tensor> embed(TestRepository repository, String input, byte[]... elements)
      throws Exception {
    try (ModelTask task = repository.push()) {
      return task.run(
          List.of(ByteStrings.tensor(input, List.of((long) elements.length), List.of(elements))),
          inputs -> {
            calls.add(inputs.stream().map(Tensor::shape).toList().toString());
            Tensor text = FloatTensors.ofRows("", List.of(OF_TEXT));
            Tensor image = FloatTensors.ofRows("", List.of(OF_IMAGE));
            return repository.outputs().contains("image_embeds")
                ? List.of(text, image)
                : List.of(inputs.get(1).shape().get(2) == 1 ? text : image);
          });
    }
  }

  private static float[] numbers(Tensor tensor) {
    return FloatTensors.row(
        FloatTensors.elements(tensor), 0, tensor.data().remaining() / Float.BYTES);
  }

  @Test
  void embedsTextsAndImagesInTheirOrderAndMarksTheTextThatWasCut() throws Exception {
    byte[] url = utf8("data:image/png;base64," + Base64.getEncoder().encodeToString(photo()));

    List<Tensor> answer =
        embed(
            model("CLIPModel", "input_ids:INT64[-1,-1]" + PIXELS, "embedding:FP32[-1,2]"),
            TextShapes.TEXT_OR_IMAGE,
            photo(),
            utf8("a cat"),
            url,
            utf8("the cat the dog the cat"));

    assertThat(numbers(answer.get(0))).containsExactly(0, 1, 0.6f, 0.8f, 0, 1, 0.6f, 0.8f);
    assertThat(TruncatedRows.in(answer)).containsExactly(3);
    assertThat(calls).contains("[[1, 4], [1, 3, 1, 1]]", "[[1, 2], [1, 3, 4, 4]]");
  }

  @Test
  void padsSiglipsTextsToTheLengthOfItsFile() throws Exception {
    embed(
        model("SiglipModel", "input_ids:INT64[-1,5]" + PIXELS, "embedding:FP32[-1,2]"),
        "text",
        utf8("cat"));

    assertThat(calls).containsExactly("[[1, 5], [1, 3, 1, 1]]");
    assertThatThrownBy(() ->
            model("SiglipModel", "input_ids:INT64[-1,-1]" + PIXELS, "embedding:FP32[-1,2]")
                .describe())
        .hasMessageContaining("one length");
  }

  @Test
  void givesAnExportThatRunsBothEncodersAWholeImage() throws Exception {
    TestRepository exported =
        model(
            "CLIPModel",
            "input_ids:INT64[-1,-1]" + PIXELS + " attention_mask:INT64[-1,-1]",
            "text_embeds:FP32[-1,2] image_embeds:FP32[-1,2]");

    List<Tensor> answer = embed(exported, TextShapes.TEXT_OR_IMAGE, utf8("cat"), photo());

    assertThat(numbers(answer.get(0))).containsExactly(0.6f, 0.8f, 0, 1);
    assertThat(calls.get(0)).isEqualTo("[[1, 3], [1, 3, 4, 4], [1, 3]]");
  }

  @Test
  void namesADamagedImageByItsRow() throws Exception {
    TestRepository clip =
        model("CLIPModel", "input_ids:INT64[-1,-1]" + PIXELS, "embedding:FP32[-1,2]");

    assertThatThrownBy(() ->
            embed(clip, TextShapes.TEXT_OR_IMAGE, utf8("cat"), utf8("data:image/png;base64,")))
        .hasMessageContaining("image 1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "BMW on a mountain road",
        "GIF89a is a format",
        "data: a photo",
        "Donaudampfschifffahrtsgesellschaftskapitaen"
      })
  void aTextThatBeginsLikeAnImageStaysAText(String text) throws IOException {
    assertThat(MediaFormat.isImageRatherThanText(ByteBuffer.wrap(utf8(text)))).isFalse();
    assertThat(
            MediaFormat.isImageRatherThanText(ByteBuffer.wrap(Base64.getEncoder().encode(photo()))))
        .isTrue();
  }
}
