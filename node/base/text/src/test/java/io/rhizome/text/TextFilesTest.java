// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TextFilesTest {
  private static final String TEXT = "name: Größe\r\nabout: 还 😀\n";

  @ParameterizedTest
  @CsvSource({"UTF-8", "UTF-16LE", "UTF-16BE"})
  void readsUnicodeWithAByteOrderMark(Charset charset) {
    assertThat(TextFiles.decode("f", ("\uFEFF" + TEXT).getBytes(charset))).isEqualTo(TEXT);
  }

  @ParameterizedTest
  @CsvSource({"UTF-16LE", "UTF-16BE", "UTF-32LE", "X-UTF-32LE-BOM", "X-UTF-32BE-BOM"})
  void refusesWideCharactersThatWouldBeGarbled(Charset charset) {
    assertThatThrownBy(() -> TextFiles.decode("f", "a: b\n".getBytes(charset)))
        .hasMessageContainingAll("f:1: has a zero byte", "UTF-16 without", "save it as UTF-8");
  }

  @Test
  void namesTheLineOfAFaultFarIntoTheFile() {
    byte[] latin1 = ("a: b\r\n".repeat(5_000) + "ö\n").getBytes(StandardCharsets.ISO_8859_1);

    assertThatThrownBy(() -> TextFiles.decode("f", latin1))
        .hasMessageStartingWith("f:5001: is not text in UTF-8 at column 1;");
  }

  @Test
  void anEmptyFileIsAnEmptyText() {
    assertThat(TextFiles.decode("f", new byte[0])).isEmpty();
    assertThat(TextFiles.decode("f", new byte[] {'a'})).isEqualTo("a");
  }

  @Test
  void aCodePageIsRefusedWithLineAndPlace() {
    byte[] latin1 = "a: b\nname: Größe\n".getBytes(StandardCharsets.ISO_8859_1);

    assertThatThrownBy(() -> TextFiles.decode("f.yaml", latin1))
        .isInstanceOf(InputException.class)
        .hasMessage("f.yaml:2: is not text in UTF-8 at column 9; save it as UTF-8");
    assertThatThrownBy(() -> TextFiles.decode("f.XLSX", latin1))
        .hasMessageEndingWith("a workbook as CSV UTF-8");
  }

  @Test
  void aCharacterThatIsCutOffIsRefused() {
    byte[] cut = {'a', (byte) 0xC3};

    assertThatThrownBy(() -> TextFiles.decode("f", cut)).hasMessageContaining("at column 2");
  }

  @Test
  void absentAndLargeFilesAreRefused(@TempDir Path dir) throws Exception {
    Path file = dir.resolve("f.yaml");
    assertThatThrownBy(() -> TextFiles.read(file)).hasMessage(file + ": no such file");

    Files.write(file, new byte[(4 << 20) + 1]);
    assertThatThrownBy(() -> TextFiles.read(file)).hasMessageContaining("larger than 4 MiB");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs /dev/zero")
  void aDeviceWithoutAnEndIsRefused() {
    assertThatThrownBy(() -> TextFiles.read(Path.of("/dev/zero")))
        .hasMessageContaining("larger than 4 MiB");
  }

  @Test
  void namesADirectoryThatIsGivenForAFile() {
    assertThatThrownBy(() -> TextFiles.read(Path.of(".")))
        .hasMessage(".: is a directory; name a file");
  }
}
