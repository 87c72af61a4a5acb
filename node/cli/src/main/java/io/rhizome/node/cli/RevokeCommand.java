// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.rhizome.node.config.ConfigException;
import io.rhizome.node.identity.NodeCertificate;
import io.rhizome.node.identity.admission.AdmissionKind;
import io.rhizome.node.identity.admission.EntryBody;
import io.rhizome.node.identity.admission.RevokedBody;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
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

/** {@code rhizome revoke}: a key that belonged does not any more, and gossip gets a new key. */
@Command(
    name = "revoke",
    description = "Shut a node or an operator out for ever. The other nodes get a new mesh key.")
final class RevokeCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(
      paramLabel = "NAME",
      description =
          "A node, or with --operator an operator: its name, its id or the start of its id.")
  String name = "";

  @Option(names = "--operator", description = "Shut out an operator, not a node.")
  boolean operator;

  @Option(names = "--reason", defaultValue = "", description = "Why, for: rhizome audit.")
  String reason = "";

  @Override
  public Integer call() throws IOException {
    AdmissionKind kind = operator ? AdmissionKind.OPERATOR : AdmissionKind.NODE;
    try (PolicyView view = policy.open()) {
      PolicyNames names = new PolicyNames(view);
      Resource entry = names.admitted(kind, name);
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
          Change.put(AdmissionKind.REVOKED.key(entry.key().name()), revoked.text(), Change.ABSENT));
      view.find(new ResourceKey(NodeCertificate.KIND, entry.key().name()))
          .ifPresent(issued -> changes.add(Change.delete(issued.key(), issued.version())));
      view.propose(changes);
      // Only now that it is shut out: else it would be told the new key too.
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
