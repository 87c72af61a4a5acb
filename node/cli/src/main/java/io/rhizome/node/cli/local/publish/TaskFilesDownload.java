// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import io.rhizome.node.executor.tasks.TaskFiles;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.node.models.hub.HubClient;
import io.rhizome.node.models.hub.HubException;
import io.rhizome.node.models.hub.HubReference;
import io.rhizome.node.models.hub.HubSnapshot;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Downloads a model's task files, keeping their repository paths. Files missing from a converted
 * model are taken from the original repository.
 */
final class TaskFilesDownload {
  private final HubClient hub;
  private final Path folder;
  private final PrintWriter err;

  TaskFilesDownload(HubClient hub, Path folder, PrintWriter err) {
    this.hub = hub;
    this.folder = folder;
    this.err = err;
  }

  void fetch(HubSnapshot snapshot) throws IOException {
    fetch(snapshot, List.of(TaskFiles.CONFIG));
    Optional<TaskType> task = TaskType.of(TaskFiles.in(folder));
    if (task.isEmpty()) {
      return;
    }
    List<String> missing = fetch(snapshot, task.get().files());
    if (!missing.isEmpty() && !snapshot.convertedFrom().isEmpty()) {
      try {
        HubReference original = HubReference.parse("hf://" + snapshot.convertedFrom());
        var _ = fetch(hub.list(original), missing);
      } catch (HubException | IllegalArgumentException e) {
        err.println("the original of this model cannot be read: " + e.getMessage());
      }
    }
  }

  /** Fetches files; returns those that the repository does not have. */
  private List<String> fetch(HubSnapshot snapshot, List<String> paths) throws IOException {
    for (String path : paths) {
      if (snapshot.has(path)) {
        Path parent = folder.resolve(path).resolveSibling("");
        hub.fetch(snapshot, snapshot.file(path), parent, (bytes, total) -> {});
      }
    }
    return paths.stream().filter(path -> !snapshot.has(path)).toList();
  }
}
