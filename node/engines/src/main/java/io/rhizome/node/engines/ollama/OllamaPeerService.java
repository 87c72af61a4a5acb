// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.mesh.v1.AcceptsOllamaModelRequest;
import io.rhizome.mesh.v1.AcceptsOllamaModelResponse;
import io.rhizome.mesh.v1.GetOllamaCopyRequest;
import io.rhizome.mesh.v1.GetOllamaCopyResponse;
import io.rhizome.mesh.v1.GetOllamaManifestRequest;
import io.rhizome.mesh.v1.GetOllamaManifestResponse;
import io.rhizome.mesh.v1.OllamaPeerServiceGrpc;
import io.rhizome.mesh.v1.ReadOllamaLayerRequest;
import io.rhizome.mesh.v1.ReadOllamaLayerResponse;
import io.rhizome.mesh.v1.StopOllamaModelRequest;
import io.rhizome.mesh.v1.StopOllamaModelResponse;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelResponses;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** {@code rhizome.mesh.v1.OllamaPeerService}. Blocks on disk. */
final class OllamaPeerService extends OllamaPeerServiceGrpc.OllamaPeerServiceImplBase {
  private final OllamaExports exports;
  private final OllamaModels models;
  private final EnrolledMembers enrolled;
  private final Predicate<String> accepts;
  private final PeerCopies copies;
  private final BooleanSupplier requestsWait;
  private final LongSupplier nanoClock;

  OllamaPeerService(
      OllamaExports exports,
      OllamaModels models,
      Predicate<String> accepts,
      EnrolledMembers enrolled,
      PeerCopies copies,
      BooleanSupplier requestsWait,
      LongSupplier nanoClock) {
    this.enrolled = enrolled;
    this.exports = exports;
    this.models = models;
    this.accepts = accepts;
    this.copies = copies;
    this.requestsWait = requestsWait;
    this.nanoClock = nanoClock;
  }

  @Override
  public void getOllamaManifest(
      GetOllamaManifestRequest request, StreamObserver<GetOllamaManifestResponse> observer) {
    answer(
        observer,
        () -> {
          OllamaExports.Export export = exports.open(CallingPeer.KEY.get(), request.getModel());
          return GetOllamaManifestResponse.newBuilder()
              .setOwnName(export.name().toString())
              .setManifest(export.manifest().bytes())
              .build();
        });
  }

  @Override
  public void readOllamaLayer(
      ReadOllamaLayerRequest request, StreamObserver<ReadOllamaLayerResponse> observer) {
    answer(
        observer,
        () -> {
          ByteBuffer data =
              exports.read(
                  CallingPeer.KEY.get(),
                  request.getModel(),
                  request.getDigest(),
                  request.getOffset(),
                  request.getLength());
          return ReadOllamaLayerResponse.newBuilder()
              .setData(UnsafeByteOperations.unsafeWrap(data))
              .setClockNanos(nanoClock.getAsLong())
              .setRequestsWait(requestsWait.getAsBoolean())
              .build();
        });
  }

  @Override
  public void stopOllamaModel(
      StopOllamaModelRequest request, StreamObserver<StopOllamaModelResponse> observer) {
    ModelResponses.answer(
        models.unloadFor(enrolled.rights(CallingPeer.KEY.get()), request.getModel()),
        count -> StopOllamaModelResponse.getDefaultInstance(),
        observer);
  }

  @Override
  public void acceptsOllamaModel(
      AcceptsOllamaModelRequest request, StreamObserver<AcceptsOllamaModelResponse> observer) {
    answer(
        observer,
        () ->
            AcceptsOllamaModelResponse.newBuilder()
                .setAccepts(accepts.test(request.getModel()))
                .build());
  }

  @Override
  public void getOllamaCopy(
      GetOllamaCopyRequest request, StreamObserver<GetOllamaCopyResponse> observer) {
    answer(
        observer,
        () -> GetOllamaCopyResponse.newBuilder().setStage(copies.stage(request.getId())).build());
  }

  private interface Reading<M> {
    M read() throws ModelException, InterruptedException;
  }

  private static <M> void answer(StreamObserver<M> observer, Reading<M> reading) {
    try {
      observer.onNext(reading.read());
      observer.onCompleted();
    } catch (ModelException e) {
      observer.onError(ModelResponses.toStatus(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      observer.onError(Status.UNAVAILABLE.withDescription("the node is stopping").asException());
    }
  }
}
