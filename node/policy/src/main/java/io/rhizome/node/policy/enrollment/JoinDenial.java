// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.protocol.Reason;

/** A denial that a joining node can get around, with another name or at another seed. */
public final class JoinDenial extends PolicyException {
  private static final long serialVersionUID = 1;

  private final Reason reason;

  JoinDenial(Reason reason, String message) {
    super(Code.DENIED, message);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
