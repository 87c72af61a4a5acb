// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import com.google.protobuf.ByteString;
import io.rhizome.node.models.bundles.format.BundleHead;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyImage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A verified bundle without its files.
 *
 * @param start the bytes of its head and its contents
 * @param epoch the statement of the newest recovery; null before the first
 * @param notNewer the reason why this node keeps its own policy; null if it takes the bundle's
 */
record OpenedBundle(
    BundleHead head,
    ByteString start,
    PolicyImage policy,
    @Nullable EpochStatement epoch,
    @Nullable String notNewer,
    List<Origin> revocations,
    List<Item> items) {
  long version() {
    return policy.snapshot().version();
  }

  long writtenMillis() {
    return head.header().getWrittenMillis();
  }
}
