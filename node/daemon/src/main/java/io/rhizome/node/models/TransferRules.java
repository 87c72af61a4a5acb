// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.gossip.Member;
import java.util.Optional;

/** What policy says about copying models between nodes. Thread-safe; does not block. */
public interface TransferRules {
  /** Allows every transfer, at no price. */
  TransferRules NONE =
      new TransferRules() {
        @Override
        public Optional<String> objection(Member peer, String model) {
          return Optional.empty();
        }

        @Override
        public double price(String site, long bytes) {
          return 0;
        }
      };

  /** The reason why a peer must not get the files of a model. */
  Optional<String> objection(Member peer, String model);

  /**
   * The price per GB of fetching so many bytes from another site; {@link Double#MAX_VALUE} if the
   * link is the last resort.
   */
  double price(String site, long bytes);
}
