// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.hub;

import java.io.IOException;

/** A model cannot be fetched; the message says why and what the user can do. */
public final class HubException extends IOException {
  private static final long serialVersionUID = 1L;

  public HubException(String message) {
    super(message);
  }
}
