// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import java.io.IOException;

/** A camera has shown a certificate that is not trusted, and has got no password. */
public final class UntrustedCameraException extends IOException {
  private static final long serialVersionUID = 1L;

  private final String fingerprint;

  UntrustedCameraException(String reason, String fingerprint) {
    super(
        "the camera's certificate is not trusted (%s); its SHA-256 is %s"
            .formatted(reason, fingerprint));
    this.fingerprint = fingerprint;
  }

  /** Returns the remedy, with the command that trusts this certificate. */
  public String remedy(String pipeline) {
    return "if that is the camera's own certificate, as after a replacement: `rhizome pipeline trust %s %s`"
        .formatted(pipeline, fingerprint);
  }
}
