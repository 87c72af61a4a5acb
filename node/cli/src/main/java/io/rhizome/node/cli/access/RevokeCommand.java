// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.policy.CommittedLine;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.identity.NodeCertificate;
import io.rhizome.node.identity.enrollment.EnrollmentKind;
import io.rhizome.node.identity.enrollment.EntryBody;
import io.rhizome.node.identity.enrollment.RevokedBody;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome revoke}: revokes a node's or operator's key and rotates the mesh key. */
@Command(
    name = "revoke",
    description = "Permanently revoke a node or an operator, and rotate the mesh key.")
public final class RevokeCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(
      paramLabel = "NAME",
      description = "The name, id or id prefix of the node or operator.")
  String name = "";

  @Option(names = "--operator", description = "Revoke an operator instead of a node.")
  boolean operator;

  @Option(
      names = "--reason",
      defaultValue = "",
      description = "The reason, shown by rhizome audit.")
  String reason = "";

  @Override
  public Integer call() throws IOException {
    EnrollmentKind kind = operator ? EnrollmentKind.OPERATOR : EnrollmentKind.NODE;
    try (PolicyView view = policy.open()) {
      PolicyNames names = new PolicyNames(view);
      Resource entry = names.enrolled(kind, name);
      RevokedBody revoked;
      try {
        String admitted = EntryBody.parse(entry.key(), entry.body()).name();
        revoked = RevokedBody.of(names.name(entry.key()), admitted, reason);
      } catch (IllegalArgumentException e) {
        throw new ConfigException(String.valueOf(e.getMessage()), e);
      }
      List<Change> changes = new ArrayList<>();
      changes.add(Change.delete(entry.key(), entry.version()));
      changes.add(
          Change.put(
              EnrollmentKind.REVOKED.key(entry.key().name()), revoked.text(), Change.ABSENT));
      view.find(new ResourceKey(NodeCertificate.KIND, entry.key().name()))
          .ifPresent(issued -> changes.add(Change.delete(issued.key(), issued.version())));
      view.propose(changes);
      // Rotate after the revocation commits, or the revoked node would receive the new key.
      long version = RotateKeyCommand.rotate(view);
      CommittedLine.print(
          entry.key(),
          names.text(entry.key()),
          "revoked",
          version,
          policy.json,
          spec.commandLine().getOut());
      return 0;
    }
  }
}
