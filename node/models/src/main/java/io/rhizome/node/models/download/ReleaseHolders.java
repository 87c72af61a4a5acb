// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.gossip.Member;
import io.rhizome.store.Digest;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The label by which a node tells which releases of Rhizome it stores. They are not advertised as
 * models, because nodes would then place, list and load them.
 */
public final class ReleaseHolders {
  public static final String LABEL = "rhizome.releases";

  /** All labels share 700 bytes. A wrong match costs only a call that finds nothing. */
  private static final int ID_CHARACTERS = 6;

  private ReleaseHolders() {}

  /** Returns the label's value; empty for no release. */
  public static String encode(List<Digest> releases) {
    return releases.stream().map(ReleaseHolders::abbreviate).collect(Collectors.joining(","));
  }

  /** True if a member advertises a release. */
  public static boolean holds(Member member, Digest release) {
    String label = member.state().labels().get(LABEL);
    return label != null && label.contains(abbreviate(release));
  }

  private static String abbreviate(Digest id) {
    return id.toString().substring(0, ID_CHARACTERS);
  }
}
