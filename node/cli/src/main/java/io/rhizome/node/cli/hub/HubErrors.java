// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.hub;

import java.net.HttpURLConnection;
import java.net.URI;

/** Explains refused requests to the user. */
final class HubErrors {
  private HubErrors() {}

  static HubException of(URI address, int status) {
    return new HubException(
        switch (status) {
          case HttpURLConnection.HTTP_UNAUTHORIZED, HttpURLConnection.HTTP_FORBIDDEN ->
              address
                  + " needs permission: accept the model's terms on its page, and set HF_TOKEN to a"
                  + " token that may read it";
          case HttpURLConnection.HTTP_NOT_FOUND ->
              address + " does not exist; check the name and the revision";
          default -> address + " answered with HTTP status " + status;
        });
  }
}
