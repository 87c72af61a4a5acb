// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The revision that was measured.
 *
 * @param id the commit id, or {@code unknown} outside a git checkout
 * @param dirty true if tracked files other than results and their pages were modified
 */
record Commit(String id, boolean dirty) {
  private static final Duration LIMIT = Duration.ofSeconds(20);

  /** The commit that is checked out at {@code root}. */
  static Commit read(Path root) throws IOException, InterruptedException {
    Command head = Command.run(root, LIMIT, List.of("git", "rev-parse", "HEAD"));
    String status =
        "git status --porcelain --untracked-files=no -- . :!integration-tests/results :!%s :!%s :!%s"
            .formatted(GeneratedFiles.PAGE, GeneratedFiles.STUDIES, GeneratedFiles.README);
    Command changes = Command.run(root, LIMIT, List.of(status.split(" ", -1)));
    return new Commit(
        head.exit() == 0 ? head.out().strip() : "unknown",
        changes.exit() != 0 || !changes.out().isBlank());
  }
}
