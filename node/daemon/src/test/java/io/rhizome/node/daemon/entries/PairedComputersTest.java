// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.entries;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Bytes;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.policy.access.Role;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.v1.PairedComputer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PairedComputersTest {
  private static final ApiKey KEY =
      new ApiKey(
          "abcdefgh",
          "paired-abcd",
          "default",
          Role.CLIENT,
          "",
          ApiKey.NEVER,
          ApiKey.AuthMethod.SECRET,
          Bytes.of(new byte[32]));

  @TempDir Path dir;
  private List<ApiKey> keys = List.of(KEY);

  private PairedComputers start() {
    return new PairedComputers(StateDirectory.open(dir), () -> keys, Runnable::run);
  }

  @Test
  void remembersANameAcrossARestartUntilTheKeyIsRemoved() {
    assertThat(start().list()).extracting(PairedComputer::getName).containsExactly("paired-abcd");
    start().onProbe(5, KEY.id(), "kitchen");
    assertThat(start().list().get(0).getName()).isEqualTo("kitchen");
    assertThat(start().list().get(0).getLastSeenMillis()).isEqualTo(5);
    keys = List.of();
    assertThat(start().list()).isEmpty();
  }

  @Test
  void showsNoNameThatAHostCouldNotHave() {
    start().onProbe(5, KEY.id(), "a b\n<script>");
    assertThat(start().list()).extracting(PairedComputer::getName).containsExactly("paired-abcd");
  }
}
