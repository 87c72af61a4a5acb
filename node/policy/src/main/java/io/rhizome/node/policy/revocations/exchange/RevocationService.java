// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations.exchange;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.CompareRevocationsRequest;
import io.rhizome.mesh.v1.CompareRevocationsResponse;
import io.rhizome.mesh.v1.RevocationServiceGrpc;
import io.rhizome.mesh.v1.SwapRevocationsRequest;
import io.rhizome.mesh.v1.SwapRevocationsResponse;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.revocations.RevocationSet;
import io.rhizome.node.policy.revocations.Revocations;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Answers a peer's {@link RevocationExchange}. Blocks on disk.
 *
 * @see RevocationIndex
 */
final class RevocationService extends RevocationServiceGrpc.RevocationServiceImplBase {
  private final Revocations revocations;
  private final Epochs epochs;
  private final Consumer<NodeId> agreed;
  private volatile @Nullable RevocationIndex latest;

  /** Creates the service. {@code agreed} receives each caller that has the same revocations. */
  RevocationService(Revocations revocations, Epochs epochs, Consumer<NodeId> agreed) {
    this.revocations = revocations;
    this.epochs = epochs;
    this.agreed = agreed;
  }

  RevocationIndex index() {
    RevocationSet set = revocations.current();
    RevocationIndex index = latest;
    if (index == null || index.set() != set) {
      index = new RevocationIndex(set);
      latest = index;
    }
    return index;
  }

  RevocationIndex.Page page(LongPredicate peerLacks) {
    return index().page(peerLacks, revocations.expired());
  }

  ByteString epoch() {
    return ByteString.copyFrom(epochs.encoded());
  }

  /** Call it before {@link #merge}, after which this node may refuse the signer of the epoch. */
  void learnEpoch(ByteString epoch) {
    var _ = epochs.learnEpoch(epoch.toByteArray());
  }

  void merge(List<ByteString> origins) {
    int _ = revocations.merge(origins.stream().map(ByteString::toByteArray).toList());
  }

  CompareRevocationsResponse answer(CompareRevocationsRequest request) {
    RevocationIndex index = index();
    return index.digest(request.getBuckets()) == request.getDigest()
        ? CompareRevocationsResponse.getDefaultInstance()
        : CompareRevocationsResponse.newBuilder()
            .addAllDigests(index.digests())
            .setEpoch(epoch())
            .build();
  }

  SwapRevocationsResponse answer(SwapRevocationsRequest request) {
    learnEpoch(request.getEpoch());
    merge(request.getOriginsList());
    RevocationIndex index = index();
    Set<Long> known = new TreeSet<>(request.getKnownList());
    RevocationIndex.Page page =
        page(each -> RevocationIndex.isIn(request.getBuckets(), each) && !known.contains(each));
    return SwapRevocationsResponse.newBuilder()
        .addAllOrigins(page.origins())
        .setMore(page.more())
        .addAllWanted(known.stream().filter(each -> !index.has(each)).toList())
        .build();
  }

  @Override
  public void compare(
      CompareRevocationsRequest request, StreamObserver<CompareRevocationsResponse> observer) {
    RevocationSet compared = revocations.current();
    CompareRevocationsResponse response = answer(request);
    if (response.getDigestsCount() == 0 && compared == revocations.current()) {
      agreed.accept(CallingPeer.KEY.get());
    }
    observer.onNext(response);
    observer.onCompleted();
  }

  @Override
  public void swap(
      SwapRevocationsRequest request, StreamObserver<SwapRevocationsResponse> observer) {
    if (request.getKnownCount() > RevocationExchange.MAX_FINGERPRINTS) {
      observer.onError(
          Status.INVALID_ARGUMENT
              .withDescription("known: more fingerprints than a node can have")
              .asRuntimeException());
      return;
    }
    observer.onNext(answer(request));
    observer.onCompleted();
  }
}
