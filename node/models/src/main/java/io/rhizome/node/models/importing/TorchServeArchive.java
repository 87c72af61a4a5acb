// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.importing;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.rhizome.client.ModelBundle;
import io.rhizome.client.calls.ModelUpload;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.trial.LocalTrial;
import io.rhizome.node.models.loading.ModelFile;
import io.rhizome.node.models.loading.ModelFormat;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.Datatype;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.Manifest;
import io.rhizome.store.ProcessingStep;
import io.rhizome.store.TensorSpec;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Excerpt;
import io.rhizome.text.TextFiles;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/** A {@code .mar} file with a TorchScript or ONNX model. Its handler is Python, and is not run. */
public final class TorchServeArchive {
  private static final String IMAGE_CLASSIFIER = "image_classifier";

  /** The steps of that handler. */
  private static final String IMAGE_STEPS =
      "decode(rgb) resize(256) crop(224,224) scale(1/255) normalize(0.485,0.456,0.406,0.229,0.224,0.225)";

  private static final int TOP_CLASSES = 5;
  private static final TensorSpec IMAGE = TensorSpec.parse("data:FP32[-1,3,224,224]");
  private static final int MAX_JSON_BYTES = 4 << 20;

  private TorchServeArchive() {}

  /**
   * Unpacks the model. Blocks.
   *
   * @param described true if the user declares the inputs and outputs
   * @param work a folder for the model's file
   */
  public static ServerModel read(Path archive, boolean described, Path work)
      throws IOException, ModelException, InterruptedException {
    try (ZipFile zip = new ZipFile(archive.toFile())) {
      JsonNode model = json(archive, zip, "MAR-INF/MANIFEST.json").path("model");
      String handler = model.path("handler").asText();
      Path file = unpack(archive, zip, model.path("serializedFile").asText(), work);
      ModelFormat format = ModelFile.formatOf(file);
      if (format != ModelFormat.TORCHSCRIPT && format != ModelFormat.ONNX) {
        throw new ConfigException(
            "%s holds %s, and not TorchScript or ONNX; push a .pt2 file of torch.export.save. %s"
                .formatted(archive, format.description(), ModelFormat.ATTACH));
      }
      String name = model.path("modelName").asText();
      String number = model.path("modelVersion").asText().replaceFirst("(\\.0){1,3}$", "");
      long version = number.matches("[1-9]\\d{0,17}") ? Long.parseLong(number) : 0;
      if (handler.equals(IMAGE_CLASSIFIER) && format == ModelFormat.TORCHSCRIPT && !described) {
        return imageClassifier(
            name, version, file, labels(json(archive, zip, "index_to_name.json")), work);
      }
      if (format == ModelFormat.TORCHSCRIPT && !described) {
        throw new ConfigException(
            "%s has the handler %s, which nodes do not run. To serve its TorchScript model for tensors, describe them, as in --input 'x:FP32[-1,10]' --output 'y:FP32[-1,2]'. %s"
                .formatted(archive, Excerpt.of(handler), ModelFormat.ATTACH));
      }
      String note =
          "the handler %s is not run, so clients send the model's own tensors"
              .formatted(Excerpt.of(handler));
      return new ServerModel(
          name,
          version,
          work,
          file,
          List.of(),
          List.of(),
          Map.of(),
          List.of(),
          List.of(),
          new TreeMap<>(),
          List.of(note));
    } catch (ZipException | EOFException e) {
      throw new ConfigException(
          "%s is a damaged ZIP archive (%s); copy or make it again"
              .formatted(archive, e.getMessage()),
          e);
    }
  }

  private static ServerModel imageClassifier(
      String name, long version, Path file, List<String> labels, Path work)
      throws IOException, InterruptedException {
    long classes = labels.isEmpty() ? countClasses(file, work) : labels.size();
    List<String> best = new ArrayList<>(List.of(Long.toString(Math.min(TOP_CLASSES, classes))));
    best.addAll(labels);
    return new ServerModel(
        name,
        version,
        work,
        file,
        List.of(IMAGE),
        List.of(new TensorSpec("logits", Datatype.FP32, List.of(-1L, classes))),
        Map.of(),
        ProcessingStep.parseAll(IMAGE_STEPS),
        List.of(new ProcessingStep("softmax", List.of()), new ProcessingStep("topk", best)),
        new TreeMap<>(),
        List.of());
  }

  /** TorchScript does not declare its outputs, so the model is run once. */
  private static long countClasses(Path file, Path work) throws IOException, InterruptedException {
    ModelBundle bundle =
        ModelBundle.torchScript(
            file, List.of(IMAGE), List.of(TensorSpec.parse("logits:FP32[-1,-1]")));
    Manifest manifest =
        new Manifest(
            "archive",
            1,
            bundle.engine(),
            ModelUpload.describe(bundle.files()),
            bundle.inputs(),
            bundle.outputs(),
            new TreeMap<>());
    try (LocalTrial trial = new LocalTrial()) {
      trial.load(manifest, bundle.files(), Files.createTempDirectory(work, "trial"));
      return trial.run(List.of(Tensors.zeros(IMAGE, 1, 1))).get(0).shape().get(1);
    } catch (InferenceException e) {
      throw new ConfigException(
          "the archive's model does not classify an image here; describe it with --input and --output: "
              + e.getMessage(),
          e);
    }
  }

  /** A class has a name, or a list whose last element is the name, as ImageNet's have. */
  private static List<String> labels(JsonNode names) {
    List<String> labels = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      JsonNode name = names.path(Integer.toString(i));
      labels.add((name.isArray() ? name.path(name.size() - 1) : name).asText(Integer.toString(i)));
    }
    return labels;
  }

  private static Path unpack(Path archive, ZipFile zip, String name, Path work) throws IOException {
    ZipEntry entry = name.isEmpty() ? null : zip.getEntry(name);
    if (entry == null) {
      throw new ConfigException(
          "%s has no serializedFile, so its handler makes the model. %s"
              .formatted(archive, ModelFormat.ATTACH));
    }
    Path file = work.resolve("serialized-model");
    long limit = Math.min(entry.getSize(), FileModelStore.DEFAULT_MAX_FILE_BYTES);
    try (CheckedInputStream in = new CheckedInputStream(zip.getInputStream(entry), new CRC32());
        FileChannel out =
            FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      out.transferFrom(Channels.newChannel(in), 0, limit);
      if (in.read() != -1) {
        throw new ConfigException(
            "%s: %s has more than %d bytes".formatted(archive, Excerpt.of(name), limit));
      }
      // ZipFile does not verify it, and a model with damaged weights still loads.
      if (in.getChecksum().getValue() != entry.getCrc()) {
        throw new ZipException("the checksum of " + Excerpt.of(name) + " is wrong");
      }
    }
    return file;
  }

  private static JsonNode json(Path archive, ZipFile zip, String name) throws IOException {
    ZipEntry entry = zip.getEntry(name);
    if (entry == null) {
      return MissingNode.getInstance();
    }
    try (InputStream in = zip.getInputStream(entry)) {
      return new ObjectMapper()
          .readTree(TextFiles.decode(archive + ": " + name, in.readNBytes(MAX_JSON_BYTES)));
    } catch (JsonProcessingException e) {
      throw new ConfigException(
          "%s: %s is not valid JSON: %s".formatted(archive, name, e.getOriginalMessage()), e);
    }
  }
}
