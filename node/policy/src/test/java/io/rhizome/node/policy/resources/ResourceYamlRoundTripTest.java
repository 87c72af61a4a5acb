// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.ResourceKey;
import java.math.BigDecimal;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that {@code apply} reads the output of {@code get -o yaml} as the same resource. */
class ResourceYamlRoundTripTest {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  /** Texts that some version of YAML reads as numbers, booleans, dates, marks or nothing. */
  private static final List<String> AWKWARD =
      List.of(
          ("22:00 08:00 1:30 12:30:45 1:30.5 -1:30 << = ~ null Null NULL true True yes Yes no NO on"
                  + " Off y n 0 007 010 0x1F 0b11 0o17 1_000 +1 -0 1e3 1E-3 1.0 .5 5. .inf -.Inf .NaN"
                  + " 2026-12-22 2026-12-22T10:00:00Z - -- --- ... ? : , [ ] { } # & * ! | > ' \" % @ `"
                  + " a: :a a:b #a a#b a, [a] {a} &a *a !a !!str |- >+ %a @a `a` ?a -a - \\ \\n 'a' \"a\""
                  + " Größe 还 😀 “a” ‘a’ \u00a0 \u00a0a a\u00a0 a:\u00a0b \u200b \u0085 \u2028 \uFEFF \u007f")
              .split(" "));

  private static final List<String> PARTS =
      List.of(" ", "  ", "\n", "\n\n", "\t", "\r", "\r\n", ": ", " #", "- ", "a", "b c", "é", "");

  @Test
  void awkwardStringsRoundTrip() {
    for (String text : AWKWARD) {
      comesBack(text);
    }
    PARTS.forEach(ResourceYamlRoundTripTest::comesBack);
  }

  @Test
  void combinationsOfAwkwardStringsRoundTrip() {
    Random random = new Random(1);
    for (int i = 0; i < 3_000; i++) {
      StringBuilder text = new StringBuilder();
      for (int parts = 1 + random.nextInt(5); parts > 0; parts--) {
        List<String> from = random.nextBoolean() ? AWKWARD : PARTS;
        text.append(from.get(random.nextInt(from.size())));
      }
      comesBack(text.toString());
    }
  }

  @Test
  void numbersRoundTripExactly() {
    for (String number : List.of("0", "12.50", "0.0000001", "-3", "123456789012345678", "0.1")) {
      ObjectNode spec = placement();
      spec.withArray("overrides")
          .addObject()
          .putObject("parameters")
          .put("a", new BigDecimal(number));
      comesBack(spec);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "0.40,0.4",
    "2.0,2",
    "10.00,10",
    "1e1,10",
    "0.0,0",
    ".5,0.5",
    "2.5e-03,0.0025",
    "0.00000010,1E-7"
  })
  void everyFormOfANumberGivesOneBodyThatVotersAccept(String written, String stored)
      throws PolicyException {

    ResourceDocument site =
        ResourceYaml.parse(
                "f",
                "{kind: Site, name: a, spec: {tier: edge, region: eu, pricePerHour: %s}}"
                    .formatted(written))
            .get(0);

    assertThat(site.body()).contains("\"pricePerHour\":" + stored + ",");
    new ResourceRules().check(Change.put(site.key(), site.body(), Change.ABSENT));
  }

  @Test
  void votersAcceptTrailingZerosInABodyThatAProgramWrote() {
    String body = "{\"pricePerHour\":0.40,\"region\":\"eu\",\"tier\":\"edge\"}";
    Change change = Change.put(new ResourceKey("Site", "a"), body, Change.ABSENT);

    assertThatCode(() -> new ResourceRules().check(change)).doesNotThrowAnyException();
  }

  private static void comesBack(String text) {
    ObjectNode spec = placement();
    spec.withArray("overrides").addObject().putObject("parameters").put("a", text).put(text, "a");
    comesBack(spec);
  }

  private static void comesBack(ObjectNode spec) {
    String body = CanonicalJson.text(spec);
    ResourceKey key = new ResourceKey("Placement", "p");
    String yaml = ResourceYaml.print(key, OptionalLong.of(7), body);

    assertThat(ResourceYaml.parse("f", yaml))
        .as(yaml)
        .extracting(ResourceDocument::body)
        .containsExactly(body);
  }

  private static ObjectNode placement() {
    return JSON.objectNode().put("model", "m").put("mode", "plan").put("nodes", "tier = edge");
  }
}
