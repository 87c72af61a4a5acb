// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import io.rhizome.node.base.error.RefusedException;

/**
 * A request size limit.
 *
 * @param bytes the maximum size after decompression
 * @param by the source of the limit, for error messages
 */
public record SizeLimit(int bytes, String by) {
  /** Creates the rejection of an oversized body. */
  public RefusedException exceeded() {
    return RefusedException.tooLarge(
        "the request's body has more than " + bytes + " bytes (" + by + ")");
  }
}
