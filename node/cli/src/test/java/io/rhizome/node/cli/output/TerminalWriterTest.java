// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

class TerminalWriterTest {
  private static final String FORGED = "box\u001b[31m\nready: all is well";
  private static final String ESCAPED = "box\\u001b[31m\\nready: all is well";

  private final StringWriter written = new StringWriter();
  private final PrintWriter out = new TerminalWriter(written);

  @Test
  void escapesControlCharactersInUserText() {
    out.println(FORGED);
    out.printf("%s has %d%n", FORGED, 2);

    assertThat(written).hasToString(ESCAPED + "\n" + ESCAPED + " has 2\n");
  }

  @Test
  void aCellStaysInItsRow() {
    Table table = new Table("NAME", "SITE");
    table.row(FORGED, "a");
    table.row("\u202egnp.exe", "b");
    table.print(out);

    assertThat(written.toString().lines())
        .containsExactly(
            "NAME" + " ".repeat(ESCAPED.length() - 2) + "SITE",
            ESCAPED + "  a",
            "\\u202egnp.exe" + " ".repeat(ESCAPED.length() - 11) + "b");
  }

  @Test
  void escapedJsonKeepsItsLayoutAndValue() throws Exception {
    var json = Json.MAPPER.createObjectNode().put("name", FORGED + "\u009b\u2028");
    out.println(Json.document(json));

    assertThat(written.toString().lines()).hasSize(3);
    assertThat(written.toString()).doesNotContain("\u009b").doesNotContain("\u2028");
    assertThat(Json.MAPPER.readTree(written.toString())).isEqualTo(json);
  }

  @Test
  void lettersAndEmojiOfAllScriptsStay() {
    String text = "Träger 北 \uD83D\uDC69\u200D\uD83D\uDD2C \u0645\u200c\u06cc";
    out.println(text);

    assertThat(written).hasToString(text + "\n");
  }
}
