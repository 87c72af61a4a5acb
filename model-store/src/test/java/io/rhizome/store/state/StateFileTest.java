// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.store.FileTrees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateFileTest {
  private static final StateFormat.Codec<String> TEXT = StateFormat.Codec.TEXT;
  private static final StateFormat<String> PINS = StateFormat.reported(TEXT, "pin them again");
  private static final String VALUE = "digits 1\ndigits 2\n";

  @TempDir Path path;
  private final List<String> warnings = new ArrayList<>();

  private StateDirectory start() {
    return StateDirectory.open(path, Seal.PLAIN, warnings::add);
  }

  private StateFile<String> pins() {
    return start().file("pins", PINS);
  }

  private Path plain() {
    return path.resolve("pins");
  }

  private Path checked() {
    return path.resolve(".pins.checked");
  }

  /** Every beginning of a file, every tail of zeros, and every flipped bit. */
  private static List<byte[]> damagesOf(byte[] whole) {
    List<byte[]> all = new ArrayList<>();
    for (int at = 0; at < whole.length; at++) {
      all.add(Arrays.copyOf(whole, at));
      all.add(Arrays.copyOf(Arrays.copyOf(whole, at), whole.length));
      byte[] flipped = whole.clone();
      flipped[at] ^= (byte) (1 << (at % 8));
      all.add(flipped);
    }
    return all;
  }

  @Test
  void givesAPlainFileAChecksum() throws IOException {
    Files.writeString(plain(), VALUE);

    assertThat(pins().read()).contains(VALUE);

    assertThat(plain()).hasContent(VALUE);
    assertThat(checked())
        .content()
        .matches("rhizome-state format=1 bytes=18 crc32c=\\w{8}\n" + VALUE);
    assertThat(warnings).isEmpty();
  }

  @Test
  void neverReturnsAnotherValueAfterAnyDamageOfOneCopy() throws IOException {
    pins().write(VALUE);
    StateDirectory state = StateDirectory.inspect(path, Seal.PLAIN);
    for (Path copy : List.of(plain(), checked())) {
      byte[] whole = Files.readAllBytes(copy);
      for (byte[] damaged : damagesOf(whole)) {
        Files.write(copy, damaged);
        assertThat(state.file("pins", PINS).read())
            .as(new String(damaged, StandardCharsets.ISO_8859_1))
            .contains(VALUE);
      }
      Files.write(copy, whole);
    }
  }

  @Test
  void repairsACopyThatIsMissing() throws IOException {
    pins().write(VALUE);
    for (Path copy : List.of(plain(), checked())) {
      byte[] whole = Files.readAllBytes(copy);
      Files.delete(copy);

      assertThat(pins().read()).contains(VALUE);
      assertThat(copy).hasBinaryContent(whole);
    }
  }

  @Test
  void reportsALostFileThroughRestartsUntilItIsWrittenAgain() throws IOException {
    pins().write(VALUE);
    Files.writeString(plain(), "digits 1\n");
    Files.write(checked(), Arrays.copyOf(Files.readAllBytes(checked()), 60));
    assertThat(pins().read()).isEmpty();

    StateDirectory state = start();
    assertThat(state.file("pins", PINS).read()).isEmpty();
    assertThat(state.lostFiles())
        .containsExactly(new LostFile(plain(), path.resolve("pins.unread"), "pin them again"));

    state.file("pins", PINS).write(VALUE);
    assertThat(state.lostFiles()).isEmpty();
  }

  @Test
  void leavesAGuardedFileWhereItIs() throws IOException {
    Files.write(plain(), new byte[9]);

    assertThatThrownBy(start().file("pins", StateFormat.guarded(TEXT))::read)
        .isInstanceOf(UnreadableStateException.class)
        .hasMessageContaining(plain().toString());
    assertThat(plain()).hasSize(9);
  }

  @Test
  void setsAsideTheFileOfANewerRelease() throws IOException {
    start().file("pins", PINS.version(2)).write(VALUE);

    assertThat(pins().read()).isEmpty();
    assertThat(path.resolve("pins.unread")).hasContent(VALUE);
    assertThat(warnings).singleElement().asString().contains("format 2");
  }

  @Test
  void aRefusedWriteChangesNeitherCopy() throws IOException {
    pins().write(VALUE);
    for (String temporary : List.of(".pins.tmp", "..pins.checked.tmp")) {
      Files.createDirectories(path.resolve(temporary).resolve("obstacle"));

      assertThatThrownBy(() -> pins().write("other")).isInstanceOf(IOException.class);

      FileTrees.delete(path.resolve(temporary));
      assertThat(plain()).hasContent(VALUE);
      assertThat(checked()).content().endsWith(VALUE);
    }
  }

  @Test
  void writesTheNewestWaitingValueOnceTheDiskWorks() throws IOException {
    StateDirectory state = start();
    List<String> due = new ArrayList<>();
    state.maintain(() -> due.add("retry"));
    assertThat(due).isEmpty();
    Path obstacle = Files.createDirectories(path.resolve(".pins.tmp/obstacle"));

    state.file("pins", PINS).writeEventually("old");
    state.file("pins", PINS).writeEventually(VALUE);
    state.retry();

    assertThat(due).isNotEmpty();
    assertThat(state.failure()).isPresent();
    assertThat(state.file("pins", PINS).read()).contains(VALUE);
    assertThat(path.resolve(ReserveFile.NAME)).hasSize(ReserveFile.BYTES);

    Files.delete(obstacle);
    state.retry();
    assertThat(state.failure()).isEmpty();
    assertThat(pins().read()).contains(VALUE);
  }

  @Test
  void listsTheSecretsThatAreNotSealed() throws IOException {
    pins().write(VALUE);
    start().in("policy").file("key", PINS.secret()).write(VALUE);

    assertThat(start().unsealedSecrets())
        .containsExactly(path.resolve("policy/key"), path.resolve("policy/.key.checked"));
  }
}
