// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.v1.Backlog;
import io.rhizome.v1.Backlogs;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Finds the queued results that a change of policy would leave without their sink. Immutable. */
public final class BacklogLosses {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  /** The queue of the messages that a node took from a broker. No sink can have this name. */
  public static final String OWN_MESSAGES = "_messages";

  /** The queue of the messages that former owners of a pipeline have moved to a node. */
  public static final String MOVED_MESSAGES = "_moved";

  /** A sink whose name leaves its pipeline. */
  private record Removed(PipelineSpec pipeline, String sink) {
    boolean strands(Backlog backlog) {
      return backlog.getPipeline().equals(pipeline.name())
          && backlog.getSink().equals(sink)
          && !backlog.getFlowing();
    }
  }

  private final List<Removed> removed = new ArrayList<>();

  /** The sinks that keep their name and queue, while another name takes their destination. */
  private final List<Removed> redirected = new ArrayList<>();

  /** The pipelines that stop reading a broker. */
  private final List<PipelineSpec> unsubscribed = new ArrayList<>();

  public BacklogLosses(PolicySnapshot before, List<Change> changes) {
    for (Change change : changes) {
      if (change.key().kind().equals(Kind.PIPELINE.text())) {
        String name = change.key().name();
        Optional<PipelineSpec> after =
            Optional.ofNullable(change.body()).flatMap(body -> parse(name, body));
        Optional<PipelineSpec> old =
            before.get(Kind.PIPELINE.text(), name).flatMap(stored -> parse(name, stored.body()));
        old.ifPresent(spec -> addRemoved(spec, after.map(PipelineSpec::sinks).orElse(List.of())));
        if (old.filter(PipelineSpec::readsBroker).isPresent()
            && after.filter(PipelineSpec::readsBroker).isEmpty()) {
          unsubscribed.add(old.orElseThrow());
        }
      }
    }
  }

  /** A sink is only renamed, and keeps its queue, if a sink with a new name has its destination. */
  private void addRemoved(PipelineSpec old, List<PipelineSpec.Sink> after) {
    List<PipelineSpec.Destination> added = new ArrayList<>();
    without(after, old.sinks()).forEach(sink -> added.add(sink.destination()));
    for (PipelineSpec.Sink sink : without(old.sinks(), after)) {
      if (!added.remove(sink.destination())) {
        removed.add(new Removed(old, sink.name()));
      }
    }
    for (PipelineSpec.Sink sink : old.sinks()) {
      List<String> heirs =
          after.stream()
              .filter(now -> now.destination().equals(sink.destination()))
              .map(PipelineSpec.Sink::name)
              .toList();
      if (!heirs.isEmpty()
          && !heirs.contains(sink.name())
          && without(List.of(sink), after).isEmpty()) {
        redirected.add(new Removed(old, sink.name()));
      }
    }
  }

  private static List<PipelineSpec.Sink> without(
      List<PipelineSpec.Sink> sinks, List<PipelineSpec.Sink> others) {
    return sinks.stream()
        .filter(sink -> others.stream().noneMatch(other -> other.name().equals(sink.name())))
        .toList();
  }

  /** Reads a pipeline's body; empty if this release would refuse it. */
  public static Optional<PipelineSpec> parse(String name, String body) {
    try {
      return Optional.of(PipelineSpec.read(name, JSON.readTree(body)));
    } catch (JsonProcessingException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** False if the change removes no sink and no subscription, so that no node needs to be asked. */
  public boolean arePossible() {
    return !removed.isEmpty() || !redirected.isEmpty() || !unsubscribed.isEmpty();
  }

  /** Names each backlog that would lose its sink, and what its node would do with it. */
  public List<String> among(Backlogs found) {
    Stream<String> misdirected =
        found.getBacklogsList().stream()
            .filter(backlog -> redirected.stream().anyMatch(sink -> sink.strands(backlog)))
            .map(backlog ->
                describe(backlog)
                    + "; this change sends them to that name's new destination, not to the one that they wait for");
    Stream<String> stranded =
        found.getBacklogsList().stream()
            .filter(this::strands)
            .map(backlog -> describe(backlog) + "; this change sets them aside, undelivered");
    return Stream.concat(stranded, misdirected).toList();
  }

  private boolean strands(Backlog backlog) {
    return isOfMessages(backlog.getSink())
        ? unsubscribed.stream().anyMatch(spec -> spec.name().equals(backlog.getPipeline()))
        : removed.stream().anyMatch(sink -> sink.strands(backlog));
  }

  /** True if a backlog's sink names a queue of messages, which have no result yet. */
  public static boolean isOfMessages(String sink) {
    return sink.equals(OWN_MESSAGES) || sink.equals(MOVED_MESSAGES);
  }

  /** Names the silent nodes at the sites of the removed sinks and subscriptions. */
  public List<String> unknown(Backlogs found) {
    List<String> doubts = new ArrayList<>();
    for (Map.Entry<String, String> node : new TreeMap<>(found.getSilentNodesMap()).entrySet()) {
      for (Removed sink : removed) {
        if (sink.pipeline().site().equals(node.getValue())) {
          doubts.add(
              "%s does not answer, and may have results for sink %s of pipeline %s"
                  .formatted(node.getKey(), sink.sink(), sink.pipeline().name()));
        }
      }
      for (PipelineSpec pipeline : unsubscribed) {
        if (pipeline.site().equals(node.getValue())) {
          doubts.add(
              "%s does not answer, and may have messages of pipeline %s"
                  .formatted(node.getKey(), pipeline.name()));
        }
      }
    }
    return doubts;
  }

  public static String describe(Backlog backlog) {
    return "%s has %d queued %s"
        .formatted(backlog.getNode(), backlog.getResults(), describeContent(backlog));
  }

  /** Names what a queue holds, as in "result(s) for sink log of pipeline door". */
  public static String describeContent(Backlog backlog) {
    return (isOfMessages(backlog.getSink())
            ? "message(s)"
            : "result(s) for sink " + backlog.getSink())
        + " of pipeline "
        + backlog.getPipeline();
  }
}
