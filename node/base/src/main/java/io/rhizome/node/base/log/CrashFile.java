// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.log;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Reads the cause from the file that a JVM writes when it crashes. Blocks on disk. */
public record CrashFile(Path file) {
  private static final int HEAD_BYTES = 4 << 10;

  /** The signal or error, and the frame. The rest of the file has variables and memory. */
  private static final Pattern CAUSE =
      Pattern.compile(
          "# +(SIG[A-Z]+ |EXCEPTION_|Internal Error|There is insufficient memory|[CJjVv] ).*");

  /** The file of a process that had this one's working directory. */
  public static CrashFile ofProcess(long id) {
    return new CrashFile(Path.of("hs_err_pid" + id + ".log").toAbsolutePath());
  }

  /** Returns nothing if the file is absent, or older than that time: process ids repeat. */
  List<String> causeSince(long millis) {
    if (file.toFile().lastModified() < millis) {
      return List.of();
    }
    try (InputStream in = Files.newInputStream(file)) {
      return new String(in.readNBytes(HEAD_BYTES), StandardCharsets.US_ASCII)
          .lines()
          .takeWhile(line -> line.startsWith("#"))
          .filter(CAUSE.asMatchPredicate())
          .map(line -> line.substring(1).strip())
          .toList();
    } catch (IOException e) {
      return List.of();
    }
  }
}
