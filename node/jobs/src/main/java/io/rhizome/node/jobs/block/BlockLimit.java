// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.block;

import io.rhizome.node.executor.Batching;
import io.rhizome.node.executor.tables.MethodOutputs;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.util.List;
import java.util.stream.Stream;

/**
 * The largest block for a model.
 *
 * @param items the most items
 * @param bytes the most bytes of items of the job's mean size
 */
public record BlockLimit(int items, int bytes) {
  /** The limit of a model whose items each run alone. */
  public static final BlockLimit SINGLE = new BlockLimit(1, 0);

  /** A model of tables takes microseconds for a row. */
  static final int TABLE_BYTES = 256 << 10;

  /** The speed of other models is unknown, and their slices must not take too long. */
  private static final int TENSOR_BYTES = 32 << 10;

  /** This is about 2,000 tokens of text. */
  private static final int ENCODED_BYTES = 8 << 10;

  private static final List<String> JOINING_ENGINES = List.of("onnx", "pytorch");

  /** Returns the limit of a job's model, which is {@link #SINGLE} unless that is stored. Blocks. */
  public static BlockLimit of(ServedModels served, JobSpec spec) {
    Target wanted = served.names().current(spec.model(), spec.version());
    return served.isOfEngine(wanted.model())
        ? SINGLE
        : served
            .manifestOf(wanted)
            .thenApply(BlockLimit::of)
            .exceptionally(notServed -> SINGLE)
            .join();
  }

  /** Returns the limit of a stored model. Only its holder knows whether rows are independent. */
  static BlockLimit of(Manifest model) {
    boolean hasRows =
        Stream.of(model.clientInputs(), model.clientOutputs())
            .flatMap(List::stream)
            .allMatch(TensorSpec::hasAnyBatch);
    if (!hasRows
        || !JOINING_ENGINES.contains(model.engine())
        || Batching.forbiddenBy(model.parameters()).isPresent()) {
      return SINGLE;
    }
    int items = Math.min(Job.MAX_BLOCK_ITEMS, Batching.allowedRows(model.parameters()));
    if (model.task() != null || !model.preprocess().isEmpty()) {
      return new BlockLimit(items, ENCODED_BYTES);
    }
    boolean ofTables =
        TableSchema.isIn(model)
            || model.outputs().stream().map(TensorSpec::name).anyMatch(MethodOutputs::isPrediction);
    return new BlockLimit(items, ofTables ? TABLE_BYTES : TENSOR_BYTES);
  }
}
