// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.BatchRows;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.JoinedOutputs;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.tasks.ModelCalls;
import io.rhizome.node.executor.tasks.RowCost;
import io.rhizome.store.TensorSpec;
import java.util.List;
import java.util.stream.Stream;

/**
 * The model calls of one request. Runs a large batch in parts, and stops between them. Validates
 * the model's outputs.
 */
final class RequestCalls implements ModelCalls {
  private final ResidentModel resident;
  private final WorkingMemory memory;
  private final StopSignal stop;

  RequestCalls(ResidentModel resident, WorkingMemory memory, StopSignal stop) {
    this.resident = resident;
    this.memory = memory;
    this.stop = stop;
  }

  @Override
  public void requireWanted() throws InferenceException {
    stop.check();
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs) throws InferenceException {
    RowCost cost = resident.steps().rowCost(inputs);
    if (cost.equals(RowCost.UNKNOWN)) {
      return call(inputs);
    }
    long rows = BatchRows.count(inputs);
    if (rows <= cost.rowsPerCall() || !takesAnyBatch()) {
      return callGuarded(inputs, cost);
    }
    JoinedOutputs joined = new JoinedOutputs(rows);
    for (List<Tensor> part : BatchRows.parts(inputs, cost.rowsPerCall())) {
      List<Tensor> outputs = callGuarded(part, cost);
      if (!joined.accepts(outputs, BatchRows.count(part))) {
        // The first dimension is no batch. A detector, for example, has a row for each object.
        return callGuarded(inputs, cost);
      }
      joined.add(outputs);
    }
    return joined.join();
  }

  private boolean takesAnyBatch() {
    return Stream.of(resident.manifest().inputs(), resident.manifest().outputs())
        .flatMap(List::stream)
        .allMatch(TensorSpec::hasAnyBatch);
  }

  /** A full GPU fails the call by itself, whereas the kernel would end the whole process. */
  private List<Tensor> callGuarded(List<Tensor> inputs, RowCost cost) throws InferenceException {
    long bytes = (long) ((double) cost.workingBytes() * BatchRows.count(inputs));
    return memory.run(resident.device().isGpu() ? 0 : bytes, stop, () -> call(inputs));
  }

  private List<Tensor> call(List<Tensor> inputs) throws InferenceException {
    stop.check();
    List<Tensor> outputs = resident.model().run(inputs, stop);
    String mismatch = Tensors.outputMismatch(resident.manifest().outputs(), outputs);
    if (mismatch != null) {
      throw new InferenceException(
          Code.MODEL_FAILED, "the model does not match its manifest: " + mismatch);
    }
    return outputs;
  }
}
