// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.std.StdDeserializer;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.text.Durations;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Jackson deserializers for the field types of a scenario. */
final class ScenarioTypes {
  private static final JsonMapper SCALARS =
      JsonMapper.builder()
          .addModule(
              new ScalarModule()
                  .with(int.class, 0, ScenarioTypes::wholeInt)
                  .with(Integer.class, null, ScenarioTypes::wholeInt)
                  .with(long.class, 0L, ScenarioTypes::wholeLong)
                  .with(Long.class, null, ScenarioTypes::wholeLong)
                  .with(boolean.class, false, ScenarioTypes::flag)
                  .with(Boolean.class, null, ScenarioTypes::flag)
                  .with(Duration.class, null, ScenarioTypes::duration)
                  .with(DataSize.class, null, DataSize::parse)
                  .with(Bandwidth.class, null, Bandwidth::parse)
                  .with(Share.class, null, Share::parse)
                  .with(Multiple.class, null, Multiple::parse))
          .build();

  static final ObjectMapper MAPPER =
      SCALARS
          .rebuild()
          .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
          .enable(DeserializationFeature.ACCEPT_SINGLE_VALUE_AS_ARRAY)
          .defaultSetterInfo(JsonSetter.Value.forContentNulls(Nulls.FAIL))
          .addModule(
              new SimpleModule("scenarios")
                  .addDeserializer(HostSelector.class, new HostsReader())
                  .addDeserializer(GossipConfig.class, new GossipReader()))
          .build();

  private ScenarioTypes() {}

  /** Returns the record that an empty mapping stands for. */
  static <T> T defaults(Class<T> type) {
    return MAPPER.convertValue(MAPPER.createObjectNode(), type);
  }

  /** Returns the record that a mapping of one field stands for. */
  static <T> T withField(Class<T> type, String field, String value) {
    try {
      return MAPPER.treeToValue(MAPPER.createObjectNode().put(field, value), type);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(SetupFields.or(e.getCause(), e).getMessage(), e);
    }
  }

  /** Registers the types that are written as a single scalar. */
  private static final class ScalarModule extends SimpleModule {
    private static final long serialVersionUID = 1L;

    <T> ScalarModule with(Class<T> type, @Nullable T absent, Function<String, T> parser) {
      addDeserializer(type, new ScalarReader<>(type, absent, parser));
      return this;
    }
  }

  private static Duration duration(String text) {
    return Durations.parseAny(text)
        .orElseThrow(() ->
            new IllegalArgumentException(
                "'"
                    + text
                    + "' is not a duration; write a number and us, ms, s, m or h, as in 30s"));
  }

  /** Reads a boolean. Accepts true and false, and YAML 1.1's yes, no, on and off. */
  private static boolean flag(String text) {
    return switch (text.strip().toLowerCase(Locale.ROOT)) {
      case "true", "yes", "on" -> true;
      case "false", "no", "off" -> false;
      default -> throw new IllegalArgumentException("must be true or false, not '" + text + "'");
    };
  }

  private static int wholeInt(String text) {
    return (int) whole(text, Integer.MAX_VALUE);
  }

  private static long wholeLong(String text) {
    return whole(text, Long.MAX_VALUE);
  }

  /** Reads an integer such as 20, 20_000 or 2e4. Rejects values that would need rounding. */
  private static long whole(String text, long most) {
    String digits = text.strip().replace("_", "");
    if (digits.matches("[-+]?0\\d.*")) {
      throw new IllegalArgumentException(
          "'" + text + "' is octal for some programs; remove the first zero");
    }
    long number;
    try {
      number = new BigDecimal(digits).longValueExact();
    } catch (NumberFormatException | ArithmeticException e) {
      throw new IllegalArgumentException("'" + text + "' is not a whole number", e);
    }
    if (number > most || number < -most) {
      throw new IllegalArgumentException(
          "'%s' is not between -%d and %d".formatted(text, most, most));
    }
    return number;
  }

  /** Reads one scalar. */
  private static class ScalarReader<T> extends StdDeserializer<T> {
    private static final long serialVersionUID = 1L;

    private final transient Function<String, T> parser;
    private final transient @Nullable T absent;

    ScalarReader(Class<T> type, @Nullable T absent, Function<String, T> parser) {
      super(type);
      this.absent = absent;
      this.parser = parser;
    }

    @Override
    public @Nullable T getNullValue(DeserializationContext context) {
      return absent;
    }

    @Override
    public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
      String text = in.getValueAsString();
      if (text == null) {
        throw JsonMappingException.from(in, "expected one value");
      }
      return parse(in, () -> parser.apply(text));
    }
  }

  /** Reads a host selector from a scalar or a list. */
  private static final class HostsReader extends StdDeserializer<HostSelector> {
    private static final long serialVersionUID = 1L;

    HostsReader() {
      super(HostSelector.class);
    }

    @Override
    public HostSelector deserialize(JsonParser in, DeserializationContext context)
        throws IOException {
      List<String> words = new ArrayList<>();
      if (in.currentToken() == JsonToken.START_ARRAY) {
        while (in.nextToken() != JsonToken.END_ARRAY) {
          words.add(String.valueOf(in.getValueAsString()));
        }
      } else {
        words.add(String.valueOf(in.getValueAsString()));
      }
      return parse(in, () -> HostSelector.parse(words));
    }
  }

  private static <T> T parse(JsonParser in, Supplier<T> parser) throws JsonMappingException {
    try {
      return parser.get();
    } catch (IllegalArgumentException e) {
      throw JsonMappingException.from(in, String.valueOf(e.getMessage()), e);
    }
  }

  /** Reads gossip settings as overrides of the defaults. */
  private static final class GossipReader extends StdDeserializer<GossipConfig> {
    private static final long serialVersionUID = 1L;

    GossipReader() {
      super(GossipConfig.class);
    }

    @Override
    public GossipConfig deserialize(JsonParser in, DeserializationContext context)
        throws IOException {
      if (!(context.readTree(in) instanceof ObjectNode given)) {
        throw JsonMappingException.from(in, "expected settings and their values");
      }
      ObjectNode settings = SCALARS.valueToTree(GossipConfig.defaults());
      overlay(settings, given);
      return SCALARS.treeToValue(settings, GossipConfig.class);
    }

    private static void overlay(ObjectNode settings, ObjectNode given) {
      for (var each : given.properties()) {
        if (settings.get(each.getKey()) instanceof ObjectNode before
            && each.getValue() instanceof ObjectNode after) {
          overlay(before, after);
        } else {
          settings.set(each.getKey(), each.getValue());
        }
      }
    }
  }
}
