// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.bench.Installation.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Measures what a small job leaves behind. */
final class AfterJobRow extends AfterWorkRow {
  private static final int ITEMS = 20;

  @Override
  public String name() {
    return "job";
  }

  @Override
  String work() {
    return "it runs a job of " + ITEMS + " items";
  }

  @Override
  void doWork(IdleMeshes meshes) throws IOException, InterruptedException {
    LocalMesh mesh = meshes.of(Version.BUILD);
    String item = Files.readString(meshes.checkout().seven()).replaceAll("\\s+", " ") + "\n";
    Path items = Files.writeString(mesh.directory().resolve("items"), item.repeat(ITEMS));
    mesh.operateInOwnProcess(1, "job", "submit", Digits.MODEL, items.toString(), "--wait");
  }
}
