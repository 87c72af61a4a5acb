// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.ListEngineModelsRequest;
import io.rhizome.mesh.v1.ListEngineModelsResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.mesh.paths.PathTable;
import io.rhizome.node.mesh.transport.AttemptPath;
import io.rhizome.node.protocol.HopMetadata;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.prompts.CacheReport;
import io.rhizome.scheduler.prompts.Prompt;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends attempts to peers. An attempt may be lost or never complete, but is duplicated only if it
 * is repeatable and its relay fails. Does not block.
 */
public interface Forwarder {
  /**
   * Sends a request. Calls exactly one method of {@code result} if the attempt completes.
   *
   * @return a handle that cancels the attempt at the peer; {@code result} may still be called
   */
  Cancellable forward(
      NodeId to, HopMetadata hop, byte[] message, @Nullable TraceContext trace, Result result);

  /**
   * Sends a request and streams the response to {@code result}.
   *
   * @return a handle that requests response chunks or cancels the attempt
   */
  StreamHandle stream(
      NodeId to,
      HopMetadata hop,
      EngineRequest request,
      @Nullable TraceContext trace,
      StreamResult result);

  /** Receives the outcome of a unary attempt. */
  interface Result extends Failures {
    /** The peer answered. */
    void onAnswer(InputStream response, @Nullable HopReport report);
  }

  /**
   * Receives a streamed response: the head, at most as many chunks as were requested, then the end.
   * Calls are never concurrent.
   */
  interface StreamResult extends Failures {
    /** The prompt of the request, which the peer adds to its estimate of its cache. */
    default Prompt prompt() {
      return Prompt.NONE;
    }

    /** An engine began to answer; see {@link ResponseListener#onHead}. */
    void onHead(int status, Map<String, String> headers);

    /** The next bytes of the body. */
    void onChunk(byte[] bytes);

    /** The answer is complete. */
    void onCompleted(@Nullable HopReport report);
  }

  /** Limits the paths of an attempt, and receives its failure before or during the response. */
  interface Failures {
    /** True if the request may be sent again through another relay until its answer begins. */
    default boolean isRepeatable() {
      return false;
    }

    /** Returns the rule of policy that forbids the request to pass through a relay, or null. */
    default @Nullable String checkRelay(Member relay) {
      return null;
    }

    /** The record of the attempt's path. */
    default AttemptPath path() {
      return new AttemptPath();
    }

    /** The peer rejected or failed the request with this error. */
    void onFailure(ServingError error, @Nullable HopReport report);

    /**
     * The connection could not be established, or broke.
     *
     * @param sent true if the request may have reached the peer, and so may have run
     */
    void onBroken(String why, boolean sent);
  }

  /**
   * Probes a peer's load. Calls {@code onLoad} or {@code onSilence} within about a second.
   *
   * @param router the name of the router that requests the probe; empty for none
   */
  void probeLoad(NodeId peer, String model, String router, LoadAnswer answer);

  /**
   * Returns the time since bytes last came over a connection that carries requests to a peer;
   * {@link Long#MAX_VALUE} if none did.
   */
  default long silentNanos(NodeId peer) {
    return Long.MAX_VALUE;
  }

  /** The ranked paths to peers. */
  default PathTable paths() {
    return PathTable.withoutEvidence();
  }

  /** Returns the time that the link to a peer may add to an exchange. */
  default long allowanceNanos(NodeId peer) {
    return 0;
  }

  /** Asks a peer about the models of its engines. Fails within seconds if it does not answer. */
  default CompletableFuture<ListEngineModelsResponse> listEngineModels(
      NodeId peer, ListEngineModelsRequest request) {
    return CompletableFuture.failedFuture(new UnsupportedOperationException());
  }

  /** Receives the result of a load probe. */
  interface LoadAnswer {
    /** The prompt that the probe asks about. */
    default Prompt prompt() {
      return Prompt.NONE;
    }

    /** Receives the answer about the prompt, before {@link #onLoad}. */
    default void onCache(CacheReport report, Load load) {}

    /** Receives what the peer expects of its engine, or null, before {@link #onLoad}. */
    default void onForecast(@Nullable Forecast forecast) {}

    /** The peer has these GPUs. Called before {@link #onLoad} if no model was named. */
    default void onGpus(List<Gpu> gpus) {}

    /** Receives the names that the peer's engines use for the model, before {@link #onLoad}. */
    default void onEngineNames(List<String> names) {}

    /** Receives the peer's load and the payload of its router, if any. */
    void onLoad(Load load, HopReport.@Nullable Payload payload);

    /** The peer did not respond. */
    void onNoResponse(String why);
  }
}
