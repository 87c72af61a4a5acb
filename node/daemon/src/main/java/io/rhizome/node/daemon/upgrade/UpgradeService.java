// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.models.Releases;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelResponses;
import io.rhizome.node.models.transfer.ManifestMessages;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.Manifest;
import io.rhizome.v1.GetUpgradeRequest;
import io.rhizome.v1.PushReleaseRequest;
import io.rhizome.v1.PushReleaseResponse;
import io.rhizome.v1.UpgradeServiceGrpc;
import io.rhizome.v1.UpgradeStatus;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Implements {@code rhizome.v1.UpgradeService}. Its handlers block. */
final class UpgradeService extends UpgradeServiceGrpc.UpgradeServiceImplBase {
  static final MethodPermissions PERMISSIONS =
      MethodPermissions.forOperators()
          .allow(Permission.OBSERVE, UpgradeServiceGrpc.getGetUpgradeMethod());

  private final Releases releases;
  private final UpgradeDriver driver;

  UpgradeService(Releases releases, UpgradeDriver driver) {
    this.releases = releases;
    this.driver = driver;
  }

  @Override
  public void getUpgrade(GetUpgradeRequest request, StreamObserver<UpgradeStatus> observer) {
    ModelResponses.answer(driver.status(), status -> status, observer);
  }

  @Override
  public StreamObserver<PushReleaseRequest> pushRelease(
      StreamObserver<PushReleaseResponse> observer) {
    Push push = new Push(observer);
    ServerCallStreamObserver<PushReleaseResponse> call =
        (ServerCallStreamObserver<PushReleaseResponse>) observer;
    call.setOnCancelHandler(push::abort);
    // The server also ends a call whose message exceeds a limit.
    call.setOnCloseHandler(push::abort);
    return push;
  }

  /** Receives one release. gRPC serializes the callbacks. */
  private final class Push implements StreamObserver<PushReleaseRequest> {
    private final StreamObserver<PushReleaseResponse> observer;
    private Releases.@Nullable Intake intake;
    private boolean ended;

    private interface Step {
      void run() throws MalformedException, ModelException, IOException;
    }

    Push(StreamObserver<PushReleaseResponse> observer) {
      this.observer = observer;
    }

    @Override
    public void onNext(PushReleaseRequest message) {
      run(() -> {
        if (message.hasManifest() && intake == null) {
          intake = releases.begin(ManifestMessages.fromMessage(message.getManifest()));
          observer.onNext(
              PushReleaseResponse.newBuilder()
                  .addAllMissingFiles(intake.missing().stream().map(Manifest.File::name).toList())
                  .build());
        } else {
          begun(!message.hasManifest()).write(message.getChunk().asReadOnlyByteBuffer());
        }
      });
    }

    @Override
    public void onCompleted() {
      run(() ->
          ModelResponses.onCompletion(
              begun(true).finish(), done -> observer.onCompleted(), observer::onError));
      ended = true;
    }

    @Override
    public void onError(Throwable error) {
      abort();
    }

    private Releases.Intake begun(boolean inOrder) throws MalformedException {
      if (intake == null || !inOrder) {
        throw new MalformedException("a push has one manifest, as its first message");
      }
      return intake;
    }

    private void run(Step step) {
      if (ended) {
        return;
      }
      try {
        step.run();
      } catch (MalformedException | DamagedFileException e) {
        refuse(Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException());
      } catch (ModelException e) {
        refuse(ModelResponses.toStatus(e));
      } catch (IOException e) {
        refuse(Status.INTERNAL.withDescription(e.getMessage()).asException());
      }
    }

    private void refuse(StatusException status) {
      abort();
      observer.onError(status);
    }

    void abort() {
      ended = true;
      if (intake != null) {
        intake.close();
      }
    }
  }
}
