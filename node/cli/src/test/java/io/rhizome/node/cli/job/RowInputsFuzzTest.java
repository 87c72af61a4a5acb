// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.client.calls.JobInput;
import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.store.TensorSpec;
import io.rhizome.text.ConfigException;
import io.rhizome.text.InputException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The input is a job's table of numbers. Covers the readers of tables and numbers too. */
@Tag("slow")
class RowInputsFuzzTest {
  private static final ParserContract CONTRACT =
      new ParserContract(8 << 20, 3_000, Set.of(ConfigException.class, InputException.class));

  private static final List<ModelMetadataResponse> MODELS =
      List.of(model("X:FP32[-1,3]"), model("a:FP64[-1,1]", "b:INT64[-1,1]", "c:BYTES[-1,1]"));

  @Test
  void readsOrRefusesAnyTable() throws Exception {
    Fuzzer.run(
        getClass(),
        RowInputsFuzzTest::fuzzerTestOneInput,
        1_000,
        Fuzzer.utf8(
            "a,b,c\n1.5,2,\"Zürich, \"\"old\"\"\"\nNA,true,\n",
            "\uFEFFsep=;\r\na;b;c\r\n1.234,5;−2;3e-4\r\n",
            "1\t.5\t1 000\n\n4\tnull\t+6\n"));
  }

  private static ModelMetadataResponse model(String... inputs) {
    ModelMetadataResponse.Builder model = ModelMetadataResponse.newBuilder().setName("trees");
    for (String input : inputs) {
      TensorSpec spec = TensorSpec.parse(input);
      model
          .addInputsBuilder()
          .setName(spec.name())
          .setDatatype(spec.datatype().name())
          .addAllShape(spec.shape());
    }
    return model.build();
  }

  public static boolean fuzzerTestOneInput(byte[] input) throws IOException {
    Path file = Files.createTempFile("fuzzed", ".csv");
    try {
      Files.write(file, input);
      boolean accepted = false;
      for (ModelMetadataResponse model : MODELS) {
        accepted |= CONTRACT.parse(input, () -> readRows(file, model)).isPresent();
      }
      return accepted;
    } finally {
      Files.delete(file);
    }
  }

  /** Opening a table converts all of its rows. */
  private static long readRows(Path file, ModelMetadataResponse model) throws IOException {
    try (JobInput rows =
        JobInputs.open(
            file.toString(), "", InputStream.nullInputStream(), () -> model, warning -> {})) {
      return rows.bytes();
    }
  }
}
