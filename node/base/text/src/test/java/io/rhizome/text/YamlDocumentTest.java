// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.text.YamlDocument.Scalars;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class YamlDocumentTest {
  @Test
  void knowsTheLineOfEachValue() {
    YamlDocument yaml =
        YamlDocument.parse("f", "# one\na: 1\nlist:\n  - x/y: 2\n    z:\n      - 3\n      - 4\n");

    assertThat(yaml.at("")).isEqualTo("f:2: ");
    assertThat(yaml.at("/list/0/x~1y")).isEqualTo("f:4: ");
    assertThat(yaml.at("/list/0/z/1")).isEqualTo("f:7: ");
    assertThat(yaml.at("/list/0/absent/too")).isEqualTo("f:4: ");
    assertThat(YamlDocument.dotted("/list/0/x~1y")).isEqualTo("list[0].x/y");
  }

  @Test
  void scalarsAreTextAsItWasWritten() {
    YamlDocument yaml = YamlDocument.parse("f", "a: 007\nb: 1.50\nc: no\nd: 22:00\ne:\nf: ''\n");

    assertThat(yaml.root())
        .hasToString(
            "{\"a\":\"007\",\"b\":\"1.50\",\"c\":\"no\",\"d\":\"22:00\",\"e\":null,\"f\":\"\"}");
  }

  @Test
  void scalarsAreJsonWhereAllYamlVersionsAgree() {
    String text = "a: 7\nb: 1.50\nc: True\nd: '007'\ne: null\nf: 2026-12-22\n";

    assertThat(YamlDocument.parseAll("f", text, Scalars.JSON))
        .extracting(yaml -> yaml.root().toString())
        .containsExactly(
            "{\"a\":7,\"b\":1.50,\"c\":true,\"d\":\"007\",\"e\":null,\"f\":\"2026-12-22\"}");
  }

  @ParameterizedTest
  @CsvSource({
    "007", "0x10", "1_000", "22:00", "1:30.5", "no", "On", "1e19", "1e-19", ".inf", "12e03"
  })
  void scalarsThatYamlVersionsReadDifferentlyNeedQuotes(String scalar) {
    assertThatThrownBy(() -> YamlDocument.parseAll("f", "a: " + scalar, Scalars.JSON))
        .isInstanceOf(InputException.class)
        .hasMessageStartingWith("f:1: 'a': write ")
        .hasMessageEndingWith(", or \"" + scalar + "\" in quotes if it is text");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a: 1; b: 2; a: 3|f:3: key 'a' appears twice",
        "- a|f:1: expected 'key: value' lines",
        "a: 1; ---; a: 2|f:3: a second document begins here",
        "a:; \tb: 1|f:2:1: found character '\\t(TAB)' that cannot start any token",
        "a:\u00a01|f:1: there is a no-break space",
        "a: 1; \u00a0b: 1|f:2: there is a no-break space",
        "a: 1; b:\u00a01; c: 1|f:2: there is a no-break space",
        "a:\u00a01; b: 2|f:1: there is a no-break space",
        "a: “b”|f:1: “b” has typographic quotes",
        "```yaml; a: 1; ```|f:1: this line is the fence around quoted code; remove it",
        "a: \"x; b: 1; c: 1|f:3:5: found unexpected end of stream, while scanning a quoted scalar"
            + " that begins in line 1",
        "a: x\u0007y|f:1: the character U+0007 is not allowed; remove it",
        "a: &x [1]; b: *x|f: aliases of lists and mappings are not allowed; write them out",
        "a: &x {b: 1}; <<: *x|f: aliases of lists and mappings are not allowed",
        "a: !secret x|f:1: tags such as '!secret' are not allowed",
      })
  void rejectsInvalidOrUnsupportedYamlWithAClearMessage(String text, String message) {
    assertThatThrownBy(() -> YamlDocument.parse("f", text.replace("; ", "\n")))
        .isInstanceOf(InputException.class)
        .hasMessageStartingWith(message);
  }

  @Test
  void acceptsAllLineEndingsAndBlankLines() {
    for (String end : List.of("\n", "\r\n", "\r")) {
      String text = "---\na: 1\n  \nb: # none\n  - 2 \n\n\n".replace("\n", end);
      assertThat(YamlDocument.parse("f", text).root()).hasToString("{\"a\":\"1\",\"b\":[\"2\"]}");
    }
  }

  @Test
  void rejectsAKeyThatWouldBeCopiedForEveryValueBelowIt() {
    assertThatThrownBy(() -> YamlDocument.parse("f", "a: 1\n? " + "k".repeat(1_025) + "\n: [0, 0]"))
        .isInstanceOf(InputException.class)
        .hasMessage("f:2: a key has 1025 characters; the limit is 1024");
  }
}
