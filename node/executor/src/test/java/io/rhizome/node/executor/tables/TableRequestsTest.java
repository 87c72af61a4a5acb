// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class TableRequestsTest {
  private static final TableRequests MATRIX =
      requests(true, "X:FP64[-1,2]", numbers("age"), numbers("article", 400638133.0, 7.0));

  private static TableColumn numbers(String name, Double... categories) {
    return new TableColumn(
        name,
        false,
        categories.length == 0,
        false,
        false,
        0,
        1e300,
        Set.of(),
        Set.of(),
        new TreeSet<>(),
        new TreeSet<>(List.of(categories)));
  }

  private static TableRequests requests(boolean matrix, String input, TableColumn... columns) {
    return new TableRequests(
        new TableSchema(matrix, List.of(columns), List.of()), List.of(TensorSpec.parse(input)));
  }

  private static Tensor tensor(String declared, Number... values) {
    Tensor tensor = Tensors.zeros(TensorSpec.parse(declared), 1, 1);
    ByteBuffer data = tensor.data().duplicate().order(ByteOrder.LITTLE_ENDIAN);
    for (Number value : values) {
      switch (tensor.datatype()) {
        case FP32 -> data.putFloat(value.floatValue());
        case INT64 -> data.putLong(value.longValue());
        default -> data.putDouble(value.doubleValue());
      }
    }
    return tensor;
  }

  @Test
  void readsFp32AsTheDecimalOrCategoryThatTheClientMeant() throws Exception {
    assertThat(MATRIX.toInputs(List.of(tensor("input-0:FP32[1,2]", 26.1, 400638133))))
        .containsExactly(tensor("X:FP64[1,2]", 26.1, 400638133));
  }

  @Test
  void joinsNamedColumnsOfAnyTypeAndOrder() throws Exception {
    List<Tensor> columns =
        List.of(
            tensor("article:INT64[2]", 7, 7),
            tensor("other:FP32[2]"),
            tensor("age:FP64[2,1]", 30, 40));

    assertThat(MATRIX.toInputs(columns)).containsExactly(tensor("X:FP64[2,2]", 30, 7, 40, 7));
    assertThatThrownBy(() -> MATRIX.toInputs(columns.subList(0, 2)))
        .hasMessageContaining("'age' is missing");
    assertThatThrownBy(() -> MATRIX.toInputs(List.of(columns.get(0), tensor("age:FP64[3]"))))
        .hasMessageContaining("expected 3 rows");
  }

  @Test
  void namesTheRowAndColumnThatTheOriginalRefuses() {
    assertThatThrownBy(() -> MATRIX.toInputs(List.of(tensor("X:FP64[2,2]", 1, 7, Double.NaN, 7))))
        .hasMessageStartingWith("row 1, column 'age': the value is missing");
    assertThatThrownBy(() -> MATRIX.toInputs(List.of(tensor("X:FP64[1,2]", -3, 7))))
        .hasMessageEndingWith("does not take -3; send a number of at least 0");
    assertThatThrownBy(() -> MATRIX.toInputs(List.of(tensor("X:FP64[1,2]", 1, 400638134))))
        .hasMessageStartingWith("row 0, column 'article': 400638134 is an unknown category");
  }

  @Test
  void refusesARoundedIdThatCouldBeEitherOfTwo() throws Exception {
    long id = (1L << 60) + 1;
    TableRequests ids =
        requests(
            false,
            "id:INT64[-1,1]",
            new TableColumn(
                "id",
                false,
                true,
                false,
                false,
                0,
                0,
                Set.of(),
                Set.of(),
                new TreeSet<>(List.of(id, id + 1, 2 * id)),
                new TreeSet<>()));

    assertThat(ids.toInputs(List.of(tensor("id:FP32[1]", 2 * id))))
        .containsExactly(tensor("id:INT64[1,1]", 2 * id));
    assertThatThrownBy(() -> ids.toInputs(List.of(tensor("id:FP64[1]", id))))
        .hasMessageContaining("send it as INT64");
    long unseen = (long) Math.nextUp((double) (2 * id));
    assertThat(ids.toInputs(List.of(tensor("id:FP64[1]", unseen))))
        .containsExactly(tensor("id:INT64[1,1]", unseen));
  }

  @Test
  void refusesAnFp32ThatTwoCategoriesShare() {
    TableRequests close =
        requests(true, "X:FP64[-1,1]", numbers("article", 400638133.0, 400638134.0));
    assertThatThrownBy(() -> close.toInputs(List.of(tensor("X:FP32[1,1]", 400638133))))
        .hasMessageContaining("send it as FP64");
  }

  @Test
  void tellsTheMemoryOfAWidenedCopy() {
    assertThat(MATRIX.copiedBytes(List.of(tensor("X:INT8[5,2]")))).isEqualTo(80);
    assertThat(MATRIX.copiedBytes(List.of(tensor("X:FP64[5,2]")))).isZero();
  }

  @Test
  void lowersAFinalSigmaAndADottedIAsPythonDoes() throws Exception {
    Tensor texts = ByteStrings.ofTexts("text", List.of(2L), List.of("ΑΣΟΣ-Α Σ ΑΣ.Α ΑΣ1Α", "İptal"));

    assertThat(ByteStrings.texts(SpecialCapitals.lower(texts)))
        .containsExactly("ΑΣΟς-Α Σ ΑΣ.Α Ας1Α", "i\u0307ptal");
  }
}
