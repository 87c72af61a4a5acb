// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.support;

import io.rhizome.node.base.log.NodeLog;
import io.rhizome.node.daemon.upgrade.Program;
import io.rhizome.v1.RunChecksResponse;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a node gets if it has the process to itself. Nodes that share a process also share its
 * loggers, so none of them has a log of its own.
 *
 * @param log null if the node keeps none
 * @param checks checks the machine, which blocks; null if the node cannot
 * @param program the files that the process runs; null if it cannot switch to others
 * @param prepareRestart blocks, and returns the reason why the node would not come back from a
 *     restart
 */
public record OwnProcess(
    @Nullable NodeLog log,
    @Nullable Supplier<RunChecksResponse> checks,
    @Nullable Program program,
    Supplier<Optional<String>> prepareRestart) {
  /** For a node that another program runs. */
  public static final OwnProcess NONE =
      new OwnProcess(
          null,
          null,
          null,
          () -> Optional.of("this node runs inside another program; restart that"));
}
