// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.backend.OnnxBackend;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads the files of make_yolo.py as a push does, and runs them as a node does. */
class YoloPushTest {
  private static final Path MODELS = Path.of("../executor/src/test/resources/models");
  private static final String OTHER = "it's a \\ \u00a0 \uD83D\uDC08";

  @TempDir Path stored;
  private final StringWriter err = new StringWriter();

  @ParameterizedTest
  @ValueSource(strings = {"yolo", "yolo_half", "yolo_objects"})
  void givesBoxesInThePixelsOfEachImage(String name) throws Exception {
    assertThat(detect(name, image(640, 320), image(160, 320)))
        .containsExactly(
            "person 0.75 160 80 480 240",
            OTHER + " 0.5 160 80 480 240",
            "person 0.75 0 120 160 200",
            OTHER + " 0.5 0 120 160 200");
    assertThat(err.toString()).startsWith("task: object-detection");
  }

  @Test
  void padsOnlyToTheStrideIfTheModelTakesAnySize() throws Exception {
    // The image becomes 64 by 28 pixels, with two rows of padding above and below.
    assertThat(detect("yolo_dynamic", image(640, 280))).startsWith("person 0.75 160 220 480 280");
  }

  @Test
  void namesAModelOfAnotherKind() throws Exception {
    assertThat(findTask(LocalModel.read(MODELS.resolve("yolo_pose.onnx"), false))).isEmpty();
    assertThat(err.toString()).contains("task: none", "a YOLO model for pose estimation");
  }

  private Optional<RepositoryTask> findTask(LocalModel model) throws IOException {
    return RepositoryTask.find(
        model.repository(), model.inputs(), model.outputs(), new PrintWriter(err));
  }

  private List<String> detect(String name, byte[]... images) throws Exception {
    LocalModel model = LocalModel.read(MODELS.resolve(name + ".onnx"), false);
    RepositoryTask task = findTask(model).orElseThrow();
    List<Manifest.File> files = new ArrayList<>();
    for (var file : model.with(task.files()).files().entrySet()) {
      Files.copy(file.getValue(), stored.resolve(file.getKey()));
      files.add(new Manifest.File(file.getKey(), 1, Digest.sha256(new byte[0])));
    }
    Manifest manifest =
        new Manifest(
            name,
            1,
            "onnx",
            files,
            model.inputs(),
            model.outputs(),
            new TreeMap<>(),
            List.of(),
            List.of(),
            task.spec());
    OnnxBackend backend = new OnnxBackend(null);
    backend.start();
    LoadedModel loaded = backend.load(manifest, stored, Device.CPU);
    try {
      Tensor request = ByteStrings.tensor("image", List.of((long) images.length), List.of(images));
      return describe(
          TaskType.load(task.spec(), manifest, stored, new ImageMemory(64 << 20))
              .run(List.of(request), loaded::run)
              .get(0));
    } finally {
      loaded.close();
    }
  }

  private static List<String> describe(Tensor detections) throws Exception {
    List<String> found = new ArrayList<>();
    for (String list : ByteStrings.texts(detections)) {
      for (JsonNode object : new ObjectMapper().readTree(list)) {
        StringBuilder text = new StringBuilder(object.get("label").asText());
        text.append(' ').append(object.get("score"));
        object.get("box").forEach(edge -> text.append(' ').append(edge));
        found.add(text.toString());
      }
    }
    return found;
  }

  /** A white PNG. */
  private static byte[] image(int width, int height) throws IOException {
    BufferedImage image = new BufferedImage(width, height, BufferedImage.TYPE_INT_RGB);
    for (int i = 0; i < width * height; i++) {
      image.setRGB(i % width, i / width, 0xffffff);
    }
    ByteArrayOutputStream png = new ByteArrayOutputStream();
    ImageIO.write(image, "png", png);
    return png.toByteArray();
  }
}
