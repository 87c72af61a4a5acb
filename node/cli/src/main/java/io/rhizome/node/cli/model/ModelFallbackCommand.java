// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.DocumentCommit;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.FallbackSpec;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome model fallback}: edits the fallback in the {@code Model} document of a name. */
@Command(
    name = "fallback",
    description = {
      "Let other models answer for a name while its own has no holder in reach, or none that can begin in time.",
      "Without models, show the name's fallback."
    })
public final class ModelFallbackCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(index = "0", paramLabel = "NAME", description = "The name that clients ask for.")
  String name = "";

  @Parameters(
      index = "1..*",
      paramLabel = "MODEL",
      description = "The models that answer in its place, in this order.")
  List<String> models = List.of();

  @Option(
      names = "--model",
      paramLabel = "MODEL",
      description = "The first choice, if NAME is to be a new name for it.")
  String first = "";

  @Option(
      names = "--after",
      paramLabel = "DURATION",
      description =
          "The longest wait for a busy model before the next one is asked (default: 10s).")
  String after = "";

  @Option(names = "--off", description = "End the fallback.")
  boolean off;

  @Override
  public Integer call() throws IOException {
    if (models.isEmpty() ? !(first + after).isEmpty() : off) {
      throw new ParameterException(
          spec.commandLine(),
          off ? "pass --off with only the name" : "list the models after the name");
    }
    ResourceKey key = new ResourceKey(Kind.MODEL.text(), ModelNaming.meshName(name));
    try (PolicyView view = policy.openExcerpt()) {
      ObjectNode fields =
          (ObjectNode) CanonicalJson.read(view.find(key).map(Resource::body).orElse("{}"));
      if (off) {
        end(key, fields, view);
      } else if (models.isEmpty()) {
        show(key.name(), fields);
      } else {
        models.stream().map(ModelNaming::meshName).forEach(fields.putArray("fallback")::add);
        if (!after.isEmpty()) {
          fields.put("fallbackAfter", after);
        }
        setFirstChoice(key, fields);
        commit(key, fields, view);
      }
    }
    return 0;
  }

  private void setFirstChoice(ResourceKey key, ObjectNode fields) {
    String model = ModelNaming.meshName(first);
    if (first.isEmpty() || model.equals(fields.path("model").asText(key.name()))) {
      return;
    }
    if (fields.has("versions")) {
      throw new ConfigException(
          "%s lists versions of another model than '%s'; change the document with `rhizome apply`"
              .formatted(key, first));
    }
    fields.put("model", model);
  }

  /** An alias stays, so that its clients go on with the first choice. */
  private void end(ResourceKey key, ObjectNode fields, PolicyView view) {
    if (!fields.has("fallback")) {
      show(key.name(), fields);
      return;
    }
    fields.remove(List.of("fallback", "fallbackAfter"));
    if (fields.has("versions") || !fields.path("model").asText(key.name()).equals(key.name())) {
      commit(key, fields, view);
      return;
    }
    long version = view.propose(List.of(Change.delete(key, view.version(key))));
    spec.commandLine()
        .getOut()
        .println(
            policy.json
                ? Json.document(Json.MAPPER.createObjectNode().put("version", version))
                : "%s deleted%npolicy version %d".formatted(key, version));
  }

  private void commit(ResourceKey key, ObjectNode fields, PolicyView view) {
    ObjectNode document =
        Json.MAPPER.createObjectNode().put("kind", key.kind()).put("name", key.name());
    document.set("spec", fields);
    new DocumentCommit(spec.commandLine(), policy.json, false, false)
        .run(ResourceYaml.parse("the fallback", document.toString()), view);
  }

  private void show(String asked, JsonNode fields) {
    FallbackSpec fallback = FallbackSpec.of(fields);
    String model = fields.path("model").asText(asked);
    String wait = fields.path("fallbackAfter").asText(FallbackSpec.DEFAULT_AFTER.toSeconds() + "s");
    ObjectNode shown =
        Json.MAPPER.createObjectNode().put("name", asked).put("model", model).put("after", wait);
    fallback.models().forEach(shown.putArray("fallback")::add);
    spec.commandLine()
        .getOut()
        .println(
            policy.json
                ? Json.document(shown)
                : fallback.models().isEmpty()
                    ? "%s has no fallback".formatted(asked)
                    : "%s: %s, else %s; a busy model is given %s to begin"
                        .formatted(asked, model, String.join(", else ", fallback.models()), wait));
  }
}
