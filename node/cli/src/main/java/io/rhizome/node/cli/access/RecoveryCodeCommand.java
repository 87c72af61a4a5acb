// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.RecoveryCode;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome operator recovery-code}: enrolls a new recovery code, and revokes the old. */
@Command(
    name = "recovery-code",
    description = {
      "Print a new recovery code, this once, and end the old one.",
      "With the code, `operator restore` makes an operator key on any member."
    })
final class RecoveryCodeCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Override
  public Integer call() throws IOException {
    RecoveryCode code = RecoveryCode.create();
    List<String> notes = new ArrayList<>();
    long version;
    try (PolicyView view = policy.openExcerpt()) {
      Optional<Resource> old = current(view);
      version = commit(policy.node, view, code);
      if (old.isPresent()) {
        notes.add("the old code has ended");
        notes.addAll(keysOf(view, old.get()));
      }
      List<String> away =
          view.nodes().stream()
              .filter(node -> !NodeChoice.isUp(node))
              .map(NodeChoice::name)
              .toList();
      if (!away.isEmpty()) {
        notes.add(
            "the new code works on %s only after a return to the mesh"
                .formatted(away.size() == 1 ? away.get(0) : away.size() + " absent nodes"));
      }
    }
    PrintWriter out = spec.commandLine().getOut();
    if (policy.json) {
      ObjectNode json =
          Json.MAPPER.createObjectNode().put("code", code.text()).put("version", version);
      notes.forEach(json.putArray("notes")::add);
      out.println(Json.document(json));
    } else {
      code.lines().forEach(out::println);
      notes.forEach(out::println);
    }
    return 0;
  }

  /** Enrolls a code and revokes the old in one commit. Returns the policy version. */
  static long commit(NodeOption node, PolicyView view, RecoveryCode code) throws IOException {
    Roster.Entry entry = code.operator();
    List<Change> changes = new ArrayList<>();
    Resource old = current(view).orElse(null);
    if (old != null) {
      changes.addAll(
          Revocation.changesOfOperator(
              node, view, old, "replaced by a new code", Set.of(old.key().name()), List.of()));
    }
    changes.add(
        Change.put(EnrollmentKind.OPERATOR.key(entry.id()), EntryBody.of(entry), Change.ABSENT));
    return view.propose(changes);
  }

  private static Optional<Resource> current(PolicyView view) {
    return view.snapshot().list(EnrollmentKind.OPERATOR.text()).values().stream()
        .filter(entry ->
            EntryBody.parse(entry.key(), entry.body()).name().equals(RecoveryCode.OPERATOR))
        .findFirst();
  }

  /** Names the keys that a code has restored, because its thief may have made one. */
  private static List<String> keysOf(PolicyView view, Resource code) {
    PolicyNames names = new PolicyNames(view);
    return view.snapshot().list(EnrollmentKind.OPERATOR.text()).values().stream()
        .filter(entry -> entry.author().endsWith(":" + code.key().name()))
        .map(entry ->
            "%s was restored with it, and stays valid until `rhizome operator rm %<s`"
                .formatted(names.name(entry.key())))
        .toList();
  }
}
