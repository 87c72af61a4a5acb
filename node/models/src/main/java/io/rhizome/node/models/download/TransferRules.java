// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.gossip.Member;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What policy says about copying models between nodes. Thread-safe; does not block. */
public interface TransferRules {
  /** Allows every transfer, at no price. */
  TransferRules NONE = (peer, model) -> Optional.empty();

  /**
   * The reason why a peer must not get the files of a model.
   *
   * @param peer null if its place is unknown
   */
  Optional<String> denialReason(@Nullable Member peer, String model);

  /**
   * The price per GB of fetching so many bytes from another site; {@link Double#MAX_VALUE} if the
   * link is the last resort.
   */
  default double price(String site, long bytes) {
    return 0;
  }
}
