// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.fasterxml.jackson.dataformat.yaml.util.StringQuotingChecker;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.text.InputException;
import io.rhizome.text.YamlDocument;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.nodes.NodeId;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * Reads and writes resources as YAML. The parser rejects tags, anchors, aliases, duplicate keys and
 * excessive depth or size. An {@link InputException} names the file, line and field.
 */
public final class ResourceYaml {
  static final int MAX_DEPTH = 16;

  /** Policy cannot hold a longer document, and a schema would keep an error for each value. */
  private static final int MAX_CHECKED_CHARS = 2 * PolicyLimits.MAX_BODY_BYTES;

  /**
   * A name as {@code ollama list} shows it. {@code digits:2} is none, because it more likely means
   * a version.
   */
  private static final Pattern OLLAMA_NAME =
      Pattern.compile(
          "(?i)(?!library/|registry\\.ollama\\.ai/)\\w[\\w./-]*:(?!v?\\d+$)\\w[\\w.-]*");

  private static final YAMLMapper WRITER =
      YAMLMapper.builder(YAMLFactory.builder().stringQuotingChecker(new Quoting()).build())
          .disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER)
          .enable(YAMLGenerator.Feature.MINIMIZE_QUOTES)
          .enable(YAMLGenerator.Feature.ALWAYS_QUOTE_NUMBERS_AS_STRINGS)
          .enable(StreamWriteFeature.WRITE_BIGDECIMAL_AS_PLAIN)
          .build();
  private static final JsonMapper BODIES =
      JsonMapper.builder()
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  private ResourceYaml() {}

  /** Reads every document; {@code file} is its name in messages. Empty documents are left out. */
  public static List<ResourceDocument> parse(String file, String text) {
    return YamlDocument.parseAll(file, text, YamlDocument.Scalars.JSON).stream()
        .map(ResourceYaml::document)
        .toList();
  }

  private static ResourceDocument document(YamlDocument yaml) {
    ObjectNode document = yaml.root();
    JsonNode kindText = document.path("kind");
    if (!kindText.isTextual()) {
      throw yaml.refuse("/kind", "'kind' is missing, such as: kind: Model");
    }
    Kind kind;
    try {
      kind = Kind.parse(kindText.asText());
    } catch (IllegalArgumentException e) {
      throw new InputException(yaml.at("/kind") + e.getMessage(), e);
    }
    int chars = document.toString().length();
    if (chars > MAX_CHECKED_CHARS) {
      throw yaml.refuse(
          "",
          "the document has %d characters as JSON; a resource has at most %d bytes"
              .formatted(chars, PolicyLimits.MAX_BODY_BYTES));
    }
    useMeshNames(kind, document.path("spec"));
    Schemas.check(kind, document)
        .ifPresent(fault -> {
          throw yaml.refuse(fault.pointer(), fault.message());
        });
    if (kind == Kind.PLACEMENT && !document.path("spec").has("mode")) {
      // The stored default tells this document from those that earlier releases stored without
      // effect.
      document.withObjectProperty("spec").put("mode", "enforce");
    }
    JsonNode version = document.path("version");
    return new ResourceDocument(
        yaml.at(""),
        new ResourceKey(kind.text(), document.path("name").asText()),
        version.isMissingNode() ? OptionalLong.empty() : OptionalLong.of(version.asLong()),
        CanonicalJson.text(document.path("spec")));
  }

  /** Replaces Ollama's names of models with the mesh's. */
  private static void useMeshNames(Kind kind, JsonNode spec) {
    String field = kind == Kind.PLACEMENT || kind == Kind.MODEL ? "model" : "models";
    if ((kind == Kind.TENANT || kind == Kind.MODEL)
        && spec.path(kind == Kind.MODEL ? "fallback" : field) instanceof ArrayNode names) {
      for (int i = 0; i < names.size(); i++) {
        names.set(i, meshName(names.get(i)));
      }
    }
    if ((kind == Kind.PLACEMENT || kind == Kind.ROUTE || kind == Kind.MODEL)
        && spec instanceof ObjectNode fields
        && fields.has(field)) {
      fields.set(field, meshName(fields.get(field)));
    }
  }

  private static JsonNode meshName(JsonNode name) {
    return OLLAMA_NAME.matcher(name.asText()).matches()
        ? TextNode.valueOf(ModelNaming.meshName(name.asText()))
        : name;
  }

  /** A resource as a document that {@link #parse} takes, its version included. */
  public static String print(Resource resource) {
    return print(resource.key(), OptionalLong.of(resource.version()), resource.body());
  }

  /** A document that {@link #parse} takes. */
  public static String print(ResourceKey key, OptionalLong version, String body) {
    ObjectNode document = WRITER.createObjectNode();
    document.put("kind", key.kind()).put("name", key.name());
    version.ifPresent(number -> document.put("version", number));
    try {
      document.set("spec", RetiredFields.remove(key.kind(), BODIES.readTree(body)));
      // Quote multi-line strings. Block scalars lose characters that only some parsers treat as
      // line breaks.
      return body.contains("\\n")
          ? WRITER
              .writer()
              .without(YAMLGenerator.Feature.MINIMIZE_QUOTES)
              .writeValueAsString(document)
          : WRITER.writeValueAsString(document);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(key + " is not JSON in policy", e);
    }
  }

  /** Quotes strings that some YAML version would read as another type. */
  private static final class Quoting extends StringQuotingChecker.Default {
    private static final long serialVersionUID = 1L;
    private static final Resolver TYPES = new Resolver();
    private static final Pattern UNUSUAL = Pattern.compile("[^\\p{L}\\p{M}\\p{N} -~]");

    @Override
    public boolean needToQuoteName(String name) {
      return super.needToQuoteName(name) || isNotText(name);
    }

    @Override
    public boolean needToQuoteValue(String value) {
      return super.needToQuoteValue(value) || isNotText(value);
    }

    private static boolean isNotText(String text) {
      return !TYPES.resolve(NodeId.scalar, text, true).equals(Tag.STR)
          || UNUSUAL.matcher(text).find();
    }
  }
}
