// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * A router payload: opaque bytes sent with a load report to a peer's routers of the same name.
 *
 * @param router the router's name
 * @param bytes 1 to {@value Router#MAX_PAYLOAD_BYTES} bytes in the router's own format; must not be
 *     modified
 */
@SuppressWarnings("ArrayRecordComponent") // Passed along once; never compared or hashed.
public record RouterPayload(String router, byte[] bytes) {
  /**
   * Obtains a router's payload.
   *
   * @return null if the payload is empty
   * @throws IllegalStateException if the payload is too large
   */
  public static @Nullable RouterPayload of(
      Router router, long nowNanos, String model, NodeId self) {
    byte[] payload = router.payload(nowNanos, model, self);
    if (payload.length == 0) {
      return null;
    }
    if (payload.length > Router.MAX_PAYLOAD_BYTES) {
      throw new IllegalStateException(
          "router %s returned a payload of %d bytes; the limit is %d"
              .formatted(router.name(), payload.length, Router.MAX_PAYLOAD_BYTES));
    }
    return new RouterPayload(router.name(), payload);
  }

  /** True if the payload is neither empty nor too large. */
  boolean hasValidSize() {
    return bytes.length > 0 && bytes.length <= Router.MAX_PAYLOAD_BYTES;
  }
}
