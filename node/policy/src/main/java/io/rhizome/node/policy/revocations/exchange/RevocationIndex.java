// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations.exchange;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.origins.RevokedCredentials;
import io.rhizome.node.policy.revocations.RevocationSet;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The fingerprints of a set's credentials, in 64 buckets. Two nodes find their difference from the
 * buckets' digests, without listing all that they have. Immutable.
 */
final class RevocationIndex {
  static final int BUCKETS = Long.SIZE;
  static final long ALL_BUCKETS = -1;

  /** Join tokens have the last buckets. A leaf holds no tokens, so it skips their deletions. */
  private static final int TOKEN_BUCKETS = 16;

  static final long LEAF_BUCKETS = ALL_BUCKETS >>> TOKEN_BUCKETS;

  /** A page ends after this size, so that a thin link makes progress. */
  private static final int PAGE_BYTES = 64 << 10;

  private final RevocationSet set;
  private final Map<ResourceKey, Long> fingerprints = new HashMap<>();
  private final SortedSet<Long> sorted = new TreeSet<>();
  private final List<Long> digests;

  /** Some revocations, the oldest first, and whether more follow. */
  record Page(List<ByteString> origins, boolean more) {}

  RevocationIndex(RevocationSet set) {
    this.set = set;
    set.credentials().forEach(key -> fingerprints.put(key, fingerprint(key)));
    sorted.addAll(fingerprints.values());
    List<Hasher> buckets = Stream.generate(Hashing.sha256()::newHasher).limit(BUCKETS).toList();
    sorted.forEach(each -> buckets.get((int) (each & (BUCKETS - 1))).putLong(each));
    digests = buckets.stream().map(bucket -> bucket.hash().asLong()).toList();
  }

  private static long fingerprint(ResourceKey credential) {
    long hash = Hashing.sha256().hashString(credential.toString(), StandardCharsets.UTF_8).asLong();
    int bucket =
        credential.kind().equals(EnrollmentKind.TOKEN.text())
            ? BUCKETS - 1 - Math.floorMod(hash, TOKEN_BUCKETS)
            : Math.floorMod(hash, BUCKETS - TOKEN_BUCKETS);
    return (hash & -BUCKETS) | bucket;
  }

  /** Returns the fingerprints of what an encoded origin revokes; none if it is malformed. */
  static List<Long> fingerprintsOf(ByteString origin) {
    try {
      return RevokedCredentials.of(PolicyCodec.origin(origin.toByteArray()).proposal()).stream()
          .map(RevocationIndex::fingerprint)
          .toList();
    } catch (IllegalArgumentException malformed) {
      return List.of();
    }
  }

  static boolean isIn(long buckets, long fingerprint) {
    return ((buckets >>> (fingerprint & (BUCKETS - 1))) & 1) != 0;
  }

  RevocationSet set() {
    return set;
  }

  List<Long> digests() {
    return digests;
  }

  long digest(long buckets) {
    Hasher all = Hashing.sha256().newHasher();
    IntStream.range(0, BUCKETS)
        .filter(bucket -> isIn(buckets, bucket))
        .forEach(bucket -> all.putLong(digests.get(bucket)));
    return all.hash().asLong();
  }

  /** Returns the buckets whose digests differ from a peer's; none if it has sent no digests. */
  long differing(List<Long> others) {
    long buckets = 0;
    for (int bucket = 0; bucket < Math.min(BUCKETS, others.size()); bucket++) {
      buckets |= digests.get(bucket).equals(others.get(bucket)) ? 0 : 1L << bucket;
    }
    return buckets;
  }

  List<Long> fingerprintsIn(long buckets) {
    return sorted.stream().filter(each -> isIn(buckets, each)).toList();
  }

  boolean has(long fingerprint) {
    return sorted.contains(fingerprint);
  }

  /**
   * Returns the first revocations that a peer lacks. Leaves out those whose signer the peer knows
   * to be revoked, or whose sign-in has expired, because it would refuse them at every meeting.
   */
  Page page(LongPredicate peerLacks, Predicate<Origin> expired) {
    List<ByteString> page = new ArrayList<>();
    int bytes = 0;
    for (Origin origin : set.origins()) {
      if (lookUp(RevokedCredentials.of(origin.proposal())).anyMatch(peerLacks)
          && lookUp(RevocationSet.signersOf(origin.proposal())).allMatch(peerLacks)
          && !expired.test(origin)) {
        if (bytes >= PAGE_BYTES) {
          return new Page(page, true);
        }
        ByteString encoded = ByteString.copyFrom(PolicyCodec.encode(origin));
        page.add(encoded);
        bytes += encoded.size();
      }
    }
    return new Page(page, false);
  }

  private LongStream lookUp(Collection<ResourceKey> credentials) {
    return credentials.stream()
        .map(fingerprints::get)
        .filter(Objects::nonNull)
        .mapToLong(Long::longValue);
  }
}
