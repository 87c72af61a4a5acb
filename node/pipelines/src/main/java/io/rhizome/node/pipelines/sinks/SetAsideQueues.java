// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import io.rhizome.node.pipelines.sources.MessageQueues;
import io.rhizome.node.policy.resources.BacklogLosses;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.store.FileTrees;
import io.rhizome.v1.Backlog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The queues of this node whose sinks are not in policy. They stay in their directories, so a sink
 * that returns finds its results. One thread calls all methods but {@link #list}; they block.
 */
public final class SetAsideQueues {
  private static final Logger log = LoggerFactory.getLogger(SetAsideQueues.class);

  private final Path directory;
  private volatile List<Backlog> backlogs = List.of();

  /** Takes the directory that has a directory of queues for each pipeline. */
  public SetAsideQueues(Path directory) {
    this.directory = directory;
  }

  /** Finds the queues of all sinks but those of these pipelines, and deletes the empty ones. */
  public void scan(Collection<PipelineSpec> pipelines) throws IOException {
    Set<Path> inUse = new HashSet<>();
    for (PipelineSpec pipeline : pipelines) {
      inUse.add(directory.resolve(pipeline.name()));
      pipeline.sinks().forEach(sink -> inUse.add(directoryOf(pipeline.name(), sink.name())));
      if (pipeline.readsBroker()) {
        inUse.add(directoryOf(pipeline.name(), BacklogLosses.OWN_MESSAGES));
        inUse.add(directoryOf(pipeline.name(), BacklogLosses.MOVED_MESSAGES));
        inUse.add(directoryOf(pipeline.name(), MessageQueues.IN_USE));
      }
    }
    List<Backlog> found = new ArrayList<>();
    for (Path pipeline : SinkQueues.directoriesIn(directory)) {
      for (Path queue : SinkQueues.directoriesIn(pipeline)) {
        if (!inUse.contains(queue)) {
          setAside(pipeline, queue).ifPresent(found::add);
        }
      }
      if (!inUse.contains(pipeline) && SinkQueues.directoriesIn(pipeline).isEmpty()) {
        FileTrees.delete(pipeline);
      }
    }
    found.stream()
        .filter(backlog -> !backlogs.contains(backlog))
        .forEach(backlog -> log.warn("{}", describe(backlog)));
    backlogs = List.copyOf(found);
  }

  private static Optional<Backlog> setAside(Path pipeline, Path queue) throws IOException {
    long results = SinkQueue.countStored(queue);
    if (results == 0) {
      FileTrees.delete(queue);
      return Optional.empty();
    }
    return Optional.of(
        Backlog.newBuilder()
            .setPipeline(String.valueOf(pipeline.getFileName()))
            .setSink(String.valueOf(queue.getFileName()))
            .setResults(results)
            .setSetAside(true)
            .build());
  }

  /** The queues that the last scan found, without the node's name. Thread-safe; does not block. */
  public List<Backlog> list() {
    return backlogs;
  }

  /** Deletes a queue of {@link #list}. */
  public void discard(Backlog backlog) throws IOException {
    FileTrees.delete(directoryOf(backlog.getPipeline(), backlog.getSink()));
    backlogs = backlogs.stream().filter(other -> !other.equals(backlog)).toList();
    log.info("discarded {} {}", backlog.getResults(), BacklogLosses.describeContent(backlog));
  }

  public static String describe(Backlog backlog) {
    if (BacklogLosses.isOfMessages(backlog.getSink())) {
      return "%d messages are set aside, because policy has no pipeline %s that reads a broker"
          .formatted(backlog.getResults(), backlog.getPipeline());
    }
    return "%d results are set aside, because policy has no sink %s of pipeline %s"
        .formatted(backlog.getResults(), backlog.getSink(), backlog.getPipeline());
  }

  private Path directoryOf(String pipeline, String sink) {
    return directory.resolve(pipeline).resolve(sink);
  }
}
