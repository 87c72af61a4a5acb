// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IncomingFilesTest {
  private static final int MIB = 1 << 20;

  @TempDir private Path directory;

  @Test
  void countsTheWrittenBytesOfADownloadWithoutItsGaps() throws IOException {
    IncomingFiles incoming = new IncomingFiles(directory);
    Digest file = Digest.sha256(new byte[0]);
    assertThat(incoming.writtenBytes(file)).isZero();
    byte[] ones = new byte[MIB];
    Arrays.fill(ones, (byte) 1);

    try (RandomAccessFile data = new RandomAccessFile(incoming.data(file).toFile(), "rw")) {
      data.write(ones);
      data.seek(5L * MIB);
      data.write(ones);
    }

    assertThat(incoming.writtenBytes(file)).isEqualTo(2L * MIB);
  }
}
