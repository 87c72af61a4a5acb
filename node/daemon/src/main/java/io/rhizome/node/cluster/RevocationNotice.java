// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cluster;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The warning that this node's key was revoked, as policy or an admitted node says. The warning
 * ends when an admitted node accepts the key after all. Any thread.
 */
public final class RevocationNotice {
  private static final Logger log = LoggerFactory.getLogger(RevocationNotice.class);

  private final Runnable changed;
  private volatile @Nullable String notice;

  /** No notice yet; {@code changed} runs each time that one begins or ends. */
  public RevocationNotice(Runnable changed) {
    this.changed = changed;
  }

  /** An admitted node, or policy, says that this node's key was revoked. */
  public synchronized void onRevoked(String text) {
    if (notice == null) {
      notice = text + "; to use its machine again, join with a token in a new directory";
      log.error("{}", notice);
      changed.run();
    }
  }

  /** An admitted node accepts this node's key. */
  public synchronized void onAccepted() {
    if (notice != null) {
      notice = null;
      log.info("another node accepts this node's key: it was not revoked");
      changed.run();
    }
  }

  /** The notice, for the node's status; empty if there is none. */
  public List<String> warnings() {
    String now = notice;
    return now == null ? List.of() : List.of(now);
  }
}
