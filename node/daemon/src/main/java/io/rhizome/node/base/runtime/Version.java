// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

/** The version of this build. */
public final class Version {
  public static final String NUMBER = "0.4.0";

  private Version() {}
}
