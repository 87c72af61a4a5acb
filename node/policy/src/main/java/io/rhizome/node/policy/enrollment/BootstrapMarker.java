// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records that a node has never heard of a policy of its mesh, so that a founder whose first run
 * ended early may still found one. The mark lies in the policy's directory, and is lost with it.
 * Thread-safe; blocks on disk.
 */
public final class BootstrapMarker {
  private static final Logger log = LoggerFactory.getLogger(BootstrapMarker.class);

  private final StateFile<String> file;

  public BootstrapMarker(StateDirectory policy) {
    file = policy.file("unfounded", StateFormat.derived(StateFormat.Codec.TEXT));
  }

  public void set() {
    file.writeEventually("This node has not heard of a policy yet.\n");
  }

  public boolean isSet() {
    return file.read().isPresent();
  }

  /** Removes the mark, if the disk allows it. */
  public void clear() {
    try {
      file.delete();
    } catch (IOException e) {
      log.warn("cannot delete {}: {}", file, e.getMessage());
    }
  }
}
