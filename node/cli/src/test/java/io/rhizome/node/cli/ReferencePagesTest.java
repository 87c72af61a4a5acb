// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Holds the generated pages of docs/reference to the code, or rewrites them. */
final class ReferencePagesTest {
  private static final Path PAGES = Path.of("../../docs/reference");

  private static final String REWRITE =
      "REWRITE_DOCS=1 mvn -B -ntp test -pl node/cli -am -Dtest=ReferencePagesTest"
          + " -Dsurefire.failIfNoSpecifiedTests=false";

  @Test
  void theCommandsAreCurrent() throws IOException {
    check("commands.md", CommandsPage.render());
  }

  @Test
  void theKindsAreCurrent() throws IOException {
    check("kinds.md", KindsPage.render());
  }

  @Test
  void theProblemsAreCurrent() throws IOException {
    check("problems.md", ProblemsPage.render());
  }

  @Test
  void theSettingsAreCurrent() throws IOException {
    check("settings.md", SettingsPage.render());
  }

  @Test
  void theMetricsAreCurrent(@TempDir Path dir) throws Exception {
    check("metrics.md", MetricsPage.render(dir));
  }

  private static void check(String name, ReferencePage page) throws IOException {
    Path file = PAGES.resolve(name);
    if (System.getenv("REWRITE_DOCS") != null) {
      Files.writeString(file, page.toString());
    }
    assertThat(file)
        .as("%s is stale; rewrite it with: %s", name, REWRITE)
        .usingCharset(UTF_8)
        .hasContent(page.toString());
  }
}
