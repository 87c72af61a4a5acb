// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.ModelServer;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.store.Manifest;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Runs models in this process, with one blocking call per request, or in a {@link ModelServer}.
 *
 * <p>{@link #close} is called once. All other methods are called from a single thread, except that
 * a backend with a {@link #secondRuntime} may also get a {@link #load} from a worker.
 */
public interface Backend extends AutoCloseable {
  /** Returns the backend's name, which manifests and {@code model push} call its {@code engine}. */
  String name();

  /** Returns whether this machine has the programs that the backend needs. Thread-safe. */
  default boolean isAvailable() {
    return true;
  }

  /** Fails with the remedy if the backend is not available. */
  default void requireAvailable() throws InferenceException {}

  /**
   * Initialises the backend, and unpacks its libraries if this machine lacks them. Idempotent and
   * blocking; called before each load. Fails with {@code LOCAL_FAULT} if the backend cannot run on
   * this machine.
   */
  default void start() throws InferenceException {}

  /**
   * Loads a model. Blocks. Fails with {@code UNLOADABLE}, {@code LOCAL_FAULT} or {@code
   * OUT_OF_MEMORY}.
   *
   * @param directory the directory of the model's verified files
   * @param device the target device; a GPU only if {@link #gpuObstacle} is empty
   */
  LoadedModel load(Manifest manifest, Path directory, Device device) throws InferenceException;

  /** The devices that one model of a backend can use. */
  enum GpuUse {
    NONE,
    ONE_GPU,
    /** Several GPUs together, and the CPU for the rest. */
    SPREAD
  }

  default GpuUse gpuUse() {
    return GpuUse.NONE;
  }

  /**
   * Returns the reason why this backend cannot use a GPU, with the remedy; empty if it can. Only
   * inspects files. Thread-safe.
   */
  default String gpuObstacle(Gpu gpu) {
    return "the engine '" + name() + "' runs on the CPU only";
  }

  /**
   * Returns whether requests run on the calling thread. Only for work cheaper than a thread
   * handoff.
   */
  default boolean runsInline() {
    return false;
  }

  /** Returns another way to run this backend's models on the CPU, if one is installed. */
  default Optional<SecondRuntime> secondRuntime() {
    return Optional.empty();
  }

  @Override
  default void close() {}
}
