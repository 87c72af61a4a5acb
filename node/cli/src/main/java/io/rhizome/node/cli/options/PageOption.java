// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.rhizome.text.ConfigException;
import java.io.PrintWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Selects a page of a table that grows with the mesh. */
public final class PageOption {
  /** The rows of a page. */
  public static final int ROWS = 100;

  @Option(
      names = "--page",
      paramLabel = "N",
      description =
          "The page of a long list, which has the worst first (default: 1; all with --json).")
  @Nullable Integer page;

  public boolean isSet() {
    return page != null;
  }

  /** The rows before this page, if each has so many. */
  public int offset(int rows) {
    if (page != null && page < 1) {
      throw new ConfigException("--page counts from 1, not " + page);
    }
    return page == null ? 0 : (int) Math.min((page - 1L) * rows, Integer.MAX_VALUE);
  }

  public <T> List<T> select(List<T> all) {
    return all.stream().skip(offset(ROWS)).limit(ROWS).toList();
  }

  /** Says which page was printed, unless it is the only one. */
  public void printFooter(PrintWriter out, int total, int rows) {
    int pages = Math.max(1, (total + rows - 1) / rows);
    int shown = offset(rows) / rows + 1;
    if (pages > 1 || shown > 1) {
      out.println(
          "page %d of %d, with %d entries in all; choose another with --page, or list all with --json"
              .formatted(shown, pages, total));
    }
  }
}
