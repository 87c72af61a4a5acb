// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Another way to run a backend's files on the CPU. The backend stays the reference, and a model
 * moves here only after a trial. Thread-safe.
 */
public interface SecondRuntime {
  /** Returns the runtime's name with its version. */
  String name();

  /** Describes the processor and the cores. A trial's result holds only for the same text. */
  String machine();

  /** Returns whether the processor has instructions that multiply bfloat16. */
  boolean hasBfloat16();

  /** Returns whether a line of a JVM's crash file is a frame in this runtime's code. */
  boolean ownsFrame(String line);

  /** Returns the copies of its weights that a complete model holds. */
  int copies();

  /** Estimates the memory that loading and trying a model takes. */
  long neededBytes(long fileBytes);

  /**
   * How a model is compiled.
   *
   * @param singleRows true to compile it for one row, and to run the rows of a call in turn
   */
  record Settings(boolean bfloat16, boolean singleRows) {}

  /** A model that computes each call on the calling thread until it is completed. */
  interface Candidate extends LoadedModel {
    /** Prepares the model for calls on all cores. Blocks. */
    void complete() throws InferenceException;

    /** Runs a call of a complete model on all cores. */
    List<Tensor> runOnAllCores(List<Tensor> inputs) throws InferenceException;
  }

  /**
   * Loads a model. Blocks, and cannot be interrupted. Fails with {@code UNLOADABLE} if the runtime
   * cannot run the file, and with {@code LOCAL_FAULT} if it does not start.
   *
   * @param scratch an empty directory, which the caller deletes afterwards
   */
  Candidate load(Manifest manifest, Path directory, Path scratch, Settings settings)
      throws InferenceException, IOException;
}
