// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.example.Example;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.json.InferRequestReader;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import io.rhizome.text.ConfigException;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Reads the user's samples for a network. Those of a table model go to Python as they are. */
public final class Samples {
  /** Bounds the time of a check. Of more samples, this many are taken at even distances. */
  static final int MAX_SAMPLES = 200;

  private static final long MAX_FILE_BYTES = 12 << 20;
  private static final int MAX_NAME_CHARS = 60;
  private static final Pattern IMAGE_FILE =
      Pattern.compile("(?is).*\\.(jpe?g|png|webp|bmp|gif|tiff?)");
  private static final Pattern SOUND_FILE = Pattern.compile("(?is).*\\.wav");
  private static final Pattern TEXT_FILE = Pattern.compile("(?is).*\\.(txt|md)");
  private static final Pattern REQUEST_FILE = Pattern.compile("(?is).*\\.json");
  private static final String TEXT = "text";

  private Samples() {}

  /**
   * One sample. A file is read at each use, so that photos do not fill the heap.
   *
   * @param name a number and the origin, as in "003 (cat.jpg)"; fit for a file's name
   * @param line the sample, if it is only one line of the file
   */
  public record Sample(String name, Path file, String line) {
    /** Returns a request's tensors, or else the one input "text", "image" or "audio". */
    List<Tensor> read() throws IOException {
      if (!line.isEmpty()) {
        return file.toString().endsWith(".jsonl")
            ? parse(line.getBytes(StandardCharsets.UTF_8))
            : List.of(text(TEXT, line));
      }
      if (is(TEXT_FILE, file)) {
        return List.of(text(TEXT, TextFiles.read(file)));
      }
      if (Files.size(file) > MAX_FILE_BYTES) {
        throw refusal("is larger than %d MiB; remove it".formatted(MAX_FILE_BYTES >> 20));
      }
      byte[] content = Files.readAllBytes(file);
      return is(REQUEST_FILE, file)
          ? parse(content)
          : List.of(
              ByteStrings.tensor(
                  is(SOUND_FILE, file) ? "audio" : "image", List.of(1L), List.of(content)));
    }

    /** Returns the request that a client would send to a model. */
    List<Tensor> requestFor(Manifest model) throws IOException, InferenceException {
      List<Tensor> inputs = read();
      Tensor first = inputs.get(0);
      List<TensorSpec> taken = model.clientInputs();
      if (inputs.size() > 1 || first.datatype() != Datatype.BYTES) {
        return inputs;
      }
      if (!model.preprocess().isEmpty()) {
        return List.of(
            new Tensor(taken.get(0).name(), Datatype.BYTES, first.shape(), first.data()));
      }
      if (model.task() == null || taken.size() == 1 || !first.name().equals(TEXT)) {
        return inputs;
      }
      String[] pair = ByteStrings.texts(first).get(0).split("\t", 2);
      if (pair.length < 2) {
        throw refusal("has no tab; this model needs a question, a tab and a text");
      }
      return List.of(text(taken.get(0).name(), pair[0]), text(TEXT, pair[1]));
    }

    private List<Tensor> parse(byte[] json) {
      try {
        List<Tensor> inputs =
            InferenceCodec.decode(InferRequestReader.read(json).request().build()).inputs();
        if (inputs.isEmpty()) {
          throw refusal("is not an inference request: it has no 'inputs'");
        }
        return inputs;
      } catch (MalformedException | RefusedException e) {
        throw refusal("is not an inference request: " + e.getMessage());
      }
    }

    ConfigException refusal(String cause) {
      return new ConfigException("--samples: sample %s %s".formatted(name, cause));
    }
  }

  /** Lists the samples in a folder and the folders below it, or in a file. Blocks. */
  public static List<Sample> in(Path given) throws IOException {
    List<Sample> samples = new ArrayList<>();
    if (Files.isDirectory(given) || (isSample(given) && !is(TEXT_FILE, given))) {
      for (Path file : thin(filesIn(given))) {
        samples.add(new Sample(name(samples.size(), String.valueOf(file.getFileName())), file, ""));
      }
    } else {
      List<String> lines = TextFiles.read(given).lines().toList();
      for (int index :
          thin(
              IntStream.range(0, lines.size())
                  .filter(i -> !lines.get(i).isBlank())
                  .boxed()
                  .toList())) {
        samples.add(
            new Sample(name(samples.size(), "line " + (index + 1)), given, lines.get(index)));
      }
    }
    if (samples.isEmpty()) {
      throw new ConfigException(
          "--samples %s has no samples; pass a file with a text on each line, or a folder of images or of .wav, .txt or .json files"
              .formatted(given));
    }
    return samples;
  }

  /** Writes inputs into a folder, in the form that {@code job.py} reads. */
  static void write(Sample sample, List<Tensor> inputs, Path folder) throws IOException {
    new Example(inputs, List.of(), 0)
        .write(Files.createDirectories(folder).resolve(sample.name() + ".json"));
  }

  private static List<Path> filesIn(Path given) throws IOException {
    try (Stream<Path> files = Files.walk(Files.isDirectory(given) ? given.toRealPath() : given)) {
      return files.filter(Files::isRegularFile).filter(Samples::isSample).sorted().toList();
    }
  }

  private static boolean isSample(Path file) {
    return !String.valueOf(file.getFileName()).startsWith(".")
        && Stream.of(IMAGE_FILE, SOUND_FILE, TEXT_FILE, REQUEST_FILE)
            .anyMatch(kind -> is(kind, file));
  }

  private static boolean is(Pattern kind, Path file) {
    return kind.matcher(file.toString()).matches();
  }

  private static <T> List<T> thin(List<T> all) {
    return spread(all, Math.min(all.size(), MAX_SAMPLES));
  }

  /** Picks elements at even distances, because samples are often sorted by their class. */
  static <T> List<T> spread(List<T> all, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> all.get((int) ((long) i * all.size() / count)))
        .toList();
  }

  private static String name(int index, String origin) {
    String plain = origin.replaceAll("[^\\w .-]", "_");
    return String.format(
        Locale.ROOT,
        "%03d (%s)",
        index + 1,
        plain.substring(Math.max(0, plain.length() - MAX_NAME_CHARS)));
  }

  private static Tensor text(String input, String text) {
    return ByteStrings.ofTexts(input, List.of(1L), List.of(text));
  }
}
