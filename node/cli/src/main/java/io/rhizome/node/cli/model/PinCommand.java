// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.grpc.StatusException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.keys.Identity;
import io.rhizome.v1.PinModelRequest;
import picocli.CommandLine.Command;

/** {@code rhizome model pin}: keeps a copy on its node. */
@Command(name = "pin", description = "Keep placement from unloading a node's copy of a model.")
public class PinCommand extends ModelVersionsCommand {
  private final boolean pinned;

  PinCommand() {
    this(true);
  }

  PinCommand(boolean pinned) {
    super((pinned ? "pinned" : "unpinned") + " %d version(s) of %s on %s");
    this.pinned = pinned;
  }

  @Override
  int apply(NodeClient node, Identity operator, String model, long version) throws StatusException {
    return node.placement(operator)
        .pinModel(
            PinModelRequest.newBuilder()
                .setName(model)
                .setVersion(version)
                .setPinned(pinned)
                .build())
        .getVersions();
  }
}
