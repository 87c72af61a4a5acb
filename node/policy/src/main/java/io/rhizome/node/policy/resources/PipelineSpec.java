// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.outbound.Webhook;
import io.rhizome.scheduler.Priority;
import io.rhizome.text.Durations;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@code Pipeline} document with its defaults. Its schema describes the fields; an absent text is
 * empty.
 *
 * @param source null if the pipeline is called like a model
 * @param objects null if the sinks get results, not the events of objects
 */
public record PipelineSpec(
    String name,
    String site,
    String nodes,
    String tenant,
    Priority priority,
    int concurrency,
    boolean viewers,
    @Nullable Origin source,
    List<Step> steps,
    @Nullable ObjectSpec objects,
    List<Sink> sinks) {

  /** The source of a pipeline. */
  public sealed interface Origin {
    /** The address or file name, which holds no password. */
    String address();

    /** True if inputs are dropped under overload. Other sources wait. */
    boolean isLive();
  }

  /** The account at a camera or broker. */
  public record Login(String username, String passwordSecret) {}

  /**
   * The check of a camera's certificate.
   *
   * @param verify null if the document does not say; the certificate is then pinned at first sight
   * @param fingerprint in lower case, without colons
   */
  public record CameraTrust(@Nullable Boolean verify, String ca, String fingerprint) {
    public boolean pinsAtFirstSight() {
      return verify == null;
    }
  }

  /**
   * A camera, or a file if {@code camera} is null.
   *
   * @param rotate clockwise, in degrees
   */
  public record Video(
      @Nullable URI camera,
      Login login,
      CameraTrust trust,
      String file,
      boolean loop,
      double fps,
      int width,
      int rotate,
      String decoder,
      boolean skipUnchanged)
      implements Origin {
    @Override
    public String address() {
      return camera == null ? file : camera.toString();
    }

    /** True for an {@code rtsps://} camera, unless the document says {@code verify: false}. */
    public boolean checksCertificate() {
      return camera != null
          && "rtsps".equals(camera.getScheme())
          && Objects.requireNonNullElse(trust.verify(), true);
    }

    @Override
    public boolean isLive() {
      return camera != null || loop;
    }
  }

  /** An MQTT broker. */
  public record Broker(URI url, Login login, boolean version5, String ca, BrokerClient client) {}

  /**
   * The messages of an MQTT topic filter.
   *
   * @param expectEvery null if devices may be silent
   */
  public record Subscription(
      Broker broker,
      String topic,
      List<String> fields,
      List<String> include,
      @Nullable Duration expectEvery)
      implements Origin {
    /** True if the filter may also match the topics of other devices. */
    public boolean hasWildcard() {
      return topic.contains("+") || topic.contains("#");
    }

    /**
     * True for a message of another subscription, which a session with a fixed client id may still
     * have. Brokers give filters that begin with $ meanings of their own, so those are not
     * compared.
     */
    public boolean isStray(String messageTopic) {
      return broker.client().hasFixedId()
          && !topic.startsWith("$")
          && !MqttTopics.matches(topic, messageTopic);
    }

    @Override
    public String address() {
      return broker.url() + " " + topic;
    }

    @Override
    public boolean isLive() {
      return false;
    }
  }

  /** Comparisons that must all hold. Absent bounds are infinite, and no labels match any. */
  public record Condition(List<String> labels, double scoreAtLeast, double scoreBelow) {
    public boolean matches(String label, double score) {
      return (labels.isEmpty() || labels.contains(label))
          && score >= scoreAtLeast
          && (score < scoreBelow || scoreBelow == Double.POSITIVE_INFINITY);
    }
  }

  /** The second model of a cascade. */
  public record Escalation(String model, Condition when, Duration timeout) {}

  /** A model that runs on the whole input or on each box. */
  public record Step(
      String model,
      boolean onBoxes,
      String output,
      @Nullable Escalation escalate,
      @Nullable Condition keep) {}

  /** The receiver of a sink. */
  public sealed interface Destination {}

  /** An MQTT topic to publish to. */
  public record Topic(Broker broker, String topic) implements Destination {}

  /** An address to post to. */
  public record Hook(Webhook webhook) implements Destination {}

  /** A destination with its queue. */
  public record Sink(
      String name,
      Destination destination,
      boolean changes,
      boolean snapshot,
      boolean retain,
      boolean homeAssistant,
      long queueBytes) {}

  /**
   * Reads a spec.
   *
   * @throws IllegalArgumentException if this release would refuse the document
   */
  public static PipelineSpec read(String name, JsonNode spec) {
    ObjectNode document = JsonNodeFactory.instance.objectNode();
    document.put("kind", Kind.PIPELINE.text()).put("name", name).set("spec", spec);
    Optional<Schemas.Fault> fault = Schemas.check(Kind.PIPELINE, document);
    if (fault.isPresent()) {
      throw new IllegalArgumentException(fault.get().message());
    }
    Origin source = spec.has("source") ? source(spec.path("source"), spec.has("objects")) : null;
    return new PipelineSpec(
        name,
        spec.path("site").asText(),
        spec.path("nodes").asText(),
        spec.path("tenant").asText(),
        Priority.parse(spec.path("priority").asText()).orElse(Priority.STANDARD),
        spec.path("concurrency").asInt(source != null && source.isLive() ? 1 : 4),
        spec.path("viewers").asBoolean(),
        source,
        spec.path("steps").valueStream().map(PipelineSpec::step).toList(),
        spec.has("objects") ? ObjectSpec.read(spec) : null,
        spec.path("sinks").valueStream().map(PipelineSpec::sink).toList());
  }

  public boolean readsBroker() {
    return source instanceof Subscription;
  }

  /** Tests whether {@link #nodes} allows a node with these labels. */
  public boolean selects(Map<String, String> labels) {
    return nodes.isEmpty() || LabelExpression.parse(nodes).matches(labels);
  }

  /** The names of all models that the steps may call. */
  public List<String> models() {
    return steps.stream()
        .flatMap(step ->
            step.escalate() == null
                ? Stream.of(step.model())
                : Stream.of(step.model(), step.escalate().model()))
        .toList();
  }

  private static Origin source(JsonNode source, boolean hasObjects) {
    if (source.has("mqtt")) {
      return new Subscription(
          broker(source),
          source.path("topic").asText(),
          texts(source.path("fields")),
          texts(source.path("include")),
          Durations.parse(source.path("expectEvery").asText()).orElse(null));
    }
    return new Video(
        source.has("rtsp") ? URI.create(source.path("rtsp").asText()) : null,
        login(source),
        trust(source),
        source.path("file").asText(),
        source.path("loop").asBoolean(),
        source.path("fps").asDouble(5),
        source.path("width").asInt(1280),
        source.path("rotate").asInt(),
        source.path("decoder").asText(),
        source.path("skipUnchanged").asBoolean(hasObjects));
  }

  private static CameraTrust trust(JsonNode source) {
    boolean stated = source.has("verify") || source.has("ca") || source.has("fingerprint");
    return new CameraTrust(
        stated ? source.path("verify").asBoolean(true) : null,
        source.path("ca").asText(),
        source.path("fingerprint").asText().replace(":", "").toLowerCase(Locale.ROOT));
  }

  private static Broker broker(JsonNode fields) {
    return new Broker(
        URI.create(fields.path("mqtt").asText()),
        login(fields),
        !fields.path("protocol").asText().equals("3.1.1"),
        fields.path("ca").asText(),
        BrokerClient.read(fields));
  }

  private static Login login(JsonNode fields) {
    return new Login(fields.path("username").asText(), fields.path("passwordSecret").asText());
  }

  private static Step step(JsonNode step) {
    JsonNode escalate = step.path("escalate");
    return new Step(
        step.path("model").asText(),
        step.path("input").asText().equals("boxes"),
        step.path("output").asText(),
        escalate.isObject()
            ? new Escalation(
                escalate.path("model").asText(),
                condition(escalate.path("when")),
                Durations.parse(escalate.path("timeout").asText()).orElse(Duration.ofSeconds(5)))
            : null,
        step.has("keep") ? condition(step.path("keep")) : null);
  }

  private static Condition condition(JsonNode condition) {
    return new Condition(
        texts(condition.path("labels")),
        condition.path("scoreAtLeast").asDouble(Double.NEGATIVE_INFINITY),
        condition.path("scoreBelow").asDouble(Double.POSITIVE_INFINITY));
  }

  private static Sink sink(JsonNode sink) {
    return new Sink(
        sink.path("name").asText("sink"),
        sink.has("mqtt")
            ? new Topic(broker(sink), sink.path("topic").asText())
            : new Hook(Webhook.of(sink, "webhook")),
        sink.path("changes").asBoolean(),
        sink.path("snapshot").asBoolean(),
        sink.path("retain").asBoolean() || sink.path("homeAssistant").asBoolean(),
        sink.path("homeAssistant").asBoolean(),
        sink.path("queueMb").asLong(256) << 20);
  }

  private static List<String> texts(JsonNode list) {
    return list.valueStream().map(JsonNode::asText).toList();
  }
}
