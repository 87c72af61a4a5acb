// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text.table;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SavedNumbersTest {
  @ParameterizedTest
  @CsvSource({"-1e300, is too large", "inf, is too large", "forty, is not a number"})
  void namesWhyACellIsRefused(String cell, String cause) {
    assertThatThrownBy(() -> new SavedNumbers("rows.csv", ',').parse(cell, 7, "column 'income':"))
        .hasMessageContaining("rows.csv:7: column 'income': '%s' %s", cell, cause);
  }
}
