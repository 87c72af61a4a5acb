// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.drift;

import io.rhizome.mesh.v1.DetectorState;
import io.rhizome.node.base.runtime.PrivateDirectory;
import io.rhizome.store.DurableFiles;
import io.rhizome.v1.DriftSubject;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps each detector in a file that is named after a hash of its subject. Blocks. */
record DetectorFiles(Path directory) {
  private static final Logger log = LoggerFactory.getLogger(DetectorFiles.class);

  /** Reads all files. A damaged one is skipped; the site's other owner has a copy. */
  List<DetectorState> readAll() throws IOException {
    List<DetectorState> states = new ArrayList<>();
    if (Files.isDirectory(directory)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.pb")) {
        for (Path file : files) {
          try {
            states.add(DetectorState.parseFrom(Files.readAllBytes(file)));
          } catch (IOException e) {
            log.warn("skipping the reference for drift in {}: {}", file, e.toString());
          }
        }
      }
    }
    states.removeIf(state -> !state.hasSubject());
    return states;
  }

  void write(DetectorState state) throws IOException {
    PrivateDirectory.create(directory);
    DurableFiles.replace(fileOf(state.getSubject()), state.toByteArray());
  }

  void delete(DriftSubject subject) throws IOException {
    Files.deleteIfExists(fileOf(subject));
  }

  private Path fileOf(DriftSubject subject) {
    return directory.resolve(UUID.nameUUIDFromBytes(subject.toByteArray()) + ".pb");
  }
}
