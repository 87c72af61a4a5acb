// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.ImageFile;
import io.rhizome.store.state.StateDirectory;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AppendedFileTest {
  @TempDir Path directory;
  private final Random random = new Random(1);
  private final ByteArrayOutputStream content = new ByteArrayOutputStream();

  private ImageFile file() {
    return PolicyCopyFile.copyIn(StateDirectory.open(directory));
  }

  private byte[] more(int size) {
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    content.writeBytes(bytes);
    return bytes;
  }

  @BeforeEach
  void saveAndAppend() throws IOException {
    file().save(more(30_000));
    for (int i = 0; i < 8; i++) {
      assertThat(file().append(more(3_000))).isTrue();
    }
  }

  @Test
  void keepsAllBytesAndRewritesOnlyTheTail() throws IOException {
    assertThat(file().load().orElseThrow()).isEqualTo(content.toByteArray());
    assertThat(directory.resolve("copy")).hasSize(3_012);
  }

  @Test
  void mustBeSavedAnewOnceItHasDoubled() throws IOException {
    assertThat(file().append(more(6_001))).isFalse();
    file().save(content.toByteArray());
    assertThat(StateDirectory.open(directory).names()).containsExactly("copy");
    assertThat(directory.resolve("copy")).hasBinaryContent(content.toByteArray());
  }

  @Test
  void bringsNoOlderStateBackIfAPartIsLost() throws IOException {
    Files.delete(directory.resolve("copy-2"));
    Files.delete(directory.resolve(".copy-2.checked"));
    assertThat(file().load()).isEmpty();
  }

  @Test
  void ignoresAPartThatACrashLeftBeforeItsHead() throws IOException {
    Files.write(directory.resolve("copy-3"), new byte[] {7});
    assertThat(file().load().orElseThrow()).isEqualTo(content.toByteArray());
    assertThat(file().append(more(6_000))).isTrue();
    assertThat(file().load().orElseThrow()).isEqualTo(content.toByteArray());
  }
}
