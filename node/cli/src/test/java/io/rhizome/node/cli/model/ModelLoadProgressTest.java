// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.v1.LoadModelProgress;
import org.junit.jupiter.api.Test;

final class ModelLoadProgressTest {
  private static String describe(int peers, long doneBytes) {
    return ModelLoad.peers(
        LoadModelProgress.newBuilder()
            .setPeers(peers)
            .setBytesDone(doneBytes)
            .setBytesTotal(100)
            .build());
  }

  @Test
  void saysThatNoPeerIsSendingOnlyWhileBytesAreMissing() {
    assertThat(describe(0, 31)).isEqualTo(", no peer is sending");
    assertThat(describe(0, 100)).isEmpty();
    assertThat(describe(2, 31)).isEqualTo(", from 2 peers");
  }

  @Test
  void aPullFromARegistryNamesNoPeer() {
    LoadModelProgress pull =
        LoadModelProgress.newBuilder().setBytesTotal(100).setManifestId("0".repeat(64)).build();

    assertThat(ModelLoad.peers(pull)).isEmpty();
  }
}
