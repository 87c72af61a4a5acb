// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Prompts;
import io.rhizome.node.executor.RequestLimits;
import io.rhizome.node.executor.Reshapes;
import io.rhizome.node.executor.TaskOptions;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.TensorNumbers;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.backend.OptionalInputs;
import io.rhizome.node.executor.example.Example;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.node.executor.steps.Postprocess;
import io.rhizome.node.executor.tables.MethodOutputs;
import io.rhizome.node.executor.tables.OldConversion;
import io.rhizome.node.executor.tables.TableRequests;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.node.executor.tasks.Classifier;
import io.rhizome.node.executor.tasks.ImageSteps;
import io.rhizome.node.executor.tasks.ModelTask;
import io.rhizome.node.executor.tasks.PaddingSample;
import io.rhizome.node.executor.tasks.RowCost;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.node.executor.tasks.TextShapes;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The processing steps or task that a manifest declares; see {@link Manifest#clientInputs} and
 * {@link Manifest#clientOutputs}. Requests with the model's raw tensors skip preprocessing.
 * Thread-safe until closed.
 */
final class DeclaredSteps implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(DeclaredSteps.class);

  /** The bytes of text in a part of about 128 tokens. */
  private static final int TEXT_BYTES_PER_PART = 512;

  private final Manifest manifest;
  private final @Nullable ModelTask task;
  private final @Nullable Classifier classifier;
  private final Path directory;
  private final Reshapes reshapes;
  private final TopClasses topClasses;
  private final OptionalInputs optional;
  private final @Nullable TableRequests table;
  private final @Nullable OldConversion oldConversion;
  private final boolean predicts;
  private final int tokenLimit;

  private DeclaredSteps(Manifest manifest, Path directory, ImageMemory memory)
      throws IOException, InferenceException {
    this.manifest = manifest;
    this.directory = directory;
    this.reshapes = new Reshapes(manifest);
    this.optional = OptionalInputs.of(manifest, directory);
    this.table =
        TableSchema.isIn(manifest)
            ? new TableRequests(TableSchema.read(directory), manifest.inputs())
            : null;
    this.oldConversion = OldConversion.find(manifest, directory).orElse(null);
    this.predicts = MethodOutputs.isPrediction(manifest.outputs().get(0).name());
    this.topClasses = new TopClasses(manifest, directory);
    this.classifier =
        manifest.postprocess().isEmpty()
            ? null
            : new Classifier(
                Postprocess.compile(manifest.postprocess(), manifest.outputs().get(0)));
    this.tokenLimit = TaskType.tokenLimit(manifest, directory);
    // Only the task must be closed, so nothing may fail after it.
    this.task = task(manifest, directory, memory);
  }

  /**
   * Loads the steps. Blocks. Fails with {@code UNLOADABLE}, naming the invalid step, field or file.
   *
   * @param directory the directory of the model's files
   * @param memory the process-wide budget for decoding images
   */
  static DeclaredSteps of(Manifest manifest, Path directory, ImageMemory memory)
      throws InferenceException {
    try {
      return new DeclaredSteps(manifest, directory, memory);
    } catch (IllegalArgumentException | IOException e) {
      throw new InferenceException(
          Code.UNLOADABLE, "model '" + manifest.name() + "': " + e.getMessage(), e);
    }
  }

  private static @Nullable ModelTask task(Manifest manifest, Path directory, ImageMemory memory)
      throws IOException {
    TaskSpec task = manifest.task();
    if (task != null) {
      return TaskType.load(task, manifest, directory, memory);
    }
    return manifest.preprocess().isEmpty() ? null : ImageSteps.of(manifest, memory);
  }

  boolean isEmpty() {
    return task == null && classifier == null;
  }

  /** Returns whether the cost of a row is known, so that a large request can run in parts. */
  boolean runsInParts() {
    return task != null;
  }

  /** See {@link TaskType#tokenLimit}. */
  int tokenLimit() {
    return tokenLimit;
  }

  Reshapes reshapes() {
    return reshapes;
  }

  OptionalInputs optionalInputs() {
    return optional;
  }

  TopClasses topClasses() {
    return topClasses;
  }

  /** Reads the example that is signed with the model, if there is one. Blocks. */
  Optional<Example> readSignedExample() throws InferenceException {
    if (manifest.files().stream().noneMatch(DeclaredSteps::isExample)) {
      return Optional.empty();
    }
    try {
      return Optional.of(Example.read(directory.resolve(Example.FILE)));
    } catch (IllegalArgumentException e) {
      // Until release 0.4, a model could have any file of that name.
      log.warn("model '{}' is tried without an example: {}", manifest.name(), e.getMessage());
      return Optional.empty();
    } catch (IOException e) {
      throw new InferenceException(
          Code.LOCAL_FAULT, "model '" + manifest.name() + "': " + e.getMessage(), e);
    }
  }

  private static boolean isExample(Manifest.File file) {
    return file.name().equals(Example.FILE) && file.bytes() <= Example.MAX_SIGNED_BYTES;
  }

  /**
   * Validates a request's inputs, encoded or raw, and returns them in the manifest's order. Fails
   * with {@code INVALID_ARGUMENT}.
   */
  List<Tensor> checkInputs(List<Tensor> given) throws InferenceException {
    if (table != null && !areEncoded(given)) {
      return table.toInputs(given);
    }
    if (!areEncoded(given)) {
      return Tensors.inputs(optional.expected(manifest.inputs(), given), given);
    }
    List<Tensor> flat = TextShapes.flatten(manifest, given);
    return Tensors.inputs(TextShapes.expected(manifest, flat), flat);
  }

  /** Fails with {@code INVALID_ARGUMENT} if the model may answer a checked row wrongly. */
  void requireExactRows(List<Tensor> inputs) throws InferenceException {
    if (oldConversion != null) {
      oldConversion.check(manifest.name(), inputs);
    }
  }

  /**
   * Fails with {@code MODEL_FAILED} if a task's answer or a prediction for a table holds NaN or an
   * infinity. The meaning of other tensors is unknown, so they pass as the model gave them.
   */
  void requireNumbers(List<Tensor> inputs, List<Tensor> outputs) throws InferenceException {
    if (manifest.task() == null ? !predicts : !areEncoded(inputs)) {
      return;
    }
    for (Tensor output : outputs) {
      if (output.datatype() == Datatype.FP32 || output.datatype() == Datatype.FP64) {
        TensorNumbers.of(output)
            .requireFinite(output.shape().isEmpty() ? 1 : output.shape().get(0));
      }
    }
  }

  /** Returns a bound on the memory that {@link #checkInputs} takes. */
  long copiedBytes(List<Tensor> given) {
    return table == null ? 0 : table.copiedBytes(given);
  }

  /** The outputs of the answer to a request with these inputs. */
  List<TensorSpec> outputs(List<Tensor> given) {
    if (table != null && !areEncoded(given)) {
      return MethodOutputs.declare(manifest.clientOutputs());
    }
    if (manifest.task() != null && !areEncoded(given)) {
      return manifest.outputs();
    }
    TensorSpec first = manifest.clientOutputs().get(0);
    return tokenLimit > 0 && first.name().equals(TaskOutputs.EMBEDDING)
        ? Stream.of(first.name(), TaskOutputs.RAW_EMBEDDING, TaskOutputs.PROMPTED_EMBEDDING)
            .map(name -> new TensorSpec(name, first.datatype(), first.shape()))
            .toList()
        : manifest.clientOutputs();
  }

  /** Returns true unless the request contains the model's raw tensors. */
  private boolean areEncoded(List<Tensor> given) {
    return task != null
        && given.stream()
            .anyMatch(tensor ->
                tensor.datatype() == Datatype.BYTES
                    || (!optional.isOptional(tensor.name())
                        && manifest.inputs().stream()
                            .noneMatch(input -> input.name().equals(tensor.name()))));
  }

  /**
   * Returns the request's cost class, or empty if it must run alone. Requests of one class may be
   * batched if their shapes match. Does not validate the request.
   */
  OptionalLong costClass(List<Tensor> given) {
    if (task == null || !areEncoded(given)) {
      // An optional input is not one of rows.
      return given.size() > manifest.inputs().size() ? OptionalLong.empty() : OptionalLong.of(-1);
    }
    boolean anyRows =
        Stream.of(manifest.clientInputs(), manifest.clientOutputs())
            .flatMap(List::stream)
            .allMatch(TensorSpec::hasAnyBatch);
    Tensor first = given.get(0);
    long rows = first.shape().isEmpty() ? 0 : first.shape().get(0);
    return anyRows && rows > 0
        ? task.costClass(first.data().remaining() / rows)
        : OptionalLong.empty();
  }

  /** Estimates a request's parts from its bytes of text, or else its rows. Does not validate it. */
  long estimateParts(List<Tensor> given) {
    if (task == null) {
      return 1;
    }
    // Other tasks cut a long text, but a question is asked of all of it.
    boolean readsAll = given.stream().anyMatch(input -> input.name().equals("question"));
    long parts = 1;
    for (Tensor input : given) {
      long count = input.shape().isEmpty() ? 1 : input.shape().get(0);
      if (input.name().equals("text")
          || (input.name().equals(TextShapes.TEXT_OR_IMAGE)
              && input.data().remaining() < count * TEXT_BYTES_PER_PART)) {
        long byBytes = input.data().remaining() / TEXT_BYTES_PER_PART;
        count = readsAll ? byBytes : Math.min(count, byBytes);
      }
      parts = Math.max(parts, count);
    }
    return parts;
  }

  /** Returns minimal encoded inputs for the warm-up, or an empty list if the model accepts none. */
  List<Tensor> example() {
    return task == null ? List.of() : task.example();
  }

  List<PaddingSample> paddingSamples() {
    return task == null ? List.of() : task.paddingSamples();
  }

  /** Runs a validated request with preprocessing and postprocessing. */
  List<Tensor> run(List<Tensor> inputs, TaskOptions options, RequestCalls model)
      throws InferenceException {
    List<String> wanted = options.outputs();
    if (!options.prompt().name().isEmpty()) {
      var _ =
          (task != null && areEncoded(inputs) ? task.prompts() : Prompts.NONE)
              .choose(options.prompt());
    }
    if (task == null || !areEncoded(inputs)) {
      List<Tensor> outputs = classify(model.runTensors(inputs), wanted);
      return table == null ? outputs : MethodOutputs.add(outputs, wanted);
    }
    for (Tensor input : inputs) {
      long elements = Tensors.elements(input.shape());
      // Declared steps answer an empty batch with an empty one.
      if ((elements < 1 && manifest.task() != null) || elements > RequestLimits.MAX_ROWS) {
        throw new InferenceException(
            Code.INVALID_ARGUMENT,
            "input '%s' has %d elements, 1 to %d per request are allowed"
                .formatted(input.name(), elements, RequestLimits.MAX_ROWS));
      }
    }
    return classify(task.run(inputs, options, model), wanted);
  }

  /** Returns the cost of a row of the model's own inputs. */
  RowCost rowCost(List<Tensor> tensors) {
    return task == null
            || tensors.get(0).data().remaining() == 0
            || tensors.size() > manifest.inputs().size()
        ? RowCost.UNKNOWN
        : task.rowCost(tensors);
  }

  /** Adds the classification to checked outputs, if it is wanted. */
  private List<Tensor> classify(List<Tensor> outputs, List<String> wanted)
      throws InferenceException {
    if (classifier == null || !(wanted.isEmpty() || wanted.contains(Manifest.CLASSIFICATION))) {
      return outputs;
    }
    List<Tensor> all = new ArrayList<>(outputs);
    all.add(classifier.classify(outputs.get(0)));
    return all;
  }

  @Override
  public void close() {
    if (task != null) {
      task.close();
    }
  }
}
