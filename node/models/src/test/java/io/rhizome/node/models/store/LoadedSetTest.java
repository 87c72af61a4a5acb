// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.store.Digest;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LoadedSetTest {
  private static final Digest ID = Digest.sha256("a model".getBytes(StandardCharsets.UTF_8));

  @TempDir private Path directory;

  private LoadedSet open() {
    return new LoadedSet(StateDirectory.open(directory), "loaded.json", "load them", List.of());
  }

  @Test
  void persistsTheLoadedModelIds() throws IOException {

    open().set(new TreeSet<>(Set.of(ID)));
    assertThat(open().ids()).containsExactly(ID);
    open().set(new TreeSet<>());
    assertThat(open().ids()).isEmpty();
  }

  @Test
  void setsAsideAnUnreadableFile() throws IOException {
    for (String unknown : new String[] {"{\"format\":2,\"models\":[]}", "[\"digits\"]", "{", ""}) {
      directory = Files.createTempDirectory(directory, "node");
      Files.writeString(directory.resolve("loaded.json"), unknown);
      LoadedSet set = open();
      assertThat(set.ids()).isEmpty();
      set.set(new TreeSet<>(Set.of(ID)));
      assertThat(directory.resolve("loaded.json.unread")).hasContent(unknown);
    }
  }
}
