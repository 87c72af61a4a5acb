// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.protocol.inference.RepositoryIndexRequest;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Suggestions;
import io.rhizome.v1.ListModelsRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Finds the command or the model that a user probably meant. */
final class Typos {
  private static final long LOOKUP_SECONDS = 3;

  private Typos() {}

  /**
   * Returns the command lines that are nearest to an unknown word after a command. There are
   * several if the word is a verb that several nouns have.
   */
  static List<String> nearestCommands(CommandLine parent, String word) {
    Map<String, List<String>> known = new LinkedHashMap<>();
    parent.getSubcommands().forEach((name, command) -> known.put(name, List.of(line(command))));
    if (parent.getParent() == null) {
      verbsWithoutNoun(parent).forEach(known::putIfAbsent);
    } else {
      known.putIfAbsent("status", List.of("rhizome status"));
    }
    return Suggestions.of(word, known.keySet()).map(known::get).orElse(List.of());
  }

  /** Maps verbs such as "push" to their commands, and plurals such as "models" to their list. */
  private static Map<String, List<String>> verbsWithoutNoun(CommandLine root) {
    Map<String, List<String>> lines = new LinkedHashMap<>();
    for (CommandLine noun : CommandTree.verbs(root)) {
      noun.getSubcommands()
          .forEach((name, verb) -> {
            lines.computeIfAbsent(name, _ -> new ArrayList<>()).add(line(verb));
            if (name.equals("ls")) {
              lines.put(noun.getCommandName() + "s", List.of(line(verb)));
            }
          });
    }
    return lines;
  }

  private static String line(CommandLine command) {
    return command.getCommandSpec().qualifiedName(" ");
  }

  /**
   * Returns the model that is nearest to the one that a failed command named, if that is unknown.
   */
  static Optional<String> nearestModel(CommandSpec failed) {
    Optional<String> asked =
        failed.positionalParameters().stream()
            .filter(parameter ->
                parameter.paramLabel().equals("MODEL") && parameter.stringValues().size() == 1)
            .map(parameter -> parameter.stringValues().get(0))
            .findFirst();
    Optional<NodeOption> node = nodeOptions(failed).findFirst();
    if (asked.isEmpty() || node.isEmpty()) {
      return Optional.empty();
    }
    try (NodeClient client = node.get().connect()) {
      List<String> names = models(client);
      return names.contains(ModelNaming.meshName(asked.get())) || names.contains(asked.get())
          ? Optional.empty()
          : Suggestions.of(asked.get(), names);
    } catch (StatusRuntimeException | ConfigException | IllegalArgumentException e) {
      // The command has reported its own failure.
      return Optional.empty();
    }
  }

  private static Stream<NodeOption> nodeOptions(CommandSpec spec) {
    return spec.userObject() instanceof NodeOption node
        ? Stream.of(node)
        : spec.mixins().values().stream().flatMap(Typos::nodeOptions);
  }

  /** Lists the mesh's models, or for a client those that its tenant may use. */
  private static List<String> models(NodeClient client) {
    try {
      return client
          .admin()
          .withDeadlineAfter(LOOKUP_SECONDS, TimeUnit.SECONDS)
          .listModels(ListModelsRequest.getDefaultInstance())
          .getModelsList()
          .stream()
          .map(model -> model.getName())
          .toList();
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.PERMISSION_DENIED) {
        throw e;
      }
      return client
          .inference()
          .withDeadlineAfter(LOOKUP_SECONDS, TimeUnit.SECONDS)
          .repositoryIndex(RepositoryIndexRequest.getDefaultInstance())
          .getModelsList()
          .stream()
          .map(model -> model.getName())
          .toList();
    }
  }
}
