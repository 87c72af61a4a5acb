// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.BatchRows;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests batched into one model call. Each starts, is cancelled and ends independently. If the
 * call fails, each is rerun alone, so that one bad request does not fail the others.
 *
 * @param tasks requests for the same outputs of one model, with inputs that {@link BatchRows} can
 *     join
 */
record TaskGroup(List<Task> tasks) implements Runnable {
  private static final Logger log = LoggerFactory.getLogger(TaskGroup.class);

  @Override
  public void run() {
    List<Task> begun = tasks.stream().filter(Task::begin).toList();
    if (begun.size() < 2 || !mayJoin(begun.get(0)) || !runTogether(begun)) {
      begun.forEach(Task::runAlone);
    }
  }

  /** The model may have been loaded again, with other parameters, while the requests waited. */
  private static boolean mayJoin(Task task) {
    return task.resident().batching().independentRows();
  }

  private static boolean runTogether(List<Task> begun) {
    List<List<Tensor>> outputs;
    try {
      List<List<Tensor>> inputs = begun.stream().map(Task::inputs).toList();
      outputs = BatchRows.split(begun.get(0).runModel(BatchRows.join(inputs), begun), inputs);
    } catch (InferenceException | RuntimeException | Error e) {
      log.debug("a batch of {} requests failed; running each alone", begun.size(), e);
      return false;
    }
    for (int i = 0; i < begun.size(); i++) {
      begun.get(i).finish(outputs.get(i));
    }
    return true;
  }
}
