// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.transfer;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.FetchChunkRequest;
import io.rhizome.mesh.v1.GetChunkIndexRequest;
import io.rhizome.mesh.v1.GetChunkIndexResponse;
import io.rhizome.mesh.v1.GetManifestRequest;
import io.rhizome.mesh.v1.ModelServiceGrpc;
import io.rhizome.node.mesh.PeerCalls;
import io.rhizome.node.models.ModelSource;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;

/** Gets models from peers' {@code ModelService} over {@link PeerCalls}. */
public final class GrpcModelSource implements ModelSource {
  /** The allowance for a message's bytes outside its payload field. */
  private static final int FRAMING_BYTES = 64;

  private final PeerCalls calls;
  private final CallOptions options;

  /**
   * Creates the source.
   *
   * @param threads processes responses, so that disk writes never block an event loop
   */
  public GrpcModelSource(PeerCalls calls, Executor threads) {
    this.calls = calls;
    this.options = CallOptions.DEFAULT.withExecutor(threads);
  }

  @Override
  public CompletionStage<SignedManifest> manifest(NodeId holder, Digest id) {
    GetManifestRequest request =
        GetManifestRequest.newBuilder().setManifestId(ByteString.copyFrom(id.bytes())).build();
    return PeerCalls.convert(
        calls.call(holder, ModelServiceGrpc.getGetManifestMethod(), request, options),
        ManifestMessages::fromMessage,
        UnaryOperator.identity());
  }

  @Override
  public CompletionStage<ChunkIndex> index(NodeId holder, Manifest.File file) {
    GetChunkIndexRequest request =
        GetChunkIndexRequest.newBuilder()
            .setFile(ByteString.copyFrom(file.digest().bytes()))
            .build();
    return PeerCalls.convert(
        calls.call(
            holder,
            ModelServiceGrpc.getGetChunkIndexMethod(),
            request,
            options.withMaxInboundMessageSize(
                ChunkIndex.maxEncodedBytes(file.bytes()) + FRAMING_BYTES)),
        response -> decode(response, file),
        UnaryOperator.identity());
  }

  private static ChunkIndex decode(GetChunkIndexResponse response, Manifest.File file)
      throws MalformedException {
    try {
      return ChunkIndex.parse(response.getIndex().toByteArray(), file.bytes());
    } catch (IllegalArgumentException e) {
      throw new MalformedException(String.valueOf(e.getMessage()), e);
    }
  }

  @Override
  public CompletionStage<Fetched> chunk(NodeId holder, Digest file, Chunk chunk) {
    FetchChunkRequest request =
        FetchChunkRequest.newBuilder()
            .setFile(ByteString.copyFrom(file.bytes()))
            .setOffset(chunk.offset())
            .setLength(chunk.length())
            .setChunk(ByteString.copyFrom(chunk.digest().bytes()))
            .build();
    return PeerCalls.convert(
        calls.call(
            holder,
            ModelServiceGrpc.getFetchChunkMethod(),
            request,
            options.withMaxInboundMessageSize(chunk.length() + FRAMING_BYTES)),
        response ->
            new Fetched(response.getData().asReadOnlyByteBuffer(), response.getRequestsWait()),
        UnaryOperator.identity());
  }
}
