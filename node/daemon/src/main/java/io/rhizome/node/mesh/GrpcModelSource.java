// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.FetchChunkRequest;
import io.rhizome.mesh.v1.FetchChunkResponse;
import io.rhizome.mesh.v1.GetChunkIndexRequest;
import io.rhizome.mesh.v1.GetChunkIndexResponse;
import io.rhizome.mesh.v1.GetManifestRequest;
import io.rhizome.mesh.v1.ModelServiceGrpc;
import io.rhizome.node.models.ModelSource;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Gets models from peers' {@code ModelService} over {@link MeshChannels}. */
public final class GrpcModelSource implements ModelSource {
  /** The allowance for a message's bytes outside its payload field. */
  private static final int FRAMING_BYTES = 64;

  private final MeshChannels channels;
  private final Executor threads;

  /**
   * Creates the source.
   *
   * @param threads processes responses, so that disk writes never block an event loop
   */
  public GrpcModelSource(MeshChannels channels, Executor threads) {
    this.channels = channels;
    this.threads = threads;
  }

  @Override
  public CompletionStage<SignedManifest> manifest(NodeId holder, Digest id) {
    ManagedChannel channel = channels.to(holder);
    if (channel == null) {
      return CompletableFuture.failedFuture(notUsable(holder));
    }
    ManifestReceiver receiver = new ManifestReceiver();
    GetManifestRequest request =
        GetManifestRequest.newBuilder().setManifestId(ByteString.copyFrom(id.bytes())).build();
    // The call outlives the requesting client, because its result is cached.
    Context.ROOT.run(
        () ->
            ModelServiceGrpc.newStub(channel).withExecutor(threads).getManifest(request, receiver));
    return receiver.result;
  }

  @Override
  public CompletionStage<ChunkIndex> index(NodeId holder, Manifest.File file) {
    ManagedChannel channel = channels.to(holder);
    if (channel == null) {
      return CompletableFuture.failedFuture(notUsable(holder));
    }
    IndexReceiver receiver = new IndexReceiver(file.bytes());
    GetChunkIndexRequest request =
        GetChunkIndexRequest.newBuilder()
            .setFile(ByteString.copyFrom(file.digest().bytes()))
            .build();
    ModelServiceGrpc.newStub(channel)
        .withExecutor(threads)
        .withMaxInboundMessageSize(ChunkIndex.maxEncodedBytes(file.bytes()) + FRAMING_BYTES)
        .getChunkIndex(request, receiver);
    return receiver.result;
  }

  @Override
  public CompletionStage<Fetched> chunk(NodeId holder, Digest file, Chunk chunk) {
    ManagedChannel channel = channels.to(holder);
    if (channel == null) {
      return CompletableFuture.failedFuture(notUsable(holder));
    }
    ChunkReceiver receiver = new ChunkReceiver();
    FetchChunkRequest request =
        FetchChunkRequest.newBuilder()
            .setFile(ByteString.copyFrom(file.bytes()))
            .setOffset(chunk.offset())
            .setLength(chunk.length())
            .setChunk(ByteString.copyFrom(chunk.digest().bytes()))
            .build();
    ModelServiceGrpc.newStub(channel)
        .withExecutor(threads)
        .withMaxInboundMessageSize(chunk.length() + FRAMING_BYTES)
        .fetchChunk(request, receiver);
    return receiver.result;
  }

  private static IOException notUsable(NodeId holder) {
    return new IOException("node " + holder.shortName() + " is not a usable member");
  }

  /** Exposes a call's result as a future. Cancelling the future cancels the call. */
  private abstract static class Receiver<Q, M, T> implements ClientResponseObserver<Q, M> {
    final CompletableFuture<T> result = new CompletableFuture<>();

    abstract void decode(M message) throws MalformedException;

    abstract @Nullable T decoded();

    @Override
    public void beforeStart(ClientCallStreamObserver<Q> call) {
      var unused =
          result.whenComplete(
              (value, error) -> {
                if (error != null) {
                  call.cancel("cancelled by the caller", error);
                }
              });
    }

    @Override
    public void onNext(M message) {
      if (result.isDone()) {
        return;
      }
      try {
        decode(message);
      } catch (MalformedException e) {
        result.completeExceptionally(e);
      }
    }

    @Override
    public void onError(Throwable error) {
      result.completeExceptionally(error);
    }

    @Override
    public void onCompleted() {
      result.complete(decoded());
    }
  }

  private static final class ManifestReceiver
      extends Receiver<GetManifestRequest, io.rhizome.v1.SignedManifest, SignedManifest> {
    private @Nullable SignedManifest manifest;

    @Override
    void decode(io.rhizome.v1.SignedManifest message) throws MalformedException {
      manifest = ManifestMessages.fromMessage(message);
    }

    @Override
    @Nullable SignedManifest decoded() {
      return manifest;
    }
  }

  private static final class IndexReceiver
      extends Receiver<GetChunkIndexRequest, GetChunkIndexResponse, ChunkIndex> {
    private final long fileBytes;
    private @Nullable ChunkIndex index;

    IndexReceiver(long fileBytes) {
      this.fileBytes = fileBytes;
    }

    @Override
    void decode(GetChunkIndexResponse message) throws MalformedException {
      try {
        index = ChunkIndex.parse(message.getIndex().toByteArray(), fileBytes);
      } catch (IllegalArgumentException e) {
        throw new MalformedException(String.valueOf(e.getMessage()), e);
      }
    }

    @Override
    @Nullable ChunkIndex decoded() {
      return index;
    }
  }

  private static final class ChunkReceiver
      extends Receiver<FetchChunkRequest, FetchChunkResponse, Fetched> {
    private @Nullable Fetched fetched;

    @Override
    void decode(FetchChunkResponse message) {
      fetched = new Fetched(message.getData().asReadOnlyByteBuffer(), message.getRequestsWait());
    }

    @Override
    @Nullable Fetched decoded() {
      return fetched;
    }
  }
}
