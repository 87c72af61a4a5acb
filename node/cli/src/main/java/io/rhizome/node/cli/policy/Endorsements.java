// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.PolicyExcerpt;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Splits resources into the proposals that endorse them. */
final class Endorsements {

  private static final Change MARK = Change.put(Origin.ENDORSEMENT, "{}", Change.ANY);

  /** The most that a change has beside its body. */
  private static final int KEY_BYTES = 200;

  private Endorsements() {}

  /**
   * Returns the changes of each proposal. A node keeps a whole proposal for each resource that it
   * holds, so what a leaf may lack is signed alone, and kinds are not mixed.
   */
  static List<List<Change>> of(Collection<Resource> resources) {
    List<List<Change>> proposals = new ArrayList<>();
    List<Change> open = new ArrayList<>();
    String kind = "";
    int bytes = 0;
    for (Resource resource : resources) {
      int size = KEY_BYTES + resource.body().getBytes(StandardCharsets.UTF_8).length;
      if (!resource.key().kind().equals(kind)
          || isSignedAlone(kind)
          || open.size() == PolicyLimits.MAX_CHANGES
          || bytes + size > PolicyLimits.MAX_BODY_BYTES) {
        open = new ArrayList<>(List.of(MARK));
        proposals.add(open);
        kind = resource.key().kind();
        bytes = 0;
      }
      open.add(Change.put(resource.key(), resource.body(), resource.version()));
      bytes += size;
    }
    return proposals;
  }

  private static boolean isSignedAlone(String kind) {
    return PolicyExcerpt.mayLack(kind) || kind.equals(EnrollmentKind.NODE.text());
  }
}
