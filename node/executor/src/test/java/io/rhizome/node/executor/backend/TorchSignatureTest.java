// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import static io.rhizome.node.executor.ModelFixtures.RESOURCES;
import static io.rhizome.node.executor.ModelFixtures.floats;
import static io.rhizome.node.executor.ModelFixtures.manifest;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@code pair.pt} with other source code in it, under various declared names. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs libtorch")
class TorchSignatureTest {
  private static final String SOURCE =
      """
      class Inner(Module):
        __parameters__ = []
        __buffers__ = []
        def forward(self: __torch__.Inner,
          discount: Tensor,
          price: Tensor) -> Tensor:
          return price
      class Pair(Module):
        __parameters__ = []
        __buffers__ = []
        training : bool
        _is_full_backward_hook : Optional[bool]
        def forward(self: __torch__.Pair,
          price: Tensor,
          discount: Tensor,
          tax: Optional[Tensor]=None,
          note: str="a, b: c") -> __torch__.Bill:
          return __torch__.Bill(torch.sub(price, discount), price)
      class Bill(NamedTuple):
        net : Tensor
        gross : Tensor
      """;

  @TempDir Path folder;

  @Test
  void readsTheNamesOfTheRootModule() throws Exception {
    assertThat(TorchSignature.read(RESOURCES.resolve("pair.pt")))
        .isEqualTo(new TorchSignature(List.of("a", "b"), List.of(), false));
    assertThat(TorchSignature.read(write(SOURCE.getBytes(UTF_8))))
        .isEqualTo(
            new TorchSignature(
                List.of("price", "discount", "tax", "note"), List.of("net", "gross"), false));
  }

  @ParameterizedTest
  @CsvSource({
    "price discount, 100, 5, net gross, 95, 100",
    "discount price, 5, 100, net gross, 95, 100",
    "DISCOUNT Price, 5, 100, gross net, 100, 95",
    "first second, 100, 5, y z, 95, 100",
    "price rebate, 100, 5, y gross, 95, 100"
  })
  void bindsByNameOrElseByPosition(
      String inputs, float a, float b, String outputs, float first, float second) throws Exception {
    assertThat(run(inputs, a, b, outputs))
        .extracting(output -> floats(output)[0])
        .containsExactly(first, second);
  }

  @ParameterizedTest
  @CsvSource({
    "discount cost, net gross, input 'discount' is declared as number 1",
    "price tax, net gross, input 'tax' is declared as number 2",
    "price discount, total net, output 'net' is declared as number 2"
  })
  void refusesNamesThatContradictTheirPositions(String inputs, String outputs, String message) {
    assertThatThrownBy(() -> run(inputs, 1, 2, outputs)).hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource({"input, input0, input0 input1, 0", "x0, x1, x1 x2, 0", "x0, x1, x1 x0, 1"})
  void acceptsNamesThatCountFromAnotherNumber(
      String first, String second, String declared, int position) throws Exception {
    Manifest manifest = manifest("pytorch", "bill.pt", specs(declared), specs("y"));

    assertThat(
            new TorchSignature(List.of(first, second), List.of(), false)
                .bindInputs(manifest.inputs()))
        .containsExactly(position, 1 - position);
  }

  @Test
  void takesADictionaryAndGivesTheOutputThatTritonsNameNumbers() throws Exception {
    String source =
        SOURCE
            .replaceFirst("price: Tensor,\\s+discount: Tensor", "x: Dict[str, Tensor]")
            .replace("torch.sub(price, discount), price", "x[\"a\"], x[\"b\"]");

    assertThat(run(source, "b a", 5, 7, "OUTPUT__1"))
        .extracting(output -> floats(output)[0])
        .containsExactly(5f);
  }

  @Test
  void survivesDamagedSourceCode() throws Exception {
    for (int seed = 0; seed < 200; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      byte[] source = SOURCE.getBytes(UTF_8);
      for (int i = 0; i < 10; i++) {
        source[random.nextInt(source.length)] = source[random.nextInt(source.length)];
      }
      Path file = write(source);
      assertThatCode(() -> TorchSignature.read(file))
          .as("seed %d", seed)
          .doesNotThrowAnyException();
    }
  }

  private List<Tensor> run(String inputs, float a, float b, String outputs) throws Exception {
    return run(SOURCE, inputs, a, b, outputs);
  }

  private List<Tensor> run(String source, String inputs, float a, float b, String outputs)
      throws Exception {
    write(source.getBytes(UTF_8));
    Manifest manifest = manifest("pytorch", "bill.pt", specs(inputs), specs(outputs));
    TorchBackend backend = new TorchBackend();
    backend.start();
    try (LoadedModel model = backend.load(manifest, folder, Device.CPU)) {
      return model.run(
          List.of(
              floats(manifest.inputs().get(0).name(), List.of(1L), a),
              floats(manifest.inputs().get(1).name(), List.of(1L), b)));
    }
  }

  private static String specs(String names) {
    return names.replaceAll("\\w+", "$0:FP32[1]");
  }

  private Path write(byte[] source) throws IOException {
    Path file = folder.resolve("bill.pt");
    try (ZipFile pair = new ZipFile(RESOURCES.resolve("pair.pt").toFile());
        ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(file))) {
      for (ZipEntry entry : pair.stream().toList()) {
        out.putNextEntry(new ZipEntry(entry.getName()));
        out.write(
            entry.getName().endsWith(".py") ? source : pair.getInputStream(entry).readAllBytes());
      }
    }
    return file;
  }
}
