// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations.exchange;

import com.google.protobuf.ByteString;
import io.rhizome.mesh.v1.CompareRevocationsRequest;
import io.rhizome.mesh.v1.CompareRevocationsResponse;
import io.rhizome.mesh.v1.SwapRevocationsRequest;
import io.rhizome.mesh.v1.SwapRevocationsResponse;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * One conversation, after which this node and a peer have each other's revocations. It takes one
 * small call if they agree. Each step follows the answer to the one before.
 */
final class RevocationExchange {
  /** More than two full sets have. */
  static final int MAX_FINGERPRINTS = 300_000;

  /** Enough pages for a full set. It ends the conversation with a peer that never runs out. */
  private static final int MAX_SWAPS = 600;

  /** About 32 kB, or four seconds at 64 kbit/s. */
  private static final int FINGERPRINTS_PER_CALL = 4_000;

  private final RevocationService own;
  private final Peer peer;

  /** The fingerprints of all revocations that were sent or received, also of refused ones. */
  private final Set<Long> passed = new TreeSet<>();

  /** The calls to one peer. Their results complete on threads that may block. */
  interface Peer {
    CompletionStage<CompareRevocationsResponse> compare(CompareRevocationsRequest request);

    CompletionStage<SwapRevocationsResponse> swap(SwapRevocationsRequest request);
  }

  RevocationExchange(RevocationService own, Peer peer) {
    this.own = own;
    this.peer = peer;
  }

  /** Exchanges the revocations of some buckets. Fails if a call does. */
  CompletionStage<Void> run(long buckets) {
    return peer.compare(
            CompareRevocationsRequest.newBuilder()
                .setBuckets(buckets)
                .setDigest(own.index().digest(buckets))
                .build())
        .thenCompose(answer -> {
          own.learnEpoch(answer.getEpoch());
          return swapInParts(buckets & own.index().differing(answer.getDigestsList()));
        });
  }

  /** Halves the buckets until their fingerprints fit into a call over a thin link. */
  private CompletionStage<Void> swapInParts(long buckets) {
    if (Long.bitCount(buckets) < 2
        || own.index().fingerprintsIn(buckets).size() <= FINGERPRINTS_PER_CALL) {
      return swap(buckets, List.of(), 0);
    }
    long upper = buckets;
    for (int i = 0; i < Long.bitCount(buckets) / 2; i++) {
      upper &= upper - 1;
    }
    long rest = upper;
    return swapInParts(buckets & ~rest).thenCompose(done -> swapInParts(rest));
  }

  private CompletionStage<Void> swap(long buckets, List<ByteString> given, int swaps) {
    if (buckets == 0 || swaps == MAX_SWAPS || passed.size() > MAX_FINGERPRINTS / 2) {
      return CompletableFuture.completedFuture(null);
    }
    Set<Long> known = new TreeSet<>(own.index().fingerprintsIn(buckets));
    passed.stream().filter(each -> RevocationIndex.isIn(buckets, each)).forEach(known::add);
    given.forEach(origin -> passed.addAll(RevocationIndex.fingerprintsOf(origin)));
    return peer.swap(
            SwapRevocationsRequest.newBuilder()
                .setBuckets(buckets)
                .addAllKnown(known)
                .addAllOrigins(given)
                .setEpoch(own.epoch())
                .build())
        .thenCompose(answer -> {
          own.merge(answer.getOriginsList());
          answer
              .getOriginsList()
              .forEach(origin -> passed.addAll(RevocationIndex.fingerprintsOf(origin)));
          Set<Long> wanted = new HashSet<>(answer.getWantedList());
          wanted.removeAll(passed);
          List<ByteString> next = own.page(wanted::contains).origins();
          return swap(next.isEmpty() && !answer.getMore() ? 0 : buckets, next, swaps + 1);
        });
  }
}
