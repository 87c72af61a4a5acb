// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import java.net.URI;
import java.util.HashMap;
import java.util.Map;

/**
 * The address and headers of a request. Both may be secret.
 *
 * @param ca the PEM certificates that the server is verified with; empty for this machine's
 */
public record HttpTarget(URI url, String ca, Map<String, String> headers) {
  /** Returns a copy that also has this header. */
  public HttpTarget withHeader(String name, String value) {
    Map<String, String> all = new HashMap<>(headers);
    all.put(name, value);
    return new HttpTarget(url, ca, all);
  }

  @Override
  public String toString() {
    return "HttpTarget[hidden]";
  }
}
