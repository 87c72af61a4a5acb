// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.models.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.store.Digest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LoadedSetTest {
  private static final Digest ID = Digest.sha256("a model".getBytes(StandardCharsets.UTF_8));

  @TempDir private Path directory;

  @Test
  void persistsTheLoadedModelIds() throws IOException {
    Path file = directory.resolve("loaded.json");
    new LoadedSet(file).set(new TreeSet<>(Set.of(ID)));
    assertThat(new LoadedSet(file).ids()).containsExactly(ID);
    new LoadedSet(file).set(new TreeSet<>());
    assertThat(new LoadedSet(file).ids()).isEmpty();
  }

  @Test
  void setsAsideAnUnreadableFile() throws IOException {
    for (String unknown : new String[] {"{\"format\":2,\"models\":[]}", "[\"digits\"]", "{", ""}) {
      Path file = Files.writeString(directory.resolve("loaded.json"), unknown);
      LoadedSet set = new LoadedSet(file);
      assertThat(set.ids()).isEmpty();
      set.set(new TreeSet<>(Set.of(ID)));
      assertThat(directory.resolve("loaded.json.unread")).hasContent(unknown);
    }
  }
}
