// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.previous;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.v1.PolicyStatusRequest;
import java.io.PrintWriter;

/** Warns of an unprotected mesh, for which a node of release 0.6 names no obstacle. Blocks. */
public final class UnprotectedNotice {
  private UnprotectedNotice() {}

  /** Prints the warning if the node has policy, and that is not protected. */
  public static void print(NodeClient client, PrintWriter err) {
    var policy = client.policyStatus().policyStatus(PolicyStatusRequest.getDefaultInstance());
    if (policy.getVersion() > 0 && !policy.getProtected()) {
      err.println(
          "warning: the mesh is not protected, so release 0.7 refuses most changes of its policy; before you upgrade, run `rhizome policy protect`");
    }
  }
}
