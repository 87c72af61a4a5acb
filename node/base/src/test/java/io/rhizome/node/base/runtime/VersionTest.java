// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class VersionTest {
  @Test
  void theHelmChartHasTheVersionOfTheBuild() throws IOException {
    assertThat(Files.readAllLines(Path.of("../../deploy/helm/rhizome/Chart.yaml")))
        .contains("version: " + Version.NUMBER, "appVersion: " + Version.NUMBER);
  }
}
