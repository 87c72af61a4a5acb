// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.BatchRows;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.JoinedOutputs;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.tasks.ModelCalls;
import io.rhizome.node.executor.tasks.RowCost;
import java.util.List;

/**
 * The model calls of one request. Runs a large batch in parts if its rows are independent, and
 * stops between them.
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
  public boolean ignoresPadding() {
    return resident.ignoresPadding();
  }

  @Override
  public void requireWanted() throws InferenceException {
    stop.check();
  }

  @Override
  public boolean hasIndependentRows() {
    return resident.batching().independentRows();
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs) throws InferenceException {
    return hasIndependentRows()
        ? runInParts(inputs)
        : callGuarded(inputs, resident.steps().rowCost(inputs));
  }

  /** Runs a model whose tensors take any batch size, as if its rows were independent. */
  List<Tensor> runInParts(List<Tensor> inputs) throws InferenceException {
    RowCost cost = resident.steps().rowCost(inputs);
    long rows = BatchRows.count(inputs);
    if (rows <= cost.rowsPerCall()) {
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

  /** A full GPU fails the call by itself, whereas the kernel would end the whole process. */
  private List<Tensor> callGuarded(List<Tensor> inputs, RowCost cost) throws InferenceException {
    if (cost.equals(RowCost.UNKNOWN)) {
      return resident.call(inputs, stop);
    }
    long bytes = (long) ((double) cost.workingBytes() * BatchRows.count(inputs));
    return memory.run(
        resident.device().isGpu() ? 0 : bytes, stop, () -> resident.call(inputs, stop));
  }
}
