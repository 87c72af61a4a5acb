// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.transfer;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.ExchangeHoldingsRequest;
import io.rhizome.mesh.v1.FetchChunkRequest;
import io.rhizome.mesh.v1.FetchChunkResponse;
import io.rhizome.mesh.v1.GetChunkIndexRequest;
import io.rhizome.mesh.v1.GetManifestRequest;
import io.rhizome.mesh.v1.LocateChunksRequest;
import io.rhizome.mesh.v1.ModelServiceGrpc;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.RelayRule;
import io.rhizome.node.models.download.ChunkRange;
import io.rhizome.node.models.download.ModelSource;
import io.rhizome.node.models.download.PeerDirectory;
import io.rhizome.node.models.download.SwarmCalls;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.StoredChunk;
import io.rhizome.store.swarm.Holdings;
import io.rhizome.store.swarm.Offer;
import java.time.Duration;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Gets models from peers' {@code ModelService} over {@link PeerCalls}. */
public final class GrpcModelSource implements ModelSource, SwarmCalls {
  /** The allowance for a message's bytes outside its payload field. */
  private static final int FRAMING_BYTES = 64;

  private static final Duration MANIFEST_TIMEOUT = Duration.ofSeconds(10);

  private static final MethodDescriptor<FetchChunkRequest, FetchChunkResponse> FETCH_CHUNK =
      ModelServiceGrpc.getFetchChunkMethod().toBuilder()
          .setResponseMarshaller(new RangeMarshaller())
          .build();

  private final PeerCalls calls;
  private final CallOptions options;
  private final Function<String, RelayRule> relayRules;

  /**
   * Creates the source.
   *
   * @param threads processes responses, so that disk writes never block an event loop
   * @param relayRules returns the rule for the relays that a model's files may pass through
   */
  public GrpcModelSource(
      PeerCalls calls, Executor threads, Function<String, RelayRule> relayRules) {
    this(calls, CallOptions.DEFAULT.withExecutor(threads), relayRules);
  }

  private GrpcModelSource(
      PeerCalls calls, CallOptions options, Function<String, RelayRule> relayRules) {
    this.calls = calls;
    // Every call only reads.
    this.options = options.withOption(MeshChannels.REPEATABLE, true);
    this.relayRules = relayRules;
  }

  @Override
  public SwarmCalls about(String model) {
    return new GrpcModelSource(
        calls, options.withOption(MeshChannels.RELAY_RULE, relayRules.apply(model)), relayRules);
  }

  @Override
  public CompletionStage<SignedManifest> manifest(NodeId holder, Digest id) {
    return manifest(holder, id, PeerCalls.within(MANIFEST_TIMEOUT, options));
  }

  @Override
  public CompletableFuture<SignedManifest> manifest(NodeId holder, Digest id, Runnable onBytes) {
    return manifest(holder, id, reporting(onBytes));
  }

  private CompletableFuture<SignedManifest> manifest(NodeId holder, Digest id, CallOptions how) {
    return call(
        holder,
        ModelServiceGrpc.getGetManifestMethod(),
        GetManifestRequest.newBuilder().setManifestId(SwarmMessages.encode(id)).build(),
        how,
        ManifestMessages::fromMessage);
  }

  @Override
  public CompletableFuture<ChunkIndex> index(NodeId peer, Manifest.File file, Runnable onBytes) {
    return call(
        peer,
        ModelServiceGrpc.getGetChunkIndexMethod(),
        GetChunkIndexRequest.newBuilder().setFile(SwarmMessages.encode(file.digest())).build(),
        reporting(onBytes)
            .withMaxInboundMessageSize(ChunkIndex.maxEncodedBytes(file.bytes()) + FRAMING_BYTES),
        response -> ChunkIndex.parse(response.getIndex().toByteArray(), file.bytes()));
  }

  @Override
  public CompletableFuture<Offer> exchange(
      NodeId peer, Digest file, Holdings holdings, boolean insists, PeerDirectory directory) {
    ExchangeHoldingsRequest request =
        ExchangeHoldingsRequest.newBuilder()
            .setFile(SwarmMessages.encode(file))
            .setHoldings(SwarmMessages.encode(holdings))
            .setInsists(insists)
            .build();
    return call(
        peer,
        ModelServiceGrpc.getExchangeHoldingsMethod(),
        request,
        options.withMaxInboundMessageSize(4 * SwarmMessages.MAX_BITMAP_BYTES),
        response -> SwarmMessages.offer(response, directory));
  }

  @Override
  public CompletableFuture<SortedMap<Integer, StoredChunk>> locate(NodeId peer, ChunkIndex index) {
    return call(
        peer,
        ModelServiceGrpc.getLocateChunksMethod(),
        LocateChunksRequest.newBuilder()
            .setIndex(UnsafeByteOperations.unsafeWrap(new ChunkIndex(index.chunks()).encode()))
            .setFileBytes(index.bytes())
            .build(),
        options.withMaxInboundMessageSize((index.chunks().size() + 1) * FRAMING_BYTES),
        response -> SwarmMessages.found(response, index));
  }

  @Override
  public CompletableFuture<Fetched> range(NodeId peer, ChunkRange range, Runnable onBytes) {
    return call(
        peer,
        FETCH_CHUNK,
        SwarmMessages.encode(range),
        reporting(onBytes).withMaxInboundMessageSize(range.length() + FRAMING_BYTES),
        response -> {
          if (response.getData().size() != range.length()) {
            throw new IllegalArgumentException(
                "sent %d bytes, not %d".formatted(response.getData().size(), range.length()));
          }
          return new Fetched(
              response.getData().asReadOnlyByteBuffer(),
              response.getClockNanos(),
              response.getRequestsWait());
        });
  }

  private <Q, R, T> CompletableFuture<T> call(
      NodeId peer,
      MethodDescriptor<Q, R> method,
      Q request,
      CallOptions how,
      PeerCalls.Decoder<R, T> decoder) {
    return PeerCalls.convert(
        calls.call(peer, method, request, how),
        response -> {
          try {
            return decoder.decode(response);
          } catch (IllegalArgumentException | MalformedException e) {
            throw new ModelException(Code.INVALID, String.valueOf(e.getMessage()), e);
          }
        },
        GrpcModelSource::classify);
  }

  /** Turns an error that the peer chose into a {@link ModelException}. */
  private static Throwable classify(Throwable error) {
    Status status = Status.fromThrowable(error);
    return switch (status.getCode()) {
      case PERMISSION_DENIED ->
          new ModelException(Code.FORBIDDEN, String.valueOf(status.getDescription()), error);
      case NOT_FOUND, DATA_LOSS, INVALID_ARGUMENT, RESOURCE_EXHAUSTED, FAILED_PRECONDITION ->
          new ModelException(Code.UNAVAILABLE, String.valueOf(error.getMessage()), error);
      default -> error;
    };
  }

  /** Returns options that report each part of the response, before the message is complete. */
  private CallOptions reporting(Runnable onBytes) {
    return options.withStreamTracerFactory(
        new ClientStreamTracer.Factory() {
          @Override
          public ClientStreamTracer newClientStreamTracer(
              ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
              @Override
              public void inboundWireSize(long bytes) {
                onBytes.run();
              }
            };
          }
        });
  }
}
