// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Describes one version of a model. Its canonical JSON (RFC 8785) is signed, and the SHA-256 of
 * that JSON is the version's id.
 *
 * @param name 1 to 64 letters, digits, dots, dashes or underscores, starting with a letter or digit
 * @param version the version counter, at least 1; a newer one replaces an older one
 * @param engine the engine, such as {@code pytorch}, {@code echo} or {@code timer}
 * @param files the files, sorted by name; the first in the engine's format is the model
 * @param inputs declared inputs, in the engine's argument order
 * @param outputs declared outputs, in the engine's result order
 * @param parameters engine parameters, as text
 * @param preprocess steps that convert an encoded image to the only input; may be empty
 * @param postprocess steps that convert the first output to classes; may be empty
 * @param task the task-level inputs and outputs; null if the model accepts only tensors
 */
public record Manifest(
    String name,
    long version,
    String engine,
    List<File> files,
    List<TensorSpec> inputs,
    List<TensorSpec> outputs,
    SortedMap<String, String> parameters,
    List<ProcessingStep> preprocess,
    List<ProcessingStep> postprocess,
    @Nullable TaskSpec task) {
  /** The output that {@code postprocess} adds. */
  public static final String CLASSIFICATION = "classification";

  private static final int MAX_STEPS = 16;
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

  public Manifest {
    requireName("model name", name);
    requireName("engine", engine);
    if (version < 1) {
      throw new IllegalArgumentException("version must be at least 1: " + version);
    }
    files = files.stream().sorted(Comparator.comparing(File::name)).toList();
    requireDistinct("file", files.stream().map(File::name).toList());
    inputs = List.copyOf(inputs);
    outputs = List.copyOf(outputs);
    parameters = Collections.unmodifiableSortedMap(new TreeMap<>(parameters));
    preprocess = List.copyOf(preprocess);
    postprocess = List.copyOf(postprocess);
    if (Math.max(preprocess.size(), postprocess.size()) > MAX_STEPS) {
      throw new IllegalArgumentException(
          "preprocess and postprocess have at most " + MAX_STEPS + " steps each");
    }
    if (inputs.isEmpty() || outputs.isEmpty()) {
      throw new IllegalArgumentException(
          "model '" + name + "' needs at least one input and one output");
    }
    requireDistinct("input", inputs.stream().map(TensorSpec::name).toList());
    requireDistinct("output", outputs.stream().map(TensorSpec::name).toList());
    if ((!preprocess.isEmpty() && inputs.get(0).shape().isEmpty())
        || (!postprocess.isEmpty() && outputs.get(0).shape().isEmpty())) {
      throw new IllegalArgumentException(
          "preprocess and postprocess need a first dimension, the batch; a scalar has none");
    }
    if (!preprocess.isEmpty() && inputs.size() != 1) {
      throw new IllegalArgumentException(
          "preprocess needs a model with one input, this has " + inputs.size());
    }
    if (!postprocess.isEmpty()
        && outputs.stream().anyMatch(output -> output.name().equals(CLASSIFICATION))) {
      throw new IllegalArgumentException(
          "postprocess gives an output '" + CLASSIFICATION + "', which the model has already");
    }
    if (task != null && !(preprocess.isEmpty() && postprocess.isEmpty())) {
      throw new IllegalArgumentException("a model has either a task or steps, not both");
    }
  }

  /** A model without a task and without steps before or after it. */
  public Manifest(
      String name,
      long version,
      String engine,
      List<File> files,
      List<TensorSpec> inputs,
      List<TensorSpec> outputs,
      SortedMap<String, String> parameters) {
    this(name, version, engine, files, inputs, outputs, parameters, List.of(), List.of(), null);
  }

  /** Returns this manifest with other files. */
  public Manifest withFiles(List<File> others) {
    return new Manifest(
        name, version, engine, others, inputs, outputs, parameters, preprocess, postprocess, task);
  }

  /**
   * Returns the inputs shown to clients. These are the task's inputs if there is a task, one BYTES
   * [batch] input of encoded images if there is {@code preprocess}, and otherwise the declared
   * inputs. The declared inputs are always accepted.
   */
  public List<TensorSpec> clientInputs() {
    if (task != null) {
      return task.inputs();
    }
    if (preprocess.isEmpty()) {
      return inputs;
    }
    TensorSpec input = inputs.get(0);
    return List.of(new TensorSpec(input.name(), Datatype.BYTES, input.shape().subList(0, 1)));
  }

  /**
   * Returns the outputs shown to clients: the task's outputs, or else the declared ones. {@code
   * postprocess} adds {@value #CLASSIFICATION} as BYTES [batch, k], most likely class first, each
   * as {@code score:index} or {@code score:index:label}.
   */
  public List<TensorSpec> clientOutputs() {
    if (task != null) {
      return task.outputs();
    }
    if (postprocess.isEmpty()) {
      return outputs;
    }
    List<TensorSpec> all = new ArrayList<>(outputs);
    long batch = outputs.get(0).shape().get(0);
    all.add(new TensorSpec(CLASSIFICATION, Datatype.BYTES, List.of(batch, -1L)));
    return all;
  }

  /**
   * A file of a model.
   *
   * @param name a single path element
   * @param bytes the file size
   * @param digest the SHA-256 of the content
   */
  public record File(String name, long bytes, Digest digest) {
    public File {
      requireName("file name", name);
      if (bytes < 0) {
        throw new IllegalArgumentException("file '" + name + "' has a negative size");
      }
    }
  }

  static void requireDistinct(String what, List<String> names) {
    SortedSet<String> seen = new TreeSet<>();
    for (String name : names) {
      if (!seen.add(name)) {
        throw new IllegalArgumentException(what + " '" + name + "' is listed twice");
      }
    }
  }

  /** Throws {@link IllegalArgumentException} unless the value can name a model or a file. */
  public static void requireName(String what, String value) {
    if (!NAME.matcher(value).matches()) {
      throw new IllegalArgumentException(
          what
              + " must be 1 to 64 letters, digits, '.', '_' or '-', a letter or digit first: '"
              + value
              + "'");
    }
  }
}
