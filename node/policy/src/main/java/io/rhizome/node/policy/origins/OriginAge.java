// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.ResourceKey;

/**
 * Orders the origins of one resource by signed values alone, because a voter can lie about
 * versions. An operator signs the version that it saw. A join or a node's own proposal comes right
 * after its grant: the third join with a token that was made at basis 7 is (7, 3).
 */
record OriginAge(long basis, long step) {

  private static final OriginAge FOUNDING = new OriginAge(-1, 0);

  /** Returns the age of a verified origin. */
  static OriginAge of(Origin origin) {
    Origin grant = origin.grant();
    return switch (origin.proposal().proof().by()) {
      case OPERATOR -> new OriginAge(origin.proposal().basis(), 0);
      case NODE -> grant == null ? FOUNDING : of(grant).plus(1);
      case TOKEN -> grant == null ? FOUNDING : of(grant).plus(usesSince(grant, origin));
    };
  }

  private static int usesSince(Origin grant, Origin join) {
    ResourceKey token = OriginSignatures.signerKey(join.proposal().proof());
    return OriginSignatures.tokenIn(grant, token).uses()
        - OriginSignatures.tokenIn(join, token).uses();
  }

  private OriginAge plus(int steps) {
    return new OriginAge(basis, step + steps);
  }

  boolean isAfter(OriginAge other) {
    return basis != other.basis ? basis > other.basis : step > other.step;
  }
}
