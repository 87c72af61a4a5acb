// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.resources.Schemas.Fault;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Checks of a {@code Pipeline} that its schema cannot express. No message quotes an address. */
final class PipelineChecks {
  private static final Map<String, List<String>> SOURCE_FIELDS =
      Map.of(
          "rtsp",
              List.of(
                  "username",
                  "passwordSecret",
                  "verify",
                  "ca",
                  "fingerprint",
                  "fps",
                  "width",
                  "rotate",
                  "decoder",
                  "skipUnchanged"),
          "file", List.of("loop", "fps", "width", "rotate", "decoder", "skipUnchanged"),
          "mqtt",
              List.of(
                  "username",
                  "passwordSecret",
                  "certificateSecret",
                  "keySecret",
                  "clientId",
                  "protocol",
                  "ca",
                  "topic",
                  "fields",
                  "include",
                  "expectEvery"));
  private static final Map<String, List<String>> SINK_FIELDS =
      Map.of(
          "mqtt",
          List.of(
              "username",
              "passwordSecret",
              "certificateSecret",
              "keySecret",
              "clientId",
              "protocol",
              "ca",
              "topic",
              "retain",
              "homeAssistant"),
          "webhook",
          List.of("tokenSecret", "ca"),
          "urlSecret",
          List.of("tokenSecret", "ca"));
  private static final List<String> OF_ALL_SINKS =
      List.of("name", "changes", "snapshot", "queueMb");
  private static final List<String> NEED_A_SOURCE =
      List.of("site", "nodes", "tenant", "priority", "concurrency", "viewers", "objects", "sinks");

  /** Some cameras take their password in the path or the query. */
  private static final Pattern PASSWORD_IN_PATH =
      Pattern.compile("(?i)(password|passwd|pass|pwd)=(?!\\$PASSWORD)");

  private final List<Fault> faults = new ArrayList<>();

  private PipelineChecks() {}

  /** Returns the first fault of a spec that fits the schema. */
  static Optional<Fault> check(JsonNode spec) {
    PipelineChecks checks = new PipelineChecks();
    checks.checkSteps(spec.path("steps"));
    if (spec.has("source")) {
      checks.checkSource(spec);
      checks.checkSinks(spec);
      checks.checkClientIds(spec);
      if (spec.has("objects")) {
        ObjectSpec.check(spec).ifPresent(checks.faults::add);
      }
    } else {
      for (String field : NEED_A_SOURCE) {
        checks.require(
            !spec.has(field),
            "/spec/" + field,
            "needs spec.source; a pipeline without one runs for its caller, like a model");
      }
    }
    return checks.faults.stream().findFirst();
  }

  private void checkSteps(JsonNode steps) {
    require(
        !steps.at("/0/input").asText().equals("boxes"),
        "/spec/steps/0/input",
        "the first step has no boxes yet; put a detector before it");
    for (int i = 0; i < steps.size(); i++) {
      for (String field : List.of("/keep", "/escalate/when")) {
        JsonNode least = steps.path(i).at(field + "/scoreAtLeast");
        JsonNode below = steps.path(i).at(field + "/scoreBelow");
        require(
            least.isMissingNode() || below.isMissingNode() || least.asDouble() < below.asDouble(),
            "/spec/steps/" + i + field,
            "no score is at least %s and below %s".formatted(least, below));
      }
    }
  }

  private void checkSource(JsonNode spec) {
    JsonNode source = spec.path("source");
    if (spec.has("nodes")) {
      requireParsed("/spec/nodes", () -> LabelExpression.parse(spec.path("nodes").asText()));
    }
    checkFields("/spec/source", source, SOURCE_FIELDS, List.of());
    checkAddress("/spec/source", source, "rtsp", "rtsp");
    require(
        !source.has("decoder") || source.has("rtsp") || source.path("loop").asBoolean(),
        "/spec/source/decoder",
        "a file that plays once must give the same frames at every node; remove it, or set loop");
    if (source.has("rtsp")) {
      checkCameraTrust(source);
    }
    if (source.has("mqtt")) {
      checkBroker("/spec/source", source);
      String topic = source.path("topic").asText();
      require(
          MqttTopics.isFilter(topic),
          "/spec/source/topic",
          "'%s' is not a topic filter; + and # must each be a whole level, and # the last"
              .formatted(topic));
      require(
          !topic.startsWith("$share/"),
          "/spec/source/topic",
          "a shared subscription loses the messages of a node that dies; remove $share/GROUP/");
    }
  }

  private void checkCameraTrust(JsonNode source) {
    SemanticChecks.ca("/spec/source", source, "rtsp", "rtsps").ifPresent(faults::add);
    for (String field : List.of("verify", "fingerprint")) {
      require(
          !source.has(field) || source.path("rtsp").asText().startsWith("rtsps:"),
          "/spec/source/" + field,
          "applies only to rtsps://; remove it");
    }
    require(
        !source.has("ca") || !source.has("fingerprint"),
        "/spec/source/fingerprint",
        "excludes ca; keep one of the two");
    require(
        source.path("verify").asBoolean(true) || !(source.has("ca") || source.has("fingerprint")),
        "/spec/source/verify",
        "is false, so ca and fingerprint would have no effect; remove it");
  }

  private void checkSinks(JsonNode spec) {
    JsonNode sinks = spec.path("sinks");
    Set<String> names = new HashSet<>();
    for (int i = 0; i < sinks.size(); i++) {
      String at = "/spec/sinks/" + i;
      JsonNode sink = sinks.path(i);
      checkFields(at, sink, SINK_FIELDS, OF_ALL_SINKS);
      require(
          sinks.size() == 1 || (sink.has("name") && names.add(sink.path("name").asText())),
          at,
          "each of several sinks needs a name of its own, which names its queue");
      checkAddress(at, sink, "webhook", "http");
      if (sink.has("mqtt")) {
        checkBroker(at, sink);
        checkTopics(at, sink, spec.path("source"));
      } else {
        SemanticChecks.ca(at, sink, "webhook", "https").ifPresent(faults::add);
      }
    }
  }

  private void checkTopics(String at, JsonNode sink, JsonNode source) {
    String topic = sink.path("topic").asText();
    String filter = source.path("topic").asText();
    require(
        MqttTopics.isTopic(topic),
        at + "/topic",
        "'%s' is not a topic to publish to; name one without + and #".formatted(topic));
    boolean homeAssistant = sink.path("homeAssistant").asBoolean();
    require(
        !homeAssistant || sink.path("retain").asBoolean(true),
        at + "/retain",
        "homeAssistant reads the retained state; remove `retain: false`");
    boolean retains = homeAssistant || sink.path("retain").asBoolean();
    SinkTopics topics = new SinkTopics("pipeline", topic, filter);
    require(
        !retains
            || !topics.hasDevices()
            || topic.lastIndexOf('/', topic.indexOf(SinkTopics.DEVICE)) > 0,
        at + "/topic",
        "each device of '%s' retains its own state; put {device} after the first level, as in scores/{device}"
            .formatted(filter));
    if (faults.isEmpty() && sink.path("mqtt").equals(source.path("mqtt"))) {
      for (String published : topics.samples(retains)) {
        require(
            !MqttTopics.matches(filter, published),
            at + "/topic",
            "the source would read the results in '%s' again; choose another".formatted(published));
      }
    }
  }

  /** Requires exactly one of the keys of {@code byType}, and only the fields that go with it. */
  private void checkFields(
      String at, JsonNode object, Map<String, List<String>> byType, List<String> common) {
    List<String> types = byType.keySet().stream().filter(object::has).toList();
    require(types.size() == 1, at, "needs exactly one of " + new TreeSet<>(byType.keySet()));
    for (String type : types) {
      for (Map.Entry<String, JsonNode> field : object.properties()) {
        String key = field.getKey();
        require(
            key.equals(type)
                || common.contains(key)
                || byType.getOrDefault(type, List.of()).contains(key),
            at + "/" + key,
            "does not apply to " + type + "; remove it");
      }
    }
    boolean inPath = object.path("rtsp").asText().contains("$PASSWORD");
    require(
        inPath || object.has("username") || !object.has("passwordSecret"),
        at + "/passwordSecret",
        "needs a username");
    require(
        !inPath || object.has("passwordSecret"),
        at + "/rtsp",
        "has $PASSWORD; name the secret that replaces it in passwordSecret");
  }

  private void checkBroker(String at, JsonNode broker) {
    checkAddress(at, broker, "mqtt", "mqtt");
    require(broker.has("topic"), at, "needs a topic");
    SemanticChecks.ca(at, broker, "mqtt", "mqtts").ifPresent(faults::add);
    require(
        !broker.has("certificateSecret") || broker.path("mqtt").asText().startsWith("mqtts:"),
        at + "/certificateSecret",
        "needs an mqtts:// address");
    require(
        !broker.has("keySecret") || broker.has("certificateSecret"),
        at + "/keySecret",
        "needs a certificateSecret");
  }

  private void checkClientIds(JsonNode spec) {
    BrokerClient source = BrokerClient.read(spec.path("source"));
    require(
        source.id().isEmpty() || source.hasFixedId(),
        "/spec/source/clientId",
        "the session moves between the nodes, so all need the same id; remove {node}");
    List<BrokerClient.Use> earlier = new ArrayList<>();
    for (BrokerClient.Use use : BrokerClient.usesIn(spec)) {
      require(
          earlier.stream().noneMatch(use::collidesWith),
          use.pointer(),
          "two connections with the id '%s' would end each other; give the source and each sink its own"
              .formatted(use.id()));
      earlier.add(use);
    }
  }

  /** Checks an address of a scheme, or of the same scheme with TLS. */
  private void checkAddress(String parent, JsonNode object, String field, String scheme) {
    if (!object.has(field)) {
      return;
    }
    String at = parent + "/" + field;
    String text = object.path(field).asText();
    require(
        !text.matches("(?s)[^/]*//[^/]*@.*") && !PASSWORD_IN_PATH.matcher(text).find(),
        at,
        "policy must hold no password; keep it in a secret on the nodes, and name that in "
            + (field.equals("webhook")
                ? "tokenSecret, or the whole URL in urlSecret"
                : "passwordSecret"));
    require(
        isAddress(text, scheme),
        at,
        "must be %1$s://HOST[:PORT]%2$s or %1$ss://HOST[:PORT]%2$s"
            .formatted(scheme, scheme.equals("mqtt") ? "" : "/PATH"));
  }

  private static boolean isAddress(String text, String scheme) {
    try {
      URI url = new URI(text);
      return (scheme.equals(url.getScheme()) || (scheme + "s").equals(url.getScheme()))
          && ServerAddress.of(url, 0).isPresent()
          && url.getRawFragment() == null
          && (!scheme.equals("mqtt") || (url.getPath().length() <= 1 && url.getQuery() == null));
    } catch (URISyntaxException malformed) {
      return false;
    }
  }

  private void requireParsed(String pointer, Supplier<?> parser) {
    try {
      var _ = parser.get();
    } catch (IllegalArgumentException e) {
      require(false, pointer, String.valueOf(e.getMessage()));
    }
  }

  private void require(boolean holds, String pointer, String otherwise) {
    if (!holds) {
      SemanticChecks.fault(pointer, otherwise).ifPresent(faults::add);
    }
  }
}
