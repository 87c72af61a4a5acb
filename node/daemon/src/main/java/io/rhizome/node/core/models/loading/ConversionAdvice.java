// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.models.loading;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Names the kind of a file that no engine runs, with the commands that make an ONNX file of it.
 * Each command was run with the newest release of its tool in December 2026: PyTorch 2.16, skl2onnx
 * 1.20, onnxmltools 1.16, Keras 3.16, tf2onnx 1.17, Optimum 2.1.
 */
public final class ConversionAdvice {
  /** PyTorch 2.16 writes no TorchScript any more; every release since 2.0 writes ONNX. */
  private static final String EXPORT =
      "torch.onnx.export(model.eval(), (example,), \"model.onnx\")";

  /** Whisper writes its text token by token, for which nodes have no task. */
  public static final String WHISPER =
      "is a Whisper model, with which nodes do not transcribe by themselves. Run it in an engine that has"
          + " /v1/audio/transcriptions, such as vLLM or LocalAI, and attach that: rhizome engine add URL";

  private static final String OTHERWISE = ". Export the model: " + EXPORT;
  private static final String OPTIMUM =
      "pip install 'optimum[onnxruntime]' sentence-transformers && optimum-cli export onnx --model NAME FOLDER";
  private static final String TREES =
      "; open(\"model.onnx\", \"wb\").write(onnxmltools.convert_%s(m, initial_types=[(\"x\","
          + " onnxmltools.convert.common.data_types.FloatTensorType([None, m.%s()]))]%s)"
          + ".SerializeToString())";
  private static final int MAX_LISTED = 4;

  private ConversionAdvice() {}

  /**
   * Returns advice for a file that is not an archive.
   *
   * @param head the first few thousand bytes, or the whole file if it is shorter
   */
  static String of(String name, byte[] head, long fileBytes) {
    String text = new String(head, StandardCharsets.ISO_8859_1);
    if (text.startsWith("\u0080") && text.length() > 1 && text.charAt(1) <= 5) {
      return ofPickle(name, text);
    }
    if (isSafetensors(head, fileBytes)) {
      return ("holds weights without code (safetensors). Convert it: "
              + "model.load_state_dict(safetensors.torch.load_file(\"%s\")); %s; from Hugging Face: %s")
          .formatted(name, EXPORT, OPTIMUM);
    }
    if (text.startsWith("x") && name.endsWith(".joblib")) {
      return scikitLearn(name);
    }
    if (text.startsWith("{\"learner\"") || (text.startsWith("{L") && text.contains("learner"))) {
      return ("is an XGBoost model. Convert it: m = xgboost.Booster(model_file=\"%s\")" + TREES)
          .formatted(name, "xgboost", "num_features", "");
    }
    if (text.startsWith("tree\nversion=")) {
      return ("is a LightGBM model. Convert it: m = lightgbm.Booster(model_file=\"%s\")" + TREES)
          .formatted(name, "lightgbm", "num_feature", ", zipmap=False");
    }
    if (text.startsWith("\u0089HDF")) {
      return keras(name);
    }
    if (text.startsWith("TFL3", 4)) {
      return ("is a TensorFlow Lite model. Convert it: "
              + "python -m tf2onnx.convert --tflite %s --output model.onnx")
          .formatted(name);
    }

    String seen = head.length == 0 ? "empty" : "a file that begins with " + printable(text);
    if (name.endsWith(".gguf")) {
      return "is not a GGUF file but " + seen + "; download or convert it again";
    }
    return "is neither ONNX nor TorchScript but " + seen + OTHERWISE;
  }

  /**
   * Returns advice for a folder without an ONNX file.
   *
   * @param names the names of the folder's files
   * @param task the model's Optimum task, which Optimum detects only for models on the hub
   */
  public static String ofFolder(String folder, List<String> names, String task) {
    if (names.contains("saved_model.pb")) {
      return ("holds a TensorFlow model. Convert it: "
              + "python -m tf2onnx.convert --saved-model %s --output model.onnx")
          .formatted(folder);
    }
    if (names.stream().anyMatch(name -> name.endsWith(".gguf"))) {
      return "holds GGUF files: pass one of them";
    }
    if (names.contains("normalizer.json") && names.contains("preprocessor_config.json")) {
      return WHISPER;
    }
    if (names.contains("config.json")) {
      return "holds no ONNX file. Export one: "
          + OPTIMUM.replace("NAME FOLDER", folder + " --task " + task + " FOLDER");
    }
    return "holds no ONNX file: pass the model's file";
  }

  /**
   * Advice on a ZIP archive.
   *
   * @param names the names of its files
   * @param pickle the beginning of its {@code data.pkl}; empty if it has none
   */
  static String ofArchive(String name, List<String> names, byte[] pickle) {
    // torch.export.save: 2.1 to 2.6 write the program at the top, 2.7 and later a PT2 archive.
    if (ModelFile.has(names, "serialized_exported_program.json")
        || ModelFile.has(names, "archive_format")
        || names.stream().anyMatch(n -> n.contains("models/") && n.endsWith(".json"))) {
      return ("is a torch.export archive, not TorchScript. Convert it: "
              + "torch.onnx.export(torch.export.load(\"%s\"), f=\"model.onnx\")")
          .formatted(name);
    }
    if (pickle.length > 0) {
      return ofPickle(name, new String(pickle, StandardCharsets.ISO_8859_1));
    }
    if (ModelFile.has(names, "model.weights.h5")) {
      return keras(name);
    }
    return "is neither ONNX nor TorchScript but a ZIP archive with "
        + (names.isEmpty() ? "nothing in it" : names.subList(0, Math.min(MAX_LISTED, names.size())))
        + OTHERWISE;
  }

  /** Advice on a pickle, by the names of classes in its first bytes: it is never unpickled. */
  private static String ofPickle(String name, String text) {
    String library = firstOf(text, "sklearn", "xgboost", "lightgbm");
    if (library.equals("sklearn")) {
      return scikitLearn(name);
    }
    if (library.equals("xgboost")) {
      return ("is a pickled XGBoost model. Convert it: m = joblib.load(\"%s\"); "
              + "m = m.get_booster() if hasattr(m, \"get_booster\") else m"
              + TREES)
          .formatted(name, "xgboost", "num_features", "");
    }
    if (library.equals("lightgbm")) {
      return ("is a pickled LightGBM model. Convert it: m = joblib.load(\"%s\"); "
              + "m = getattr(m, \"booster_\", m)"
              + TREES)
          .formatted(name, "lightgbm", "num_feature", ", zipmap=False");
    }
    if (text.contains("_modules")) {
      return ("is a pickled PyTorch module. Convert it, if you trust its author: "
              + "model = torch.load(\"%s\", weights_only=False); %s")
          .formatted(name, EXPORT);
    }
    return ("holds weights without code (a state_dict or a pickled checkpoint). Convert it: "
            + "model.load_state_dict(torch.load(\"%s\")); %s")
        .formatted(name, EXPORT);
  }

  /** The word that comes first in a text; empty if none is in it. */
  private static String firstOf(String text, String... words) {
    return Stream.of(words)
        .filter(text::contains)
        .min(Comparator.comparingInt(text::indexOf))
        .orElse("");
  }

  /** Only a classifier has the option zipmap, and only a classifier needs it. */
  private static String scikitLearn(String name) {
    return ("is a scikit-learn model. Convert it: m = joblib.load(\"%s\"); "
            + "open(\"model.onnx\", \"wb\").write(skl2onnx.to_onnx(m, "
            + "numpy.zeros((1, m.n_features_in_), \"float32\"), "
            + "options={\"zipmap\": False} if hasattr(m, \"classes_\") else None).SerializeToString())")
        .formatted(name);
  }

  private static String keras(String name) {
    return ("is a Keras model. Convert it: m = keras.saving.load_model(\"%s\"); m(m.inputs); "
            + "m.export(\"model.onnx\", format=\"onnx\")")
        .formatted(name);
  }

  private static boolean isSafetensors(byte[] head, long fileBytes) {
    if (head.length < 9 || head[8] != '{') {
      return false;
    }
    long header = ByteBuffer.wrap(head).order(ByteOrder.LITTLE_ENDIAN).getLong();
    return header > 1 && header <= fileBytes - 8;
  }

  private static String printable(String text) {
    String start = text.substring(0, Math.min(16, text.length()));
    return "'" + start.replaceAll("[^\\x20-\\x7e]", ".") + "'";
  }
}
