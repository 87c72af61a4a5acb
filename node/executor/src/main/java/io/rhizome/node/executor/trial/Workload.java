// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.trial;

import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.nio.file.Path;

/** A model, and the one request that a trial sends it. */
interface Workload {
  Manifest manifest();

  /** Returns the directory of the model's file. */
  Path directory();

  /** Returns the number of images or tokens in one answer. */
  int items();

  /** Returns the plural name of those items. */
  String unit();

  /** Runs the request, and returns the numbers that must be the same on each device. Blocks. */
  double[] run(Executor executor, Digest model)
      throws InferenceException, IOException, InterruptedException;
}
