// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** Writes the header {@code Authorization} for a secret that an operator has stored. */
public final class Authorization {
  /** The start of a secret for Basic authentication. */
  public static final String BASIC = "Basic ";

  private Authorization() {}

  /** Takes a bearer token, {@code Basic USER:PASSWORD}, or that with the login in Base64. */
  public static String of(String secret) {
    if (!secret.startsWith(BASIC)) {
      return "Bearer " + secret;
    }
    byte[] login = secret.substring(BASIC.length()).getBytes(StandardCharsets.UTF_8);
    return secret.contains(":") ? BASIC + Base64.getEncoder().encodeToString(login) : secret;
  }
}
