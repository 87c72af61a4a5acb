// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.gpu;

import io.rhizome.store.FileTrees;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.compress.archivers.ArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.compressors.bzip2.BZip2CompressorInputStream;

/** Unpacks conda packages with micromamba, offline. Their programs run from any directory. */
final class CondaPackages {
  private static final String PROGRAM = "bin/micromamba";

  private CondaPackages() {}

  /**
   * Installs packages into a new directory.
   *
   * @param archives the package of micromamba, followed by those to install
   * @param scratch a directory that is deleted afterwards
   */
  static void install(List<Path> archives, Path target, Path scratch)
      throws IOException, InterruptedException {
    FileTrees.delete(scratch);
    Path home = Files.createDirectories(scratch).toAbsolutePath();
    try {
      Path program = home.resolve("micromamba");
      unpackProgram(archives.get(0), program);
      List<String> list = new ArrayList<>(List.of("@EXPLICIT"));
      for (Path archive : archives.subList(1, archives.size())) {
        list.add(archive.toAbsolutePath().toUri().toString());
      }
      ProcessBuilder command =
          new ProcessBuilder(
              program.toString(),
              "create",
              "--yes",
              "--quiet",
              "--offline",
              "--no-rc",
              "--root-prefix=" + home.resolve("root"),
              "--prefix=" + target.toAbsolutePath(),
              "--file=" + Files.write(home.resolve("packages.txt"), list));
      command.environment().keySet().removeIf(name -> name.matches("(CONDA|MAMBA|XDG).*"));
      // The program would record the directory in the user's home.
      command.environment().put("HOME", home.toString());
      Process process = command.redirectErrorStream(true).start();
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (process.waitFor() != 0) {
        throw new IOException("micromamba cannot unpack llama.cpp: " + output.strip());
      }
    } finally {
      FileTrees.delete(scratch);
    }
  }

  private static void unpackProgram(Path archive, Path program) throws IOException {
    try (TarArchiveInputStream tar =
        new TarArchiveInputStream(
            new BZip2CompressorInputStream(
                new BufferedInputStream(Files.newInputStream(archive))))) {
      for (ArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
        if (entry.getName().equals(PROGRAM)) {
          Files.copy(tar, program);
          break;
        }
      }
    }
    if (!program.toFile().setExecutable(true)) {
      throw new IOException(archive + " has no " + PROGRAM);
    }
  }
}
