// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import io.rhizome.it.LocalMesh;
import io.rhizome.it.bench.Installation.Version;
import io.rhizome.it.bench.stream.ChatLoads;
import java.io.IOException;

/** Measures what a burst of streams leaves behind, at their entry and at the engine's node. */
final class AfterStreamsRow extends AfterWorkRow {
  private static final int ENGINE_NODE = 1;
  private static final int ENTRY = 2;

  @Override
  public String name() {
    return "streams";
  }

  @Override
  String work() {
    return "%d streams of %d tokens go through node-%d to a mock engine, which node-%d has had from the start"
        .formatted(ChatLoads.BURST_STREAMS, ChatLoads.TOKENS, ENTRY, ENGINE_NODE);
  }

  @Override
  public void setUp(IdleMeshes meshes) throws IOException, InterruptedException {
    super.setUp(meshes);
    meshes.attachEngine(ENGINE_NODE);
  }

  @Override
  void doWork(IdleMeshes meshes) {
    LocalMesh mesh = meshes.of(Version.BUILD);
    meshes.chats().burst(mesh.node(ENTRY).httpPort());
  }
}
