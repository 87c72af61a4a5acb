// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RealMeshTest {
  @Test
  void aFailedSetUpClosesEveryPartNewestFirstAndThenDeletesTheFiles() throws Exception {
    LocalMesh mesh = LocalMesh.create(Checkout.find(), 1);
    List<String> closed = new ArrayList<>();
    mesh.own(() -> closed.add("bed, with files: " + Files.exists(mesh.operatorKey())));
    mesh.own(() -> {
      throw new IOException("the disk is busy");
    });
    mesh.own(() -> closed.add("broker"));

    assertThatThrownBy(() ->
            mesh.setUp(() -> {
              throw new IOException("no port");
            }))
        .hasMessage("no port");

    assertThat(closed).containsExactly("broker", "bed, with files: true");
    assertThat(mesh.directory()).doesNotExist();
  }
}
