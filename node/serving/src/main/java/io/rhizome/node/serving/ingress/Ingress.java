// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.json.AttachedModel;
import io.rhizome.node.serving.dispatch.Overload;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.response.Arrival;
import io.rhizome.node.serving.response.RequestStats;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Priority;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The only way in for inference requests of clients and jobs. A protocol receives a body into
 * counted memory, and writes the response in its own format. {@link IngressRequest#run} lists all
 * steps between.
 *
 * <p>A refusal goes to the listener like any other error. Thread-safe; does not block an event
 * loop.
 */
public final class Ingress {
  private final Dependencies parts;
  private final OpenInferenceRequests openInference;
  private final SampledResponses sampled = new SampledResponses();
  private final SampledResponses unsampled = new SampledResponses();
  private final Set<String> warming = ConcurrentHashMap.newKeySet();
  private volatile Map<String, ? extends ComposedModel> composed = Map.of();

  /**
   * The dependencies of the ingress.
   *
   * @param defaultTimeoutNanos the time limit of a request for tensors that sets none
   * @param idleTimeoutNanos the longest wait for an answer in the APIs for language models
   * @param maxBytes the size limit of a converted request or response
   */
  public record Dependencies(
      Access access,
      Serving serving,
      ServedModels served,
      ParserThreads threads,
      long defaultTimeoutNanos,
      long idleTimeoutNanos,
      int maxBytes) {
    NodeRuntime runtime() {
      return threads.loops().runtime();
    }
  }

  public Ingress(Dependencies parts) {
    this.parts = parts;
    this.openInference = new OpenInferenceRequests(parts);
  }

  /** Shows the sampler the requests that it wants, from now on. */
  public void sampleWith(TrafficSampler sampler) {
    sampled.setSampler(sampler);
  }

  /** Sets the composed models by name. The map must not change afterwards. */
  public void setComposedModels(Map<String, ? extends ComposedModel> byName) {
    composed = byName;
  }

  /**
   * Counts a client's request against the event loop on which it has arrived. A port calls this
   * once for each request, after it has checked the key and before it parses the body.
   *
   * @param priority the header {@value RequestHints#CLASS}; a wrong one is refused later
   * @return the rejection, or null if the node takes the request
   */
  public @Nullable ServingError shed(Caller caller, @Nullable String priority, Arrival arrival) {
    Priority asked =
        priority == null ? Priority.STANDARD : Priority.parse(priority).orElse(Priority.BATCH);
    ServingError behind = Overload.shed(parts.threads().loops().timers(), asked, caller.tenant());
    return behind == null ? null : rejectAsOverloaded(caller, arrival, behind);
  }

  /** Returns the arrival of a request that a port has only now received whole. */
  public Arrival arriveNow(String requestId) {
    return new Arrival(requestId, parts.runtime().nanos());
  }

  /** Counts the rejection of a request for which its port has no room, and adds a retry hint. */
  public ServingError rejectAsOverloaded(Caller caller, Arrival arrival, ServingError error) {
    return countRefusal(caller, arrival, parts.serving().overload().rejectEntering(error));
  }

  /** Counts a request that its port refuses before it knows the model, and returns the error. */
  public ServingError countRefusal(Caller caller, Arrival arrival, ServingError error) {
    long nowNanos = parts.runtime().nanos();
    RequestStats stats = new RequestStats(nowNanos);
    stats.setCaller(caller, Priority.STANDARD);
    stats.setArrival(arrival);
    stats.end(error, nowNanos);
    var _ = parts.serving().counters().add(stats);
    return error;
  }

  /**
   * Serves an encoded {@code ModelInferRequest}.
   *
   * @param timeoutNanos the time limit that the client set, or 0
   * @param earlyParts receives generated text as it comes; null if the client takes one response
   */
  public Cancellable infer(
      Sender sender,
      byte[] message,
      long timeoutNanos,
      @Nullable ResponseParts earlyParts,
      ResponseListener listener) {
    EncodedBody body =
        new EncodedBody(message, timeoutNanos, parts.maxBytes(), parts.serving().inFlightBytes());
    try {
      body.reserve();
    } catch (RefusedException e) {
      return listener.refuse(e.error());
    }
    return serve(sender, body, earlyParts, listener);
  }

  /**
   * Serves a request by any kind of model. One with a {@link TensorBody} gets a whole response.
   *
   * @return a handle that asks for the chunks of a stream, or cancels the request
   */
  public StreamHandle serve(Sender sender, IngressBody body, ResponseListener listener) {
    return serve(sender, body, null, listener);
  }

  private StreamHandle serve(
      Sender sender,
      IngressBody body,
      @Nullable ResponseParts earlyParts,
      ResponseListener listener) {
    // Made samples would look like drift.
    SampledResponses watched = sender instanceof Sender.Bench ? unsampled : sampled;
    Function<IngressRequest, Converter> converter =
        request ->
            body instanceof TensorBody tensors
                ? new TensorConverter(request, openInference, watched, tensors, earlyParts)
                : new EngineApiConverter(request, (StreamBody) body);
    return new IngressRequest(parts, watched, sender, body, converter, listener)
        .run(body instanceof TensorBody ? composed : Map.of(), warming);
  }

  /** Returns the name of the model that a name or an alias stands for. */
  public String ownName(String name) {
    return parts.served().names().current(name, 0).model();
  }

  /**
   * Returns a model's metadata. An attached server is asked in the caller's name. While a name's
   * model is away, its fallback describes it.
   */
  public CompletableFuture<ModelMetadataResponse> metadata(
      String asked, String version, Caller caller) throws MalformedException {
    String name =
        parts.served().names().fallback(asked).models().stream()
            .filter(model -> version.isEmpty() && !parts.served().isServed(asked))
            .filter(model ->
                parts.served().isServed(model) && parts.serving().mayUse(caller.tenant(), model))
            .findFirst()
            .orElse(asked);
    Target target = parts.served().names().current(name, 0);
    return parts.served().isOfOpenInferenceServer(target.model())
        ? openInference.describe(target, caller).thenApply(AttachedModel::metadata)
        : parts.served().metadata(name, version);
  }
}
