// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rhizome.node.base.outbound.OutboundException.Reason;
import java.util.Base64;

/**
 * An HTTP proxy. No text of this class shows its login.
 *
 * @param setting the variable or system property that names the proxy
 * @param login {@code USER:PASSWORD}; empty for none
 */
record HttpProxy(String setting, String host, int port, String login) {
  static final int LOGIN_REQUIRED = 407;

  /** Returns the value of the header {@code Proxy-Authorization}. */
  String authorization() {
    return "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8));
  }

  /** Explains a status with which the proxy itself has answered. */
  OutboundException refusal(int status) {
    // Tinyproxy answers a wrong password with 401.
    if (status == LOGIN_REQUIRED || status == 401) {
      return new OutboundException(
          Reason.MISCONFIGURED,
          "%s %s; set %s to http://USER:PASSWORD@HOST:PORT"
              .formatted(
                  this, login.isEmpty() ? "wants a password" : "rejects the password", setting));
    }
    return new OutboundException(
        status >= 500 ? Reason.UNREACHABLE : Reason.MISCONFIGURED,
        "%s refuses the connection with status %d%s".formatted(this, status, remedy()));
  }

  /** Returns the end of a message about a failure that the proxy may have caused. */
  String remedy() {
    return "; check " + setting + ", or add the server to NO_PROXY";
  }

  @Override
  public String toString() {
    return "the proxy " + host + ":" + port;
  }
}
