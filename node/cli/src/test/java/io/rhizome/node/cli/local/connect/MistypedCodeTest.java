// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class MistypedCodeTest {
  @Test
  void aHostNameOfACodesLengthStaysAnAddress() {
    assertThat(
            List.of(
                "raspberrypi",
                "workstation1",
                "gpu-server-01",
                "rhizome-node-1",
                "home-server",
                "home-gpus-east:8001"))
        .noneMatch(ConnectCommand::isMistypedCode);
  }

  @Test
  void aCodeWithAWrongMissingOrExtraCharacterIsNoHostName() {
    assertThat(
            List.of(
                "7k3m-q9xd-2hvc",
                "7k3m-q9x-2hvb",
                "7k3m-q9xd-2hvbb",
                "7K3M Q9XD 2HV",
                "7k3mq9xd2hvc"))
        .allMatch(ConnectCommand::isMistypedCode);
  }
}
