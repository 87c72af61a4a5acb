// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.NodeRights.Vote;
import io.rhizome.text.ConfigException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that limit the rights of nodes. */
final class RightsOptions {
  @Option(names = "--no-vote", description = "The nodes may not vote on policy.")
  boolean noVote;

  @Option(
      names = "--tenants",
      split = ",",
      paramLabel = "NAME",
      description =
          "The only tenants that the nodes may speak for and serve. '-' stands for callers without a tenant, and a final '*' for any text.")
  @Nullable List<String> tenants;

  @Option(
      names = "--models",
      split = ",",
      paramLabel = "NAME",
      description =
          "The only models that the nodes may hold, serve and ask for, by their names in `rhizome model ls`. A final '*' stands for any text.")
  @Nullable List<String> models;

  boolean isSet() {
    return noVote || tenants != null || models != null;
  }

  /** Returns the rights with the parts replaced that the options name. */
  NodeRights applyTo(NodeRights rights) {
    if (List.of().equals(tenants) || List.of().equals(models)) {
      throw new ConfigException("--tenants and --models need at least one name; '*' allows all");
    }
    try {
      return new NodeRights(
          noVote ? Vote.NO : rights.vote(),
          Objects.requireNonNullElse(tenants, rights.tenants()),
          Objects.requireNonNullElse(models, rights.models()));
    } catch (IllegalArgumentException e) {
      throw new ConfigException("--" + e.getMessage(), e);
    }
  }
}
