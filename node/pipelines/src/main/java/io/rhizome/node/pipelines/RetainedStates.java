// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.pipelines.sinks.LabelChanges;
import io.rhizome.node.pipelines.sinks.StatePublisher;
import io.rhizome.node.pipelines.sources.SourceInput;
import io.rhizome.node.pipelines.steps.Finding;
import io.rhizome.node.pipelines.steps.StepResult;
import io.rhizome.node.policy.resources.PipelineSpec;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes the present state of one run's camera or sensors, for its sinks with {@code retain}. The
 * run's thread reports results; any thread may call the other methods.
 */
final class RetainedStates implements AutoCloseable {
  /** These bound the state of a device, whose label may be the answer of a language model. */
  private static final int MAX_LABELS = 16;

  private static final int MAX_TEXT_CHARS = 128;

  private final List<StatePublisher> publishers;
  private final LabelChanges labelsInVideo = new LabelChanges(ResultPublisher.GONE_AFTER_MILLIS);

  RetainedStates(List<StatePublisher> publishers) {
    this.publishers = publishers;
  }

  /** Takes a result of a pipeline without objects. A filtered one says that nothing is present. */
  void onResult(SourceInput input, StepResult result) {
    if (publishers.isEmpty()) {
      return;
    }
    if (input.frame() != null) {
      labelsInVideo
          .observe("", result.labels(), input.timeMillis())
          .ifPresent(change -> {
            setState("", describe(change.present()));
            labelsInVideo.reported("", change);
            if (!change.appeared().isEmpty()) {
              showImageOf(input);
            }
          });
      return;
    }
    ObjectNode state = describe(result.labels());
    result.findings().stream()
        .mapToDouble(Finding::score)
        .max()
        .ifPresent(score -> state.put("score", score));
    setState(input.topic(), state);
    if (result.kept()) {
      showImageOf(input);
    }
  }

  /** Takes the error of a sensor that fails or is silent. */
  void onError(String topic, String error) {
    setState(topic, describe(List.of()).put("error", cut(error)));
  }

  private static ObjectNode describe(Collection<String> labels) {
    ObjectNode state = JsonNodeFactory.instance.objectNode();
    ArrayNode present = state.putArray("present");
    labels.stream().limit(MAX_LABELS).map(RetainedStates::cut).forEach(present::add);
    return state;
  }

  private static String cut(String text) {
    return text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS));
  }

  void setState(String topic, ObjectNode state) {
    publishers.forEach(publisher -> publisher.setState(topic, state.toString()));
  }

  void removeDevice(String topic) {
    publishers.forEach(publisher -> publisher.removeDevice(topic));
  }

  private void showImageOf(SourceInput input) {
    if (publishers.stream().anyMatch(StatePublisher::showsSnapshots)) {
      input.image().ifPresent(image -> setSnapshot(input.topic(), image.toByteArray()));
    }
  }

  void setSnapshot(String topic, byte[] image) {
    publishers.forEach(publisher -> publisher.setSnapshot(topic, image));
  }

  void setOnline(boolean online) {
    publishers.forEach(publisher -> publisher.setOnline(online));
  }

  List<Problem> problems() {
    return publishers.stream().flatMap(publisher -> publisher.problem().stream()).toList();
  }

  /** Removes the topics that the next version lacks, or all if it is null. Blocks for a moment. */
  void removeTopics(@Nullable PipelineSpec next) {
    try {
      for (StatePublisher publisher : publishers) {
        publisher.removeTopics(next);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    publishers.forEach(StatePublisher::close);
  }
}
