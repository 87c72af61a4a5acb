// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.containers;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The objects that Helm renders for one release of the chart, in the namespace {@code default}. */
final class ChartRelease {
  /** The variable that names the directory of {@code helm} and {@code kubectl}. */
  static final String TOOLS = "RHIZOME_KUBERNETES_BIN";

  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final Path directory;
  private final String name;
  private List<JsonNode> objects;
  private final Set<String> createdHooks = new HashSet<>();

  /** Renders the chart with these values. */
  ChartRelease(Path directory, String name, String values)
      throws IOException, InterruptedException {
    this.directory = directory;
    this.name = name;
    objects = render(values);
  }

  /** Renders the chart with new values. The Secrets stay, as they do if Helm has a cluster. */
  void upgrade(String values) throws IOException, InterruptedException {
    Predicate<JsonNode> isSecret = object -> object.path("kind").asText().equals("Secret");
    objects =
        Stream.concat(
                objects.stream().filter(isSecret),
                render(values).stream().filter(isSecret.negate()))
            .toList();
  }

  /** Has Helm render the chart, and kubectl convert the result to JSON. */
  private List<JsonNode> render(String values) throws IOException, InterruptedException {
    Path tools = Path.of(System.getenv(TOOLS));
    Path chart = Checkout.find().root().resolve("deploy/helm/rhizome");
    Files.writeString(directory.resolve("values.yaml"), values);
    String yaml = run(tools.resolve("helm"), "template", name, chart.toString(), "-fvalues.yaml");
    Files.writeString(directory.resolve("objects.yaml"), yaml);
    String json =
        run(
            tools.resolve("kubectl"),
            "patch",
            "--local",
            "--type=merge",
            "--patch={}",
            "--filename=objects.yaml",
            "--output=json");
    return new ObjectMapper().readerFor(JsonNode.class).<JsonNode>readValues(json).readAll();
  }

  private String run(Path tool, String... arguments) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of(tool.toString()));
    words.addAll(List.of(arguments));
    return Command.run(directory, LIMIT, words).orThrow().out();
  }

  /** Returns the first object of a kind. */
  JsonNode object(String kind) {
    return objects.stream()
        .filter(object -> object.path("kind").asText().equals(kind))
        .findFirst()
        .orElseThrow();
  }

  /** Returns the hooks in the order in which Helm creates them. */
  List<JsonNode> hooks() {
    return objects.stream()
        .filter(ChartRelease::isHook)
        .sorted(
            Comparator.comparingInt(
                hook -> hook.at("/metadata/annotations").path("helm.sh/hook-weight").asInt()))
        .toList();
  }

  private static boolean isHook(JsonNode object) {
    return object.at("/metadata/annotations").has("helm.sh/hook");
  }

  /** Lets pods mount a ConfigMap that is a hook. */
  void create(JsonNode hook) {
    createdHooks.add(hook.at("/metadata/name").asText());
  }

  /** Returns the files of a Secret or ConfigMap; empty if it does not exist yet. */
  Optional<Map<String, String>> files(String kind, String objectName) {
    return objects.stream()
        .filter(object -> object.path("kind").asText().equals(kind))
        .filter(object -> object.at("/metadata/name").asText().equals(objectName))
        .filter(object -> !isHook(object) || createdHooks.contains(objectName))
        .findFirst()
        .map(object -> decode(object.path("data"), kind.equals("Secret")));
  }

  private static Map<String, String> decode(JsonNode data, boolean base64) {
    Map<String, String> files = new TreeMap<>();
    for (Map.Entry<String, JsonNode> file : data.properties()) {
      String text = file.getValue().asText();
      files.put(
          file.getKey(),
          base64 ? new String(Base64.getDecoder().decode(text), StandardCharsets.UTF_8) : text);
    }
    return files;
  }

  /** Returns the DNS names that the Services give a pod of the StatefulSet. */
  List<String> dnsNames(String pod) {
    String domain = ".default.svc.cluster.local";
    JsonNode set = object("StatefulSet");
    String peers = set.at("/spec/serviceName").asText() + domain;
    return List.of(pod + "." + peers, peers);
  }

  /** Returns the DNS name of the Service for clients. */
  String serviceName() {
    return object("Service").at("/metadata/name").asText() + ".default.svc.cluster.local";
  }
}
