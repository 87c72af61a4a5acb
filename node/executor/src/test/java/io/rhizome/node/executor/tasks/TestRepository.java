// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.ModelFixtures;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A model's configuration files in a folder, for tests that stand in for the model itself. */
record TestRepository(Path folder, String inputs, String outputs) {
  /** Writes a file. Single quotes stand for double quotes. */
  TestRepository with(String path, String json) throws IOException {
    Path file = folder.resolve(path);
    Files.createDirectories(file.resolveSibling(""));
    Files.writeString(file, json.replace('\'', '"'));
    return this;
  }

  /** Describes the task as a push does. */
  TaskSpec describe() throws IOException {
    TaskFiles files = TaskFiles.in(folder);
    return TaskType.of(files).orElseThrow().describe(files, specs(inputs), specs(outputs));
  }

  ModelTask push() throws IOException {
    return loadStored(describe());
  }

  /** Loads the files as a node does for a manifest with that task. */
  ModelTask loadStored(TaskSpec task) throws IOException {
    Path stored = Files.createTempDirectory(folder, "stored");
    TaskType type =
        Stream.of(TaskType.values())
            .filter(t -> t.id().equals(task.name()) && t != TaskType.YOLO_DETECTION)
            .findAny()
            .orElseThrow();
    List<Manifest.File> files = new ArrayList<>();
    for (var file : TaskFiles.in(folder).needed(type).entrySet()) {
      Files.copy(file.getValue(), stored.resolve(file.getKey()));
      files.add(new Manifest.File(file.getKey(), 1, ModelFixtures.id(file.getKey())));
    }
    Manifest manifest =
        new Manifest(
            "m",
            1,
            "onnx",
            files,
            specs(inputs),
            specs(outputs),
            new TreeMap<>(),
            List.of(),
            List.of(),
            task);
    return TaskType.load(task, manifest, stored, new ImageMemory(64 << 20));
  }

  static List<TensorSpec> specs(String text) {
    return Stream.of(text.split(" ")).map(TensorSpec::parse).toList();
  }
}
