// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AcceptsOllamaModelRequest;
import io.rhizome.mesh.v1.AcceptsOllamaModelResponse;
import io.rhizome.mesh.v1.GetOllamaCopyRequest;
import io.rhizome.mesh.v1.GetOllamaCopyResponse;
import io.rhizome.mesh.v1.GetOllamaCopyResponse.Stage;
import io.rhizome.mesh.v1.GetOllamaManifestRequest;
import io.rhizome.mesh.v1.GetOllamaManifestResponse;
import io.rhizome.mesh.v1.OllamaPeerServiceGrpc;
import io.rhizome.mesh.v1.ReadOllamaLayerRequest;
import io.rhizome.mesh.v1.ReadOllamaLayerResponse;
import io.rhizome.mesh.v1.StopOllamaModelRequest;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.RelayRule;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.Digest;
import io.rhizome.text.Printable;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Calls the {@link OllamaPeerService} of peers. Thread-safe; does not block.
 *
 * @param bulk makes the calls that carry a model's files
 * @param relayRules returns the rule for the relays that a model's files may pass through
 */
record OllamaPeers(PeerCalls control, PeerCalls bulk, Function<String, RelayRule> relayRules) {
  /** Longer than the holder waits for its Ollama. */
  private static final Duration PATIENCE = Duration.ofSeconds(40);

  private static final Duration RANGE_PATIENCE = Duration.ofSeconds(15);

  /** Each copy waits for this answer, which comes from its own site. */
  private static final Duration STAGE_PATIENCE = Duration.ofSeconds(2);

  CompletableFuture<GetOllamaManifestResponse> manifest(Holder holder) {
    return PeerCalls.convert(
        bulk.call(
            holder.id(),
            OllamaPeerServiceGrpc.getGetOllamaManifestMethod(),
            GetOllamaManifestRequest.newBuilder().setModel(holder.model()).build(),
            forFiles(holder, PATIENCE)),
        response -> response,
        failure -> classify(holder, failure));
  }

  CompletableFuture<ReadOllamaLayerResponse> range(
      Holder holder, String digest, long offset, int length) {
    return PeerCalls.convert(
        bulk.call(
            holder.id(),
            OllamaPeerServiceGrpc.getReadOllamaLayerMethod(),
            ReadOllamaLayerRequest.newBuilder()
                .setModel(holder.model())
                .setDigest(digest)
                .setOffset(offset)
                .setLength(length)
                .build(),
            forFiles(holder, RANGE_PATIENCE)),
        response -> response,
        failure -> classify(holder, failure));
  }

  /** Asks a holder to unload a model. If that fails, its Ollama does so after its own time. */
  void stop(Holder holder) {
    var _ =
        control.call(
            holder.id(),
            OllamaPeerServiceGrpc.getStopOllamaModelMethod(),
            StopOllamaModelRequest.newBuilder().setModel(holder.model()).build(),
            PeerCalls.within(PATIENCE));
  }

  /** Asks whether a peer would take a model. A peer that does not answer would not. */
  CompletableFuture<Boolean> accepts(NodeId peer, String model) {
    return control
        .call(
            peer,
            OllamaPeerServiceGrpc.getAcceptsOllamaModelMethod(),
            AcceptsOllamaModelRequest.newBuilder().setModel(model).build(),
            PeerCalls.within(RANGE_PATIENCE))
        .thenApply(AcceptsOllamaModelResponse::getAccepts)
        .exceptionally(failure -> false);
  }

  /** Asks whether a peer is copying a model. A peer that does not answer is not. */
  CompletableFuture<Stage> copyStage(NodeId peer, Digest id) {
    return control
        .call(
            peer,
            OllamaPeerServiceGrpc.getGetOllamaCopyMethod(),
            GetOllamaCopyRequest.newBuilder().setId(id.toString()).build(),
            PeerCalls.within(STAGE_PATIENCE))
        .thenApply(GetOllamaCopyResponse::getStage)
        .exceptionally(failure -> Stage.NONE);
  }

  private CallOptions forFiles(Holder holder, Duration patience) {
    return PeerCalls.within(patience)
        .withOption(MeshChannels.REPEATABLE, true)
        .withOption(MeshChannels.RELAY_RULE, relayRules.apply(holder.model()));
  }

  /** Only the code {@code UNAVAILABLE} means that the holder is worth asking again. */
  private static ModelException classify(Holder holder, Throwable failure) {
    Status status = Status.fromThrowable(failure);
    String reason =
        Printable.escape(Objects.requireNonNullElse(status.getDescription(), "no answer"));
    String why = holder.name() + ": " + reason;
    return switch (status.getCode()) {
      case PERMISSION_DENIED -> new ModelException(ModelException.Code.FORBIDDEN, why);
      case NOT_FOUND, INVALID_ARGUMENT -> new ModelException(ModelException.Code.INVALID, why);
      default -> new ModelException(ModelException.Code.UNAVAILABLE, why, failure);
    };
  }
}
