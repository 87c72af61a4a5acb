// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.rhizome.mesh.v1.BundlePeerServiceGrpc;
import io.rhizome.mesh.v1.GetBundleRequest;
import io.rhizome.mesh.v1.GetBundleResponse;
import io.rhizome.node.mesh.transport.CallingPeer;
import java.util.Optional;

/** Implements {@code rhizome.mesh.v1.BundlePeerService}. Its handler blocks. */
final class BundlePeerService extends BundlePeerServiceGrpc.BundlePeerServiceImplBase {
  private final SiteBundles bundles;

  BundlePeerService(SiteBundles bundles) {
    this.bundles = bundles;
  }

  @Override
  public void getBundle(GetBundleRequest request, StreamObserver<GetBundleResponse> observer) {
    Optional<ByteString> start = bundles.startFor(CallingPeer.KEY.get(), request.getId());
    if (start.isEmpty()) {
      observer.onError(
          io.grpc.Status.NOT_FOUND
              .withDescription("this node has no such bundle for your site")
              .asException());
      return;
    }
    observer.onNext(GetBundleResponse.newBuilder().setStart(start.get()).build());
    observer.onCompleted();
  }
}
