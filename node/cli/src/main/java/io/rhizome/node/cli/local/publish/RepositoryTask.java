// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import io.rhizome.node.executor.tasks.TaskFiles;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/**
 * A model's task, detected from the files of its repository.
 *
 * @param files the files that the task needs, by their names in the manifest
 */
record RepositoryTask(
    TaskSpec spec, SortedMap<String, Path> files, Map<String, String> parameters) {
  private static final List<String> PIPER_INPUTS = List.of("input", "input_lengths", "scales");

  /**
   * Detects the task from the files and the model's tensors. Prints the task, or why it is
   * unsupported.
   */
  static Optional<RepositoryTask> find(
      TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs, PrintWriter err)
      throws IOException {
    try {
      Optional<TaskType> type = TaskType.of(files);
      if (type.isEmpty()) {
        if (inputs.stream().map(TensorSpec::name).toList().containsAll(PIPER_INPUTS)) {
          err.println(
              "warning: this voice takes only phoneme ids, as tensors; for /v1/audio/speech, attach a speech server: rhizome engine add URL");
        }
        return Optional.empty();
      }
      TaskSpec spec = type.get().describe(files, inputs, outputs);
      err.println("task: %s of %s".formatted(spec.name(), spec.inputs()));
      type.get().notes(files).forEach(err::println);
      return Optional.of(
          new RepositoryTask(
              spec, files.needed(type.get()), type.get().parameters(files, spec, inputs)));
    } catch (IllegalArgumentException e) {
      err.println("task: none, requests must send tensors: " + e.getMessage());
      return Optional.empty();
    }
  }
}
