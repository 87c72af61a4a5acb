// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.InferenceException.Code;

/** Converts libtorch exceptions to error codes and one-line messages for clients. */
final class TorchErrors {
  private static final int MAX_LENGTH = 300;
  private static final String TRACEBACK = "Traceback of TorchScript";

  private TorchErrors() {}

  /** Returns {@code OUT_OF_MEMORY} if an allocation failed, else {@code otherwise}. */
  static Code code(Exception e, Code otherwise) {
    String message = String.valueOf(e.getMessage());
    boolean memory =
        message.contains("DefaultCPUAllocator")
            || message.contains("bad_alloc")
            || message.contains("CUDA out of memory");
    return memory ? Code.OUT_OF_MEMORY : otherwise;
  }

  /** Returns {@link #brief} of the exception and of its root cause. */
  @SuppressWarnings("ReferenceEquality") // Only the same instance counts.
  static String root(Throwable e) {
    Throwable root = e;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return root == e ? brief(e) : brief(e) + ": " + brief(root);
  }

  /**
   * Returns the last line of a TorchScript traceback, or else the message's first line, cut to 300
   * characters. Replaces known messages with a remedy.
   */
  static String brief(Throwable e) {
    String message = e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
    if (message.contains("'CUDA' backend") || message.contains("Torch not compiled with CUDA")) {
      return "the file has tensors on a GPU, and models run on the CPU here: export it again after"
          + " model.cpu(), with example inputs on the CPU";
    }
    if (message.contains("Unsupported IValue type")) {
      return "the model returns something that is not a tensor, such as None: wrap it in a module that"
          + " returns its tensors only, and export that";
    }
    String[] lines =
        message.lines().map(String::strip).filter(l -> !l.isEmpty()).toArray(String[]::new);
    if (lines.length == 0) {
      return e.getClass().getSimpleName();
    }
    String line = message.contains(TRACEBACK) ? lines[lines.length - 1] : lines[0];
    return line.length() <= MAX_LENGTH ? line : line.substring(0, MAX_LENGTH) + "...";
  }
}
