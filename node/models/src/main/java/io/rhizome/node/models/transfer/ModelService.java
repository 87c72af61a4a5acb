// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.transfer;

import static io.rhizome.node.models.transfer.SwarmMessages.digest;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.ExchangeHoldingsRequest;
import io.rhizome.mesh.v1.ExchangeHoldingsResponse;
import io.rhizome.mesh.v1.FetchChunkRequest;
import io.rhizome.mesh.v1.FetchChunkResponse;
import io.rhizome.mesh.v1.GetChunkIndexRequest;
import io.rhizome.mesh.v1.GetChunkIndexResponse;
import io.rhizome.mesh.v1.GetManifestRequest;
import io.rhizome.mesh.v1.LocateChunksRequest;
import io.rhizome.mesh.v1.LocateChunksResponse;
import io.rhizome.mesh.v1.ModelServiceGrpc;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.models.ModelExports;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves manifests and file chunks to peers. Blocks on disk, so it runs off the event loops. */
public final class ModelService extends ModelServiceGrpc.ModelServiceImplBase {
  private static final Logger log = LoggerFactory.getLogger(ModelService.class);

  private final ModelExports models;
  private final LongSupplier nanoClock;

  public ModelService(ModelExports models, LongSupplier nanoClock) {
    this.models = models;
    this.nanoClock = nanoClock;
  }

  @Override
  public void getManifest(
      GetManifestRequest request, StreamObserver<io.rhizome.v1.SignedManifest> observer) {
    Optional<SignedManifest> found;
    try {
      found = models.manifest(digest("manifest_id", request.getManifestId()));
    } catch (IllegalArgumentException e) {
      observer.onError(Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException());
      return;
    }
    if (found.isEmpty()) {
      observer.onError(
          Status.NOT_FOUND.withDescription("no manifest of that id here").asException());
      return;
    }
    observer.onNext(ManifestMessages.toMessage(found.get()));
    observer.onCompleted();
  }

  @Override
  public void getChunkIndex(
      GetChunkIndexRequest request, StreamObserver<GetChunkIndexResponse> observer) {
    answer(
        observer,
        caller -> {
          ChunkIndex index = models.index(caller, digest("file", request.getFile()));
          return GetChunkIndexResponse.newBuilder()
              .setIndex(UnsafeByteOperations.unsafeWrap(index.encode()))
              .build();
        });
  }

  @Override
  public void exchangeHoldings(
      ExchangeHoldingsRequest request, StreamObserver<ExchangeHoldingsResponse> observer) {
    answer(
        observer,
        caller ->
            SwarmMessages.encode(
                models.exchange(
                    caller,
                    digest("file", request.getFile()),
                    SwarmMessages.holdings(request.getHoldings()),
                    request.getInsists())));
  }

  @Override
  public void locateChunks(
      LocateChunksRequest request, StreamObserver<LocateChunksResponse> observer) {
    answer(
        observer,
        caller -> {
          if (request.getFileBytes() > FileModelStore.DEFAULT_MAX_FILE_BYTES) {
            throw new IllegalArgumentException(
                "file_bytes is larger than any stored file: " + request.getFileBytes());
          }
          ChunkIndex wanted =
              ChunkIndex.parse(
                  request.getIndex().toByteArray(), Math.max(0, request.getFileBytes()));
          return SwarmMessages.encode(models.locate(caller, wanted));
        });
  }

  @Override
  public void fetchChunk(FetchChunkRequest request, StreamObserver<FetchChunkResponse> observer) {
    answer(
        observer,
        caller ->
            FetchChunkResponse.newBuilder()
                .setData(
                    UnsafeByteOperations.unsafeWrap(
                        models.range(caller, SwarmMessages.range(request))))
                .setClockNanos(nanoClock.getAsLong())
                .setRequestsWait(models.requestsWait())
                .build());
  }

  /** Reads a response from disk. */
  @FunctionalInterface
  private interface Reading<M> {
    M read(NodeId caller) throws IOException, ModelException;
  }

  private static <M> void answer(StreamObserver<M> observer, Reading<M> reading) {
    M message;
    try {
      message = reading.read(CallingPeer.KEY.get());
    } catch (IllegalArgumentException e) {
      observer.onError(Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException());
      return;
    } catch (ModelException e) {
      Status status =
          e.code() == ModelException.Code.FORBIDDEN ? Status.PERMISSION_DENIED : Status.UNAVAILABLE;
      observer.onError(status.withDescription(e.getMessage()).asException());
      return;
    } catch (NoSuchFileException e) {
      observer.onError(
          Status.NOT_FOUND.withDescription("no file of that digest here").asException());
      return;
    } catch (DamagedFileException e) {
      observer.onError(Status.DATA_LOSS.withDescription(e.getMessage()).asException());
      return;
    } catch (IOException e) {
      log.warn("cannot read a model file for a peer", e);
      observer.onError(Status.DATA_LOSS.withDescription("cannot read the file here").asException());
      return;
    }
    observer.onNext(message);
    observer.onCompleted();
  }
}
