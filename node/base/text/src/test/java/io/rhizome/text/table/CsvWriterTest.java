// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CsvWriterTest {
  @ParameterizedTest
  @ValueSource(
      strings = {"", "12.5", "-12.5", "-.5", "-1.234.567", "-1,5", "-1e-3", "a=b", "größe"})
  void keepsNumbersAndTexts(String cell) {
    assertThat(CsvWriter.text(cell)).isEqualTo(cell);
  }

  @ParameterizedTest
  @ValueSource(strings = {"-", "-.", "-..5", "-1+2", "-1-2", "-1é", "=1", "+A1", "@a", " =1"})
  void marksWhatASpreadsheetWouldEvaluate(String cell) {
    assertThat(CsvWriter.text(cell)).isEqualTo("'" + cell);
  }

  @ParameterizedTest
  @ValueSource(chars = {0x1b, 0x7f, 0x9b})
  void escapesControlCodes(char code) {
    assertThat(CsvWriter.text("1" + code)).doesNotContain(String.valueOf(code));
  }

  @Test
  void quotesOnlyCellsThatASpreadsheetWouldSplit() {
    StringWriter row = new StringWriter();

    CsvWriter.row(new PrintWriter(row), List.of("1.5", "é €", "a,", "b;", "c\t", "d\n", "\"", ""));

    assertThat(row.toString())
        .isEqualTo("1.5,é €,\"a,\",\"b;\",\"c\t\",\"d\n\",\"\"\"\"," + System.lineSeparator());
  }
}
