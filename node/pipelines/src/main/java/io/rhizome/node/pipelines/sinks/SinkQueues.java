// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import io.rhizome.node.base.runtime.PrivateDirectory;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.store.Digest;
import io.rhizome.store.FileTrees;
import io.rhizome.store.platform.DirectoryEntries;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The queues of one pipeline at this node, each in a directory with its sink's name. A former owner
 * keeps delivering what it has. One thread calls all methods but {@link #list}; they block.
 */
public final class SinkQueues implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SinkQueues.class);

  /** The file in a queue's directory with a digest of its destination, which reveals a rename. */
  private static final String DESTINATION_FILE = "destination";

  private final PipelineSpec spec;
  private final Path directory;
  private final Outlets outlets;
  private final List<SinkQueue> open = new CopyOnWriteArrayList<>();

  public SinkQueues(PipelineSpec spec, Path directory, Outlets outlets) {
    this.spec = spec;
    this.directory = directory;
    this.outlets = outlets;
  }

  /** Opens the queues if this node has had results of the pipeline before. */
  public void recover() throws IOException {
    if (Files.exists(directory)) {
      openAll();
    }
  }

  /** Gives a sink without results the queue that its destination had under another name. */
  private void adoptRenamed(PipelineSpec.Sink sink, Path own) throws IOException {
    for (Path other : directoriesIn(directory)) {
      if (spec.sinks().stream().noneMatch(named -> other.endsWith(named.name()))
          && hasDestination(other, sink)
          && SinkQueue.countStored(own) == 0) {
        FileTrees.delete(own);
        DirectoryEntries.move(other, own, StandardCopyOption.ATOMIC_MOVE);
        log.info(
            "pipeline {}: sink {} takes the queue of {}",
            spec.name(),
            sink.name(),
            other.getFileName());
      }
    }
  }

  private static boolean hasDestination(Path queue, PipelineSpec.Sink sink) throws IOException {
    Path file = queue.resolve(DESTINATION_FILE);
    return Files.exists(file) && Arrays.equals(Files.readAllBytes(file), digest(sink));
  }

  /** A full disk must not stop the delivery. Without the note, a rename sets the queue aside. */
  private static void noteDestination(Path queue, PipelineSpec.Sink sink) {
    try {
      if (!hasDestination(queue, sink)) {
        PrivateDirectory.create(queue);
        Files.write(queue.resolve(DESTINATION_FILE), digest(sink));
      }
    } catch (IOException e) {
      log.warn("cannot note the destination of the queue in {}: {}", queue, e.toString());
    }
  }

  /** The digest is stored, so its text must stay the same in all releases. */
  private static byte[] digest(PipelineSpec.Sink sink) {
    String text =
        sink.destination() instanceof PipelineSpec.Topic to
            ? "Topic[broker=Broker[url=%s, login=%s, version5=%s, ca=%s], topic=%s]"
                .formatted(
                    to.broker().url(),
                    to.broker().login(),
                    to.broker().version5(),
                    to.broker().ca(),
                    to.topic())
            : sink.destination().toString();
    return Digest.sha256(text.getBytes(StandardCharsets.UTF_8))
        .toString()
        .getBytes(StandardCharsets.US_ASCII);
  }

  /** Lists the directories in a directory, which need not exist, by name. */
  static List<Path> directoriesIn(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return List.of();
    }
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.filter(Files::isDirectory).sorted().toList();
    }
  }

  /** Returns the queues of all sinks, and opens those that are not open yet. */
  public List<SinkQueue> openAll() throws IOException {
    for (PipelineSpec.Sink sink : spec.sinks().subList(open.size(), spec.sinks().size())) {
      Path own = directory.resolve(sink.name());
      adoptRenamed(sink, own);
      noteDestination(own, sink);
      SinkQueue queue =
          new SinkQueue(spec.name(), sink, own, outlets.create(spec, sink), outlets.runtime());
      queue.start();
      open.add(queue);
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
