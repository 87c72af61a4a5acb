// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.base.memory.CallLimits;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.transport.BlockingFlowControl;
import io.rhizome.node.models.bundles.format.BundleException;
import io.rhizome.node.models.bundles.format.BundleHead;
import io.rhizome.node.models.bundles.format.BundleReader;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelResponses;
import io.rhizome.node.models.vectors.VectorsFeature;
import io.rhizome.v1.BundleServiceGrpc;
import io.rhizome.v1.ImportBundleRequest;
import io.rhizome.v1.ImportBundleResponse;
import io.rhizome.v1.WriteBundleRequest;
import io.rhizome.v1.WriteBundleResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Implements {@code rhizome.v1.BundleService}. Its handlers block. */
final class BundleService extends BundleServiceGrpc.BundleServiceImplBase {
  /** The service is not one for operators, so that no peer relays a bundle across a link. */
  static final MethodPermissions PERMISSIONS =
      MethodPermissions.forClients()
          .open(BundleHead.PIECE_BYTES + (1 << 10), BundleServiceGrpc.getImportBundleMethod());

  private static final int MAX_WRITES = 2;

  private final BundleOpener opener;

  private final VectorsFeature vectors;
  private final BiFunction<WriteBundleRequest, BooleanSupplier, BundleExport> newExport;
  private final Function<BundleReader, BundleImport> newImport;
  private final LongSupplier nanoClock;
  private final Semaphore writing = new Semaphore(MAX_WRITES);
  private final Semaphore importing = new Semaphore(1);
  private volatile boolean draining;

  BundleService(
      BundleOpener opener,
      VectorsFeature vectors,
      BiFunction<WriteBundleRequest, BooleanSupplier, BundleExport> newExport,
      Function<BundleReader, BundleImport> newImport,
      LongSupplier nanoClock) {
    this.opener = opener;

    this.vectors = vectors;
    this.newExport = newExport;
    this.newImport = newImport;
    this.nanoClock = nanoClock;
  }

  /** Ends the calls, for which a stopping node would otherwise wait. */
  void drain() {
    draining = true;
  }

  @Override
  public void writeBundle(
      WriteBundleRequest request, StreamObserver<WriteBundleResponse> observer) {
    if (!writing.tryAcquire()) {
      observer.onError(busy("this node writes " + MAX_WRITES + " bundles already"));
      return;
    }
    ServerCallStreamObserver<WriteBundleResponse> call =
        (ServerCallStreamObserver<WriteBundleResponse>) observer;
    Context context = Context.current();
    BooleanSupplier ended = () -> draining || context.isCancelled();
    try {
      newExport
          .apply(request, ended)
          .send(message -> {
            BlockingFlowControl.await(call, ended, nanoClock);
            if (ended.getAsBoolean()) {
              throw new IOException("the node is stopping, or the call has ended");
            }
            call.onNext(message);
          });
      call.onCompleted();
    } catch (BundleException | ModelException | IOException e) {
      call.onError(toStatus(e));
    } finally {
      writing.release();
    }
  }

  @Override
  public StreamObserver<ImportBundleRequest> importBundle(
      StreamObserver<ImportBundleResponse> observer) {
    return new ImportCall((ServerCallStreamObserver<ImportBundleResponse>) observer);
  }

  private static StatusException busy(String why) {
    return Status.RESOURCE_EXHAUSTED.withDescription(why + "; try again later").asException();
  }

  private static StatusException toStatus(Exception failure) {
    if (failure instanceof ModelException) {
      return ModelResponses.toStatus(failure);
    }
    Status status =
        failure instanceof BundleException ? Status.FAILED_PRECONDITION : Status.INTERNAL;
    return status.withDescription(failure.getMessage()).asException();
  }

  /** One call of {@code ImportBundle}. gRPC serializes its callbacks. */
  private final class ImportCall implements StreamObserver<ImportBundleRequest> {
    /** A caller must send this much within {@link #STEP_LIMIT}, so that none holds up the next. */
    private static final long STEP_BYTES = 1 << 20;

    private static final Duration STEP_LIMIT = Duration.ofMinutes(1);

    private final ServerCallStreamObserver<ImportBundleResponse> call;
    private @Nullable BundleImport running;
    private long bytesUntilStep;
    private boolean replaceVectors;
    private boolean ended;

    ImportCall(ServerCallStreamObserver<ImportBundleResponse> call) {
      this.call = call;
      call.setOnCancelHandler(this::end);
      call.setOnCloseHandler(this::end);
    }

    @Override
    public void onNext(ImportBundleRequest message) {
      if (ended) {
        return;
      }
      try {
        replaceVectors |= message.getReplaceVectors();
        accept(message.getChunk().asReadOnlyByteBuffer());
      } catch (BundleException | ModelException | IOException e) {
        refuse(toStatus(e));
      } catch (StatusException e) {
        refuse(e);
      }
    }

    private void accept(ByteBuffer piece)
        throws BundleException, ModelException, IOException, StatusException {
      if (draining) {
        throw Status.UNAVAILABLE.withDescription("the node is stopping").asException();
      }
      if (running == null) {
        BundleReader reader = new BundleReader(piece);
        var _ = opener.authenticate(reader.head());
        if (!importing.tryAcquire()) {
          throw busy("this node is taking in another bundle");
        }
        running = newImport.apply(reader);
      }
      if (bytesUntilStep <= 0) {
        bytesUntilStep = STEP_BYTES;
        CallLimits.renew(STEP_LIMIT);
      }
      bytesUntilStep -= piece.remaining();
      running.accept(piece);
    }

    @Override
    public void onCompleted() {
      if (ended) {
        return;
      }
      try {
        if (running == null) {
          throw new BundleException("the call has no bundle; send the bytes of its file");
        }
        ImportBundleResponse response = running.finish(vectors, replaceVectors);
        end();
        call.onNext(response);
        call.onCompleted();
      } catch (BundleException | ModelException | IOException e) {
        refuse(toStatus(e));
      }
    }

    @Override
    public void onError(Throwable error) {
      end();
    }

    private void refuse(StatusException status) {
      end();
      call.onError(status);
    }

    private void end() {
      if (!ended && running != null) {
        running.close();
        importing.release();
      }
      ended = true;
    }
  }
}
