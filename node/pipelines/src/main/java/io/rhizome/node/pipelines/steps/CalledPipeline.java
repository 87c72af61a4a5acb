// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.steps;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferRequestedOutputTensor;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.dispatch.AttachedFrame;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.ingress.ComposedModel;
import io.rhizome.node.serving.ingress.Sender;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A pipeline without a source. Its response has the outputs of the first step, and the output
 * {@value ServedModels#PIPELINE_RESULT} with the findings of all steps.
 */
public final class CalledPipeline implements ComposedModel {
  /** The response parameter that is {@code answered} or {@code failed} if a step escalated. */
  private static final String ESCALATION = "rhizome_escalation";

  private final PipelineSpec spec;
  private final IngressCalls.Dependencies parts;
  private final Function<Sender.Step, Optional<String>> denialReason;
  private final Consumer<StepResult> observer;

  /**
   * Creates a pipeline.
   *
   * @param denialReason returns the reason why a caller's request must be refused
   * @param observer receives each result, and must not block
   */
  public CalledPipeline(
      PipelineSpec spec,
      IngressCalls.Dependencies parts,
      Function<Sender.Step, Optional<String>> denialReason,
      Consumer<StepResult> observer) {
    this.spec = spec;
    this.parts = parts;
    this.denialReason = denialReason;
    this.observer = observer;
  }

  @Override
  public Cancellable serve(
      Sender.Step steps,
      InboundRequest.ForModel given,
      long deadlineNanos,
      ResponseListener listener) {
    AttachedFrame frame = given.frame();
    IngressCalls calls = new IngressCalls(parts, steps, deadlineNanos);
    InFlightBytes.Hold hold = parts.memory().hold();
    CompletableFuture<ModelInferResponse> response;
    try {
      Optional<String> refusal = denialReason.apply(steps);
      if (refusal.isPresent()) {
        throw new RefusedException(ErrorCode.FORBIDDEN, refusal.get());
      }
      RefusedException.reserveOrThrow(hold, given.message().memoryBytes());
      ModelInferRequest request =
          frame == null ? given.message().parse() : ModelInferRequest.getDefaultInstance();
      StepInput input =
          frame == null
              ? new StepInput.Tensors(request)
              : new StepInput.Picture(frame.image(), frame.camera());
      response =
          StepRun.start(spec.steps(), input, calls).thenApply(result -> respond(request, result));
    } catch (MalformedException | RefusedException e) {
      response = CompletableFuture.failedFuture(e);
    }
    var _ =
        response.whenComplete((answer, failure) -> {
          hold.release();
          if (failure == null) {
            listener.onResponse(Response.of(answer, calls.timing()));
          } else {
            listener.onFailed(ApiErrors.of(failure));
          }
        });
    return calls;
  }

  private ModelInferResponse respond(ModelInferRequest request, StepResult result) {
    observer.accept(result);
    ObjectNode json = result.writeTo(JsonNodeFactory.instance.objectNode());
    json.remove("outputs");
    ModelInferResponse.Builder response =
        result.first().toBuilder()
            .setModelName(spec.name())
            .setModelVersion("1")
            .addOutputs(
                InferOutputTensor.newBuilder()
                    .setName(ServedModels.PIPELINE_RESULT)
                    .setDatatype("BYTES")
                    .addShape(1))
            .addRawOutputContents(StepInput.element(ByteString.copyFromUtf8(json.toString())));
    if (result.escalated() != StepResult.Escalated.NONE) {
      response.putParameters(
          ESCALATION,
          InferParameter.newBuilder().setStringParam(result.escalated().text()).build());
    }
    return request.getOutputsCount() == 0 ? response.build() : select(request, response.build());
  }

  /** Keeps the outputs that the request names, in its order. */
  private static ModelInferResponse select(ModelInferRequest request, ModelInferResponse all) {
    List<String> names = all.getOutputsList().stream().map(InferOutputTensor::getName).toList();
    ModelInferResponse.Builder selected = all.toBuilder().clearOutputs().clearRawOutputContents();
    for (String name :
        request.getOutputsList().stream()
            .map(InferRequestedOutputTensor::getName)
            .distinct()
            .toList()) {
      int index = names.indexOf(name);
      if (index < 0) {
        throw new CompletionException(
            new MalformedException("there is no output '%s', but %s".formatted(name, names)));
      }
      selected
          .addOutputs(all.getOutputs(index))
          .addRawOutputContents(all.getRawOutputContents(index));
    }
    return selected.build();
  }
}
