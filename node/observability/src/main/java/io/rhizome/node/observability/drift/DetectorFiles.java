// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift;

import io.rhizome.mesh.v1.DetectorState;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import io.rhizome.v1.DriftSubject;
import java.io.IOException;
import java.util.List;
import java.util.UUID;

/** Keeps each detector in a file that is named after a hash of its subject. Blocks. */
record DetectorFiles(StateDirectory directory) {
  private static final String SUFFIX = ".pb";

  /** The site's other owner has a copy of each detector. */
  private static final StateFormat<DetectorState> FORMAT =
      StateFormat.fetched(NodeFiles.codecOf(DetectorState.parser()));

  List<DetectorState> readAll() throws IOException {
    return directory.names().stream()
        .filter(name -> name.endsWith(SUFFIX))
        .flatMap(name -> directory.file(name, FORMAT).read().stream())
        .filter(DetectorState::hasSubject)
        .toList();
  }

  void write(DetectorState state) throws IOException {
    fileOf(state.getSubject()).write(state);
  }

  void delete(DriftSubject subject) throws IOException {
    fileOf(subject).delete();
  }

  private StateFile<DetectorState> fileOf(DriftSubject subject) {
    return directory.file(UUID.nameUUIDFromBytes(subject.toByteArray()) + SUFFIX, FORMAT);
  }
}
