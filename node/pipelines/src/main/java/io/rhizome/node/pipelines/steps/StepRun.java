// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.steps;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.pipelines.steps.StepResult.Escalated;
import io.rhizome.node.policy.resources.PipelineSpec.Condition;
import io.rhizome.node.policy.resources.PipelineSpec.Escalation;
import io.rhizome.node.policy.resources.PipelineSpec.Step;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Takes one input through the steps. Each step runs its model, then escalates, then filters. One
 * call is under way at a time, and its answer causes the next. This class has no thread and no IO.
 */
public final class StepRun {
  /** A step runs on this many boxes at most, the first in the detector's order. */
  public static final int MAX_BOXES = 20;

  /** The effects of a run. No method blocks or throws. */
  public interface Calls {
    /**
     * Calls a model. The result completes within the limit, and may fail.
     *
     * @param limit null for the rest of the input's time
     */
    CompletableFuture<ModelInferResponse> infer(
        String model, StepInput input, @Nullable Duration limit);

    /** Cuts a box with the fields {@code xmin} to {@code ymax} out of the run's input. */
    CompletableFuture<StepInput> crop(StepInput image, JsonNode box);
  }

  private final List<Step> steps;
  private final StepInput input;
  private final Calls calls;
  private final ObjectNode outputs = JsonNodeFactory.instance.objectNode();
  private final Set<String> models = new LinkedHashSet<>();
  private List<Finding> findings = new ArrayList<>();
  private ModelInferResponse first = ModelInferResponse.getDefaultInstance();
  private Escalated escalated = Escalated.NONE;
  private String escalationError = "";
  private int skippedBoxes;
  private boolean truncated;

  private StepRun(List<Step> steps, StepInput input, Calls calls) {
    this.steps = steps;
    this.input = input;
    this.calls = calls;
  }

  /** Starts a run. The result fails if a step's own model does; an escalation never fails it. */
  public static CompletableFuture<StepResult> start(
      List<Step> steps, StepInput input, Calls calls) {
    return new StepRun(steps, input, calls).runFrom(0);
  }

  private CompletableFuture<StepResult> runFrom(int index) {
    if (index == steps.size()) {
      return completedFuture(result(true));
    }
    Step step = steps.get(index);
    return (step.onBoxes() ? runOnBoxes(step) : runOnWhole(step, index == 0))
        .thenCompose(anyKept ->
            anyKept || step.keep() == null ? runFrom(index + 1) : completedFuture(result(false)));
  }

  private StepResult result(boolean kept) {
    List<Finding> left = kept ? List.copyOf(findings) : List.of();
    return new StepResult(
        kept,
        left,
        outputs,
        escalated,
        escalationError,
        skippedBoxes,
        truncated,
        List.copyOf(models),
        first);
  }

  private CompletableFuture<Boolean> runOnWhole(Step step, boolean isFirst) {
    return answer(step, input)
        .thenApply(answer -> {
          if (isFirst) {
            first = answer.response();
          }
          outputs.setAll(answer.outputs());
          return findings.addAll(kept(step, answer));
        });
  }

  private CompletableFuture<Boolean> runOnBoxes(Step step) {
    List<Finding> boxes = findings.stream().filter(Finding::hasBox).toList();
    findings = new ArrayList<>(findings.stream().filter(finding -> !finding.hasBox()).toList());
    skippedBoxes = Math.max(skippedBoxes, boxes.size() - MAX_BOXES);
    CompletableFuture<?> previous = completedFuture(null);
    for (Finding box : boxes.subList(0, Math.min(MAX_BOXES, boxes.size()))) {
      previous =
          previous
              .thenCompose(done -> calls.crop(input, box.fields().path("box")))
              .thenCompose(crop -> answer(step, crop))
              .thenAccept(answer -> {
                List<Finding> inner = kept(step, answer);
                if (!inner.isEmpty() || step.keep() == null) {
                  findings.add(box.withInner(inner));
                }
              });
    }
    return previous.thenApply(done -> {
      if (step.keep() == null) {
        boxes.stream().skip(MAX_BOXES).forEach(findings::add);
      }
      return findings.stream().anyMatch(Finding::hasBox);
    });
  }

  private static List<Finding> kept(Step step, StepResponse answer) {
    Condition keep = step.keep();
    return answer.findings().stream().filter(one -> keep == null || one.meets(keep)).toList();
  }

  private CompletableFuture<StepResponse> answer(Step step, StepInput of) {
    Escalation escalation = step.escalate();
    return call(step.model(), step.output(), of, null)
        .thenCompose(own ->
            escalation != null
                    && own.findings().stream().anyMatch(one -> one.meets(escalation.when()))
                ? call(escalation.model(), step.output(), of, escalation.timeout())
                    .handle((better, failure) -> settle(own, better, failure))
                : completedFuture(own));
  }

  private StepResponse settle(StepResponse own, StepResponse better, @Nullable Throwable failure) {
    if (failure != null) {
      markEscalated(ApiErrors.of(failure).message());
      return own;
    }
    markEscalated("");
    return better;
  }

  /** Records an escalation, whose error is empty if it was answered. */
  private void markEscalated(String error) {
    if (escalated != Escalated.FAILED) {
      escalated = error.isEmpty() ? Escalated.ANSWERED : Escalated.FAILED;
      escalationError = error;
    }
  }

  private CompletableFuture<StepResponse> call(
      String model, String output, StepInput of, @Nullable Duration limit) {
    return calls
        .infer(model, of, limit)
        .thenApply(response -> {
          try {
            StepResponse answer = StepResponse.read(model, response, output);
            if (answer.called().has("models")) {
              answer.called().path("models").forEach(inner -> models.add(inner.asText()));
            } else {
              models.add(AnsweringModel.of(response).toString());
            }
            skippedBoxes = Math.max(skippedBoxes, answer.called().path("skippedBoxes").asInt());
            truncated |= !Truncation.of(response).isEmpty() || answer.called().has("truncated");
            if (answer.called().has("escalation")) {
              markEscalated(answer.called().path("escalationError").asText());
            }
            return answer;
          } catch (RefusedException e) {
            throw new CompletionException(e);
          }
        });
  }
}
