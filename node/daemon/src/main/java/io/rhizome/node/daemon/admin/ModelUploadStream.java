// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelResponses;
import io.rhizome.node.models.transfer.ManifestMessages;
import io.rhizome.node.models.vectors.VectorsFeature;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.store.BlobWriter;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.v1.PushModelRequest;
import io.rhizome.v1.PushModelResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives a pushed model: the manifest, then its files in order, written directly to disk. The
 * model becomes visible only when it is complete, verified and test-loaded. gRPC serializes the
 * callbacks.
 */
final class ModelUploadStream implements StreamObserver<PushModelRequest> {
  private static final Logger log = LoggerFactory.getLogger(ModelUploadStream.class);

  private final Models models;
  private final VectorsFeature vectors;
  private final UnaryOperator<PushModelResponse> addWarnings;
  private final ServerCallStreamObserver<PushModelResponse> observer;
  private final List<BlobWriter> staged = new ArrayList<>();
  private @Nullable SignedManifest manifest;
  private boolean replaceVectors;
  private boolean ended;

  ModelUploadStream(
      Models models,
      VectorsFeature vectors,
      UnaryOperator<PushModelResponse> addWarnings,
      ServerCallStreamObserver<PushModelResponse> observer) {
    this.addWarnings = addWarnings;
    this.models = models;
    this.vectors = vectors;
    this.observer = observer;
    observer.setOnCancelHandler(this::abort);
    // The server also ends a call whose message exceeds a limit.
    observer.setOnCloseHandler(this::abort);
  }

  @Override
  public void onNext(PushModelRequest message) {
    if (ended) {
      return;
    }
    try {
      if (message.hasManifest()) {
        begin(ManifestMessages.fromMessage(message.getManifest()));
        replaceVectors = message.getReplaceVectors();
      } else {
        for (ByteBuffer piece : message.getChunk().asReadOnlyByteBufferList()) {
          write(piece);
        }
      }
    } catch (MalformedException e) {
      refuse(Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException());
    } catch (ModelException e) {
      refuse(ModelResponses.toStatus(e));
    } catch (IOException e) {
      log.warn("cannot store a pushed model", e);
      refuse(Status.INTERNAL.withDescription(e.getMessage()).asException());
    }
  }

  private void begin(SignedManifest pushed) throws MalformedException, ModelException {
    if (manifest != null) {
      throw new MalformedException("a push has one manifest, as its first message");
    }
    manifest = pushed;
    for (Manifest.File file : pushed.manifest().files()) {
      staged.add(models.stage(pushed, file));
    }
  }

  private void write(ByteBuffer piece) throws MalformedException, IOException {
    if (manifest == null) {
      throw new MalformedException("the first message of a push is its manifest");
    }
    for (BlobWriter file : staged) {
      long remaining = file.file().bytes() - file.written();
      if (remaining > 0 && piece.hasRemaining()) {
        int taken = (int) Math.min(remaining, piece.remaining());
        file.write(piece.slice().limit(taken));
        piece.position(piece.position() + taken);
      }
    }
    if (piece.hasRemaining()) {
      throw new MalformedException("more bytes than the manifest's files have");
    }
  }

  @Override
  public void onError(Throwable error) {
    abort();
  }

  @Override
  public void onCompleted() {
    if (ended) {
      return;
    }
    SignedManifest pushed = manifest;
    if (pushed == null) {
      refuse(Status.INVALID_ARGUMENT.withDescription("a push without a manifest").asException());
      return;
    }
    ended = true;
    PushModelResponse accepted =
        PushModelResponse.newBuilder()
            .setManifestId(pushed.id().toString())
            .setName(pushed.manifest().name())
            .setVersion(pushed.manifest().version())
            .build();
    ModelResponses.onCompletion(
        vectors.importModel(pushed, staged, replaceVectors),
        done -> {
          observer.onNext(
              addWarnings.apply(accepted.toBuilder().addAllWarnings(deletions()).build()));
          observer.onCompleted();
        },
        this::fail);
  }

  /** Names the old versions that were deleted for this push. */
  private List<String> deletions() {
    SignedManifest pushed = manifest;
    return pushed == null
        ? List.of()
        : models.room().takeDeletedFor(pushed.id()).stream()
            .map(old ->
                "the old version %d of %s was deleted from this node to make room"
                    .formatted(old.version(), old.name()))
            .toList();
  }

  private void fail(StatusException error) {
    Status status = error.getStatus();
    for (String deletion : deletions()) {
      status = status.augmentDescription(deletion);
    }
    observer.onError(status.asException(error.getTrailers()));
  }

  private void refuse(StatusException status) {
    abort();
    fail(status);
  }

  private void abort() {
    if (ended) {
      return;
    }
    ended = true;
    for (BlobWriter file : staged) {
      try {
        file.abort();
      } catch (IOException e) {
        log.warn("cannot delete an unfinished file", e);
      }
    }
  }
}
