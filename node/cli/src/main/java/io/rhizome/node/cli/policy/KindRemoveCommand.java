// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome NOUN rm}: deletes a resource of the kind that the noun names. */
@Command(name = "rm", description = "Delete the document from policy.")
public final class KindRemoveCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();
  @Mixin BacklogOption backlogs = new BacklogOption();

  @Parameters(paramLabel = "NAME", description = "The document's name.")
  String name = "";

  @Override
  public Integer call() throws IOException {
    String noun = spec.parent().name();
    String resource = Character.toUpperCase(noun.charAt(0)) + noun.substring(1) + "/" + name;
    String absent = "%s does not exist; list them with: rhizome %s ls".formatted(resource, noun);
    DeleteCommand.delete(policy, resource, absent, spec, backlogs);
    return 0;
  }
}
