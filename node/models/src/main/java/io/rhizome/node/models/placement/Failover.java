// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.gossip.Member;

/** Tells routing which copies take over from lost ones. Thread-safe; does not block. */
public interface Failover {
  /** The rules without placement: only Routes let a stored copy load. */
  Failover NONE =
      new Failover() {
        @Override
        public boolean hasStandbys(String model) {
          return false;
        }

        @Override
        public boolean mayStandIn(String model, Member holder) {
          return false;
        }
      };

  /** True if the model's evicted copies are standbys. */
  boolean hasStandbys(String model);

  /** True if a member that only stores a served version may load it for a waiting request. */
  boolean mayStandIn(String model, Member holder);
}
