// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.loading;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.rhizome.node.models.support.ModelException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ModelFileTest {
  @TempDir private Path directory;

  @Test
  void knowsATorchScriptArchive() throws Exception {
    Path file =
        archive(
            "ts/data/0",
            "ts/data.pkl",
            "ts/code/__torch__/torch/nn/modules/linear.py",
            "ts/constants.pkl",
            "ts/version");

    assertThat(ModelFile.engineOf(file)).isEqualTo("pytorch");
  }

  @Test
  void knowsAnOnnxFileWhateverFieldFollowsItsVersion() throws Exception {
    for (int next : new int[] {0x12, 0x3a, 0x42}) {
      assertThat(ModelFile.engineOf(file(8, 10, next, 7, 'p', 'y'))).isEqualTo("onnx");
    }
  }

  @Test
  void knowsTheFormatsThatAreConverted() throws Exception {
    assertThat(ModelFile.formatOf(archive("serialized_exported_program.json", "version")))
        .isEqualTo(ModelFormat.EXPORTED_PROGRAM);
    assertThat(ModelFile.formatOf(archive("given/archive_format", "given/models/model.json")))
        .isEqualTo(ModelFormat.EXPORTED_PROGRAM);
    assertThat(ModelFile.formatOf(archive("MAR-INF/MANIFEST.json", "net.pt")))
        .isEqualTo(ModelFormat.TORCHSERVE);
    assertThat(ModelFile.formatOf(text("\u0080\4.sklearn.ensemble"))).isEqualTo(ModelFormat.PICKLE);
    assertThat(ModelFile.formatOf(text("{\n  \"learner\": {"))).isEqualTo(ModelFormat.XGBOOST);
    assertThat(ModelFile.formatOf(text("{L\0\0\0\7learner"))).isEqualTo(ModelFormat.XGBOOST);
    assertThat(ModelFile.formatOf(text("tree\r\nversion=v4\r\n"))).isEqualTo(ModelFormat.LIGHTGBM);
  }

  @Test
  void takesCompressedBytesForAPickleOnlyByTheirName() throws Exception {
    Path other = file(0x1f, 0x8b, 8);
    assertThat(ModelFile.formatOf(other)).isEqualTo(ModelFormat.OTHER);
    assertThat(ModelFile.formatOf(Files.move(other, directory.resolve("forest.pkl.gz"))))
        .isEqualTo(ModelFormat.PICKLE);
  }

  @Test
  void hasNoEngineForAFileThatIsNotYetConverted() throws IOException {
    refuses(text("tree\nversion=v4\n"), "given.pt is a LightGBM model", "rhizome model push");
  }

  @Test
  void refusesWeightsWithoutCodeAndNamesTheWaysThatWork() throws IOException {
    refuses(
        archive("sd/data.pkl", "sd/data/0", "sd/version"),
        "state_dict",
        ".pt2",
        "rhizome engine add");
    refuses(file(0x80, 2, 0x8a, 0x0a, 0x6c, 0xfc), "state_dict", ".pt2");
    refuses(file(2, 0, 0, 0, 0, 0, 0, 0, '{', '}'), "(safetensors)", "Hugging Face folder");
  }

  @Test
  void refusesAnythingElseAndSaysWhatItSaw() throws IOException {
    refuses(text("\u0089HDF\r\n"), "Keras", "export it to ONNX");
    refuses(archive("config.json", "model.weights.h5"), "Keras");
    refuses(text("\u001c\0\0\0TFL3"), "TensorFlow");
    refuses(file(), "empty", "rhizome engine add");
    refuses(file('h', 'e', 'l', 'l', 'o', 1), "'hello.'");
    refuses(archive("arr_0.npy"), "ZIP archive with [arr_0.npy]");
  }

  @Test
  void refusesADamagedArchive() throws IOException {
    Path file = archive("ts/data.pkl", "ts/constants.pkl");
    byte[] whole = Files.readAllBytes(file);
    Files.write(file, Arrays.copyOf(whole, whole.length / 2));

    refuses(file, "damaged ZIP archive");
  }

  private static void refuses(Path file, String... words) {
    assertThatExceptionOfType(ModelException.class)
        .isThrownBy(() -> ModelFile.engineOf(file))
        .satisfies(e -> assertThat(e.code()).isEqualTo(ModelException.Code.INVALID))
        .satisfies(e -> assertThat(e.getMessage()).contains(words).doesNotContain("\n"));
  }

  private Path text(String content) throws IOException {
    return Files.write(
        directory.resolve("given.pt"), content.getBytes(StandardCharsets.ISO_8859_1));
  }

  private Path file(int... content) throws IOException {
    byte[] bytes = new byte[content.length];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) content[i];
    }
    return Files.write(directory.resolve("given.pt"), bytes);
  }

  private Path archive(String... names) throws IOException {
    Path file = directory.resolve("given.pt");
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(file))) {
      for (String name : names) {
        zip.putNextEntry(new ZipEntry(name));
        zip.write("content".getBytes(StandardCharsets.UTF_8));
        zip.closeEntry();
      }
    }
    return file;
  }
}
