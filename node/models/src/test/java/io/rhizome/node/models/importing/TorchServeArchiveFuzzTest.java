// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.importing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.FileTrees;
import io.rhizome.text.ConfigException;
import io.rhizome.text.InputException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The input is a {@code .mar} file. No damage may change the model that comes out of it. */
@Tag("slow")
class TorchServeArchiveFuzzTest {
  private static final ParserContract CONTRACT =
      new ParserContract(
          1 << 20, 200, Set.of(ConfigException.class, InputException.class, ModelException.class));

  /** The start of an ONNX file. */
  private static final byte[] MODEL = "\b\7\22 and the weights of a model".getBytes(UTF_8);

  private static final String MANIFEST =
      """
      {"model":{"modelName":"net","modelVersion":"3.0","serializedFile":"m.onnx","handler":"h.py"}}\
      """;

  @Test
  void readsOrRefusesAnyArchive() throws Exception {
    List<byte[]> valid =
        List.of(archive(MANIFEST, Deflater.NO_COMPRESSION), archive(MANIFEST, Deflater.BEST_SPEED));
    Fuzzer.run(getClass(), TorchServeArchiveFuzzTest::fuzzerTestOneInput, 2_000, valid);
  }

  @Test
  void readsAVersionOfAnyLength() throws Exception {
    String manifest = MANIFEST.replace("3.0", "3" + ".0".repeat(100_000) + ".1");

    assertThat(fuzzerTestOneInput(archive(manifest, Deflater.NO_COMPRESSION))).isTrue();
  }

  private static byte[] archive(String manifest, int level) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
      zip.setLevel(level);
      add(zip, "MAR-INF/MANIFEST.json", manifest.getBytes(UTF_8));
      add(zip, "m.onnx", MODEL);
    }
    return bytes.toByteArray();
  }

  private static void add(ZipOutputStream zip, String name, byte[] content) throws IOException {
    ZipEntry entry = new ZipEntry(name);
    // The present time would give each run other inputs.
    entry.setTime(0);
    zip.putNextEntry(entry);
    zip.write(content);
  }

  public static boolean fuzzerTestOneInput(byte[] input) throws IOException {
    Path folder = Files.createTempDirectory("fuzzed");
    try {
      Path file = Files.write(folder.resolve("net.mar"), input);
      Optional<ServerModel> model =
          CONTRACT.parse(
              input,
              () -> TorchServeArchive.read(file, true, Files.createTempDirectory(folder, "work")));
      model.ifPresent(read -> assertThat(read.file()).hasBinaryContent(MODEL));
      return model.isPresent();
    } finally {
      FileTrees.delete(folder);
    }
  }
}
