// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.GgufOptions;
import java.util.Map;
import java.util.regex.Pattern;

/** Derives the environment of {@code llama-server} from the node's. */
final class LlamaEnvironment {
  /**
   * Matches the node's settings, and the usual names of secrets. Other variables stay, because GPU
   * libraries and wrapper scripts read many.
   */
  private static final Pattern WITHHELD =
      Pattern.compile(
          "^(RHIZOME|OTEL)_|(^|_)(TOKEN|SECRET|PASSWORD|PASSWD|KEY|APIKEY|CREDENTIALS|PROXY)(_|$)",
          Pattern.CASE_INSENSITIVE);

  private LlamaEnvironment() {}

  /** Edits a copy of the node's environment for a server with this API key. */
  static void prepare(Map<String, String> environment, String key) {
    environment.keySet().removeIf(WITHHELD.asPredicate());
    // Other users can read the arguments of a process, but not its environment.
    environment.put("LLAMA_API_KEY", key);
    // Linux counts mapped files as free memory, so that the node would load too many models.
    // llama.cpp replaced --no-mmap with --load-mode. A build refuses an option that it does not
    // know, but ignores the option's variable.
    environment.put("LLAMA_ARG_NO_MMAP", "1");
    environment.put("LLAMA_ARG_LOAD_MODE", "none");
    // The default of 32 lets a sliding-window or recurrent model grow by gigabytes after its load.
    environment.put("LLAMA_ARG_CTX_CHECKPOINTS", Integer.toString(GgufOptions.CHECKPOINTS));
  }
}
