// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Runs the Node.js scripts that drive the console in Chromium. */
public final class BrowserScripts {
  private static final String PACKAGES = "RHIZOME_PLAYWRIGHT_NODE_PATH";
  private static final String DIRECTORY = "integration-tests/src/test/javascript/console/";
  private static final Duration LIMIT = Duration.ofMinutes(10);

  /** The reason to print if the scripts cannot run. */
  public static final String UNAVAILABLE =
      PACKAGES + " is not set; set it to a node_modules directory with playwright-core";

  private BrowserScripts() {}

  /** Returns whether the environment names a Playwright installation. */
  public static boolean areAvailable() {
    return System.getenv(PACKAGES) != null;
  }

  /** Runs a script, which must succeed, with the node's URL as its first argument. */
  public static Command run(Checkout checkout, String script, NodeProcess node, String... arguments)
      throws IOException, InterruptedException {
    return run(checkout, script, "http://127.0.0.1:" + node.httpPort() + "/", arguments);
  }

  /** Runs a script, which must succeed, with a URL as its first argument. */
  public static Command run(Checkout checkout, String script, String url, String... arguments)
      throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of("env", "NODE_PATH=" + System.getenv(PACKAGES)));
    words.addAll(List.of("node", DIRECTORY + script, url));
    words.addAll(List.of(arguments));
    return Command.run(checkout.root(), LIMIT, words).orThrow();
  }
}
