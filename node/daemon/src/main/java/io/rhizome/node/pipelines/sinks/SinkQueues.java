// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import io.rhizome.node.queue.Outlet;
import io.rhizome.node.resources.PipelineSpec;
import io.rhizome.node.secret.NodeSecrets;
import io.rhizome.store.FileTrees;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The queues of one pipeline at this node, each in a directory with its sink's name. A former owner
 * keeps delivering what it has. One thread calls all methods but {@link #list}; they block.
 */
public final class SinkQueues implements AutoCloseable {
  private final PipelineSpec spec;
  private final Path directory;
  private final NodeSecrets secrets;
  private final List<SinkQueue> open = new CopyOnWriteArrayList<>();

  public SinkQueues(PipelineSpec spec, Path directory, NodeSecrets secrets) {
    this.spec = spec;
    this.directory = directory;
    this.secrets = secrets;
  }

  /**
   * Opens the queues if this node has run the pipeline before, and deletes those of removed sinks.
   */
  public void recover() throws IOException {
    if (Files.exists(directory)) {
      deleteOthers(directory, spec.sinks().stream().map(PipelineSpec.Sink::name).toList());
      openAll();
    }
  }

  /** Deletes the entries of a directory that have none of these names. */
  public static void deleteOthers(Path directory, Collection<String> names) throws IOException {
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      for (Path entry : entries) {
        if (!names.contains(String.valueOf(entry.getFileName()))) {
          FileTrees.delete(entry);
        }
      }
    }
  }

  /** Returns the queues of all sinks, and opens those that are not open yet. */
  public List<SinkQueue> openAll() throws IOException {
    for (PipelineSpec.Sink sink : spec.sinks().subList(open.size(), spec.sinks().size())) {
      Outlet outlet =
          sink.destination() instanceof PipelineSpec.Topic topic
              ? new MqttOutlet(topic, secrets)
              : new WebhookOutlet(((PipelineSpec.Hook) sink.destination()).webhook(), secrets);
      open.add(new SinkQueue(spec.name(), sink, directory.resolve(sink.name()), outlet));
    }
    return list();
  }

  /** The open queues. Thread-safe; does not block. */
  public List<SinkQueue> list() {
    return List.copyOf(open);
  }

  @Override
  public void close() {
    open.forEach(SinkQueue::close);
    open.clear();
  }
}
