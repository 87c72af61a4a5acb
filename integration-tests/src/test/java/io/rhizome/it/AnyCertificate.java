// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import io.rhizome.node.protocol.PinnedKeys;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** A TLS context that accepts any certificate, for tests of the protocol above TLS. */
public final class AnyCertificate {
  private AnyCertificate() {}

  public static SSLContext context() {
    try {
      SSLContext context = SSLContext.getInstance("TLSv1.3");
      context.init(null, new TrustManager[] {PinnedKeys.ANY}, new SecureRandom());
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has TLS 1.3", e);
    }
  }
}
