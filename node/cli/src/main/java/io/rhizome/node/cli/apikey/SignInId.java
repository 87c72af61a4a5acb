// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.apikey;

import io.rhizome.gossip.NodeId;
import io.rhizome.text.ConfigException;
import java.util.zip.CRC32;

/**
 * The id of a sign-in as users pass it: {@code KEY-CHECK}. No node knows the sign-ins, so only the
 * check can show a typing error.
 *
 * @param key the id of the browser's key
 * @param checked false if the text was the bare id of the key
 */
record SignInId(NodeId key, boolean checked) {
  static String format(NodeId key) {
    CRC32 check = new CRC32();
    check.update(key.bytes());
    return "%s-%08x".formatted(key, check.getValue());
  }

  /** Reads what {@link #format} wrote, or a bare id. Throws {@link ConfigException} otherwise. */
  static SignInId parse(String text) {
    int dash = text.indexOf('-');
    NodeId key;
    try {
      key = NodeId.parse(dash < 0 ? text : text.substring(0, dash));
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          "--revoke: '%s' is not the id of a sign-in; pass all of the id that `rhizome console` printed"
              .formatted(text),
          e);
    }
    if (dash >= 0 && !format(key).equals(text)) {
      throw new ConfigException(
          "--revoke: '%s' has a typing error, so nothing was revoked; copy the id that `rhizome console` printed"
              .formatted(text));
    }
    return new SignInId(key, dash >= 0);
  }
}
