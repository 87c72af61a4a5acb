// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.hub;

import io.rhizome.node.base.outbound.IncomingResponse;
import io.rhizome.node.base.outbound.OutboundException;
import java.net.HttpURLConnection;
import java.net.URI;

/** Explains refused requests to the user. */
final class HubErrors {
  private static final String LOG_IN =
      "set HF_TOKEN to a token that may read it, or run: hf auth login";

  private HubErrors() {}

  static HubException gated(String subject) {
    return new HubException(
        subject + " needs permission: accept the model's terms on its page, and " + LOG_IN);
  }

  /** Explains a request that got no answer. */
  static HubException of(URI address, OutboundException failure) {
    String remedy =
        switch (failure.reason()) {
          case UNREACHABLE -> "; check the network and HTTPS_PROXY, and run the command again";
          case UNKNOWN_AUTHORITY -> "; for this pull alone, pass --source-ca FILE";
          case MISCONFIGURED -> "";
        };
    return new HubException(address + " cannot be reached: " + failure.getMessage() + remedy);
  }

  /**
   * The hub answers 401 for a repository that is missing, too. Its headers tell the cases apart.
   */
  static HubException of(URI address, IncomingResponse refused) {
    int status = refused.status();
    String code = refused.header("X-Error-Code");
    String message = refused.header("X-Error-Message");
    if (message.startsWith("Invalid credentials")) {
      return new HubException("the hub rejects the token, which may have expired: " + LOG_IN);
    }
    if (code.equals("GatedRepo")) {
      return gated(address.toString());
    }
    if (status == HttpURLConnection.HTTP_FORBIDDEN) {
      // Mirrors also answer so for a name that they lack.
      return new HubException(gated(address.toString()).getMessage() + "; or the name is mistyped");
    }
    if (code.equals("RepoNotFound") || status == HttpURLConnection.HTTP_UNAUTHORIZED) {
      return new HubException(
          address + " does not exist or is private: check the name; if it is right, " + LOG_IN);
    }
    if (code.equals("RevisionNotFound")) {
      return new HubException(
          address + ": the repository has no such revision; check what follows the @");
    }
    return new HubException(
        address
            + switch (status) {
              case HttpURLConnection.HTTP_NOT_FOUND ->
                  " does not exist; check the name and the revision";
              case HubRequests.TOO_MANY_REQUESTS ->
                  " limits requests (HTTP status 429); run the command again later, or set HF_TOKEN for a higher limit";
              default ->
                  " answered with HTTP status "
                      + status
                      + (status >= HttpURLConnection.HTTP_INTERNAL_ERROR
                          ? "; run the command again later"
                          : "");
            });
  }
}
