// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.support.ModelResponses;
import io.rhizome.store.SignedManifest;
import io.rhizome.v1.FetchModelRequest;
import io.rhizome.v1.FetchModelResponse;
import io.rhizome.v1.ListSignaturesRequest;
import io.rhizome.v1.ModelSignature;
import io.rhizome.v1.ModelSignatures;
import io.rhizome.v1.ReplaceSignaturesResponse;
import io.rhizome.v1.StoreServiceGrpc;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Implements {@code rhizome.v1.StoreService}. */
final class StoreService extends StoreServiceGrpc.StoreServiceImplBase {
  private final Models models;

  StoreService(Models models) {
    this.models = models;
  }

  @Override
  public void listSignatures(
      ListSignaturesRequest request, StreamObserver<ModelSignatures> observer) {
    ModelSignatures.Builder all = ModelSignatures.newBuilder();
    for (SignedManifest stored :
        request.getWithReleases() ? modelsAndReleases() : models.manifests()) {
      all.addSignaturesBuilder()
          .setName(stored.manifest().name())
          .setVersion(stored.manifest().version())
          .setManifestId(stored.id().toString())
          .setSigner(ByteString.copyFrom(stored.signer()))
          .setSignature(ByteString.copyFrom(stored.signature()));
    }
    observer.onNext(all.build());
    observer.onCompleted();
  }

  @Override
  public void replaceSignatures(
      ModelSignatures request, StreamObserver<ReplaceSignaturesResponse> observer) {
    Map<String, ModelSignature> byId = new HashMap<>();
    request.getSignaturesList().forEach(each -> byId.put(each.getManifestId(), each));
    List<SignedManifest> signed = new ArrayList<>();
    try {
      // A version that was removed in the meantime needs no signature.
      for (SignedManifest stored : modelsAndReleases()) {
        ModelSignature next = byId.get(stored.id().toString());
        if (next != null) {
          signed.add(
              new SignedManifest(
                  stored.manifest(),
                  stored.canonicalJson(),
                  next.getSigner().toByteArray(),
                  next.getSignature().toByteArray()));
        }
      }
    } catch (IllegalArgumentException e) {
      observer.onError(Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException());
      return;
    }
    ModelResponses.answer(
        models.replaceSignatures(signed),
        count -> ReplaceSignaturesResponse.getDefaultInstance(),
        observer);
  }

  @Override
  public void fetchModel(FetchModelRequest request, StreamObserver<FetchModelResponse> observer) {
    ModelResponses.answer(
        models.fetchAhead(request.getName(), request.getVersion(), progress -> {}),
        stored -> FetchModelResponse.newBuilder().setManifestId(stored.id().toString()).build(),
        observer);
  }

  private List<SignedManifest> modelsAndReleases() {
    return Stream.concat(models.manifests().stream(), models.releases().all().stream()).toList();
  }
}
