// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import java.util.regex.Pattern;

/**
 * The reason why a {@code llama-server} did not start or has ended.
 *
 * @param message the server's own error, if it printed one
 */
record LlamaFailure(Cause cause, String message) {
  private static final int ABORTED_STATUS = 128 + 6;
  private static final int KILLED_STATUS = 128 + 9;
  private static final int SEGMENTATION_FAULT_STATUS = 128 + 11;

  private static final Pattern ERROR = Pattern.compile("(?i)\\b(error|failed|couldn't)\\b");
  private static final Pattern NO_MEMORY =
      Pattern.compile(
          "(?i)(failed to|unable to|cannot) allocate|out ?of ?(device)?memory|insufficient memory|bad_alloc");
  private static final Pattern OLD_BUILD_OR_GPU =
      Pattern.compile(
          "unknown (model architecture|pre-tokenizer)|invalid ggml type|(CUDA|ROCm) error|vk::|Unsupported device");
  private static final Pattern REJECTED =
      Pattern.compile("failed to load model|error loading model");

  /** The party at fault. Only {@link #FILE} means that other nodes would fail too. */
  enum Cause {
    FILE(Code.UNLOADABLE, "check that the file is complete and llama.cpp is up to date"),
    MEMORY(Code.OUT_OF_MEMORY, "free some memory, or lower the parameter 'context' or 'parallel'"),
    PORT(Code.LOCAL_FAULT, "try again"),
    MACHINE(Code.LOCAL_FAULT, "check that llama.cpp runs on this node and is up to date");

    private final Code code;
    private final String remedy;

    Cause(Code code, String remedy) {
      this.code = code;
      this.remedy = remedy;
    }
  }

  /** Explains an ended process by its exit status and its last output. */
  static LlamaFailure ofExit(int status, String output) {
    if (status == KILLED_STATUS) {
      return new LlamaFailure(Cause.MEMORY, "llama-server was killed, perhaps for lack of memory");
    }
    String line =
        output
            .lines()
            .filter(ERROR.asPredicate())
            .findFirst()
            .or(() -> output.strip().lines().reduce((earlier, later) -> later))
            .orElse("no output");
    return new LlamaFailure(
        cause(status, output), "llama-server exited with status " + status + ": " + line);
  }

  private static Cause cause(int status, String output) {
    if (NO_MEMORY.matcher(output).find()) {
      return Cause.MEMORY;
    }
    if (output.contains("couldn't bind")) {
      return Cause.PORT;
    }
    boolean crashed = status == ABORTED_STATUS || status == SEGMENTATION_FAULT_STATUS;
    return (crashed || REJECTED.matcher(output).find()) && !OLD_BUILD_OR_GPU.matcher(output).find()
        ? Cause.FILE
        : Cause.MACHINE;
  }

  /** Converts the failure of a first start to the failure of the load. */
  InferenceException toException() {
    return new InferenceException(cause.code, message + "; " + cause.remedy);
  }
}
