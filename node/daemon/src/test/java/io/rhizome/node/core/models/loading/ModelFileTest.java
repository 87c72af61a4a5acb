// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.models.loading;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.rhizome.node.core.models.support.ModelException;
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
  private static final String EXPORT =
      "torch.onnx.export(model.eval(), (example,), \"model.onnx\")";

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
  void refusesAStateDictWithTheLineThatConvertsIt() throws IOException {
    refuses(
        archive("sd/data.pkl", "sd/data/0", "sd/version"),
        "given.pt holds weights without code (a state_dict or a pickled checkpoint)",
        "model.load_state_dict(torch.load(\"given.pt\")); " + EXPORT);
  }

  @Test
  void refusesALegacyPickle() throws IOException {
    refuses(file(0x80, 2, 0x8a, 0x0a, 0x6c, 0xfc), "state_dict", EXPORT);
  }

  @Test
  void refusesATorchExportArchiveOfEitherForm() throws IOException {
    String line = "torch.onnx.export(torch.export.load(\"given.pt\"), f=\"model.onnx\")";
    refuses(
        archive("serialized_exported_program.json", "serialized_state_dict.pt", "version"),
        "torch.export archive",
        line);
    refuses(
        archive(
            "given/archive_format",
            "given/models/model.json",
            "given/data/weights/weight_0",
            "given/archive_version"),
        "torch.export archive",
        line);
  }

  @Test
  void refusesSafetensors() throws IOException {
    refuses(
        file(2, 0, 0, 0, 0, 0, 0, 0, '{', '}'),
        "(safetensors)",
        "model.load_state_dict(safetensors.torch.load_file(\"given.pt\")); " + EXPORT);
  }

  @Test
  void refusesModelsOfOtherLibrariesWithTheLineThatConvertsThem() throws IOException {
    refuses(text("\u0080\4.sklearn.ensemble"), "scikit-learn", "skl2onnx.to_onnx(m, ");
    refuses(text("\u0080\4.xgboost.sklearn"), "XGBoost", "joblib.load", "convert_xgboost(m, ");
    refuses(text("\u0080\4.lightgbm.sklearn"), "LightGBM", "joblib.load", "convert_lightgbm(m, ");
    refuses(text("{\"learner\":{"), "XGBoost", "xgboost.Booster(model_file=\"given.pt\")");
    refuses(text("{L\0\0\0\7learner"), "XGBoost", "xgboost.Booster(model_file=\"given.pt\")");
    refuses(text("tree\nversion=v4\n"), "LightGBM", "lightgbm.Booster(model_file=\"given.pt\")");
    refuses(text("\u0089HDF\r\n"), "Keras", "keras.saving.load_model(\"given.pt\")");
    refuses(archive("config.json", "model.weights.h5"), "Keras", "m.export(\"model.onnx\"");
    refuses(text("\u001c\0\0\0TFL3"), "TensorFlow Lite", "tf2onnx.convert --tflite given.pt");
  }

  @Test
  void tellsAPickledModuleFromItsWeights() throws IOException {
    Path file = directory.resolve("given.pt");
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(file))) {
      zip.putNextEntry(new ZipEntry("module/data.pkl"));
      zip.write("\u0080\2c__main__ Net _modules".getBytes(StandardCharsets.ISO_8859_1));
    }

    refuses(file, "torch.load(\"given.pt\", weights_only=False); " + EXPORT);
  }

  @Test
  void refusesAnythingElseAndSaysWhatItSaw() throws IOException {
    refuses(file(), "empty", EXPORT);
    refuses(file('h', 'e', 'l', 'l', 'o', 1), "'hello.'", EXPORT);
    refuses(archive("arr_0.npy"), "ZIP archive with [arr_0.npy]", EXPORT);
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
