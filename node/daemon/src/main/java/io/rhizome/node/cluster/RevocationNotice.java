// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cluster;

import io.rhizome.node.problem.Problem;
import io.rhizome.node.problem.ProblemKind;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns that policy or an admitted node reports this node's key as revoked. The warning is cleared
 * if an admitted node later accepts the key. Thread-safe.
 */
public final class RevocationNotice {
  private static final Logger log = LoggerFactory.getLogger(RevocationNotice.class);

  private final Runnable changed;
  private volatile @Nullable Problem notice;

  /** Creates a cleared notice. {@code changed} runs whenever the warning is raised or cleared. */
  public RevocationNotice(Runnable changed) {
    this.changed = changed;
  }

  /** Raises the warning. */
  public synchronized void onRevoked(String text) {
    if (notice == null) {
      Problem revoked =
          ProblemKind.NODE_REVOKED.ofThisNode(
              text, "to use its machine again, join with a token in a new directory");
      notice = revoked;
      log.error("{}", revoked.text());
      changed.run();
    }
  }

  /** Clears the warning, because an admitted node accepted this node's key. */
  public synchronized void onAccepted() {
    if (notice != null) {
      notice = null;
      log.info("another node accepts this node's key: it was not revoked");
      changed.run();
    }
  }

  /** The notice, for the node's status; empty if there is none. */
  public List<Problem> problems() {
    Problem now = notice;
    return now == null ? List.of() : List.of(now);
  }
}
