// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.openvino;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.ModelRuntime;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.store.FileTrees;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A model that OpenVINO runs on one of Intel's GPUs or NPUs, one call at a time. An NPU takes only
 * fixed shapes, so there the model is compiled for each shape that a call brings.
 */
final class DeviceModel implements LoadedModel {
  /** Each compiled shape holds the weights again. */
  private static final int MAX_SHAPES = 4;

  private final long core;
  private final Manifest manifest;
  private final String device;
  private final boolean fixesShapes;
  private final ModelRuntime runtime;
  private final Path scratch;
  private final OpenVinoGraph graph;

  /** The compiled models by their inputs, the least recently used first. */
  private final Map<List<TensorSpec>, CompiledModel> compiled = new LinkedHashMap<>(8, 1, true);

  /**
   * Copies the model's weights. The first call compiles it.
   *
   * @param device OpenVINO's name for it, such as {@code GPU.0}
   */
  DeviceModel(
      long core,
      Manifest manifest,
      Path directory,
      String device,
      boolean fixesShapes,
      ModelRuntime runtime)
      throws IOException, InferenceException {
    this.core = core;
    this.manifest = manifest;
    this.device = device;
    this.fixesShapes = fixesShapes;
    this.runtime = runtime;
    this.scratch = Files.createTempDirectory("rhizome-openvino-");
    try {
      this.graph = OpenVinoGraph.copy(manifest, directory, scratch, false);
    } catch (IOException | InferenceException e) {
      FileTrees.delete(scratch);
      throw e;
    }
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs) throws InferenceException {
    return run(inputs, StopSignal.never());
  }

  @Override
  public synchronized List<Tensor> run(List<Tensor> inputs, StopSignal stop)
      throws InferenceException {
    List<TensorSpec> shapes =
        fixesShapes
            ? inputs.stream()
                .map(input -> new TensorSpec(input.name(), input.datatype(), input.shape()))
                .toList()
            : manifest.inputs();
    CompiledModel model = compiled.get(shapes);
    if (model == null) {
      stop.check();
      if (compiled.size() == MAX_SHAPES) {
        Iterator<CompiledModel> oldest = compiled.values().iterator();
        oldest.next().close();
        oldest.remove();
      }
      model = compile(shapes);
      compiled.put(shapes, model);
    }
    return model.run(inputs, stop, true);
  }

  private CompiledModel compile(List<TensorSpec> shapes) throws InferenceException {
    // A GPU would compute in 16 bits by default. An NPU has no other way.
    Map<String, String> properties =
        runtime.precision().equals(ModelRuntime.FP32)
            ? Map.of("PERFORMANCE_HINT", "LATENCY", "INFERENCE_PRECISION_HINT", "f32")
            : Map.of("PERFORMANCE_HINT", "LATENCY");
    try {
      long read = CompiledModel.read(core, graph.write(shapes));
      try {
        return CompiledModel.compile(core, read, manifest, device, properties);
      } finally {
        OpenVinoApi.modelFree(read);
      }
    } catch (IOException e) {
      throw new InferenceException(Code.LOCAL_FAULT, "cannot write to " + scratch + ": " + e, e);
    }
  }

  @Override
  public boolean allowsBatching() {
    return !fixesShapes;
  }

  @Override
  public Optional<ModelRuntime> runtime() {
    return Optional.of(runtime);
  }

  @Override
  public synchronized void close() {
    compiled.values().forEach(CompiledModel::close);
    compiled.clear();
    try {
      FileTrees.delete(scratch);
    } catch (IOException e) {
      // The system empties its temporary directory in time.
    }
  }
}
